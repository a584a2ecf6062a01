//! The variables that an embedding program shares with its scripts.

use std::collections::BTreeMap;

use agencysh_natives::{NativeError, from_json};
use agencysh_os::lock;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::{Dynamic, EvalAltResult, Scope};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::outcome::from_result;
use super::run::without_objects;
use super::{Host, HostError};
use crate::host::kinds;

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

    /// Runs JavaScript, for which the variables are members of the global object, and takes the changes that it makes.
    pub(super) fn as_globals(
        &mut self,
        interpreter: &Interpreter,
        run: impl FnOnce() -> Result<Dynamic, Box<EvalAltResult>>,
    ) -> Result<Dynamic, Box<EvalAltResult>> {
        let context = &interpreter.context;
        let mut before = BTreeMap::new();
        for (name, value) in &self.0 {
            let value = match context.catalogue.language() {
                Some(language) => language.convert_data(context, value.clone()),
                None => value.clone(),
            };
            before.insert(name.clone(), without_objects(value.clone()));

            let mut scope = Scope::new();
            scope.push("name", name.clone()).push_dynamic("value", value);
            let assignment =
                interpreter.compile(&scope, "<variables>", "js::set_member(js::globals(), name, value)")?;
            interpreter.engine.run_ast_with_scope(&mut scope, &assignment)?;
        }

        let result = run();
        for (name, global) in context.catalogue.objects().globals(context) {
            if let (Some(value), Some(before)) = (self.0.get_mut(&name), before.get(&name)) {
                let mut after = without_objects(global);
                restore_unchanged(&mut after, before, value);
                *value = after;
            }
        }
        result
    }
}

/// Gives the parts of a variable that JavaScript has not changed their original form back.
///
/// The way there and back makes an integer of `2.0`, rounds a large integer, and drops a member that is a function.
/// `before` is `original` after that way alone, and `after` is what the script has made of it.
fn restore_unchanged(after: &mut Dynamic, before: &Dynamic, original: &Dynamic) {
    if let (Ok(mut after), Ok(before), Ok(original)) = (after.as_map_mut(), before.as_map_ref(), original.as_map_ref())
    {
        for (key, member) in original.iter() {
            if let Some(unchanged) = before.get(key) {
                if let Some(changed) = after.get_mut(key) {
                    restore_unchanged(changed, unchanged, member);
                }
            } else {
                after.entry(key.clone()).or_insert_with(|| member.clone());
            }
        }
    }
    if let (Ok(mut after), Ok(before), Ok(original)) =
        (after.as_array_mut(), before.as_array_ref(), original.as_array_ref())
    {
        for ((changed, unchanged), element) in after.iter_mut().zip(before.iter()).zip(original.iter()) {
            restore_unchanged(changed, unchanged, element);
        }
    }

    let is_scalar = before.is_int() || before.is_float() || before.is_string();
    if is_scalar && before.type_name() == after.type_name() && before.to_string() == after.to_string() {
        *after = original.clone();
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
        return Err(HostError::new(kinds::ARGUMENT_INVALID, message));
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
        HostError::new(kinds::HOST_UNKNOWN_VARIABLE, message)
    })
}
