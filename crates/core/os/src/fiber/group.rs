//! Fibers that one scheduler resumes. That scheduler may itself run in a fiber.

use std::collections::BTreeSet;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::task::{Wake, Waker};
use std::time::Duration;

use corosensei::stack::DefaultStack;
use corosensei::{Coroutine, CoroutineResult, Yielder};

use super::{Clock, PINS, RUNNING, Reactor, RunningFiber, Waiter, YIELDER};
use crate::lock;

/// The fibers of a group that have been woken.
struct ReadyQueue {
    indexes: Mutex<BTreeSet<usize>>,
    /// The fiber in which the scheduler runs, unless that cannot switch.
    scheduler: Option<Waker>,
}

struct FiberWaker {
    queue: Arc<ReadyQueue>,
    index: usize,
}

impl Wake for FiberWaker {
    fn wake(self: Arc<Self>) {
        lock(&self.queue.indexes).insert(self.index);
        if let Some(scheduler) = &self.queue.scheduler {
            scheduler.wake_by_ref();
        }
    }
}

struct Fiber<T> {
    coroutine: Coroutine<(), (), std::thread::Result<T>, DefaultStack>,
    waker: Waker,
}

/// Fibers with results of type `T`, by the index in the order of their start.
///
/// A scheduler calls [`Self::take_ready`] and [`Self::resume`] in a loop, until all of them have ended.
pub struct FiberGroup<T> {
    /// `None` for a fiber that has ended.
    fibers: Vec<Option<Fiber<T>>>,
    queue: Arc<ReadyQueue>,
    clock: Clock,
    /// Set if the scheduler waits by switching.
    scheduler: Option<Waiter>,
    reactor: Option<Rc<Reactor>>,
}

impl<T: 'static> FiberGroup<T> {
    /// Creates a group whose fibers switch in waits on `clock`.
    ///
    /// # Errors
    /// The process has too many open files.
    pub fn new(clock: Clock) -> io::Result<Self> {
        let scheduler = Waiter::on(clock);
        let reactor = match (&scheduler, clock) {
            (Some(Waiter(outer)), _) => outer.reactor.clone(),
            (None, Clock::Real) => Some(Rc::new(Reactor::new()?)),
            (None, Clock::Simulated(_)) => None,
        };
        let queue = ReadyQueue {
            indexes: Mutex::default(),
            scheduler: scheduler.as_ref().map(|waiter| waiter.waker().clone()),
        };
        Ok(Self {
            fibers: Vec::new(),
            queue: queue.into(),
            clock,
            scheduler,
            reactor,
        })
    }

    /// Adds a fiber, which is ready to begin. Only the pages of its stack that it uses take memory.
    ///
    /// # Errors
    /// The system refuses the stack.
    pub fn spawn(&mut self, stack_bytes: usize, work: impl FnOnce() -> T + 'static) -> io::Result<()> {
        let coroutine = Coroutine::with_stack(DefaultStack::new(stack_bytes)?, |yielder: &Yielder<(), ()>, ()| {
            YIELDER.set(yielder, || catch_unwind(AssertUnwindSafe(work)))
        });
        let waker = Waker::from(Arc::new(FiberWaker {
            queue: Arc::clone(&self.queue),
            index: self.fibers.len(),
        }));

        waker.wake_by_ref();
        self.fibers.push(Some(Fiber { coroutine, waker }));
        Ok(())
    }

    /// Makes all fibers ready, so that their waits look at their conditions again.
    pub fn wake_all(&self) {
        self.fibers.iter().flatten().for_each(|fiber| fiber.waker.wake_by_ref());
    }

    /// Returns the indexes of the fibers that can go on, in ascending order. There may be none.
    ///
    /// An inner group first lets the fibers of the outer one run. Otherwise, if no fiber is ready, this blocks for at
    /// most `timeout`, or in a simulation calls `simulate`, which has to let time pass.
    pub fn take_ready(&self, timeout: Duration, simulate: impl FnOnce()) -> Vec<usize> {
        let is_idle = lock(&self.queue.indexes).is_empty();
        match (&self.scheduler, &self.reactor) {
            (Some(scheduler), _) if is_idle => scheduler.park(),
            (Some(scheduler), _) => scheduler.yield_now(),
            (None, Some(reactor)) => reactor.turn(if is_idle { timeout } else { Duration::ZERO }),
            (None, None) if is_idle => simulate(),
            (None, None) => {}
        }

        let woken = std::mem::take(&mut *lock(&self.queue.indexes));
        let is_alive = |index: &usize| self.fibers[*index].is_some();
        woken.into_iter().filter(is_alive).collect()
    }

    /// Runs a fiber until it waits. If it ends instead, returns its result or its panic.
    pub fn resume(&mut self, index: usize) -> Option<std::thread::Result<T>> {
        let Fiber { coroutine, waker } = self.fibers[index].as_mut()?;
        let outer = RUNNING.replace(Some(RunningFiber {
            waker: waker.clone(),
            clock: self.clock,
            reactor: self.reactor.clone(),
        }));
        // A suspended fiber has no pins.
        let outer_pins = PINS.replace(0);

        // A fiber that is suspended leaves its own yielder in the scoped variable. An outer fiber needs its own back,
        // and outside of fibers nothing reads it.
        let step = if outer.is_some() {
            YIELDER.with(|yielder| YIELDER.set(yielder, || coroutine.resume(())))
        } else {
            coroutine.resume(())
        };
        PINS.set(outer_pins);
        RUNNING.set(outer);

        match step {
            CoroutineResult::Yield(()) => None,
            CoroutineResult::Return(result) => {
                self.fibers[index] = None;
                Some(result)
            }
        }
    }
}

impl<T> Drop for FiberGroup<T> {
    /// Unwinds the fibers that a panic of the scheduler has left suspended.
    fn drop(&mut self) {
        let _pinned = super::pin();
        if super::is_in_fiber() {
            YIELDER.with(|yielder| YIELDER.set(yielder, || self.fibers.clear()));
        } else {
            self.fibers.clear();
        }
    }
}
