//! Callbacks of the line editor: validation, completion, hints and highlighting.

use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::rc::Rc;

use agencysh_natives::escape_control_characters;
use agencysh_syntax::cursor::{self, CursorContext};
use rustyline::completion::{Completer, FilenameCompleter, Pair};
use rustyline::highlight::{CmdKind, Highlighter};
use rustyline::hint::{Hint, Hinter};
use rustyline::validate::{ValidationContext, ValidationResult, Validator};
use rustyline::{Context, Helper};

use super::arguments::{self, ExpectedArgument};
use super::completion::{self, CompletionSources};
use super::indentation::Indentation;
use super::lookup::ClusterNames;
use super::{command, has_typed_ahead, pasted, tokens};
use crate::console::language::PromptSession;
use crate::host::TargetProbe;
use crate::parts::CATALOGUE;

/// The length up to which an input is drawn again after each key.
const MAX_FOLLOWED_BYTES: usize = 160;

/// Returns whether colours and hints change with each key at the end of an input, and not only with each line.
///
/// The editor draws the whole input for that. It also reads ahead, so the end of a paste looks like typing.
fn follows_each_key(input: &str) -> bool {
    input.len() <= MAX_FOLLOWED_BYTES && !input.contains('\n') && !has_typed_ahead()
}

/// Uses the session without running code.
pub(super) struct LineHelper {
    session: Rc<RefCell<PromptSession>>,
    names: ClusterNames,
    files: FilenameCompleter,
    indentation: Indentation,
    /// Set if the next key may not draw the input again, so that highlighted brackets would stay.
    hides_brackets: Cell<bool>,
    /// The input that is suggested while the line is empty.
    ///
    /// It is a hint, and not the initial text of the line, because lines that were typed ahead would be appended to
    /// that text and submit it. The editor buffers such lines where they cannot be seen.
    pub(super) suggestion: Option<String>,
}

impl LineHelper {
    pub(super) fn new(session: Rc<RefCell<PromptSession>>, probe: TargetProbe, indentation: Indentation) -> Self {
        Self {
            session,
            names: ClusterNames::new(probe),
            files: FilenameCompleter::new(),
            indentation,
            hides_brackets: Cell::new(false),
            suggestion: None,
        }
    }

    /// Completes the names of another target from now on.
    pub(super) fn set_probe(&mut self, probe: TargetProbe) {
        self.names = ClusterNames::new(probe);
    }

    /// Returns whether the lines that have been typed form an entry.
    pub(super) fn is_complete(&self, lines: &str) -> bool {
        let session = self.session.borrow();
        let parts = pasted::parts(&session, &pasted::without_prompts(lines));
        parts
            .last()
            .is_none_or(|last| !pasted::has_incomplete_code(&session, last))
    }

    /// Completes a file name. `typed` is the part typed so far, at the end of `before`.
    fn complete_file(&self, before: &str, typed: &str) -> rustyline::Result<(usize, Vec<Pair>)> {
        let (start, files) = self.files.complete_path_unsorted(typed, typed.len())?;
        Ok((before.len() - typed.len() + start, files))
    }
}

impl Helper for LineHelper {}

impl Validator for LineHelper {
    fn validate(&self, context: &mut ValidationContext<'_>) -> rustyline::Result<ValidationResult> {
        Ok(if self.is_complete(context.input()) {
            ValidationResult::Valid(None)
        } else {
            ValidationResult::Incomplete
        })
    }
}

impl Completer for LineHelper {
    type Candidate = Pair;

    /// Returns the candidates, and the offset from which they replace the text up to the cursor. The line is first
    /// tried as a command of the REPL, then as one of agencysh, and otherwise completed as code.
    fn complete(&self, line: &str, position: usize, context: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        let before = &line[..position];
        // This is no real completion: `Indentation` uses it to rewrite the current line.
        if let Some(replacement) = self.indentation.take_replacement() {
            let start = before.rfind('\n').map_or(0, |end| end + 1);
            return Ok((start, vec![completion::candidate(replacement)]));
        }

        if let Some(typed) = command::file_argument(before) {
            return self.complete_file(before, typed);
        }
        if let Some(typed) = command::help_argument(before) {
            // Anything else may be a value, which is completed as code.
            let topics = completion::help_topics(typed);
            if !topics.is_empty() {
                return Ok((before.len() - typed.len(), topics));
            }
        }
        if before.starts_with(':') && !before.contains(char::is_whitespace) {
            let commands = command::matching(before).into_iter().map(completion::candidate);
            return Ok((0, commands.collect()));
        }
        if let Some((expected, typed)) = arguments::expected(before) {
            let candidates = match expected {
                ExpectedArgument::File => return self.complete_file(before, typed),
                ExpectedArgument::Words(words) => words.into_iter().map(completion::candidate).collect(),
                ExpectedArgument::Names(kind) => completion::name_candidates(&self.names, &kind, shell_word),
            };
            return Ok((before.len() - typed.len(), completion::matching(candidates, typed)));
        }

        let Some((cursor, start)) = cursor::context(before) else {
            return Ok((position, Vec::new()));
        };
        if let CursorContext::StringArgument { module: Some("fs"), .. } = cursor {
            return self.files.complete(line, position, context);
        }

        let session = self.session.borrow();
        let sources = CompletionSources {
            session: &session,
            names: &self.names,
        };
        let (before, typed) = before.split_at(start);
        Ok((
            start,
            completion::matching(sources.candidates(&cursor, before, typed), typed),
        ))
    }
}

/// Escapes a name so that it is one argument of a command.
fn shell_word(name: &str) -> String {
    let mut word = String::new();
    for letter in escape_control_characters(name).chars() {
        if " \"'\\#".contains(letter) {
            word.push('\\');
        }
        word.push(letter);
    }
    word
}

/// The text that is shown after the cursor.
pub(super) struct LineHint {
    text: String,
    /// The text that the right arrow key inserts, if any.
    input: Option<String>,
}

impl LineHint {
    /// Shows only the first line of the input, since all of it may not fit on the screen.
    fn suggesting(input: &str) -> Self {
        let start = match input.split_once('\n') {
            Some((first_line, _)) => format!("{first_line} …"),
            None => input.to_owned(),
        };
        Self {
            text: format!("{}   (press → to insert)", escape_control_characters(&start)),
            input: Some(input.to_owned()),
        }
    }
}

impl Hint for LineHint {
    fn display(&self) -> &str {
        &self.text
    }

    fn completion(&self) -> Option<&str> {
        self.input.as_deref()
    }
}

impl Hinter for LineHelper {
    type Hint = LineHint;

    fn hint(&self, line: &str, position: usize, _: &Context<'_>) -> Option<LineHint> {
        if line.is_empty() {
            return self.suggestion.as_deref().map(LineHint::suggesting);
        }
        if position < line.len() || !follows_each_key(line) {
            return None;
        }
        let text = completion::signature_hint(line, &self.session.borrow())?;
        Some(LineHint { text, input: None })
    }
}

impl Highlighter for LineHelper {
    fn highlight<'l>(&self, line: &'l str, position: usize) -> Cow<'l, str> {
        let brackets = if self.hides_brackets.get() {
            None
        } else {
            tokens::bracket_pair(line, position)
        };
        tokens::highlight(line, brackets, &Vec::from_iter(CATALOGUE.namespaces())).into()
    }

    fn highlight_hint<'h>(&self, hint: &'h str) -> Cow<'h, str> {
        tokens::dimmed(hint).into()
    }

    fn highlight_char(&self, line: &str, position: usize, kind: CmdKind) -> bool {
        // Typing may change the colours of other tokens, and moving the cursor may change the colours of brackets.
        let redraws = kind != CmdKind::Other || position < line.len() || follows_each_key(line);
        self.hides_brackets.set(kind == CmdKind::ForcedRefresh || !redraws);
        redraws
    }
}
