//! Finds test files.
//!
//! This is the only search for tests: the command line, pytest and `cargo test` all use it. It only reads files.
//!
//! The [kind of a file](FileKind) decides whether it is a test. A file of uncertain kind must neither be executed nor
//! overlooked, and nor must one that cannot be read, or a forwarder whose port is missing. So these are found, and then
//! fail in [`check_found_file`].

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use agencysh_js::loader::PortHeader;
use agencysh_js::loader::tokens::{required_name, tokens};
use agencysh_os::atomic_file::parent_folder;
use agencysh_runtime::script::file_kind::{
    Classification, FileKind, Uncertainty, classify_file, follow_forwarder, text_of,
};
use agencysh_runtime::script::paths::has_extension;
pub use agencysh_runtime::script::walk::WalkError as DiscoveryError;
use agencysh_runtime::script::walk::{Found, LinkedFolders, Walk};
use agencysh_runtime::script::{ScriptError, ScriptFileError, read_script, read_script_bytes, read_script_lossy};
use agencysh_runtime::{NativeResult, with_causes};
use agencysh_syntax::index::ScriptIndex;
use agencysh_syntax::test_file::has_test_name;

use crate::Glob;
use crate::kinds;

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
    /// A line for each file that has tests or an agency manager, but is not used. A run has to show these.
    pub notes: Vec<String>,
}

/// Finds test files. Files are taken as named, and those in a directory are sorted.
///
/// If a JavaScript suite has its translation next to it, only the translation is taken. If the JavaScript has changed
/// since, both are taken, as either may have tests that the other lacks. Exclusions are skipped, and what a
/// [`Walk`] skips. So is a file that another test imports, unless it has the name of a test.
///
/// # Errors
/// A path does not exist, or a directory cannot be read.
pub fn find_files(paths: &[PathBuf], settings_of: SettingsOf<'_>) -> Result<FoundFiles, DiscoveryError> {
    let mut files = Vec::new();
    let mut left_out = BTreeMap::new();
    let mut notes = Vec::new();
    for path in paths {
        match std::fs::metadata(path) {
            Ok(data) if data.is_dir() => {
                let below = files_below(path, settings_of, &mut notes)?;
                let modules = modules_among(&below, settings_of);
                files.extend(below.into_iter().filter(|file| !modules.contains_key(file)));
                left_out.extend(modules);
            }
            Ok(_) => files.push(file_to_run(path)),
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
    let of_modules = left_out.iter().map(|(module, importer)| {
        format!(
            "note: {} is not run as a test file, because {} imports it; give it the name of a test, or add it to \
             `exclude` in agencysh.toml",
            module.display(),
            importer.display()
        )
    });
    notes.extend(of_modules);
    Ok(FoundFiles { files, notes })
}

/// Checks that a file which a search has found may be executed.
///
/// # Errors
/// `test.uncertain_file` if it may be a maintenance script; `script.missing_port` if it forwards to a missing port.
/// Also fails if it cannot be read.
pub fn check_found_file(path: &Path) -> Result<(), Box<ScriptError>> {
    check_readable(path).map_err(|error| ScriptError::new(error.kind(), with_causes(&error)))?;
    let FileKind::Uncertain(uncertainty) = classify(path).map_err(ScriptError::from)?.kind else {
        return Ok(());
    };

    let (problem, remedy) = match uncertainty {
        Uncertainty::NoTestName => (
            "seems to define tests, but does not have the name of a test file",
            format!(
                "rename it to {}_test.rhai",
                path.file_stem().unwrap_or_default().display()
            ),
        ),
        Uncertainty::NoSpecName => (
            "seems to declare tests for mocha, but does not have the name of a spec",
            format!(
                "rename it to {}-spec.js",
                path.file_stem().unwrap_or_default().display()
            ),
        ),
        Uncertainty::IndirectRun => (
            "may run a suite of jsunity, but does not certainly do so",
            "name it on the command line".to_owned(),
        ),
        Uncertainty::NoDeclaration => (
            "seems to be a spec for mocha, but declares no test",
            "name it on the command line".to_owned(),
        ),
    };
    let message = format!("'{}' {problem}, so it was not executed", path.display());
    let hint = format!("{remedy} if it is a test, or else add it to `exclude` in agencysh.toml");
    Err(ScriptError::new(kinds::TEST_UNCERTAIN_FILE, message)
        .with_hint(hint)
        .into())
}

/// Classifies a file. A search has no host to ask for its language, but every host of the runner has that of `js`.
pub(crate) fn classify(path: &Path) -> NativeResult<Classification> {
    classify_file(agencysh_js::LIBRARY.language, path)
}

/// Returns the port to which a file forwards, or else that file. If the port is missing, reading the file fails.
pub(crate) fn file_to_run(path: &Path) -> PathBuf {
    follow_forwarder(agencysh_js::LIBRARY.language, path).map_or_else(|_| path.to_owned(), |(file, _)| file)
}

pub(crate) fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// Returns those of the `files` that are only modules of the others, each with a file that imports it.
fn modules_among(files: &[PathBuf], settings_of: SettingsOf<'_>) -> BTreeMap<PathBuf, PathBuf> {
    let unnamed = files.iter().filter(|file| {
        if has_extension(file, "rhai") {
            return !has_test_name(file);
        }
        // Shared examples of mocha are declared while a spec requires them.
        classify(file).is_ok_and(|file| file.kind == FileKind::Uncertain(Uncertainty::NoSpecName))
    });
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

/// The canonical paths of the files that a script imports or requires by a fixed name.
fn imported_files(script: &Path, settings_of: SettingsOf<'_>) -> Vec<PathBuf> {
    let mut own_folder = canonical(script);
    own_folder.pop();
    let mut folders = settings_of(&own_folder).module_path;
    folders.insert(0, own_folder);

    let text = text_of(script).unwrap_or_default();
    let names: Vec<String> = if has_extension(script, "js") {
        tokens(&text)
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
        let stem = name.trim_end_matches(".rhai").trim_end_matches(".js");
        for name in [format!("{stem}.rhai"), format!("{stem}.js")] {
            files.extend(folders.iter().find_map(|folder| folder.join(&name).canonicalize().ok()));
        }
    }
    files
}

/// Returns the test files in a folder and below, sorted. Adds a note for each link that may have led to a directory.
fn files_below(
    root: &Path,
    settings_of: SettingsOf<'_>,
    notes: &mut Vec<String>,
) -> Result<Vec<PathBuf>, DiscoveryError> {
    let real_root = canonical(root);
    let of_root = settings_of(root).exclusions;
    let mut folder = root.to_owned();
    let mut of_folder = Vec::new();
    let is_excluded = |path: &Path| {
        if parent_folder(path) != folder {
            folder = parent_folder(path).to_owned();
            of_folder = settings_of(&folder).exclusions;
        }
        // Behind a link, a file has two paths, and a project may know it by either.
        let as_found = real_root.join(path.strip_prefix(root).unwrap_or(path));
        let real = canonical(&folder).join(path.file_name().unwrap_or_default());
        let mut exclusions = of_root.iter().chain(&of_folder);
        exclusions.any(|exclusion| exclusion.matches(&as_found) || exclusion.matches(&real))
    };

    let mut files = Vec::new();
    for found in Walk::new(root, LinkedFolders::Follow).without(is_excluded) {
        let Found::File(path) = found? else { continue };
        if path.extension().is_none() && !path.exists() {
            notes.push(format!("note: the link {} leads nowhere", path.display()));
        } else if is_to_be_found(&path) {
            // Leave out `./`, as the path becomes the name of the file in reports and filters.
            let is_in_working_dir = root == Path::new(".");
            files.push(if is_in_working_dir {
                path.components().skip(1).collect()
            } else {
                path
            });
        }
    }
    files.sort();
    Ok(files)
}

/// Reads a file as a run would. A pipe, which only the user can have named, can be read only once.
#[expect(clippy::disallowed_methods, reason = "the user names the tests")]
fn check_readable(path: &Path) -> Result<(), ScriptFileError> {
    if path.exists() && !path.is_file() {
        return Ok(());
    }
    let text = if has_extension(path, "rhai") {
        read_script(path)
    } else {
        read_script_lossy(path)
    };
    text.map(drop)
}

/// Returns whether a search takes a file, in order to run it or to report why it does not.
fn is_to_be_found(path: &Path) -> bool {
    // Not every host has the translator.
    let is_javascript = cfg!(feature = "javascript") && has_extension(path, "js");
    if !is_javascript && !has_extension(path, "rhai") {
        return false;
    }

    if check_readable(path).is_err() {
        return true;
    }

    match classify(path).map(|file| file.kind) {
        // The port of a forwarder is found by itself.
        Ok(FileKind::Script | FileKind::Module | FileKind::Forwarder(_)) => false,
        Ok(FileKind::Test | FileKind::Suite | FileKind::Spec | FileKind::Uncertain(_)) => {
            !(is_javascript && has_current_translation(path))
        }
        Err(_) => true,
    }
}

/// Returns whether the script beside a JavaScript file says that it was ported from the present contents of that file.
fn has_current_translation(source: &Path) -> bool {
    let script = source.with_extension("rhai");
    let Some(header) = text_of(&script).and_then(|text| PortHeader::read(&script, &text)) else {
        return false;
    };
    #[expect(clippy::disallowed_methods, reason = "the user names the tests")]
    read_script_bytes(source).is_ok_and(|contents| header.is_port_of(&contents))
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
            "target/CACHEDIR.TAG",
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
            (at("c"), std::io::ErrorKind::NotFound)
        );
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
                "import \"arangosh/mocha\" as mocha;\nmocha::it(`a`); mocha::run();",
                true,
            ),
        ] {
            let file = folder.path().join(name);
            std::fs::write(&file, text).unwrap();
            assert_eq!(classify(&file).unwrap().kind == FileKind::Spec, is_suite, "{name}");
        }
    }
}
