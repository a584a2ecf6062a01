//! The permissions that each function needs. A test calls every function and compares the result with this table.
//! Functions that need none are omitted.

use agencysh_runtime::Permission::{self, AgencyWrites, Environment, Files, Network, Ports, Processes};
use agencysh_runtime::library::Catalogue;

/// Permissions that a function needs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RequiredPermissions {
    /// Needed by every call.
    pub always: &'static [Permission],
    /// Needed by calls with some arguments.
    pub sometimes: &'static [Permission],
}

/// Functions of one namespace that need the same [`RequiredPermissions`].
struct FunctionGroup {
    namespace: &'static str,
    functions: &'static [&'static str],
    always: &'static [Permission],
    sometimes: &'static [Permission],
}

const NATIVE_PERMISSIONS: &[FunctionGroup] = &[
    FunctionGroup {
        namespace: "agency",
        functions: &[
            "cas",
            "erase",
            "increment",
            "pop",
            "prepend",
            "push",
            "remove",
            "replace",
            "set",
            "shift",
            "unique_id",
        ],
        always: &[AgencyWrites],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "agency",
        functions: &["transact", "transient", "update", "write"],
        always: &[],
        sometimes: &[AgencyWrites],
    },
    FunctionGroup {
        namespace: "agency",
        functions: &["request"],
        always: &[],
        sometimes: &[AgencyWrites, Processes],
    },
    FunctionGroup {
        namespace: "agency",
        functions: &["connect"],
        always: &[Network],
        sometimes: &[Files],
    },
    FunctionGroup {
        namespace: "arango",
        functions: &["delete", "patch", "put"],
        always: &[AgencyWrites],
        sometimes: &[Processes],
    },
    FunctionGroup {
        namespace: "arango",
        functions: &["post", "request", "request_raw", "request_to", "response"],
        always: &[],
        sometimes: &[AgencyWrites, Processes],
    },
    FunctionGroup {
        namespace: "arango",
        functions: &["send_file"],
        always: &[Files],
        sometimes: &[AgencyWrites, Processes],
    },
    FunctionGroup {
        namespace: "arango",
        functions: &["reconnect"],
        always: &[Network],
        sometimes: &[Files],
    },
    FunctionGroup {
        namespace: "cluster",
        functions: &["run_tool", "start_tool"],
        always: &[Processes],
        sometimes: &[AgencyWrites],
    },
    FunctionGroup {
        namespace: "cluster",
        functions: &["add_dbserver", "cut", "delay", "heal", "lose_responses", "partition"],
        always: &[],
        sometimes: &[Processes],
    },
    FunctionGroup {
        namespace: "cluster",
        functions: &["shutdown"],
        always: &[],
        sometimes: &[AgencyWrites, Processes],
    },
    FunctionGroup {
        namespace: "cluster",
        functions: &["launch", "stop_tool", "wait_tool"],
        always: &[Processes],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "cluster",
        functions: &["adopt"],
        always: &[Network, Processes],
        sometimes: &[Files],
    },
    FunctionGroup {
        namespace: "cluster",
        functions: &["configure_agents", "set_log_level"],
        always: &[AgencyWrites],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "model",
        functions: &["apply", "commit"],
        always: &[AgencyWrites],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "dump",
        functions: &["agency", "agent", "if_not_yet", "open"],
        always: &[Files],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "dump",
        functions: &["diff"],
        always: &[],
        sometimes: &[Files],
    },
    FunctionGroup {
        namespace: "env",
        functions: &["all", "get", "has", "remove", "set"],
        always: &[Environment],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "fs",
        functions: &[
            "adler32",
            "append",
            "copy_dir",
            "copy_file",
            "create_dir",
            "create_dir_all",
            "each_csv_row",
            "each_json_line",
            "exists",
            "is_dir",
            "is_file",
            "is_symlink",
            "list",
            "list_tree",
            "mtime",
            "read",
            "read_blob",
            "read_gzip",
            "read_lines",
            "remove_dir",
            "remove_dir_all",
            "remove_file",
            "rename",
            "set_mode",
            "size",
            "symlink",
            "temp_dir",
            "temp_file",
            "unzip",
            "write",
            "write_gzip",
            "zip",
        ],
        always: &[Files],
        sometimes: &[Environment],
    },
    FunctionGroup {
        namespace: "fs",
        functions: &["home_dir"],
        always: &[Environment, Files],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "http",
        functions: &["get", "head"],
        always: &[Network],
        sometimes: &[Files],
    },
    FunctionGroup {
        namespace: "http",
        functions: &["delete", "patch", "post", "put", "request"],
        always: &[Network],
        sometimes: &[AgencyWrites, Files, Processes],
    },
    FunctionGroup {
        namespace: "http",
        functions: &["download"],
        always: &[Files, Network],
        sometimes: &[AgencyWrites, Processes],
    },
    FunctionGroup {
        namespace: "server",
        functions: &["kill", "power_off", "restart", "resume", "stop", "suspend"],
        always: &[],
        sometimes: &[AgencyWrites, Processes],
    },
    FunctionGroup {
        namespace: "server",
        functions: &["request"],
        always: &[],
        sometimes: &[AgencyWrites, Processes],
    },
    FunctionGroup {
        namespace: "json",
        functions: &["read", "read_tree"],
        always: &[Files],
        sometimes: &[Environment],
    },
    FunctionGroup {
        namespace: "model",
        functions: &["read_paths"],
        always: &[],
        sometimes: &[Files],
    },
    FunctionGroup {
        namespace: "net",
        functions: &["can_connect"],
        always: &[Network],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "net",
        functions: &["find_free_port"],
        always: &[Ports],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "net",
        functions: &["port_free"],
        always: &[Ports],
        sometimes: &[Files, Network],
    },
    FunctionGroup {
        namespace: "net",
        functions: &["udp_port_free"],
        always: &[Ports],
        sometimes: &[Network],
    },
    FunctionGroup {
        namespace: "process",
        functions: &[
            "arangod_version",
            "children",
            "close_pipe",
            "monitor",
            "read_pipe",
            "signal_name",
            "status",
            "unmonitor",
            "wait_for_script",
            "write_pipe",
        ],
        always: &[Processes],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "process",
        functions: &["kill", "resume", "set_priority", "suspend"],
        always: &[Processes],
        sometimes: &[AgencyWrites],
    },
    FunctionGroup {
        namespace: "process",
        functions: &["statistics"],
        always: &[],
        sometimes: &[Processes],
    },
    FunctionGroup {
        namespace: "process",
        functions: &["run", "start", "start_script"],
        always: &[Processes],
        sometimes: &[Files],
    },
    FunctionGroup {
        namespace: "term",
        functions: &["poll_input", "read_line", "read_password", "read_to_end"],
        always: &[Files],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "test",
        functions: &["classify"],
        always: &[Files],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "test",
        functions: &["run_file"],
        always: &[Files, Processes],
        sometimes: &[],
    },
    FunctionGroup {
        namespace: "writer",
        functions: &["start"],
        always: &[AgencyWrites],
        sometimes: &[],
    },
];

/// Returns the permissions that a built-in function such as `fs::read` needs; `None` outside the built-in namespaces.
pub fn required_permissions(catalogue: &Catalogue, function: &str) -> Option<RequiredPermissions> {
    let (namespace, name) = function.split_once("::")?;
    if !catalogue.is_built_in(namespace) {
        return None;
    }

    for group in NATIVE_PERMISSIONS {
        if group.namespace == namespace && group.functions.contains(&name) {
            return Some(RequiredPermissions {
                always: group.always,
                sometimes: group.sometimes,
            });
        }
    }
    Some(RequiredPermissions::default())
}
