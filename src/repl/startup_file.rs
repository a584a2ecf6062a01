//! Keeps piped input from the target if the startup file, which a pipe skips, would have left that for another server.

use agencysh_os::text::decode_lossy;
use agencysh_syntax::index::ScriptIndex;

use super::{ReplArgs, in_home};
use crate::console::{CommandResult, GlobalOptions, UsageError};

/// Fails if the startup file chooses a server, since stdin is about to run as a script, and so without that file.
pub(crate) fn check_skipped(options: &GlobalOptions, args: &ReplArgs) -> CommandResult<()> {
    let name = options.profile().init_file();
    let Some(file) = in_home(name) else { return Ok(()) };
    let Ok(bytes) = std::fs::read(&file) else { return Ok(()) };
    if args.no_init || !options.connection.needs_guard()? {
        return Ok(());
    }

    let text = decode_lossy(&bytes).into_owned();
    let host = crate::console::args::options::build(options.target_builder()?)?;
    let modules = host.linter().loaded_files(&file.to_string_lossy(), &text);
    let texts = modules.into_iter().map(|(_, text)| text).chain([text]);
    if !may_call(&Vec::from_iter(texts.map(ScriptIndex::new)), "reconnect") {
        return Ok(());
    }
    Err(UsageError::Other(format!(
        "~/{name} reconnects, but runs only on a terminal; pass --no-init to run this input on the target"
    )))
}

/// Returns whether the statements of some files name a function, directly or through the functions of these files.
fn may_call(files: &[ScriptIndex], function: &str) -> bool {
    let mut callees = vec![function];
    let mut next = 0;
    while let Some(&callee) = callees.get(next) {
        for file in files {
            for offset in mentions(file, callee, callee == function) {
                match file.functions().find(|caller| caller.full_range.contains(&offset)) {
                    None => return true,
                    Some(caller) if !callees.contains(&caller.name.as_str()) => callees.push(&caller.name),
                    Some(_) => {}
                }
            }
        }
        next += 1;
    }
    false
}

/// Returns the offsets at which a file calls a function, or takes a pointer to it.
fn mentions<'a>(file: &'a ScriptIndex, function: &'a str, is_built_in: bool) -> impl Iterator<Item = usize> + 'a {
    let before = |at: usize, distance: usize| at.checked_sub(distance).map_or("", |at| file.token(at));
    let is_variable = file
        .declarations
        .iter()
        .any(|declared| declared.name == function && !declared.is_function());
    let is_mention = move |&at: &usize| {
        // `Fn` takes the name as a string, and so do some calls in a translation.
        if file.token(at).trim_matches(['"', '`']) != function {
            return false;
        }
        if file.token(at) != function {
            return before(at, 2) == "Fn" || is_built_in;
        }

        // A namespace that is no module of the user has only built-in functions.
        let is_of_library = before(at, 1) == "::" && before(at, 3) != "::" && file.import_path(before(at, 2)).is_none();
        let is_used = file.token(at + 1) == "(" || (!is_variable && file.token(at + 1) != ":");
        is_used && (is_built_in || !is_of_library)
    };
    (0..file.code.len()).filter(is_mention).map(|at| file.code[at].start)
}
