//! Finds test files.
//!
//! Native tests are recognized by their name, `*_test.rhai`. *Ported suites* are ArangoDB's jsunity and mocha tests,
//! in JavaScript or translated to Rhai. Their names do not tell them from helper modules, so their contents are
//! inspected, without running them.

use std::io;
use std::path::{Path, PathBuf};

use agencysh_runtime::script::read_script_bytes;
use agencysh_syntax::index::ScriptIndex;

use crate::PortHeader;
use crate::protocols::TEST_MODULE_PREFIX;

/// Prefix of the names of test functions.
pub const TEST_PREFIX: &str = "test_";

const TEST_SUFFIX: &str = "_test.rhai";

/// The module for ported suites.
const JSUNITY_MODULE: &str = "arangosh/jsunity";

/// The module for ported specs.
const MOCHA_MODULE: &str = "arangosh/mocha";

const FRAMEWORK_MODULES: [&str; 2] = [JSUNITY_MODULE, MOCHA_MODULE];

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

/// Finds test scripts and returns them sorted, each once. Files are taken as named, and directories are searched for
/// `*_test.rhai` and jsunity suites. If a JavaScript suite has its translation next to it, only the translation is
/// taken. If the JavaScript has changed since, both are taken, as either may have tests that the other lacks. Hidden
/// directories, `target` and `node_modules` are skipped.
///
/// # Errors
/// A path does not exist, or a directory cannot be read.
pub fn find_files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, DiscoveryError> {
    let mut files = Vec::new();
    for path in paths {
        match std::fs::metadata(path) {
            Ok(data) if data.is_dir() => {
                let mut below = Vec::new();
                collect(path, &mut below)?;
                below.sort();
                files.extend(below);
            }
            Ok(_) => files.push(path.clone()),
            Err(source) => {
                return Err(DiscoveryError {
                    path: path.clone(),
                    source,
                });
            }
        }
    }

    let mut seen = std::collections::HashSet::new();
    files.retain(|file| seen.insert(file.canonicalize().unwrap_or_else(|_| file.clone())));
    Ok(files)
}

/// Appends the test files in a folder and its subfolders, in no particular order.
#[expect(clippy::disallowed_methods, reason = "the user names the tests")]
fn collect(folder: &Path, files: &mut Vec<PathBuf>) -> Result<(), DiscoveryError> {
    let unreadable = |source| DiscoveryError {
        path: folder.to_owned(),
        source,
    };

    for entry in std::fs::read_dir(folder).map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        let name = entry.file_name().to_string_lossy().into_owned();
        // Leave out `./`, as the path becomes the name of the file in reports and filters.
        let path = if folder == Path::new(".") {
            PathBuf::from(&name)
        } else {
            entry.path()
        };

        // Links to directories are not followed, because they may form a cycle.
        if entry.file_type().map_err(unreadable)?.is_dir() {
            if !name.starts_with('.') && !SKIPPED_FOLDERS.contains(&name.as_str()) {
                collect(&path, files)?;
            }
        } else if path.is_file() && (name.ends_with(TEST_SUFFIX) || is_suite_to_run(&path)) {
            files.push(path);
        }
    }

    Ok(())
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
    let is_script = has_extension(path, "rhai");
    if !is_script && !has_extension(path, "js") {
        return false;
    }

    // An include file (`NAME.inc`) may run tests too, but only when a suite loads it.
    let is_loaded_part = is_script && has_extension(&path.with_extension(""), "inc");
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    // A translation is judged by the JavaScript beside it first, and by its own text otherwise.
    match text_of(&path.with_extension("js")) {
        // The file is included so that it is visibly refused instead of being overlooked.
        Some(_) if name.starts_with(TEST_MODULE_PREFIX) => true,
        Some(source) if is_javascript_suite(&source) || is_mocha_spec(path, &source) => true,
        _ => is_script && !is_loaded_part && text_of(path).is_some_and(is_rhai_suite),
    }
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

/// Returns whether JavaScript code runs a jsunity suite.
///
/// Helper modules also require jsunity, for its assertions or to run other suites, but unlike suites they have exports.
///
/// This looks at the text only, so that a suite with a syntax error is found and fails.
fn is_javascript_suite(source: &str) -> bool {
    // Ignore comment lines.
    let code: Vec<&str> = source
        .lines()
        .map(str::trim_start)
        .filter(|line| !line.starts_with(['/', '*']))
        .collect();
    let has = |text: &str| code.iter().any(|line| line.contains(text));

    let requires_jsunity = has("\"jsunity\"") || has("'jsunity'");
    let has_exports = code
        .iter()
        .any(|line| line.starts_with("exports.") || line.starts_with("module.exports"));
    let is_done_at_top_level = source.lines().any(|line| line.starts_with("return jsunity.done("));
    let runs_suite = !has_exports && (has(".run(") || has("jsunity.done("));
    requires_jsunity && (is_done_at_top_level || runs_suite)
}

/// A spec has `-spec` in its name, and takes `describe` from its runner.
fn is_mocha_spec(path: &Path, source: &str) -> bool {
    path.file_stem()
        .is_some_and(|name| name.to_string_lossy().contains("-spec"))
        && source.lines().any(|line| line.trim_start().starts_with("describe("))
}

/// A suite imports jsunity or mocha, and has tests or runs some while it is loaded.
fn is_rhai_suite(text: String) -> bool {
    // Most files need not be parsed.
    if !FRAMEWORK_MODULES.iter().any(|path| text.contains(path)) {
        return false;
    }

    let index = ScriptIndex::new(text);
    let imports_framework = index.imports().any(|(path, _)| FRAMEWORK_MODULES.contains(&path));
    let has_tests = index.functions().any(|function| function.name.starts_with(TEST_PREFIX));
    imports_framework && (has_tests || (0..index.code.len()).any(|position| runs_tests_at(&index, position)))
}

/// Returns whether a call such as `jsunity::run` begins at this token, outside of all functions.
fn runs_tests_at(index: &ScriptIndex, position: usize) -> bool {
    let offset = index.token_range(position).start;
    index.token(position + 1) == "::"
        && ["run", "run_tests", "done"].contains(&index.token(position + 2))
        && index
            .import_path(index.token(position))
            .is_some_and(|path| FRAMEWORK_MODULES.contains(&path))
        && !index.functions().any(|function| function.full_range.contains(&offset))
}

#[cfg(test)]
mod tests {
    use super::*;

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

        let found = find_files(&[at("b/other.rhai"), folder.path().to_owned(), at("b/z_test.rhai")]).unwrap();
        assert_eq!(found, [at("b/other.rhai"), at("b/a_test.rhai"), at("b/z_test.rhai")]);

        let missing = find_files(&[at("c")]).unwrap_err();
        assert_eq!(
            (missing.path, missing.source.kind()),
            (at("c"), io::ErrorKind::NotFound)
        );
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
