//! Failure points, with the rules of arangosh's test runner for selecting servers.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/fail_points" as fail_points;
//! fail_points::clear_on((), "agent", ());
//! ```

import "<stdlib>/arangosh/support/servers" as servers;

// The failure points to clear when a suspended server resumes. Each entry has the `server` and the `point`.
const POSTPONED = js::list();

/// Sets a failure point on the running servers that match a role and a server, both optional.
///
/// `fail_points::set_on(point: string, role: any, server: any) -> ()`
///
/// Errors: `cluster.nobody_selected`; `cluster.unsupported` for servers without failure points.
fn set_on(point, role, server) {
    let selected = servers::matching(role, server).filter(|instance| servers::may_respond(instance));
    if selected.is_empty() {
        throw errors::of_kind("cluster.nobody_selected", "the selection contains no running server");
    }
    for instance in selected {
        instance.fail_at(point);
    }
}

/// Removes a failure point, or all, from matching servers. On a suspended one, this happens when a script resumes it.
///
/// `fail_points::clear_on(point: any, role: any, server: any) -> ()`
///
/// It is not an error if no server matches or supports failure points: tests clear them even if they have set none.
fn clear_on(point, role, server) {
    let point = if js::truthy(point) { point } else { () };
    for instance in servers::matching(role, server) {
        if servers::may_respond(instance) {
            clear_now(instance, point);
        } else if instance.state() in ["suspended", "unreachable"] {
            js::handle(global::POSTPONED).push(#{ server: key_of(instance), point: point });
        }
    }
}

/// Removes the failure points that were cleared while a server was suspended.
///
/// `fail_points::clear_postponed(instance: Server) -> ()`
fn clear_postponed(instance) {
    let postponed = global::POSTPONED;
    for entry in js::filter(postponed, #{ server: key_of(instance) }) {
        postponed.splice(postponed.indexOf(entry), 1);
        clear_now(instance, entry.point);
    }
}

/// Lists the failure points that are set on a server; none for a server without failure points.
///
/// `fail_points::list_on(server: any) -> List`
fn list_on(server) {
    let instance = servers::instance_of(server);
    js::list(if_supported(|| instance.fail_points()) ?? [])
}

/// Ends a server at once, and waits until it has ended.
///
/// `fail_points::crash(instance: Server) -> ()`
///
/// Errors: `cluster.unsupported` if the server belongs to another process and has no failure points; `wait.timeout`.
fn crash(instance) {
    // The cluster would treat an unannounced exit as a failure of the run.
    try {
        instance.kill();
        return;
    } catch (error) {
        if errors::normalize(error).kind != "cluster.not_ours" {
            throw error;
        }
    }

    if !instance.supports_fail_points() {
        throw errors::of_kind("cluster.unsupported", `${instance.name} has no failure points, and cannot be killed`);
    }

    // Another process owns the server, so ask the server to crash. It may do so before it responds.
    try_request(instance, "PUT", "/_admin/debug/crash");
    wait::poll(|| !try_request(instance, "GET", "/_api/version"), #{ label: `${instance.name} to end` });
}

private fn key_of(instance) { `${instance.cluster.number}/${instance.name}` }

private fn clear_now(instance, point) {
    if_supported(|| if point == () { instance.clear_fail_at() } else { instance.clear_fail_at(point) });
}

/// Calls a function; the result is `()` if the server has no failure points.
private fn if_supported(action) {
    try {
        return action.call();
    } catch (error) {
        if errors::normalize(error).kind != "cluster.unsupported" {
            throw error;
        }
    }
}

/// Sends a request, and returns whether any response has arrived, whatever its status.
private fn try_request(instance, method, path) {
    try {
        instance.request(method, path);
        return true;
    } catch (error) {
        if !errors::normalize(error).kind.starts_with("http.") {
            throw error;
        }
    }
    false
}
