//! Finds the handles that variables and modules keep. These stay with their cluster when `arango` moves to another.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, Weak};

use agencysh_natives::cluster::arango::{ArangoTarget, ClusterPosition, TargetGuard, has_left_origin};
use agencysh_natives::cluster::target::TargetAccess;
use agencysh_natives::handle::{is_left_behind, is_of_other_connection};
use agencysh_natives::{NativeError, cell_content, cell_identity};
use agencysh_os::lock;
use agencysh_runtime::NativeContext;
use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::File;
use agencysh_runtime::objects::Objects;
use agencysh_runtime::script::resolver::{ImportCheck, Resolver};
use rhai::{Array, Dynamic, FnPtr, Map};

/// Returns whether values or files contain a wanted value, or a module that has run for another cluster. A function
/// contains its file, and what that keeps.
///
/// The answer is true if the run has to end before it is known.
pub(super) fn reaches(
    resolver: &Resolver,
    mut pending: Vec<Dynamic>,
    mut files: Vec<Arc<File>>,
    is_wanted: impl Fn(&Dynamic) -> bool,
) -> bool {
    let linker = &resolver.linker;
    let objects = resolver.context.catalogue.objects();
    let mut seen_files = BTreeSet::new();
    // It holds the values, so that no other one gets the same address.
    let mut seen_values = HashMap::new();

    loop {
        while let Some(file) = files.pop() {
            if !file.name().starts_with(SOURCE_PREFIX) && seen_files.insert(Arc::as_ptr(&file)) {
                if has_run_elsewhere(&resolver.context, &file) {
                    return true;
                }
                pending.extend(file.kept_values());
                pending.extend(objects.of_file(&file));
                files.extend(linker.imports_of(&file));
            }
        }

        let Some(value) = pending.pop() else { return false };
        if identity(objects, &value).is_some_and(|address| seen_values.insert(address, value.clone()).is_some()) {
            continue;
        }
        if is_wanted(&value) || resolver.context.control.check().is_err() {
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
pub(super) fn has_stayed_behind(run: &NativeContext, value: &Dynamic, has_left_target: bool) -> bool {
    match run.catalogue.objects().server_url(value) {
        Some(url) => TargetAccess::of(run).is_ok_and(|target| target.contains(&[url])) == has_left_target,
        None => is_left_behind(run, value, has_left_target),
    }
}

/// The records of the loaded modules, keyed by the pointers to their files.
#[derive(Default)]
struct ModuleRecords(Mutex<HashMap<usize, ModuleRecord>>);

#[derive(Clone)]
struct ModuleRecord {
    /// Keeps the address from being used again.
    _file: Weak<File>,
    /// The [`ArangoTarget::selection_number`] at its last import.
    selection: u32,
    /// Set if its statements have chosen a server or asked for one. It may keep an address then, which is no handle.
    position: Option<ClusterPosition>,
}

fn record_of(run: &NativeContext, file: &Arc<File>) -> Option<ModuleRecord> {
    lock(&run.extension::<ModuleRecords>().0)
        .get(&Arc::as_ptr(file).addr())
        .cloned()
}

/// Returns whether the statements of a module have run for another cluster than the present one.
fn has_run_elsewhere(run: &NativeContext, file: &Arc<File>) -> bool {
    let position = record_of(run, file).and_then(|record| record.position);
    position.is_some_and(|position| position.is_left(run))
}

/// Refuses a module that was loaded for another cluster than the present one, and depends on that.
pub(super) struct SameCluster;

impl ImportCheck for SameCluster {
    fn begin(&self, resolver: &Resolver) -> u32 {
        resolver.context.extension::<ArangoTarget>().use_number()
    }

    fn has_run(&self, resolver: &Resolver, file: &Arc<File>, begun: u32) {
        let run = &resolver.context;
        let target = run.extension::<ArangoTarget>();
        let has_used_cluster = target.use_number() != begun;
        let record = ModuleRecord {
            _file: Arc::downgrade(file),
            selection: target.selection_number(),
            position: if has_used_cluster {
                Some(ClusterPosition::current(run))
            } else {
                None
            },
        };
        lock(&run.extension::<ModuleRecords>().0).insert(Arc::as_ptr(file).addr(), record);
    }

    fn check(&self, resolver: &Resolver, file: Arc<File>) -> Result<(), NativeError> {
        let run = &resolver.context;
        let target = run.extension::<ArangoTarget>();
        let Some(mut record) = record_of(run, &file) else {
            return Ok(());
        };
        // An importer may copy an address from it.
        if record.position.is_some() {
            target.record_use();
        }
        if record.selection == target.selection_number() {
            return Ok(());
        }

        // Suites move between the servers of one cluster all the time, and that must not cost a search of each module.
        let has_left_target = TargetGuard::check(run).is_err();
        let may_be_behind = has_left_target || has_left_origin(run);
        let is_behind = |value: &Dynamic| {
            is_of_other_connection(run, value) || (has_left_target && has_stayed_behind(run, value, true))
        };
        if has_run_elsewhere(run, &file)
            || (may_be_behind && reaches(resolver, Vec::new(), vec![file.clone()], is_behind))
        {
            run.control.check()?;
            let problem = format!(
                "the module '{}' was loaded for another cluster, and runs only once",
                file.name()
            );
            let message = format!("{problem}; let its functions get handles and addresses, or reconnect");
            return Err(NativeError::plain("usage.target", message));
        }

        record.selection = target.selection_number();
        lock(&run.extension::<ModuleRecords>().0).insert(Arc::as_ptr(&file).addr(), record);
        Ok(())
    }
}
