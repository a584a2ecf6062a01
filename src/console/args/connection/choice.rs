//! Collects the options and variables that name servers, and says which of them has chosen them.

use std::path::PathBuf;

use agencysh_client::http::Endpoint;
use agencysh_client::{ClusterMembers, Membership, ServerIdentity, membership};
use agencysh_cluster::BackendKind;
use agencysh_cluster::processes::INSTANCE_INFO_VARIABLE;
use agencysh_natives::system::env::{ENDPOINT_VARIABLE, TARGET_VARIABLES, TOPOLOGY_VARIABLE};

use super::{ConnectionArgs, ServerOptions};
use crate::console::args::argv::RewrittenArgs;
use crate::console::args::secrets::without_credentials;
use crate::console::{CommandResult, UsageError, output, parent};
use crate::host::target_choice::{Servers, SettingOrigin, TargetChoice, TargetSetting};

impl ConnectionArgs {
    /// Collects the settings that name servers.
    pub(super) fn target_settings(&self, rewritten: &RewrittenArgs) -> Vec<TargetSetting> {
        let mut settings = Vec::new();
        let mut add = |name: &str, origin, servers| {
            let name = name.to_owned();
            settings.push(TargetSetting { name, origin, servers });
        };

        if self.inherit_target.is_some() {
            add("--inherit-target", SettingOrigin::Parent, Servers::Shared);
        }
        if !self.endpoint.is_empty() {
            let servers = Servers::Endpoints(self.endpoint.clone());
            if !rewritten.has_configured("--server.endpoint") {
                add("--endpoint", SettingOrigin::Argument, servers);
            } else if let Some(file) = &rewritten.default_config_file {
                let name = format!("server.endpoint in '{}'", file.display());
                add(&name, SettingOrigin::Variable, servers);
            } else {
                add("--endpoint", SettingOrigin::ArangoshFile, servers);
            }
        }
        if let Some(file) = &self.topology {
            add("--topology", SettingOrigin::Argument, Servers::Topology(file.clone()));
        }
        for (name, is_given, backend) in [
            ("--arangod", self.arangod.is_some(), BackendKind::Processes),
            ("--embedded", self.embedded.is_some(), BackendKind::Embedded),
            ("--simulated", self.simulated.is_some(), BackendKind::Simulated),
            ("--processes", self.processes.is_some(), BackendKind::Processes),
        ] {
            if is_given {
                add(name, SettingOrigin::Argument, Servers::Started(backend));
            }
        }

        // clap does not read these two, because it could not tell their precedence.
        if let Some(text) = std::env::var_os(ENDPOINT_VARIABLE) {
            let endpoints = text.to_string_lossy().split(',').map(str::to_owned).collect();
            add(
                ENDPOINT_VARIABLE,
                SettingOrigin::Variable,
                Servers::Endpoints(endpoints),
            );
        }
        if let Some(file) = std::env::var_os(TOPOLOGY_VARIABLE) {
            add(
                TOPOLOGY_VARIABLE,
                SettingOrigin::Variable,
                Servers::Topology(file.into()),
            );
        }

        settings
    }
}

impl ServerOptions {
    /// The servers of the run, and the setting that names them.
    pub(crate) fn choice(&self) -> CommandResult<&TargetChoice> {
        self.choice.as_ref().map_err(UsageError::of)
    }

    fn chosen_setting(&self) -> Option<&TargetSetting> {
        self.choice.as_ref().ok()?.setting.as_ref()
    }

    /// The servers of the run; none if the settings conflict, or if the run would start servers by default.
    pub(crate) fn named_servers(&self) -> Servers {
        match &self.choice {
            Ok(TargetChoice {
                servers: Servers::Started(_),
                setting: None,
            })
            | Err(_) => Servers::None,
            Ok(choice) => choice.servers.clone(),
        }
    }

    /// Returns whether an option, a variable or the name of the program selects the servers.
    pub(crate) fn has_target(&self) -> bool {
        matches!(self.defaults.servers, Some(Servers::Endpoints(_))) || self.chosen_setting().is_some()
    }

    /// Returns whether a script that reconnects to another cluster has to be kept from the target.
    ///
    /// The servers of a test framework are exempt, like those that the run starts. Its suites for replication rely on
    /// `instanceManager` while they are connected to a second instance.
    pub(crate) fn needs_guard(&self) -> CommandResult<bool> {
        Ok(match self.named_servers() {
            Servers::Endpoints(endpoints) => {
                let of_harness = ClusterMembers::at(HarnessServers::from_environment().addresses());
                let mut servers = endpoints.iter().flat_map(|text| Endpoint::parse(text));
                !servers.any(|address| membership(&ServerIdentity::at(address), &of_harness) == Membership::Member)
            }
            Servers::Topology(_) => true,
            Servers::Shared => parent::target(self.inherit_target.as_deref())?.is_guarded,
            Servers::Started(_) | Servers::None | Servers::Missing(_) => false,
        })
    }

    /// The options that name what variables and configuration files have chosen of the target, without credentials. A
    /// later command needs them, because a variable or a placeholder may have another value by then.
    pub(crate) fn configured_target(&self) -> Vec<String> {
        let mut words = Vec::new();
        let setting = self
            .chosen_setting()
            .filter(|chosen| chosen.origin > SettingOrigin::Argument);
        match setting.map(|chosen| &chosen.servers) {
            Some(Servers::Endpoints(endpoints)) => {
                for endpoint in endpoints {
                    words.extend(["--endpoint".to_owned(), without_credentials(endpoint.trim(), true)]);
                }
            }
            Some(Servers::Topology(file)) => words.extend(["--topology".to_owned(), file.display().to_string()]),
            _ => {}
        }
        for (option, value) in &self.route_variables {
            words.extend([format!("--{option}"), value.clone()]);
        }
        if let Some(name) = &self.configured_database {
            words.extend(["--database".to_owned(), name.clone()]);
        }
        words
    }

    /// The variable that selects the servers, as `NAME=VALUE`.
    pub(crate) fn target_variable(&self) -> Option<String> {
        assignment_of(self.chosen_setting()?)
    }

    /// A variable that names servers although no setting has chosen any, as `NAME=VALUE`. Only tests ignore one.
    pub(crate) fn ignored_variable(&self) -> Option<String> {
        if self.chosen_setting().is_some() {
            return None;
        }
        let mut named = self.settings.iter().filter(|setting| !setting.is_empty_variable());
        named.find_map(assignment_of)
    }

    /// The variables for a target, except for one that selects the servers.
    pub(crate) fn unused_variables(&self) -> Vec<&'static str> {
        let is_unused = |name: &&str| self.chosen_setting().is_none_or(|setting| setting.name != *name);
        TARGET_VARIABLES.into_iter().filter(is_unused).collect()
    }

    /// Returns whether a variable names other servers than those of the run.
    fn has_outranked_variable(&self) -> bool {
        let chosen = self.named_servers();
        let mut settings = self.settings.iter();
        settings
            .any(|setting| TARGET_VARIABLES.contains(&setting.name.as_str()) && !setting.servers.is_same_as(&chosen))
    }

    /// Fails if a variable selects the servers. Tests remove data, so a forgotten `export` must not choose for them.
    pub(crate) fn refuse_variable_for_tests(&self) -> CommandResult<()> {
        let Some(assignment) = self.target_variable() else {
            return Ok(());
        };
        Err(UsageError::Other(format!(
            "tests do not run on the servers of {assignment}: name them with --endpoint or --topology, \
             or use `agencysh test`"
        )))
    }

    /// Says once on stderr that the environment has selected the target, since an `export` is easily forgotten.
    pub(crate) fn announce_target(&self) {
        if let Some(assignment) = self.target_variable() {
            output::announce(&assignment);
        }
    }

    /// Says once on stderr what else than the command line and the target's variables decides where requests go.
    pub(super) fn announce_route(&self, choice: &TargetChoice) {
        if let Some(setting) = &choice.setting
            && is_from_default_file(setting)
        {
            output::announce(&setting.name);
        }
        let origin = choice.setting.as_ref().map(|setting| setting.origin);
        if origin == Some(SettingOrigin::ArangoshFile) && self.has_outranked_variable() {
            output::announce("server.endpoint of the configuration file, and not the servers in the environment");
        }
        for (option, value) in &self.route_variables {
            output::announce(&format!("AGENCYSH_{}={value}", option.to_uppercase().replace('-', "_")));
        }
    }

    /// The topology file for the `cluster` command, which ignores endpoints. Says on stderr if a variable selected it.
    pub(crate) fn announced_topology_file(&self) -> Option<PathBuf> {
        // The option comes before the variable.
        let mut named = self.settings.iter().filter(|setting| !setting.is_empty_variable());
        named.find_map(|setting| {
            let Servers::Topology(file) = &setting.servers else {
                return None;
            };
            assignment_of(setting).iter().for_each(|text| output::announce(text));
            Some(file.clone())
        })
    }
}

/// The servers that a harness describes in `INSTANCEINFO`.
#[derive(Default, serde::Deserialize)]
struct HarnessServers {
    endpoint: Option<String>,
    url: Option<String>,
    #[serde(default)]
    arangods: Vec<Self>,
}

impl HarnessServers {
    fn from_environment() -> Self {
        let text = std::env::var(INSTANCE_INFO_VARIABLE).unwrap_or_default();
        serde_json::from_str(&text).unwrap_or_default()
    }

    fn addresses(&self) -> Vec<Endpoint> {
        let own = self
            .endpoint
            .iter()
            .chain(&self.url)
            .flat_map(|text| Endpoint::parse(text));
        own.chain(self.arangods.iter().flat_map(Self::addresses)).collect()
    }
}

/// Returns whether this is the endpoint of a configuration file that no option has named.
pub(super) fn is_from_default_file(setting: &TargetSetting) -> bool {
    setting.origin == SettingOrigin::Variable && !TARGET_VARIABLES.contains(&setting.name.as_str())
}

/// Returns a setting as `NAME=VALUE`, if it is a variable.
fn assignment_of(setting: &TargetSetting) -> Option<String> {
    if setting.origin != SettingOrigin::Variable {
        return None;
    }
    let shown = without_credentials(&std::env::var(&setting.name).ok()?, setting.name == ENDPOINT_VARIABLE);
    Some(format!("{}={shown}", setting.name))
}
