//! Fibers: coroutines of one thread that take turns whenever one of them waits. They carry the tasks of scripts.
//!
//! [`sleep`], [`poll`] and [`recv_timeout`] replace the blocking calls with these names. In a fiber, they *switch*: the
//! fiber is suspended, and its scheduler resumes another. Everywhere else they block the thread.
//!
//! A fiber that is *pinned* does not switch. Each [`lock`](crate::lock) pins it, because the next fiber could block the
//! thread on that lock, and the holder would never be resumed.
//!
//! * `group`: fibers with the queue of those that can run
//! * `reactor`: wakes fibers when their files are ready or their timeouts have passed

mod group;
mod reactor;

use std::cell::{Cell, RefCell};
use std::marker::PhantomData;
use std::os::fd::AsFd;
use std::rc::Rc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::task::Waker;
use std::time::{Duration, Instant};

use corosensei::Yielder;
use nix::errno::Errno;
use nix::poll::{PollFd, PollTimeout};

pub use group::FiberGroup;
use reactor::Reactor;

/// How often a fiber looks for the result of another thread, which cannot wake it.
pub const THREAD_POLL_INTERVAL: Duration = Duration::from_millis(1);

scoped_tls::scoped_thread_local!(static YIELDER: Yielder<(), ()>);

thread_local! {
    /// The number of reasons not to switch. Outside of fibers, there is always one.
    static PINS: Cell<usize> = const { Cell::new(1) };
    static RUNNING: RefCell<Option<RunningFiber>> = const { RefCell::new(None) };
}

/// The time in which a wait takes place. A fiber switches only in the waits on the clock of its group: a wait in real
/// time would make the order of simulated fibers depend on the machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Clock {
    /// That of the operating system.
    Real,
    /// That of the simulation at this address.
    Simulated(usize),
}

/// What the waits of a fiber need.
#[derive(Clone)]
struct RunningFiber {
    waker: Waker,
    clock: Clock,
    /// `None` in a simulation.
    reactor: Option<Rc<Reactor>>,
}

/// Keeps the waits of this thread from switching, until it is dropped.
#[must_use = "waits switch again when this is dropped"]
#[derive(Debug)]
pub struct Pinned(PhantomData<*const ()>);

/// Pins the running fiber, if there is one.
#[inline]
pub fn pin() -> Pinned {
    PINS.set(PINS.get().wrapping_add(1));
    Pinned(PhantomData)
}

impl Drop for Pinned {
    #[inline]
    fn drop(&mut self) {
        PINS.set(PINS.get().wrapping_sub(1));
    }
}

/// Returns whether a fiber is running on this thread, pinned or not.
pub fn is_in_fiber() -> bool {
    RUNNING.try_with(|running| running.borrow().is_some()) == Ok(true)
}

/// Returns whether a wait on this clock would switch now.
#[inline]
pub fn can_switch(clock: Clock) -> bool {
    PINS.get() == 0 && Waiter::on(clock).is_some()
}

/// The running fiber, at a place where it may switch.
pub struct Waiter(RunningFiber);

impl Waiter {
    /// Returns `None` if a wait on this clock has to block the thread.
    pub fn on(clock: Clock) -> Option<Self> {
        if PINS.get() > 0 {
            return None;
        }
        RUNNING.with_borrow(|running| running.clone().filter(|fiber| fiber.clock == clock).map(Self))
    }

    /// Ends [`Self::park`], from any thread. It does not wake a scheduler that blocks in real time.
    pub fn waker(&self) -> &Waker {
        &self.0.waker
    }

    /// Lets other fibers run until this one is woken, which can also happen without a reason.
    pub fn park(&self) {
        // The other fibers overwrite the scoped variable. `set` puts its present value back when it returns.
        YIELDER.with(|yielder| YIELDER.set(yielder, || yielder.suspend(())));
    }

    /// As [`Self::park`], for at most `timeout` of real time.
    pub fn park_timeout(&self, timeout: Duration) {
        let reactor = self.0.reactor.as_ref();
        let _timer = reactor.and_then(|reactor| reactor.wake_after(timeout, self.waker()));
        self.park();
    }

    /// Lets the fibers run that are ready.
    pub fn yield_now(&self) {
        self.waker().wake_by_ref();
        self.park();
    }
}

/// Keeps addresses from being used, until the result is dropped. That takes no memory.
///
/// # Errors
/// The process may not have that many more.
pub fn reserve_address_space(bytes: usize) -> std::io::Result<impl Sized> {
    corosensei::stack::DefaultStack::new(bytes)
}

/// Lets the fibers run that are ready, on whichever clock. No time passes in a simulation.
pub fn yield_now() {
    let clock = RUNNING.with_borrow(|running| running.as_ref().map(|fiber| fiber.clock));
    if let Some(waiter) = clock.and_then(Waiter::on) {
        waiter.yield_now();
    }
}

/// Sleeps in real time.
pub fn sleep(duration: Duration) {
    let Some(waiter) = Waiter::on(Clock::Real) else {
        return std::thread::sleep(duration);
    };

    let start = Instant::now();
    loop {
        waiter.park_timeout(duration.saturating_sub(start.elapsed()));
        if start.elapsed() >= duration {
            return;
        }
    }
}

/// Waits until one of `files` is ready. Returns false after the timeout, and possibly earlier, as after a signal.
///
/// # Errors
/// Those of `poll(2)`.
pub fn poll(files: &mut [PollFd<'_>], mut timeout: Duration) -> nix::Result<bool> {
    if let Some(waiter) = Waiter::on(Clock::Real)
        && let Some(reactor) = &waiter.0.reactor
    {
        let watch = |file: &PollFd<'_>| reactor.wake_when_ready(file.as_fd(), file.events(), waiter.waker());
        // A regular file cannot be watched, nor one for which another fiber is waiting.
        let watches: Option<Vec<_>> = files.iter().map(watch).collect();
        let limit = if watches.is_some() {
            timeout
        } else {
            THREAD_POLL_INTERVAL
        };
        waiter.park_timeout(timeout.min(limit));
        timeout = Duration::ZERO;
    }

    match nix::poll::poll(files, PollTimeout::try_from(timeout).unwrap_or(PollTimeout::MAX)) {
        Err(Errno::EINTR) => Ok(false),
        polled => polled.map(|ready| ready > 0),
    }
}

/// Waits for a message from another thread. The timeout may be reported early.
///
/// # Errors
/// Those of [`Receiver::recv_timeout`].
pub fn recv_timeout<T>(receiver: &Receiver<T>, timeout: Duration) -> Result<T, RecvTimeoutError> {
    let Some(waiter) = Waiter::on(Clock::Real) else {
        return receiver.recv_timeout(timeout);
    };
    waiter.park_timeout(timeout.min(THREAD_POLL_INTERVAL));
    receiver.recv_timeout(Duration::ZERO)
}

#[cfg(test)]
mod tests;
