//! Servers and crashes as JSON.

use agencysh::cluster::{Crash, Exit, Server};
use serde_json::{Value, json};

pub(crate) fn instance_json(instance: &Server) -> Value {
    json!({
        "name": instance.name,
        "role": instance.role,
        "id": instance.id,
        "pid": instance.pid,
        "url": instance.url,
        "endpoint": instance.endpoint,
        "state": instance.state,
        "exit": instance.exit.map(|Exit { code, signal }| json!({"code": code, "signal": signal})),
        "data_dir": instance.data_dir,
        "log_file": instance.log_file,
        "arguments": instance.arguments,
    })
}

pub(crate) fn crash_json(crash: &Crash) -> Value {
    json!({
        "instance": crash.server,
        "pid": crash.pid,
        "code": crash.exit.code,
        "signal": crash.exit.signal,
        "end": crash.exit.to_string(),
        "log": crash.log,
        "files": crash.files,
    })
}
