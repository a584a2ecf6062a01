//! The cache of the loader, which lasts until the end of a run.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use agencysh_runtime::lock;
use agencysh_runtime::script::resolver::Resolver;

use super::lookup::{Importer, ResolvedModule};

/// The modules that a run has found. A missing one is not recorded, because the script may yet create it.
#[derive(Default)]
pub struct FoundModules {
    run_number: u64,
    pub(super) required: Mutex<HashMap<RequireKey, ResolvedModule>>,
    /// ArangoDB's own files for modules that are ours, by their names.
    pub(super) installed: Mutex<HashMap<String, PathBuf>>,
    /// The texts of JSON files, by their canonical paths.
    pub(super) json: Mutex<HashMap<String, String>>,
}

/// All that the result of a `require` depends on. The files of a directory share their searches.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct RequireKey {
    pub(super) folder: PathBuf,
    pub(super) importer: Importer,
    pub(super) name: String,
}

impl FoundModules {
    /// Returns the cache of the current run.
    pub(super) fn of(resolver: &Resolver) -> Arc<Self> {
        let run_number = resolver.run_number();
        let latest = resolver.context.extension::<Mutex<Arc<Self>>>();
        let mut latest = lock(&latest);
        if latest.run_number != run_number {
            *latest = Arc::new(Self {
                run_number,
                ..Self::default()
            });
        }
        Arc::clone(&latest)
    }
}
