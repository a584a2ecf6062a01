//! Measures the memory that the scripts of one host use, in a process that may also run other hosts.
//!
//! A library cannot hook the allocator, so this asks the operating system. The resident size shows how much the process
//! has grown, and the page faults of each thread show which thread caused it. There is no way to know who freed memory,
//! so every host is credited with it. That way, no host is charged for another's memory.
//!
//! `MemoryMeter` takes the readings, and `MemoryAccount` does the arithmetic. The limit is enforced in two stages. When
//! a run first exceeds it, `take_excess` returns true once, for an error that the script can catch. If the run keeps
//! growing, `measure` fails, which ends the run.

use std::cell::Cell;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use nix::sys::resource::{UsageWho, getrusage};
use nix::unistd::{SysconfVar, sysconf};

use crate::lock;

/// Minimum time between two measurements of a thread.
const MEASURE_INTERVAL: Duration = Duration::from_millis(2);

/// Used if the operating system does not report its page size.
const DEFAULT_PAGE_BYTES: u64 = 4096;

/// Number of page faults in a run between readings of the resident size. Reading it is much slower than counting
/// faults.
const FAULTS_BETWEEN_READINGS: u64 = 16;

#[cfg(target_os = "linux")]
const THIS_THREAD: UsageWho = UsageWho::RUSAGE_THREAD;
#[cfg(not(target_os = "linux"))]
const THIS_THREAD: UsageWho = UsageWho::RUSAGE_SELF;

thread_local! {
    /// The total of this thread's page faults at the last call of `take_thread_faults`.
    static COUNTED_FAULTS: Cell<u64> = const { Cell::new(0) };
    static MEASURED_AT: Cell<Option<Instant>> = const { Cell::new(None) };
}

static PRESSURE_HANDLER: Mutex<Option<fn()>> = Mutex::new(None);

/// Sets a function that is called once, when the process first holds more than half of a host's limit.
///
/// Pages that the allocator keeps for reuse are resident, so they count against the limit. A program that knows its
/// allocator can make it return them to the system from then on. The function must not call this module, whose
/// locks are held.
pub fn on_memory_pressure(handler: fn()) {
    *lock(&PRESSURE_HANDLER) = Some(handler);
}

/// Measures the memory of a host against its limit.
pub struct MemoryMeter {
    account: Mutex<MemoryAccount>,
}

impl MemoryMeter {
    /// A meter with a limit in bytes; memory that is in use already does not count.
    pub fn new(limit: u64) -> Self {
        // Discard the page faults that this thread has had so far.
        take_thread_faults();

        let page_bytes = sysconf(SysconfVar::PAGE_SIZE).ok().flatten();
        let page_bytes = page_bytes.map_or(DEFAULT_PAGE_BYTES, |bytes| bytes as u64);
        let last = MemoryReading::now(page_bytes).unwrap_or_default();
        let account = MemoryAccount {
            limit,
            page_bytes,
            last,
            ..MemoryAccount::default()
        };

        Self {
            account: Mutex::new(account),
        }
    }

    /// Starts a run on this thread. The thread's earlier work is not charged to the script.
    pub fn start_run(&self) {
        take_thread_faults();
        lock(&self.account).start_run();
    }

    /// Like [`Self::measure`], but does nothing if this thread has just measured.
    pub fn measure_if_due(&self) -> Result<(), u64> {
        let now = Instant::now();
        if MEASURED_AT.get().is_some_and(|last| now - last < MEASURE_INTERVAL) {
            return Ok(());
        }
        MEASURED_AT.set(Some(now));
        self.measure()
    }

    /// Adds the memory that this thread has allocated. Returns the limit as an error if the run must stop.
    pub fn measure(&self) -> Result<(), u64> {
        let mut account = lock(&self.account);
        account.new_faults += take_thread_faults();
        if account.new_faults < FAULTS_BETWEEN_READINGS {
            return Ok(());
        }

        let mut reading = MemoryReading::now(account.page_bytes);
        if reading.is_some_and(|reading| reading.resident > account.limit / 2)
            && let Some(handler) = lock(&PRESSURE_HANDLER).take()
        {
            handler();
            reading = MemoryReading::now(account.page_bytes);
        }
        reading.map_or(Ok(()), |reading| account.add(reading))
    }

    /// Bytes that the host holds. After the limit is exceeded, the result stays at or above the limit until the excess
    /// has been reported.
    pub fn in_use(&self) -> u64 {
        let account = lock(&self.account);
        if account.has_unreported_excess {
            account.held.max(account.limit)
        } else {
            account.held
        }
    }

    /// Returns the limit as an error if this many more bytes would exceed it.
    pub fn check_room(&self, bytes: u64) -> Result<(), u64> {
        let account = lock(&self.account);
        if account.held.saturating_add(bytes) > account.limit {
            return Err(account.limit);
        }
        Ok(())
    }

    /// Whether the limit was exceeded since the last call.
    pub fn take_excess(&self) -> bool {
        std::mem::take(&mut lock(&self.account).has_unreported_excess)
    }
}

fn page_faults(who: UsageWho) -> u64 {
    getrusage(who).map_or(0, |usage| usage.minor_page_faults() as u64)
}

/// Returns the page faults of this thread since the last call.
fn take_thread_faults() -> u64 {
    let faults = page_faults(THIS_THREAD);
    faults.saturating_sub(COUNTED_FAULTS.replace(faults))
}

/// Counters of the process.
#[derive(Clone, Copy, Default)]
struct MemoryReading {
    faults: u64,
    /// Resident bytes without mapped files, such as the program itself.
    resident: u64,
}

impl MemoryReading {
    fn now(page_bytes: u64) -> Option<Self> {
        let text = std::fs::read_to_string("/proc/self/statm").ok()?;
        // The fields begin with the total, resident and shared pages; see `proc_pid_statm(5)`.
        let pages = |index| text.split(' ').nth(index)?.parse::<u64>().ok();
        let resident = pages(1)?.saturating_sub(pages(2)?) * page_bytes;
        Some(Self {
            faults: page_faults(UsageWho::RUSAGE_SELF),
            resident,
        })
    }
}

/// The estimate of one host's memory, which each reading updates. All sizes are in bytes.
#[derive(Default)]
struct MemoryAccount {
    limit: u64,
    page_bytes: u64,
    last: MemoryReading,
    /// Page faults of the run since the last reading.
    new_faults: u64,
    /// Lower bound of the memory of all runs so far.
    held: u64,
    held_before_run: u64,
    /// Upper bound of the memory of this run.
    touched: u64,
    /// Growth of the process during this run; `None` before its first reading.
    growth: Option<u64>,
    /// The value of `touched` when the limit was exceeded.
    exceeded_at: Option<u64>,
    has_unreported_excess: bool,
}

impl MemoryAccount {
    fn start_run(&mut self) {
        let Self {
            limit,
            page_bytes,
            last,
            held,
            ..
        } = *self;
        *self = Self {
            limit,
            page_bytes,
            last,
            held,
            held_before_run: held,
            ..Self::default()
        };
    }

    /// Charges the run with its share of the change since the last reading, and then checks the limit.
    ///
    /// The resident size shows only the net change. The page faults tell how much the process has taken from the
    /// system, and whatever part of that has not made it grow must have been returned.
    fn add(&mut self, reading: MemoryReading) -> Result<(), u64> {
        let last = std::mem::replace(&mut self.last, reading);
        // At least one fault is assumed, because this is a divisor below.
        let faults = reading.faults.saturating_sub(last.faults).max(1);
        let own_faults = std::mem::take(&mut self.new_faults).min(faults);

        // One fault can map a huge page.
        let taken = (faults * self.page_bytes).max(reading.resident.saturating_sub(last.resident));
        let returned = last.resident + taken - reading.resident;
        // The run's share of the memory is its share of the page faults.
        let own = (u128::from(taken) * u128::from(own_faults) / u128::from(faults)) as u64;

        // Before the first reading of a run, the process may have grown for other reasons.
        let growth = self
            .growth
            .map_or(own, |growth| growth + taken)
            .saturating_sub(returned);
        self.growth = Some(growth);
        self.held = (self.held + own).saturating_sub(returned);
        self.held_before_run = self.held_before_run.min(self.held);
        self.touched = (self.touched + own).min(growth);

        self.check_limit(growth)
    }

    /// Records whether the limit is exceeded, and returns it as an error if the run has to end.
    ///
    /// After the first excess, the script may take another quarter of the limit while it handles the error. A run that
    /// is far over the limit ends at once.
    fn check_limit(&mut self, growth: u64) -> Result<(), u64> {
        if !self.is_exceeded(growth) {
            self.exceeded_at = None;
            self.has_unreported_excess = false;
            return Ok(());
        }

        // An excess is reported once, as an error that the script can catch; going far beyond the limit ends the run.
        self.has_unreported_excess |= self.exceeded_at.is_none();
        let exceeded_at = *self.exceeded_at.get_or_insert(self.touched);
        let has_ignored_error = self.touched.saturating_sub(exceeded_at) > self.limit / 4;
        let is_far_over_limit = self.held / 3 > self.limit.max(self.held_before_run);
        if has_ignored_error || is_far_over_limit {
            return Err(self.limit);
        }
        Ok(())
    }

    /// Returns whether the host is over its limit, or the process has grown by more than twice the limit. In both
    /// cases, this run must account for more than a quarter of the limit.
    fn is_exceeded(&self, growth: u64) -> bool {
        // The allocator may keep memory that an earlier run has freed, which must not fail a modest run.
        let is_over_limit = self.held > self.limit && self.held - self.held_before_run > self.limit / 4;
        // This applies when several runs grow at once, or when memory freed by other runs hides this run's growth.
        let fills_process = growth / 2 > self.limit && self.touched > self.limit / 4;
        is_over_limit || fills_process
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An account with a limit of 100 pages of one byte.
    fn account() -> MemoryAccount {
        MemoryAccount {
            limit: 100,
            page_bytes: 1,
            growth: Some(0),
            ..MemoryAccount::default()
        }
    }

    /// Returns whether the script gets an error that it can catch; fails if the run ends.
    fn step(account: &mut MemoryAccount, own: u64, others: u64, freed: u64) -> Result<bool, u64> {
        let MemoryReading { faults, resident } = account.last;
        account.new_faults = own;
        let taken = own + others;
        account.add(MemoryReading {
            faults: faults + taken,
            resident: resident + taken - freed,
        })?;
        Ok(std::mem::take(&mut account.has_unreported_excess))
    }

    #[test]
    fn an_excess_is_reported_once_and_further_growth_ends_the_run() {
        let mut account = account();
        assert_eq!(step(&mut account, 100, 0, 0), Ok(false));
        assert_eq!(step(&mut account, 1, 0, 0), Ok(true));
        assert_eq!(step(&mut account, 25, 0, 0), Ok(false));
        assert_eq!(step(&mut account, 1, 0, 0), Err(100));
    }

    #[test]
    fn returned_memory_does_not_count() {
        let mut account = account();
        for _ in 0..10 {
            assert_eq!(step(&mut account, 110, 0, 0), Ok(true));
            assert_eq!(step(&mut account, 1, 0, 111), Ok(false));
        }
    }

    #[test]
    fn the_memory_of_other_threads_does_not_count() {
        let mut busy = account();
        assert_eq!(step(&mut busy, 60, 0, 0), Ok(false));
        for _ in 0..12 {
            assert_eq!(step(&mut busy, 30, 10, 30), Ok(false));
        }
        assert_eq!(step(&mut account(), 20, 5000, 0), Ok(false));
    }

    #[test]
    fn runs_that_grow_together_share_twice_the_limit() {
        let mut account = account();
        assert_eq!(step(&mut account, 40, 160, 0), Ok(false));
        assert_eq!(step(&mut account, 1, 4, 0), Ok(true));
    }

    #[test]
    fn huge_pages_count_with_their_size() {
        let mut account = MemoryAccount {
            new_faults: 2,
            ..account()
        };
        assert_eq!(
            account.add(MemoryReading {
                faults: 2,
                resident: 120
            }),
            Ok(())
        );
        assert!(account.has_unreported_excess);
    }

    #[test]
    fn a_run_after_an_excess_may_take_a_quarter_of_the_limit() {
        let mut account = account();
        assert_eq!(step(&mut account, 110, 0, 0), Ok(true));
        account.start_run();
        assert_eq!(step(&mut account, 25, 0, 0), Ok(false));
        assert_eq!(step(&mut account, 1, 0, 0), Ok(true));
    }
}
