//! Creates the clusters of a run, within its permissions.
//!
//! A script can *launch* new servers, *adopt* running ones from a topology file or a map, or *inherit* those that a
//! test harness describes in `INSTANCEINFO`. A map with the key `arangods` has the format of that harness, and is
//! called a *snapshot*. Scripts can choose the paths and endpoints in descriptions, so these are checked before use.

use std::path::Path;

use agencysh_client::http::Endpoint;
use agencysh_client::{ClientOptions, ConnectionSettings, CredentialFile};
use agencysh_cluster::processes::INSTANCE_INFO_VARIABLE;
use agencysh_cluster::{Attachment, BackendKind, Cluster, ClusterError, ClusterSnapshot, LaunchOptions};
use agencysh_control::RunControl;
use agencysh_natives::connection_settings::{self, settings_error};
use agencysh_natives::{
    FinalSymlink, NativeContext, NativeError, NativeResult, Permission, cluster_error, with_causes,
};
use agencysh_runtime::log::{LogLevel, log};
use agencysh_runtime::run_target::TargetAccess;
use agencysh_runtime::run_target::{ClusterLauncher, ClusterSource, FoundCluster};
use serde_json::{Map as JsonMap, Value};

use crate::host::backends::{self, StartHook};
use crate::host::target_settings::SharedTargetSettings;

impl SharedTargetSettings {
    /// Creates a cluster; its servers are started on first use.
    pub(super) fn create_cluster(
        &self,
        mut options: LaunchOptions,
        on_start: Option<StartHook>,
        control: &RunControl,
    ) -> Result<Cluster, ClusterError> {
        options.default_program.clone_from(&self.server_program);
        let cluster = backends::prepare(self.emulator, options, on_start, control.clone())?;
        cluster.backend().add_host_log(self.log_queue.clone());
        Ok(cluster.with_operation_timeout(self.operation_timeout))
    }

    /// The CA file that the user has given. It outranks the one of a topology file or a snapshot.
    fn given_ca_file(&self, run: &NativeContext) -> Option<CredentialFile> {
        let of_target = || run.target.settings.ca_file_of_endpoints();
        self.tls.ca_file.clone().or_else(of_target)
    }

    /// The options for the clients of an adopted cluster, unless the script gives others.
    fn client_defaults(&self) -> ClientOptions {
        let defaults = ClientOptions::default();
        ClientOptions {
            timeout: self.operation_timeout.unwrap_or(defaults.timeout),
            ..defaults
        }
    }
}

impl ClusterLauncher for SharedTargetSettings {
    fn launch(&self, run: &NativeContext, given: &JsonMap<String, Value>) -> NativeResult<Cluster> {
        let mut options = LaunchOptions::from_map(given).map_err(|error| cluster_error(error.into()))?;
        let has_backend = given.get("backend").is_some_and(|backend| !backend.is_null());
        if !has_backend && run.control.environment().simulation().is_some() {
            options.backend = BackendKind::Simulated;
        }

        let has_chosen_backend = true;
        restrict_launch(run, &mut options, has_chosen_backend)?;
        #[expect(clippy::disallowed_methods, reason = "`restrict_launch` comes first")]
        let cluster = self
            .create_cluster(options, None, &run.control)
            .map_err(cluster_error)?;
        Ok(cluster)
    }

    #[expect(clippy::disallowed_methods, reason = "the topology and its files are checked")]
    fn adopt(&self, run: &NativeContext, source: &ClusterSource) -> NativeResult<Cluster> {
        let mut defaults = self.client_defaults();
        let mut map = match source {
            ClusterSource::File(path) => {
                run.require_real_time("the servers of a topology file")?;
                let mut attachment = Attachment::from_topology(path).map_err(cluster_error)?;
                if attachment.settings.ca_file.is_some()
                    && let Some(given) = self.given_ca_file(run)
                {
                    attachment.settings.ca_file = None;
                    defaults.access.tls.ca_file = Some(given);
                }
                return adopt_topology(run, attachment, defaults);
            }
            ClusterSource::Map(map) => map.clone(),
        };

        let settings = ConnectionSettings::take_from(&mut map).map_err(settings_error)?;
        let settings = connection_settings::permitted(run, settings)?;
        if map.contains_key("arangods") {
            let mut snapshot = ClusterSnapshot::parse(&map).map_err(cluster_error)?;
            if snapshot.ca_file.is_some()
                && let Some(given) = self.given_ca_file(run)
            {
                snapshot.ca_file = None;
                defaults.access.tls.ca_file = Some(given);
            }
            let urls = snapshot.urls();
            return adopt_snapshot(run, snapshot, &urls, &settings, defaults);
        }

        let attachment = Attachment::from_description(&map, settings).map_err(cluster_error)?;
        let urls = permitted_urls(run, &attachment)?;
        let options = connection_settings::client_options(run, &urls, &attachment.settings, defaults)?;
        Ok(attachment.attach(options, run.control.clone()))
    }

    fn inherit(&self, run: &NativeContext) -> Option<Cluster> {
        // Scripts cannot change the environment of the process, so these servers may get the target's credentials.
        let text = std::env::var(INSTANCE_INFO_VARIABLE).ok()?;
        if text.is_empty() || !run.can_read_variable(INSTANCE_INFO_VARIABLE) {
            return None;
        }

        let adopted = adopt_inherited(run, &text, self.client_defaults());
        if let Err(error) = &adopted {
            let message = format!("{INSTANCE_INFO_VARIABLE} is ignored: {}", with_causes(error));
            drop(log(run, LogLevel::Warning, "general", &message.into()));
        }
        adopted.ok().flatten()
    }
}

/// Adopts the servers of a harness. Returns `None` unless they are processes and include the target.
fn adopt_inherited(run: &NativeContext, text: &str, defaults: ClientOptions) -> NativeResult<Option<Cluster>> {
    let description: JsonMap<String, Value> = serde_json::from_str(text)
        .map_err(ClusterError::Description)
        .map_err(cluster_error)?;
    if !description.contains_key("arangods") {
        return Ok(None);
    }

    let snapshot = ClusterSnapshot::parse(&description).map_err(cluster_error)?;
    let target = TargetAccess::of(run)?;
    match snapshot.urls().into_iter().find(|url| target.contains(&[url])) {
        Some(url) if snapshot.has_processes() => {
            adopt_snapshot(run, snapshot, &[url], &ConnectionSettings::default(), defaults).map(Some)
        }
        _ => Ok(None),
    }
}

/// Adopts the servers that a harness describes. They get the credentials of the target if all of `urls` belong to it.
fn adopt_snapshot(
    run: &NativeContext,
    mut snapshot: ClusterSnapshot,
    urls: &[String],
    settings: &ConnectionSettings,
    mut defaults: ClientOptions,
) -> NativeResult<Cluster> {
    check_servers(run, &snapshot.urls())?;

    // A snapshot does not decide whom to trust with the credentials of the target.
    if TargetAccess::for_urls(run, urls)?.contains(urls) {
        snapshot.ca_file = None;
    }
    for path in snapshot.paths_mut() {
        *path = run.permitted_path(path, FinalSymlink::Follow)?.into();
    }

    defaults.access = defaults.access.or(snapshot.access().map_err(cluster_error)?);
    let options = connection_settings::client_options(run, urls, settings, defaults)?;
    Ok(snapshot.attach(options, run.control.clone()))
}

/// Adopts the servers of a topology file. The user's settings for these servers take precedence over the file.
fn adopt_topology(
    run: &NativeContext,
    mut attachment: Attachment,
    mut defaults: ClientOptions,
) -> NativeResult<Cluster> {
    let urls = permitted_urls(run, &attachment)?;
    attachment.settings = connection_settings::permitted(run, attachment.settings)?;
    for log in attachment
        .servers
        .iter_mut()
        .filter_map(|server| server.log_file.as_mut())
    {
        *log = run.permitted_path(log, FinalSymlink::Follow)?.into();
    }

    defaults.access.auth = attachment.settings.auth().map_err(settings_error)?.unwrap_or_default();
    defaults.access.tls = attachment.settings.tls(defaults.access.tls);
    let mut options = connection_settings::client_options(run, &urls, &ConnectionSettings::default(), defaults)?;
    options.access.known = attachment.known_servers();
    Ok(attachment.attach(options, run.control.clone()))
}

fn permitted_urls(run: &NativeContext, attachment: &Attachment) -> NativeResult<Vec<String>> {
    let urls: Vec<_> = attachment.servers.iter().map(|server| server.url.clone()).collect();
    check_servers(run, &urls)?;
    Ok(urls)
}

/// Applies the restrictions of a run to options that a script has chosen, by `cluster::launch` or in a test file.
/// The backend needs no permission if the user has chosen it.
pub(crate) fn restrict_launch(
    run: &NativeContext,
    options: &mut LaunchOptions,
    has_chosen_backend: bool,
) -> NativeResult<()> {
    // There is no `..` here, so a new option forces a decision on whether it needs a permission.
    let LaunchOptions {
        backend,
        arangod,
        program,
        arguments,
        jwt_secret_file,
        root,
        output_directory,
        hidden_variables,
        default_program: _,
        jwt_secret: _,
        seed: _,
        agents: _,
        dbservers: _,
        coordinators: _,
        empty_agency: _,
        supervision: _,
        supervision_grace_period: _,
        supervision_ok_threshold: _,
        supervision_frequency: _,
        wait_for_sync: _,
        tls: _,
        name: _,
        ports: _,
        dump_agency_on_error: _,
        dump_agency_on_shutdown: _,
        cleanup: _,
        on_crash: _,
        memory: _,
        defer_members: _,
        single: _,
    } = options;

    // The servers read and write these paths, and follow any link in them.
    let has_paths = jwt_secret_file.is_some() || root.is_some();
    let has_command = arangod.is_some() || program.is_some() || !arguments.is_empty();
    let asks_for_processes = has_chosen_backend && !backend.is_in_process();
    if !asks_for_processes && !has_command && !has_paths {
        return Ok(());
    }
    run.require(Permission::Processes)?;

    for path in [jwt_secret_file.as_ref(), root.as_ref()].into_iter().flatten() {
        run.permitted_path(path, FinalSymlink::Follow)?;
    }
    if *output_directory != LaunchOptions::default().output_directory {
        run.permitted_path(output_directory, FinalSymlink::Follow)?;
    }

    // The server processes must not see variables that the script may not read.
    let names = std::env::vars_os().map(|(name, _)| name);
    *hidden_variables = names
        .filter(|name| !run.can_read_variable(&name.to_string_lossy()))
        .collect();
    Ok(())
}

/// Fails with `permission.network` if the run may not connect to one of the servers.
fn check_servers(run: &NativeContext, urls: &[String]) -> NativeResult<()> {
    let hosts = run.hosts()?;
    for url in urls {
        let endpoint = Endpoint::parse(url).map_err(|error| cluster_error(error.into()))?;
        if hosts.as_ref().is_some_and(|hosts| !hosts.contains_endpoint(&endpoint)) {
            return Err(NativeError::denied(Permission::Network, Some(url)));
        }
    }
    Ok(())
}

/// The cluster of a target's topology file; `None` for a hand-written file that lists nothing but endpoints. Those
/// servers are then found through the agency.
pub(super) fn of_topology(
    topology: &Path,
    agency: &ClientOptions,
    found: &FoundCluster,
    settings: &SharedTargetSettings,
    control: &RunControl,
) -> Option<Cluster> {
    // The file provides only the servers. Its secret and CA are in `agency`, unless the user has given others.
    #[expect(clippy::disallowed_methods, reason = "the host names the file")]
    let attach = || Attachment::from_topology(topology).map(|servers| servers.attach(agency.clone(), control.clone()));
    let cluster = found.get_or_find(control, attach).ok()?;
    Some(cluster.with_operation_timeout(settings.operation_timeout))
}
