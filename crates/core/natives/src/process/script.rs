//! Runs a script in a child agencysh that has the same target and the same connection as this one.

use std::path::PathBuf;

use agencysh_client::ClientOptions;
use agencysh_client::connection::ConnectionOptions;
use agencysh_client::http::{Endpoint, Routing};
use agencysh_cluster::program_from_environment;
use agencysh_runtime::prelude::*;
use serde::{Deserialize, Serialize};

use super::spawn::SpawnRequest;
use crate::agency::AgencyTarget;
use crate::arango::ArangoTarget;
use crate::cluster::Clusters;
use crate::cluster_error;
use crate::target::TargetSettings;

/// The target that a child inherits. It includes the known servers, so that both use the same agency.
#[derive(Serialize, Deserialize)]
pub struct ParentTarget {
    /// The target of the run.
    pub agency: ClientOptions,
    /// The route of the run. That of `agency` is direct if the run has started the servers.
    pub route: Routing,
    /// The topology file of the target.
    pub topology: Option<PathBuf>,
    /// The current connection of `arango`, which may lead to another server.
    pub connection: ConnectionOptions,
}

impl ParentTarget {
    /// The variable that has this value as JSON. Unlike an argument, it keeps secrets out of the list of processes.
    pub const VARIABLE: &str = "AGENCYSH_PARENT_TARGET";

    /// Describes the target of a run for a child. Without an agency, as for a single server, the server of `connection`
    /// takes its place.
    fn of(run: &Run, connection: ConnectionOptions) -> Result<Self> {
        let clusters = run.extension::<Clusters>();
        let cluster = clusters.current().ok();
        let client = if cluster.is_some_and(|cluster| cluster.backend().is_single()) {
            None
        } else {
            run.extension::<AgencyTarget>().client(&run.control)?
        };

        let mut agency = match client {
            Some(client) => client.options().clone(),
            None => ClientOptions {
                endpoints: vec![connection.endpoint.clone()],
                access: connection.access.clone(),
                ..ClientOptions::default()
            },
        };
        agency.access.known = agency.access.known.fork();
        for url in cluster.iter().flat_map(|cluster| cluster.backend().known_urls()) {
            let endpoint = Endpoint::parse(&url).map_err(|error| cluster_error(error.into()))?;
            agency.access.record_given(&[endpoint]);
        }

        let mut target = Self {
            agency,
            route: run.extension::<TargetSettings>().route.clone(),
            topology: run.extension::<TargetSettings>().topology(),
            connection,
        };
        target.make_paths_absolute();
        Ok(target)
    }

    /// The child may have another working directory.
    fn make_paths_absolute(&mut self) {
        let mut paths = vec![&mut self.topology];
        for tls in [&mut self.agency.access.tls, &mut self.connection.access.tls] {
            paths.extend([&mut tls.ca_file, &mut tls.client_cert, &mut tls.client_key]);
        }
        for path in paths.into_iter().flatten() {
            if let Ok(absolute) = std::path::absolute(&*path) {
                *path = absolute;
            }
        }
    }
}

/// The settings of `process::start_script`, which the host adds to the context.
#[derive(Debug, Default)]
pub struct ChildShell {
    /// The `agencysh` binary, if the host is embedded in another program.
    pub program: Option<PathBuf>,
    /// The directories in which the host looks for modules.
    pub module_folders: Vec<PathBuf>,
}

/// Returns the path of the `agencysh` binary.
pub(super) fn program(run: &Run) -> Result<String> {
    let program = program_from_environment()
        .or_else(|| run.extension::<ChildShell>().program.clone())
        .or_else(|| std::env::current_exe().ok());
    let Some(program) = program else {
        bail!("the path of agencysh is unknown: set AGENCYSH_PROGRAM");
    };
    Ok(program.to_string_lossy().into_owned())
}

/// Adds the arguments and variables with which agencysh runs `file` on the current connection.
pub(super) fn configure(run: &Run, request: &mut SpawnRequest, file: &str) -> Result<()> {
    let target = run.extension::<ArangoTarget>();
    let connection = target.current(&run.control)?;
    if run.control.environment().simulation().is_some() {
        let entry = "a shell in the background without the backend `embedded`";
        agencysh_client::unsupported::add(&run.control, entry.to_owned());
        let message = "another process cannot reach simulated servers: use embedded servers or processes";
        return Err(NativeError::arango(
            "process.simulated",
            ErrorCode::NotImplemented,
            message,
        ));
    }

    let inherited = serde_json::to_string(&ParentTarget::of(run, connection.to_options())?)
        .map_err(|error| NativeError::bad_parameter(format!("the target cannot be passed on: {error}")))?;
    request
        .environment
        .insert(ParentTarget::VARIABLE.into(), inherited.into());

    let arguments = &mut request.arguments;
    arguments.push("--inherit-target".to_owned());
    // Scripts can read these two with `env::options()`.
    arguments.push(format!("--endpoint={}", connection.configured_address()));
    arguments.push(format!("--database={}", connection.database()));
    for folder in &run.extension::<ChildShell>().module_folders {
        arguments.push(format!("--module-path={}", folder.display()));
    }
    arguments.extend(["run".to_owned(), file.to_owned()]);
    Ok(())
}
