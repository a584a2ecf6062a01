//! Log lines of servers in this process, on their way to the log of a host.
//!
//! Servers run on other threads, but a host calls its log sink only on the thread of its script. So the lines wait
//! here.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::time::SystemTime;

use agencysh_os::lock;

use crate::LogLevel;

/// Log topic of the lines.
pub const TOPIC: &str = "agency";

/// Bounds the memory used while the host runs no script, and so takes no lines.
const MAX_LINES: usize = 100_000;

/// One log line of a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueuedLine {
    /// The time on the server's clock.
    pub time: SystemTime,
    /// Severity.
    pub level: LogLevel,
    /// The message, which names the server.
    pub text: String,
}

/// The lines that a host has not logged yet, and the level that it wants.
#[derive(Debug, Default)]
pub struct LogQueue {
    level: AtomicU8,
    /// True if the queue is not empty; can be checked without a lock.
    has_lines: AtomicBool,
    queue: Mutex<LineQueue>,
}

#[derive(Debug, Default)]
struct LineQueue {
    lines: VecDeque<QueuedLine>,
    dropped: usize,
}

impl LogQueue {
    /// Sets the host's level of [`TOPIC`].
    pub fn set_level(&self, level: LogLevel) {
        self.level.store(level as u8, Ordering::Relaxed);
    }

    /// Returns whether the host wants lines of this level.
    pub fn is_enabled(&self, level: LogLevel) -> bool {
        level as u8 <= self.level.load(Ordering::Relaxed)
    }

    /// Adds a line; the oldest one is dropped if there are too many.
    pub fn push(&self, line: QueuedLine) {
        let mut queue = lock(&self.queue);
        queue.lines.push_back(line);
        if queue.lines.len() > MAX_LINES {
            queue.lines.pop_front();
            queue.dropped += 1;
        }
        self.has_lines.store(true, Ordering::Relaxed);
    }

    /// Returns whether there is something to take; cheap enough for each operation of a script.
    #[inline]
    pub fn has_lines(&self) -> bool {
        self.has_lines.load(Ordering::Relaxed)
    }

    /// Removes all lines, the oldest first. If earlier ones were dropped, a warning before them says so.
    pub fn take(&self) -> VecDeque<QueuedLine> {
        let mut queue = lock(&self.queue);
        self.has_lines.store(false, Ordering::Relaxed);
        let LineQueue { mut lines, dropped } = std::mem::take(&mut *queue);

        if dropped > 0
            && let Some(first) = lines.front()
        {
            let text = format!("{dropped} earlier log lines of the agents were dropped");
            lines.push_front(QueuedLine {
                time: first.time,
                level: LogLevel::Warning,
                text,
            });
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropped_lines_are_reported() {
        let log = LogQueue::default();
        for number in 0..MAX_LINES + 2 {
            let (time, text) = (SystemTime::UNIX_EPOCH, number.to_string());
            log.push(QueuedLine {
                time,
                level: LogLevel::Trace,
                text,
            });
        }

        let lines = log.take();
        assert_eq!(lines[0].text, "2 earlier log lines of the agents were dropped");
        assert_eq!((lines[1].text.as_str(), lines.len()), ("2", MAX_LINES + 1));
        assert!(!log.has_lines() && log.take().is_empty());
    }
}
