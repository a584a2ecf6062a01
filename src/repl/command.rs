//! Commands of the REPL, such as `:load`. [`COMMANDS`] lists them, and `run_command` runs them.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use agencysh_client::truncated;
use agencysh_natives as natives;
use agencysh_runtime::nearest;
use rhai::Dynamic;

use super::failed_entries::Checkpoint;
use super::languages::{self, LANGUAGES};
use super::rhai_language::Rhai;
use super::runner::EntryRunner;
use super::transcript::SavedCommand;
use super::{arguments, in_home, saved_code};
use crate::console::display::is_opaque;
use crate::console::language::Vocabulary;
use crate::console::prompt_commands::CommandOutcome;
use crate::console::{ExitCode, keys, output};
use crate::parts::operator::command_context;
use crate::parts::operator::command_context::AgencyCommand;

const HELP: &str = "\
Enter code; its value is printed and stored as `_last`, in Rhai also as `_`. Unfinished code continues on the next line.
The prompt shows the language, and `:language` switches it. At the Rhai prompt, JavaScript is only translated.
  help NAME       reference of a function, namespace or arangosh name: help agency::cas, help fs, help SYS_DOWNLOAD
  help VALUE      the methods of a variable, or one of them: help leader, help leader.suspend
  help functions  all built-in functions
  :help           commands such as :doc, :load, :time, :vars
  exit            exits, like Ctrl-D; Ctrl-C interrupts running code, or clears the line
Tab completes names, methods, collections, servers, paths of the agency, and the arguments of commands.
";

/// The message that `:vars` prints at a pause instead of an empty list.
const NO_VARIABLES: &str = "\
No variables are known here. Those of a block are lost after a soft check, or if the failed statement has no call.
To see them, call breakpoint() before that line.
";

/// Maximum length of a value in `:vars`, in characters.
const MAX_VALUE_CHARS: usize = 60;

/// The operation that a REPL command selects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplAction {
    Clear,
    Continue,
    Doc,
    Exit,
    /// `help`
    Help,
    /// `:help`
    ListCommands,
    Language,
    Load,
    Page,
    Save,
    Target,
    Time,
    Type,
    Vars,
    /// Any other name with a colon: an agencysh command, or a typo.
    Other,
}

impl ReplAction {
    /// Returns `None` if the name is not a command, in which case the entry is code.
    fn of_name(name: &str) -> Option<Self> {
        match name {
            "clear" => Some(Self::Clear),
            "exit" | "quit" | "quit()" => Some(Self::Exit),
            "help" => Some(Self::Help),
            _ if name.starts_with(':') => Some(find_spec(name).map_or(Self::Other, |spec| spec.action)),
            _ => None,
        }
    }
}

/// A command of the REPL itself, as `:help` lists it.
struct CommandSpec {
    name: &'static str,
    action: ReplAction,
    /// The placeholder of the argument. It is in brackets if the argument is optional, and empty if there is none.
    argument: &'static str,
    description: &'static str,
}

const COMMANDS: &[CommandSpec] = &[
    CommandSpec {
        name: ":continue",
        action: ReplAction::Continue,
        argument: "",
        description: "resumes a script that is paused at a breakpoint or a failure",
    },
    CommandSpec {
        name: ":doc",
        action: ReplAction::Doc,
        argument: "[NAME]",
        description: "the reference of a function or namespace, as `agencysh doc` shows it",
    },
    CommandSpec {
        name: ":help",
        action: ReplAction::ListCommands,
        argument: "",
        description: "this list",
    },
    CommandSpec {
        name: ":language",
        action: ReplAction::Language,
        argument: "NAME",
        description: "switches the session to rhai or to javascript",
    },
    CommandSpec {
        name: ":load",
        action: ReplAction::Load,
        argument: "FILE",
        description: "runs a script as if it had been typed",
    },
    CommandSpec {
        name: ":page",
        action: ReplAction::Page,
        argument: "[CODE]",
        description: "shows the last value, or that of CODE, in $PAGER",
    },
    CommandSpec {
        name: ":save",
        action: ReplAction::Save,
        argument: "FILE",
        description: "saves the session as a new script",
    },
    CommandSpec {
        name: ":target",
        action: ReplAction::Target,
        argument: "[URL]",
        description: "endpoints and leader of the agency; with URL, connects to another one",
    },
    CommandSpec {
        name: ":time",
        action: ReplAction::Time,
        argument: "CODE",
        description: "runs CODE and shows how long it took",
    },
    CommandSpec {
        name: ":type",
        action: ReplAction::Type,
        argument: "CODE",
        description: "the type of the value of CODE",
    },
    CommandSpec {
        name: ":vars",
        action: ReplAction::Vars,
        argument: "",
        description: "the variables and their values",
    },
];

fn find_spec(name: &str) -> Option<&'static CommandSpec> {
    COMMANDS.iter().find(|spec| spec.name == name)
}

/// A command and its argument, which may be empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ReplCommand<'a> {
    pub(super) action: ReplAction,
    pub(super) name: &'a str,
    pub(super) argument: &'a str,
}

impl<'a> ReplCommand<'a> {
    /// Parses an entry; returns `None` for code.
    pub(super) fn parse(text: &'a str) -> Option<Self> {
        let text = text.trim();
        let (name, argument) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let argument = argument.trim();

        let action = ReplAction::of_name(name)?;
        // `exit (5)` is a call
        let is_code = matches!(action, ReplAction::Exit | ReplAction::Clear) && !argument.is_empty();
        if is_code {
            return None;
        }
        Some(Self { action, name, argument })
    }

    pub(super) fn is_exit(&self) -> bool {
        self.action == ReplAction::Exit
    }

    /// Returns whether its arguments are separated and quoted as in a shell.
    pub(super) fn has_words(&self) -> bool {
        self.action == ReplAction::Other
    }

    /// The code in the argument.
    pub(super) fn code(&self) -> Option<&'a str> {
        match self.action {
            ReplAction::Page | ReplAction::Time | ReplAction::Type => Some(self.argument),
            _ => None,
        }
    }

    /// Name of the required argument, if it is missing.
    pub(super) fn missing_argument(&self) -> Option<&'static str> {
        let argument = find_spec(self.name)?.argument;
        let is_required = !argument.is_empty() && !argument.starts_with('[');
        if is_required && self.argument.is_empty() {
            Some(argument)
        } else {
            None
        }
    }
}

/// The text of `help`.
fn introduction() -> String {
    let languages = LANGUAGES.map(|language| language.vocabulary().help);
    format!("{HELP}{}\n", languages.join("\n"))
}

/// The text of `:help`.
pub(super) fn help_text() -> String {
    let commands = program_commands();
    let own: String = COMMANDS
        .iter()
        .map(|spec| {
            let usage = format!("{} {}", spec.name, spec.argument);
            format!("  {usage:<15} {}\n", spec.description)
        })
        .collect();
    format!(
        "{own}Commands of the program; `:NAME --help` explains one:\n  {}\n",
        commands.join(" ")
    )
}

/// Names of the agencysh commands that work in the REPL, with the colon.
pub(super) fn program_commands() -> Vec<String> {
    let scripts = keys::names().map(str::to_owned);
    let mut names: Vec<String> = scripts
        .chain(AgencyCommand::names())
        .map(|name| format!(":{name}"))
        .collect();
    names.sort();
    names
}

fn names() -> Vec<String> {
    COMMANDS
        .iter()
        .map(|spec| spec.name.to_owned())
        .chain(program_commands())
        .collect()
}

/// The most similar command.
fn nearest_command(name: &str) -> Option<String> {
    let names = names();
    nearest(name, names.iter().map(String::as_str)).map(str::to_owned)
}

/// Returns the command that code such as `status`, `status()` or `ls Plan` would be with a colon.
pub(super) fn with_colon(code: &str) -> Option<String> {
    let mut words = code.trim().trim_end_matches(';').split_whitespace();
    let name = format!(":{}", words.next()?.split('(').next()?);

    // In `size + 1`, a variable is meant. But in `ls /`, the slash is a path.
    let is_operand = words
        .next()
        .is_some_and(|next| next != "/" && !next.contains(char::is_alphanumeric));
    if is_operand || !names().contains(&name) {
        return None;
    }
    Some(name)
}

/// Returns the code for a command of other database shells, such as `show collections` or `use shop`.
pub(super) fn equivalent_code(entry: &str, vocabulary: &Vocabulary) -> Option<String> {
    let (verb, argument) = entry.trim().trim_end_matches(';').split_once(' ')?;
    let name = argument.trim_matches([' ', '"', '\'', '`']);

    // Two names in a row are code in neither language, but `use -1` may be.
    let is_name = name
        .chars()
        .all(|letter| letter.is_alphanumeric() || matches!(letter, '_' | '-'));
    if !is_name || name.is_empty() || name.starts_with('-') {
        return None;
    }

    let (function, argument) = match (verb.to_lowercase().as_str(), name.to_lowercase().as_str()) {
        ("show", "collections" | "tables") => (vocabulary.list_collections, String::new()),
        ("show", "databases" | "dbs") => (vocabulary.list_databases, String::new()),
        ("use", _) => (vocabulary.use_database, format!("{name:?}")),
        _ => return None,
    };
    Some(format!("{function}({argument})"))
}

/// The commands that start with a prefix.
pub(super) fn matching(prefix: &str) -> Vec<String> {
    names().into_iter().filter(|name| name.starts_with(prefix)).collect()
}

/// The unfinished file name after `:load` and `:save`.
pub(super) fn file_argument(before: &str) -> Option<&str> {
    argument(before, &[ReplAction::Load, ReplAction::Save])
}

/// The unfinished name after `help` and `:doc`.
pub(super) fn help_argument(before: &str) -> Option<&str> {
    let of_call = before
        .strip_prefix("help(")
        .map(|rest| rest.trim_start_matches(['"', '\'']));
    of_call.or_else(|| argument(before, &[ReplAction::Help, ReplAction::Doc, ReplAction::ListCommands]))
}

/// Returns the argument typed so far, if the text `before` the cursor is a command with one of these actions.
fn argument<'a>(before: &'a str, actions: &[ReplAction]) -> Option<&'a str> {
    let (name, rest) = before.trim_start().split_once(' ')?;
    if !actions.contains(&ReplAction::of_name(name)?) {
        return None;
    }
    Some(rest.trim_start())
}

/// Expands a leading `~/` and removes the backslashes that completion puts before spaces.
pub(super) fn expand_path(text: &str) -> PathBuf {
    let path = text.replace("\\ ", " ");
    path.strip_prefix("~/").and_then(in_home).unwrap_or_else(|| path.into())
}

impl EntryRunner<'_> {
    pub(super) fn run_command(&mut self, command: ReplCommand<'_>) -> ControlFlow<()> {
        // `exit` keeps the exit code of the previous entry
        if !command.is_exit() {
            self.code = ExitCode::OK;
        }
        if let Some(argument) = command.missing_argument() {
            self.fail(&format!("missing argument: {} {argument}", command.name), None);
            return ControlFlow::Continue(());
        }

        match (command.action, command.argument) {
            (ReplAction::Continue, "") => return self.resume_script(),
            (ReplAction::Exit, _) => return ControlFlow::Break(()),
            (ReplAction::Language, name) => self.switch_language(name),
            (ReplAction::Load, file) => return self.load(&expand_path(file)),
            (ReplAction::Page, "") => self.show_paged(),
            (ReplAction::Page, code) => return self.run_code(code, |runner, _| runner.show_paged()),
            (ReplAction::Time, code) => return self.run_timed(code),
            (ReplAction::Type, code) => return self.run_code(code, |runner, value| runner.show_type(value)),
            (ReplAction::Clear, _) => output::write(output::CLEAR_SCREEN),
            (ReplAction::Doc, name) => self.show_reference(Some(name), ":doc"),
            (ReplAction::ListCommands, "") => output::write(&help_text()),
            (ReplAction::Help, "") => output::write(&introduction()),
            (ReplAction::Help | ReplAction::ListCommands, "functions") => self.show_reference(None, ""),
            (ReplAction::Help | ReplAction::ListCommands, name) => self.show_help(name),
            (ReplAction::Save, file) => self.save(file),
            (ReplAction::Target, "") => {
                self.show_target();
                // The note about a reconnect is repeated.
                self.target_refusal = None;
            }
            (ReplAction::Target, url) => self.switch_target(url),
            (ReplAction::Vars, "") => output::write(&self.variables()),
            (ReplAction::Vars | ReplAction::Continue, _) => {
                self.fail(&format!("{} takes no argument", command.name), None)
            }
            (ReplAction::Other, arguments) => self.run_other_command(command.name, arguments),
        }

        ControlFlow::Continue(())
    }

    /// Runs `:language`. It takes the variables along, and names those that do not arrive as they were in Rhai.
    fn switch_language(&mut self, word: &str) {
        let Some(language) = languages::named(word) else {
            let names = LANGUAGES.map(|language| language.vocabulary().name).join(" or ");
            return self.fail(&format!("unknown language '{word}'"), Some(&format!("choose {names}")));
        };
        let mut session = self.session.borrow_mut();
        if session.is_in(language) {
            return;
        }

        let mut variables = session.variables();
        variables.retain(|(name, value)| name != "_last" && !languages::is_predefined(&session, name, value));
        let former = std::mem::replace(&mut session.language, language);

        let mut converted = Vec::new();
        let mut dropped_names = Vec::new();
        for (name, value) in variables {
            let in_rhai = session.rhai_variable(&name);
            let code = language.assignment(&session, &name, &former.expression(&session, &name, &value));
            // The code fails for a name such as `match`, which Rhai reserves.
            if !rhai::is_valid_identifier(&name) || session.eval_aside(&code).is_err() {
                dropped_names.push(natives::escape_control_characters(&name).to_string());
                continue;
            }

            self.transcript.add_statements(&code);
            if let Some((before, after)) = in_rhai.zip(session.variable(&name))
                && before.type_name() != after.type_name()
                && session.objects().handle(&after).is_none()
            {
                let [before, after] = [&before, &after].map(|value| session.type_name(value));
                converted.push(format!("{name} from {before} to {after}"));
            }
        }

        if !converted.is_empty() {
            output::note(&format!("note: converted {}", converted.join(", ")));
        }
        if !dropped_names.is_empty() {
            let names = dropped_names.join(", ");
            output::note(&format!("note: not available in this language: {names}"));
        }
    }

    /// Runs `:continue`, which leaves the REPL of a paused script.
    fn resume_script(&mut self) -> ControlFlow<()> {
        if !self.session.borrow().host().is_paused() {
            self.fail(
                "no script is paused",
                Some("`run` and `test` pause at breakpoint(), and with --debug"),
            );
            return ControlFlow::Continue(());
        }
        self.has_continued = true;
        ControlFlow::Break(())
    }

    /// Runs `:time`.
    fn run_timed(&mut self, code: &str) -> ControlFlow<()> {
        let begin = Instant::now();
        self.run_code(code, |runner, value| {
            let took = begin.elapsed();
            runner.show(value);
            output::eprintln(&format!("took {}", format_duration(took)));
        })
    }

    fn show_type(&self, value: &Dynamic) {
        let session = self.session.borrow();
        output::write(&format!("{}\n", session.type_name(value)));
    }

    /// Runs `:load`.
    fn load(&mut self, file: &Path) -> ControlFlow<()> {
        let path = self.session.borrow().permitted_path(file);
        match path {
            Ok(path) => self.run_file(&path, Self::show),
            Err(error) => self.finish(Err(error), Self::show),
        }
    }

    /// The output of `:vars`: a line for each variable, with its type and its shortened value.
    fn variables(&self) -> String {
        let session = self.session.borrow();
        let mut lines = String::new();
        for (name, value) in session.variables() {
            if name == "_last" && value.is_unit() {
                continue;
            }
            let value = session.objects().handle(&value).unwrap_or(value);
            if is_opaque(&value) {
                lines.push_str(&format!("{name}: {}\n", session.type_name(&value)));
                continue;
            }
            let shown = truncated(&natives::compact(&value), MAX_VALUE_CHARS);
            lines.push_str(&format!("{name}: {} = {shown}\n", session.type_name(&value)));
        }

        if lines.is_empty() && session.host().is_paused() {
            return NO_VARIABLES.to_owned();
        }
        lines
    }

    /// Runs an agencysh command, or reports that there is none with this name.
    fn run_other_command(&mut self, name: &str, arguments: &str) {
        if program_commands().iter().any(|known| known == name) {
            self.code = self.run_program_command(&name[1..], arguments);
            return;
        }

        let hint = match nearest_command(name) {
            Some(near) => format!("did you mean `{near}`?"),
            None => "`:help` lists all commands".to_owned(),
        };
        self.fail(&format!("unknown REPL command '{name}'"), Some(&hint));
    }

    /// Runs an agencysh command. `arguments` are separated and quoted as in a shell.
    ///
    /// The output of a command that only reports is collected, so that it can be paged. Others print as they go.
    fn run_program_command(&mut self, name: &str, arguments: &str) -> ExitCode {
        let Some(words) = shlex::split(arguments) else {
            self.reporter.message("a quote is not closed", None);
            return ExitCode::USAGE;
        };

        let before = Checkpoint::of(self.session.borrow().host());
        let is_report = arguments::is_report(name, &words);
        let outcome = if is_report {
            let (outcome, held) = output::hold(|| self.run_words(name, words.clone()));
            if !self.page_if_long(&held.text) {
                output::write(&held.text);
            }
            held.notes.iter().for_each(|note| output::eprintln(note));
            outcome
        } else {
            self.run_words(name, words.clone())
        };

        // `:can-restart` is meant to guard what follows it.
        self.has_only_findings = is_report && outcome.code == ExitCode::FINDINGS && name != "can-restart";

        // Each language has a variable of its own for the last value.
        let mut session = self.session.borrow_mut();
        let hand_over = if session.is_in(&Rhai) || outcome.value.is_unit() {
            None
        } else {
            Some(session.language.assignment(&session, "_last", "_last"))
        };
        session.set_last_value(&outcome.value);
        if let Some(code) = &hand_over
            && let Err(error) = session.eval_aside(code)
        {
            self.reporter.host_error(&error);
        }

        let is_trial = |word: &String| ["-h", "--help", "-n", "--dry-run"].contains(&word.as_str());
        let command = SavedCommand {
            text: format!(":{name} {arguments}"),
            code: saved_code::of_command(name, &words),
            only_reads: is_report || words.iter().any(is_trial) || arguments::only_follows(name, &words),
            // Only the commands for keys send their requests through the host of the session.
            may_have_effects: keys::source(name).is_none() || !before.is_current(session.host()),
            hand_over,
        };
        self.transcript.add_command(command, &outcome);
        outcome.code
    }

    fn run_words(&self, name: &str, words: Vec<String>) -> CommandOutcome {
        if keys::source(name).is_some() {
            return keys::run_words(self.options, &mut self.session.borrow_mut(), name, words);
        }
        let words = [vec![name.to_owned()], words].concat();
        command_context::run_words(self.options, self.session.borrow().host(), words)
    }
}

fn format_duration(duration: Duration) -> String {
    let seconds = duration.as_secs_f64();
    if seconds < 1e-3 {
        format!("{:.1} µs", seconds * 1e6)
    } else if seconds < 1.0 {
        format!("{:.2} ms", seconds * 1e3)
    } else {
        format!("{seconds:.3} s")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_distinguished_from_code() {
        for (text, command, missing) in [
            ("exit", Some(("exit", "")), None),
            ("exit(5)", None, None),
            ("exit 5", None, None),
            ("help http::get", Some(("help", "http::get")), None),
            (":time  1 + 1", Some((":time", "1 + 1")), None),
            (":time", Some((":time", "")), Some("CODE")),
            (":page", Some((":page", "")), None),
            (":get a b", Some((":get", "a b")), None),
            (":tmie 1", Some((":tmie", "1")), None),
            ("let x = 1", None, None),
        ] {
            let parsed = ReplCommand::parse(text);
            assert_eq!(parsed.map(|parsed| (parsed.name, parsed.argument)), command, "{text}");
            assert_eq!(parsed.and_then(|parsed| parsed.missing_argument()), missing, "{text}");
        }
    }

    #[test]
    fn a_misspelt_command_gets_a_suggestion() {
        assert_eq!(nearest_command(":tmie").as_deref(), Some(":time"));
        assert_eq!(nearest_command(":staus").as_deref(), Some(":status"));
        assert_eq!(nearest_command(":something"), None);
    }

    #[test]
    fn durations_have_the_unit_that_fits() {
        let shown = [1_500, 2_500_000, 3_000_000_000].map(|n| format_duration(Duration::from_nanos(n)));
        assert_eq!(shown, ["1.5 µs", "2.50 ms", "3.000 s"]);
    }
}
