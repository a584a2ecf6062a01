//! Options of `cluster::launch`.
//!
//! `LaunchOptions` describes a cluster for any backend. This module parses it from a script's map, validates it, and
//! derives the settings of the supervision.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use agencysh_model::SupervisionConfig;
use agencysh_os::suggestion::nearest_within;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::arguments::replace_options;
use crate::kinds;
use crate::{BackendKind, Role};

/// The keys of the option `arguments`.
const ROLES: [&str; 4] = ["agent", "dbserver", "coordinator", "single"];
const MAX_AGENTS: usize = 99;
const MAX_MEMBERS_PER_ROLE: usize = 100;
/// An unknown option that is at most this many edits away from a known one counts as a typo.
const MAX_TYPO_DISTANCE: usize = 3;

/// Reaction of a script to a crashed server.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OnCrash {
    /// The script continues; `crashes()` lists the server.
    #[default]
    Report,
    /// The script ends as if its deadline had passed, with an error that names the server.
    Deadline,
}

/// An option for the command line of all servers, parsed from `NAME=VALUE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerOption {
    name: String,
    value: String,
}

impl FromStr for ServerOption {
    type Err = LaunchError;

    fn from_str(text: &str) -> Result<Self, LaunchError> {
        match text.split_once('=') {
            Some((name, value)) if name.starts_with(char::is_alphabetic) && !name.contains(' ') => Ok(Self {
                name: name.to_owned(),
                value: value.to_owned(),
            }),
            _ => Err(LaunchError::Invalid(
                "expected NAME=VALUE without leading dashes, such as log.level=debug".to_owned(),
            )),
        }
    }
}

/// Describes a cluster to start. The fields are the options of `cluster::launch` in scripts.
#[derive(derive_more::Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LaunchOptions {
    /// Number of agents; must be odd.
    pub agents: usize,
    /// Number of DB-servers.
    pub dbservers: usize,
    /// Number of coordinators.
    pub coordinators: usize,
    /// Location of the servers.
    pub backend: BackendKind,
    /// Seed of a new simulation; by default a random one.
    pub seed: Option<u64>,
    /// The binary to start instead of the emulator, such as a real arangod.
    pub arangod: Option<PathBuf>,
    /// The `agencysh` binary that runs the emulator, if this process is a different binary.
    pub program: Option<PathBuf>,
    /// The `agencysh` binary of the host, which applies unless `program` or `AGENCYSH_PROGRAM` names another.
    #[serde(skip)]
    pub default_program: Option<PathBuf>,
    /// True if the agency starts without the tree of a new cluster, as a real one does until a member registers.
    pub empty_agency: bool,
    /// True if the agents supervise the cluster, unless `--agency.supervision` among their `arguments` says otherwise.
    pub supervision: bool,
    /// Seconds without a heartbeat after which a server counts as failed.
    pub supervision_grace_period: Option<f64>,
    /// Seconds without a heartbeat for which a server counts as good.
    pub supervision_ok_threshold: Option<f64>,
    /// Seconds between two rounds of the supervision.
    pub supervision_frequency: Option<f64>,
    /// True if writes in the agency wait for the disk.
    pub wait_for_sync: bool,
    /// Additional command-line arguments by role.
    pub arguments: BTreeMap<String, Vec<String>>,
    /// JWT secret; without it, and without `jwt_secret_file`, the servers accept all requests.
    #[debug(skip)]
    pub jwt_secret: Option<String>,
    /// File with the JWT secret.
    pub jwt_secret_file: Option<PathBuf>,
    /// True if the servers use TLS.
    pub tls: bool,
    /// Directory of all files of the cluster; by default a temporary one.
    pub root: Option<PathBuf>,
    /// Name of a test or purpose, used in the name of the temporary directory.
    pub name: Option<String>,
    /// Half-open range of ports; by default any free ports.
    pub ports: Option<(u16, u16)>,
    /// Directory for files that outlive the cluster, such as dumps and core files.
    pub output_directory: PathBuf,
    /// True if the agency is dumped after errors.
    pub dump_agency_on_error: bool,
    /// True if the agency is dumped before a shutdown.
    pub dump_agency_on_shutdown: bool,
    /// True to remove the temporary directory, provided that no server has crashed.
    pub cleanup: bool,
    /// Reaction to a crashed server.
    pub on_crash: OnCrash,
    /// Memory limit of all servers together in bytes.
    pub memory: Option<u64>,
    /// Environment variables of this process that the servers do not get.
    #[serde(skip)]
    pub hidden_variables: Vec<OsString>,
    /// True if DB-servers and coordinators in this process start only when a script asks for the cluster or uses `db`.
    #[serde(skip)]
    pub defer_members: bool,
    /// True for one [`arangod`](Self::arangod) without a cluster; the numbers of servers do not apply then.
    #[serde(skip)]
    pub single: bool,
}

impl Default for LaunchOptions {
    fn default() -> Self {
        Self {
            agents: 3,
            dbservers: 0,
            coordinators: 0,
            backend: BackendKind::default(),
            seed: None,
            arangod: None,
            program: None,
            default_program: None,
            empty_agency: false,
            supervision: true,
            supervision_grace_period: None,
            supervision_ok_threshold: None,
            supervision_frequency: None,
            wait_for_sync: false,
            arguments: BTreeMap::new(),
            jwt_secret: None,
            jwt_secret_file: None,
            tls: false,
            root: None,
            name: None,
            ports: None,
            output_directory: "out".into(),
            dump_agency_on_error: true,
            dump_agency_on_shutdown: true,
            cleanup: true,
            on_crash: OnCrash::default(),
            memory: None,
            hidden_variables: Vec::new(),
            defer_members: false,
            single: false,
        }
    }
}

impl LaunchOptions {
    /// The default options with these numbers of servers; supervised only if there are DB-servers or coordinators.
    pub fn new(backend: BackendKind, agents: usize, dbservers: usize, coordinators: usize) -> Self {
        let supervision = dbservers + coordinators > 0;
        Self {
            backend,
            agents,
            dbservers,
            coordinators,
            supervision,
            ..Self::default()
        }
    }

    /// As [`Self::new`], for servers in this process, on loopback ports.
    pub fn embedded(agents: usize, dbservers: usize, coordinators: usize) -> Self {
        Self::new(BackendKind::Embedded, agents, dbservers, coordinators)
    }

    /// As [`Self::new`], for servers in virtual time.
    pub fn simulated(agents: usize, dbservers: usize, coordinators: usize) -> Self {
        Self::new(BackendKind::Simulated, agents, dbservers, coordinators)
    }

    /// Sets the seed, which makes a simulation reproducible.
    #[must_use]
    pub fn with_seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Adds options to the [`arguments`](Self::arguments) of all roles, replacing options with the same names.
    pub fn add_server_options(&mut self, options: &[ServerOption]) {
        // Even empty lists of arguments would rule out servers inside this process.
        if options.is_empty() {
            return;
        }

        let added: Vec<String> = options
            .iter()
            .flat_map(|option| [format!("--{}", option.name), option.value.clone()])
            .collect();
        for role in ROLES {
            let arguments = self.arguments.entry(role.to_owned()).or_default();
            *arguments = replace_options(arguments, &added);
        }
    }

    /// The options that are set, as scripts pass them.
    pub fn to_map(&self) -> Map<String, Value> {
        let json = serde_json::to_value(self).unwrap_or_default();
        let mut options = json.as_object().cloned().unwrap_or_default();
        options.retain(|_, value| !value.is_null());
        options
    }

    /// Reads the options that a script passes.
    ///
    /// # Errors
    /// An option is unknown or has an invalid value.
    pub fn from_map(map: &Map<String, Value>) -> Result<Self, LaunchError> {
        // Serializing the defaults yields the names of all options, without a second list to maintain.
        let defaults = serde_json::to_value(Self::default())?;
        let known = defaults.as_object().into_iter().flat_map(Map::keys);
        let known: Vec<&str> = known.map(String::as_str).collect();

        if let Some(key) = map.keys().find(|key| !known.contains(&key.as_str())) {
            return Err(unknown_option(key, &known));
        }

        // An option with the value `()` counts as omitted.
        let mut given = map.clone();
        given.retain(|_, value| !value.is_null());
        // serde does not say which option has the wrong type, so each is read alone first.
        for (key, value) in &given {
            let alone = serde_json::from_value::<Self>(serde_json::json!({ key: value }));
            alone.map_err(|error| LaunchError::Malformed(serde::de::Error::custom(format!("'{key}': {error}"))))?;
        }

        let options: Self = serde_json::from_value(given.into())?;
        options.check()?;
        Ok(options)
    }

    /// Checks the values.
    ///
    /// # Errors
    /// An option has an invalid value.
    pub fn check(&self) -> Result<(), LaunchError> {
        if self.agents.is_multiple_of(2) || self.agents > MAX_AGENTS {
            return Err(LaunchError::AgencySize { agents: self.agents });
        }

        check_member_count("dbservers", self.dbservers)?;
        check_member_count("coordinators", self.coordinators)?;

        self.check_supervision_times()?;

        if let Some((from, to)) = self.ports {
            let needed = self.agents + self.dbservers + self.coordinators;
            if from == 0 || usize::from(to.saturating_sub(from)) < needed {
                let problem = format!("must be [FIRST, END] with room for {needed} servers");
                return Err(invalid_option("ports", &problem));
            }
        }

        if let Some(role) = self.arguments.keys().find(|role| !ROLES.contains(&role.as_str())) {
            let problem = format!("has keys {}, not '{role}'", ROLES.join(", "));
            return Err(invalid_option("arguments", &problem));
        }

        self.check_compatibility()
    }

    fn check_supervision_times(&self) -> Result<(), LaunchError> {
        check_seconds("supervision_grace_period", self.supervision_grace_period)?;
        check_seconds("supervision_ok_threshold", self.supervision_ok_threshold)?;
        check_seconds("supervision_frequency", self.supervision_frequency)?;

        let supervision = self.supervision_config();
        if supervision.ok_threshold >= supervision.grace_period {
            return Err(invalid_option(
                "supervision_ok_threshold",
                "must be less than supervision_grace_period",
            ));
        }
        Ok(())
    }

    /// Checks that the options can be used with each other and with the backend.
    fn check_compatibility(&self) -> Result<(), LaunchError> {
        if self.jwt_secret.is_some() && self.jwt_secret_file.is_some() {
            return Err(invalid_option("jwt_secret", "cannot be combined with jwt_secret_file"));
        }
        if self.single && self.arangod.is_none() {
            return Err(invalid_option(
                "single",
                "needs arangod, since the emulator has no single server",
            ));
        }
        if self.backend == BackendKind::Attached {
            return Err(invalid_option("backend", "must be simulated, embedded or processes"));
        }
        if self.backend.is_in_process()
            && let Some(option) = self.unsupported_in_process()
        {
            return Err(LaunchError::Unsupported { option });
        }
        Ok(())
    }

    /// First of the given options that is not available for servers inside this process.
    pub fn unsupported_in_process(&self) -> Option<&'static str> {
        let given = [
            ("arangod", self.arangod.is_some()),
            ("arguments", !self.arguments.is_empty()),
            ("jwt_secret", self.jwt_secret.is_some()),
            ("jwt_secret_file", self.jwt_secret_file.is_some()),
            ("tls", self.tls),
            ("root", self.root.is_some()),
            ("ports", self.ports.is_some()),
            ("memory", self.memory.is_some()),
        ];
        given.into_iter().find(|(_, given)| *given).map(|(option, _)| option)
    }

    /// Role and number of each member; numbers start at 1.
    pub fn members(&self) -> Vec<(Role, usize)> {
        let dbservers = (1..=self.dbservers).map(|number| (Role::DbServer, number));
        let coordinators = (1..=self.coordinators).map(|number| (Role::Coordinator, number));
        dbservers.chain(coordinators).collect()
    }

    /// Returns whether the agents run the supervision. Their arguments override the option `supervision`.
    pub(crate) fn is_supervised(&self) -> bool {
        let arguments = self.arguments.get("agent").into_iter().flatten();
        let words: Vec<&str> = arguments.flat_map(|argument| argument.splitn(2, '=')).collect();
        let Some(position) = words.iter().rposition(|word| *word == "--agency.supervision") else {
            return self.supervision;
        };
        // Without a value, the option means true.
        let value = words.get(position + 1).unwrap_or(&"true").to_lowercase();
        !["false", "no", "n", "off", "0"].contains(&value.as_str())
    }

    /// Configuration of the supervision.
    pub fn supervision_config(&self) -> SupervisionConfig {
        let defaults = SupervisionConfig::default();
        let grace_period = self.supervision_grace_period.unwrap_or(defaults.grace_period);
        // The default has to stay below a short grace period.
        let ok_threshold = defaults.ok_threshold.min(grace_period / 2.0);
        SupervisionConfig {
            enabled: self.is_supervised(),
            grace_period,
            ok_threshold: self.supervision_ok_threshold.unwrap_or(ok_threshold),
            frequency: self.supervision_frequency.unwrap_or(defaults.frequency),
            ..defaults
        }
    }
}

/// Errors in the options.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum LaunchError {
    /// The number of agents is even or too large.
    #[error("the number of agents must be odd and at most {MAX_AGENTS}, not {agents}")]
    AgencySize { agents: usize },
    /// An option is unknown or has an invalid value.
    #[error("{0}")]
    Invalid(String),
    /// Wrong type of a value.
    #[error("invalid cluster options")]
    Malformed(#[from] serde_json::Error),
    /// The option is not available for servers inside this process.
    #[error("servers inside this process do not support '{option}'")]
    Unsupported { option: &'static str },
}

impl LaunchError {
    /// Error kind, such as `usage.options`.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::AgencySize { .. } => kinds::USAGE_AGENCY_SIZE,
            Self::Invalid(_) | Self::Malformed(_) => kinds::USAGE_OPTIONS,
            Self::Unsupported { .. } => kinds::CLUSTER_UNSUPPORTED,
        }
    }
}

fn check_member_count(key: &str, count: usize) -> Result<(), LaunchError> {
    if count > MAX_MEMBERS_PER_ROLE {
        let problem = format!("must be at most {MAX_MEMBERS_PER_ROLE}, not {count}");
        return Err(invalid_option(key, &problem));
    }
    Ok(())
}

fn check_seconds(key: &str, seconds: Option<f64>) -> Result<(), LaunchError> {
    if seconds.is_some_and(|seconds| !is_positive_duration(seconds)) {
        return Err(invalid_option(key, "must be a number of seconds above 0"));
    }
    Ok(())
}

fn invalid_option(key: &str, problem: &str) -> LaunchError {
    LaunchError::Invalid(format!("option '{key}' {problem}"))
}

/// The error for an unknown option. It suggests a similar option, or else lists all known ones.
fn unknown_option(key: &str, known: &[&str]) -> LaunchError {
    let hint = match nearest_within(MAX_TYPO_DISTANCE, key, known) {
        Some(candidate) => format!("did you mean '{candidate}'?"),
        None => format!("known options: {}", known.join(", ")),
    };
    LaunchError::Invalid(format!("unknown option '{key}': {hint}"))
}

fn is_positive_duration(seconds: f64) -> bool {
    Duration::try_from_secs_f64(seconds).is_ok_and(|duration| !duration.is_zero())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn read(value: Value) -> Result<LaunchOptions, LaunchError> {
        LaunchOptions::from_map(value.as_object().unwrap())
    }

    /// Spec: M10
    #[test]
    fn without_options_there_are_three_supervised_agents() {
        let options = read(json!({})).unwrap();
        assert_eq!((options.agents, options.dbservers, options.coordinators), (3, 0, 0));
        assert!(options.supervision && !options.wait_for_sync && options.dump_agency_on_error);
        assert_eq!(options.backend, BackendKind::Processes);
    }

    /// Spec: M11
    #[test]
    fn an_even_number_of_agents_is_rejected() {
        for agents in [0, 2, 4, 100] {
            let error = read(json!({ "agents": agents })).unwrap_err();
            assert_eq!(error.kind(), "usage.agency_size", "{agents}");
        }
    }

    #[test]
    fn invalid_cluster_options_are_rejected() {
        for (map, part) in [
            (json!({ "dbserver": 3 }), "did you mean 'dbservers'?"),
            (json!({ "backend": "moon" }), "invalid cluster options"),
            (json!({ "backend": "attached" }), "invalid cluster options"),
            (json!({ "supervision_grace_period": 0.0 }), "seconds above 0"),
            (
                json!({ "supervision_grace_period": 1.0, "supervision_ok_threshold": 2.0 }),
                "must be less",
            ),
            (json!({ "ports": [2000, 2002] }), "room for 3"),
            (json!({ "ports": [3000, 2000] }), "room for 3"),
            (json!({ "arguments": { "agents": [] } }), "not 'agents'"),
            (json!({ "backend": "embedded", "tls": true }), "do not support 'tls'"),
        ] {
            let error = read(map.clone()).unwrap_err().to_string();
            assert!(error.contains(part), "{map}: {error}");
        }
    }

    #[test]
    fn the_arguments_of_agents_decide_about_the_supervision() {
        let is_supervised = |supervision: bool, arguments: &[&str]| {
            let options = json!({ "supervision": supervision, "arguments": { "agent": arguments } });
            read(options).unwrap().is_supervised()
        };
        assert!(is_supervised(true, &["--agency.supervision-frequency", "0"]));
        assert!(!is_supervised(true, &["--agency.supervision", "false"]));
        assert!(!is_supervised(true, &["--agency.supervision=off"]));
        assert!(!is_supervised(true, &["--agency.supervision=False"]));
        assert!(!is_supervised(false, &[]));
        assert!(is_supervised(false, &["--agency.supervision=true"]));
        assert!(is_supervised(false, &["--agency.supervision", "--a", "0"]));
    }

    #[test]
    fn server_options_go_to_all_roles_and_replace_arguments_of_their_names() {
        let mut options = read(json!({ "arguments": { "agent": ["--log.level=info", "--a", "1"] } })).unwrap();
        options.add_server_options(&["log.level=x=debug", "log.level=y=trace"].map(|text| text.parse().unwrap()));

        let added = "--log.level x=debug --log.level y=trace";
        assert_eq!(options.arguments["agent"].join(" "), format!("--a 1 {added}"));
        assert_eq!(options.arguments["coordinator"].join(" "), added);

        for invalid in ["log.level", "=1", "--log.level=debug", "log.level agency=debug"] {
            invalid.parse::<ServerOption>().unwrap_err();
        }
    }

    #[test]
    fn short_grace_periods_have_shorter_thresholds() {
        let options = read(json!({ "supervision_grace_period": 3 })).unwrap();
        let config = options.supervision_config();
        assert_eq!((config.ok_threshold, config.frequency), (1.5, 1.0));
    }
}
