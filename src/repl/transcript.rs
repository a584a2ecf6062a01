//! Records a session, and turns it into a script for `:save`.
//!
//! A session may define a function again, but a script may not. So functions are cut out of the entries. The script has
//! the last definition of each, followed by the remaining statements in their order.

use std::ops::Range;

use agencysh_logging::secrets::mask;
use agencysh_natives::escape_control_characters;
use agencysh_syntax::index::{Declaration, DeclarationKind, ScriptIndex};

use crate::parts::javascript;

const FAILURE_WARNING: &str = "entries that failed are not saved, so the script lacks any effects that they had";

/// The signature of a function: the code up to the parameters, such as `fn int.twice`, and their number.
type FunctionKey = (String, usize);

/// The code that is written for an entry in a saved session.
pub(super) enum Saved<'a> {
    Rhai(&'a str),
    JavaScript(&'a str),
}

/// The entries of a session.
#[derive(Default)]
pub(super) struct Transcript {
    /// The last definition of each function, since a script can have only one.
    functions: Vec<(FunctionKey, String)>,
    statements: String,
    /// The entries that were typed while the session's language was JavaScript.
    javascript: Vec<String>,
    pub(super) entry_count: usize,
    /// The ways in which the script differs from the session.
    pub(super) warnings: Vec<String>,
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

    /// Records JavaScript that has run as the Rhai `code`.
    pub(super) fn add_javascript(&mut self, text: &str, code: &str, has_succeeded: bool) {
        self.add_code(code, has_succeeded);
        if has_succeeded {
            self.javascript.push(text.to_owned());
        }
    }

    /// Returns the entries as they were typed, if all of them are JavaScript and they form one program.
    pub(super) fn javascript(&self) -> Option<String> {
        if self.javascript.len() != self.entry_count {
            return None;
        }
        javascript::join_entries(&self.javascript)
    }

    pub(super) fn has_javascript(&self) -> bool {
        !self.javascript.is_empty()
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
    pub(super) fn script(&self) -> String {
        let functions = self.functions.iter().map(|(_, definition)| definition.as_str());
        functions.chain([self.statements.as_str()]).collect()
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
