//! The permissions that each function needs. A test calls every function and compares the result with this table.
//! Functions that need none are omitted.

use agencysh_runtime::Permission::{self, AgencyWrites, Environment, Files, Network, Ports, Processes};

use crate::NAMESPACES;

/// Permissions that a function needs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RequiredPermissions {
    /// Needed by every call.
    pub always: &'static [Permission],
    /// Needed by calls with some arguments.
    pub sometimes: &'static [Permission],
}

/// Namespace, permissions always needed, permissions needed for some arguments, functions.
type Row = (&'static str, &'static [Permission], &'static [Permission], &'static str);

const NATIVE_PERMISSIONS: &[Row] = &[
    (
        "agency",
        &[AgencyWrites],
        &[],
        "cas erase increment pop prepend push remove replace set shift unique_id",
    ),
    ("agency", &[], &[AgencyWrites], "transact transient update write"),
    ("agency", &[], &[AgencyWrites, Processes], "request"),
    ("agency", &[Network], &[Files], "connect"),
    (
        "arango",
        &[AgencyWrites],
        &[Processes],
        "delete delete_raw patch patch_raw put put_raw",
    ),
    (
        "arango",
        &[],
        &[AgencyWrites, Processes],
        "post post_raw request request_raw",
    ),
    ("arango", &[Files], &[AgencyWrites, Processes], "send_file"),
    ("arango", &[Network], &[Files], "reconnect"),
    (
        "cluster",
        &[],
        &[Processes],
        "add_dbserver cut delay heal lose_responses partition shutdown",
    ),
    (
        "cluster",
        &[Processes],
        &[],
        "launch run_tool start_tool stop_tool wait_tool",
    ),
    ("cluster", &[Network, Processes], &[Files], "adopt"),
    ("cluster", &[AgencyWrites], &[], "configure_agents set_log_level"),
    ("model", &[AgencyWrites], &[], "apply"),
    ("dump", &[Files], &[], "agency agent if_not_yet open"),
    ("dump", &[], &[Files], "diff"),
    ("env", &[Environment], &[], "all get has remove set"),
    (
        "fs",
        &[Files],
        &[Environment],
        "adler32 append copy_dir copy_file create_dir create_dir_all each_csv_row each_json_line exists is_dir \
         is_file is_symlink list list_tree mtime read read_blob read_gzip read_lines remove_dir remove_dir_all \
         remove_file rename set_mode size symlink temp_dir temp_file unzip write write_gzip zip",
    ),
    ("fs", &[Environment, Files], &[], "home_dir"),
    ("http", &[Network], &[Files], "get head"),
    (
        "http",
        &[Network],
        &[AgencyWrites, Files, Processes],
        "delete patch post put request",
    ),
    ("http", &[Files, Network], &[AgencyWrites, Processes], "download"),
    (
        "server",
        &[],
        &[Processes],
        "kill power_off restart resume stop suspend",
    ),
    ("server", &[], &[AgencyWrites, Processes], "request"),
    ("json", &[Files], &[Environment], "read read_tree"),
    ("model", &[], &[Files], "read_paths"),
    ("net", &[Network], &[], "can_connect"),
    ("net", &[Ports], &[], "find_free_port"),
    ("net", &[Ports], &[Files, Network], "port_free"),
    ("net", &[Ports], &[Network], "udp_port_free"),
    (
        "process",
        &[Processes],
        &[],
        "arangod_version children close_pipe kill monitor read_pipe resume set_priority signal_name status suspend \
         unmonitor write_pipe",
    ),
    ("process", &[], &[Processes], "statistics"),
    ("process", &[Processes], &[Files], "run start start_script"),
    ("term", &[Files], &[], "poll_input read_line read_password"),
    ("test", &[Files, Processes], &[], "run_file"),
    ("writer", &[AgencyWrites], &[], "start"),
];

/// Returns the permissions that a built-in function such as `fs::read` needs; `None` outside the built-in namespaces.
pub fn required_permissions(function: &str) -> Option<RequiredPermissions> {
    let (namespace, name) = function.split_once("::")?;
    if !NAMESPACES.iter().any(|(known, _)| *known == namespace) {
        return None;
    }

    let row = NATIVE_PERMISSIONS.iter().find(|(known, _, _, functions)| {
        *known == namespace && functions.split_whitespace().any(|function| function == name)
    });
    Some(match row {
        Some((_, always, sometimes, _)) => RequiredPermissions { always, sometimes },
        None => RequiredPermissions::default(),
    })
}
