//! The REPL, which reads entries from a terminal or a pipe and runs them.
//!
//! * An *entry* is what the user submits at once: a command such as `:load`, or code of one or more lines.
//! * The *session* keeps the variables, functions and imports from one entry to the next.
//! * The *target* is the agency or cluster that the entries work on. A *probe* sends it requests with a short timeout.
//!
//! This file has the two loops that read entries: `TerminalRepl` with a line editor, and `run_piped` without one. Both
//! pass each entry to an `EntryRunner`, which runs it, prints its result, and remembers its exit code. The other
//! modules have these parts:
//!
//! * Running an entry: `runner` (code), `command` (commands such as `:load`), `target` (`:target`, and moves to another
//!   cluster), and `transcript` with `saved_code` and `saved_functions` (`:save`).
//! * Languages: `languages` lists them. Each is a `PromptLanguage`, of which `rhai_language` is the one for Rhai.
//!   `rhai_entries` splits its pastes.
//! * Output: `show` (values and help), `value_help` (the methods of a value), and `pager`.
//! * Input: `prompt`, `history`, `helper` (the callbacks of the line editor), `tokens` (highlighting), `indentation`,
//!   and `pasted` (the prompts and entries in pasted text).
//! * Completion: `completion` (in code), `arguments` (after a command), and `lookup` (names in the cluster).
//! * Debugging: `pause` opens the REPL in the session of a script, at a breakpoint or a failure.

mod arguments;
mod command;
mod completion;
mod failed_entries;
mod helper;
mod history;
mod indentation;
mod languages;
mod lookup;
mod pager;
mod pasted;
pub(crate) mod pause;
mod prompt;
mod rhai_entries;
mod rhai_language;
mod runner;
mod saved_code;
mod saved_functions;
mod show;
mod target;
mod tokens;
mod transcript;
mod value_help;

use std::cell::RefCell;
use std::io::{BufRead, ErrorKind, IsTerminal};
use std::ops::ControlFlow;
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use agencysh_os::text::TextReader;
use agencysh_runtime::script::MAX_SCRIPT_BYTES;
use clap::Args;
use command::{ReplAction, ReplCommand};
use helper::LineHelper;
use history::ReplHistory;
use indentation::Indentation;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use prompt::Prompt;
use rhai_language::Rhai;
use runner::EntryRunner;
use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{Behavior, ColorMode, CompletionType, Config, Editor, EventHandler};

use crate::console::args::connection::TargetSummary;
use crate::console::language::{PromptLanguage, PromptSession};
use crate::console::{CommandResult, ExitCode, GlobalOptions, UsageError, interrupt, output};
use crate::host::{ReplSession, TargetProbe};

/// Interval at which a dumb terminal is checked for Ctrl-C, and the silence that ends a paste.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

type LineEditor = Editor<LineHelper, FileHistory>;

#[derive(Debug, Args)]
#[command(next_help_heading = "REPL")]
pub(crate) struct ReplArgs {
    /// Do not run ~/.agencyshrc, or ~/.arangosh.rc under the name arangosh
    #[arg(long)]
    no_init: bool,
    /// Do not read or write ~/.agencysh_history
    #[arg(long)]
    no_history: bool,
    /// Prompt: %t time, %a seconds since the start, %p seconds of the last command, %e endpoint, %E without protocol,
    /// %u user, %d database, %l leader, %n term, %% a percent sign
    #[arg(long, value_name = "TEXT", env = "AGENCYSH_PROMPT")]
    prompt: Option<String>,
}

/// How the user has left the REPL.
enum ReplEnding {
    Exit(ExitCode),
    /// `:continue`, which resumes a paused script.
    Continue,
}

/// Runs the REPL in a terminal, with a host of its own.
pub(crate) fn run(options: &GlobalOptions, args: &ReplArgs) -> CommandResult {
    let target = options.connection.target_summary()?;
    let mut builder = options.announcing_builder()?;
    builder.waits = output::status::waits_at_prompt();
    let host = crate::console::args::options::build(builder)?;
    let session = PromptSession::new(ReplSession::new(host), options.profile().language().unwrap_or(&Rhai));
    interrupt::on_ctrl_c_in_repl(session.host().interrupt_handle());
    output::eprintln(concat!(
        "agencysh ",
        env!("CARGO_PKG_VERSION"),
        ": `help` for help, `exit` to exit"
    ));

    match run_in_terminal(options, args, session, target) {
        ReplEnding::Exit(code) => Ok(code),
        ReplEnding::Continue => Ok(ExitCode::OK),
    }
}

/// Runs the init file, and then the entries that the user types into a session.
fn run_in_terminal(
    options: &GlobalOptions,
    args: &ReplArgs,
    session: PromptSession,
    target: TargetSummary,
) -> ReplEnding {
    let Ok(mut repl) = TerminalRepl::new(options, args, session, target) else {
        options
            .reporter()
            .message("this terminal is not supported", Some("run a script: agencysh FILE"));
        return ReplEnding::Exit(ExitCode::FAILED);
    };

    if !args.no_init && repl.runner.run_init_file().is_break() {
        return ReplEnding::Exit(repl.runner.code);
    }
    repl.run_entries()
}

/// The REPL in a terminal, where it has a line editor, a history and a prompt.
struct TerminalRepl<'a> {
    options: &'a GlobalOptions,
    args: &'a ReplArgs,
    runner: EntryRunner<'a>,
    editor: LineEditor,
    history: ReplHistory,
    prompt: Prompt,
    /// The runner changes the session, and the editor reads it for completion.
    session: Rc<RefCell<PromptSession>>,
    /// Sends the requests that no entry has asked for: those for the prompt and for completion.
    background_probe: TargetProbe,
}

impl<'a> TerminalRepl<'a> {
    /// # Errors
    /// The line editor does not support the terminal.
    fn new(
        options: &'a GlobalOptions,
        args: &'a ReplArgs,
        session: PromptSession,
        target: TargetSummary,
    ) -> rustyline::Result<Self> {
        // In a simulation, requests take time. None may pass during a pause unless the user runs something.
        let probe = session.probe(target.exists);
        let background_probe = if session.host().is_paused() && probe.is_simulated() {
            probe.without_target()
        } else {
            probe.clone()
        };
        let session = Rc::new(RefCell::new(session));

        let no_entries = FileHistory::with_config(&editor_config(options)?);
        let mut editor = new_editor(options, &session, &background_probe, no_entries)?;
        let history_file = if args.no_history {
            None
        } else {
            in_home(".agencysh_history")
        };
        let history = ReplHistory::open(&mut editor, history_file);

        // The response can arrive while the init file runs, in time for the first prompt.
        let prompt = new_prompt(options, args, &target, &background_probe);
        prompt.request_status();

        Ok(Self {
            options,
            args,
            runner: EntryRunner::new(
                options,
                Rc::clone(&session),
                probe,
                target,
                interrupt::on_ctrl_c_in_repl,
            ),
            editor,
            history,
            prompt,
            session,
            background_probe,
        })
    }

    /// Reads and runs entries until the user leaves, or stdout can no longer be written.
    fn run_entries(&mut self) -> ReplEnding {
        let reporter = self.options.reporter();
        while output::failure().is_none() {
            match self.read_entry() {
                Ok(entry) => {
                    if self.run_entry(&entry).is_break() {
                        break;
                    }
                    if interrupt::ends_repl() {
                        return ReplEnding::Exit(ExitCode::INTERRUPTED);
                    }
                    if interrupt::is_pressed() {
                        self.discard_read_ahead();
                    } else if self.runner.has_failed() && !entry.trim().is_empty() {
                        self.discard_waiting_input();
                    }
                }
                // Ctrl-C discards the entry, and Ctrl-D leaves the REPL.
                Err(ReadlineError::Interrupted) => {}
                Err(ReadlineError::Eof) => break,
                Err(ReadlineError::Io(error)) if error.kind() == ErrorKind::InvalidData => {
                    interrupt::discard_terminal_input();
                    reporter.message("the input is not UTF-8 and is ignored", None);
                }
                Err(error) => {
                    reporter.message(&format!("cannot read from the terminal: {error}"), None);
                    return ReplEnding::Exit(ExitCode::FAILED);
                }
            }
        }

        if self.runner.has_continued {
            ReplEnding::Continue
        } else {
            ReplEnding::Exit(self.runner.code)
        }
    }

    /// Shows the prompt, and waits for the user to submit an entry.
    fn read_entry(&mut self) -> rustyline::Result<String> {
        self.prompt.request_status();
        self.prompt.has_left_target = self.runner.target_refusal.is_some();
        // The reader of a pipe, such as `tee`, needs a moment to show the output that precedes the prompt.
        if !std::io::stdout().is_terminal() {
            has_input_within(POLL_INTERVAL);
        }

        // A dumb terminal has already echoed a line that was typed ahead, so its output would follow a prompt directly.
        let prompt = if output::is_dumb_terminal() && has_typed_ahead() {
            Default::default()
        } else {
            let has_failed = self.runner.code != ExitCode::OK;
            let language = self.session.borrow().language.vocabulary().short_name;
            self.prompt.text(has_failed, self.runner.last_duration, language)
        };

        if let Some(helper) = self.editor.helper_mut() {
            helper.suggestion = self.runner.suggestion.take();
        }
        let entry = output::status::hidden(|| match self.editor.helper() {
            Some(helper) if output::is_dumb_terminal() => read_unedited(&prompt.0, helper),
            _ => self.editor.readline(&prompt),
        })?;
        Ok(pasted::without_prompts(&entry))
    }

    /// Discards all that has been pasted or typed ahead, since it may rely on the entry that has failed.
    fn discard_waiting_input(&mut self) {
        self.discard_read_ahead();

        // A paste may arrive in pieces.
        if !has_input_within(POLL_INTERVAL) {
            return;
        }
        while has_input_within(POLL_INTERVAL) && !interrupt::is_pressed() {
            interrupt::discard_terminal_input();
        }
        output::note("note: the lines that were pasted or typed ahead are discarded");
    }

    /// Discards the lines that the editor has read ahead, since they may rely on an entry that has not finished.
    fn discard_read_ahead(&mut self) {
        // The editor has no method for that. A new one has the options that have worked before.
        let history = std::mem::take(self.editor.history_mut());
        if let Ok(editor) = new_editor(self.options, &self.session, &self.background_probe, history) {
            self.editor = editor;
        }
    }

    /// Records an entry in the history and runs it. Returns `Break` if it leaves the REPL.
    fn run_entry(&mut self, entry: &str) -> ControlFlow<()> {
        self.history.add(&mut self.editor, entry);

        let former_probe = self.runner.probe.clone();
        self.runner.run(entry)?;

        // The entry may have been `:target URL`.
        if !self.runner.probe.is_same(&former_probe) {
            self.background_probe = self.runner.probe.clone();
            self.prompt = new_prompt(self.options, self.args, &self.runner.target, &self.background_probe);
            if let Some(helper) = self.editor.helper_mut() {
                helper.set_probe(self.background_probe.clone());
            }
        }
        ControlFlow::Continue(())
    }
}

fn new_prompt(options: &GlobalOptions, args: &ReplArgs, target: &TargetSummary, probe: &TargetProbe) -> Prompt {
    let template = args.prompt.clone();
    Prompt::new(template, target.clone(), probe.clone(), options.colors_stdout())
}

fn editor_config(options: &GlobalOptions) -> rustyline::Result<Config> {
    let color_mode = if options.colors_stdout() {
        ColorMode::Forced
    } else {
        ColorMode::Disabled
    };
    let behavior = if std::io::stdout().is_terminal() {
        Behavior::Stdio
    } else {
        Behavior::PreferTerm
    };
    let config = Config::builder()
        .behavior(behavior)
        .completion_type(CompletionType::List)
        .completion_show_all_if_ambiguous(true)
        .color_mode(color_mode)
        .max_history_size(history::MAX_ENTRIES)?
        .history_ignore_dups(true)?;
    Ok(config.build())
}

/// Creates the line editor, with completion and automatic indentation.
fn new_editor(
    options: &GlobalOptions,
    session: &Rc<RefCell<PromptSession>>,
    probe: &TargetProbe,
    history: FileHistory,
) -> rustyline::Result<LineEditor> {
    let mut editor = LineEditor::with_history(editor_config(options)?, history)?;

    let indentation = Indentation::default();
    for key in Indentation::keys() {
        editor.bind_sequence(key, EventHandler::Conditional(Box::new(indentation.clone())));
    }
    editor.set_helper(Some(LineHelper::new(Rc::clone(session), probe.clone(), indentation)));
    Ok(editor)
}

/// Reads an entry from a dumb terminal. The editor could do that too, but would not let Ctrl-C discard its lines.
fn read_unedited(prompt: &str, helper: &LineHelper) -> rustyline::Result<String> {
    output::write_prompt(prompt);

    let mut entry = String::new();
    loop {
        if std::io::stdin().read_line(&mut entry)? == 0 {
            return Err(ReadlineError::Eof);
        }
        interrupt::reset();
        let lines = entry.strip_suffix('\n').unwrap_or(&entry);
        if helper.is_complete(lines) {
            return Ok(lines.to_owned());
        }

        if !has_typed_ahead() {
            output::write_prompt("...> ");
        }
        while !has_input_within(POLL_INTERVAL) && !interrupt::is_pressed() {}
        if interrupt::is_pressed() {
            output::write_prompt("\n");
            return Err(ReadlineError::Interrupted);
        }
    }
}

/// Runs each statement on stdin as soon as it is complete, as arangosh does with a pipe.
///
/// An entry that fails makes the exit code a failure. It stops the later ones only if it is `:target`, or if no script
/// could have caught its error.
pub(crate) fn run_piped(
    options: &GlobalOptions,
    args: &ReplArgs,
    language: &'static dyn PromptLanguage,
) -> CommandResult {
    let target = options.connection.target_summary()?;
    let session = PromptSession::new(ReplSession::new(options.script_host()?), language);
    interrupt::on_ctrl_c(session.host().interrupt_handle());

    let probe = session.probe(target.exists);
    let session = Rc::new(RefCell::new(session));
    let mut runner = EntryRunner::new(options, Rc::clone(&session), probe, target, interrupt::on_ctrl_c);
    if !args.no_init && runner.run_init_file().is_break() {
        return Ok(runner.code);
    }
    if runner.has_aborted {
        output::note("note: the input is skipped, since the startup file was aborted; --no-init leaves that out");
        return Ok(ExitCode::FAILED);
    }

    // As in a file of JavaScript, invalid bytes are replaced.
    let mut input = TextReader::lossy(std::io::stdin());
    let mut exit_code = ExitCode::OK;
    while let Some(entry) = read_piped_entry(&mut input, &session)? {
        let next = runner.run(&entry);
        if interrupt::is_pressed() {
            return Ok(ExitCode::INTERRUPTED);
        }
        if runner.code != ExitCode::OK {
            exit_code = ExitCode::FAILED;
        }

        let is_move = ReplCommand::parse(&entry).is_some_and(|command| command.action == ReplAction::Target);
        match next {
            ControlFlow::Continue(()) if runner.code != ExitCode::OK && is_move => {
                output::note("note: the rest of the input is skipped, since it may be meant for another server");
                break;
            }
            ControlFlow::Continue(()) if runner.has_aborted => {
                output::note("note: the rest of the input is skipped, since it may rely on the aborted entry");
                break;
            }
            ControlFlow::Continue(()) => {}
            // The command `exit` only ends the input, so earlier failures count.
            ControlFlow::Break(()) if ReplCommand::parse(&entry).is_some_and(|command| command.is_exit()) => break,
            // Code that exits chooses the exit code.
            ControlFlow::Break(()) => return Ok(runner.code),
        }
    }
    Ok(exit_code)
}

/// Whether the lines that have been read from a pipe form an entry.
#[derive(PartialEq, Eq)]
enum Completeness {
    Complete,
    /// They end inside brackets or a string.
    Unclosed,
    /// Something else is missing, as after `1 +`.
    Unfinished,
}

impl Completeness {
    fn of(entry: &str, session: &PromptSession) -> Self {
        if session.language.has_open_end(entry) {
            Self::Unclosed
        } else if languages::is_incomplete(session, entry) {
            Self::Unfinished
        } else {
            Self::Complete
        }
    }
}

/// Reads lines until they form a complete entry, or stdin ends. Returns `None` if no line is left.
fn read_piped_entry(input: impl BufRead, session: &RefCell<PromptSession>) -> CommandResult<Option<String>> {
    // Reading from a pipe may block forever, and no script is running that Ctrl-C could interrupt.
    interrupt::exit_on_next();

    let mut entry = String::new();
    let mut completeness = Completeness::Unfinished;
    // One byte more shows whether the limit is exceeded.
    let mut input = std::io::Read::take(input, MAX_SCRIPT_BYTES + 1);
    while let Some(Ok(line)) = (&mut input).lines().next() {
        if input.limit() == 0 {
            let problem = format!("a statement is longer than {MAX_SCRIPT_BYTES} bytes");
            return Err(UsageError::option("stdin", problem));
        }
        entry.push_str(&line);
        entry.push('\n');

        // Parsing a long list or function again after each of its lines would take quadratic time. So two kinds of
        // lines are taken not to complete the entry: one that is valid by itself, and therefore closes no bracket, and
        // one that ends in a comma or an opening bracket outside of a comment.
        let stays_unclosed =
            completeness == Completeness::Unclosed && session.borrow().language.is_self_contained(&line);
        let is_continued = line.trim_end().ends_with([',', '(', '[', '{']) && !line.contains("//");
        if ReplCommand::parse(&entry).is_some_and(|command| command.code().is_none()) {
            break;
        }
        if stays_unclosed || is_continued {
            continue;
        }

        completeness = Completeness::of(&entry, &session.borrow());
        if completeness == Completeness::Complete {
            break;
        }
    }

    Ok(if entry.is_empty() { None } else { Some(entry) })
}

/// Returns whether the next line has been typed or pasted already.
fn has_typed_ahead() -> bool {
    has_input_within(Duration::ZERO)
}

fn has_input_within(timeout: Duration) -> bool {
    let timeout = PollTimeout::try_from(timeout).unwrap_or(PollTimeout::MAX);
    let stdin = std::io::stdin();
    let mut watched = [PollFd::new(stdin.as_fd(), PollFlags::POLLIN)];
    poll(&mut watched, timeout).is_ok_and(|ready| ready > 0)
}

/// Returns the path of a file in the home directory; `None` if `HOME` is not set.
fn in_home(name: &str) -> Option<PathBuf> {
    let home = std::env::var_os("HOME").filter(|home| !home.is_empty())?;
    Some(PathBuf::from(home).join(name))
}

#[cfg(test)]
mod tests {
    use agencysh_syntax::cursor;

    use super::*;

    proptest::proptest! {
        #[test]
        fn any_input_is_processed_without_a_panic(
            line in "([a-z_:.,;|#$\"'`{}()\\[\\]\\\\/*0-9 \n]|é|字|fs::|agency::current\\(\\)){0,40}",
        ) {
            let cursors: Vec<usize> =
                line.char_indices().map(|(at, _)| at).chain([line.len()]).collect();
            for cursor in cursors {
                let before = &line[..cursor];
                if let Some((_, start)) = cursor::context(before) {
                    assert!(before.is_char_boundary(start));
                }
                cursor::unfinished_call(before);
                cursor::map_argument(before);
                tokens::highlight(&line, tokens::bracket_pair(&line, cursor), &["fs"]);
                command::file_argument(before);
                command::help_argument(before);
            }
            let _ = ReplCommand::parse(&line);
            arguments::expected(&format!(":shards {line}"));
            pasted::without_prompts(&line);
            Rhai.split(&line);
            saved_code::with_printed_value(&saved_code::with_last_variable(&line).0, true);
            show::highlight_json(&line);
        }
    }
}
