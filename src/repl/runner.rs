//! Runs entries: code and REPL commands.
//!
//! Code runs only in the language of the session. `run_code` splits pasted text into entries, `run_javascript` wraps
//! JavaScript in a call, `run_entry` evaluates the Rhai, and `finish` reports the result. They pass along a callback
//! `show`, with which commands such as `:time` and `:type` choose what to print for the value.

use std::cell::{Cell, RefCell};
use std::ops::ControlFlow;
use std::path::Path;
use std::rc::Rc;
use std::time::{Duration, Instant};

use agencysh_client::{AgencyClient, ClientError, truncated};
use agencysh_logging::secrets::{mask_endpoint, mask_source};
use agencysh_natives as natives;
use agencysh_os::atomic_file;
use agencysh_runtime::script::paths::is_javascript;
use rhai::Dynamic;

use super::command::{self, ReplAction, ReplCommand, expand_path};
use super::language::{self, EntryLanguage};
use super::prompt::{self, REQUEST_TIMEOUT};
use super::show::{self, ShownValue, is_opaque};
use super::transcript::{Saved, Transcript};
use super::{arguments, completion, has_typed_ahead, pager, tokens, value_help};
use crate::console::args::connection::TargetSummary;
use crate::console::command_runner;
use crate::console::keys;
use crate::console::output::{self, option_hints};
use crate::console::run;
use crate::console::{ExitCode, GlobalOptions, Reporter, UsageError, interrupt};
use crate::host::{HostError, ReplSession, RunResult, Target, TargetProbe};
use crate::parts::doc;
use crate::parts::javascript;
use crate::parts::javascript::TranslatedEntry;
use crate::parts::operator::command_context;

const HELP: &str = "\
Enter code; its value is printed and stored as `_last`, in Rhai also as `_`. Unfinished code continues on the next line.
The prompt shows the language, and `:language` switches it. At the Rhai prompt, JavaScript is only translated.
  help NAME       reference of a function, namespace or arangosh name: help agency::cas, help fs, help SYS_DOWNLOAD
  help VALUE      the methods of a variable, or one of them: help leader, help leader.suspend
  help functions  all built-in functions
  :help           commands such as :doc, :load, :time, :vars
  exit            exits, like Ctrl-D; Ctrl-C interrupts running code, or clears the line
Tab completes names, methods, collections, servers, paths of the agency, and the arguments of commands.
Rhai has the names of a script: agency::get(\"Plan/Version\"), cluster::servers(), db::collections()
JavaScript has arangosh's `db`, `arango` and `agencyMgr`: db._collections(), agencyMgr.getAt(\"Plan/Version\")
";

/// The message that `:vars` prints at a pause instead of an empty list.
const NO_VARIABLES: &str = "\
No variables are known here. Those of a block are lost after a soft check, or if the failed statement has no call.
To see them, call breakpoint() before that line.
";

/// Precedes each line when the Rhai translation of JavaScript is shown.
pub(super) const TRANSLATION_PROMPT: &str = "rhai> ";

/// Maximum length of a value in `:vars`, in characters.
const MAX_VALUE_CHARS: usize = 60;

/// Runs entries in a session and prints the results. Its functions return `Break` when the REPL exits.
pub(super) struct EntryRunner<'o> {
    options: &'o GlobalOptions,
    session: Rc<RefCell<ReplSession>>,
    reporter: Reporter,
    probe: TargetProbe,
    pub(super) target: TargetSummary,
    /// Why the target is refused, while `arango` is connected to another cluster.
    pub(super) target_refusal: Option<String>,
    /// Whether the session has moved to another cluster.
    has_moved: Cell<bool>,
    /// Set while pasted entries are waiting to run. A pager would block them.
    has_more_entries: bool,
    /// The Rhai for JavaScript that has just been refused, which the next prompt suggests.
    pub(super) suggestion: Option<String>,
    transcript: Transcript,
    /// Set by `:continue`.
    pub(super) has_continued: bool,
    /// Exit code of the last entry.
    pub(super) code: ExitCode,
    /// Duration of the last entry.
    pub(super) last_duration: Duration,
}

impl<'o> EntryRunner<'o> {
    pub(super) fn new(
        options: &'o GlobalOptions,
        session: Rc<RefCell<ReplSession>>,
        probe: TargetProbe,
        target: TargetSummary,
    ) -> Self {
        Self {
            options,
            session,
            reporter: options.reporter(),
            probe,
            target,
            target_refusal: None,
            has_moved: Cell::new(false),
            has_more_entries: false,
            suggestion: None,
            transcript: Transcript::default(),
            has_continued: false,
            code: ExitCode::OK,
            last_duration: Duration::ZERO,
        }
    }

    /// Runs `~/.agencyshrc`; an error in it does not affect the exit code.
    pub(super) fn run_init_file(&mut self) -> ControlFlow<()> {
        let Some(file) = &super::in_home(self.options.profile.init_file()).filter(|file| file.exists()) else {
            return ControlFlow::Continue(());
        };

        let next = self.run_file(file, |_, _| {});
        if next.is_continue() {
            self.code = ExitCode::OK;
            self.note_left_target();
        }
        next
    }

    /// Runs code or a command.
    pub(super) fn run(&mut self, text: &str) -> ControlFlow<()> {
        // Ctrl-C at the prompt arrives as a signal if the terminal is not in raw mode.
        interrupt::reset();
        interrupt::set_deadline(self.options.deadline);

        if text.trim().is_empty() {
            return ControlFlow::Continue(());
        }

        let shadowed = self.session.borrow().shadowed_constants().len();
        let selection = self.session.borrow().selection_number();
        let begin = Instant::now();
        let next = self.dispatch(text);
        self.last_duration = begin.elapsed();
        run::note_unsupported(self.options, self.session.borrow().host());
        if next.is_continue() {
            let former_refusal = self.target_refusal.clone();
            self.note_left_target();

            // An entry that has visited another server and returned may have bound its handles.
            let moves = self.session.borrow().selection_number() - selection;
            if moves > 1 && self.target_refusal == former_refusal && output::is_interactive() {
                self.note_left_behind();
            }

            // `let` seems to replace a constant that has stayed behind, but functions keep using it.
            if self.has_moved.get() && self.session.borrow().shadowed_constants().len() > shadowed {
                self.note_left_behind();
            }
        }
        next
    }

    /// Tells the user at once if a reconnect has led to another cluster. A pipe has no prompt that would mislead.
    fn note_left_target(&mut self) {
        if !output::is_interactive() {
            return;
        }

        let refusal = self.session.borrow().refusal_of_target();
        if refusal == self.target_refusal {
            return;
        }

        if let Some(text) = &refusal
            && self.target.name.as_ref().or(self.target.endpoint.as_ref()).is_some()
        {
            output::note(&format!("note: {text}"));
        }
        self.target_refusal = refusal;
        self.note_left_behind();
    }

    /// Names the variables and modules that have not followed to another cluster.
    fn note_left_behind(&self) {
        self.has_moved.set(true);
        let left_behind = self.session.borrow().leave_behind(self.target_refusal.is_some());
        for (text, names) in [
            ("these variables still use the former cluster", left_behind.variables),
            (
                "these modules used the former cluster, and need a new `import` or `require`",
                left_behind.modules,
            ),
        ] {
            if !names.is_empty() {
                let names = natives::escape_control_characters(&names.join(", "));
                output::note(&format!("note: {text}: {names}"));
            }
        }
    }

    /// Runs an entry as a command or as code. A command of another debugger or shell only gets a suggestion.
    fn dispatch(&mut self, text: &str) -> ControlFlow<()> {
        if self.is_meant_to_continue(text) {
            return self.reject_with_suggestion(text, ":continue");
        }
        let help = completion::topic_of_help_call(&self.session.borrow(), text).map(|topic| format!("help {topic}"));
        if let Some(command) = ReplCommand::parse(help.as_deref().unwrap_or(text)) {
            return self.run_command(command);
        }
        let is_javascript = self.session.borrow().uses_javascript;
        if let Some(code) = command::equivalent_code(text, is_javascript) {
            return self.reject_with_suggestion(text, &code);
        }
        self.run_code(text, Self::show)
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

    fn run_command(&mut self, command: ReplCommand<'_>) -> ControlFlow<()> {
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
            (ReplAction::Language, name @ ("rhai" | "javascript" | "js")) => self.switch_language(name != "rhai"),
            (ReplAction::Language, name) => {
                self.fail(&format!("unknown language '{name}'"), Some("choose rhai or javascript"))
            }
            (ReplAction::Load, file) => return self.load(&expand_path(file)),
            (ReplAction::Page, "") => self.show_paged(),
            (ReplAction::Page, code) => return self.run_code(code, |runner, _| runner.show_paged()),
            (ReplAction::Time, code) => return self.run_timed(code),
            (ReplAction::Type, code) => return self.run_code(code, |runner, value| runner.show_type(value)),
            (ReplAction::Clear, _) => output::write(output::CLEAR_SCREEN),
            (ReplAction::Doc, name) => self.show_reference(Some(name), ":doc"),
            (ReplAction::ListCommands, "") => output::write(&command::help_text()),
            (ReplAction::Help, "") => output::write(HELP),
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
    fn switch_language(&mut self, to_javascript: bool) {
        let mut session = self.session.borrow_mut();
        if session.uses_javascript == to_javascript {
            return;
        }

        let mut variables = session.variables();
        variables.retain(|(name, value)| name != "_last" && !language::is_agency_manager(name, value));
        session.uses_javascript = to_javascript;

        let mut converted = Vec::new();
        let mut left_behind = Vec::new();
        for (name, value) in variables {
            let in_rhai = session.rhai_variable(&name);
            let mut global = format!("js::property(js::globals(), \"{name}\")");
            if crate::parts::CATALOGUE.objects().handle(&value).is_some() {
                global = format!("js::plain({global})");
            }
            let assignment = format!("{name} = {global};");
            let code = if to_javascript {
                format!("js::set_member(js::globals(), \"{name}\", js::to_javascript({name}));")
            } else if session.is_constant(&name) {
                format!("const {assignment}")
            } else if in_rhai.is_none() {
                format!("let {assignment}")
            } else {
                // Unlike a declaration, this also reaches the closures that have captured the variable.
                assignment
            };
            // The code fails for a name such as `match`, which Rhai reserves.
            if !rhai::is_valid_identifier(&name) || session.eval_aside(&code).is_err() {
                left_behind.push(natives::escape_control_characters(&name).to_string());
                continue;
            }

            self.transcript.add_code(&code, true);
            if let Some((before, after)) = in_rhai.zip(session.variable(&name))
                && before.type_name() != after.type_name()
                && crate::parts::CATALOGUE.objects().handle(&after).is_none()
            {
                let [before, after] = [&before, &after].map(|value| session.type_name(value));
                converted.push(format!("{name} from {before} to {after}"));
            }
        }

        if !converted.is_empty() {
            output::note(&format!("note: converted {}", converted.join(", ")));
        }
        if !left_behind.is_empty() {
            let names = left_behind.join(", ");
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

    /// Runs `:target URL`.
    fn switch_target(&mut self, url: &str) {
        if self.session.borrow().host().is_paused() {
            self.fail(
                "the target of a paused script cannot be changed",
                Some("use agency::connect"),
            );
            return;
        }
        if url.starts_with('-') || expand_path(url).is_file() {
            self.fail(
                "`:target` needs a URL, and takes no file or option",
                Some("for a topology file, start another session with --topology"),
            );
            return;
        }
        match self.connect(url) {
            Ok(()) => {
                self.transcript.add_command(&format!(":target {}", mask_endpoint(url)));
                self.show_target();
                self.target_refusal = None;
                self.note_left_behind();
            }
            Err(error) => self.fail(&error.to_string(), None),
        }
    }

    /// Runs `:save`.
    fn save(&mut self, file: &str) {
        let path = self.session.borrow().permitted_path(&expand_path(file));
        let path = path.map_err(|error| std::io::Error::other(option_hints::append(error.kind(), error.message())));
        if let Err(error) = path.and_then(|path| self.write_transcript(&path)) {
            self.fail(&format!("cannot write '{file}': {error}"), None);
        }
    }

    /// Writes the entries so far as a script, and notes what it lacks. Fails if the file exists.
    fn write_transcript(&self, path: &Path) -> std::io::Result<()> {
        let javascript = self.transcript.javascript();
        let translated = if is_javascript(path) {
            let problem = "the entries do not form one program in JavaScript; save them under a name with .rhai";
            Some(javascript.ok_or_else(|| std::io::Error::other(problem))?)
        } else {
            javascript.and_then(|text| self.session.borrow().host().ported(&text))
        };
        if translated.is_none() && self.transcript.has_javascript() {
            output::note("the entries cannot be ported as one program, so each stays JavaScript in js::execute_script");
        }
        let script = translated.unwrap_or_else(|| self.transcript.script());
        atomic_file::create(path, &script, atomic_file::OWNER_ONLY)?;

        let count = self.transcript.entry_count;
        output::eprintln(&format!("saved {count} entries to '{}'", path.display()));
        for warning in &self.transcript.warnings {
            output::note(warning);
        }
        if self.session.borrow().host().is_paused() {
            output::note("the variables, functions and imports of the paused script are not saved");
        }
        if mask_source(&script) != script {
            output::note("the script contains a secret; read it before you share it");
        }
        Ok(())
    }

    /// Runs `:load`.
    fn load(&mut self, file: &Path) -> ControlFlow<()> {
        let path = self.session.borrow().permitted_path(file);
        match path {
            Ok(path) => self.run_file(&path, Self::show),
            Err(error) => self.finish(Err(error), Self::show),
        }
    }

    /// Runs a file in the language that its extension names. One such as `.arangosh.rc` has that of the session.
    fn run_file(&mut self, file: &Path, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
        if !self.reload_changed_modules() {
            return ControlFlow::Continue(());
        }

        let text = self.session.borrow().host().script_text(file);
        let text = match text {
            Ok(text) => text,
            Err(error) => return self.finish(Err(error), show),
        };

        let names_language = is_javascript(file) || file.extension().is_some_and(|extension| extension == "rhai");
        if !names_language {
            if self.session.borrow().uses_javascript {
                return self.run_javascript(&text, show);
            }
            if language::language_of(&self.session.borrow(), &text) == EntryLanguage::JavaScript {
                let message = format!("'{}' is JavaScript, and the session is in Rhai", file.display());
                self.fail(
                    &message,
                    Some("switch with `:language javascript`, and then `:load` it"),
                );
                return ControlFlow::Continue(());
            }
        }

        let mut session = self.session.borrow_mut();
        let compiles = session.parse_error(&text).is_none();
        let result = session.run_file(file, &text);
        drop(session);
        if result.is_ok() || compiles {
            self.transcript.add_code(&text, result.is_ok());
        }
        self.finish(result, show)
    }

    /// Runs an agencysh command, or reports that there is none with this name.
    fn run_other_command(&mut self, name: &str, arguments: &str) {
        if command::program_commands().iter().any(|known| known == name) {
            self.code = self.run_program_command(&name[1..], arguments);
            return;
        }

        let hint = match command::nearest_command(name) {
            Some(near) => format!("did you mean `{near}`?"),
            None => "`:help` lists all commands".to_owned(),
        };
        self.fail(&format!("unknown REPL command '{name}'"), Some(&hint));
    }

    fn fail(&mut self, message: &str, hint: Option<&str>) {
        self.reporter.message(message, hint);
        self.code = ExitCode::FAILED;
    }

    /// Runs code in the language of the session, and passes its value to `show`.
    fn run_code(&mut self, code: &str, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
        let is_rhai = !self.session.borrow().uses_javascript;
        if is_rhai && !self.accepts_as_rhai(code) {
            return ControlFlow::Continue(());
        }

        // arangosh shows the value of each pasted line. In Rhai, the end of a line does not end a statement, and
        // a `return` must skip the remaining lines.
        let entries = javascript::split_entries(code);
        let is_independent = |entry: &&str| entry.ends_with(';') && !entry.contains("return");
        if is_rhai && !entries.iter().rev().skip(1).all(is_independent) {
            return self.run_rhai(code, &show);
        }

        let mut entries = entries.into_iter().peekable();
        while let Some(entry) = entries.next()
            && !interrupt::is_pressed()
        {
            self.has_more_entries = entries.peek().is_some();
            if is_rhai {
                self.run_rhai(entry, &show)?;
            } else {
                self.run_javascript(entry, &show)?;
            }
            // The rest of a paste may rely on the line that has failed.
            if self.code != ExitCode::OK {
                break;
            }
        }
        self.has_more_entries = false;
        ControlFlow::Continue(())
    }

    /// Returns whether code can be meant as Rhai, and reports an error if not.
    fn accepts_as_rhai(&mut self, code: &str) -> bool {
        let language = language::language_of(&self.session.borrow(), code);
        match language {
            EntryLanguage::Rhai => return true,
            EntryLanguage::Mixed => {
                let hint = "write `#{}` or `#{ name: name }` for a map";
                self.fail("in Rhai, `{}` and `{name}` are blocks", Some(hint));
            }
            EntryLanguage::JavaScript => self.refuse_javascript(code),
        }
        false
    }

    /// Reports JavaScript at the Rhai prompt, and suggests its translation, or says why there is none.
    fn refuse_javascript(&mut self, code: &str) {
        const MESSAGE: &str = "this is JavaScript, and the session is in Rhai, so nothing has run";
        const SWITCH: &str = "switch with `:language javascript`";

        let translated = language::translate(&self.session.borrow(), code);
        match translated {
            Ok(entry) if language::would_run(&self.session.borrow(), &entry) => {
                let script = entry.script;
                self.fail(MESSAGE, Some(&format!("{SWITCH}, or enter this translation:")));
                self.show_translation(&script.text);
                self.note_copies(&script.text);
                self.suggestion = Some(script.text.trim().to_owned());
            }
            // After the switch, this name exists.
            Ok(entry) if entry.undeclared_names == ["agencyMgr"] => self.fail(MESSAGE, Some(SWITCH)),
            Ok(TranslatedEntry { script, .. }) => {
                self.fail(MESSAGE, Some(SWITCH));
                for finding in &script.findings {
                    self.reporter.script_error(finding);
                }
            }
            Err(error) => {
                self.fail(MESSAGE, Some(SWITCH));
                self.reporter.host_error(&error);
            }
        }
    }

    /// Warns that a translation may not change Rhai's arrays and maps as the JavaScript would change its own.
    fn note_copies(&self, translation: &str) {
        let tokens = tokens::tokenize(translation);
        let mentions = |name: &str| tokens.iter().any(|token| token.text(translation) == name);

        let mut names = Vec::new();
        for (name, value) in self.session.borrow().variables() {
            if (value.is_array() || value.is_map()) && mentions(&name) {
                names.push(name);
            }
        }
        if !names.is_empty() {
            let names = names.join(", ");
            output::note(&format!(
                "note: unlike in JavaScript, a function or another variable gets only a copy of: {names}"
            ));
        }
    }

    /// Runs an entry of a session in JavaScript.
    fn run_javascript(&mut self, code: &str, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
        // The translator reports a syntax error without the Rhai that wraps the entry.
        if !javascript::is_valid(code) {
            let translated = language::translate(&self.session.borrow(), code);
            if let Err(error) = translated {
                return self.finish(Err(error), show);
            }
        }

        // A file has no `agencyMgr`, so it is defined by an entry of its own, which `:save` includes.
        if code.contains("agencyMgr") && self.session.borrow().variable("agencyMgr").is_none() {
            let declaration = r#"js::set_member(js::globals(), "agencyMgr", js::globals().instanceManager.agencyMgr);"#;
            let result = self.session.borrow_mut().eval_aside(declaration);
            if result.is_err() {
                return self.finish(result, show);
            }
            let in_javascript = "globalThis.agencyMgr = instanceManager.agencyMgr;";
            self.transcript.add_javascript(in_javascript, declaration, true);
        }

        let name = self.session.borrow().next_input_name().replace("input", "JavaScript");
        self.run_entry(&javascript::global_entry(&name, code), Saved::JavaScript(code), show)
    }

    /// Prints the Rhai for an entry in JavaScript to stderr.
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

    fn run_rhai(&mut self, code: &str, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
        self.run_entry(code, Saved::Rhai(code), show)
    }

    /// Evaluates the Rhai `code`. `saved` is the form in which `:save` writes the entry. Code that compiles is recorded
    /// even if it fails, since its functions remain.
    fn run_entry(&mut self, code: &str, saved: Saved<'_>, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
        if !self.reload_changed_modules() {
            return ControlFlow::Continue(());
        }

        let compiles = self.session.borrow().parse_error(code).is_none();
        let mut result = self.session.borrow_mut().eval(code);
        if result.is_ok() || compiles {
            match saved {
                Saved::Rhai(text) => self.transcript.add_code(text, result.is_ok()),
                Saved::JavaScript(text) => self.transcript.add_javascript(text, code, result.is_ok()),
            }
        }

        if let Err(error) = &result
            && !output::is_interactive()
            && let Some(text) = self.options.profile.exception_text(error)
        {
            output::write(&format!("{text}\n"));
        }
        if let Err(error) = &mut result {
            suggest_missing_colon(error, code);
        }
        self.finish(result, show)
    }

    /// Reloads the modules that have been edited, and names them. Returns false if one has failed.
    fn reload_changed_modules(&mut self) -> bool {
        let reloaded = self.session.borrow().reload_changed_modules();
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
    fn finish(&mut self, result: RunResult, show: impl Fn(&mut Self, &Dynamic)) -> ControlFlow<()> {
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
                if error.is_interrupted() {
                    // The terminal has printed ^C in this line.
                    output::eprintln("");
                }
                self.reporter.host_error(&error);
            }
        }
        ControlFlow::Continue(())
    }

    /// Shows the value of the last entry: in the pager if it is long, and shortened if it cannot be paged.
    fn show(&mut self, value: &Dynamic) {
        if value.is_unit() {
            return;
        }
        // A program that reads the output expects all of it, in arangosh's layout.
        if !output::is_interactive() {
            let printed = self.session.borrow_mut().eval_aside("js::print_line(_last)");
            if let Err(error) = printed {
                self.reporter.host_error(&error);
            }
            return;
        }
        let Some(mut shown) = self.last_value() else { return };

        let paint = |text: &str| self.paint(shown.is_data, text);
        let is_paged = self.may_page() && pager::page_if_long(&shown.text, paint);
        if !is_paged && !shown.text.is_empty() {
            let (text, omitted) = pager::truncate(&shown.text);
            output::write(&format!("{}\n", paint(&text)));
            if let Some(omitted) = omitted {
                shown.notes.insert(0, format!("… {omitted}; `:page` shows all"));
            }
        }
        shown.notes.iter().for_each(|note| output::note(note));
    }

    /// Runs `:page`.
    fn show_paged(&mut self) {
        let Some(shown) = self.last_value() else { return };

        let text = self.paint(shown.is_data, &shown.text);
        if !pager::page(&text) {
            output::write(&format!("{text}\n"));
        }
        shown.notes.iter().for_each(|note| output::note(note));
    }

    /// Returns the text for the last value, or reports why there is none.
    fn last_value(&mut self) -> Option<ShownValue> {
        let shown = show::last_value(&mut self.session.borrow_mut());
        if let Err(error) = &shown {
            self.code = command_runner::report(&self.reporter, error);
        }
        shown.ok()
    }

    fn paint(&self, is_data: bool, text: &str) -> String {
        if is_data && self.options.colors_stdout() {
            show::highlight_json(text)
        } else {
            text.to_owned()
        }
    }

    /// Returns false if lines have been pasted or typed ahead, because a pager would read them as its own commands.
    fn may_page(&self) -> bool {
        !self.has_more_entries && !has_typed_ahead()
    }

    /// Shows long output in the pager. Returns false if the caller has to print it.
    fn page_if_long(&self, text: &str) -> bool {
        self.may_page() && pager::page_if_long(text.trim_end(), str::to_owned)
    }

    /// Runs `help` for a value, a method of a value, or a name in the reference.
    fn show_help(&mut self, topic: &str) {
        let text = value_help::text(&self.session.borrow(), topic);
        let Some(text) = text else {
            return self.show_reference(Some(topic), "help functions");
        };
        if !self.page_if_long(&text) {
            output::write(&text);
        }
    }

    /// Shows the reference of a name, or the list of all names. `list_command` is the command that shows that list.
    fn show_reference(&mut self, name: Option<&str>, list_command: &str) {
        let is_paged = doc::text(name).is_some_and(|text| self.page_if_long(&text));
        if !is_paged {
            self.code = doc::print(name, list_command);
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
            let value = crate::parts::CATALOGUE.objects().handle(&value).unwrap_or(value);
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

    /// Connects the session to the agents at an endpoint.
    fn connect(&mut self, url: &str) -> Result<(), UsageError> {
        let Target::Running { agency, .. } = self.options.connection.target_from_url(url)? else {
            return Err(UsageError::Needs("`:target`", "the endpoint of an agent"));
        };

        self.session.borrow().connect(*agency).map_err(UsageError::of)?;
        self.target = TargetSummary {
            endpoint: Some(mask_endpoint(url)),
            user: self.target.user.take(),
            exists: true,
            ..TargetSummary::default()
        };
        Ok(())
    }

    /// Runs an agencysh command. `arguments` are separated and quoted as in a shell.
    ///
    /// The output of a command that only reports is collected, so that it can be paged. Other commands print as they
    /// go, and are noted in the transcript, because later entries may depend on their effects.
    fn run_program_command(&mut self, name: &str, arguments: &str) -> ExitCode {
        let Some(words) = shlex::split(arguments) else {
            self.reporter.message("a quote is not closed", None);
            return ExitCode::USAGE;
        };

        if !arguments::is_report(name, &words) {
            let is_trial = words
                .iter()
                .any(|word| ["-h", "--help", "--dry-run"].contains(&word.as_str()));
            let code = self.run_words(name, words);
            if code == ExitCode::OK && !is_trial {
                self.transcript.add_command(&format!(":{name} {arguments}"));
            }
            return code;
        }

        let (code, held) = output::hold(|| self.run_words(name, words));
        if !self.page_if_long(&held.text) {
            output::write(&held.text);
        }
        held.notes.iter().for_each(|note| output::eprintln(note));
        code
    }

    fn run_words(&self, name: &str, words: Vec<String>) -> ExitCode {
        let session = self.session.borrow();
        if keys::source(name).is_some() {
            return keys::run_words(session.host(), &self.reporter, name, words);
        }
        command_context::run_words(self.options, session.host(), [vec![name.to_owned()], words].concat())
    }

    /// Prints endpoints, leader and term.
    fn show_target(&self) {
        let target = &self.target;
        let Some(name) = target.name.as_ref().or(target.endpoint.as_ref()) else {
            return output::write("no target\n");
        };

        let details = match self.probe.client(REQUEST_TIMEOUT) {
            None => "not started yet: the first use in a script starts it\n".to_owned(),
            Some(client) => agency_lines(&client, target),
        };
        output::write(&format!("target:    {name}\n{details}"));
    }
}

/// Adds a hint if `code` starts with an unknown name that would be a command with a colon, such as `status`.
fn suggest_missing_colon(failure: &mut HostError, code: &str) {
    let error = &mut failure.error;
    let is_unknown_name = ["script.unknown_variable", "script.unknown_function"].contains(&error.kind.as_str());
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

/// The lines of `:target` about a running agency.
fn agency_lines(client: &AgencyClient, target: &TargetSummary) -> String {
    let mut endpoints = client.endpoints();
    endpoints.sort();

    let status = match client.leader_and_term() {
        Err(ClientError::NotAnAgent { .. }) => "leader:    unknown (this endpoint is not an agent)\n".to_owned(),
        Err(error) => {
            let reason = natives::escape_control_characters(&natives::with_causes(&error));
            format!("no response: {reason}\n")
        }
        Ok((leader, term)) => {
            let leader = leader.map(|leader| prompt::leader_name(&leader, client, target));
            let leader = leader.as_deref().unwrap_or("none");
            let term = term.map_or_else(String::new, |term| term.to_string());
            format!("leader:    {leader}\nterm:      {term}\n")
        }
    };
    format!("endpoints: {}\n{status}", endpoints.join(" "))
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
    fn durations_have_the_unit_that_fits() {
        let shown = [1_500, 2_500_000, 3_000_000_000].map(|n| format_duration(Duration::from_nanos(n)));
        assert_eq!(shown, ["1.5 µs", "2.50 ms", "3.000 s"]);
    }
}
