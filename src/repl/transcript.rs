//! Records a session, and turns it into a script for `:save`.
//!
//! The script has the functions, followed by a *step* for each entry. A step prints the value that the prompt has
//! shown. At an entry that no script can repeat, it throws instead of going astray.

use std::path::{Path, PathBuf};

use agencysh_client::truncated;
use agencysh_logging::secrets::{MASK, is_secret_name, mask, mask_json, mask_source};
use agencysh_natives::{escape_control_characters, to_json};
use agencysh_os::atomic_file;
use agencysh_runtime::script::engine::LAST_VALUE_VARIABLE;
use agencysh_runtime::script::strip_bom_and_shebang;
use agencysh_syntax::tokens::string_literal;
use rhai::Dynamic;

use super::command::expand_path;
use super::rhai_entries;
use super::rhai_language::Rhai;
use super::runner::EntryRunner;
use super::saved_code;
use super::saved_functions::{Definition, SavedFunctions, take_functions};
use crate::console::ExitCode;
use crate::console::language::{PromptLanguage, SavedEntry};
use crate::console::output::{self, option_hints};
use crate::console::prompt_commands::CommandOutcome;
use crate::host::ScriptOutcome;
use crate::parts::commands::TRANSLATED_LANGUAGE;

/// The length at which a message cuts off an entry.
const MAX_LABEL_CHARS: usize = 60;

/// Why a failed entry stops the script: later ones may rely on what it has done.
const PARTLY_RUN: &str = "it has failed halfway";

/// A command of the program that has run at the prompt.
pub(super) struct SavedCommand {
    pub(super) text: String,
    /// Statements that do the same.
    pub(super) code: Option<String>,
    pub(super) only_reads: bool,
    /// Whether it may have changed something, even if it has failed.
    pub(super) may_have_effects: bool,
    /// The statement that has passed its value on to the language of the session.
    pub(super) hand_over: Option<String>,
}

#[derive(Default)]
struct Step {
    /// How messages name its entry.
    label: String,
    statements: String,
    /// The entry as it was typed, if it has been translated.
    source: Option<String>,
    /// Whether the last statement has a value.
    has_value: bool,
    is_value_used: bool,
    /// The statements that a use of its value has added.
    additions: String,
    /// Whether the script has only a comment for it.
    is_comment: bool,
    /// Whether the prompt has shown the rows or the state of its value.
    has_shown_state: bool,
    /// Set if it only gives the counter of replaced functions this value.
    replacements: Option<usize>,
}

/// Where `_last` comes from.
struct LastValue {
    step: usize,
    /// Set if the statements of that step do not yield it.
    constant: Option<Dynamic>,
    hand_over: Option<String>,
}

/// The entries of a session.
#[derive(Default)]
pub(super) struct Transcript {
    functions: SavedFunctions,
    steps: Vec<Step>,
    last_value: Option<LastValue>,
    /// The labels of the entries that have failed without an effect, and are left out.
    failed: Vec<String>,
    /// The labels of the entries that use a file by a relative path, each with the directory where that begins.
    importers: Vec<(String, PathBuf)>,
    /// The ways in which the script differs from the session.
    warnings: Vec<String>,
}

impl Transcript {
    /// Records code that has run, which may be the translation of a `source`.
    pub(super) fn add_entry(&mut self, code: &str, source: Option<&str>, outcome: &ScriptOutcome) {
        let label = label_of(source.unwrap_or(code));
        let statements = self.add_functions_of(code, &label);
        if !statements.is_empty() {
            self.functions.note_statements();
        }
        let (statements, uses_last) = saved_code::with_last_variable(&statements);
        if uses_last || source.is_some_and(|source| source.contains(LAST_VALUE_VARIABLE)) {
            self.use_last_value(source.is_some());
        }
        if rhai_entries::may_return(&statements) {
            self.push_stop(label.clone(), "its `return` would end the whole script");
        }

        let has_value = !outcome.value.is_unit();
        if has_value {
            self.set_last_value(None, None);
        }
        self.steps.push(Step {
            label,
            statements,
            source: source.map(str::to_owned),
            has_value,
            ..Step::default()
        });
    }

    /// Records code that has failed. Its functions remain, and the script stops there if it `may_have_effects`.
    pub(super) fn add_failed_entry(&mut self, code: &str, source: Option<&str>, may_have_effects: bool) {
        let label = label_of(source.unwrap_or(code));
        self.add_functions_of(code, &label);
        if !may_have_effects {
            return self.failed.push(label);
        }

        let problem = self.push_stop(label, PARTLY_RUN);
        if let (Some(_), Some(step)) = (source, self.steps.last_mut()) {
            step.source = Some(TRANSLATED_LANGUAGE.throw_statement(&problem));
        }
    }

    /// Records the functions of some code, and returns its statements.
    fn add_functions_of(&mut self, code: &str, label: &str) -> String {
        let (functions, statements) = take_functions(&strip_bom_and_shebang(code.to_owned()));
        self.add_functions(functions, label);
        statements
    }

    /// Notes that the prompt has shown more of the value of the last entry than `print` does.
    pub(super) fn note_shown_state(&mut self) {
        if let Some(step) = self.steps.last_mut() {
            step.has_shown_state = true;
        }
    }

    /// Notes whether an entry, which may be the text of a `file`, may use any of the files around it.
    pub(super) fn note_modules(&mut self, code: &str, file: Option<&Path>) {
        let paths = saved_code::module_paths(code);
        if paths.is_empty() && file.is_none() {
            return;
        }

        let directory = directory_of(file.unwrap_or(Path::new("")));
        let is_there = |path: &str| {
            let mut names = ["", ".rhai", ".js", ".json"]
                .map(|extension| format!("{path}{extension}"))
                .into_iter();
            Path::new(path).is_relative() && names.any(|name| directory.join(name).exists())
        };
        if let Some(file) = file
            && code.contains("__filename")
        {
            let label = label_of(&format!(":load {}", file.display()));
            self.warnings
                .push(format!("{label} uses __filename, which becomes the name of the script"));
        }

        let names_itself = file.is_some() && code.contains("__dirname");
        if names_itself || paths.into_iter().any(|path| path.is_none_or(is_there)) {
            let entry = file.map_or(code.to_owned(), |file| format!(":load {}", file.display()));
            self.importers.push((label_of(&entry), directory));
        }
    }

    /// Notes that the session has picked up an edit of a module.
    pub(super) fn note_reload(&mut self, module: &str) {
        let warning = format!("{module} has been reloaded, but all entries of the script get its latest version");
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }

    /// Records statements that the REPL has run on its own.
    pub(super) fn add_statements(&mut self, code: &str) {
        self.steps.push(Step {
            label: label_of(code),
            statements: format!("{code}\n"),
            ..Step::default()
        });
    }

    pub(super) fn add_command(&mut self, command: SavedCommand, outcome: &CommandOutcome) {
        let has_value = !outcome.value.is_unit();
        let code = if outcome.code == ExitCode::OK {
            command.code
        } else {
            None
        };
        let label = label_of(&command.text);
        if code.is_none() && !command.only_reads {
            match outcome.code {
                ExitCode::OK => drop(self.push_stop(label.clone(), "scripts cannot run this command")),
                ExitCode::USAGE => {}
                _ if command.may_have_effects => drop(self.push_stop(label.clone(), PARTLY_RUN)),
                _ => self.failed.push(label.clone()),
            }
        }
        if code.is_none() && !has_value {
            return;
        }

        let yields_value = has_value && command.only_reads && code.is_some();
        if has_value {
            let constant = if yields_value {
                None
            } else {
                Some(outcome.value.clone())
            };
            self.set_last_value(constant, command.hand_over);
        }
        let comment = format!("// {}\n", one_line(&command.text));
        self.steps.push(Step {
            label,
            is_comment: code.is_none(),
            statements: code.unwrap_or(comment),
            has_value: yields_value,
            ..Step::default()
        });
    }

    /// Records a command that has switched the target.
    pub(super) fn add_target(&mut self, command: &str) {
        let label = label_of(command);
        if self.steps.is_empty() {
            self.warnings = vec![format!("{label} is not saved, so run the script with that --endpoint")];
        } else {
            self.push_stop(label, "a script has only one target");
        }
    }

    /// Adds a step that throws, and returns its message.
    fn push_stop(&mut self, label: String, reason: &str) -> String {
        let problem = format!("{label} cannot be saved: {reason}");
        self.warnings.push(format!("{problem}, so the script throws"));
        self.steps.push(Step {
            label,
            statements: Rhai.throw_statement(&problem),
            ..Step::default()
        });
        problem
    }

    /// A definition applies to the whole script, and so to the steps before it.
    fn prepend_stop(&mut self, label: &str, reason: &str) {
        self.push_stop(label.to_owned(), reason);
        self.steps.rotate_right(1);
        self.last_value.iter_mut().for_each(|last| last.step += 1);
    }

    /// Notes that the next step provides `_last`.
    fn set_last_value(&mut self, constant: Option<Dynamic>, hand_over: Option<String>) {
        self.last_value = Some(LastValue {
            step: self.steps.len(),
            constant,
            hand_over,
        });
    }

    /// Makes the step that provides `_last` store it.
    fn use_last_value(&mut self, is_translated: bool) {
        let Some(last) = self.last_value.take() else {
            if !is_translated && !self.steps.iter().any(|step| step.is_value_used) {
                self.add_statements(&format!("let {LAST_VALUE_VARIABLE} = ();"));
            }
            return;
        };

        let step = &mut self.steps[last.step];
        step.is_value_used = true;
        step.is_comment = false;
        if let Some(value) = last.constant {
            let json = to_json(&value).unwrap_or_default();
            let mut masked = json.clone();
            mask_json("", &mut masked, MASK);

            let label = &step.label;
            if masked != json || step.statements.split_whitespace().any(is_secret_name) {
                let problem = format!("the value of {label} cannot be saved: it has a secret");
                step.additions = format!("let {LAST_VALUE_VARIABLE} = ();\nthrow {};\n", string_literal(&problem));
                self.warnings.push(format!("{problem}, so the script throws"));
            } else {
                step.additions = format!("let {LAST_VALUE_VARIABLE} = {};\n", saved_code::literal(&json));
                self.warnings.push(format!(
                    "{label} is saved as the value that it had in this session, without its report"
                ));
            }
        }
        step.additions.extend(last.hand_over.map(|code| code + "\n"));
    }

    fn add_functions(&mut self, definitions: Vec<Definition>, label: &str) {
        if self.functions.hides_callee(&definitions, self.statements()) {
            self.prepend_stop(label, "it hides a function that has been called");
        }
        if let Some(count) = self.functions.add(definitions) {
            self.steps.push(Step {
                label: label.to_owned(),
                replacements: Some(count),
                ..Step::default()
            });
        }
    }

    fn statements(&self) -> impl Iterator<Item = &str> + Clone {
        self.steps.iter().map(|step| step.statements.as_str())
    }

    /// Returns the parts of the script in Rhai, each with the label of its entry.
    fn parts(&self) -> Vec<(&str, String)> {
        let counter = self.functions.counter(self.statements());
        let mut parts = self.functions.declarations(&counter);
        for step in &self.steps {
            let statements = match step.replacements {
                Some(count) => format!("{counter}.set({count});\n"),
                None if step.has_value => saved_code::with_printed_value(&step.statements, step.is_value_used),
                None => step.statements.clone(),
            };
            parts.push((&step.label, statements + step.additions.as_str()));
        }
        parts
    }

    fn labels_of(&self, is_wanted: impl Fn(&Step) -> bool) -> Vec<String> {
        let wanted = self.steps.iter().filter(|step| is_wanted(step));
        wanted.map(|step| step.label.clone()).collect()
    }

    /// The label of the entry that has a line of the script in Rhai.
    fn label_at(&self, line: usize) -> Option<&str> {
        let parts = self.parts().into_iter();
        let mut lines = parts.flat_map(|(label, code)| vec![label; code.lines().count()]);
        lines.nth(line.checked_sub(1)?)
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
        let transcript = &self.transcript;
        let steps = &transcript.steps;

        let translated = steps.iter().filter_map(|step| {
            Some(SavedEntry {
                label: step.label.clone(),
                source: step.source.clone()?,
                has_value: step.has_value,
                is_value_used: step.is_value_used,
            })
        });
        let translated: Vec<SavedEntry> = translated.collect();
        let is_other = |step: &&Step| step.source.is_none() && (!step.is_comment || translated.is_empty());
        let other = steps.iter().find(is_other).map(|step| step.label.as_str());
        let script = TRANSLATED_LANGUAGE.script(session.host(), path, &translated, other)?;
        let is_as_run = script.is_none();
        let script = script.unwrap_or_else(|| transcript.parts().into_iter().map(|(_, code)| code).collect());
        atomic_file::create(path, &script, atomic_file::OWNER_ONLY)?;

        let count = steps.iter().filter(|step| step.replacements.is_none()).count();
        output::eprintln(&format!("saved {count} entries to '{}'", path.display()));
        if is_as_run && let Some(error) = session.parse_error_of_script(&script) {
            let label = error.position().line().and_then(|line| transcript.label_at(line));
            let entry = label.unwrap_or("an entry");
            output::note(&format!(
                "the script does not run, because of {entry}: {}",
                error.err_type()
            ));
        }
        transcript.warnings.iter().for_each(|warning| output::note(warning));
        let own_directory = directory_of(path);
        for (label, directory) in transcript.importers.iter().filter(|(_, other)| *other != own_directory) {
            let directory = directory.display();
            output::note(&format!(
                "{label} uses files in '{directory}', so the script has to be in that directory"
            ));
        }
        note_entries(
            "scripts cannot run these commands, so the script lacks their reports:",
            &transcript.labels_of(|step| step.is_comment),
        );
        note_entries(
            "the script uses `print` for these handles, which does not look up their rows or their state:",
            &transcript.labels_of(|step| step.has_shown_state),
        );
        note_entries("these entries have failed, and are left out:", &transcript.failed);
        if session.host().is_paused() {
            output::note("the variables, functions and imports of the paused script are not saved");
        }
        if mask_source(&script) != script {
            output::note("the script contains a secret; read it before you share it");
        }
        Ok(())
    }
}

/// Returns the directory of a file in a form that can be compared; for an empty path, the working directory.
fn directory_of(file: &Path) -> PathBuf {
    let directory = Path::new(".").join(file.parent().unwrap_or(file));
    directory.canonicalize().unwrap_or(directory)
}

/// Lists entries below a heading, if there are any.
fn note_entries(heading: &str, labels: &[String]) {
    if !labels.is_empty() {
        output::note(heading);
    }
    labels.iter().for_each(|label| output::note(&format!("  {label}")));
}

/// Returns how messages name an entry.
fn label_of(entry: &str) -> String {
    format!("`{}`", truncated(&one_line(&mask_source(entry)), MAX_LABEL_CHARS))
}

fn one_line(text: &str) -> String {
    escape_control_characters(&mask(text).split_whitespace().collect::<Vec<_>>().join(" "))
}
