//! Aborts the run if a built-in global name is replaced while some file still uses its initial value.
//!
//! JavaScript that is run looks up the shell's names, such as `db`, in the global object. But `port` writes
//! `db::_drop(name)`, and every translation writes `js::parse_int(text)`. Such a name is *bound* in that file, which
//! would ignore a replacement. As for the [members of modules](super::replacements), the conflict is an error as soon
//! as both sides exist.

use agencysh_runtime::library::{SOURCE_PREFIX, module_name, source_name};
use agencysh_runtime::link::File;
use agencysh_runtime::prelude::*;
use agencysh_runtime::source::Sources;

use crate::loader::lookup::ShellModule;
use crate::loader::translation::TranslatedScript;
use crate::loader::{PortHeader, globals};
use crate::{builtins, error, run_of};

/// Aborts the run if one of its files would not see a new value of `name`.
pub(crate) fn check_replacement(call: &Call, name: &str) -> EngineResult<()> {
    let run = run_of(call)?;
    let Some(linker) = run.linker() else { return Ok(()) };
    for file in linker.files() {
        check_sees(call, &run, &file, name)?;
    }
    Ok(())
}

/// Aborts the run if a file that has just begun, or has imported a module, would miss a replacement.
pub(crate) fn check_file(call: &Call, file: &File) -> EngineResult<()> {
    let run = run_of(call)?;
    for name in globals::replaced_names(&run) {
        check_sees(call, &run, file, &name)?;
    }
    Ok(())
}

fn check_sees(call: &Call, run: &Run, file: &File, name: &str) -> EngineResult<()> {
    let advice = match file.translation().and_then(TranslatedScript::of) {
        Some(script) if script.bound_globals.iter().any(|bound| bound == name) => {
            "give the new value another name".to_owned()
        }
        None if !file.name().starts_with(SOURCE_PREFIX) && is_bound_in_rhai(run, file, name) => {
            format!("port both files together, or write js::global_variable(\"{name}\") there")
        }
        _ => return Ok(()),
    };
    let message = format!(
        "the global variable '{name}' is replaced, but '{}' would still use the original: {advice}",
        file.name()
    );
    Err(error::unsupported(call, &message))
}

/// Returns whether a file in Rhai has one of the forms that `port` writes for a global name.
fn is_bound_in_rhai(run: &Run, file: &File, name: &str) -> bool {
    let names = &file.names;
    let calls_js = |function: &str| names.qualified.contains(&("js".into(), function.into()));

    match globals::initial_value(name) {
        Some(ShellModule::Library(path)) => {
            let aliases = file.aliases_of(&source_name(&path));
            names.qualified.iter().any(|(alias, _)| aliases.contains(alias))
                || names.required.iter().any(|module| module_name(module) == path)
        }
        Some(ShellModule::Builtin(path)) => {
            // In a script that was written by hand, `print` is Rhai's.
            let is_port = || {
                let text = run.extension::<Sources>().text(file.name());
                text.is_some_and(|text| PortHeader::read(file.name().as_ref(), &text).is_some())
            };
            names.built_ins.iter().any(|used| builtins::is_within(used, &path))
                || builtins::functions_of(&path).any(calls_js)
                || (name == "print" && names.called.contains(name) && is_port())
        }
        None if name == "ARGUMENTS" => names.qualified.iter().any(|(_, member)| member == "get_ARGUMENTS"),
        None => calls_js("globals"),
    }
}
