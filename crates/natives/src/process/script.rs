//! Runs a script in a child agencysh that uses the same connection as this one.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

use agencysh_client::connection::Connection;
use agencysh_client::http::{Auth, TlsOptions};
use agencysh_cluster::program_from_environment;
use agencysh_runtime::prelude::*;

use super::spawn::SpawnRequest;
use crate::arango::ArangoTarget;

/// Passes a password without showing it in the list of processes.
const PASSWORD_VARIABLE: &str = "AGENCYSH_PARENT_PASSWORD";

/// The variables that choose servers or credentials. The current connection replaces them in the child.
const CONNECTION_VARIABLES: [&str; 6] = [
    "AGENCYSH_ENDPOINT",
    "AGENCYSH_TOPOLOGY",
    "AGENCYSH_JWT_SECRET_FILE",
    "AGENCYSH_JWT_TOKEN",
    "AGENCYSH_USERNAME",
    "AGENCYSH_PASSWORD_FILE",
];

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

    let arguments = &mut request.arguments;
    arguments.extend(connection_arguments(&connection, &mut request.environment)?);
    arguments.extend(tls_arguments(connection.tls()));
    for folder in &run.extension::<ChildShell>().module_folders {
        arguments.push(format!("--module-path={}", folder.display()));
    }
    arguments.extend(["run".to_owned(), file.to_owned()]);
    Ok(())
}

/// Returns the options for server, database and user, and puts their secrets into `environment`.
fn connection_arguments(
    connection: &Connection,
    environment: &mut BTreeMap<OsString, OsString>,
) -> Result<Vec<String>> {
    environment.retain(|name, _| !CONNECTION_VARIABLES.iter().any(|replaced| name == replaced));
    let mut arguments = vec![
        format!("--endpoint={}", connection.configured_address()),
        format!("--database={}", connection.database()),
    ];

    match connection.auth().header()? {
        Some(Auth::Bearer(token)) => {
            environment.insert("AGENCYSH_JWT_TOKEN".into(), token.into());
        }
        Some(Auth::Basic { username, password }) => {
            environment.insert(PASSWORD_VARIABLE.into(), password.into());
            arguments.push(format!("--username={username}"));
            arguments.push(format!("--server.password=@{PASSWORD_VARIABLE}@"));
        }
        None => {}
    }
    Ok(arguments)
}

fn tls_arguments(tls: &TlsOptions) -> impl Iterator<Item = String> {
    let files = [
        ("--ca-file", &tls.ca_file),
        ("--client-cert", &tls.client_cert),
        ("--client-key", &tls.client_key),
    ];
    files
        .into_iter()
        .filter_map(|(option, file)| Some(format!("{option}={}", file.as_ref()?.display())))
        .chain(tls.insecure.then(|| "--insecure".to_owned()))
}
