//! Source texts of all scripts and modules that a host has compiled.
//!
//! Rhai's errors have only the name of a source and a position. Reports look up the rest here: the text of the line,
//! the original line of a translated source, and the REPL input in which a function was defined.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use rhai::{AST, Position};

use crate::language::Translation;
use crate::library::SOURCE_PREFIX;
use crate::lock;
use crate::rewrite::{CLOSURE_PREFIX, Names};
use crate::script_error::{Location, ScriptError, masked_within};

/// Source texts by the name that errors use for them.
#[derive(Debug, Default)]
pub struct Sources {
    texts: Mutex<HashMap<String, CompiledSource>>,
    /// Names of the REPL inputs, oldest first.
    repl_inputs: Mutex<Vec<String>>,
    /// The sources that were translated from another language.
    translations: Mutex<HashMap<String, Arc<dyn Translation>>>,
}

#[derive(Debug, Default, Clone)]
struct CompiledSource {
    text: Arc<str>,
    /// The parameters of the source's functions and closures, by name. Only one overload of each name is kept.
    functions: HashMap<String, Vec<String>>,
    names: Arc<Names>,
}

impl Sources {
    /// Takes over the sources of an earlier host, some of whose functions live on.
    pub(crate) fn inherit(&self, earlier: &Self) {
        lock(&self.texts).clone_from(&lock(&earlier.texts));
        lock(&self.repl_inputs).clone_from(&lock(&earlier.repl_inputs));
        lock(&self.translations).clone_from(&lock(&earlier.translations));
    }

    /// Stores a source text before it is compiled.
    pub(crate) fn add_text(&self, name: &str, text: &str) {
        let source = CompiledSource {
            text: text.into(),
            ..CompiledSource::default()
        };
        lock(&self.texts).insert(name.to_owned(), source);
    }

    /// Records that the source called `name` is a translation.
    pub fn add_translation(&self, name: &str, script: Arc<dyn Translation>) {
        lock(&self.translations).insert(name.to_owned(), script);
    }

    /// Returns the latest translation that has this name.
    pub fn translation(&self, name: &str) -> Option<Arc<dyn Translation>> {
        lock(&self.translations).get(name).cloned()
    }

    /// Returns whether the source called `name` was translated from another language.
    pub fn is_translated(&self, name: &str) -> bool {
        lock(&self.translations).contains_key(name)
    }

    /// Returns whether the source called `name` is neither translated nor a part of the standard library.
    pub fn is_users_rhai(&self, name: &str) -> bool {
        !name.starts_with(SOURCE_PREFIX) && !self.is_translated(name)
    }

    /// Maps a location to the user's file: for a translated script, to the corresponding line of its source.
    pub fn original_location(&self, location: Location) -> Location {
        match lock(&self.translations).get(&location.source) {
            Some(script) => script.original_location(&location.source, location.line),
            None => location,
        }
    }

    /// Applies [`Self::original_location`] to an error and its stack trace. It must be applied only once.
    pub fn with_original_locations(&self, mut error: ScriptError) -> ScriptError {
        let frames = error.trace.iter_mut().map(|frame| &mut frame.location);
        for location in frames.chain([&mut error.location]) {
            *location = location.take().map(|location| self.original_location(location));
        }
        error
    }

    /// Marks a source as REPL input, whose functions are visible in all later input.
    pub fn add_repl_input(&self, name: &str) {
        lock(&self.repl_inputs).push(name.to_owned());
    }

    /// If `name` is a REPL input, returns the latest input that defines `function`. All inputs form one script.
    pub fn repl_input_defining(&self, name: &str, function: &str) -> Option<String> {
        let repl_inputs = lock(&self.repl_inputs);
        if !repl_inputs.iter().any(|input| input == name) {
            return None;
        }

        let texts = lock(&self.texts);
        let mut latest_first = repl_inputs.iter().rev();
        latest_first
            .find(|input| {
                texts
                    .get(*input)
                    .is_some_and(|source| source.functions.contains_key(function))
            })
            .cloned()
    }

    /// Stores the functions and the other names of the source called `name`.
    pub(crate) fn add_names(&self, name: &str, ast: &AST, names: &Arc<Names>) {
        if let Some(source) = lock(&self.texts).get_mut(name) {
            let functions = ast.iter_fn_def().map(|function| {
                (
                    function.name.to_string(),
                    function.params.iter().map(ToString::to_string).collect(),
                )
            });
            source.functions = functions.collect();
            source.names = Arc::clone(names);
        }
    }

    pub(crate) fn names_in(&self, name: &str) -> Arc<Names> {
        let texts = lock(&self.texts);
        texts
            .get(name)
            .map(|source| Arc::clone(&source.names))
            .unwrap_or_default()
    }

    /// Returns whether the translator has added a call, at `position` in the source `name`, of the `function`. Such
    /// calls go to the closures for `finally`, or from one overload to another.
    pub fn is_added_call(&self, name: &str, position: Position, function: &str) -> bool {
        let Some(script) = self.translation(name) else {
            return false;
        };
        let texts = lock(&self.texts);
        let parameters = texts.get(name).and_then(|source| source.functions.get(function));
        if function.starts_with(CLOSURE_PREFIX) {
            script.is_added_call(position.line(), parameters.map(Vec::as_slice))
        } else {
            script.is_added_call(position.line(), None)
        }
    }

    /// Converts a position in the source called `name` to a location, which includes the text of the line.
    pub fn location(&self, name: &str, position: Position) -> Option<Location> {
        let line = position.line()?;
        let text = self.text(name);
        let text = text.as_deref().unwrap_or_default();
        let location = Location {
            source: name.to_owned(),
            line,
            column: position.position(),
            text: text.lines().nth(line - 1).map(str::to_owned),
        };
        Some(masked_within(location, text))
    }

    /// Returns the names of all sources, sorted.
    pub fn names(&self) -> Vec<String> {
        let mut names: Vec<String> = lock(&self.texts).keys().cloned().collect();
        names.sort();
        names
    }

    /// Returns the source text called `name`.
    pub fn text(&self, name: &str) -> Option<Arc<str>> {
        lock(&self.texts).get(name).map(|source| Arc::clone(&source.text))
    }

    /// If `name` is a REPL input, returns the name and text of each earlier input.
    pub fn earlier_repl_inputs(&self, name: &str) -> Vec<(String, Arc<str>)> {
        let repl_inputs = lock(&self.repl_inputs);
        let Some(count) = repl_inputs.iter().position(|input| input == name) else {
            return Vec::new();
        };
        let earlier = repl_inputs[..count].iter();
        earlier
            .filter_map(|input| Some((input.clone(), self.text(input)?)))
            .collect()
    }

    /// Returns the source text that contains a closure, and the parameters of the closure's function.
    pub fn closure(&self, function: &str) -> Option<(Arc<str>, Vec<String>)> {
        let texts = lock(&self.texts);
        texts
            .values()
            .find_map(|source| Some((Arc::clone(&source.text), source.functions.get(function)?.clone())))
    }
}
