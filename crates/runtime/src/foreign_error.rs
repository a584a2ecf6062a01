//! Errors of the embedding program, which pass through a script on their way back to it.
//!
//! A script's error is a plain map. It carries only a number, under which the run keeps the original.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::{Arc, Mutex};

use agencysh_os::lock;

/// The key of that number in the context of an error.
pub(crate) const NUMBER_KEY: &str = "source_number";

/// A script may catch any number of errors, so only the latest are kept.
const MAX_KEPT: usize = 16;

/// An error of the embedding program. It is equal only to its clones.
#[derive(Debug, Clone)]
pub(crate) struct ForeignError(pub(crate) Arc<dyn Error + Send + Sync>);

impl PartialEq for ForeignError {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

/// The latest such errors of a run, by number.
#[derive(Default)]
pub(crate) struct ForeignErrors(Mutex<BTreeMap<i64, ForeignError>>);

impl ForeignErrors {
    /// Keeps an error, and returns its number.
    pub(crate) fn keep(&self, error: ForeignError) -> i64 {
        let mut errors = lock(&self.0);
        let number = errors.last_key_value().map_or(1, |(last, _)| last + 1);
        errors.insert(number, error);
        if errors.len() > MAX_KEPT {
            errors.pop_first();
        }
        number
    }

    pub(crate) fn get(&self, number: i64) -> Option<ForeignError> {
        lock(&self.0).get(&number).cloned()
    }
}
