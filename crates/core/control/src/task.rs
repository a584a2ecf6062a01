//! The task for which a thread works.
//!
//! A *task* is a part of a run that takes turns with others on the run's thread. Each has its own limits in the run's
//! [`RunControl`](crate::RunControl). A thread that helps with a call works for the task that has made it, even while
//! another task is running.

use std::cell::RefCell;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

thread_local! {
    static CURRENT: RefCell<Option<Task>> = const { RefCell::new(None) };
}

/// Identifies a task. It is displayed as `task 2`, or as `task 2.1` for the first task that this one has started.
#[derive(Debug, Clone)]
pub struct Task(Arc<TaskName>);

#[derive(Debug)]
struct TaskName {
    id: u64,
    number: usize,
    parent: Option<Task>,
}

impl Task {
    /// Creates a task inside the current one. `number` is its position among those that begin together, from 1.
    pub(crate) fn new(number: usize) -> Self {
        static NEXT_ID: AtomicU64 = AtomicU64::new(1);
        Self(Arc::new(TaskName {
            id: NEXT_ID.fetch_add(1, Ordering::Relaxed),
            number,
            parent: Self::current(),
        }))
    }

    /// The task for which this thread works.
    pub fn current() -> Option<Self> {
        // A host may be dropped while the variables of its thread are being destroyed.
        CURRENT.try_with(|current| current.borrow().clone()).ok()?
    }

    /// Makes this thread work for `task`, and returns the one for which it has worked so far.
    pub fn replace_current(task: Option<Self>) -> Option<Self> {
        CURRENT.replace(task)
    }

    /// A number that no other task of the process has.
    pub fn id(&self) -> u64 {
        self.0.id
    }

    /// Its position among the tasks that have begun together with it, from 1.
    pub fn number(&self) -> usize {
        self.0.number
    }

    /// Its number after those of the tasks around it, such as `2.1`.
    pub fn path(&self) -> String {
        match &self.0.parent {
            Some(parent) => format!("{}.{}", parent.path(), self.number()),
            None => self.number().to_string(),
        }
    }

    /// Returns whether this is `outer`, or a task inside that.
    pub fn is_within(&self, outer: &Self) -> bool {
        std::iter::successors(Some(self), |task| task.0.parent.as_ref()).any(|task| task == outer)
    }
}

impl PartialEq for Task {
    fn eq(&self, other: &Self) -> bool {
        self.id() == other.id()
    }
}

impl fmt::Display for Task {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "task {}", self.path())
    }
}
