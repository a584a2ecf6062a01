//! The object `process.env`.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/environment" as environment;
//! let variables = environment::variables();
//! variables.COLOUR = "green";
//! environment::apply();
//! assert::equal(env::get("COLOUR"), "green");
//! ```

const STATE = shared_map::create(#{});

/// Returns the environment variables, always the same object.
///
/// `environment::variables() -> Object`
fn variables() {
    let state = global::STATE;
    if "variables" !in state {
        state.variables = js::assign(js::create(js::require("arangosh/env")), env::all());
    }
    state.variables
}

/// Passes the object's variables on to the programs that the run starts.
///
/// `environment::apply() -> ()`
fn apply() {
    let variables = variables();
    let names = js::keys(variables);

    for name in env::all().keys() {
        if !js::includes(names, name) {
            env::remove(name);
        }
    }

    for name in names {
        env::set(name, js::text(variables[name]));
    }
}
