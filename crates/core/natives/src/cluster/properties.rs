//! Agencies, clusters, servers and shards as handles, with properties such as `cluster.number` and `server.id`.
//!
//! A handle is subject to the limits of the run that it belongs to. `through` rebinds it for another run: it returns
//! the same agency, server or shard as reached through that run's handle of the cluster.
//!
//! Each pair in `alternatives` is a member that users are likely to guess, and what an error suggests in its place.
//! The functions at the end of the file convert the status, exit and crash of a server to the JSON that scripts see.

use std::path::PathBuf;

use agencysh_client::AgencyClient;
use agencysh_cluster::BackendKind;
use agencysh_runtime::prelude::*;
use serde_json::{Map as JsonMap, Value};

use super::{Cluster, Crash, Exit, Server, ServerHandle, Shard, State};
use crate::cluster_error;
use crate::handle_trait::{Handle, HandleDeclaration};

impl Handle for AgencyClient {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        alternatives: &[
            ("contains", "exists(…)"),
            ("delete", "remove(…)"),
            ("status", "health()"),
            ("term", "config().term"),
        ],
        ..HandleDeclaration::new("Agency", "an agency")
    };

    fn label(&self) -> String {
        Self::DECLARATION.name.to_owned()
    }

    fn through(&self, cluster: &agencysh_cluster::Cluster) -> Result<Self> {
        let agency = cluster.agency().map_err(crate::cluster_error)?;
        ensure!(agency.is_same(self)?, "this agency belongs to another cluster");
        Ok(agency)
    }

    fn is_same(&self, other: &Self) -> Result<bool> {
        let endpoints = self.endpoints();
        if other.endpoints().iter().any(|endpoint| endpoints.contains(endpoint)) {
            return Ok(true);
        }

        // A client need not know all endpoints of its agency.
        let own_ids = self.agents()?.into_iter().map(|agent| agent.id);
        let other_ids = other.agents()?.into_iter().map(|agent| agent.id);
        Ok(own_ids.eq(other_ids))
    }
}

impl Handle for Cluster {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        properties: &["backend", "number", "root", "seed"],
        alternatives: &[
            ("agents", "servers(\"agent\")"),
            ("coordinators", "servers(\"coordinator\")"),
            ("dbservers", "servers(\"dbserver\")"),
            ("server", "find(…)"),
        ],
        ..HandleDeclaration::new("Cluster", "a cluster")
    };

    fn label(&self) -> String {
        format!("{self:?}")
    }

    fn property(&self, name: &str) -> Result<Option<Dynamic>> {
        Ok(Some(match name {
            "backend" => self.backend().kind().to_string().into(),
            "number" => self.number().into(),
            "root" => from_json(path_json(self.backend().root())),
            "seed" => from_json(self.seed().into()),
            _ => return Ok(None),
        }))
    }

    fn through(&self, cluster: &agencysh_cluster::Cluster) -> Result<Self> {
        Ok(cluster.clone())
    }

    fn is_same(&self, other: &Self) -> Result<bool> {
        if self == other {
            return Ok(true);
        }

        // Different handles can mean the same cluster only if one was attached to running servers, for example by
        // `cluster::adopt` or `agency::connect`. They then have an agent in common.
        let is_attached = |cluster: &Self| cluster.backend().kind() == BackendKind::Attached;
        if !is_attached(self) && !is_attached(other) {
            return Ok(false);
        }

        let own = self.agent_urls().map_err(cluster_error)?;
        let others = other.agent_urls().map_err(cluster_error)?;
        Ok(own.iter().any(|url| others.contains(url)))
    }
}

impl Handle for ServerHandle {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        module: Some("agency/handles/server"),
        properties: &[
            "cluster",
            "data_dir",
            "endpoint",
            "id",
            "log_file",
            "name",
            "port",
            "role",
            "short_name",
            "url",
        ],
        key_property: Some("id"),
        alternatives: &[
            ("arguments", "status().arguments"),
            ("exit_status", "status().exit_status"),
            ("has_fail_points", "supports_fail_points()"),
            ("pid", "status().pid"),
            ("start", "restart()"),
        ],
        ..HandleDeclaration::new("Server", "a server")
    };

    /// The server's name, followed by its short name if the two have different numbers.
    fn label(&self) -> String {
        let Ok(server) = self.identity() else {
            return self.text();
        };
        let label = self.cluster().labels(&[server]).pop();
        label.unwrap_or_else(|| self.text())
    }

    fn text(&self) -> String {
        self.name().to_owned()
    }

    fn debug_text(&self) -> String {
        format!("Server({})", self.label())
    }

    fn property(&self, name: &str) -> Result<Option<Dynamic>> {
        Ok(match name {
            "name" => Some(self.text().into()),
            "cluster" => Some(Dynamic::from(self.cluster().clone())),
            "id" => Some(from_json(self.identity()?.id.into())),
            "role" => Some(self.identity()?.role.to_string().into()),
            "short_name" => {
                let short_name = self.cluster().short_name(&self.identity()?).map_err(cluster_error)?;
                Some(from_json(short_name.into()))
            }
            _ if Self::DECLARATION.properties.contains(&name) => {
                status_json(self.status()?).remove(name).map(from_json)
            }
            _ => None,
        })
    }

    fn through(&self, cluster: &agencysh_cluster::Cluster) -> Result<Self> {
        self.in_cluster(cluster)
    }

    fn is_same(&self, other: &Self) -> Result<bool> {
        if self.cluster() == other.cluster() {
            return Ok(self.name() == other.name());
        }

        // A script can reach the same servers twice, for example through `cluster::adopt` or `agency::connect`.
        let left = self.status()?;
        let right = other.status()?;
        Ok(match (left.id, right.id) {
            (Some(left), Some(right)) => left == right,
            _ => left.url == right.url,
        })
    }

    fn has_any_name(&self, names: &[&str]) -> Result<bool> {
        let server = self.status()?;
        for name in names {
            if self.cluster().is_name_of(&server, name).map_err(cluster_error)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl Handle for Shard {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        properties: &["cluster", "collection", "collection_id", "database", "log_id", "name"],
        key_property: Some("name"),
        alternatives: &[("id", "name"), ("move", "jobs::move_shard(shard, #{ from: a, to: b })")],
        ..HandleDeclaration::new("Shard", "a shard")
    };

    fn label(&self) -> String {
        self.to_string()
    }

    fn text(&self) -> String {
        self.name.clone()
    }

    fn debug_text(&self) -> String {
        format!("Shard({})", self.name)
    }

    fn property(&self, name: &str) -> Result<Option<Dynamic>> {
        Ok(Some(match name {
            "cluster" => Dynamic::from(self.cluster.clone()),
            "collection" => self.collection.clone().into(),
            "collection_id" => self.collection_id.clone().into(),
            "database" => self.database.clone().into(),
            "log_id" => from_json(self.log_id.into()),
            "name" => self.name.clone().into(),
            _ => return Ok(None),
        }))
    }

    fn through(&self, cluster: &agencysh_cluster::Cluster) -> Result<Self> {
        Ok(Self {
            cluster: cluster.clone(),
            ..self.clone()
        })
    }

    fn is_same(&self, other: &Self) -> Result<bool> {
        Ok(self.name == other.name && self.cluster.is_same(&other.cluster)?)
    }
}

fn path_json(path: Option<PathBuf>) -> Value {
    path.map(|path| path.to_string_lossy().into_owned()).into()
}

/// The port in the URL of a server.
pub(super) fn port_of(server: &Server) -> Option<u16> {
    server.url.rsplit(':').next()?.parse().ok()
}

/// The result of `server.status()`.
pub(super) fn status_json(status: Server) -> JsonMap<String, Value> {
    let port = port_of(&status);
    // The pid of a stopped process may have been reused.
    let pid = match status.state {
        State::Stopped => None,
        _ => status.pid,
    };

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
    let mut members = JsonMap::new();
    if let Some(code) = exit.code {
        members.insert("exit".into(), code.into());
    }
    if let Some(signal) = exit.signal {
        members.insert("signal".into(), signal.into());
    }
    members
}

pub(super) fn crashes_json(crashes: Vec<Crash>) -> Vec<Value> {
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
