//! Wakes the fibers whose files are ready, or whose timeouts have passed.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd, RawFd};
use std::task::Waker;
use std::time::{Duration, Instant};

use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};
use nix::poll::PollFlags;

/// Further events wait for the next turn.
const MAX_EVENTS: usize = 1024;

/// The waits in real time of one group of fibers, and of the groups inside it.
pub(super) struct Reactor {
    poll: RefCell<Poll>,
    events: RefCell<Events>,
    files: RefCell<HashMap<Token, Waker>>,
    /// By their end and their id.
    timers: RefCell<BTreeMap<(Instant, usize), Waker>>,
    last_id: Cell<usize>,
}

impl Reactor {
    pub(super) fn new() -> io::Result<Self> {
        Ok(Self {
            poll: Poll::new()?.into(),
            events: Events::with_capacity(MAX_EVENTS).into(),
            files: RefCell::default(),
            timers: RefCell::default(),
            last_id: Cell::new(0),
        })
    }

    fn new_id(&self) -> usize {
        self.last_id.set(self.last_id.get() + 1);
        self.last_id.get()
    }

    /// Returns `None` for a timeout that never ends.
    pub(super) fn wake_after(&self, timeout: Duration, waker: &Waker) -> Option<Timer<'_>> {
        let key = (Instant::now().checked_add(timeout)?, self.new_id());
        self.timers.borrow_mut().insert(key, waker.clone());
        Some(Timer { reactor: self, key })
    }

    /// Returns `None` if the system cannot watch this file. It has to stay open until the result is dropped.
    pub(super) fn wake_when_ready(&self, file: BorrowedFd<'_>, events: PollFlags, waker: &Waker) -> Option<Watch<'_>> {
        let interest = if events.contains(PollFlags::POLLOUT) {
            Interest::WRITABLE
        } else {
            Interest::READABLE
        };
        let token = Token(self.new_id());
        let file = file.as_raw_fd();

        let poll = self.poll.borrow();
        poll.registry().register(&mut SourceFd(&file), token, interest).ok()?;
        self.files.borrow_mut().insert(token, waker.clone());
        Some(Watch {
            reactor: self,
            file,
            token,
        })
    }

    /// Blocks the thread until it can wake a fiber, for at most `timeout`.
    pub(super) fn turn(&self, timeout: Duration) {
        let mut timers = self.timers.borrow_mut();
        let next_timer = timers.first_key_value().map(|((end, _), _)| *end);
        let timeout = next_timer.map_or(timeout, |end| {
            end.saturating_duration_since(Instant::now()).min(timeout)
        });

        let mut events = self.events.borrow_mut();
        // After a signal there are no events, and the caller tries again.
        let _ = self.poll.borrow_mut().poll(&mut events, Some(timeout));
        let files = self.files.borrow();
        let ready = events.iter().filter_map(|event| files.get(&event.token()));
        ready.for_each(Waker::wake_by_ref);

        let now = Instant::now();
        while let Some(timer) = timers.first_entry()
            && timer.key().0 <= now
        {
            timer.remove().wake();
        }
    }
}

/// Cancels a timeout when it is dropped.
pub(super) struct Timer<'a> {
    reactor: &'a Reactor,
    key: (Instant, usize),
}

impl Drop for Timer<'_> {
    fn drop(&mut self) {
        self.reactor.timers.borrow_mut().remove(&self.key);
    }
}

/// Stops watching a file when it is dropped.
pub(super) struct Watch<'a> {
    reactor: &'a Reactor,
    file: RawFd,
    token: Token,
}

impl Drop for Watch<'_> {
    fn drop(&mut self) {
        self.reactor.files.borrow_mut().remove(&self.token);
        // If this fails, later events of the file wake nobody.
        let poll = self.reactor.poll.borrow();
        let _ = poll.registry().deregister(&mut SourceFd(&self.file));
    }
}
