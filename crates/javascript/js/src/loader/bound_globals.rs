//! Aborts the run if a built-in global name is replaced while some file still uses its initial value.
//!
//! JavaScript that is run looks up the shell's names, such as `db`, in the global object. But `port` writes
//! `db::_drop(name)`, and every translation writes `js::parse_int(text)`. Such a name is *bound* in that file, which
//! would ignore a replacement. As for the [members of modules](super::replacements), the conflict is an error as soon
//! as both sides exist.
//!
//! A translation lists its bound names, and so does the header of a port. Of a port without that list, and of other
//! Rhai, it is not known whether `db::_drop` stands for the global or for a `require`. It is taken for the global if
//! the new value could be a mock, which a string or a number cannot.

use agencysh_runtime::library::{SOURCE_PREFIX, module_name, source_name};
use agencysh_runtime::link::File;
use agencysh_runtime::prelude::*;
use agencysh_runtime::source::Sources;

use crate::loader::lookup::ShellModule;
use crate::loader::translation::TranslatedScript;
use crate::loader::{PortHeader, globals};
use crate::values::coercion::is_primitive;
use crate::{builtins, error, run_of};

/// Aborts the run if one of its files would not see this new `value` of `name`.
pub(crate) fn check_replacement(call: &Call, name: &str, value: &Dynamic) -> EngineResult<()> {
    let run = run_of(call)?;
    let Some(linker) = run.linker() else { return Ok(()) };
    for file in linker.files() {
        check_sees(call, &file, name, value)?;
    }
    Ok(())
}

/// Aborts the run if a file that has just begun, or has imported a module, would miss a replacement.
pub(crate) fn check_file(call: &Call, file: &File) -> EngineResult<()> {
    for (name, value) in globals::replaced(&*run_of(call)?) {
        check_sees(call, file, &name, &value)?;
    }
    Ok(())
}

fn check_sees(call: &Call, file: &File, name: &str, value: &Dynamic) -> EngineResult<()> {
    let advice = match file.translation().and_then(TranslatedScript::of) {
        Some(script) if script.bound_globals.iter().any(|bound| bound == name) => {
            "give the new value another name".to_owned()
        }
        None if !file.name().starts_with(SOURCE_PREFIX) && is_bound_in_rhai(&*run_of(call)?, file, name, value) => {
            format!(
                "port it together with the file that assigns {name}, or write js::global_variable(\"{name}\") in it"
            )
        }
        _ => return Ok(()),
    };
    let message = format!(
        "the global variable '{name}' is replaced, but '{}' would still use the original: {advice}",
        file.name()
    );
    Err(error::unsupported(call, &message))
}

fn is_bound_in_rhai(run: &Run, file: &File, name: &str, value: &Dynamic) -> bool {
    let text = run.extension::<Sources>().text(file.name());
    match text.and_then(|text| PortHeader::read(file.name().as_ref(), &text)) {
        Some(PortHeader {
            bound_globals: Some(names),
            is_edited,
            ..
        }) => {
            // The use may have been edited out.
            names.iter().any(|bound| bound == name) && (!is_edited || has_translation_of(file, name))
        }
        _ if is_primitive(value) => false,
        Some(_) => has_translation_of(file, name),
        // This may be a port whose header was removed. Its other forms are too common to mean anything.
        None => matches!(globals::initial_value(name), Some(ShellModule::Library(path)) if imports(file, &path)),
    }
}

/// Returns whether a file uses a module of the standard library through an `import`.
fn imports(file: &File, path: &str) -> bool {
    let aliases = file.aliases_of(&source_name(path));
    file.names.qualified.iter().any(|(alias, _)| aliases.contains(alias))
}

/// Returns whether a file has one of the forms that `port` writes for a global name.
fn has_translation_of(file: &File, name: &str) -> bool {
    let names = &file.names;
    let calls_js = |function: &str| names.qualified.contains(&("js".into(), function.into()));

    match globals::initial_value(name) {
        // `internal.db` is written as `db` is, and jsunity's assertions as the global ones are.
        _ if name == "internal"
            && ["arango", "db", "print"]
                .iter()
                .any(|member| has_translation_of(file, member)) =>
        {
            true
        }
        _ if name == "jsunity" && builtins::functions_of("assertions").any(calls_js) => true,
        Some(ShellModule::Library(path)) => {
            imports(file, &path) || names.required.iter().any(|module| module_name(module) == path)
        }
        Some(ShellModule::Builtin(path)) => {
            names.built_ins.iter().any(|used| builtins::is_within(used, &path))
                || builtins::functions_of(&path).any(calls_js)
                || (name == "print" && names.called.contains(name))
        }
        None if name == "ARGUMENTS" => names.qualified.iter().any(|(_, member)| member == "get_ARGUMENTS"),
        None => calls_js("globals"),
    }
}
