//! Completes a module that exists twice: in `arangosh/` ("ours"), and in an installation of ArangoDB.
//!
//! There is one rule: `require` returns one of the two versions, and the other, its *counterpart*, supplies the members
//! that the first lacks. It never overrides a member. The module's name decides which version `require` returns:
//!
//! | Kind of module | Example | `require` returns | The counterpart is loaded |
//! |---|---|---|---|
//! | partial | `@arangodb/users` | ours, which has only the core | when a script reads a missing member |
//! | fallback | `@arangodb/test-helper` | ArangoDB's, if it is installed | at once, and its members are copied |
//!
//! [`super::lookup`] lists the modules of both kinds.

use rhai::Dynamic;

use crate::functions::function::get_property;
use crate::loader::arangosh_module::ArangoshModule;
use crate::loader::lookup::{ShellModule, installed_names};
use crate::loader::modules::require;
use crate::loader::{INSTALLED_PREFIX, is_installed};
use crate::objects::object::JsObject;
use crate::{Call, Result};

/// Reads a member from ArangoDB's version of our partial module at `path`. Returns `()` if there is no such member, if
/// that version is not installed, or if the module is not partial.
pub(super) fn installed_member(ctx: &Call, path: &str, member: &str) -> Result {
    let Some(name) = installed_names(path).find(|name| is_installed(ctx, name)) else {
        return Ok(Dynamic::UNIT);
    };
    let Some(installed) = JsObject::of(&require(ctx, &format!("{INSTALLED_PREFIX}{name}"))?) else {
        return Ok(Dynamic::UNIT);
    };

    // If that file only exports our module again, reading the member from it would lead back here.
    if ArangoshModule::of(&installed).is_some() {
        return Ok(Dynamic::UNIT);
    }
    get_property(ctx, &installed, member)
}

/// If we have a fallback for the module `name`, adds the members that only the fallback has to the module's `exports`.
///
/// Suites that were written to run inside a server need them, because the server has another module of the same name.
/// The added members are not enumerable.
pub(super) fn add_fallback_members(ctx: &Call, name: &str, exports: &Dynamic) -> Result<()> {
    let Some(path) = ShellModule::fallback(name) else {
        return Ok(());
    };
    let Some(installed) = JsObject::of(exports) else {
        return Ok(());
    };
    let Some(ours) = JsObject::of(&require(ctx, &path)?) else {
        return Ok(());
    };

    for (member, value) in ours.content().properties.into_entries() {
        if installed.property(&member).is_none() {
            installed.insert_hidden(member, value);
        }
    }
    Ok(())
}
