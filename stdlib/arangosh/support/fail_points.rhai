//! Failure points, with the rules of arangosh's test runner for selecting servers.
//!
//! ```rhai
//! import "arangosh/support/fail_points" as fail_points;
//! fail_points::clear_on((), "agent", ());
//! ```

import "arangosh/support/servers" as servers;
import "arangosh/support/values" as values;
import "instance_manager" as instance_manager;

/// Sets a failure point on the running servers that match a role and a server, both optional.
///
/// `fail_points::set_on(point: string, role: any, server: any) -> ()`
///
/// Errors: `cluster.nobody_selected`; `cluster.unsupported` for servers without failure points.
fn set_on(point, role, server) {
    instance_manager::fail_at(servers::current(), values::encoded(point), selection(role, server));
}

/// Removes a failure point, or all, from the running servers that match.
///
/// `fail_points::clear_on(point: any, role: any, server: any) -> ()`
///
/// It is no error if there are none, or if they have no failure points: tests clear whether or not they have set one.
fn clear_on(point, role, server) {
    let point = if js::truthy(point) { values::encoded(point) } else { () };
    try {
        instance_manager::clear_fail_at(servers::current(), point, selection(role, server));
    } catch (error) {
        if !(errors::normalize(error).kind in ["cluster.nobody_selected", "cluster.unsupported"]) {
            throw error;
        }
    }
}

private fn selection(role, server) {
    #{
        role: if js::truthy(role) { role } else { () },
        server: if js::truthy(server) { servers::instance_of(server) } else { () },
    }
}
