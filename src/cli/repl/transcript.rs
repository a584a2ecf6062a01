//! Records a session, and turns it into a script for `:save`.
//!
//! The entries cannot simply be joined. A script has no `_`, defines each function only once, ends at a `return` or an
//! error, and imports files relative to itself.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};

use agencysh_logging::secrets::mask;
use agencysh_natives::escape_control_characters;
use agencysh_runtime::script::engine::LAST_VALUE_VARIABLE;
use agencysh_syntax::index::{Declaration, DeclarationKind, NameUse, ScriptIndex, Target};

use crate::host::{HostError, RunResult, stdlib};

const FAILURE_WARNING: &str = "statements that failed are not saved, so the script lacks any effects that they had";

/// A range of bytes, and the text that replaces it.
type Edit = (Range<usize>, String);

/// The part of an entry that has had an effect.
#[derive(Default)]
struct Entry {
    functions: Vec<String>,
    statements: String,
    /// Whether the entry has set `_`.
    has_value: bool,
    /// The file from which the entry was loaded.
    file: Option<PathBuf>,
}

/// The entries of a session.
#[derive(Default)]
pub(super) struct Transcript {
    entries: Vec<Entry>,
    /// The ways in which the script differs from the session.
    pub(super) warnings: Vec<String>,
}

impl Transcript {
    pub(super) fn entry_count(&self) -> usize {
        self.entries.len()
    }

    /// Records code that has run. If it failed, the session keeps its functions and the effects of the statements
    /// before the error, so these are recorded.
    pub(super) fn add_code(&mut self, code: &str, file: Option<&Path>, result: &RunResult) {
        // `#!` is valid only in the first line of a script.
        let code = code
            .strip_prefix("#!")
            .map_or_else(|| code.to_owned(), |rest| format!("//{rest}"));
        let index = ScriptIndex::new(code);
        let end = match result {
            Ok(_) => index.text.len(),
            Err(error) => start_of_failed_statement(&index, error),
        };
        if result.is_err() && !self.warnings.iter().any(|warning| warning == FAILURE_WARNING) {
            self.warnings.push(FAILURE_WARNING.to_owned());
        }

        let removals = index
            .functions()
            .map(|function| (extent(&index, function), String::new()));
        let statements = edited(&index.text[..end], removals);
        let entry = Entry {
            functions: index.functions().map(|function| definition(&index, function)).collect(),
            statements: with_named_last_value(statements.trim().trim_start_matches([';', ' ', '\n'])),
            has_value: result.as_ref().is_ok_and(|outcome| !outcome.value.is_unit()),
            file: file.map(Path::to_owned),
        };

        let index = ScriptIndex::new(entry.statements.clone());
        if has_return(&index, 0..end_of_declarations(&index)) {
            self.warnings
                .push("a `return` that ended only its entry would end the whole script".to_owned());
        }
        if !entry.functions.is_empty() || !entry.statements.is_empty() {
            self.entries.push(entry);
        }
    }

    /// Records a command on which later entries may depend.
    pub(super) fn add_command(&mut self, command: &str) {
        let command = escape_control_characters(&mask(command));
        self.warnings.push(format!(
            "scripts cannot run commands, so `{command}` is saved as a comment"
        ));
        self.entries.push(Entry {
            statements: format!("// {}", command.replace('\n', " ")),
            ..Entry::default()
        });
    }

    /// Returns the text of a script that will be stored at `path`.
    pub(super) fn script(&self, path: &Path) -> String {
        let mut script = String::new();
        if reads_last_value(&self.entries) {
            script = format!("let {LAST_VALUE_VARIABLE} = ();\n");
        }

        for (position, entry) in self.entries.iter().enumerate() {
            let relocated = |code: &str| with_imports_relocated(code, entry.file.as_deref(), path);
            for function in &entry.functions {
                script = with_function(script, &relocated(function));
            }
            let keeps_value = entry.has_value && reads_last_value(&self.entries[position + 1..]);
            script += &as_statements(relocated(&entry.statements), keeps_value);
        }
        with_distinct_aliases(without_broken_functions(script))
    }
}

/// Applies edits, except those that overlap an earlier one or exceed the text.
fn edited(text: &str, edits: impl Iterator<Item = Edit>) -> String {
    let mut edits: Vec<Edit> = edits.collect();
    edits.sort_by_key(|(range, _)| range.start);

    let (mut result, mut done) = (String::new(), 0);
    for (range, replacement) in edits {
        if range.start >= done && range.end <= text.len() {
            result.extend([&text[done..range.start], replacement.as_str()]);
            done = range.end;
        }
    }
    result + &text[done..]
}

fn start_of_failed_statement(index: &ScriptIndex, error: &HostError) -> usize {
    let outermost_call = error.trace().first().and_then(|frame| frame.location.as_ref());
    outermost_call.or(error.location()).map_or(0, |location| {
        let offset = index.offset_at(location.line, location.column.unwrap_or(1));
        index.statement_at(offset, true).start
    })
}

/// Replaces `_`, unless it is the default case of a `switch`.
fn with_named_last_value(code: &str) -> String {
    let index = ScriptIndex::new(code.to_owned());
    let uses = (0..index.code.len()).filter(|at| index.token(*at) == "_" && index.token(at + 1) != "=>");
    edited(
        code,
        uses.map(|at| (index.token_range(at), LAST_VALUE_VARIABLE.to_owned())),
    )
}

/// Returns whether these entries use the value that `_` has before the first of them.
fn reads_last_value(entries: &[Entry]) -> bool {
    let reads = |entry: &Entry| ScriptIndex::new(entry.statements.clone()).has_tokens(&[LAST_VALUE_VARIABLE]);
    entries
        .iter()
        .find(|entry| entry.has_value || reads(entry))
        .is_some_and(reads)
}

/// Returns code in a form after which more code can follow. `keeps_value` stores its value for later uses of `_`.
fn as_statements(code: String, keeps_value: bool) -> String {
    let index = ScriptIndex::new(code);
    let text = &index.text;
    let Some(last) = (0..index.code.len()).rfind(|at| index.token(*at) != ";") else {
        return text.lines().flat_map(|comment| [comment, "\n"]).collect();
    };

    // Declarations have to stay at the top level, so only the code after them can be enclosed.
    let first = end_of_declarations(&index);
    let end = index.code[last].end;
    let start = index.token_range(first).start.min(end);
    let mut tail = text[start..end].to_owned();
    if has_return(&index, first..last + 1) {
        tail = format!("call(|| {{ {tail} }})");
    } else if keeps_value && index.statement_at(start, true).end < end {
        tail = format!("{{ {tail} }}");
    }
    if keeps_value && !tail.is_empty() {
        tail = format!("let {LAST_VALUE_VARIABLE} = {tail}");
    }

    let semicolon = if index.token(last + 1) == ";" { "" } else { ";" };
    format!("{}{tail}{semicolon}{}\n", &text[..start], &text[end..])
}

/// Returns the index of the token after the last top-level declaration and its semicolon.
fn end_of_declarations(index: &ScriptIndex) -> usize {
    let last = index.declarations.iter().rfind(|declaration| declaration.is_global);
    last.map_or(0, |last| index.token_at(last.full_range.end) + 1)
}

/// Returns whether a range of tokens has a `return` that does not belong to a closure.
fn has_return(index: &ScriptIndex, tokens: Range<usize>) -> bool {
    let follows_parameters = |at: usize| at > 0 && ["|", "||"].contains(&index.token(at - 1));
    tokens.filter(|at| index.token(*at) == "return").any(|at| {
        let mut around = index
            .brackets
            .iter()
            .filter(|(open, close)| (*open..*close).contains(&at));
        !around.any(|(open, _)| follows_parameters(*open))
    })
}

/// Makes the paths of imported files absolute, if the script is not in the directory to which they are relative.
fn with_imports_relocated(code: &str, origin: Option<&Path>, script: &Path) -> String {
    let directory_of = |file: &Path| Path::new(".").join(file).parent()?.canonicalize().ok();
    let base = origin.map_or_else(|| std::env::current_dir().ok(), directory_of);
    let Some(base) = base.filter(|base| Some(base) != directory_of(script).as_ref()) else {
        return code.to_owned();
    };

    let index = ScriptIndex::new(code.to_owned());
    let edits = index.imports().chain(index.requires()).filter_map(|(path, offset)| {
        let file = base.join(path).to_str()?.to_owned();
        let exists = ["", ".rhai", ".js"]
            .iter()
            .any(|extension| Path::new(&format!("{file}{extension}")).is_file());
        let literal = serde_json::to_string(&file).ok()?;
        (exists && stdlib::module_source(path).is_none()).then(|| (index.token_range(index.token_at(offset)), literal))
    });
    edited(code, edits)
}

/// Gives a module a second alias for statements, if its own has been used for another module before.
///
/// In a script, Rhai resolves an alias at the top level to its first import. Functions and sessions use the latest.
fn with_distinct_aliases(script: String) -> String {
    let index = ScriptIndex::new(script);
    let imports = index.declarations.iter().enumerate();
    let imports = imports.filter(|(_, declaration)| declaration.is_global && declaration.is_import());

    let mut edits = Vec::new();
    for (position, import) in imports.clone() {
        let earlier = imports
            .clone()
            .filter(|(at, other)| *at < position && other.name == import.name);
        if earlier.clone().all(|(_, other)| other.kind == import.kind) {
            continue;
        }

        let alias = unused_name(&index, &import.name, earlier.count() + 1);
        let head = &index.text[import.full_range.start..import.range.start];
        for used in index.references(&Target::Local(position)) {
            if used == import.range {
                edits.push((used, format!("{}; {head}{alias}", import.name)));
            } else if !index
                .functions()
                .any(|function| function.full_range.contains(&used.start))
            {
                edits.push((used, alias.clone()));
            }
        }
    }
    edited(&index.text, edits.into_iter())
}

/// Returns a name such as `f_v1` that the script does not have.
fn unused_name(index: &ScriptIndex, name: &str, first_version: usize) -> String {
    let mut names = (first_version..usize::MAX).map(|version| format!("{name}_v{version}"));
    names
        .find(|name| !index.has_tokens(&[name.as_str()]))
        .unwrap_or_default()
}

/// Returns the bytes of a function, with its doc comment and its line break.
fn extent(index: &ScriptIndex, function: &Declaration) -> Range<usize> {
    let Range { start, end } = function.full_range;
    let previous = index.token_at(start).checked_sub(1).map_or(0, |at| index.code[at].end);
    let doc_comment = index.comments.iter().find(|comment| {
        (previous..start).contains(&comment.start) && function.comment.starts_with(comment.text(&index.text))
    });

    let end = end.min(index.text.len());
    doc_comment.map_or(start, |comment| comment.start)..end + usize::from(index.text[end..].starts_with('\n'))
}

fn definition(index: &ScriptIndex, function: &Declaration) -> String {
    format!("{}\n", index.text[extent(index, function)].trim_end())
}

/// Comments out the functions that use a top-level variable. In a session only their calls fail, but a script with one
/// does not compile.
fn without_broken_functions(script: String) -> String {
    let index = ScriptIndex::new(script);
    let edits = index.names.iter().filter_map(|used| {
        let Target::Unknown(name) = &used.target else {
            return None;
        };
        let function = index
            .functions()
            .find(|function| function.full_range.contains(&used.range.start))?;
        let at = index.token_at(used.range.start);
        let is_variable = index.token(at - 1) != "::" && index.token(at + 1) != "(";
        if !is_variable
            || !index
                .declarations
                .iter()
                .any(|outer| outer.is_global && outer.name == *name)
        {
            return None;
        }

        let code = definition(&index, function).trim_end().replace('\n', "\n// ");
        let comment = format!("// A function cannot use the variable `{name}`:\n// {code}\n");
        Some((extent(&index, function), comment))
    });
    edited(&index.text, edits)
}

/// Returns what tells functions apart: the name, the number of parameters, and the type in `fn int.twice()`.
fn identity<'a>(index: &'a ScriptIndex, function: &'a Declaration) -> (&'a str, usize, Option<&'a str>) {
    let count = match &function.kind {
        DeclarationKind::Function { parameters, .. } => parameters.len(),
        _ => 0,
    };
    (&function.name, count, receiver(index, &function.range))
}

/// Returns the token before the dot, if a name follows one.
fn receiver<'a>(index: &'a ScriptIndex, name: &Range<usize>) -> Option<&'a str> {
    let at = index.token_at(name.start).checked_sub(2)?;
    [".", "?."].contains(&index.token(at + 1)).then(|| index.token(at))
}

/// Appends a function to a script, in place of an earlier definition.
///
/// If statements have used the earlier definition, it stays for them under another name, such as `f_v1`. So do the
/// functions through which they have called it.
fn with_function(script: String, function: &str) -> String {
    let (index, new) = (ScriptIndex::new(script), ScriptIndex::new(function.to_owned()));
    let is_replaced = |old: &Declaration| new.functions().any(|own| identity(&new, own) == identity(&index, old));
    let Some(replaced) = index.functions().find(|old| is_replaced(old)) else {
        return format!("{}{function}", index.text);
    };

    let (affected, is_used) = callers(&index, &replaced.name);
    if !is_used {
        return edited(&index.text, std::iter::once((extent(&index, replaced), String::new()))) + function;
    }

    let renames = affected.iter().flat_map(|name| {
        let unused = unused_name(&index, name, 1);
        uses(&index, name).map(move |used| (used.range.clone(), unused.clone()))
    });
    let mut script = edited(&index.text, renames);

    let still_valid = index
        .functions()
        .filter(|old| affected.contains(old.name.as_str()) && !is_replaced(old));
    script.extend(still_valid.map(|old| definition(&index, old)));
    script + function
}

/// Returns a function's name with those of its direct and indirect callers, and whether a statement uses any of them.
fn callers<'a>(index: &'a ScriptIndex, name: &'a str) -> (BTreeSet<&'a str>, bool) {
    let (mut names, mut is_used) = (BTreeSet::new(), false);
    let mut pending = vec![name];
    while let Some(name) = pending.pop() {
        if !names.insert(name) {
            continue;
        }
        for used in uses(index, name) {
            match index
                .functions()
                .find(|caller| caller.full_range.contains(&used.range.start))
            {
                Some(caller) => pending.push(&caller.name),
                None => is_used = true,
            }
        }
    }
    (names, is_used)
}

/// Returns the definitions and uses of a function. `cluster.leader()` is no use of a `fn leader()` without `this`.
fn uses<'a>(index: &'a ScriptIndex, name: &'a str) -> impl Iterator<Item = &'a NameUse> {
    let target = Target::Function(name.to_owned());
    index.names.iter().filter(move |used| {
        used.target == target
            && index.functions_named(name).any(|function| {
                let (_, count, this_type) = identity(index, function);
                let is_method =
                    this_type.is_some() || ScriptIndex::new(definition(index, function)).has_tokens(&["this"]);
                index.argument_count(&used.range).is_none_or(|given| given == count)
                    && (is_method || receiver(index, &used.range).is_none())
            })
    })
}
