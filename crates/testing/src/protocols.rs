//! The protocols of ArangoDB's test runners: implements `getOptions` and `runSetup`, and detects unsupported ones.
//!
//! A *protocol* is what a test file expects from its runner besides being run once. Two of them run the file an extra
//! time before its tests. In `getOptions` it returns the options that its servers need. In `runSetup` it prepares data,
//! after which the servers are restarted. Files that need any other protocol are refused with an explanation.

use std::path::Path;

use agencysh_cluster::{Action, Cluster, ClusterError, Role};
use agencysh_js::loader::kind::is_test_module;
use agencysh_natives::testing::test::LoadPhase;
use agencysh_natives::{to_json, with_causes};
use agencysh_runtime::script::ScriptError;
use agencysh_syntax::index::ScriptIndex;
use rhai::Dynamic;
use serde_json::{Map, Value};

use crate::host::{HostResult, TestCode};
use crate::kinds;
use crate::script::TestScript;
use crate::test_host::TestHost;
use crate::{ClusterRequirements, TestSettings, cluster_checks, healing};

const SERVER_SCRIPT: &str = "arangod itself calls main(argv), before and after a restart";

/// A directory of ArangoDB's source tree whose files need a special runner.
struct FolderProtocol {
    folder: &'static str,
    /// The name of the runner.
    name: &'static str,
    /// Describes the steps that our runner lacks.
    steps: &'static str,
}

const FOLDER_PROTOCOLS: [FolderProtocol; 7] = [
    FolderProtocol {
        folder: "js/client/agency-restart",
        name: "agency-restart",
        steps: SERVER_SCRIPT,
    },
    FolderProtocol {
        folder: "js/client/backup",
        name: "backup",
        steps: "its data comes from arangodump and arangorestore",
    },
    FolderProtocol {
        folder: "js/client/dump",
        name: "dump",
        steps: "its data comes from arangodump and arangorestore",
    },
    FolderProtocol {
        folder: "js/client/import",
        name: "importing",
        steps: "its data comes from arangoimport",
    },
    FolderProtocol {
        folder: "js/client/permissions",
        name: "permissions",
        steps: "its getOptions configures arangosh, not the servers",
    },
    FolderProtocol {
        folder: "js/client/replication",
        name: "replication",
        steps: "it needs two single servers",
    },
    FolderProtocol {
        folder: "js/server/recovery",
        name: "recovery_server",
        steps: SERVER_SCRIPT,
    },
];

/// The members of `opts` in the result of `getOptions`, and the options of `cluster::launch` that they stand for.
const SERVER_COUNTS: [(&str, &str); 3] = [
    ("agencySize", "agents"),
    ("coordinators", "coordinators"),
    ("dbServers", "dbservers"),
];

const AUTHENTICATION: &str = "server.authentication";

/// Options that already apply during `runSetup`, because a rolling restart cannot change them.
const INITIAL_OPTIONS: [&str; 2] = [AUTHENTICATION, "database.password"];

/// The secret for a file that turns on authentication but gives no secret. It protects nothing: `root` has no password.
const DEFAULT_SECRET: &str = "agencysh-test";

/// Fails if the path of a suite shows that it needs a protocol that we do not have.
pub(crate) fn check_path(path: &Path) -> HostResult<()> {
    if is_test_module(path) {
        let steps = "the runner calls its exports getConfigs and run";
        return Err(refusal("test-module", steps));
    }

    let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    for protocol in &FOLDER_PROTOCOLS {
        if path.ancestors().any(|ancestor| ancestor.ends_with(protocol.folder)) {
            return Err(refusal(protocol.name, protocol.steps));
        }
    }
    Ok(())
}

/// Fails if a file has run no suite, and defines a function `main` to run one but never calls it.
pub(crate) fn check_entry_point(script: &TestScript) -> HostResult<()> {
    let index = ScriptIndex::new(script.text.clone());
    let is_declared = index.has_tokens(&["fn", "main"]) || index.has_tokens(&["main", "="]);
    let mentions = (0..index.code.len()).filter(|at| index.token(*at) == "main").count();
    // A single mention is the declaration itself.
    if is_declared && mentions == 1 {
        return Err(refusal("--javascript.script", SERVER_SCRIPT));
    }
    Ok(())
}

fn refusal(protocol: &str, steps: &str) -> Box<ScriptError> {
    let message = format!("agencysh does not support the protocol '{protocol}' of this file: {steps}");
    Box::new(
        ScriptError::new(kinds::TEST_PROTOCOL, message).with_hint("run this file with ArangoDB's scripts/unittest"),
    )
}

/// The options that a file returns when `getOptions` is true.
#[derive(Debug, Default)]
pub(crate) struct FileOptions {
    /// Options of `cluster::launch`.
    launch: Map<String, Value>,
    /// Names and values for the command line of all servers. A name may be repeated.
    arguments: Vec<(String, String)>,
    /// The option names as written in the file.
    pub(crate) names: Vec<String>,
}

impl FileOptions {
    /// Converts the result of a file; `()` means that it has no options.
    pub(crate) fn read(value: &Dynamic) -> HostResult<Self> {
        let mut given = match to_json(value).map_err(|error| invalid_options(error.message()))? {
            Value::Object(given) => given,
            Value::Null => Map::new(),
            other => return Err(invalid_options(&format!("expected an object, not {other}"))),
        };
        // `runSetup` is not a server option; that phase is detected in the code of the file.
        given.remove(LoadPhase::RunSetup.name());

        let mut options = Self::default();
        for (name, value) in given {
            options.add(&name, value)?;
            options.names.push(name);
        }
        options.complete_authentication();
        Ok(options)
    }

    /// Files one option under `launch` or `arguments`. An array repeats the option for each of its elements.
    fn add(&mut self, name: &str, value: Value) -> HostResult<()> {
        match (name, value) {
            ("opts", Value::Object(counts)) => self.add_server_counts(counts)?,
            // The runner needs the secret for its own requests.
            ("server.jwt-secret", secret) => {
                self.launch.insert("jwt_secret".to_owned(), secret);
            }
            ("server.jwt-secret-keyfile", file) => {
                self.launch.insert("jwt_secret_file".to_owned(), file);
            }
            (_, Value::Array(values)) => values.into_iter().try_for_each(|value| self.add(name, value))?,
            (_, Value::Null | Value::Object(_)) => {
                return Err(invalid_options(&format!(
                    "'{name}' must be a string, a number or a boolean"
                )));
            }
            (_, Value::String(text)) => self.arguments.push((name.to_owned(), text)),
            (_, value) => self.arguments.push((name.to_owned(), value.to_string())),
        }
        Ok(())
    }

    /// Translates the members of the option `opts`, such as `dbServers`, to options of `cluster::launch`.
    fn add_server_counts(&mut self, counts: Map<String, Value>) -> HostResult<()> {
        for (name, count) in counts {
            let Some((_, option)) = SERVER_COUNTS.iter().find(|(known, _)| *known == name) else {
                let known = SERVER_COUNTS.map(|(known, _)| known).join(", ");
                return Err(invalid_options(&format!("'opts' can have {known}, but not '{name}'")));
            };
            self.launch.insert((*option).to_owned(), count);
        }
        Ok(())
    }

    /// For `cluster::launch`, a secret implies authentication. ArangoDB's runner allows either without the other.
    fn complete_authentication(&mut self) {
        let has_secret = self.launch.contains_key("jwt_secret") || self.launch.contains_key("jwt_secret_file");
        match self.arguments.iter().find(|(name, _)| name == AUTHENTICATION) {
            None if has_secret => self.arguments.push((AUTHENTICATION.to_owned(), "false".to_owned())),
            Some((_, value)) if !has_secret && value != "false" => {
                self.launch.insert("jwt_secret".to_owned(), DEFAULT_SECRET.into());
            }
            _ => {}
        }
    }

    /// The requirements for the servers' first start. With `runSetup`, most options apply only after the restart.
    pub(crate) fn requirements(&self, script: &TestScript) -> ClusterRequirements {
        let mut initial = self.arguments.clone();
        if script.phases.contains(&LoadPhase::RunSetup) {
            initial.retain(|(name, _)| INITIAL_OPTIONS.contains(&name.as_str()));
        }

        let mut launch = self.launch.clone();
        if !self.arguments.is_empty() {
            launch.insert("backend".to_owned(), "processes".into());
        }
        script.requirements.clone().with_options(launch, initial)
    }

    /// Returns whether the servers need a command line, which only processes have.
    pub(crate) fn needs_processes(&self) -> bool {
        !self.arguments.is_empty()
    }
}

fn invalid_options(problem: &str) -> Box<ScriptError> {
    let message = format!("invalid result for getOptions: {problem}");
    Box::new(ScriptError::new(kinds::TEST_BAD_OPTIONS, message))
}

/// Runs the phase `runSetup` of a file, and restarts the servers.
pub(crate) fn run_setup(
    host: &TestHost,
    path: &Path,
    script: &TestScript,
    options: &FileOptions,
    settings: &TestSettings,
) -> HostResult<()> {
    // A recovery test returns an exit code, and its servers crash. An options test returns whether it succeeded.
    let is_recovery = !script.phases.contains(&LoadPhase::GetOptions);
    let result = host.run_phase(LoadPhase::RunSetup, path, script, settings)?;
    let has_error_code = is_recovery && result.as_int().is_ok_and(|code| code != 0);
    if result.as_bool() == Ok(false) || has_error_code {
        return Err(setup_error(format!("the file returned {result} for runSetup")));
    }

    let failed_restart = |cause| setup_error(format!("the servers did not restart after runSetup: {cause}"));
    let cluster = host
        .cluster()
        .ok_or_else(|| failed_restart("there are none".to_owned()))?;
    // This starts a new run, so that the restart has its own time limit.
    host.connect(settings)?;
    restart(&cluster, options, is_recovery).map_err(|error| failed_restart(with_causes(&error)))?;

    // This only waits until the servers are healthy: failure points set by their options stay active.
    let faults = cluster_checks::take_snapshot(host).unwrap_or_default().faults;
    healing::heal(host, &faults, settings).map_err(|error| failed_restart(with_causes(&error)))?;

    // The tests run in the same host, so leave any database that the setup has switched to.
    if script.is_ported && cluster.frontend().is_ok_and(|server| server.role.is_frontend()) {
        let reset = r#"import "arangosh/db" as db; db::_useDatabase("_system");"#;
        drop(host.call("runSetup", TestCode::Text(reset), settings)?);
    }
    Ok(())
}

fn setup_error(message: String) -> Box<ScriptError> {
    Box::new(ScriptError::new(kinds::TEST_SETUP_FAILED, message))
}

/// Ends all servers but the agents, and starts them again. Agents restart one after the other, if they have to.
fn restart(cluster: &Cluster, options: &FileOptions, is_crash: bool) -> Result<(), ClusterError> {
    let servers = cluster.observed_servers()?.into_iter();
    let (agents, mut members): (Vec<_>, Vec<_>) = servers.partition(|server| server.role == Role::Agent);
    // Coordinators depend on DB-servers, so they start last and stop first.
    members.sort_by_key(|server| server.role == Role::Coordinator);

    let end = if is_crash { Action::KILL } else { Action::Stop };
    let arguments = options.arguments.iter();
    let start = Action::Restart(
        arguments
            .flat_map(|(name, value)| [format!("--{name}"), value.clone()])
            .collect(),
    );
    // Make sure that the servers can be restarted before any of them is stopped.
    cluster.backend().check_action(&start)?;

    for server in members.iter().rev().filter(|server| server.state.is_alive()) {
        cluster.act(&server.name, &end)?;
    }

    // Running agents are restarted only if there are no other servers, or to give them the new arguments.
    let includes_agents = members.is_empty() || options.needs_processes();
    let agents = agents.iter().filter(|agent| includes_agents || !agent.state.is_alive());
    agents
        .chain(&members)
        .try_for_each(|server| cluster.act(&server.name, &start))
}

#[cfg(test)]
mod tests {
    use agencysh_natives::from_json;
    use serde_json::json;

    use super::*;

    #[test]
    fn options_become_arguments_a_secret_and_numbers_of_servers() {
        let given = json!({
            "log.level": ["info", 5], "server.jwt-secret": "s", "opts": {"coordinators": 2}, "runSetup": true,
        });
        let options = FileOptions::read(&from_json(given)).unwrap();

        assert_eq!(json!(options.launch), json!({"coordinators": 2, "jwt_secret": "s"}));
        let expected = json!([["log.level", "info"], ["log.level", "5"], [AUTHENTICATION, "false"]]);
        assert_eq!(json!(options.arguments), expected);

        for invalid in [json!(1), json!({"a": {}}), json!({"opts": {"cluster": true}})] {
            assert_eq!(
                FileOptions::read(&from_json(invalid)).unwrap_err().kind,
                "test.bad_options"
            );
        }
    }

    #[test]
    fn other_protocols_are_refused_by_their_names() {
        for (path, name) in [
            ("tests/js/client/dump/a.js", "'dump'"),
            ("test-module-a.js", "'test-module'"),
        ] {
            assert!(check_path(Path::new(path)).unwrap_err().message.contains(name));
        }
        assert!(check_path(Path::new("tests/js/client/replication2/dump/a.js")).is_ok());
    }
}
