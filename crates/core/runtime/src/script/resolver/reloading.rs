//! Drops the modules whose files have changed, so that the next import loads them again.
//!
//! A module keeps the instances of the modules that it has imported. If only the changed one were dropped, it would
//! exist twice, each time with its own state. So those that import it, directly or not, are dropped with it.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{DefaultHasher, Hasher};
use std::path::{Path, PathBuf};

use super::{ModuleSource, Resolver};
use crate::library;
use crate::lock;
use crate::script::script_text;

/// The modules that scripts have asked for. Those that failed to load are among them, so that a fix is noticed.
#[derive(Default)]
pub(super) struct UsedModules {
    by_id: HashMap<String, UsedModule>,
    /// The modules that have been dropped since [`Resolver::take_dropped_modules`], by their ids.
    dropped: BTreeMap<String, ModuleSource>,
}

struct UsedModule {
    source: ModuleSource,
    /// The absolute path. It is empty for a module of the host, which is dropped only as an importer.
    file: PathBuf,
    content_hash: Option<u64>,
    /// The names under which it has been found. Its code runs under one of them.
    names: HashSet<String>,
    /// The names of the scripts and modules that may hold its present instance.
    importers: HashSet<String>,
}

impl Resolver {
    /// Records that the source called `importer` is about to get a module, or the data in a file.
    ///
    /// This has to come before the file is read, so that a change in between is noticed by the next run.
    pub fn record_use(&self, importer: &str, source: &ModuleSource) {
        if source.id.starts_with(library::SOURCE_PREFIX) {
            return;
        }

        let used = &mut lock(&self.used).by_id;
        let module = used.entry(source.id.clone()).or_insert_with(|| {
            let file = std::path::absolute(&source.path).unwrap_or_default();
            UsedModule {
                source: source.clone(),
                content_hash: content_hash(&file),
                file,
                names: HashSet::new(),
                importers: HashSet::new(),
            }
        });
        module.names.insert(source.name.clone());
        module.importers.insert(importer.to_owned());

        // The importer may be a text that a module evaluates or includes while it is loaded.
        if let Some(loading) = lock(&self.loading).last() {
            module.importers.insert(loading.name.clone());
        }
    }

    /// Drops the modules whose files have changed, and their importers. The others keep their state.
    ///
    /// This does nothing during a pause or between the tests of a file, as their run has not ended.
    pub fn drop_changed_modules(&self) {
        if self.linker.is_paused() || self.linker.runs_tests() {
            return;
        }

        let mut outdated = Vec::new();
        for (id, module) in &mut lock(&self.used).by_id {
            let hash = content_hash(&module.file);
            if hash != module.content_hash {
                module.content_hash = hash;
                outdated.push(id.clone());
            }
        }
        self.drop_with_importers(outdated);
    }

    fn drop_with_importers(&self, mut outdated: Vec<String>) {
        let UsedModules { by_id, dropped } = &mut *lock(&self.used);
        while let Some(id) = outdated.pop() {
            let Some(module) = by_id.get_mut(&id) else { continue };
            lock(&self.loaded).remove(&id);
            dropped.insert(id, module.source.clone());

            // Taking the importers also ends a cycle of `require`.
            let importers = std::mem::take(&mut module.importers);
            for (id, other) in by_id.iter() {
                if !other.names.is_disjoint(&importers) {
                    outdated.push(id.clone());
                }
            }
        }
    }

    /// Returns the modules that have been dropped since the last call.
    pub fn take_dropped_modules(&self) -> Vec<ModuleSource> {
        std::mem::take(&mut lock(&self.used).dropped).into_values().collect()
    }

    /// Returns whether a module has run to its end, and has not been dropped since.
    pub fn is_loaded(&self, module: &ModuleSource) -> bool {
        lock(&self.loaded).contains_key(&module.id)
    }
}

/// Returns `None` unless the file is regular and readable.
#[expect(clippy::disallowed_methods, reason = "`permitted_source` has checked the file")]
fn content_hash(file: &Path) -> Option<u64> {
    if !file.is_file() {
        return None;
    }

    let mut hasher = DefaultHasher::new();
    hasher.write(&script_text::read_bytes(file).ok()?);
    Some(hasher.finish())
}
