//! arangosh's module `@arangodb/tasks`: JavaScript that runs in the server. The emulator has no tasks.
//!
//! ```rhai
//! import "arangosh/tasks" as tasks;
//! fn start_ticking() { tasks::register(#{ name: "tick", period: 2, command: "require('console').log('tick')" }) }
//! ```

import "<stdlib>/arangosh/support/api" as api;

/// Registers a task whose `command` is JavaScript: statements in a string, or a function, whose text `port` keeps.
///
/// `tasks::register(spec: Object) -> Object`
fn register(spec) {
    if js::is_function(js::property(spec, "command")) {
        // The server expects statements, not a function.
        spec = js::assign(#{}, spec, #{ command: `(${js::text(spec.command)})(params)` });
    }
    let route = if js::is_nil(spec?.id) { "POST /_api/tasks" } else { "PUT /_api/tasks/{id}" };
    api::send(#{ id: spec?.id }, route, #{ body: spec })
}

/// Returns a task, given by its id or an object with `id`; without one, a list of all.
///
/// `tasks::get(task?: any) -> Object | List`
fn get() { get(()) }
fn get(task) { api::send(target_of(task), if js::is_nil(task) { "GET /_api/tasks" } else { "GET /_api/tasks/{id}" }) }

/// Removes a task, given by its id or an object with `id`.
///
/// `tasks::unregister(task: any) -> Object`
fn unregister(task) { api::send(target_of(task), "DELETE /_api/tasks/{id}") }

private fn target_of(task) { #{ id: if js::is_object(task) { task?.id } else { task } } }
