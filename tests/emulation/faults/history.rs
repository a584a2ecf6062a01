//! The operations of all clients with their results, ordered by when they started and finished.

use std::fmt;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use agencysh_os::lock;
use serde_json::Value;

/// Data type of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum KeyKind {
    Counter,
    /// For `Set` and `Swap`.
    Register,
    /// For `Push`.
    List,
}

/// A key of the agency tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key {
    pub kind: KeyKind,
    pub number: u64,
}

impl Key {
    pub fn path(self) -> String {
        format!("/faults/{:?}/{}", self.kind, self.number)
    }

    /// Returns the value of the key in the result of a read.
    pub fn content_in(self, tree: &Value) -> Content {
        match tree.pointer(&self.path()) {
            None => Content::Missing,
            Some(Value::Array(list)) => Content::List(list.iter().map(|element| element.as_u64().unwrap()).collect()),
            Some(number) => Content::Number(number.as_u64().unwrap()),
        }
    }
}

/// The value of a key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Content {
    Missing,
    Number(u64),
    List(Vec<u64>),
}

#[derive(Clone, Debug)]
pub enum Operation {
    Increment,
    Set(u64),
    /// Compare and swap.
    Swap {
        old: Content,
        new: u64,
    },
    Push(u64),
    Read,
}

/// Result of an operation, as reported by the client.
#[derive(Clone, Debug)]
pub enum Outcome {
    /// With the value of a read.
    Applied(Option<Content>),
    PreconditionFailed,
    /// Applied before, applied later, or never.
    Unknown,
    NotApplied,
}

/// One operation of one client.
#[derive(Clone, Debug)]
pub struct Event {
    pub client: u64,
    pub key: Key,
    pub operation: Operation,
    pub outcome: Outcome,
    /// Client id of the transaction; reads have none.
    pub id: Option<String>,
    /// Index in the response.
    pub index: Option<u64>,
    /// Logical time, see [`History::now`].
    pub begin: u64,
    pub end: u64,
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            client,
            key,
            operation,
            outcome,
            begin,
            end,
            ..
        } = self;
        write!(
            f,
            "{begin:6} to {end:6}: client {client}: {key:?} {operation:?}: {outcome:?}"
        )?;

        if let Some(index) = self.index {
            write!(f, " at {index}")?;
        }
        if let Some(id) = &self.id {
            write!(f, " as {id}")?;
        }
        Ok(())
    }
}

#[derive(Default)]
pub struct History {
    clock: AtomicU64,
    events: Mutex<Vec<Event>>,
}

impl History {
    /// Returns the next logical time.
    pub fn now(&self) -> u64 {
        self.clock.fetch_add(1, Ordering::SeqCst)
    }

    pub fn add(&self, event: Event) {
        lock(&self.events).push(event);
    }

    pub fn events(&self) -> Vec<Event> {
        lock(&self.events).clone()
    }
}
