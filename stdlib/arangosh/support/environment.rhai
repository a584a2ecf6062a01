//! The object `process.env`.
//!
//! ```rhai
//! import "arangosh/support/environment" as environment;
//! environment::variables().COLOUR = "green";
//! environment::apply();
//! assert_eq(env::get("COLOUR"), "green");
//! ```

import "arangosh/support/servers" as servers;

const STATE = js::object();

/// Returns the environment variables, always the same object.
///
/// `environment::variables() -> Object`
fn variables() {
    let state = global::STATE;
    if !("variables" in state) {
        // describing the cluster starts it, so this waits until a script asks
        let defaults = js::class("Environment", #{ "get INSTANCEINFO": || js::stringify(servers::structure()) });
        let variables = if env::has("INSTANCEINFO") { js::object() } else { js::construct(defaults) };
        state.variables = js::assign(variables, env::all());
    }
    state.variables
}

/// Makes the object's variables those of the programs that the run starts.
///
/// `environment::apply() -> ()`
fn apply() {
    let variables = variables();
    for name in env::all().keys() {
        if !variables.hasOwnProperty(name) {
            env::remove(name);
        }
    }
    for name in js::keys(variables) {
        env::set(name, js::text(variables[name]));
    }
}
