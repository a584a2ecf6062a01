//! Completes the chosen servers with their credentials, or with the numbers of servers to start.

use agencysh_client::http::Endpoint;
use agencysh_cluster::{BackendKind, LaunchOptions, Topology};
use agencysh_logging::secrets::mask_endpoint;
use agencysh_natives::with_causes;

use super::ServerOptions;
use super::choice::is_from_default_file;
use super::credentials::blame_setting;
use crate::console::args::cluster_size::{AGENTS_ONLY, ClusterSize, DEFAULT_SIZE};
use crate::console::{CommandResult, UsageError, parent};
use crate::host::target_choice::{RunKind, Servers, TargetChoice, TargetSetting, choose_target};
use crate::host::{Frontend, SettingsError, Target};

/// Larger agencies elect no leader in reasonable time.
const MAX_AGENTS: usize = 99;

/// Maximum number of DB-servers and of coordinators in this process.
const MAX_MEMBERS: usize = 50;

/// Description of the target for the prompt and `:target`.
#[derive(Debug, Clone, Default)]
pub(crate) struct TargetSummary {
    /// `None` when only endpoints were given.
    pub(crate) name: Option<String>,
    /// Names of the agents, in the order of the client's endpoint list.
    pub(crate) agents: Vec<String>,
    /// The first endpoint.
    pub(crate) endpoint: Option<String>,
    pub(crate) user: Option<String>,
    /// The initial database of `arango` and `db`, unless it is `_system`.
    pub(crate) database: Option<String>,
    /// Set if the servers are already running, so that connecting starts nothing.
    pub(crate) exists: bool,
}

impl ServerOptions {
    /// The target of the run.
    pub(crate) fn target(&self) -> CommandResult<Target> {
        self.target_of(self.choice()?.clone())
    }

    /// Completes the chosen servers with the other options. This reads the files that they name.
    fn target_of(&self, choice: TargetChoice) -> CommandResult<Target> {
        // This also happens if the servers need no token, which would otherwise be taken for a line of the script.
        self.token()?;

        let option = match &choice.setting {
            // The report of the error adds the file and the line.
            Some(setting) if is_from_default_file(setting) => "--endpoint",
            Some(setting) => setting.name.as_str(),
            None => "--server.endpoint",
        };
        let size = self.script_size().unwrap_or(DEFAULT_SIZE);
        if matches!(choice.servers, Servers::Endpoints(_) | Servers::Topology(_)) {
            self.announce_route(&choice);
        }

        match choice.servers {
            Servers::Endpoints(endpoints) => {
                let settings = self.client_settings(self.defaults.asks_for_root)?;
                settings
                    .target_of_endpoints(&endpoints)
                    .map_err(|error| blame_option(error, option))
            }
            Servers::Topology(file) => {
                // The file names the secret, so nobody is asked for root's password.
                let settings = self.client_settings(false)?;
                settings
                    .target_of_topology(&file)
                    .map_err(|error| blame_option(error, option))
            }
            // By default, a script that uses only the agency starts only the agents.
            Servers::Started(backend) if choice.setting.is_none() => Ok(Target::from(LaunchOptions {
                defer_members: true,
                ..LaunchOptions::new(backend, size.agents, size.dbservers, size.coordinators)
            })),
            Servers::Started(BackendKind::Embedded) => embedded_target(size),
            Servers::Started(BackendKind::Simulated) => self.simulated_target(size),
            Servers::Started(_) => self.processes_target(size),
            Servers::Shared => {
                let parent = parent::target(self.inherit_target.as_deref())?;
                Ok(Target::Running {
                    agency: Box::new(parent.agency),
                    frontend: Frontend::Inherited(Box::new(parent.connection)),
                    topology: parent.topology,
                    cluster: None,
                })
            }
            Servers::None => Ok(Target::None),
            Servers::Missing(message) => Ok(Target::Missing(message)),
        }
    }

    /// The agents at one endpoint, with the credentials of the command line.
    pub(crate) fn target_from_url(&self, url: &str) -> CommandResult<Target> {
        let setting = TargetSetting::argument(":target", Servers::Endpoints(vec![url.to_owned()]));
        self.target_of(choose_target(RunKind::Script, &[setting], None).map_err(UsageError::of)?)
    }

    fn processes_target(&self, size: ClusterSize) -> CommandResult<Target> {
        let options = LaunchOptions {
            agents: size.agents,
            dbservers: size.dbservers,
            coordinators: size.coordinators,
            arangod: self.arangod.clone(),
            jwt_secret_file: self.jwt_secret_file.as_deref().map(crate::console::args::absolute_path),
            ..LaunchOptions::default()
        };

        options
            .check()
            .map_err(|error| UsageError::option("--processes", error))?;
        Ok(Target::Launched(Box::new(options)))
    }

    fn simulated_target(&self, size: ClusterSize) -> CommandResult<Target> {
        let mut options = LaunchOptions::simulated(size.agents, size.dbservers, size.coordinators);
        options
            .check()
            .map_err(|error| UsageError::option("--simulated", error))?;

        options.seed = Some(self.script_seed);
        Ok(Target::Launched(Box::new(options)))
    }

    /// The value of --processes, --embedded or --simulated, which exclude each other. Each can be given without one.
    fn size_option(&self) -> Option<Option<ClusterSize>> {
        self.processes.or(self.embedded).or(self.simulated)
    }

    /// The numbers of servers that the user has given.
    pub(crate) fn cluster_size(&self) -> Option<ClusterSize> {
        self.size_option().flatten()
    }

    /// The servers that one of these options starts for a script.
    fn script_size(&self) -> Option<ClusterSize> {
        self.size_option().map(|size| size.unwrap_or(AGENTS_ONLY))
    }

    pub(crate) fn target_summary(&self) -> CommandResult<TargetSummary> {
        let mut summary = TargetSummary {
            user: self.username.clone(),
            database: self.database.clone(),
            ..TargetSummary::default()
        };

        match self.target()? {
            Target::Launched(options) => {
                summary.name = Some(options.backend.to_string());
                summary.agents = (1..=options.agents).map(|number| format!("agent{number}")).collect();
            }
            Target::Running {
                topology: Some(file),
                agency,
                ..
            } => {
                let name = file.file_stem().unwrap_or_default().to_string_lossy();
                summary.name = Some(name.into_owned());
                let agents = Topology::read(&file).map(|topology| topology.agents);
                summary.agents = agents.into_iter().flatten().map(|agent| agent.name).collect();
                summary.endpoint = agency.endpoints.first().map(Endpoint::url);
                summary.exists = true;
            }
            Target::Running { .. } => {
                if let Servers::Endpoints(given) = self.named_servers() {
                    summary.endpoint = given.first().map(|endpoint| mask_endpoint(endpoint));
                }
                summary.exists = true;
            }
            _ => {}
        }

        Ok(summary)
    }

    /// Says how to get servers that support the features that the emulator lacks.
    pub(crate) fn advice_for_unsupported(&self) -> String {
        let (Servers::Started(backend), Some(size)) = (self.named_servers(), self.script_size()) else {
            let condition = if self.has_target() {
                " in place of the target"
            } else {
                ""
            };
            return format!("use --arangod PROGRAM{condition} for real servers");
        };

        let ClusterSize {
            agents,
            dbservers,
            coordinators,
        } = size;
        if coordinators == 0 {
            return format!(
                "these servers have no coordinator: use --{backend}={agents},3,1 for documents and queries"
            );
        }
        format!("for real servers, use --processes={agents},{dbservers},{coordinators} --arangod PROGRAM instead")
    }
}

/// Servers in this process.
fn embedded_target(servers: ClusterSize) -> CommandResult<Target> {
    let ClusterSize {
        agents,
        dbservers,
        coordinators,
    } = servers;
    if agents.is_multiple_of(2) || agents > MAX_AGENTS {
        let problem = format!("the number of agents must be odd and at most {MAX_AGENTS}, not {agents}");
        return Err(UsageError::option("--embedded", problem));
    }
    if dbservers > MAX_MEMBERS || coordinators > MAX_MEMBERS {
        let problem = format!("at most {MAX_MEMBERS} DB-servers and {MAX_MEMBERS} coordinators are possible");
        return Err(UsageError::option("--embedded", problem));
    }

    Ok(LaunchOptions::embedded(agents, dbservers, coordinators).into())
}

/// Attributes an error to the option that has caused it. `option` is the one that has selected the servers.
fn blame_option(error: SettingsError, option: &str) -> UsageError {
    match &error {
        SettingsError::Endpoint { source, .. } => UsageError::option(option, source),
        SettingsError::Connection(error) => blame_setting(error),
        _ => UsageError::option(option, with_causes(&error)),
    }
}
