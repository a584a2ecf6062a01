//! The functions of a session, for `transcript`.
//!
//! A session may define a function again, but a script may not. There the function has a branch for each definition,
//! and a counter tells which one applies. So closures and function pointers follow a replacement, as in the session.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use agencysh_syntax::index::{Declaration, DeclarationKind, NameTarget, ScriptIndex};

use super::saved_code::terminated;

const COUNTER: &str = "REPLACEMENTS";

/// The name of a function, and its number of arguments.
type Callee = (String, usize);

/// One definition of a function.
pub(super) struct Definition {
    name: String,
    /// The key under which it replaces an earlier one: code such as `fn int.twice`, and the number of parameters.
    signature: (String, usize),
    parameters: Vec<String>,
    /// With its doc comment.
    text: String,
    /// The offsets in `text` of the parameter list and of the block.
    parameters_start: usize,
    body_start: usize,
    /// The value of the counter from which it applies.
    since: usize,
    /// Whether any statements have run since.
    may_have_run: bool,
}

impl Definition {
    fn callee(&self) -> Callee {
        (self.name.clone(), self.parameters.len())
    }
}

/// The definitions of each function in the order of the session. None is without one.
#[derive(Default)]
pub(super) struct SavedFunctions {
    functions: Vec<Vec<Definition>>,
    /// The indexes in `functions`, by signature.
    indexes: BTreeMap<(String, usize), usize>,
    /// The number of entries that have replaced a definition which may have run.
    replacements: usize,
}

impl SavedFunctions {
    /// Adds the definitions of an entry. If the counter has to tell them from earlier ones, returns its new value.
    pub(super) fn add(&mut self, definitions: Vec<Definition>) -> Option<usize> {
        let next = self.replacements + 1;
        let mut is_counted = false;
        for mut definition in definitions {
            let Some(&index) = self.indexes.get(&definition.signature) else {
                self.indexes.insert(definition.signature.clone(), self.functions.len());
                self.functions.push(vec![definition]);
                continue;
            };

            let earlier = &mut self.functions[index];
            if earlier.last().is_some_and(|last| last.text == definition.text) {
                continue;
            }
            if let Some(unused) = earlier.pop_if(|last| !last.may_have_run) {
                definition.since = unused.since;
            } else {
                definition.since = next;
                is_counted = true;
            }
            earlier.push(definition);
        }

        if !is_counted {
            return None;
        }
        self.replacements = next;
        Some(next)
    }

    /// Notes that statements have run, which may have called any function.
    pub(super) fn note_statements(&mut self) {
        for definition in self.functions.iter_mut().flatten() {
            definition.may_have_run = true;
        }
    }

    /// Returns whether statements may have made a call that a new function would take, as from a built-in one.
    pub(super) fn hides_callee<'a>(&self, new: &[Definition], statements: impl Iterator<Item = &'a str>) -> bool {
        let added = new.iter().filter(|new| !self.indexes.contains_key(&new.signature));
        let added: BTreeSet<Callee> = added.map(Definition::callee).collect();
        if added.is_empty() {
            return false;
        }

        let mut called = BTreeSet::new();
        let mut pending: Vec<Callee> = statements.flat_map(callees).collect();
        while let Some(callee) = pending.pop() {
            if !called.contains(&callee) {
                let definitions = self.functions.iter().flatten().filter(|old| old.callee() == callee);
                pending.extend(definitions.flat_map(|old| callees(&old.text)));
                called.insert(callee);
            }
        }
        !called.is_disjoint(&added)
    }

    /// Returns a name for the counter that is not in use, as it would be after `:load` of a saved script.
    pub(super) fn counter<'a>(&'a self, statements: impl Iterator<Item = &'a str> + Clone) -> String {
        let texts = self.functions.iter().flatten().map(|definition| &*definition.text);
        let codes = texts.chain(statements);

        let mut name = COUNTER.to_owned();
        while codes.clone().any(|code| code.contains(&name)) {
            name.push('_');
        }
        name
    }

    /// Returns the declarations with which the script begins, each with its name.
    pub(super) fn declarations(&self, counter: &str) -> Vec<(&str, String)> {
        let mut declarations = Vec::new();
        if self.replacements > 0 {
            let comment = "// Counts the entries that have defined a function again.";
            declarations.push((COUNTER, format!("{comment}\nconst {counter} = cell::create(0);\n")));
        }
        for definitions in &self.functions {
            match &definitions[..] {
                [] => {}
                [only] => declarations.push((&only.name, format!("{}\n", only.text))),
                [.., last] => declarations.push((&last.name, with_branches(definitions, last, counter))),
            }
        }
        declarations
    }
}

/// Returns a function that runs the definition which applies.
fn with_branches(definitions: &[Definition], last: &Definition, counter: &str) -> String {
    let mut parameters = last.parameters.clone();
    if definitions.iter().any(|definition| definition.parameters != parameters) {
        parameters = (1..=parameters.len()).map(|at| format!("argument{at}__")).collect();
    }

    let head = &last.text[..last.parameters_start];
    let mut code = format!("{head}({}) {{\n    ", parameters.join(", "));
    for (index, definition) in definitions.iter().enumerate() {
        let next = definitions.get(index + 1);
        if let Some(next) = next {
            code += &format!("if global::{counter}.get() < {} ", next.since);
        }

        code += "{";
        for (own, common) in definition.parameters.iter().zip(&parameters) {
            if own != common {
                code += &format!(" let {own} = {common};");
            }
        }
        code += &definition.text[definition.body_start + 1..];
        code += if next.is_some() { " else " } else { "\n}\n" };
    }
    code
}

/// Returns the calls in code, apart from those of modules.
fn callees(code: &str) -> Vec<Callee> {
    let index = ScriptIndex::new(code.to_owned());
    let calls = index.names.iter().filter_map(|name| match &name.target {
        NameTarget::Function(callee) | NameTarget::Unknown(callee) => {
            Some((callee.clone(), index.argument_count(&name.range)?))
        }
        _ => None,
    });
    calls.collect()
}

/// Cuts the functions out of code, and returns them with the remaining statements.
pub(super) fn take_functions(code: &str) -> (Vec<Definition>, String) {
    let index = ScriptIndex::new(code.to_owned());
    let mut definitions = Vec::new();
    let mut statements = String::new();
    let mut copied = 0;
    for function in index.functions() {
        let range = extent(&index, function);
        let Some(definition) = definition(&index, function, range.clone()) else {
            continue;
        };
        definitions.push(definition);
        statements += code.get(copied..range.start).unwrap_or_default();
        copied = range.end;
    }

    statements += &code[copied..];
    let statements = statements.trim().trim_start_matches([';', ' ', '\n']);
    (definitions, terminated(statements))
}

/// Reads a function that has these bytes; `None` if it has no block.
fn definition(index: &ScriptIndex, function: &Declaration, range: Range<usize>) -> Option<Definition> {
    let code = &index.text;
    let DeclarationKind::Function { parameters, .. } = &function.kind else {
        return None;
    };
    let mut after_name = index.code[index.token_at(function.range.start)..].iter();
    let body = after_name.find(|token| token.text(code) == "{")?;

    // Whitespace and `private` do not count.
    let head = code[function.full_range.start..function.range.end].trim_start_matches("private");
    Some(Definition {
        name: function.name.clone(),
        signature: (head.split_whitespace().collect(), parameters.len()),
        parameters: parameters.clone(),
        parameters_start: function.range.end - range.start,
        body_start: body.start - range.start,
        text: code[range].trim_end().to_owned(),
        since: 0,
        may_have_run: false,
    })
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
