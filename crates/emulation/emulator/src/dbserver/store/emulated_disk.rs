//! A DB-server's part of an [`EmulatedDisk`](crate::environment::EmulatedDisk).
//!
//! It keeps records, not the bytes of a journal. Unlike an agent's part it has a cache, as writes without `waitForSync`
//! are confirmed before they are durable.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;

use super::{StoreContents, Stored};
use crate::lock;

/// Time after which the operating system has written data that nobody has synced.
const WRITE_BACK_DELAY: Duration = Duration::from_secs(5);

/// The contents of one store. Clones share them.
#[derive(Clone, Debug)]
pub(crate) struct Disk<T: Stored>(Arc<Mutex<Written<T>>>);

#[derive(Debug)]
struct Written<T: Stored> {
    synced: StoreContents<T>,
    /// Later records, with the time at which they were written.
    cached: VecDeque<(Instant, T::Record)>,
}

impl<T: Stored> Written<T> {
    /// Syncs the records that are at least this old.
    fn sync(&mut self, age: Duration) {
        while let Some((_, record)) = self.cached.pop_front_if(|(written, _)| written.elapsed() >= age) {
            T::apply(&mut self.synced, record);
        }
    }
}

impl<T: Stored> Default for Disk<T> {
    fn default() -> Self {
        Self(Arc::new(Mutex::new(Written {
            synced: StoreContents::new(),
            cached: VecDeque::new(),
        })))
    }
}

impl<T: Stored> Disk<T> {
    /// Syncs and returns everything, as a journal does when it is opened.
    pub(super) fn open(&self) -> StoreContents<T> {
        let mut disk = lock(&self.0);
        disk.sync(Duration::ZERO);
        disk.synced.clone()
    }

    pub(super) fn write(&self, records: &[T::Record], sync: bool) {
        let mut disk = lock(&self.0);
        let now = Instant::now();
        disk.cached.extend(records.iter().map(|record| (now, record.clone())));
        disk.sync(if sync { Duration::ZERO } else { WRITE_BACK_DELAY });
    }

    /// Forgets what a crash of the machine would lose now.
    pub(crate) fn lose_unsynced(&self) {
        let mut disk = lock(&self.0);
        disk.sync(WRITE_BACK_DELAY);
        disk.cached.clear();
    }
}
