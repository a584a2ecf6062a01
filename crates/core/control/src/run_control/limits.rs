//! The limits of operations, real time and memory.

use std::sync::atomic::Ordering;
use std::time::Instant;

use agencysh_os::memory::MemoryMeter;

use super::RunControl;
use crate::Stop;

impl RunControl {
    /// Limits the operations of each run; a second limit is ignored.
    pub fn limit_operations(&self, max: u64) {
        self.inner.max_operations.get_or_init(|| max);
    }

    /// Sets the latest real time at which any future run must end. A second limit is ignored. This is meant
    /// for simulations, whose waits take no real time, so it does not shorten a wait.
    pub fn limit_real_time(&self, end: Instant) {
        self.inner.real_limit.get_or_init(|| end);
    }

    /// Limits the bytes that threads allocate while they check this control; a second limit is ignored.
    pub fn limit_memory(&self, max: u64) {
        self.inner.memory.get_or_init(|| MemoryMeter::new(max));
    }

    /// Counts the memory that this thread has allocated. A thread that works for the run calls this before it ends.
    pub fn count_memory(&self) {
        self.measure_memory(MemoryMeter::measure);
    }

    /// Bytes that count towards the memory limit. After the limit is exceeded, the result stays at or above the limit
    /// until the excess has been reported.
    pub fn memory_in_use(&self) -> u64 {
        self.inner.memory.get().map_or(0, MemoryMeter::in_use)
    }

    /// Fails if this many more bytes would exceed the memory limit. It is for work that cannot be cancelled.
    pub fn check_room(&self, bytes: u64) -> Result<(), Stop> {
        match self.inner.memory.get() {
            Some(memory) => memory.check_room(bytes).map_err(|max| Stop::TooMuchMemory { max }),
            None => Ok(()),
        }
    }

    /// Returns true once after the memory limit has been exceeded. If the run goes on growing, it is stopped.
    pub fn take_memory_excess(&self) -> bool {
        self.inner.memory.get().is_some_and(MemoryMeter::take_excess)
    }

    pub(super) fn measure_memory(&self, measure: fn(&MemoryMeter) -> Result<(), u64>) {
        if let Some(Err(max)) = self.inner.memory.get().map(measure) {
            self.stop_run(Stop::TooMuchMemory { max });
        }
    }

    /// Counts one operation and returns the total. Stops the run if the total exceeds the limit.
    pub fn count_operation(&self) -> u64 {
        // Only one thread of a run computes at a time, so the addition need not be atomic.
        let operations = self.inner.operations.load(Ordering::Relaxed) + 1;
        self.inner.operations.store(operations, Ordering::Relaxed);
        if let Some(&max) = self.inner.max_operations.get()
            && operations > max
        {
            self.stop_run(Stop::TooManyOperations { max });
        }
        operations
    }
}
