//! Keeps a run from loading a module both as JavaScript and as its ported version, each with a state of its own.
//!
//! Each language prefers its own files. So the version that is asked for first is the one that everybody gets.

use std::collections::HashMap;
use std::path::Path;

use super::{ModuleSource, Resolver};
use crate::language::Original;
use crate::script::paths::has_extension;
use crate::{NativeError, lock};

/// The files that have been asked for since the last script began.
#[derive(Default)]
pub(super) struct Instances {
    /// The file that is used for each, by [`ModuleSource::id`].
    chosen: HashMap<String, ModuleSource>,
    /// The ported modules that are used, with their originals.
    ported: Vec<(ModuleSource, Original)>,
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
        let Some(language) = self.linker.language() else {
            return Ok(wanted);
        };

        let instances = &mut *lock(&self.instances);
        if let Some(chosen) = instances.chosen.get(&wanted.id) {
            return Ok(chosen.clone());
        }

        let mut other = None;
        if !has_extension(&wanted.path, "rhai") {
            let mut ported = instances.ported.iter();
            other = ported
                .find(|(_, original)| original.path == Path::new(&wanted.id))
                .cloned();
        } else if let Ok(text) = self.read(&wanted)
            && let Some(original) = language.original_of(&wanted.path, &text)
        {
            match instances.chosen.get(&*original.path.to_string_lossy()) {
                Some(used) => other = Some((used.clone(), original)),
                None => instances.ported.push((wanted.clone(), original)),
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
}

fn two_versions(used: &ModuleSource, wanted: &ModuleSource) -> NativeError {
    let message = format!(
        "this run would load both '{}' and '{}', which differ and would each have their own state; \
         remove the JavaScript, or port it again",
        used.name, wanted.name
    );
    NativeError::plain("import.two_versions", message)
}
