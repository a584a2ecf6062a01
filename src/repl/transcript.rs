//! Records a session, and turns it into a script for `:save`.
//!
//! A session may define a function again, but a script may not. So functions are cut out of the entries. The script has
//! the last definition of each, followed by the remaining statements in their order.

use std::ops::Range;
use std::path::Path;

use agencysh_logging::secrets::{mask, mask_source};
use agencysh_natives::escape_control_characters;
use agencysh_os::atomic_file;
use agencysh_syntax::index::{Declaration, DeclarationKind, ScriptIndex};

use super::command::expand_path;
use super::runner::EntryRunner;
use crate::console::output::{self, option_hints};
use crate::parts::commands::TRANSLATED_LANGUAGE;

const FAILURE_WARNING: &str = "entries that failed are not saved, so the script lacks any effects that they had";

/// The signature of a function: the code up to the parameters, such as `fn int.twice`, and their number.
type FunctionKey = (String, usize);

/// The entries of a session.
#[derive(Default)]
pub(super) struct Transcript {
    /// The last definition of each function, since a script can have only one.
    functions: Vec<(FunctionKey, String)>,
    statements: String,
    /// The entries that have been translated, as they were typed.
    sources: Vec<String>,
    entry_count: usize,
    /// The ways in which the script differs from the session.
    warnings: Vec<String>,
}

impl Transcript {
    /// Records code that has run. If it failed, the session keeps its functions, so these are still recorded.
    pub(super) fn add_code(&mut self, code: &str, has_succeeded: bool) {
        // `#!` is valid only in the first line of a script.
        let code = code
            .strip_prefix("#!")
            .map_or_else(|| code.to_owned(), |rest| format!("//{rest}"));
        let index = ScriptIndex::new(code);

        let mut statements = String::new();
        let mut copied = 0;
        for function in index.functions() {
            let signature = signature(&index, function);
            let range = extent(&index, function);
            self.functions.retain(|(known, _)| *known != signature);
            self.functions
                .push((signature, format!("{}\n", index.text[range.clone()].trim_end())));
            statements += index.text.get(copied..range.start).unwrap_or_default();
            copied = range.end;
        }
        statements += &index.text[copied..];

        if has_succeeded {
            self.statements += &terminated(statements.trim().trim_start_matches([';', ' ', '\n']));
            self.entry_count += 1;
        } else if !self.warnings.iter().any(|warning| warning == FAILURE_WARNING) {
            self.warnings.push(FAILURE_WARNING.to_owned());
        }
    }

    /// As [`Self::add_code`], for `code` that may be the translation of a `source`.
    pub(super) fn add_entry(&mut self, code: &str, source: Option<&str>, has_succeeded: bool) {
        self.add_code(code, has_succeeded);
        if has_succeeded {
            self.sources.extend(source.map(str::to_owned));
        }
    }

    /// Records a command on which later entries may depend.
    pub(super) fn add_command(&mut self, command: &str) {
        let command = escape_control_characters(&mask(command)).replace('\n', " ");
        self.warnings.push(format!(
            "scripts cannot run commands, so `{command}` is saved as a comment"
        ));
        self.add_code(&format!("// {command}"), true);
    }

    /// Returns the text of the script.
    fn script(&self) -> String {
        let functions = self.functions.iter().map(|(_, definition)| definition.as_str());
        functions.chain([self.statements.as_str()]).collect()
    }
}

impl EntryRunner<'_> {
    /// Runs `:save`.
    pub(super) fn save(&mut self, file: &str) {
        let path = self.session.borrow().permitted_path(&expand_path(file));
        let path = path.map_err(|error| std::io::Error::other(option_hints::append(error.kind(), error.message())));
        if let Err(error) = path.and_then(|path| self.write_transcript(&path)) {
            self.fail(&format!("cannot write '{file}': {error}"), None);
        }
    }

    /// Writes the entries so far as a script, and notes what it lacks. Fails if the file exists.
    fn write_transcript(&self, path: &Path) -> std::io::Result<()> {
        let session = self.session.borrow();
        let Transcript {
            sources,
            entry_count,
            warnings,
            ..
        } = &self.transcript;
        let has_others = sources.len() != *entry_count;
        let script = TRANSLATED_LANGUAGE.script(session.host(), path, sources, has_others)?;
        let script = script.unwrap_or_else(|| self.transcript.script());
        atomic_file::create(path, &script, atomic_file::OWNER_ONLY)?;

        output::eprintln(&format!("saved {entry_count} entries to '{}'", path.display()));
        for warning in warnings {
            output::note(warning);
        }
        if session.host().is_paused() {
            output::note("the variables, functions and imports of the paused script are not saved");
        }
        if mask_source(&script) != script {
            output::note("the script contains a secret; read it before you share it");
        }
        Ok(())
    }
}

/// Returns code in a form after which more code can follow.
///
/// A missing `;` is inserted before any trailing comment: `f() // note` becomes `f(); // note`.
fn terminated(code: &str) -> String {
    let index = ScriptIndex::new(code.to_owned());
    match index.code.last() {
        Some(last) if last.text(code) != ";" => format!("{};{}\n", &code[..last.end], &code[last.end..]),
        _ => code.lines().flat_map(|line| [line, "\n"]).collect(),
    }
}

/// Returns the key under which a definition replaces an earlier one. Whitespace and `private` do not count.
fn signature(index: &ScriptIndex, function: &Declaration) -> FunctionKey {
    let head = &index.text[function.full_range.start..function.range.end];
    let count = match &function.kind {
        DeclarationKind::Function { parameters, .. } => parameters.len(),
        _ => 0,
    };
    (head.trim_start_matches("private").split_whitespace().collect(), count)
}

/// Returns the bytes of a function, with its doc comment and its line break.
fn extent(index: &ScriptIndex, function: &Declaration) -> Range<usize> {
    let Range { start, end } = function.full_range;
    // The doc comment lies between the end of the previous token, or the start of the text, and the function.
    let previous = index.token_at(start).checked_sub(1).map_or(0, |at| index.code[at].end);
    let doc_comment = index.comments.iter().find(|comment| {
        (previous..start).contains(&comment.start) && function.comment.starts_with(comment.text(&index.text))
    });

    let start = doc_comment.map_or(start, |comment| comment.start);
    let mut end = end.min(index.text.len());
    if index.text[end..].starts_with('\n') {
        end += 1;
    }
    start..end
}
