//! The variables that an embedding program shares with its scripts.

use std::collections::BTreeMap;

use agencysh_natives::{NativeError, from_json};
use agencysh_os::lock;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::{Dynamic, EvalAltResult, Scope};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::run::{from_result, without_objects};
use super::{Host, HostError};

/// The values of the shared variables, by name.
#[derive(Clone, Default)]
pub(super) struct Variables(BTreeMap<String, Dynamic>);

impl Variables {
    /// The variables at the top level of a Rhai script.
    pub(super) fn scope(&self) -> Scope<'static> {
        let mut scope = Scope::new();
        for (name, value) in &self.0 {
            scope.push_dynamic(name, value.clone());
        }
        scope
    }

    /// Takes the values that a Rhai script has left.
    pub(super) fn read_scope(&mut self, scope: &Scope<'_>) {
        for (name, value) in &mut self.0 {
            if let Some(changed) = scope.get(name) {
                *value = without_objects(changed.clone());
            }
        }
    }

    /// Runs JavaScript, for which the variables are members of the global object, and takes the values that it leaves.
    pub(super) fn as_globals(
        &mut self,
        interpreter: &Interpreter,
        run: impl FnOnce() -> Result<Dynamic, Box<EvalAltResult>>,
    ) -> Result<Dynamic, Box<EvalAltResult>> {
        for (name, value) in &self.0 {
            let mut scope = Scope::new();
            scope.push("name", name.clone()).push_dynamic("value", value.clone());
            let assignment =
                interpreter.compile(&scope, "<variables>", "js::set_member(js::globals(), name, value)")?;
            interpreter.engine.run_ast_with_scope(&mut scope, &assignment)?;
        }

        let result = run();
        for (name, changed) in crate::parts::assigned_globals(&interpreter.context) {
            if let Some(value) = self.0.get_mut(&name) {
                *value = without_objects(changed);
            }
        }
        result
    }
}

impl Host {
    /// Sets a variable for all later scripts and evaluations, like a global of mlua. What they assign to it is kept.
    ///
    /// In Rhai it is a variable of the top level, which functions do not see. In JavaScript it is a global. Tests do
    /// not get it.
    ///
    /// ```
    /// let host = agencysh::Host::builder().build()?;
    /// host.set_variable("shards", ["s1"])?;
    /// host.eval(r#"shards.push("s2")"#)?;
    /// assert_eq!(host.variable::<Vec<String>>("shards")?, ["s1", "s2"]);
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    ///
    /// # Errors
    /// The name is not an identifier, or the value has no JSON form.
    pub fn set_variable(&self, name: &str, value: impl Serialize) -> Result<(), HostError> {
        let value = serde_json::to_value(value)
            .map_err(|error| NativeError::wrong_type(format!("the variable '{name}': {error}")))?;
        set_variable(self, name, from_json(value))
    }

    /// Returns the current value of a variable of [`Self::set_variable`].
    ///
    /// # Errors
    /// `host.unknown_variable` if it has not been set; its value has another type.
    pub fn variable<T: DeserializeOwned>(&self, name: &str) -> Result<T, HostError> {
        from_result(crate::to_json(&variable(self, name)?)?)
    }
}

/// As [`Host::set_variable`], with a Rhai value.
pub fn set_variable(host: &Host, name: &str, value: Dynamic) -> Result<(), HostError> {
    if !rhai::is_valid_identifier(name) {
        let message = format!("'{name}' cannot be the name of a variable: use letters, digits and underscores");
        return Err(HostError::new("argument.invalid", message));
    }

    let _running = host.lock_run()?;
    lock(&host.variables).0.insert(name.to_owned(), value);
    Ok(())
}

/// As [`Host::variable`], with a Rhai value.
pub fn variable(host: &Host, name: &str) -> Result<Dynamic, HostError> {
    let _running = host.lock_run()?;
    lock(&host.variables).0.get(name).cloned().ok_or_else(|| {
        let message = format!("the host has no variable '{name}': call set_variable before the script runs");
        HostError::new("host.unknown_variable", message)
    })
}
