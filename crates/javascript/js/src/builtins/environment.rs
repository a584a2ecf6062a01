//! Keeps the object `process.env` up to date across the runs of a host.
//!
//! Modules stay loaded from one run to the next, and may hold that object. So it is changed in place, and only where
//! the environment has changed, which keeps what scripts have assigned.

use std::sync::Mutex;

use agencysh_macros::natives;
use agencysh_runtime::{NativeContext, lock};
use rhai::{Dynamic, Map};

use crate::objects::object::JsObject;
use crate::{Call, Result, error, run_of};

/// The object, once a script has asked for it, and the variables that it has last been given.
#[derive(Default)]
struct EnvironmentObject(Mutex<Option<(JsObject, Map)>>);

/// Applies the changes of the environment since the last call. `variables` is only called if there is an object.
pub(crate) fn refresh(run: &NativeContext, variables: fn(&NativeContext) -> Map) {
    let extension = run.extension::<EnvironmentObject>();
    let mut followed = lock(&extension.0);
    let Some((object, known)) = followed.as_mut() else {
        return;
    };

    let current = variables(run);
    for name in known.keys() {
        if !current.contains_key(name) {
            drop(object.with(|content| content.properties.remove(name.as_str())));
        }
    }
    for (name, value) in &current {
        if known.get(name).map(Dynamic::to_string) != Some(value.to_string()) {
            object.insert(name.as_str(), value.clone());
        }
    }
    *known = current;
}

#[natives("js")]
pub mod natives {
    /// Lets an object that has the environment variables follow their changes between runs. Returns the object.
    ///
    /// `js::follow_environment(variables: Object) -> Object`
    ///
    /// Internal: `process.env` is such an object. A later call replaces the object of an earlier one.
    /// Errors: `TypeError` for any other value.
    ///
    /// ```rhai
    /// let variables = js::require("arangosh/process").env;
    /// assert(js::follow_environment(variables) == variables);
    /// ```
    fn follow_environment(ctx: &Call, variables: Dynamic) -> Result {
        let Some(object) = JsObject::of(&variables) else {
            return Err(error::type_error(ctx, "the variables must be an object"));
        };

        let mut known = Map::new();
        for (name, value) in object.content().properties.into_entries() {
            known.insert(name.as_str().into(), value);
        }
        let extension = run_of(ctx)?.extension::<EnvironmentObject>();
        *lock(&extension.0) = Some((object, known));
        Ok(variables)
    }
}
