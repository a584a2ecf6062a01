//! Collects the options and variables that name servers, and says which of them [`choose_target`] has picked.

use std::path::PathBuf;

use agencysh_cluster::BackendKind;
use agencysh_cluster::processes::INSTANCE_INFO_VARIABLE;
use agencysh_natives::system::env::{ENDPOINT_VARIABLE, TARGET_VARIABLES, TOPOLOGY_VARIABLE};

use super::ConnectionArgs;
use crate::console::args::argv::RewrittenArgs;
use crate::console::args::secrets::without_credentials;
use crate::console::{CommandResult, UsageError, output, parent};
use crate::host::target_choice::{RunKind, Servers, SettingOrigin, TargetChoice, TargetSetting, choose_target};

impl ConnectionArgs {
    /// Collects the settings that name servers.
    pub(crate) fn collect_settings(&mut self, rewritten: &RewrittenArgs) {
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

        self.settings = settings;
        self.defaults = rewritten.settings.connection.clone();
        if rewritten.has_configured("--server.database") {
            self.configured_database.clone_from(&self.database);
        }
    }

    /// Chooses the servers of a run. `further` are the settings that only its command has.
    pub(crate) fn choose(&self, kind: RunKind, further: &[TargetSetting]) -> CommandResult<TargetChoice> {
        choose_target(
            kind,
            &[further, &self.settings].concat(),
            self.defaults.servers_of(kind),
        )
        .map_err(UsageError::of)
    }

    /// The servers that do not depend on the kind of the run. A conflict is reported when the target is made.
    pub(crate) fn named_servers(&self) -> Servers {
        self.choose(RunKind::Command, &[])
            .map_or(Servers::None, |choice| choice.servers)
    }

    /// Returns whether an option, a variable or the name of the program selects the servers.
    pub(crate) fn has_target(&self) -> bool {
        matches!(self.defaults.servers, Some(Servers::Endpoints(_)))
            || self
                .choose(RunKind::Command, &[])
                .is_ok_and(|choice| choice.setting.is_some())
    }

    /// Returns whether a script that reconnects to another cluster has to be kept from the target.
    ///
    /// The servers of a test framework are exempt, like those that the run starts. Its suites for replication rely on
    /// `instanceManager` while they are connected to a second instance.
    pub(crate) fn needs_guard(&self) -> CommandResult<bool> {
        Ok(match self.named_servers() {
            Servers::Endpoints(endpoints) => {
                let of_framework = std::env::var(INSTANCE_INFO_VARIABLE).unwrap_or_default();
                !endpoints.iter().any(|url| of_framework.contains(&format!("\"{url}\"")))
            }
            Servers::Topology(_) => true,
            Servers::Shared => parent::target(self.inherit_target.as_deref())?.is_guarded,
            Servers::Started(_) | Servers::None | Servers::Missing(_) => false,
        })
    }

    /// The options that name what variables and configuration files have chosen of the target, without credentials. A
    /// later command needs them, because a variable or a placeholder may have another value by then.
    pub(crate) fn configured_target(&self, kind: RunKind, further: &[TargetSetting]) -> Vec<String> {
        let mut words = Vec::new();
        let setting = self.choose(kind, further).ok().and_then(|choice| choice.setting);
        let setting = setting.filter(|chosen| chosen.origin > SettingOrigin::Argument);
        match setting.map(|chosen| chosen.servers) {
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
        variable_of(&self.choose(RunKind::Command, &[]).ok()?)
    }

    /// The variables for a target, except for one that selects the servers.
    pub(crate) fn unused_variables(&self) -> Vec<&'static str> {
        let chosen = self
            .choose(RunKind::Command, &[])
            .ok()
            .and_then(|choice| choice.setting);
        let is_unused = |name: &&str| chosen.as_ref().is_none_or(|setting| setting.name != *name);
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
            self.announced.call_once(|| output::announce(&assignment));
        }
    }

    /// Says once on stderr what else than the command line and the target's variables decides where requests go.
    pub(super) fn announce_route(&self, choice: &TargetChoice) {
        self.announced_route.call_once(|| {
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
        });
    }

    /// The topology file for the `cluster` command, which ignores endpoints. Says on stderr if a variable selected it.
    pub(crate) fn announced_topology_file(&self) -> Option<PathBuf> {
        let mut settings = self.settings.clone();
        settings.retain(|setting| matches!(setting.servers, Servers::Topology(_)));
        let choice = choose_target(RunKind::Command, &settings, None).ok()?;
        if let Some(assignment) = variable_of(&choice) {
            output::announce(&assignment);
        }
        match choice.servers {
            Servers::Topology(file) => Some(file),
            _ => None,
        }
    }
}

/// Returns whether this is the endpoint of a configuration file that no option has named.
pub(super) fn is_from_default_file(setting: &TargetSetting) -> bool {
    setting.origin == SettingOrigin::Variable && !TARGET_VARIABLES.contains(&setting.name.as_str())
}

/// The variable that has named the chosen servers, as `NAME=VALUE`.
fn variable_of(choice: &TargetChoice) -> Option<String> {
    let setting = choice
        .setting
        .as_ref()
        .filter(|setting| setting.origin == SettingOrigin::Variable)?;
    let shown = without_credentials(&std::env::var(&setting.name).ok()?, setting.name == ENDPOINT_VARIABLE);
    Some(format!("{}={shown}", setting.name))
}
