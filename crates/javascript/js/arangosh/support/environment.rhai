//! The object `process.env`.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/environment" as environment;
//! let variables = environment::variables();
//! variables.COLOUR = "green";
//! environment::apply();
//! assert::equal(env::get("COLOUR"), "green");
//! ```

const VARIABLES = cell::create(());

// The keys are the names that the script has assigned to since the last `apply`.
const ASSIGNED = cell::create(#{});

/// Records an assignment. It counts even if the value stays the same, since a child may not inherit that.
///
/// `environment::record_assignment(name: string) -> ()`
fn record_assignment(name) {
    let assigned = global::ASSIGNED;
    if global::VARIABLES.get() != () {
        assigned.modify(|| { this[name] = true; });
    }
}

/// Returns the environment variables, always the same object.
///
/// `environment::variables() -> Object`
fn variables() {
    if global::VARIABLES.get() == () {
        let object = js::assign(js::create(js::require("arangosh/env")), env::all());
        global::VARIABLES.set(js::follow_environment(object));
    }
    global::VARIABLES.get()
}

/// Passes the object's variables on to the programs that the run starts.
///
/// `environment::apply() -> ()`
fn apply() {
    let variables = variables();
    let names = js::keys(variables);
    let assigned = global::ASSIGNED.get();
    global::ASSIGNED.set(#{});

    for name in env::all().keys() {
        if !js::includes(names, name) {
            env::remove(name);
        }
    }

    for name in names {
        // Once a variable is set, it hides what the embedding program does to its own environment.
        let value = js::text(variables[name]);
        if env::get(name) != value || name in assigned {
            env::set(name, value);
        }
    }
}
