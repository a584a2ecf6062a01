//! Types and properties of clusters, servers and shards in scripts, such as `cluster.number` and `server.id`.

use std::path::PathBuf;

use agencysh_runtime::prelude::*;
use agencysh_runtime::{call, did_you_mean};
use rhai::Module;
use serde_json::{Map as JsonMap, Value};

use super::{Cluster, Crash, Exit, Server, ServerHandle, Shard, State};

/// Registers the types, their properties and operators.
pub fn register(module: &mut Module) {
    agencysh_runtime::printing::set_labels(super::handles::label);

    module.set_custom_type::<Cluster>("Cluster");
    // Rhai falls back to the indexer for a property without a getter, so the indexer can suggest a similar name.
    module.set_native_fn("index$get$", |ctx: Call, cluster: &mut Cluster, key: &str| {
        call(&ctx, "cluster", |_| cluster_property(cluster, key))
    });
    for name in ["to_string", "to_debug"] {
        module.set_native_fn(name, |cluster: Cluster| Ok(format!("{cluster:?}")));
    }
    module.set_native_fn("==", |a: Cluster, b: Cluster| Ok(a == b));
    module.set_native_fn("!=", |a: Cluster, b: Cluster| Ok(a != b));

    module.set_custom_type::<ServerHandle>("Server");
    module.set_native_fn("index$get$", |ctx: Call, server: &mut ServerHandle, key: &str| {
        call(&ctx, "server", |_| server_property(server, key))
    });
    module.set_native_fn("to_string", |server: ServerHandle| Ok(server.name().to_owned()));
    module.set_native_fn("to_debug", |server: ServerHandle| {
        Ok(format!("Server({})", server.label()))
    });
    module.set_native_fn("==", |a: ServerHandle, b: ServerHandle| Ok(a == b));
    module.set_native_fn("!=", |a: ServerHandle, b: ServerHandle| Ok(a != b));

    module.set_custom_type::<Shard>("Shard");
    module.set_native_fn("index$get$", |ctx: Call, shard: &mut Shard, key: &str| {
        call(&ctx, "shard", |_| shard_property(shard, key))
    });
    module.set_native_fn("to_string", |shard: Shard| Ok(shard.name));
    module.set_native_fn("to_debug", |shard: Shard| Ok(format!("Shard({})", shard.name)));
    module.set_native_fn("==", |a: Shard, b: Shard| Ok(a == b));
    module.set_native_fn("!=", |a: Shard, b: Shard| Ok(a != b));
}

fn unknown_property(owner: &str, key: &str, known: &[&str]) -> NativeError {
    let hint = did_you_mean(key, known).unwrap_or_else(|| format!("the properties are {}", known.join(", ")));
    NativeError::bad_parameter(format!("{owner} has no property '{key}': {hint}"))
}

fn cluster_property(cluster: &Cluster, key: &str) -> Result<Dynamic> {
    Ok(match key {
        "servers" | "leader" | "agency" => bail!("'{key}' of a cluster is a method: write {key}()"),
        "number" => cluster.number().into(),
        "backend" => cluster.backend().kind().to_string().into(),
        "seed" => from_json(cluster.seed().into()),
        "root" => from_json(path_json(cluster.backend().root())),
        _ => {
            let known = ["backend", "number", "root", "seed"];
            return Err(unknown_property("a cluster", key, &known));
        }
    })
}

fn server_property(server: &ServerHandle, key: &str) -> Result<Dynamic> {
    Ok(match key {
        "name" => server.name().to_owned().into(),
        "cluster" => Dynamic::from(server.cluster().clone()),
        "health" | "status" => bail!("'{key}' of a server is a method: write {key}()"),
        "short_name" => server
            .cluster()
            .short_name(&server.status()?)
            .map_or(Dynamic::UNIT, Into::into),
        _ => {
            let mut properties = status_json(server.status()?);
            let Some(value) = properties.remove(key) else {
                let others = ["cluster", "short_name"];
                let known: Vec<&str> = properties.keys().map(|key| &**key).chain(others).collect();
                return Err(unknown_property("a server", key, &known));
            };
            from_json(value)
        }
    })
}

fn shard_property(shard: &Shard, key: &str) -> Result<Dynamic> {
    Ok(match key {
        "cluster" => Dynamic::from(shard.cluster.clone()),
        "collection" => shard.collection.clone().into(),
        "database" => shard.database.clone().into(),
        "name" => shard.name.clone().into(),
        "leader" | "followers" => bail!("'{key}' of a shard is a method: write {key}()"),
        _ => {
            return Err(unknown_property(
                "a shard",
                key,
                &["cluster", "collection", "database", "name"],
            ));
        }
    })
}

fn path_json(path: Option<PathBuf>) -> Value {
    path.map(|path| path.to_string_lossy().into_owned()).into()
}

/// The port in the URL of a server.
pub(super) fn port_of(server: &Server) -> Option<u16> {
    server.url.rsplit(':').next()?.parse().ok()
}

/// The properties of a server except `cluster` and `short_name`.
pub(super) fn status_json(status: Server) -> JsonMap<String, Value> {
    let port = port_of(&status);
    // the pid of a stopped process may have been reused
    let pid = status.pid.filter(|_| status.state != State::Stopped);

    let properties = [
        ("arguments", status.arguments.into()),
        ("data_dir", path_json(status.data_dir)),
        ("endpoint", status.endpoint.into()),
        ("exit_status", status.exit.map(exit_json).into()),
        ("id", status.id.into()),
        ("log_file", path_json(status.log_file)),
        ("name", status.name.into()),
        ("pid", pid.into()),
        ("port", port.into()),
        ("role", status.role.to_string().into()),
        ("state", status.state.to_string().into()),
        ("url", status.url.into()),
    ];
    properties
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value))
        .collect()
}

/// An object with `exit` or `signal`.
pub(super) fn exit_json(exit: Exit) -> JsonMap<String, Value> {
    let members = [("exit", exit.code), ("signal", exit.signal)];
    members
        .into_iter()
        .filter_map(|(key, number)| Some((key.into(), number?.into())))
        .collect()
}

pub(super) fn crashes_json(crashes: Vec<Crash>) -> Value {
    crashes.into_iter().map(crash_json).collect()
}

fn crash_json(crash: Crash) -> Value {
    let mut members = exit_json(crash.exit);
    members.insert("end".into(), crash.exit.to_string().into());
    members.insert("files".into(), paths_json(crash.files));
    members.insert("server".into(), crash.server.into());
    members.insert("log".into(), crash.log.into());
    members.insert("pid".into(), crash.pid.into());
    Value::Object(members)
}

pub(super) fn paths_json(paths: Vec<PathBuf>) -> Value {
    paths.into_iter().map(|path| path_json(Some(path))).collect()
}
