//! Ends the run if a member of a module is replaced while some code still reaches the original.
//!
//! JavaScript can replace any member of a module's object. But `helper::remove()` is bound to the declaration in that
//! module, and so is a call of `remove()` in the module itself. Such a call would ignore the replacement, and a dry run
//! would then really remove something. So the conflict is an error as soon as both sides exist: at the replacement, or
//! at a later `import`. The standard library does not count, since it stands for native code.

use std::collections::HashMap;

use super::{File, Linker};
use crate::lock;
use crate::prelude::*;
use crate::script::abort;
use crate::source::stdlib::SOURCE_PREFIX;

/// The original values of the members that are replaced at the moment, by the names of their module and their own.
pub(super) type Originals = HashMap<(ImmutableString, ImmutableString), Dynamic>;

impl Linker {
    /// Notes that the `member` of the file `module` no longer has the `former` value. `is_original` tells whether the
    /// new value is the given one.
    ///
    /// # Errors
    /// A file would not see the new value. This ends the run.
    pub fn replace_member(
        &self,
        call: &Call,
        (module, member): (&ImmutableString, &ImmutableString),
        former: Dynamic,
        is_original: impl Fn(&Dynamic) -> bool,
    ) -> EngineResult<()> {
        let key = (module.clone(), member.clone());
        let mut originals = lock(&self.originals);
        if originals.get(&key).is_some_and(is_original) {
            originals.remove(&key);
            return Ok(());
        }

        for file in lock(&self.files).all() {
            check(call, file, module, member)?;
        }
        originals.entry(key).or_insert(former);
        Ok(())
    }

    /// Returns whether the `member` of the file `module` is replaced at the moment.
    pub fn is_replaced(&self, module: &str, member: &str) -> bool {
        let originals = lock(&self.originals);
        originals.keys().any(|(file, name)| file == module && name == member)
    }

    /// Ends the run if a file has just imported a module in which it would miss a replacement.
    pub(super) fn check_imports(&self, call: &Call, file: &File) -> EngineResult<()> {
        let originals = lock(&self.originals);
        let mut replaced = originals.keys();
        replaced.try_for_each(|(module, member)| check(call, file, module, member))
    }
}

fn check(call: &Call, file: &File, module: &str, member: &str) -> EngineResult<()> {
    // A reserved word is followed by `_`, and the property of an arangosh module has a getter.
    let is_member =
        |name: &str| [Some(name), name.strip_suffix('_'), name.strip_prefix("get_")].contains(&Some(member));

    let aliases = file.aliases_of(module);
    let mut used = file.names.qualified.iter();
    let is_alias = |alias| aliases.contains(alias) || alias == "global" && file.name == module;
    let is_imported = used.any(|(alias, name)| is_alias(alias) && is_member(name));
    let is_own = file.name == module && file.names.called.iter().any(|name| is_member(name));
    if file.name.starts_with(SOURCE_PREFIX) || !is_imported && !is_own {
        return Ok(());
    }

    let path = module.trim_start_matches(SOURCE_PREFIX).trim_end_matches(".rhai");
    let message = format!(
        "the member '{member}' of {path} is replaced, but '{}' would still use the original: \
         write js::require(\"{path}\").{member} there",
        file.name
    );
    Err(abort(call, "port.unsupported", &message))
}
