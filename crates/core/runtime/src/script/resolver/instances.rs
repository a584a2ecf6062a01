//! Keeps a run from loading a module both as JavaScript and as its ported version, each with a state of its own.
//!
//! Each language prefers its own files. So the version that is asked for first is the one that everybody gets.
//!
//! Whether a version is in use is not recorded here, but taken from the modules that are loaded. So one that has been
//! dropped, has failed to load, or has only been looked up, never stands in the way of the other.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use super::{ModuleSource, Resolver};
use crate::kinds;
use crate::language::{Language, Original};
use crate::script::paths::has_extension;
use crate::{NativeError, lock};

/// The files that have been asked for since the last script began.
#[derive(Default)]
pub(super) struct Instances {
    /// The file that is used for each, by [`ModuleSource::id`].
    chosen: HashMap<String, ModuleSource>,
    /// The ported modules, by the paths of their originals.
    ported: HashMap<PathBuf, ModuleSource>,
}

impl Instances {
    /// Makes the next entry of the REPL check again that one version can stand for the other, as it may be edited.
    pub(super) fn forget_substitutes(&mut self) {
        self.chosen.retain(|id, chosen| *id == chosen.id);
    }
}

impl Resolver {
    /// Lets a script that has nothing to do with the earlier ones choose its own versions.
    pub fn forget_instances(&self) {
        *lock(&self.instances) = Instances::default();
    }

    /// Returns the version of a module that this run uses.
    ///
    /// # Errors
    /// The other version is in use, and the two may differ.
    pub fn instance_of(&self, wanted: ModuleSource) -> Result<ModuleSource, NativeError> {
        if wanted.text.is_some() {
            return Ok(wanted);
        }
        let Some(language) = self.context.catalogue.language() else {
            return Ok(wanted);
        };

        let instances = &mut *lock(&self.instances);
        let is_in_use = |module: &&ModuleSource| self.is_loaded(module) || self.check_not_loading(module).is_err();
        if let Some(chosen) = instances.chosen.get(&wanted.id).filter(is_in_use) {
            return Ok(chosen.clone());
        }

        let mut other = None;
        if !has_extension(&wanted.path, "rhai") {
            if let Some(port) = instances.ported.get(Path::new(&wanted.id)).filter(is_in_use) {
                // The original may have been edited since the port was loaded.
                let original = self.original_of(language, port);
                other = original.map(|original| (port.clone(), original));
            }
        } else if let Some(original) = self.original_of(language, &wanted) {
            let used = instances.chosen.get(&*original.path.to_string_lossy());
            match used.filter(is_in_use) {
                Some(used) => other = Some((used.clone(), original)),
                None => {
                    instances.ported.insert(original.path, wanted.clone());
                }
            }
        }

        let chosen = match other {
            None => wanted.clone(),
            Some((used, original)) if original.is_equivalent => used,
            Some((used, _)) => return Err(two_versions(&used, &wanted)),
        };
        instances.chosen.insert(wanted.id, chosen.clone());
        Ok(chosen)
    }

    fn original_of(&self, language: &dyn Language, port: &ModuleSource) -> Option<Original> {
        language.original_of(&port.path, &self.read(port).ok()?)
    }
}

fn two_versions(used: &ModuleSource, wanted: &ModuleSource) -> NativeError {
    let message = format!(
        "this run would load both '{}' and '{}', which differ and would each have their own state; \
         remove the JavaScript, or port it again",
        used.name, wanted.name
    );
    NativeError::plain(kinds::IMPORT_TWO_VERSIONS, message)
}
