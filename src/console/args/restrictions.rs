//! Options that restrict scripts; without them scripts may do everything.

use std::num::{NonZeroU64, NonZeroUsize};
use std::sync::OnceLock;

use agencysh_natives::with_causes;
use clap::Args;

use crate::console::{CommandResult, UsageError};
use crate::host::{AllowList, GrantedPermissions, Limits, MAX_CALL_DEPTH, PermissionError, Permissions};

/// Heading of these options in the help.
pub(crate) const HELP_HEADING: &str = "Restrictions";

#[derive(Debug, Args)]
#[command(next_help_heading = HELP_HEADING)]
pub(crate) struct Restrictions {
    /// Reject changes to agencies and clusters
    #[arg(long, env = "AGENCYSH_READ_ONLY")]
    read_only: bool,
    /// Do not start or signal processes
    #[arg(long, env = "AGENCYSH_NO_EXEC", alias = "no-process-control")]
    no_exec: bool,
    /// Like --no-exec, but allow the requests that control a server, as arangosh does
    #[arg(long)]
    no_local_exec: bool,
    /// Connect to the target only
    #[arg(long, env = "AGENCYSH_NO_NET", conflicts_with = "net")]
    no_net: bool,
    /// Connect to the target and this server only: HOST, HOST:PORT, *.DOMAIN or unix:PATH; repeatable
    #[arg(long, value_name = "HOST", env = "AGENCYSH_NET", value_delimiter = ',')]
    net: Vec<String>,
    /// Do not test whether ports are free
    #[arg(long, env = "AGENCYSH_NO_PORT_TEST")]
    no_port_test: bool,
    /// Access files only in this directory and in the temporary one; repeatable
    #[arg(long, value_name = "DIR", env = "AGENCYSH_FS_ROOT", value_delimiter = ':')]
    fs_root: Vec<String>,
    /// Expose only this environment variable, or all with a prefix: PREFIX*; repeatable
    #[arg(long, value_name = "NAME", env = "AGENCYSH_ENV", value_delimiter = ',')]
    env: Vec<String>,
    /// Maximum number of script operations
    #[arg(long, value_name = "NUMBER", env = "AGENCYSH_MAX_OPERATIONS")]
    max_operations: Option<NonZeroU64>,
    /// Maximum length of a string in bytes
    #[arg(long, value_name = "BYTES", env = "AGENCYSH_MAX_STRING")]
    max_string: Option<NonZeroUsize>,
    /// Maximum length of an array
    #[arg(long, value_name = "NUMBER", env = "AGENCYSH_MAX_ARRAY")]
    max_array: Option<NonZeroUsize>,
    /// Maximum number of members of a map
    #[arg(long, value_name = "NUMBER", env = "AGENCYSH_MAX_MAP")]
    max_map: Option<NonZeroUsize>,
    /// Maximum depth of function calls
    #[arg(long, value_name = "LEVELS", env = "AGENCYSH_MAX_CALL_DEPTH")]
    #[arg(value_parser = parse_call_depth)]
    max_call_depth: Option<usize>,
    /// Maximum size of output and log in bytes
    #[arg(long, value_name = "BYTES", env = "AGENCYSH_MAX_OUTPUT")]
    max_output: Option<u64>,
    /// Maximum memory of a script, test file or dump in bytes; 0 means unlimited
    /// [default: a quarter of the available memory, at most 4 GiB]
    #[arg(long, value_name = "BYTES", env = "AGENCYSH_MAX_MEMORY")]
    max_memory: Option<u64>,
    /// The permissions of the first host
    #[arg(skip)]
    permissions: OnceLock<Permissions>,
}

impl Restrictions {
    /// The permissions of scripts. Hosts share them, as an earlier script may have swapped a directory for a link.
    ///
    /// # Errors
    /// A directory does not exist, or the name of a host or variable is invalid.
    pub(crate) fn permissions(&self) -> CommandResult<Permissions> {
        if let Some(permissions) = self.permissions.get() {
            return Ok(permissions.clone());
        }

        let network = if self.no_net {
            AllowList::Any(false)
        } else {
            allow_list(&self.net)
        };
        let granted = GrantedPermissions {
            files: allow_list(&self.fs_root),
            network,
            environment: allow_list(&self.env),
            ports: !self.no_net && !self.no_port_test,
            processes: !self.no_exec,
            read_only: self.read_only,
        };

        let mut permissions = granted.permissions().map_err(|error| {
            let option = match error {
                PermissionError::Folder { .. } => "--fs-root",
                PermissionError::Host(_) => "--net",
                _ => "--env",
            };
            UsageError::option(option, with_causes(&error))
        })?;
        if self.no_local_exec {
            permissions = permissions.without_local_processes();
        }
        Ok(self.permissions.get_or_init(|| permissions).clone())
    }

    /// Resource limits of scripts.
    pub(crate) fn limits(&self) -> Limits {
        Limits {
            operations: self.max_operations.map(NonZeroU64::get),
            string_size: self.max_string.map(NonZeroUsize::get),
            array_size: self.max_array.map(NonZeroUsize::get),
            map_size: self.max_map.map(NonZeroUsize::get),
            call_depth: self.max_call_depth.unwrap_or(Limits::default().call_depth),
            output: self.max_output,
            memory: self.max_memory.unwrap_or(Limits::default().memory),
        }
    }
}

/// The values of a repeatable option; without the option, everything is allowed.
fn allow_list(names: &[String]) -> AllowList {
    match names {
        [] => AllowList::Any(true),
        names => AllowList::Only(names.to_vec()),
    }
}

#[derive(Debug, thiserror::Error)]
#[error("expected a number from 1 to {MAX_CALL_DEPTH}")]
struct CallDepthError;

fn parse_call_depth(text: &str) -> Result<usize, CallDepthError> {
    let depth = text.parse().ok().filter(|depth| (1..=MAX_CALL_DEPTH).contains(depth));
    depth.ok_or(CallDepthError)
}
