//! Records a session, and turns it into a script for `:save`.
//!
//! The script has the functions, followed by a *step* for each entry. A step prints the value that the prompt has
//! shown. A session may define a function again, but a script may not, so the earlier steps get a copy of the earlier
//! definition under another name. At an *obstacle*, which no script can repeat, it throws instead of going astray.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;

use agencysh_client::truncated;
use agencysh_logging::secrets::{MASK, is_secret_name, mask, mask_json, mask_source};
use agencysh_natives::{escape_control_characters, to_json};
use agencysh_os::atomic_file;
use agencysh_runtime::script::engine::LAST_VALUE_VARIABLE;
use rhai::Dynamic;

use super::command::expand_path;
use super::rhai_entries;
use super::runner::EntryRunner;
use super::saved_code::{self, SavedFunction};
use crate::console::ExitCode;
use crate::console::language::SavedEntry;
use crate::console::output::{self, option_hints};
use crate::console::prompt_commands::CommandOutcome;
use crate::host::RunResult;
use crate::parts::commands::TRANSLATED_LANGUAGE;

/// The length at which a message cuts off an entry.
const MAX_LABEL_CHARS: usize = 60;

/// A command of the program that has run at the prompt.
pub(super) struct SavedCommand {
    pub(super) text: String,
    /// Statements that do the same.
    pub(super) code: Option<String>,
    pub(super) only_reads: bool,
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
    functions: Vec<SavedFunction>,
    steps: Vec<Step>,
    last_value: Option<LastValue>,
    /// The number of times that functions have been replaced.
    replacements: usize,
    /// The labels of the entries that have failed while they ran.
    failed: Vec<String>,
    /// The ways in which the script differs from the session.
    warnings: Vec<String>,
}

impl Transcript {
    /// Records code that has run, which may be the translation of a `source`. Its functions remain even if it failed.
    pub(super) fn add_entry(&mut self, code: &str, source: Option<&str>, result: &RunResult) {
        let label = label_of(source.unwrap_or(code));
        // `#!` is valid only in the first line of a script.
        let code = code
            .strip_prefix("#!")
            .map_or(code.to_owned(), |rest| format!("//#!{rest}"));
        let (functions, statements) = saved_code::take_functions(&code);
        self.add_functions(functions, &label);
        let Ok(outcome) = result else {
            return self.failed.push(label);
        };

        let (statements, uses_last) = saved_code::with_last_variable(&statements);
        if uses_last || source.is_some_and(|source| source.contains(LAST_VALUE_VARIABLE)) {
            self.use_last_value(source.is_some());
        }
        if rhai_entries::may_return(&statements) {
            self.push_obstacle(label.clone(), "its `return` would end the whole script");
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
        let code = command.code.filter(|_| outcome.code == ExitCode::OK);
        let label = label_of(&command.text);
        if code.is_none() && !command.only_reads {
            match outcome.code {
                ExitCode::OK => self.push_obstacle(label.clone(), "scripts cannot run this command"),
                ExitCode::USAGE => {}
                _ => self.failed.push(label.clone()),
            }
        }
        if code.is_none() && !has_value {
            return;
        }

        let yields_value = has_value && command.only_reads && code.is_some();
        if has_value {
            self.set_last_value((!yields_value).then(|| outcome.value.clone()), command.hand_over);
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
            self.push_obstacle(label, "a script has only one target");
        }
    }

    fn push_obstacle(&mut self, label: String, reason: &str) {
        let problem = format!("{label} cannot be saved: {reason}");
        self.warnings.push(format!("{problem}, so the script throws"));
        self.steps.push(Step {
            label,
            statements: format!("throw {};\n", saved_code::quoted(&problem)),
            ..Step::default()
        });
    }

    /// A definition applies to the whole script, and so to the steps before it.
    fn prepend_obstacle(&mut self, label: &str, reason: &str) {
        self.push_obstacle(label.to_owned(), reason);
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
                step.additions = format!(
                    "let {LAST_VALUE_VARIABLE} = ();\nthrow {};\n",
                    saved_code::quoted(&problem)
                );
                self.warnings.push(format!("{problem}, so the script throws"));
            } else {
                step.additions = format!("let {LAST_VALUE_VARIABLE} = {};\n", saved_code::literal(&json));
                self.warnings
                    .push(format!("{label} is saved as the value that it had in this session"));
            }
        }
        step.additions.extend(last.hand_over.map(|code| code + "\n"));
    }

    fn add_functions(&mut self, functions: Vec<SavedFunction>, label: &str) {
        let is_new = |new: &&SavedFunction| self.functions.iter().all(|old| old.name != new.name);
        let new_names: BTreeSet<String> = functions.iter().filter(is_new).map(|new| new.name.clone()).collect();
        if !new_names.is_empty()
            && self
                .steps
                .iter()
                .any(|step| saved_code::calls(&step.statements, &new_names))
        {
            self.prepend_obstacle(label, "it hides a function that has been called");
        }

        let is_replaced = |old: &&SavedFunction| {
            let mut new = functions.iter();
            new.any(|new| new.signature == old.signature && new.text != old.text)
        };
        let replaced = self.functions.iter().filter(is_replaced);
        self.keep_definitions(replaced.map(|old| old.name.clone()).collect(), label);

        for function in functions {
            self.functions.retain(|old| old.signature != function.signature);
            self.functions.push(function);
        }
    }

    /// Gives the steps so far their own copies of the functions that are about to be replaced, and of their callers.
    fn keep_definitions(&mut self, mut names: BTreeSet<String>, label: &str) {
        if names.is_empty() {
            return;
        }
        while let Some(caller) = self
            .functions
            .iter()
            .find(|function| !names.contains(&function.name) && saved_code::calls(&function.text, &names))
        {
            names.insert(caller.name.clone());
        }

        let codes = self.steps.iter().map(|step| &step.statements);
        let mut codes = codes.chain(self.functions.iter().map(|function| &function.text));
        if codes.any(|code| saved_code::keeps_function(code, &names)) {
            self.prepend_obstacle(label, "it replaces a function that has been passed on");
        }
        if !self
            .steps
            .iter()
            .any(|step| saved_code::calls(&step.statements, &names))
        {
            return;
        }

        self.replacements += 1;
        let new_name = |name: String| (name.clone(), format!("{name}_v{}", self.replacements));
        let new_names: HashMap<String, String> = names.into_iter().map(new_name).collect();
        let renamed = |code: &str| saved_code::with_renamed_functions(code, &new_names);
        for step in &mut self.steps {
            step.statements = renamed(&step.statements);
        }
        let copies = self.functions.iter().filter(|old| new_names.contains_key(&old.name));
        let copies: Vec<_> = copies
            .flat_map(|old| saved_code::take_functions(&renamed(&old.text)).0)
            .collect();
        self.functions.extend(copies);
    }

    /// Returns the parts of the script in Rhai, each with the label of its entry.
    fn parts(&self) -> impl Iterator<Item = (&str, String)> {
        let functions = self
            .functions
            .iter()
            .map(|function| (&*function.name, function.text.clone()));
        functions.chain(self.steps.iter().map(|step| {
            let statements = if step.has_value {
                saved_code::with_printed_value(&step.statements, step.is_value_used)
            } else {
                step.statements.clone()
            };
            (&*step.label, statements + step.additions.as_str())
        }))
    }

    /// The label of the entry that has a line of the script in Rhai.
    fn label_at(&self, line: usize) -> Option<&str> {
        let mut lines = self.parts().flat_map(|(label, code)| vec![label; code.lines().count()]);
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
                source: step.source.clone()?,
                has_value: step.has_value,
                is_value_used: step.is_value_used,
            })
        });
        let translated: Vec<SavedEntry> = translated.collect();
        let is_other = |step: &Step| step.source.is_none() && (!step.is_comment || translated.is_empty());
        let script = TRANSLATED_LANGUAGE.script(session.host(), path, &translated, steps.iter().any(is_other))?;
        let is_as_run = script.is_none();
        let script = script.unwrap_or_else(|| transcript.parts().map(|(_, code)| code).collect());
        atomic_file::create(path, &script, atomic_file::OWNER_ONLY)?;

        output::eprintln(&format!("saved {} entries to '{}'", steps.len(), path.display()));
        if is_as_run && let Some(error) = session.parse_error_of_script(&script) {
            let label = error.position().line().and_then(|line| transcript.label_at(line));
            let entry = label.unwrap_or("an entry");
            output::note(&format!(
                "the script does not run, because of {entry}: {}",
                error.err_type()
            ));
        }
        transcript.warnings.iter().for_each(|warning| output::note(warning));
        if steps.iter().any(|step| step.is_comment) {
            output::note("the script does not repeat the reports of commands such as `:status`");
        }
        if !transcript.failed.is_empty() {
            output::note("entries that failed are not saved, so the script lacks any effects that they had:");
            transcript
                .failed
                .iter()
                .for_each(|label| output::note(&format!("  {label}")));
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

/// Returns how messages name an entry.
fn label_of(entry: &str) -> String {
    format!("`{}`", truncated(&one_line(&mask_source(entry)), MAX_LABEL_CHARS))
}

fn one_line(text: &str) -> String {
    escape_control_characters(&mask(text).split_whitespace().collect::<Vec<_>>().join(" "))
}
