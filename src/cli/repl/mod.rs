//! The interactive REPL.
//!
//! * `runner`: runs entries; `command`: commands such as `:load`; `language`: detects an entry's language
//! * `show`: the text for a value; `pager`: long output
//! * `helper`: callbacks of the line editor
//! * `completion`: candidates and hints in code; `arguments`: candidates after a command; `lookup`: names that the
//!   cluster has
//! * `tokens`: highlights the input line; `indentation`: indents continuation lines
//! * `pause`: opens the REPL at a breakpoint or a failure
//! * `prompt`, `history`; `transcript`: the script of `:save`
//!
//! An *entry* is what the user submits at once: a command, or code of one or more lines. `read_entries` is the loop for
//! a terminal, and `run_piped` the one for a pipe.

mod arguments;
mod command;
mod completion;
mod helper;
mod history;
mod indentation;
mod language;
mod lookup;
mod pager;
mod pasted;
pub(crate) mod pause;
mod prompt;
mod runner;
pub(crate) mod show;
mod tokens;
mod transcript;
mod value_help;

use std::cell::RefCell;
use std::io::{BufRead, ErrorKind};
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::rc::Rc;

use agencysh_syntax::cursor;
use clap::Args;
use helper::LineHelper;
use history::ReplHistory;
use indentation::Indentation;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use pasted::without_prompts;
use prompt::Prompt;
use runner::EntryRunner;
use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{ColorMode, CompletionType, Config, Editor, EventHandler};

use super::{CommandResult, ExitCode, GlobalOptions, interrupt, output};
use crate::cli::args::connection::TargetSummary;
use crate::host::{ReplSession, TargetProbe};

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
    /// `:continue`, in a paused run.
    Continue,
}

/// Runs the REPL with a host of its own.
pub(crate) fn run(options: &GlobalOptions, args: &ReplArgs) -> CommandResult {
    let target = options.connection.target_summary()?;
    let mut session = ReplSession::new(crate::cli::args::options::build(options.announcing_builder()?)?);
    session.uses_javascript = options.profile.is_arangosh();
    interrupt::on_ctrl_c_in_repl(session.host().interrupt_handle());
    output::eprintln(concat!(
        "agencysh ",
        env!("CARGO_PKG_VERSION"),
        ": `help` for help, `exit` to exit"
    ));

    Ok(match read_entries(options, args, session, target) {
        ReplEnding::Exit(code) => code,
        ReplEnding::Continue => ExitCode::OK,
    })
}

/// Runs each statement of JavaScript on stdin as soon as it is complete. Fails in the end if any of them has failed.
pub(crate) fn run_piped(options: &GlobalOptions, args: &ReplArgs) -> CommandResult {
    let target = options.connection.target_summary()?;
    let mut session = ReplSession::new(options.script_host()?);
    session.uses_javascript = true;
    interrupt::on_ctrl_c(session.host().interrupt_handle());

    let probe = session.probe(target.exists);
    let session = Rc::new(RefCell::new(session));
    let mut runner = EntryRunner::new(options, Rc::clone(&session), probe, target);
    if !args.no_init && runner.run_init_file().is_break() {
        return Ok(runner.code);
    }

    let mut has_failed = false;
    let next_entry = || read_piped_entry(&session.borrow());
    while let Some(entry) = next_entry() {
        let is_exit = runner.run(&entry).is_break();
        if interrupt::is_pressed() {
            return Ok(ExitCode::INTERRUPTED);
        }
        // Code that exits chooses the exit code. The command `exit` only ends the input, so earlier failures count.
        if is_exit && !command::ReplCommand::parse(&entry).is_some_and(|command| command.is_exit()) {
            return Ok(runner.code);
        }
        has_failed |= runner.code != ExitCode::OK;
        if is_exit {
            break;
        }
    }

    Ok(if has_failed { ExitCode::FAILED } else { ExitCode::OK })
}

/// Reads lines until they form a complete entry, or stdin ends.
fn read_piped_entry(session: &ReplSession) -> Option<String> {
    // Reading from a pipe may block forever.
    interrupt::exit_on_next();
    let mut entry = String::new();
    // Whether the entry ends inside brackets or a template. A line that is valid by itself is taken not to close them.
    let mut is_open = false;
    for line in std::io::stdin().lock().split(b'\n').map_while(Result::ok) {
        let line = String::from_utf8_lossy(&line);
        entry.extend([&line, "\n"]);

        // Parsing a long list or function again after each of its lines would take quadratic time.
        let stays_open = is_open && agencysh_port::is_valid(&line);
        let is_continued = line.trim_end().ends_with([',', '(', '[', '{']) && !line.contains("//");
        if stays_open || is_continued {
            continue;
        }

        is_open = session.uses_javascript && agencysh_port::has_open_end(&entry);
        if !is_open && !language::is_incomplete(session, &entry) {
            break;
        }
    }
    if entry.is_empty() { None } else { Some(entry) }
}

/// Reads and runs entries until the user leaves.
fn read_entries(options: &GlobalOptions, args: &ReplArgs, session: ReplSession, target: TargetSummary) -> ReplEnding {
    // Requests for the prompt or for completion would let the time of a paused simulation pass.
    let entry_probe = session.probe(target.exists);
    let probe = if session.host().is_paused() && entry_probe.is_simulated() {
        entry_probe.without_target()
    } else {
        entry_probe.clone()
    };
    let session = Rc::new(RefCell::new(session));

    let color = options.colors_stdout();
    let Ok(mut editor) = new_editor(&session, &probe, color) else {
        options
            .reporter()
            .message("this terminal is not supported", Some("run a script: agencysh FILE"));
        return ReplEnding::Exit(ExitCode::FAILED);
    };

    let history_file = if args.no_history {
        None
    } else {
        in_home(".agencysh_history")
    };
    let history = ReplHistory::open(&mut editor, history_file);

    let new_prompt = |target| Prompt::new(args.prompt.clone(), target, probe.clone(), color);
    let prompt = new_prompt(target.clone());
    prompt.request_status();

    let mut runner = EntryRunner::new(options, Rc::clone(&session), entry_probe, target);
    if !args.no_init && runner.run_init_file().is_break() {
        return ReplEnding::Exit(runner.code);
    }

    let terminal = Terminal {
        editor,
        history,
        prompt,
    };
    terminal.run(options, runner, &session, new_prompt)
}

/// The parts of the REPL that only an interactive session has.
struct Terminal {
    editor: Editor<LineHelper, FileHistory>,
    history: ReplHistory,
    prompt: Prompt,
}

impl Terminal {
    /// Passes each entry to `runner` until the user leaves. `new_prompt` is called when the target has changed.
    fn run(
        mut self,
        options: &GlobalOptions,
        mut runner: EntryRunner<'_>,
        session: &RefCell<ReplSession>,
        new_prompt: impl Fn(TargetSummary) -> Prompt,
    ) -> ReplEnding {
        let reporter = options.reporter();
        while output::failure().is_none() {
            match self.read_entry(&runner, session) {
                Ok(entry) => {
                    let entry = without_prompts(&entry);
                    self.history.add(&mut self.editor, &entry);
                    let endpoint = runner.target.endpoint.clone();
                    if runner.run(&entry).is_break() {
                        break;
                    }
                    if runner.target.endpoint != endpoint {
                        self.prompt = new_prompt(runner.target.clone());
                    }
                }
                Err(ReadlineError::Interrupted) => {}
                Err(ReadlineError::Eof) => break,
                Err(ReadlineError::Io(error)) if error.kind() == ErrorKind::InvalidData => {
                    reporter.message("the input is not UTF-8 and is ignored", None);
                }
                Err(error) => {
                    reporter.message(&format!("cannot read from the terminal: {error}"), None);
                    return ReplEnding::Exit(ExitCode::FAILED);
                }
            }
        }

        if runner.has_continued {
            ReplEnding::Continue
        } else {
            ReplEnding::Exit(runner.code)
        }
    }

    /// Shows the prompt, and waits for the user to submit an entry.
    fn read_entry(&mut self, runner: &EntryRunner<'_>, session: &RefCell<ReplSession>) -> rustyline::Result<String> {
        self.prompt.request_status();
        // On a dumb terminal, the output would follow the prompt directly.
        let text = if output::is_dumb_terminal() && has_typed_ahead() {
            Default::default()
        } else {
            let has_failed = runner.code != ExitCode::OK;
            self.prompt
                .text(has_failed, runner.last_duration, session.borrow().uses_javascript)
        };
        self.editor.readline(&text)
    }
}

/// Creates the line editor, with completion and automatic indentation.
fn new_editor(
    session: &Rc<RefCell<ReplSession>>,
    probe: &TargetProbe,
    color: bool,
) -> rustyline::Result<Editor<LineHelper, FileHistory>> {
    let mut editor = Editor::<LineHelper, FileHistory>::with_config(config(color))?;
    let indentation = Indentation::default();
    for key in Indentation::keys() {
        editor.bind_sequence(key, EventHandler::Conditional(Box::new(indentation.clone())));
    }
    editor.set_helper(Some(LineHelper::new(Rc::clone(session), probe.clone(), indentation)));
    Ok(editor)
}

/// Returns whether the next line has been typed or pasted already.
fn has_typed_ahead() -> bool {
    let stdin = std::io::stdin();
    let mut stdin = [PollFd::new(stdin.as_fd(), PollFlags::POLLIN)];
    poll(&mut stdin, PollTimeout::ZERO).is_ok_and(|ready| ready > 0)
}

fn config(color: bool) -> Config {
    Config::builder()
        .completion_type(CompletionType::List)
        .completion_show_all_if_ambiguous(true)
        .color_mode(if color { ColorMode::Forced } else { ColorMode::Disabled })
        .max_history_size(history::MAX_ENTRIES)
        .and_then(|builder| builder.history_ignore_dups(true))
        .map_or_else(|_| Config::default(), rustyline::config::Builder::build)
}

/// Path of a file in the home directory.
fn in_home(name: &str) -> Option<PathBuf> {
    let home = std::env::var_os("HOME").filter(|home| !home.is_empty())?;
    Some(PathBuf::from(home).join(name))
}

#[cfg(test)]
mod tests {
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
            let _ = command::ReplCommand::parse(&line);
            arguments::expected(&format!(":shards {line}"));
            without_prompts(&line);
            show::highlight_json(&line);
        }
    }
}
