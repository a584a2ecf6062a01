//! Runs entries. This file has the way of code, and `command`, `target`, `transcript` and `show` have further methods.
//!
//! Code runs only in the language of the session. `run_code` splits pasted text into entries and has them translated,
//! `run_entry` evaluates the Rhai, and `finish` reports the result. They pass along a callback `show`, with which
//! commands such as `:time` and `:type` choose what to print for the value.

use std::cell::RefCell;
use std::ops::ControlFlow;
use std::path::Path;
use std::rc::Rc;
use std::time::{Duration, Instant};

use agencysh_natives as natives;
use rhai::Dynamic;

use super::command::{self, ReplCommand};
use super::failed_entries::{Checkpoint, is_from_called_code};
use super::languages::{self, LANGUAGES};
use super::rhai_language::Rhai;
use super::transcript::Transcript;
use super::{completion, pasted, tokens};
use crate::console::args::connection::TargetSummary;
use crate::console::language::{PromptLanguage, PromptSession, Refusal, TranslatedEntry};
use crate::console::{ExitCode, GlobalOptions, Reporter, interrupt, output, run};
use crate::host::kinds;
use crate::host::{HostError, InterruptHandle, RunResult, ScriptError, TargetProbe};

/// Precedes each line when the translation of an entry is shown.
pub(super) const TRANSLATION_PROMPT: &str = "rhai> ";

/// The entry that shows the next rows of a cursor.
const MORE: &str = "more";

/// Runs entries in a session and prints the results. Its functions return `Break` when the REPL exits.
pub(super) struct EntryRunner<'o> {
    pub(super) options: &'o GlobalOptions,
    pub(super) session: Rc<RefCell<PromptSession>>,
    /// The language in which the session has begun.
    pub(super) first_language: &'static dyn PromptLanguage,
    pub(super) reporter: Reporter,
    pub(super) probe: TargetProbe,
    pub(super) target: TargetSummary,
    /// Lets Ctrl-C interrupt the host of a new target.
    pub(super) handle_interrupts: fn(InterruptHandle),
    /// Why the target is refused, while `arango` is connected to another cluster.
    pub(super) target_refusal: Option<String>,
    /// Set while pasted entries are waiting to run. A pager would block them.
    pub(super) has_more_entries: bool,
    /// The same for the commands and the code that follow in a paste.
    pub(super) has_more_parts: bool,
    /// The number of rows that the last entry has shown of a cursor, if that has more.
    pub(super) shown_rows: Option<usize>,
    /// The Rhai for an entry that has just been refused, which the next prompt suggests.
    pub(super) suggestion: Option<String>,
    pub(super) transcript: Transcript,
    /// Set by `:continue`.
    pub(super) has_continued: bool,
    /// Exit code of the last entry.
    pub(super) code: ExitCode,
    /// Set if that code only says that a report has found problems in the cluster.
    pub(super) has_only_findings: bool,
    /// Set once an entry has ended in a way that no script could have caught.
    pub(super) has_aborted: bool,
    /// Duration of the last entry.
    pub(super) last_duration: Duration,
}

impl<'o> EntryRunner<'o> {
    pub(super) fn new(
        options: &'o GlobalOptions,
        session: Rc<RefCell<PromptSession>>,
        probe: TargetProbe,
        target: TargetSummary,
        handle_interrupts: fn(InterruptHandle),
    ) -> Self {
        let first_language = session.borrow().language;
        Self {
            options,
            first_language,
            session,
            reporter: options.reporter(),
            probe,
            target,
            handle_interrupts,
            target_refusal: None,
            has_more_entries: false,
            has_more_parts: false,
            shown_rows: None,
            suggestion: None,
            transcript: Transcript::default(),
            has_continued: false,
            code: ExitCode::OK,
            has_only_findings: false,
            has_aborted: false,
            last_duration: Duration::ZERO,
        }
    }

    /// Runs `~/.agencyshrc`; an error in it does not affect the exit code.
    pub(super) fn run_init_file(&mut self) -> ControlFlow<()> {
        let Some(file) = &super::in_home(self.options.profile().init_file()).filter(|file| file.exists()) else {
            return ControlFlow::Continue(());
        };

        let next = self.run_file(file, |_, _| {});
        if next.is_continue() {
            self.code = ExitCode::OK;
            self.note_left_target();
        }
        next
    }

    /// Runs the code and the commands in a text, until one fails.
    pub(super) fn run(&mut self, text: &str) -> ControlFlow<()> {
        // Ctrl-C at the prompt arrives as a signal if the terminal is not in raw mode.
        interrupt::reset();

        let parts = pasted::parts(&self.session.borrow(), text);
        for (index, part) in parts.iter().enumerate() {
            self.has_more_parts = index + 1 < parts.len();
            self.run_part(part)?;
            if self.has_failed() || interrupt::is_pressed() {
                if self.has_more_parts {
                    output::note("note: the rest of the paste is discarded");
                }
                break;
            }
        }
        self.has_more_parts = false;
        ControlFlow::Continue(())
    }

    /// Returns whether the last entry has failed, so that those after it must not run.
    pub(super) fn has_failed(&self) -> bool {
        self.code != ExitCode::OK && !self.has_only_findings
    }

    /// Runs code or a command.
    fn run_part(&mut self, text: &str) -> ControlFlow<()> {
        interrupt::set_deadline(self.options.deadline);
        self.has_only_findings = false;

        let begin = Instant::now();
        let next = self.dispatch(text);
        self.last_duration = begin.elapsed();
        run::note_unsupported(self.options, self.session.borrow().host());
        if next.is_continue() {
            self.note_left_target();
        }
        next
    }

    /// Runs an entry as a command or as code. A command of another debugger or shell only gets a suggestion.
    fn dispatch(&mut self, text: &str) -> ControlFlow<()> {
        if self.is_meant_to_continue(text) {
            return self.reject_with_suggestion(text, ":continue");
        }
        let shown_rows = self.shown_rows.take();
        if text.trim().trim_end_matches([';', '(', ')']) == MORE && !self.has_own(MORE) {
            return self.show_more(shown_rows);
        }
        let help = completion::topic_of_help_call(&self.session.borrow(), text).map(|topic| format!("help {topic}"));
        if let Some(command) = ReplCommand::parse(help.as_deref().unwrap_or(text)) {
            return self.run_command(command);
        }
        let vocabulary = self.session.borrow().language.vocabulary();
        if let Some(code) = command::equivalent_code(text, vocabulary) {
            return self.reject_with_suggestion(text, &code);
        }
        self.run_code(text, Self::show)
    }

    fn has_own(&self, name: &str) -> bool {
        let session = self.session.borrow();
        session.variable(name).is_some() || session.function_names().iter().any(|function| function == name)
    }

    /// Runs `more`, which passes over the rows that a cursor has shown, and shows it again.
    fn show_more(&mut self, shown_rows: Option<usize>) -> ControlFlow<()> {
        let Some(count) = shown_rows else {
            self.fail("the last entry has left no rows of a cursor to show", None);
            return ControlFlow::Continue(());
        };
        // This is the same in each language.
        self.run_code(&format!("{}_last", "_last.next(); ".repeat(count)), Self::show)
    }

    fn reject_with_suggestion(&mut self, text: &str, suggestion: &str) -> ControlFlow<()> {
        let message = format!("unknown REPL command '{}'", text.trim());
        self.fail(&message, Some(&format!("did you mean `{suggestion}`?")));
        ControlFlow::Continue(())
    }

    /// Returns whether an entry at a pause is what other debuggers have for `:continue`.
    fn is_meant_to_continue(&self, text: &str) -> bool {
        let session = self.session.borrow();
        let word = text.trim().trim_end_matches(';');
        session.host().is_paused() && ["continue", "c", ":c"].contains(&word) && session.variable(word).is_none()
    }

    /// Runs a file in the language that its extension names. One such as the init file has that of the session.
    pub(super) fn run_file(&mut self, file: &Path, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
        if !self.reload_changed_modules() {
            return ControlFlow::Continue(());
        }

        let session = self.session.borrow();
        let language = session.language;
        let names_language = LANGUAGES.iter().any(|language| language.is_source_file(file));
        let is_as_typed = !names_language || language.is_source_file(file);
        let text = if is_as_typed {
            session.host().source_text(file)
        } else {
            session.host().script_text(file)
        };
        drop(session);
        let text = match text {
            Ok(text) => text,
            Err(error) => return self.finish(Err(error), show),
        };

        if is_as_typed {
            // The paths in a file such as the init file begin in the working directory, like typed ones.
            let origin = if names_language { Some(file) } else { None };
            let translated = language.translate(&self.session.borrow(), &text, origin);
            if let Some(translated) = translated.transpose() {
                self.transcript.note_modules(&text, origin);
                return self.run_translated(&text, translated, show);
            }
        }
        if !names_language && !self.accepts_file(file, &text) {
            return ControlFlow::Continue(());
        }

        self.transcript.note_modules(&text, Some(file));
        let mut session = self.session.borrow_mut();
        let compiles = session.parse_error(&text).is_none();
        let before = Checkpoint::of(session.host());
        let result = session.run_file(file, &text);
        drop(session);
        if result.is_ok() || compiles {
            self.record(&text, None, &before, &result);
        }
        self.finish(result, show)
    }

    /// Returns whether a file can be meant in the language of the session, and reports an error if not.
    fn accepts_file(&mut self, file: &Path, text: &str) -> bool {
        let session = self.session.borrow();
        let Some(other) = languages::others(&session).find(|other| other.recognizes(&session, text)) else {
            return true;
        };
        let [own, other] = [session.language, other].map(PromptLanguage::vocabulary);
        drop(session);

        let message = format!(
            "'{}' is {}, and the session is in {}",
            file.display(),
            other.title,
            own.title
        );
        let hint = format!("switch with `:language {}`, and then `:load` it", other.name);
        self.fail(&message, Some(&hint));
        false
    }

    pub(super) fn fail(&mut self, message: &str, hint: Option<&str>) {
        self.reporter.message(message, hint);
        self.code = ExitCode::FAILED;
    }

    /// Runs code in the language of the session, and passes its value to `show`.
    pub(super) fn run_code(&mut self, code: &str, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
        let session = self.session.borrow();
        let language = session.language;
        let entries = language.split(code);
        let refusal_of = |code: &str| languages::others(&session).find_map(|other| other.refusal(&session, code));
        let mut refusal = refusal_of(code);
        // Lines without semicolons look like JavaScript, but each may be an entry.
        if refusal.is_some() && entries.len() > 1 && refusal_of(&entries.join("\n;")).is_none() {
            refusal = None;
        }
        drop(session);
        if let Some(refusal) = refusal {
            self.refuse(refusal);
            return ControlFlow::Continue(());
        }

        let mut entries = entries.into_iter().peekable();
        while let Some(entry) = entries.next()
            && !interrupt::is_pressed()
        {
            let entry = &*entry;
            self.has_more_entries = entries.peek().is_some();
            self.transcript.note_modules(entry, None);
            let translated = language.translate(&self.session.borrow(), entry, None);
            match translated.transpose() {
                Some(translated) => self.run_translated(entry, translated, &show)?,
                None => self.run_entry(entry, None, &show)?,
            }
            // The rest of a paste may rely on the line that has failed.
            if self.code != ExitCode::OK {
                break;
            }
        }
        self.has_more_entries = false;
        ControlFlow::Continue(())
    }

    /// Reports an entry in another language than that of the session, and suggests its translation.
    fn refuse(&mut self, refusal: Refusal) {
        self.fail(refusal.message, Some(&refusal.hint));
        if let Some(translation) = refusal.translation {
            self.show_translation(&translation);
            self.suggestion = Some(translation.trim().to_owned());
        }
        refusal.note.iter().for_each(|note| output::note(note));
        refusal.errors.iter().for_each(|error| self.reporter.host_error(error));
    }

    /// Runs the translation of the entry `source`, or reports why there is none.
    fn run_translated(
        &mut self,
        source: &str,
        translated: Result<TranslatedEntry, HostError>,
        show: impl Fn(&mut Self, &Dynamic),
    ) -> ControlFlow<()> {
        let entry = match translated {
            Ok(entry) => entry,
            Err(error) => return self.finish(Err(error), show),
        };

        if let Some(declaration) = entry.declaration {
            let mut result = self.session.borrow_mut().eval_aside(declaration.code);
            let Ok(outcome) = &mut result else {
                return self.finish(result, show);
            };
            outcome.value = Dynamic::UNIT;
            self.transcript
                .add_entry(declaration.code, Some(declaration.source), outcome);
        }
        self.run_entry(&entry.code, Some(source), show)
    }

    /// Prints the Rhai for an entry in another language to stderr.
    fn show_translation(&self, rhai: &str) {
        for line in rhai.lines().filter(|line| !line.is_empty()) {
            let line = format!("{TRANSLATION_PROMPT}{}", natives::escape_control_characters(line));
            if self.options.colors_stderr() {
                output::eprintln(&tokens::dimmed(&line));
            } else {
                output::eprintln(&line);
            }
        }
    }

    /// Evaluates the Rhai `code`, which may be the translation of a `source`. Code that compiles is recorded even if it
    /// fails, since its functions remain.
    fn run_entry(&mut self, code: &str, source: Option<&str>, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
        if !self.reload_changed_modules() {
            return ControlFlow::Continue(());
        }

        self.shown_rows = None;
        let name = self.session.borrow().next_input_name();
        let compiles = self.session.borrow().parse_error(code).is_none();
        let before = Checkpoint::of(self.session.borrow().host());
        let mut result = match source {
            Some(_) => self.session.borrow_mut().eval_translation(code),
            None => self.session.borrow_mut().eval(code),
        };
        if result.is_ok() || compiles {
            self.record(code, source.zip(Some(name.as_str())), &before, &result);
        }

        if let Err(error) = &result
            && !output::is_interactive()
            && let Some(text) = self.options.profile().exception_text(error)
        {
            output::write(&format!("{text}\n"));
        }
        if let Err(error) = &mut result {
            if source.is_some() {
                self.session.borrow().language.adapt_error(error, &name);
            }
            suggest_missing_colon(error, source.unwrap_or(code));
        }
        self.finish(result, show)
    }

    /// Records an entry for `:save`. A `translation` has the entry as it was typed, and the name of its Rhai.
    fn record(&mut self, code: &str, translation: Option<(&str, &str)>, before: &Checkpoint, result: &RunResult) {
        let (source, wrapper) = translation.unzip();
        let error = match result {
            Ok(outcome) => return self.transcript.add_entry(code, source, outcome),
            Err(failure) => &failure.error,
        };

        let session = self.session.borrow();
        let is_simple = match source {
            Some(source) => session.language.is_simple_statement(source),
            None => Rhai.is_simple_statement(code),
        };
        let has_done_nothing = error.prevented_start
            || (is_simple && !is_from_called_code(error, wrapper) && before.is_current(session.host()));
        self.transcript.add_failed_entry(code, source, !has_done_nothing);
    }

    /// Reloads the modules that have been edited, and names them. Returns false if one has failed.
    fn reload_changed_modules(&mut self) -> bool {
        let reloaded = self.session.borrow().reload_changed_modules();
        for module in reloaded.loaded.iter().chain(&reloaded.dropped) {
            self.transcript.note_reload(module);
        }
        if !reloaded.loaded.is_empty() {
            output::note(&format!("note: reloaded {}", reloaded.loaded.join(", ")));
        }

        let dropped = reloaded.dropped.join(", ");
        if let Some(error) = reloaded.error {
            self.reporter.host_error(&error);
            let hint = "further entries run, but its alias is unknown until you have fixed the file";
            self.fail("a module cannot be reloaded, so the entry has not run", Some(hint));
            return false;
        }
        if !dropped.is_empty() {
            output::note(&format!(
                "note: the next `require` or `import` reloads {dropped}; variables keep the old version"
            ));
        }
        true
    }

    /// Stores the exit code, and shows the value or the error.
    pub(super) fn finish(&mut self, result: RunResult, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
        match result {
            Ok(outcome) if outcome.has_exited => {
                self.code = ExitCode::OK;
                return ControlFlow::Break(());
            }
            Err(error) if error.exit_code().is_some() => {
                self.code = ExitCode::of_error(&error);
                return ControlFlow::Break(());
            }
            Err(ref error) if let Some(value) = error.value_after_failed_suite() => {
                self.code = ExitCode::FAILED;
                show(self, value);
            }
            Ok(outcome) => {
                self.code = ExitCode::OK;
                show(self, &outcome.value);
            }
            Err(error) => {
                self.code = ExitCode::FAILED;
                self.has_aborted |= is_abort(&error.error);
                if error.is_interrupted() {
                    // The terminal has printed ^C in this line.
                    output::eprintln("");
                }
                self.reporter.host_error(&error);
            }
        }
        ControlFlow::Continue(())
    }
}

/// Returns whether agencysh has ended or refused an entry. arangosh might have run it to its end.
fn is_abort(error: &ScriptError) -> bool {
    error.is_abort
        || error.prevented_start
        || error.kind == kinds::PORT_UNSUPPORTED
        || error.stop.as_ref().is_some_and(|stop| stop.ends_run())
}

/// Adds a hint if `code` starts with an unknown name that would be a command with a colon, such as `status`.
fn suggest_missing_colon(failure: &mut HostError, code: &str) {
    let error = &mut failure.error;
    let is_unknown_name = [kinds::SCRIPT_UNKNOWN_VARIABLE, kinds::SCRIPT_UNKNOWN_FUNCTION]
        .contains(&error.kind.as_str())
        || error.class.as_deref() == Some("ReferenceError");
    let is_at_start = error
        .location
        .as_ref()
        .is_some_and(|at| at.line == 1 && at.column == Some(1));
    if is_unknown_name
        && is_at_start
        && let Some(command) = command::with_colon(code)
    {
        error.hint = Some(format!("did you mean the command `{command}`?"));
    }
}
