//! Log lines of the client and of servers in this process, on their way to the log of a host.
//!
//! They may come from any thread, but a host calls its log sink only on the thread that has called the host. So the
//! lines wait here.

use std::collections::VecDeque;
use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{self, ThreadId};
use std::time::SystemTime;

use agencysh_os::lock;

use crate::{LogLevel, TopicLevels};

/// The topics of ArangoDB under which the client and the servers log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogTopic {
    /// The Raft trace of agents.
    Agency,
    /// Redirects, changes of leader, retries and pauses of the agency client.
    AgencyComm,
    /// HTTP requests.
    HttpClient,
}

impl LogTopic {
    const ALL: [Self; 3] = [Self::Agency, Self::AgencyComm, Self::HttpClient];

    /// The name in settings and in log lines.
    pub fn name(self) -> &'static str {
        match self {
            Self::Agency => "agency",
            Self::AgencyComm => "agencycomm",
            Self::HttpClient => "httpclient",
        }
    }
}

/// Bounds the memory used while the host runs no script, and so takes no lines.
const MAX_LINES: usize = 100_000;

/// One log line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueuedLine {
    /// The time of the event, real or simulated.
    pub time: SystemTime,
    /// Severity.
    pub level: LogLevel,
    /// Topic.
    pub topic: LogTopic,
    /// The message.
    pub text: String,
}

/// The lines that a host has not logged yet, and the levels that it wants.
#[derive(Debug, Default)]
pub struct LogQueue {
    /// The most verbose `LogLevel` that is wanted, indexed by `LogTopic`. The initial 0 is below even `Fatal`.
    levels: [AtomicU8; LogTopic::ALL.len()],
    /// True if the queue is not empty; can be checked without a lock.
    has_lines: AtomicBool,
    queue: Mutex<LineQueue>,
    consumer: Mutex<Option<Consumer>>,
}

/// The thread of the host, and the callback that moves the queued lines to its log.
#[derive(Clone)]
struct Consumer {
    thread: ThreadId,
    drain: Arc<dyn Fn() + Send + Sync>,
}

impl fmt::Debug for Consumer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.thread.fmt(formatter)
    }
}

#[derive(Debug, Default)]
struct LineQueue {
    lines: VecDeque<QueuedLine>,
    /// The number of lines that were lost to `MAX_LINES` since the last `take`.
    dropped: usize,
}

impl LogQueue {
    /// Copies the host's levels, so that they can be checked without a lock.
    pub fn set_levels(&self, levels: &TopicLevels) {
        for topic in LogTopic::ALL {
            self.levels[topic as usize].store(levels.level_of(topic.name()) as u8, Ordering::Relaxed);
        }
    }

    /// Returns whether the host wants lines of this topic and level.
    pub fn is_enabled(&self, topic: LogTopic, level: LogLevel) -> bool {
        level as u8 <= self.levels[topic as usize].load(Ordering::Relaxed)
    }

    /// Makes the current thread the one on which [`Self::flush`] calls `drain`.
    pub fn set_consumer(&self, drain: impl Fn() + Send + Sync + 'static) {
        *lock(&self.consumer) = Some(Consumer {
            thread: thread::current().id(),
            drain: Arc::new(drain),
        });
    }

    /// Lets the host log the lines now, if this is its thread.
    pub fn flush(&self) {
        // The clone lets the callback run without the lock.
        let consumer = lock(&self.consumer).clone();
        if let Some(consumer) = consumer.filter(|consumer| consumer.thread == thread::current().id()) {
            (consumer.drain)();
        }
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
            let text = format!("{dropped} earlier log lines were dropped");
            lines.push_front(QueuedLine {
                time: first.time,
                level: LogLevel::Warning,
                topic: first.topic,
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
            let time = SystemTime::UNIX_EPOCH;
            let text = number.to_string();
            log.push(QueuedLine {
                time,
                level: LogLevel::Trace,
                topic: LogTopic::Agency,
                text,
            });
        }

        let lines = log.take();
        assert_eq!(lines[0].text, "2 earlier log lines were dropped");
        assert_eq!((lines[1].text.as_str(), lines.len()), ("2", MAX_LINES + 1));
        assert!(!log.has_lines() && log.take().is_empty());
    }
}
