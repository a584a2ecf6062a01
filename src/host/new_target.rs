//! Moves a session to a new host, for `:target`. Functions and plain data come along, and no code of the user runs.
//!
//! This is the only place that examines values in order to decide where a run acts.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use agencysh_natives::system::env::TARGET_VARIABLES;
use agencysh_runtime::LargeInteger;
use agencysh_runtime::link::File;
use agencysh_runtime::tree::{ArrayTree, MapTree};
use rhai::{Array, Dynamic, FnPtr, INT, Map, Scope};

use super::{Host, HostBuilder, HostError, Target};

/// Returns the settings of `host` for another target.
pub(crate) fn builder_for(host: &Host, target: Target) -> HostBuilder {
    let mut builder = host.builder.clone().target(target);
    builder.target_settings.on_start = None;
    builder.target_settings.database = None;
    builder.unused_variables = TARGET_VARIABLES.into();
    builder
}

/// Gives `new` what comes along from `former`, which has to outlive it. Removes all other variables from `scope`, and
/// returns them by name, with the global variables of JavaScript that are dropped.
///
/// # Errors
/// A module of the standard library does not load.
pub(super) fn hand_over(
    former: &Host,
    new: &Host,
    scope: &mut Scope<'static>,
) -> Result<Vec<(String, Dynamic)>, HostError> {
    let mut portable = PortableValues {
        host: former,
        texts: Vec::new(),
    };

    // A function still sees a constant that a variable hides, as `global::NAME`.
    let mut visible: BTreeMap<&str, Vec<(bool, &Dynamic)>> = BTreeMap::new();
    for (name, is_constant, value) in scope.iter_raw() {
        let entries = visible.entry(name).or_default();
        entries.retain(|(was_constant, _)| *was_constant && !is_constant);
        entries.push((is_constant, value));
    }
    let mut kept = Scope::new();
    let mut dropped = Vec::new();
    for (name, entries) in visible {
        if let Some((_, value)) = entries.iter().find(|(_, value)| !portable.admits(value)) {
            dropped.push((name.to_owned(), value.flatten_clone()));
            continue;
        }
        for (is_constant, value) in entries {
            if is_constant {
                kept.push_constant_dynamic(name, value.clone());
            } else {
                kept.push_dynamic(name, value.clone());
            }
        }
    }

    let objects = former.context.catalogue.objects();
    let globals = objects.all_globals(&former.context);
    let dropped_globals: Vec<_> = globals
        .into_iter()
        .filter(|(_, value)| !portable.admits(value))
        .collect();

    new.start_run(None, new.timeout);
    let earlier = Arc::clone(&former.interpreter);
    let texts = portable.texts;
    let adopted = new.run_on_script_stack(move |interpreter| {
        let resolver = &interpreter.resolver;
        resolver.adopt_texts(&interpreter.engine, &earlier.resolver, &texts)
    })?;
    new.to_outcome("<shell>", adopted.map(Dynamic::from))?;

    // Nothing can fail any more, so `former` may change.
    *scope = kept;
    let names: Vec<&str> = dropped_globals.iter().map(|(name, _)| name.as_str()).collect();
    let declared = objects.globals(&former.context);
    objects.move_globals(&former.context, &new.context, &names);
    dropped.extend(declared.into_iter().filter(|(name, _)| names.contains(&name.as_str())));

    agencysh_natives::inherit_processes(&new.context, &former.context, &TARGET_VARIABLES);
    new.context.target.clusters.inherit(&former.context.target.clusters);
    Ok(dropped)
}

/// Finds the values that hold only plain data, and functions that the user has typed or loaded.
struct PortableValues<'a> {
    host: &'a Host,
    /// The evaluated code in which the admitted functions are defined, such as the entries in JavaScript.
    texts: Vec<Arc<File>>,
}

impl PortableValues<'_> {
    fn admits(&mut self, value: &Dynamic) -> bool {
        let objects = self.host.context.catalogue.objects();
        let mut pending = vec![value.clone()];
        let mut texts: Vec<Arc<File>> = Vec::new();
        // It holds the values, so that no other one gets the same address.
        let mut seen = HashMap::new();

        while let Some(value) = pending.pop() {
            let address = if value.is_shared() {
                value.read_lock::<Dynamic>().map(|own| std::ptr::from_ref(&*own).addr())
            } else {
                objects.identity(&value)
            };
            if address.is_some_and(|address| seen.insert(address, value.clone()).is_some()) {
                continue;
            }

            if value.is_shared() {
                pending.push(value.flatten_clone());
            } else if value.is_array() {
                pending.extend(value.cast::<Array>());
            } else if value.is_map() {
                pending.extend(value.cast::<Map>().into_values());
            } else if let Some(function) = value.read_lock::<FnPtr>() {
                pending.extend_from_slice(function.curry());

                // A function without a file is one of the session, or built in.
                let Some(file) = self.host.interpreter.resolver.linker.file_of(&function) else {
                    continue;
                };
                if !file.is_self_contained_text() {
                    return false;
                }
                if !texts.iter().chain(&self.texts).any(|known| Arc::ptr_eq(known, &file)) {
                    pending.extend(file.kept_values());
                    pending.extend(objects.kept_by_file(&file));
                    texts.push(file);
                }
            } else if let Some(parts) = objects.parts(&value) {
                pending.extend(parts);
            } else if !is_plain(&value) {
                return false;
            }
        }

        self.texts.extend(texts);
        true
    }
}

/// Returns whether a value is data that contains no other value of a script.
fn is_plain(value: &Dynamic) -> bool {
    // All types that are no variants are Rhai's own, such as numbers, strings and timestamps.
    !value.is_variant()
        || value.is::<LargeInteger>()
        || value.is::<MapTree>()
        || value.is::<ArrayTree>()
        || value.is::<std::ops::Range<INT>>()
        || value.is::<std::ops::RangeInclusive<INT>>()
}
