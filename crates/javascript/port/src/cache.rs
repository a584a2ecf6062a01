//! Keeps the translations of modules on disk, for later runs.
//!
//! The key of an entry is the hash of the program and of all inputs that are known before parsing. A translation also
//! depends on what its `require` and `load` calls find. So the entry lists those lookups, and is only used if each of
//! them still has the same result.
//!
//! An entry is a line with a checksum, followed by JSON. The checksum also covers the key.

use std::sync::{Arc, LazyLock};

use agencysh_js::loader::lookup::Lookup;
use agencysh_js::loader::translation::Form;
use agencysh_os::build_id::build_id;
use agencysh_os::user_cache::UserCache;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::requires::ModuleLookup;
use crate::source::with_unix_line_ends;
use crate::{Text, Translation};

/// A translation, and the lookups for which it is valid.
#[derive(Serialize, Deserialize)]
pub(crate) struct CacheEntry {
    pub(crate) translation: Translation,
    pub(crate) lookups: Vec<ModuleLookup>,
}

/// The place of one module in the cache.
pub(crate) struct CacheSlot {
    cache: &'static UserCache,
    key: String,
}

impl CacheSlot {
    /// `None` if the text is not a module, or the process has no cache.
    pub(crate) fn of(text: Text<'_>, lookup: &Lookup<'_>) -> Option<Self> {
        static CACHE: LazyLock<Option<(Vec<u8>, UserCache)>> =
            LazyLock::new(|| Some((build_id()?, UserCache::open("translations")?)));

        // Other code is often generated or typed, and seldom large.
        let Text {
            name,
            source,
            form: Form::Module,
            session: None,
        } = text
        else {
            return None;
        };
        let (program, cache) = CACHE.as_ref()?;

        let installation = (lookup.has_installation(), lookup.search.has_startup_directory);
        let inputs = format!("{:?}", (program, name, lookup.folder, installation));
        let key = hash(&inputs, source);
        Some(Self { cache, key })
    }

    /// Returns the translation of `source`, unless it is missing, damaged or outdated.
    pub(crate) fn read(&self, source: &str, lookup: &Lookup<'_>) -> Option<Translation> {
        let content = self.cache.read(&self.key)?;
        let (checksum, json) = content.split_once('\n')?;
        if checksum != hash(&self.key, json) {
            return None;
        }

        let mut entry: CacheEntry = serde_json::from_str(json).ok()?;
        let is_current = |earlier: &ModuleLookup| lookup.find(earlier.inclusion, &earlier.name) == earlier.found;
        if !entry.lookups.iter().all(is_current) {
            return None;
        }

        let file_text: Arc<str> = with_unix_line_ends(source).into();
        for origin in &mut entry.translation.functions {
            Arc::make_mut(origin).file_text = Arc::clone(&file_text);
        }
        Some(entry.translation)
    }

    /// Stores a translation. A failure only means that the next run translates the module again.
    pub(crate) fn write(&self, entry: &CacheEntry) {
        if let Ok(json) = serde_json::to_string(entry) {
            let _ = self
                .cache
                .write(&self.key, &format!("{}\n{json}", hash(&self.key, &json)));
        }
    }
}

fn hash(first_line: &str, rest: &str) -> String {
    let mut hasher = Sha256::new();
    for part in [first_line, "\n", rest] {
        hasher.update(part.as_bytes());
    }
    hex::encode(&hasher.finalize()[..])
}
