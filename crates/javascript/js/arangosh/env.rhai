//! The prototype of `process.env`, whose own members are the environment variables.
//!
//! ```rhai
//! import "arangosh/process" as node_process;
//! let variables = node_process::get_env();
//! variables.RETRIES = 3;
//! assert::equal(variables.RETRIES, "3");
//! ```

import "<stdlib>/arangosh/support/environment" as environment;
import "<stdlib>/arangosh/support/servers" as servers;

/// Returns the default of a variable. Reading `INSTANCEINFO` starts the cluster of the run in order to describe it.
///
/// `env::member(name: string) -> string | ()`
fn member(name) {
    if name != "INSTANCEINFO" {
        return;
    }

    try {
        return js::stringify(servers::structure());
    } catch (error) {
        // A harness that starts its own servers runs the shell without a cluster.
        if error.kind != "cluster.not_ours" {
            throw error;
        }
    }
}

/// Returns what is stored when a script assigns a value: the environment has only strings.
///
/// `env::assigned(name: string, value: any) -> string`
fn assigned(name, value) {
    environment::record_assignment(name);
    js::text(value)
}
