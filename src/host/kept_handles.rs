//! Finds the handles that variables and modules keep. These stay with their cluster when `arango` moves to another.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex};

use agencysh_natives::cluster::arango::{ArangoTarget, TargetGuard, has_left_origin};
use agencysh_natives::cluster::target::TargetAccess;
use agencysh_natives::handle::{is_left_behind, is_of_other_connection};
use agencysh_natives::{NativeError, cell_content, cell_identity};
use agencysh_os::lock;
use agencysh_runtime::NativeContext;
use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::File;
use agencysh_runtime::script::resolver::Resolver;
use rhai::{Array, Dynamic, FnPtr, Map};

use crate::parts::objects;

/// Returns whether values or files contain a wanted value. A function contains what its file keeps.
///
/// The answer is true if the run has to end before it is known.
pub(super) fn reaches(
    resolver: &Resolver,
    mut pending: Vec<Dynamic>,
    mut files: Vec<Arc<File>>,
    is_wanted: impl Fn(&Dynamic) -> bool,
) -> bool {
    let linker = &resolver.linker;
    let mut seen_files = BTreeSet::new();
    // It holds the values, so that no other one gets the same address.
    let mut seen_values = HashMap::new();

    loop {
        while let Some(file) = files.pop() {
            if !file.name().starts_with(SOURCE_PREFIX) && seen_files.insert(Arc::as_ptr(&file)) {
                pending.extend(file.kept_values());
                pending.extend(objects::existing_module_object(&file));
                files.extend(linker.imports_of(&file));
            }
        }

        let Some(value) = pending.pop() else { return false };
        if identity(&value).is_some_and(|address| seen_values.insert(address, value.clone()).is_some()) {
            continue;
        }
        if is_wanted(&value) || resolver.context.control.check().is_err() {
            return true;
        }

        let function = value.read_lock::<FnPtr>();
        files.extend(function.and_then(|function| linker.file_of(&function)));
        let is_plain = |part: &Dynamic| part.is_int() || part.is_float() || part.is_string() || part.is_bool();
        pending.extend(parts_of(value).into_iter().filter(|part| !is_plain(part)));
    }
}

/// Returns the address of a value that can be part of a cycle: a captured variable, a cell or an object.
fn identity(value: &Dynamic) -> Option<usize> {
    if value.is_shared() {
        return Some(std::ptr::from_ref(&*value.read_lock::<Dynamic>()?).addr());
    }
    cell_identity(value).or_else(|| objects::identity(value))
}

/// Returns the values in a captured variable, an array, a map, a cell or an object, or the variables of a closure.
fn parts_of(value: Dynamic) -> Vec<Dynamic> {
    if value.is_shared() {
        return Vec::from_iter(value.read_lock::<Dynamic>().map(|content| content.clone()));
    }
    if let Some(closure) = value.read_lock::<FnPtr>() {
        return closure.curry().to_vec();
    }

    if value.is_array() {
        value.cast::<Array>()
    } else if value.is_map() {
        value.cast::<Map>().into_values().collect()
    } else if let Some(content) = cell_content(&value) {
        vec![content]
    } else {
        objects::parts(&value)
    }
}

/// As [`is_left_behind`], and also for a server of arangosh's `instanceManager`, which has only an address.
pub(super) fn has_stayed_behind(run: &NativeContext, value: &Dynamic, has_left_target: bool) -> bool {
    match objects::server_url(value) {
        Some(url) => TargetAccess::of(run).is_ok_and(|target| target.contains(&[url])) == has_left_target,
        None => is_left_behind(run, value, has_left_target),
    }
}

/// The [`ArangoTarget::selection_number`] at which each module was last imported, by its name.
#[derive(Default)]
struct AcceptedImports(Mutex<HashMap<String, u32>>);

/// Refuses a module that was loaded for another cluster than the present one, and keeps a handle of it.
///
/// A module runs only once, so its importer would not notice.
pub(super) fn check_import(resolver: &Resolver, file: Arc<File>) -> Result<(), NativeError> {
    let run = &resolver.context;
    let selection = run.extension::<ArangoTarget>().selection_number();
    let accepted = run.extension::<AcceptedImports>();
    let name = file.name().to_owned();
    if *lock(&accepted.0).entry(name.clone()).or_insert(selection) == selection {
        return Ok(());
    }

    // Suites move between the servers of one cluster all the time, and that must not cost a search of each module.
    let has_left_target = TargetGuard::check(run).is_err();
    let may_be_behind = has_left_target || has_left_origin(run);
    let is_behind = |value: &Dynamic| {
        is_of_other_connection(run, value) || (has_left_target && has_stayed_behind(run, value, true))
    };
    if may_be_behind && reaches(resolver, Vec::new(), vec![file], is_behind) {
        run.control.check()?;
        let problem = format!("the module '{name}' was loaded for another cluster, and keeps a handle of that one");
        return Err(NativeError::plain(
            "usage.target",
            format!("{problem}; let its functions get the handle"),
        ));
    }
    lock(&accepted.0).insert(name, selection);
    Ok(())
}
