//! Finds test files.
//!
//! This is the only search for tests: the command line, pytest and `cargo test` all use it. It only reads files.
//!
//! A file is certainly a test if it has the name of one, or is a *ported suite*: one of ArangoDB's jsunity and mocha
//! tests, in JavaScript or translated to Rhai. Another Rhai file that seems to define tests may be a maintenance
//! script, which must not be executed, or a test, which must not be overlooked. So it is found, and then fails in
//! [`check_found_file`].

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use agencysh_natives::js::loader::{PortHeader, forwarded_port};
#[cfg(feature = "javascript")]
use agencysh_port::{is_spec, tokens as javascript_tokens};
use agencysh_runtime::script::{ScriptError, read_script_bytes};
use agencysh_syntax::index::ScriptIndex;
use agencysh_syntax::test_file::{FRAMEWORK_MODULES, TEST_PREFIX, has_test_name, may_define_tests, runs_suite};

use crate::Glob;
use crate::protocols::TEST_MODULE_PREFIX;

const QUOTES: [char; 3] = ['"', '\'', '`'];

/// Directories of built and installed files.
const SKIPPED_FOLDERS: [&str; 2] = ["target", "node_modules"];

/// A file or directory of tests does not exist or cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("cannot read '{}'", .path.display())]
pub struct DiscoveryError {
    /// The path.
    pub path: PathBuf,
    /// Cause.
    pub source: io::Error,
}

/// An entry of `exclude` in a project file.
#[derive(Debug, Clone)]
pub struct Exclusion {
    /// The canonical directory of the project file.
    pub folder: PathBuf,
    /// The pattern for the paths of files and directories, relative to `folder`.
    pub pattern: Glob,
}

impl Exclusion {
    fn matches(&self, path: &Path) -> bool {
        path.strip_prefix(&self.folder)
            .is_ok_and(|below| self.pattern.matches(&below.to_string_lossy()))
    }
}

/// The settings for the scripts of one directory that concern the search.
#[derive(Debug, Default)]
pub struct SearchSettings {
    /// The paths that test discovery excludes.
    pub exclusions: Vec<Exclusion>,
    /// Where imports are found, apart from the directory itself.
    pub module_path: Vec<PathBuf>,
}

/// Returns the settings for a directory.
type SettingsOf<'a> = &'a dyn Fn(&Path) -> SearchSettings;

/// The result of [`find_files`].
#[derive(Debug, Default)]
pub struct FoundFiles {
    /// The test files, each once.
    pub files: Vec<PathBuf>,
    /// A line for each file that has tests but is left out. A run has to show these.
    pub notes: Vec<String>,
}

/// Finds test files. Files are taken as named, and those in a directory are sorted.
///
/// If a JavaScript suite has its translation next to it, only the translation is taken. If the JavaScript has changed
/// since, both are taken, as either may have tests that the other lacks. Hidden directories, `target`, `node_modules`
/// and exclusions are skipped. So is a file that another test imports, unless it has the name of a test.
///
/// # Errors
/// A path does not exist, or a directory cannot be read.
pub fn find_files(paths: &[PathBuf], settings_of: SettingsOf<'_>) -> Result<FoundFiles, DiscoveryError> {
    let mut files = Vec::new();
    let mut left_out = BTreeMap::new();
    for path in paths {
        match std::fs::metadata(path) {
            Ok(data) if data.is_dir() => {
                let mut below = Vec::new();
                collect(path, settings_of, &mut below)?;
                below.sort();
                let modules = modules_among(&below, settings_of);
                files.extend(below.into_iter().filter(|file| !modules.contains_key(file)));
                left_out.extend(modules);
            }
            Ok(_) => files.push(port_in_place_of(path).unwrap_or_else(|| path.clone())),
            Err(source) => {
                return Err(DiscoveryError {
                    path: path.clone(),
                    source,
                });
            }
        }
    }

    let mut seen = BTreeSet::new();
    files.retain(|file| seen.insert(canonical(file)));
    left_out.retain(|module, _| seen.insert(canonical(module)));
    let notes = left_out.iter().map(|(module, importer)| {
        format!(
            "note: {} is not run as a test file, because {} imports it; name it *_test.rhai to run it, or add it to \
             `exclude` in agencysh.toml",
            module.display(),
            importer.display()
        )
    });
    Ok(FoundFiles {
        files,
        notes: notes.collect(),
    })
}

/// Checks that a file which a search has found may be executed.
///
/// # Errors
/// `test.uncertain_file`, unless it is certainly a test.
pub fn check_found_file(path: &Path) -> Result<(), Box<ScriptError>> {
    if has_test_name(path) || has_suite_as_source(path) || framework_user(path).is_some_and(|index| runs_suite(&index))
    {
        return Ok(());
    }

    let message = format!(
        "'{}' seems to define tests, but does not have the name of a test file, so it was not executed",
        path.display()
    );
    let hint = format!(
        "rename it to {}_test.rhai if it is a test, or else add it to `exclude` in agencysh.toml",
        path.file_stem().unwrap_or_default().display()
    );
    Err(ScriptError::new("test.uncertain_file", message).with_hint(hint).into())
}

/// Returns the port to which a JavaScript file forwards.
fn port_in_place_of(file: &Path) -> Option<PathBuf> {
    forwarded_port(file, &text_of(file)?)
}

pub(crate) fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// Returns those of the `files` that are only modules of the others, each with a file that imports it.
fn modules_among(files: &[PathBuf], settings_of: SettingsOf<'_>) -> BTreeMap<PathBuf, PathBuf> {
    let unnamed = files
        .iter()
        .filter(|file| has_extension(file, "rhai") && !has_test_name(file));
    let candidates: BTreeMap<PathBuf, &PathBuf> = unnamed.map(|file| (canonical(file), file)).collect();

    let mut modules = BTreeMap::new();
    if candidates.is_empty() {
        return modules;
    }
    let mut visited = BTreeSet::from_iter(files.iter().map(|file| canonical(file)));
    for importer in files {
        let mut pending = imported_files(importer, settings_of);
        while let Some(imported) = pending.pop() {
            // A helper that has no tests itself may import a file that has.
            if visited.insert(imported.clone()) {
                pending.extend(imported_files(&imported, settings_of));
            }

            let Some(&module) = candidates.get(&imported) else {
                continue;
            };
            // Of files that import each other, one has to run.
            let mut importers = std::iter::successors(Some(importer), |file| modules.get(*file));
            if !importers.any(|file| file == module) {
                modules.insert(module.clone(), importer.clone());
            }
        }
    }
    modules
}

/// The canonical paths of the Rhai files that a script imports or requires by a fixed name.
fn imported_files(script: &Path, settings_of: SettingsOf<'_>) -> Vec<PathBuf> {
    let mut own_folder = canonical(script);
    own_folder.pop();
    let mut folders = settings_of(&own_folder).module_path;
    folders.insert(0, own_folder);

    let text = text_of(script).unwrap_or_default();
    let names: Vec<String> = if has_extension(script, "js") {
        javascript_tokens(&text)
            .windows(4)
            .filter_map(required_name)
            .map(str::to_owned)
            .collect()
    } else {
        let index = ScriptIndex::new(text);
        index
            .imports()
            .chain(index.requires())
            .map(|(name, _)| name.to_owned())
            .collect()
    };

    let mut files = Vec::new();
    for name in names {
        let name = format!("{}.rhai", name.trim_end_matches(".rhai").trim_end_matches(".js"));
        files.extend(folders.iter().find_map(|folder| folder.join(&name).canonicalize().ok()));
    }
    files
}

/// Appends the test files in a folder and its subfolders, in no particular order.
#[expect(clippy::disallowed_methods, reason = "the user names the tests")]
fn collect(folder: &Path, settings_of: SettingsOf<'_>, files: &mut Vec<PathBuf>) -> Result<(), DiscoveryError> {
    let exclusions = settings_of(folder).exclusions;
    let real_folder = canonical(folder);
    let unreadable = |source| DiscoveryError {
        path: folder.to_owned(),
        source,
    };

    for entry in std::fs::read_dir(folder).map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if exclusions
            .iter()
            .any(|exclusion| exclusion.matches(&real_folder.join(&name)))
        {
            continue;
        }
        // Leave out `./`, as the path becomes the name of the file in reports and filters.
        let path = if folder == Path::new(".") {
            PathBuf::from(&name)
        } else {
            entry.path()
        };

        // Links to directories are not followed, because they may form a cycle.
        if entry.file_type().map_err(unreadable)?.is_dir() {
            if !name.starts_with('.') && !SKIPPED_FOLDERS.contains(&name.as_str()) {
                collect(&path, settings_of, files)?;
            }
        } else if path.is_file() && (has_test_name(&path) || is_suite_to_run(&path) || defines_tests(&path)) {
            files.push(path);
        }
    }

    Ok(())
}

fn defines_tests(path: &Path) -> bool {
    if !has_extension(path, "rhai") || is_loaded_part(path) {
        return false;
    }
    text_of(path).is_some_and(|text| may_define_tests(&text) && ScriptIndex::new(text).defines_tests())
}

/// The translation of an include file (`NAME.inc`) may have tests too, but runs them only when a suite loads it.
fn is_loaded_part(script: &Path) -> bool {
    has_extension(&script.with_extension(""), "inc")
}

/// Returns whether a file is a ported suite that is not replaced by its translation.
fn is_suite_to_run(path: &Path) -> bool {
    if !has_extension(path, "js") {
        return is_ported_suite(path);
    }

    // Not every host has the translator.
    cfg!(feature = "javascript") && !has_current_translation(path) && is_ported_suite(path)
}

/// Returns whether the script beside a JavaScript file says that it was ported from the present contents of that file.
fn has_current_translation(source: &Path) -> bool {
    let script = source.with_extension("rhai");
    let Some(header) = text_of(&script).and_then(|text| PortHeader::read(&script, &text)) else {
        return false;
    };
    #[expect(clippy::disallowed_methods, reason = "the user names the tests")]
    read_script_bytes(source).is_ok_and(|contents| PortHeader::hash(&contents) == header.source_hash)
}

/// Returns whether a file is a jsunity or mocha suite, or a translation of one. The file name does not show that.
pub fn is_ported_suite(path: &Path) -> bool {
    // A translation is judged by the JavaScript beside it first, and by its own text otherwise.
    if has_suite_as_source(path) {
        return true;
    }
    let Some(index) = framework_user(path) else {
        return false;
    };
    let imports_framework = index.imports().any(|(path, _)| FRAMEWORK_MODULES.contains(&path));
    let has_tests = index.functions().any(|function| function.name.starts_with(TEST_PREFIX));
    runs_suite(&index) || (imports_framework && has_tests)
}

/// Returns whether a file is a suite in JavaScript, or a Rhai script beside one.
fn has_suite_as_source(path: &Path) -> bool {
    if !has_extension(path, "rhai") && !has_extension(path, "js") {
        return false;
    }
    let Some(source) = text_of(&path.with_extension("js")) else {
        return false;
    };

    // A test module is included so that it is visibly refused instead of being overlooked.
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with(TEST_MODULE_PREFIX) || is_javascript_suite(&source) || is_spec(path, &source)
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|actual| actual == extension)
}

/// Reads a file only if it is a regular one, because a device or a pipe may never end.
fn text_of(path: &Path) -> Option<String> {
    if !path.is_file() {
        return None;
    }
    #[expect(clippy::disallowed_methods, reason = "the user names the tests")]
    let bytes = read_script_bytes(path).ok()?;
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

/// A build without the translator runs no JavaScript, and so need not understand it.
#[cfg(not(feature = "javascript"))]
fn javascript_tokens(_source: &str) -> Vec<&str> {
    Vec::new()
}

#[cfg(not(feature = "javascript"))]
fn is_spec(_file: &Path, _source: &str) -> bool {
    false
}

/// Returns the module that the tokens `require ( "NAME" )` name.
fn required_name<'a>(tokens: &[&'a str]) -> Option<&'a str> {
    match tokens {
        ["require", "(", name, ")", ..] => name.strip_prefix(QUOTES)?.strip_suffix(QUOTES),
        _ => None,
    }
}

/// Returns whether JavaScript code calls jsunity's `run` or `done`. The functions of a module that has exports may do
/// so for others, and do not count.
///
/// This looks at the tokens only, so that a suite with a syntax error is found and fails.
fn is_javascript_suite(source: &str) -> bool {
    // Most files need not be parsed.
    if !source.contains("jsunity") {
        return false;
    }

    let tokens = javascript_tokens(source);
    let names = names_from_jsunity(&tokens);
    let has_exports = source
        .lines()
        .map(str::trim_start)
        .any(|line| line.starts_with("exports.") || line.starts_with("module.exports"));

    let mut depth = 0;
    for at in 0..tokens.len() {
        let previous = tokens[..at].last().copied();
        let is_ours = names.contains(tokens[at]) && previous != Some(".");
        let is_call = match tokens[at..] {
            [_, ".", "run" | "done", "(", ..] | ["run" | "done", "(", ..] => is_ours,
            [_, _, _, _, ".", "run" | "done", "(", ..] => required_name(&tokens[at..]) == Some("jsunity"),
            _ => false,
        };
        let is_at_top_level = depth == 0 && previous != Some("=>");
        if is_call && (is_at_top_level || !has_exports) {
            return true;
        }

        match tokens[at] {
            "{" => depth += 1,
            "}" => depth -= 1,
            _ => {}
        }
    }
    false
}

/// Returns the variables that get jsunity or its members: `unit = require("jsunity")` or `{ run } = …`.
fn names_from_jsunity<'a>(tokens: &[&'a str]) -> BTreeSet<&'a str> {
    let mut names = BTreeSet::new();
    for at in (0..tokens.len()).filter(|at| required_name(&tokens[*at..]) == Some("jsunity")) {
        match &tokens[..at] {
            [members @ .., "}", "="] => names.extend(members.iter().rev().take_while(|token| **token != "{")),
            [.., variable, "="] => names.extend([variable]),
            _ => {}
        }
    }
    names
}

/// Indexes a Rhai script if it names the module of jsunity or mocha.
fn framework_user(path: &Path) -> Option<ScriptIndex> {
    if !has_extension(path, "rhai") || is_loaded_part(path) {
        return None;
    }
    // Most files need not be parsed.
    let text = text_of(path).filter(|text| FRAMEWORK_MODULES.iter().any(|module| text.contains(module)))?;
    Some(ScriptIndex::new(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find(paths: &[PathBuf]) -> Result<FoundFiles, DiscoveryError> {
        find_files(paths, &|_| SearchSettings::default())
    }

    #[test]
    fn an_imported_file_is_left_out_unless_it_has_the_name_of_a_test() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(format!("{name}.rhai"));
        for (name, imported) in [("a", "b"), ("b", "a"), ("c", "./test_d"), ("test_d", "assert")] {
            std::fs::write(at(name), format!("import {imported:?} as other; fn test_it() {{}}")).unwrap();
        }

        let found = find(&[folder.path().to_owned()]).unwrap();
        assert_eq!(found.files, [at("a"), at("c"), at("test_d")]);
        assert!(matches!(&found.notes[..], [note] if note.contains("b.rhai is not run")));
        assert!(find(&[folder.path().to_owned(), at("b")]).unwrap().notes.is_empty());
    }

    #[cfg(feature = "javascript")]
    #[test]
    fn an_indirect_module_of_a_suite_is_left_out() {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in [
            ("suite.js", "require('./helper'); require('jsunity').done();"),
            ("helper.rhai", r#"import "./data" as data;"#),
            ("data.rhai", "fn test_data() {}"),
        ] {
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        assert_eq!(
            find(&[folder.path().to_owned()]).unwrap().files,
            [folder.path().join("suite.js")]
        );
    }

    #[test]
    fn files_below_a_folder_are_sorted_and_given_files_are_used_once() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        for name in [
            "b/z_test.rhai",
            "b/a_test.rhai",
            "b/other.rhai",
            ".git/x_test.rhai",
            "target/y_test.rhai",
        ] {
            std::fs::create_dir_all(at(name).parent().unwrap()).unwrap();
            std::fs::write(at(name), "").unwrap();
        }

        let found = find(&[at("b/other.rhai"), folder.path().to_owned(), at("b/z_test.rhai")])
            .unwrap()
            .files;
        assert_eq!(found, [at("b/other.rhai"), at("b/a_test.rhai"), at("b/z_test.rhai")]);

        let missing = find(&[at("c")]).unwrap_err();
        assert_eq!(
            (missing.path, missing.source.kind()),
            (at("c"), io::ErrorKind::NotFound)
        );
    }

    #[cfg(feature = "javascript")]
    #[test]
    fn javascript_is_a_suite_only_if_it_calls_jsunity_itself() {
        for (code, is_suite) in [
            ("unit.run(suite);", true),
            ("get('http://a'); /* b */ return unit.done();", true),
            ("require('jsunity').run(suite", true),
            ("unit\n  .run (suite); exports.x = 1;", true),
            ("const { run } =\n require('jsunity'); run(suite);", true),
            ("help = `\nunit.run(suite)`; /* formerly\n unit.run(suite) */", false),
            ("task.run(); subunit.run();", false),
            ("repair(); // unit.run(suite);", false),
            ("/*\nunit.run(suite);\n*/", false),
            ("print('call unit.run(suite)');", false),
            ("exports.all = () => unit.run(suite);", false),
        ] {
            let source = format!("const unit = require(\"jsunity\");\n{code}");
            assert_eq!(is_javascript_suite(&source), is_suite, "{code}");
        }
    }

    #[test]
    fn a_script_that_only_seems_to_have_tests_is_found_and_refused() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("reset.rhai");
        let import = r#"import "arangosh/jsunity" as jsunity;"#;
        for (text, is_executed) in [
            ("fn test_connection() {}".to_owned(), false),
            ("test::add_suite(``, [], #{});".to_owned(), false),
            (format!("{import} fn test_a() {{}} task.run();"), false),
            (format!("{import} fn test_a() {{}} jsunity::done()"), true),
            (r#"js::require("arangosh/jsunity").run(suite);"#.to_owned(), true),
        ] {
            std::fs::write(&file, &text).unwrap();
            assert_eq!(find(&[folder.path().to_owned()]).unwrap().files.len(), 1, "{text}");
            assert_eq!(check_found_file(&file).is_ok(), is_executed, "{text}");
        }
    }

    #[test]
    fn specs_of_mocha_and_their_translations_are_suites() {
        let folder = tempfile::tempdir().unwrap();
        for (name, text, is_suite) in [
            ("shards-spec.js", "describe('shards', () => {});", true),
            ("shards.js", "describe('shards', () => {});", false),
            ("data-spec.js", "exports.sizes = [1];", false),
            (
                "logs-spec.rhai",
                "import \"arangosh/mocha\" as mocha;\nmocha::run();",
                true,
            ),
        ] {
            let file = folder.path().join(name);
            std::fs::write(&file, text).unwrap();
            assert_eq!(is_ported_suite(&file), is_suite, "{name}");
        }
    }
}
