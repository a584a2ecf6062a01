//! Finds the variables of a session that still lead to the former cluster after `:target`.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use agencysh_natives::cluster::target::TargetAccess;
use agencysh_natives::handle::is_left_behind;
use agencysh_natives::{cell_content, cell_identity};
use agencysh_runtime::NativeContext;
use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::File;
use agencysh_runtime::objects::Objects;
use agencysh_runtime::script::resolver::Resolver;
use rhai::{Array, Dynamic, FnPtr, Map};

/// Returns whether a value contains a handle of another cluster than the target. A function contains its file, and what
/// that keeps.
///
/// The answer is true if the run has to end before it is known.
pub(super) fn leads_elsewhere(resolver: &Resolver, value: Dynamic) -> bool {
    let mut pending = vec![value];
    let mut files: Vec<Arc<File>> = Vec::new();
    let linker = &resolver.linker;
    let objects = resolver.context.catalogue.objects();
    let mut seen_files = BTreeSet::new();
    // It holds the values, so that no other one gets the same address.
    let mut seen_values = HashMap::new();

    loop {
        while let Some(file) = files.pop() {
            if !file.name().starts_with(SOURCE_PREFIX) && seen_files.insert(Arc::as_ptr(&file)) {
                pending.extend(file.kept_values());
                pending.extend(objects.of_file(&file));
                files.extend(linker.imports_of(&file));
            }
        }

        let Some(value) = pending.pop() else { return false };
        if identity(objects, &value).is_some_and(|address| seen_values.insert(address, value.clone()).is_some()) {
            continue;
        }
        if has_stayed_behind(&resolver.context, &value) || resolver.context.control.check().is_err() {
            return true;
        }

        let function = value.read_lock::<FnPtr>();
        files.extend(function.and_then(|function| linker.file_of(&function)));
        let is_plain = |part: &Dynamic| part.is_int() || part.is_float() || part.is_string() || part.is_bool();
        pending.extend(parts_of(objects, value).into_iter().filter(|part| !is_plain(part)));
    }
}

/// Returns the address of a value that can be part of a cycle: a captured variable, a cell or an object.
fn identity(objects: &dyn Objects, value: &Dynamic) -> Option<usize> {
    if value.is_shared() {
        return Some(std::ptr::from_ref(&*value.read_lock::<Dynamic>()?).addr());
    }
    cell_identity(value).or_else(|| objects.identity(value))
}

/// Returns the values in a captured variable, an array, a map, a cell or an object, or the variables of a closure.
fn parts_of(objects: &dyn Objects, value: Dynamic) -> Vec<Dynamic> {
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
        objects.parts(&value)
    }
}

/// As [`is_left_behind`], and also for a server of arangosh's `instanceManager`, which has only an address.
fn has_stayed_behind(run: &NativeContext, value: &Dynamic) -> bool {
    match run.catalogue.objects().server_url(value) {
        Some(url) => !TargetAccess::of(run).is_ok_and(|target| target.contains(&[url])),
        None => is_left_behind(run, value),
    }
}
