//! Body of `cluster::snapshot`: a cluster as a plain map, from which `cluster::adopt` restores it.
//!
//! The map describes the cluster at its top level, and each server, or *instance*, in the array `arangods`. Its keys
//! follow the instance manager of ArangoDB's test framework, which is why a few, such as `tcpdump`, are constant.

use std::path::Path;

use agencysh_logging::secrets::{DATA_MASK, mask_json};
use agencysh_runtime::prelude::*;
use serde_json::{Value, json};

use super::{Cluster, Role, Server, State, port_of};
use crate::cluster_error;
use crate::system::fs::path_string;

/// The version of the map's format.
const VERSION: i64 = 2;

/// Describes a cluster. Secrets are masked unless `with_secrets` is set.
pub(super) fn snapshot(run: &Run, cluster: &Cluster, with_secrets: bool) -> Result<Value> {
    let backend = cluster.backend();
    let instances = cluster.servers_for_diagnosis().map_err(cluster_error)?;
    let options = backend.options();
    let flag = |key, default| options.get(key).and_then(Value::as_bool).unwrap_or(default);

    let agents: Vec<_> = instances.iter().filter(|server| server.role == Role::Agent).collect();
    let frontends: Vec<_> = instances.iter().filter(|server| server.role.is_frontend()).collect();
    let client_facing = if frontends.is_empty() { &agents } else { &frontends };

    let uses_tls = instances.first().is_some_and(|server| server.url.starts_with("https:"));
    let ca_file = if uses_tls {
        backend.access().map_err(cluster_error)?.tls.ca_file
    } else {
        None
    };
    let jwt_secret = Value::from(backend.jwt_secret());
    let jwt_file = options.get("jwt_secret_file").cloned().unwrap_or_default();
    // These members are part of the cluster and of each of its instances.
    let common = json!({
        "protocol": if uses_tls { "ssl" } else { "tcp" },
        "restKeyFile": jwt_file,
        "agencyConfig": {
            "agencySize": agents.len(),
            "agencyInstances": agents.len(),
            "agentNames": field_of_each(&agents, |agent| &agent.name),
            "supervision": flag("supervision", true),
            "waitForSync": flag("wait_for_sync", false),
            "agencyEndpoint": agents.first().map(|agent| &*agent.endpoint).unwrap_or_default(),
            "agentsLaunched": agents.iter().filter(|agent| agent.pid.is_some()).count(),
            "urls": field_of_each(&agents, |agent| &agent.url),
            "endpoints": field_of_each(&agents, |agent| &agent.endpoint),
        },
    });

    let arangods = instances
        .iter()
        .map(|server| merge(instance_json(server, &jwt_secret, &jwt_file), &common));
    let own = json!({
        "version": VERSION,
        "instanceCount": cluster.number(),
        "cleanup": flag("cleanup", false),
        "options": options,
        "addArgs": options.get("arguments").unwrap_or(&json!({})),
        "rootDir": backend.root().map(|root| root.to_string_lossy().into_owned()),
        "caFile": ca_file.as_deref().map(path_string),
        "leader": leader(cluster, &agents),
        "httpAuthOptions": match &jwt_secret {
            Value::Null => json!({}),
            secret => json!({ "jwt": secret }),
        },
        "urls": field_of_each(client_facing, |server| &server.url),
        "url": client_facing.first().map(|server| &*server.url).unwrap_or_default(),
        "endpoints": field_of_each(client_facing, |server| &server.endpoint),
        "endpoint": client_facing.first().map(|server| &*server.endpoint).unwrap_or_default(),
        "arangods": arangods.collect::<Value>(),
        "tcpdump": null,
    });

    let mut snapshot = merge(own, &common);
    // Without the handle's own route, the same addresses may lead to another cluster.
    let route = backend.access().map_err(cluster_error)?.routing;
    if route.is_custom() && route != run.target.settings.route {
        snapshot["connect_to"] = route.connect_to().iter().map(ToString::to_string).collect();
        if let Some(proxy) = route.proxy() {
            snapshot["proxy"] = proxy.to_string().into();
        }
    }
    if !with_secrets {
        mask_json("", &mut snapshot, DATA_MASK);
    }
    Ok(snapshot)
}

/// Adds the members of `common` to `own`. Both are objects.
fn merge(mut own: Value, common: &Value) -> Value {
    if let (Value::Object(own), Value::Object(common)) = (&mut own, common) {
        own.extend(common.clone());
    }
    own
}

/// The name of the agency's leader; empty if there is none.
fn leader(cluster: &Cluster, agents: &[&Server]) -> String {
    // Without a running agent, the request would wait for an election that cannot happen.
    if agents.iter().all(|agent| agent.state.is_down()) {
        return String::new();
    }

    let leader = cluster.agency().ok().and_then(|agency| agency.leader().ok());
    let instance = leader.and_then(|leader| {
        agents
            .iter()
            .find(|agent| agent.id.as_deref() == Some(&*leader.id) || agent.endpoint == leader.endpoint)
    });
    instance.map(|agent| agent.name.clone()).unwrap_or_default()
}

fn field_of_each(instances: &[&Server], field: fn(&Server) -> &String) -> Value {
    instances
        .iter()
        .map(|server| Value::from(field(server).clone()))
        .collect()
}

/// The entry of one server in `arangods`, without the members that all servers have in common.
fn instance_json(instance: &Server, jwt_secret: &Value, jwt_file: &Value) -> Value {
    let root = instance.data_dir.as_deref().and_then(Path::parent);
    let directory = |name: &str| root.map(|root| path_string(&root.join(name)));

    json!({
        "name": instance.name,
        "instanceRole": instance.role,
        "message": "",
        "rootDir": root.map(path_string),
        "authHeaders": jwt_secret,
        "upAndRunning": instance.state.is_alive(),
        "suspended": instance.state == State::Suspended,
        "port": port_of(instance),
        "url": instance.url,
        "endpoint": instance.endpoint,
        "dataDir": instance.data_dir.as_deref().map(path_string),
        "appDir": directory("apps"),
        "tmpDir": directory("tmp"),
        "logFile": instance.log_file.as_deref().map(path_string),
        "args": instance.arguments,
        "pid": instance.pid,
        "id": instance.id,
        "JWT": jwt_secret,
        "jwtFiles": if jwt_file.is_null() { Value::Null } else { json!([jwt_file]) },
        "exitStatus": instance.exit.map(|exit| json!({ "exit": exit.code, "signal": exit.signal })),
        "serverCrashedLocal": instance.state == State::Crashed,
    })
}
