//! Translates arangosh JavaScript into Rhai. [`translate_text`] is for running, and [`translate`] for `port`.
//!
//! `unit` takes a script through these steps:
//!
//! 1. `parser` reads it into the tree of `syntax`.
//!    `origins` records the source of each function.
//!    `entry` gives a script its value and the variables of its session, and `eval` the variables around a call.
//! 2. `wrapper`, `specs`, `exports` and `suites` give the file the shape that Rhai needs: top-level declarations.
//! 3. `scopes`, `paths`, `types` and `plan` find out what each name is, and what is certain about it. `interface`
//!    describes the exports of other modules, including arangosh's.
//! 4. `emit` builds the tree of `rhai`, which prints it. For a reader, `rhai::shorten` simplifies it first.
//!
//! A script has the same meaning for every command. For running, no other code is read. For `port`, `project` also
//! follows the `requires` to the other files, and links those that are ported with imports, which read better.

mod cache;
mod cancel;
mod emit;
mod entry;
mod eval;
mod exports;
mod global_uses;
mod interface;
mod joined_entries;
mod names;
mod numbers;
mod operator;
mod origins;
mod parser;
mod paths;
mod plan;
mod project;
mod recursion;
mod requires;
mod rhai;
mod scopes;
mod source;
mod specs;
mod suites;
mod syntax;
#[cfg(test)]
mod tests;
mod types;
mod unit;
mod walk;
mod wrapper;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use agencysh_control::{RunControl, Stop};
use agencysh_js::loader::lookup::{Lookup, SourceFiles};
use agencysh_js::loader::translation::{Form, FunctionOrigin};
use agencysh_runtime::script::paths::Search;
pub use emit::Audience;
pub use entry::{global_entry, is_simple_statement, is_valid, is_valid_script, split_entries, with_printed_value};
pub use joined_entries::join_entries;
pub use parser::has_open_end;
use serde::{Deserialize, Serialize};

use crate::cache::CacheSlot;

/// A line of a file, counted from 1.
pub type Line = usize;

/// JavaScript that is about to run.
#[derive(Debug, Clone, Copy)]
pub struct Text<'a> {
    /// Its path, or a name such as `<stdin>`.
    pub name: &'a str,
    /// The code.
    pub source: &'a str,
    /// How it is run.
    pub form: &'a Form,
    /// The session that the entry continues, if any. The entry's variables and functions then become session variables,
    /// and the result is ordinary Rhai for the user to read, as in a ported file.
    pub session: Option<&'a SessionNames>,
}

/// The names that a session has already defined, as they are written in Rhai.
#[derive(Debug, Clone, Default)]
pub struct SessionNames {
    /// Its variables.
    pub variables: Vec<String>,
    /// The members of the global object, such as the variables of a loaded file.
    pub globals: Vec<String>,
    /// Its functions.
    pub functions: Vec<String>,
    /// The namespaces and aliases that an import must not hide.
    pub modules: Vec<String>,
}

/// A file that is to be ported. Both paths are absolute, without `.` and `..`.
#[derive(Debug, Clone)]
pub struct FileToPort {
    /// The JavaScript file.
    pub source: PathBuf,
    /// The directory of the generated script. Paths of modules that are not ported with it are relative to this.
    pub script_directory: PathBuf,
    /// Whether `internal.load` is known to run it, even if no file that is ported with it does.
    pub is_loaded: bool,
}

/// The result for a [`FileToPort`].
#[derive(Debug)]
pub struct TranslatedFile {
    /// Whether it is translated for `internal.load`, which makes its names global.
    pub is_loaded: bool,
    /// Its number of lines.
    pub lines: usize,
    /// The script.
    pub result: Result<Translation, TranslateError>,
}

/// A file in Rhai.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Translation {
    /// The script.
    pub text: String,
    /// The constructs that could not be translated, ordered by line.
    pub findings: Vec<Finding>,
    /// For each line of the script, the line of the JavaScript that it comes from.
    pub source_lines: Vec<Line>,
    /// The functions and classes that the script refers to by index. A standalone script has none.
    pub functions: Vec<Arc<FunctionOrigin>>,
    /// The names that neither the file, JavaScript nor arangosh declares. Each use of one is among the findings.
    pub undeclared_names: Vec<String>,
    /// The global names that the script does not look up, since it uses their initial values directly.
    pub bound_globals: Vec<String>,
}

/// A construct that could not be translated.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Finding {
    /// Line in the JavaScript file.
    pub line: Line,
    /// The construct that has no translation.
    pub construct: String,
    /// How to replace it.
    pub advice: String,
}

/// Why there is no script for a file.
#[derive(Debug, thiserror::Error)]
pub enum TranslateError {
    /// The file cannot be read.
    #[error("{0}")]
    Read(io::Error),
    /// The file has a syntax error, or is nested too deeply.
    #[error("SyntaxError at line {line}, column {column}: {message}")]
    Syntax {
        /// The line of the first error.
        line: Line,
        /// Its column in characters, from 1.
        column: usize,
        /// The error message.
        message: String,
    },
    /// The run has ended, for example because of its deadline or its memory limit.
    #[error(transparent)]
    Stopped(#[from] Stop),
}

/// Translates the `roots`, which must be distinct, and returns the results in the same order. The files that they
/// require or load are only read.
///
/// # Errors
/// The run has ended.
pub fn translate(
    roots: &[FileToPort],
    search: &Search,
    files: &dyn SourceFiles,
    control: &RunControl,
) -> Result<Vec<TranslatedFile>, Stop> {
    cancel::run(control, || project::translate(roots, search, files))
}

/// Translates one script. `lookup` is only used to find out which of its modules are missing, and which are ours.
///
/// # Errors
/// The text is not JavaScript, or the run has ended.
pub fn translate_text(
    text: Text<'_>,
    audience: Audience,
    lookup: &Lookup<'_>,
    control: &RunControl,
) -> Result<Translation, TranslateError> {
    Ok(cancel::run(control, || unit::translate(text, lookup, audience))??.translation)
}

/// Like [`translate_text`] for the engine, but keeps the translation of a module in the user's cache, if the process
/// has enabled that.
///
/// # Errors
/// As [`translate_text`].
pub fn translate_cached(
    text: Text<'_>,
    lookup: &Lookup<'_>,
    control: &RunControl,
) -> Result<Translation, TranslateError> {
    let Some(slot) = CacheSlot::of(text, lookup) else {
        return translate_text(text, Audience::Engine, lookup, control);
    };
    if let Some(translation) = slot.read(text.source, lookup) {
        return Ok(translation);
    }

    let entry = cancel::run(control, || unit::translate(text, lookup, Audience::Engine))??;
    slot.write(&entry);
    Ok(entry.translation)
}
