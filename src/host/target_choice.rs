//! Decides which servers a run uses. Every front end collects its settings, and passes them to [`choose_target`].
//!
//! Only these settings name servers:
//!
//! | [`Servers`] | Command line | Variable | pytest: `--agencysh-…` | Python, C and `from_json` |
//! |---|---|---|---|---|
//! | `Endpoints` | `--endpoint`, `--server.endpoint` | `AGENCYSH_ENDPOINT` | `endpoint` | `endpoints` |
//! | `Topology` | `--topology` | `AGENCYSH_TOPOLOGY` | `topology` | `topology` |
//! | `Started(Embedded)` | `--embedded` | | `embedded` | `launch` |
//! | `Started(Simulated)` | `--simulated` | | `simulated` | `launch` |
//! | `Started(Processes)` | `--processes`, `--arangod` | | `processes`, `arangod` | `launch` |
//! | `Shared` | the hidden option of `process::start_script` | | | |
//!
//! `test` also has `--backend`, which is `Started`, and `--server-option`, which needs processes. The libraries read no
//! variables. `[cluster]` in agencysh.toml and `fn cluster()` in a test name no servers. They describe those that are
//! started by default.

use std::path::PathBuf;

use agencysh_client::http::Endpoint;
use agencysh_cluster::BackendKind;
use serde::{Deserialize, Serialize};

/// The servers that a setting names, or that a run uses.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case", tag = "kind", content = "value")]
pub enum Servers {
    /// Running servers at these endpoints. One without a port has 8529.
    Endpoints(Vec<String>),
    /// The running servers in this topology file.
    Topology(PathBuf),
    /// New servers, which stop with the run.
    Started(BackendKind),
    /// The servers of the script that has started the run.
    Shared,
    /// No servers, on purpose.
    None,
    /// No servers, although some seem to be meant. The first use of one is an error with this message.
    Missing(String),
}

impl Servers {
    /// Like `==`, but `tcp://HOST:8529` and `http://HOST` are the same.
    pub(crate) fn is_same_as(&self, other: &Self) -> bool {
        let url = |text: &String| Endpoint::parse(text.trim()).map_or(text.clone(), |endpoint| endpoint.url());
        match (self, other) {
            (Self::Endpoints(own), Self::Endpoints(other)) => own.iter().map(url).eq(other.iter().map(url)),
            _ => self == other,
        }
    }
}

/// Where a setting was made. An earlier origin overrides a later one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SettingOrigin {
    /// In the script that has started this process.
    Parent,
    /// On the command line, or in a call.
    Argument,
    /// In a configuration file of arangosh that the command line names.
    ArangoshFile,
    /// In the environment, or in a configuration file that arangosh finds by itself. Both are easily forgotten.
    Variable,
    /// In the configuration file of pytest.
    PytestFile,
}

/// A setting that names servers.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct TargetSetting {
    /// Its name as the user knows it, such as `--endpoint`.
    pub name: String,
    /// Where it was made.
    pub origin: SettingOrigin,
    /// Its value.
    pub servers: Servers,
}

impl TargetSetting {
    /// A setting on the command line, or in a call.
    pub fn argument(name: &str, servers: Servers) -> Self {
        Self {
            name: name.to_owned(),
            origin: SettingOrigin::Argument,
            servers,
        }
    }

    pub(crate) fn is_empty_variable(&self) -> bool {
        let is_empty = match &self.servers {
            Servers::Endpoints(endpoints) => endpoints.iter().all(|endpoint| endpoint.trim().is_empty()),
            Servers::Topology(file) => file.as_os_str().is_empty(),
            _ => false,
        };
        is_empty && self.origin == SettingOrigin::Variable
    }
}

/// The kind of a run, on which its default depends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunKind {
    /// `agencysh FILE`, `run`, `eval`, `--javascript.execute` and the REPL. Other commands refuse its default.
    Script,
    /// `agencysh test`.
    Test,
    /// A session of pytest.
    Pytest,
    /// A host in Rust, Python or C.
    Library,
}

/// The result of [`choose_target`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TargetChoice {
    /// The servers of the run.
    pub servers: Servers,
    /// The setting that has named them; `None` for a default.
    pub setting: Option<TargetSetting>,
}

/// Settings that contradict each other.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct TargetConflict(String);

/// Chooses the servers of a run. This reads no file and no variable, and sends no request.
///
/// If no setting names any, `default` takes the place of the default for this kind of run.
///
/// # Errors
/// Two settings of the same origin name different servers.
pub fn choose_target(
    kind: RunKind,
    settings: &[TargetSetting],
    default: Option<&Servers>,
) -> Result<TargetChoice, TargetConflict> {
    let mut settings = settings.to_vec();
    if kind == RunKind::Test {
        // Tests write and remove data, so a forgotten `export` must not send them to running servers.
        settings.retain(|setting| setting.origin != SettingOrigin::Variable);
    }
    let (empty, mut named): (Vec<_>, Vec<_>) = settings.into_iter().partition(TargetSetting::is_empty_variable);

    named.sort_by_key(|setting| (setting.origin, !matches!(setting.servers, Servers::Endpoints(_))));
    let Some(first) = named.first() else {
        return Ok(TargetChoice {
            servers: default_servers(kind, empty.first(), default),
            setting: None,
        });
    };
    let contradicts =
        |other: &&TargetSetting| other.origin == first.origin && !other.servers.is_same_as(&first.servers);
    if let Some(other) = named.iter().find(contradicts) {
        let conflict = format!("{} cannot be used with {}", first.name, other.name);
        if first.origin != SettingOrigin::Variable {
            return Err(TargetConflict(conflict));
        }

        // One of them is probably forgotten. That must not stop a run which needs no servers.
        return Ok(TargetChoice {
            servers: Servers::Missing(format!("{conflict}: unset one, or name the servers with an option")),
            setting: None,
        });
    }

    let servers = match &first.servers {
        Servers::Endpoints(endpoints) => servers_at(&first.name, endpoints)?,
        other => other.clone(),
    };
    Ok(TargetChoice {
        servers,
        setting: Some(first.clone()),
    })
}

/// The endpoint `none` stands for no servers.
fn servers_at(setting: &str, endpoints: &[String]) -> Result<Servers, TargetConflict> {
    let endpoints: Vec<String> = endpoints.iter().map(|endpoint| endpoint.trim().to_owned()).collect();
    match endpoints.iter().filter(|endpoint| *endpoint == "none").count() {
        0 => Ok(Servers::Endpoints(endpoints)),
        count if count == endpoints.len() => Ok(Servers::None),
        _ => Err(TargetConflict(format!(
            "{setting}: 'none' selects no agent: it cannot be combined with other endpoints"
        ))),
    }
}

/// The servers of a run in which no setting names any.
fn default_servers(kind: RunKind, empty_variable: Option<&TargetSetting>, default: Option<&Servers>) -> Servers {
    // It was meant for running servers. A health check must not pass on the emulator in their place.
    if let Some(TargetSetting { name, .. }) = empty_variable {
        return Servers::Missing(format!(
            "{name} is set but empty: give it a value, name an endpoint, or unset it"
        ));
    }
    if let Some(servers) = default {
        return servers.clone();
    }

    match kind {
        RunKind::Script | RunKind::Pytest => Servers::Started(BackendKind::Embedded),
        RunKind::Test => Servers::Started(BackendKind::Simulated),
        RunKind::Library => Servers::None,
    }
}
