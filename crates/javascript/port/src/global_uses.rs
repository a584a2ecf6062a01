//! Finds the global names that a file uses, and those of the code that it runs.

use std::path::PathBuf;

use agencysh_js::loader::globals;
use agencysh_js::loader::kind::kind_of;
use agencysh_js::loader::lookup::{Importer, Lookup};
use agencysh_runtime::script::paths::{has_extension, is_file_path};
use agencysh_syntax::file_kind::FileKind;
use foldhash::HashSet;

use crate::requires::{self, RequireCall, RequireTarget};
use crate::scopes::{FILE, Scopes};
use crate::source::JsSource;

/// The names through which a script changes data. Code that cannot be read in advance is assumed to use them.
const ASSUMED_NAMES: [&str; 3] = ["arango", "db", "fs"];

/// Returns the global names that may be used by the code that a file requires, loads or evaluates, at any depth,
/// or through the global object.
pub(crate) fn of_other_code(scopes: &Scopes<'_>, requests: &[RequireCall<'_>], lookup: &Lookup<'_>) -> HashSet<String> {
    let mut names = HashSet::default();
    let mut pending = Vec::new();
    add_other_code(scopes, requests, &mut names, &mut pending);

    let mut seen = HashSet::default();
    while let Some(file) = pending.pop() {
        if !seen.insert(file.clone()) {
            continue;
        }
        // A file that cannot be read or parsed does not run either.
        let Ok(text) = lookup.files.read(&file) else { continue };
        if has_extension(&file, "rhai") {
            // It may be a port, whose global names only its source shows.
            let source = file.with_extension("js");
            match lookup.files.read(&source) {
                Ok(text) if !matches!(kind_of(&source, &text), Ok(FileKind::Forwarder(_))) => pending.push(source),
                _ => names.extend(ASSUMED_NAMES.map(str::to_owned)),
            }
        } else if let Ok(source) = JsSource::parse(&text) {
            let scopes = Scopes::of(&source.program.body);
            names.extend(scopes.globals.keys().cloned());

            let lookup = Lookup {
                folder: file.parent().unwrap_or(lookup.folder),
                target_folder: None,
                importer: Importer {
                    is_module: true,
                    ..lookup.importer
                },
                ..*lookup
            };
            add_other_code(&scopes, &requires::requests(&lookup, &scopes), &mut names, &mut pending);
        }
    }
    names
}

/// Adds the files that a file runs and the members of the global object that it uses. If either is not known in
/// advance, it adds [`ASSUMED_NAMES`].
fn add_other_code(
    scopes: &Scopes<'_>,
    requests: &[RequireCall<'_>],
    names: &mut HashSet<String>,
    files: &mut Vec<PathBuf>,
) {
    let global_object = GlobalObjectUses::of(scopes);
    names.extend(global_object.members);

    // `load` may be passed on as a value, and the `var` of a loaded file is the global one.
    let mut runs_unknown_code = runs_dynamic_code(scopes) || scopes.member_names.contains("load");
    for request in requests {
        match &request.target {
            RequireTarget::File { file, .. } | RequireTarget::Script { file, .. } => files.push(file.clone()),
            RequireTarget::AtRunTime(candidates) => {
                files.extend_from_slice(candidates);
                runs_unknown_code |= request.lookup.is_none();
            }
            // The script may yet write the file.
            RequireTarget::Missing(name) => runs_unknown_code |= request.is_load || is_file_path(name),
            RequireTarget::Library(_) => {}
        }
    }
    if runs_unknown_code || global_object.uses_any_member {
        names.extend(ASSUMED_NAMES.map(str::to_owned));
    }
}

/// Returns whether a file may run JavaScript other than by a direct call of `require` or `load`.
pub(crate) fn runs_dynamic_code(scopes: &Scopes<'_>) -> bool {
    let mut requires = scopes.globals.get("require").into_iter().flatten();
    let mut callees = scopes.all_calls().filter_map(|call| scopes.path(call.callee()?));

    scopes.globals.contains_key("eval")
        || requires.any(|usage| usage.expr.is_some_and(|name| scopes.call_of(name).is_none()))
        || callees.any(|path| {
            path.builtin() == Some("Function")
                || matches!(
                    path.library_member(),
                    Some(("internal", "executeScript") | ("jsunity", "runTest"))
                )
        })
}

/// How a file uses the global object.
pub(crate) struct GlobalObjectUses {
    /// The names in `global.NAME`.
    pub(crate) members: HashSet<String>,
    /// Whether the object is also used in a way that may reach any member, as in `global[name]`.
    pub(crate) uses_any_member: bool,
}

impl GlobalObjectUses {
    pub(crate) fn of(scopes: &Scopes<'_>) -> Self {
        let mut members = HashSet::default();
        let mut uses_any_member = scopes.functions[FILE].uses_this;

        let uses = globals::OWN_NAMES
            .iter()
            .filter_map(|name| scopes.globals.get(*name))
            .flatten();
        for usage in uses {
            match usage.expr.and_then(|name| scopes.member_of(name)?.member()) {
                Some((_, name)) if name != "hasOwnProperty" => {
                    members.insert(name.to_owned());
                }
                _ => uses_any_member = true,
            }
        }
        Self {
            members,
            uses_any_member,
        }
    }
}
