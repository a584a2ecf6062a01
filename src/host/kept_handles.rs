//! Finds the handles that variables and modules keep. These stay with their cluster when `arango` moves to another.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::sync::{Arc, Mutex};

use agencysh_natives::cluster::arango::{ArangoTarget, TargetGuard};
use agencysh_natives::handle::{is_left_behind, is_of_other_connection};
use agencysh_natives::{NativeError, cell_content};
use agencysh_os::lock;
use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::{File, Linker};
use agencysh_runtime::script::resolver::Resolver;
use rhai::{Array, Dynamic, FnPtr, Map};

/// The maximum number of values that are inspected to find out what a variable contains.
pub(super) const MAX_INSPECTED_VALUES: usize = 100_000;

/// A search through values, and through the files of their functions.
pub(super) struct ValueSearch<'a> {
    pub(super) linker: &'a Linker,
    /// Returns the object that stands for a module in JavaScript.
    pub(super) module_object: fn(&File) -> Option<Dynamic>,
    /// Returns the values in an object of JavaScript.
    pub(super) object_parts: fn(&Dynamic) -> Vec<Dynamic>,
}

impl ValueSearch<'_> {
    /// Returns whether values or files contain a wanted value. A function contains what its file keeps.
    pub(super) fn reaches(
        &self,
        values: Vec<Dynamic>,
        mut files: Vec<Arc<File>>,
        is_wanted: impl Fn(&Dynamic) -> bool,
    ) -> bool {
        let mut pending = VecDeque::from(values);
        let mut seen_files = BTreeSet::new();

        // The limit also ends the search in objects that refer to each other.
        for _ in 0..MAX_INSPECTED_VALUES {
            while let Some(file) = files.pop() {
                if !file.name().starts_with(SOURCE_PREFIX) && seen_files.insert(Arc::as_ptr(&file)) {
                    pending.extend(file.kept_values());
                    pending.extend((self.module_object)(&file));
                    files.extend(self.linker.imports_of(&file));
                }
            }

            let Some(value) = pending.pop_front().map(Dynamic::flatten) else {
                break;
            };
            if is_wanted(&value) {
                return true;
            }
            files.extend(
                value
                    .read_lock::<FnPtr>()
                    .and_then(|function| self.linker.file_of(&function)),
            );
            let is_plain = |part: &Dynamic| part.is_int() || part.is_float() || part.is_string() || part.is_bool();
            pending.extend(self.parts_of(value).into_iter().filter(|part| !is_plain(part)));
            pending.truncate(MAX_INSPECTED_VALUES);
        }
        false
    }

    /// Returns the values in an array, a map, a cell or an object, or those that a closure has captured.
    fn parts_of(&self, value: Dynamic) -> Vec<Dynamic> {
        if let Some(closure) = value.read_lock::<FnPtr>() {
            return closure.curry().iter().map(Dynamic::flatten_clone).collect();
        }

        if value.is_array() {
            value.cast::<Array>()
        } else if value.is_map() {
            value.cast::<Map>().into_values().collect()
        } else if let Some(content) = cell_content(&value) {
            vec![content]
        } else {
            (self.object_parts)(&value)
        }
    }
}

/// The [`ArangoTarget::selection_number`] at which each module was last imported, by its name.
#[derive(Default)]
struct AcceptedImports(Mutex<HashMap<String, u32>>);

/// Refuses a module that was loaded for another cluster than the present one, and keeps a handle of it.
///
/// A module runs only once, so its importer would not notice. The objects of JavaScript follow a reconnect.
pub(super) fn check_import(resolver: &Resolver, file: Arc<File>) -> Result<(), NativeError> {
    let run = &resolver.context;
    let selection = run.extension::<ArangoTarget>().selection_number();
    let accepted = run.extension::<AcceptedImports>();
    let name = file.name().to_owned();
    if *lock(&accepted.0).entry(name.clone()).or_insert(selection) == selection {
        return Ok(());
    }

    let has_left_target = TargetGuard::check(run).is_err();
    let is_behind =
        |value: &Dynamic| is_of_other_connection(run, value) || (has_left_target && is_left_behind(run, value, true));
    let search = ValueSearch {
        linker: &resolver.linker,
        module_object: |_| None,
        object_parts: |_| Vec::new(),
    };
    if search.reaches(Vec::new(), vec![file], is_behind) {
        let problem = format!("the module '{name}' was loaded for another cluster, and keeps a handle of that one");
        return Err(NativeError::plain(
            "usage.target",
            format!("{problem}; let its functions get the handle"),
        ));
    }
    lock(&accepted.0).insert(name, selection);
    Ok(())
}
