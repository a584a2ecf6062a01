//! Configuration of a host as JSON, for programs in other languages.

mod attach;
mod restrictions;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{ClientAuth, ClientOptions, ConnectionSettings, JwtSecret};
use agencysh_cluster::{LaunchOptions, Topology, TopologyEndpoint};
use agencysh_control::Backoff;
use agencysh_natives::system::log::LogLevels;
use agencysh_natives::system::wait::changed_backoff;
use agencysh_natives::{NativeContextBuilder, from_json};
use serde::Deserialize;
use serde_json::{Map, Value};
use serde_path_to_error::Segment;

use super::target_choice::{RunKind, Servers, TargetSetting, choose_target};
use super::target_settings::SharedTargetSettings;
use super::{Frontend, HostBuilder, Limits, SettingsError, Target};

pub use attach::attach_arguments;
pub(crate) use restrictions::{AllowList, GrantedPermissions};

/// The members of the object that [`HostBuilder::from_json`] takes.
#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct HostSettings {
    /// Options of a cluster, as for `cluster::launch`. At most one of `launch`, `endpoints` and `topology` is possible.
    pub(crate) launch: Option<Map<String, Value>>,
    /// Endpoints of running agents, such as `tcp://127.0.0.1:8531`.
    pub(crate) endpoints: Option<Vec<String>>,
    /// Endpoint of a coordinator in the same cluster as the agents.
    pub(crate) coordinator: Option<String>,
    /// Topology file of a running cluster.
    pub(crate) topology: Option<PathBuf>,
    /// The members that say how to reach running servers. The route and `timeout` also apply without such servers.
    #[serde(skip)]
    pub(crate) connection: ConnectionSettings,
    /// Time limit of each run; none by default.
    pub(crate) deadline: Option<f64>,
    /// The policy for pauses, with the options of `wait::set_backoff`.
    pub(crate) backoff: Map<String, Value>,
    /// Initial database of `arango`.
    pub(crate) database: Option<String>,
    /// Arguments of scripts.
    pub(crate) arguments: Vec<String>,
    /// Seed of `random`, and of a simulation.
    pub(crate) seed: Option<u64>,
    /// Log levels, such as `agency=debug`.
    pub(crate) log_levels: Vec<String>,
    /// Directories for `import`.
    pub(crate) module_folders: Vec<PathBuf>,
    /// Importable scripts by name.
    pub(crate) modules: BTreeMap<String, String>,
    /// Directory for temporary files.
    pub(crate) temp_dir: Option<PathBuf>,
    /// True if `print` formats values on several lines.
    pub(crate) pretty: bool,
    /// True if the output may contain colours.
    pub(crate) color: bool,
    /// Permissions of scripts; none by default.
    #[serde(deserialize_with = "restrictions::permissions")]
    pub(crate) permissions: GrantedPermissions,
    /// Limits of scripts.
    #[serde(deserialize_with = "restrictions::limits")]
    pub(crate) limits: Limits,
}

impl HostSettings {
    /// Reads settings from a JSON object.
    ///
    /// # Errors
    /// A setting is unknown or has the wrong type.
    pub(crate) fn from_json(object: &Value) -> Result<Self, SettingsError> {
        // serde would also accept an array with the values in the order of the fields.
        let Value::Object(members) = object else {
            return Err(SettingsError::Invalid("the settings must be a JSON object".to_owned()));
        };

        let mut members = members.clone();
        let connection = ConnectionSettings::take_from(&mut members)?;
        let others = serde_path_to_error::deserialize(members).map_err(malformed)?;
        Ok(Self { connection, ..others })
    }

    /// Returns the `defaults` with these settings, to which callbacks can be added.
    ///
    /// # Errors
    /// A setting has an invalid value.
    pub(crate) fn apply(self, defaults: HostBuilder) -> Result<HostBuilder, SettingsError> {
        let log_levels = LogLevels::default();
        for level in &self.log_levels {
            log_levels
                .set(level)
                .map_err(|error| SettingsError::Invalid(format!("log_levels: {}", error.message())))?;
        }

        let builder = HostBuilder {
            target: self.target()?,
            backoff: self.backoff()?,
            timeout: positive_seconds("deadline", self.deadline)?,
            target_settings: SharedTargetSettings {
                operation_timeout: self.connection.timeout,
                route: self.connection.route()?.unwrap_or_default(),
                database: self.database,
                ..SharedTargetSettings::default()
            },
            context: NativeContextBuilder {
                permissions: Some(self.permissions.permissions()?),
                limits: self.limits,
                seed: self.seed,
                color: self.color,
                pretty: self.pretty,
                ..NativeContextBuilder::default()
            },
            log_levels,
            module_folders: self.module_folders,
            temp_dir: self.temp_dir,
            arguments: self.arguments,
            ..defaults
        };

        let modules = self.modules.into_iter();
        Ok(modules.fold(builder, |builder, (name, text)| builder.module_source(name, text)))
    }

    fn backoff(&self) -> Result<Backoff, SettingsError> {
        let members = self.backoff.iter();
        let changes = members.map(|(key, value)| (key.into(), from_json(value.clone())));
        changed_backoff(Backoff::default(), changes.collect())
            .map_err(|error| SettingsError::Invalid(format!("backoff: {error}")))
    }

    /// Returns the target that `launch`, `endpoints` or `topology` describes. No server is started or contacted.
    pub(crate) fn target(&self) -> Result<Target, SettingsError> {
        let mut settings = Vec::new();
        let launch = self.launch.as_ref().map(LaunchOptions::from_map).transpose()?;
        if let Some(launch) = &launch {
            settings.push(TargetSetting::argument("launch", Servers::Started(launch.backend)));
        }
        if let Some(endpoints) = &self.endpoints {
            settings.push(TargetSetting::argument(
                "endpoints",
                Servers::Endpoints(endpoints.clone()),
            ));
        }
        if let Some(file) = &self.topology {
            settings.push(TargetSetting::argument("topology", Servers::Topology(file.clone())));
        }
        let choice = choose_target(RunKind::Library, &settings, None)
            .map_err(|conflict| SettingsError::Invalid(conflict.to_string()))?;
        self.check_needs()?;

        match choice.servers {
            Servers::Endpoints(endpoints) => self.target_of_endpoints(&endpoints),
            Servers::Topology(file) => self.target_of_topology(&file),
            Servers::Started(_) => Ok(launch.unwrap_or_default().into()),
            // Unlike a host without a target, this one does not start servers for its tests.
            Servers::None if choice.setting.is_some() => Ok(Target::Missing("the endpoint is `none`".to_owned())),
            _ => Ok(Target::None),
        }
    }

    /// The running agents at these endpoints, with the `coordinator` for `arango` if one is set.
    pub(crate) fn target_of_endpoints(&self, endpoints: &[String]) -> Result<Target, SettingsError> {
        let endpoints: Result<Vec<_>, _> = endpoints.iter().map(|text| endpoint("endpoints", text)).collect();
        let agency = Box::new(client_options(endpoints?, &self.connection)?);
        let coordinator = self.coordinator.as_deref();
        let coordinator = coordinator.map(|text| endpoint("coordinator", text)).transpose()?;
        Ok(Target::Running {
            agency,
            frontend: coordinator.map_or(Frontend::FirstEndpoint, Frontend::Coordinator),
            topology: None,
            cluster: None,
        })
    }

    /// The running servers of a topology file, with its first coordinator for `arango` if it has one.
    pub(crate) fn target_of_topology(&self, file: &Path) -> Result<Target, SettingsError> {
        let topology = read_topology(file).map_err(|source| SettingsError::Topology {
            path: file.to_owned(),
            source,
        })?;
        let known = topology.known_servers();
        let servers = topology.agents.into_iter().chain(topology.single);
        let endpoints = servers.map(|server| server.endpoint).collect();
        let connection = self
            .connection
            .clone()
            .or_files(topology.jwt_secret_file.clone(), topology.ca_file);
        let mut agency = client_options(endpoints, &connection)?;
        agency.access.known = known;

        // A user may not be allowed to ask a server for its id, so that question uses the secret of the file.
        let may_be_user = connection.username.is_some() || connection.jwt_token.is_some();
        #[expect(
            clippy::disallowed_methods,
            reason = "the host names the topology, and so its secret"
        )]
        if may_be_user && let Some(Ok(secret)) = topology.jwt_secret_file.as_deref().map(JwtSecret::from_file) {
            let mut access = agency.access.clone();
            access.auth = ClientAuth::secret(secret);
            access.record_given(&[]);
        }

        Ok(Target::Running {
            agency: Box::new(agency),
            frontend: match topology.coordinators.first() {
                Some(first) => Frontend::Coordinator(first.endpoint.clone()),
                None => Frontend::FirstEndpoint,
            },
            topology: Some(file.to_owned()),
            cluster: None,
        })
    }

    /// Fails if a setting would have no effect.
    fn check_needs(&self) -> Result<(), SettingsError> {
        if self.coordinator.is_some() && self.endpoints.is_none() {
            return missing("coordinator", "endpoints");
        }

        if self.endpoints.is_none()
            && self.topology.is_none()
            && let Some(setting) = self.connection.setting_for_running_servers()
        {
            return missing(setting, "endpoints or topology");
        }
        Ok(())
    }
}

fn client_options(endpoints: Vec<Endpoint>, settings: &ConnectionSettings) -> Result<ClientOptions, SettingsError> {
    let defaults = ClientOptions {
        endpoints,
        ..ClientOptions::default()
    };
    Ok(settings.client_options(defaults)?)
}

/// The error for a setting that has no effect without another one.
fn missing(setting: &str, needed: &str) -> Result<(), SettingsError> {
    Err(SettingsError::Invalid(format!("{setting} needs {needed}")))
}

/// Reads the parts of a topology file that clients need.
#[expect(clippy::disallowed_methods, reason = "the settings of the host name the file")]
fn read_topology(file: &Path) -> Result<Topology<TopologyEndpoint>, Box<dyn std::error::Error + Send + Sync>> {
    let topology = Topology::parse(&agencysh_os::settings_file::read(file)?)?;
    if topology.agents.is_empty() && topology.single.is_none() {
        return Err("it lists no agents".into());
    }
    topology.check_single_server(file)?;
    Ok(topology)
}

/// Names the setting that has caused an error, such as `limits.output`. An array counts as one setting.
fn malformed(error: serde_path_to_error::Error<serde_json::Error>) -> SettingsError {
    let keys = error.path().iter().map_while(|segment| match segment {
        Segment::Map { key } => Some(key.as_str()),
        _ => None,
    });

    SettingsError::Malformed {
        setting: keys.collect::<Vec<_>>().join("."),
        source: error.into_inner(),
    }
}

fn endpoint(setting: &'static str, text: &str) -> Result<Endpoint, SettingsError> {
    Endpoint::parse(text).map_err(|source| SettingsError::Endpoint { setting, source })
}

fn positive_seconds(setting: &str, value: Option<f64>) -> Result<Option<Duration>, SettingsError> {
    let duration = value.map(|seconds| agencysh_control::positive_seconds(setting, seconds));
    duration.transpose().map_err(SettingsError::Invalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_that_are_null_have_their_defaults() {
        let settings = serde_json::json!({"limits": {"operations": null, "call_depth": null, "memory": null}});
        assert_eq!(HostSettings::from_json(&settings).unwrap().limits, Limits::default());
    }
}
