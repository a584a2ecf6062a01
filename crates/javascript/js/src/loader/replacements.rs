//! Aborts the run if a member of a module is replaced while some code still reaches the original.
//!
//! JavaScript can replace any member of a module's object. But `helper::remove()` is bound to the declaration in that
//! module, and so is a call of `remove()` in the module itself. Such a call would ignore the replacement, and a dry run
//! would then really remove something. So the conflict is an error as soon as both sides exist: at the replacement, or
//! at a later `import`. The standard library does not count, since it represents native code.

use std::collections::HashMap;
use std::sync::Mutex;

use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::File;
use agencysh_runtime::prelude::*;

use crate::loader::arangosh_module::GETTER_PREFIX;
use crate::values::equality::same_value_zero;
use crate::{error, run_of};

/// The original values of the members that are replaced at the moment, by the names of their module and their own.
#[derive(Default)]
struct Originals(Mutex<HashMap<(ImmutableString, ImmutableString), Dynamic>>);

/// Notes that the `member` of the file `module` changes from its `former` value to a `new` one. Aborts the run if a
/// file would not see the new value.
pub(crate) fn replace_member(
    call: &Call,
    module: &ImmutableString,
    member: &ImmutableString,
    former: Dynamic,
    new: &Dynamic,
) -> EngineResult<()> {
    let run = run_of(call)?;
    let Some(linker) = run.linker() else { return Ok(()) };
    let originals = run.extension::<Originals>();
    let mut originals = lock(&originals.0);

    let key = (module.clone(), member.clone());
    let restores_original = originals
        .get(&key)
        .is_some_and(|original| same_value_zero(original, new));
    if restores_original {
        originals.remove(&key);
        return Ok(());
    }

    for file in linker.files() {
        check_sees_replacement(call, &file, module, member)?;
    }
    // If the member is replaced a second time, `former` is not the original.
    originals.entry(key).or_insert(former);
    Ok(())
}

/// Returns whether the `member` of the file `module` is replaced at the moment.
pub(crate) fn is_replaced(run: &Run, module: &str, member: &str) -> bool {
    let originals = run.extension::<Originals>();
    lock(&originals.0)
        .keys()
        .any(|(file, name)| file == module && name == member)
}

/// Aborts the run if a file has just imported a module in which it would miss a replacement.
pub(crate) fn check_imports(call: &Call, file: &File) -> EngineResult<()> {
    let originals = run_of(call)?.extension::<Originals>();
    for (module, member) in lock(&originals.0).keys() {
        check_sees_replacement(call, file, module, member)?;
    }
    Ok(())
}

/// Aborts the run if `file` uses the declaration of `member` directly: as `alias::member` after an import of `module`,
/// or, if it is that module itself, as `member()` or `global::member`.
fn check_sees_replacement(call: &Call, file: &File, module: &str, member: &str) -> EngineResult<()> {
    if file.name().starts_with(SOURCE_PREFIX) {
        return Ok(());
    }

    // In Rhai, the member `x` is called `x_` if `x` is a reserved word, and `get_x` if it is a computed property.
    let is_member = |name: &str| {
        name == member || name.strip_suffix('_') == Some(member) || name.strip_prefix(GETTER_PREFIX) == Some(member)
    };

    let aliases = file.aliases_of(module);
    let mut used = file.names.qualified.iter();
    let is_alias = |alias| aliases.contains(alias) || (alias == "global" && file.name() == module);
    let is_imported = used.any(|(alias, name)| is_alias(alias) && is_member(name));
    let is_own = file.name() == module && file.names.called.iter().any(|name| is_member(name));
    if !is_imported && !is_own {
        return Ok(());
    }

    let path = module.trim_start_matches(SOURCE_PREFIX).trim_end_matches(".rhai");
    let message = format!(
        "the member '{member}' of {path} is replaced, but '{}' would still use the original: \
         write js::require(\"{path}\").{member} there",
        file.name()
    );
    Err(error::unsupported(call, &message))
}
