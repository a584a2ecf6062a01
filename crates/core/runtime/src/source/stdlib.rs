//! The standard library: embedded Rhai modules, imported by name.

use std::collections::HashMap;
use std::sync::LazyLock;

use include_dir::{Dir, include_dir};

use crate::options::Signature;
use crate::suggestion::nearest;

// This is a symbolic link to the repository's top-level directory, so that `cargo package` copies it into this crate.
static FOLDER: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/stdlib");

/// Prefix of embedded modules in error locations.
pub const SOURCE_PREFIX: &str = "<stdlib>/";

/// The built-in namespaces that scripts may also import like a module. The import is optional.
const IMPORTABLE_NAMESPACES: [&str; 2] = ["assert", "wait"];

/// Returns the name of the module that an import may mean: `db` for `stdlib/db`, `<stdlib>/db` and `db.rhai`.
pub fn module_name(path: &str) -> &str {
    let name = path.strip_prefix(SOURCE_PREFIX).or(path.strip_prefix("stdlib/"));
    let name = name.unwrap_or(path);
    name.strip_suffix(".rhai").unwrap_or(name)
}

/// Returns the built-in namespace that an import of `path` gives, if any.
pub fn imported_namespace(path: &str) -> Option<&'static str> {
    let name = module_name(path);
    IMPORTABLE_NAMESPACES.into_iter().find(|namespace| *namespace == name)
}

/// The texts of all scripts, by their paths without extension. The folder itself could only be searched file by file.
static SOURCES: LazyLock<HashMap<&str, &str>> = LazyLock::new(|| {
    let mut sources = HashMap::new();
    collect(&FOLDER, &mut sources);
    sources
});

/// Returns the source text of a module, such as `db`.
pub fn module_source(name: &str) -> Option<&'static str> {
    // Such a namespace has no file, but an import of it still has to be found.
    if imported_namespace(name).is_some() {
        return Some("//! These functions are built in: `agencysh doc` lists them.\n");
    }

    SOURCES.get(name.strip_suffix(".rhai").unwrap_or(name)).copied()
}

/// The modules that need no import, each with the name under which scripts use it.
pub const PRELUDE: [(&str, &str); 8] = [
    ("agents", "agency/agents"),
    ("db", "db"),
    ("jobs", "agency/jobs"),
    ("logs", "agency/logs"),
    ("nemesis", "agency/nemesis"),
    ("recovery", "agency/recovery"),
    ("servers", "agency/servers"),
    ("state", "agency/state"),
];

/// Returns the path of the module that scripts can use as `name` without an import.
pub fn prelude_module(name: &str) -> Option<&'static str> {
    PRELUDE.iter().find(|(known, _)| *known == name).map(|(_, path)| *path)
}

/// The modules that `build.rs` has read, each with its [`public_functions`].
static PUBLIC_FUNCTIONS: &[(&str, &[(&str, usize)])] = include!(concat!(env!("OUT_DIR"), "/public_functions.rs"));

/// The options that the doc comments list, also from `build.rs`. Only the reference, `check` and completion use them.
pub const OPTIONS: &[Signature] = include!(concat!(env!("OUT_DIR"), "/options.rs"));

/// Returns the name and the number of parameters of each public function of a module of the prelude or of a handle.
pub fn public_functions(module: &str) -> impl Iterator<Item = (&'static str, usize)> + use<> {
    let found = PUBLIC_FUNCTIONS.iter().find(|(name, _)| *name == module);
    found.map_or(&[][..], |(_, functions)| functions).iter().copied()
}

/// Returns the names of all modules, sorted.
pub fn module_names() -> Vec<String> {
    let mut names: Vec<String> = SOURCES.keys().map(|name| (*name).to_owned()).collect();
    names.retain(|name| !name.starts_with(COMMANDS));
    names.sort();
    names
}

/// Modules, and directories of modules, that only serve other modules or the commands. They are imported with
/// the [`SOURCE_PREFIX`], and the reference and completion leave them out.
const INTERNAL_MODULES: &[&str] = &[
    "agency/support",
    "arangosh/js_unity",
    "arangosh/support",
    "db/support",
    "display",
    "output",
    "paths",
    "transactions",
];

/// Returns whether a module only serves other modules or the commands.
pub fn is_internal(module: &str) -> bool {
    INTERNAL_MODULES
        .iter()
        .any(|internal| std::path::Path::new(module).starts_with(internal))
}

/// Returns the names of the modules that are meant for scripts, sorted.
pub fn public_module_names() -> Vec<String> {
    module_names().into_iter().filter(|name| !is_internal(name)).collect()
}

/// Returns the module that an import of `path` may have meant: the path has a typo, or lacks the directory.
pub(crate) fn similar_module(path: &str) -> Option<String> {
    let name = module_name(path);
    let mut modules = public_module_names();
    modules.extend(IMPORTABLE_NAMESPACES.map(str::to_owned));

    let suffix = format!("/{name}");
    let in_directory = modules.iter().find(|module| module.ends_with(&suffix));
    in_directory
        .cloned()
        .or_else(|| nearest(name, &modules).map(str::to_owned))
}

/// Directory of the scripts behind `agencysh COMMAND`.
const COMMANDS: &str = "commands/";

/// Returns the names of all commands that are scripts, sorted.
pub fn command_names() -> Vec<&'static str> {
    let folder = FOLDER.get_dir(COMMANDS.trim_end_matches('/'));
    let files = folder.into_iter().flat_map(|folder| folder.files());
    let mut names: Vec<&str> = files.filter_map(|file| file.path().file_stem()?.to_str()).collect();
    names.sort_unstable();
    names
}

/// Returns the source text of the command `name`.
pub fn command_source(name: &str) -> Option<&'static str> {
    if !command_names().contains(&name) {
        return None;
    }
    module_source(&format!("{COMMANDS}{name}"))
}

/// Returns the source name of the command `name` in error locations.
pub fn command_source_name(name: &str) -> String {
    format!("{SOURCE_PREFIX}{COMMANDS}{name}.rhai")
}

/// Adds the texts of the scripts in a directory, at any depth, under their paths without extension.
fn collect(folder: &'static Dir<'_>, sources: &mut HashMap<&'static str, &'static str>) {
    for file in folder.files() {
        if let Some(path) = file.path().to_str()
            && let Some(name) = path.strip_suffix(".rhai")
            && let Some(source) = file.contents_utf8()
        {
            sources.insert(name, source);
        }
    }
    for inner in folder.dirs() {
        collect(inner, sources);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::rewrite::CLOSURE_PREFIX;

    #[test]
    fn the_public_functions_are_those_that_the_parser_finds() {
        let mut parser = rhai::Engine::new_raw();
        parser.set_max_expr_depths(0, 0);

        for (module, _) in PUBLIC_FUNCTIONS {
            let ast = parser.compile(module_source(module).unwrap()).unwrap();
            let parsed: BTreeSet<_> = ast
                .iter_functions()
                .filter(|function| function.access.is_public() && !function.name.starts_with(CLOSURE_PREFIX))
                .map(|function| (function.name, function.params.len()))
                .collect();

            assert_eq!(public_functions(module).collect::<BTreeSet<_>>(), parsed, "{module}");
        }
    }

    #[test]
    fn all_internal_modules_exist() {
        for name in INTERNAL_MODULES {
            assert!(
                module_source(name).is_some() || FOLDER.get_dir(name).is_some(),
                "{name}"
            );
        }
    }
}
