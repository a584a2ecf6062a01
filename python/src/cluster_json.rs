//! Servers and crashes as JSON.

use agencysh::Server;
use agencysh_cluster::{Crash, Exit};
use serde_json::{Value, json};

pub(crate) fn server_json(server: &Server) -> Value {
    json!({
        "name": server.name,
        "role": server.role,
        "id": server.id,
        "pid": server.pid,
        "url": server.url,
        "endpoint": server.endpoint,
        "state": server.state,
        "exit": server.exit.map(|Exit { code, signal }| json!({"code": code, "signal": signal})),
        "data_dir": server.data_dir,
        "log_file": server.log_file,
        "arguments": server.arguments,
    })
}

pub(crate) fn crash_json(crash: &Crash) -> Value {
    json!({
        "server": crash.server,
        "pid": crash.pid,
        "code": crash.exit.code,
        "signal": crash.exit.signal,
        "end": crash.exit.to_string(),
        "log": crash.log,
        "files": crash.files,
    })
}
