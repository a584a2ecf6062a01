//! A state change of one server, job, shard or log. Events are groups of these.

use agencysh_model::{Collection, Log, Shard};

use super::EventKind;
use crate::Severity;
use crate::finding::Subject;

/// The part of a sentence in which occurrences may differ and still make one event.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Affected {
    /// A collection, or one of its shards.
    Collection(Subject),
    /// A replicated log, such as `shop/17`.
    Log(String),
}

impl Affected {
    pub(super) fn collection(collection: &Collection<'_>) -> Self {
        Self::Collection(Subject::of(collection, None))
    }

    pub(super) fn shard(shard: &Shard<'_>) -> Self {
        Self::Collection(Subject::of(&shard.collection, Some(shard.name)))
    }

    pub(super) fn log(log: &Log<'_>) -> Self {
        Self::Log(format!("{}/{}", log.database, log.id))
    }

    /// The full name of the collection or log.
    pub(super) fn name(&self) -> &str {
        match self {
            Self::Collection(subject) => &subject.name,
            Self::Log(name) => name,
        }
    }

    pub(super) fn collection_name(&self) -> Option<&str> {
        match self {
            Self::Collection(subject) => Some(&subject.name),
            Self::Log(_) => None,
        }
    }
}

/// A sentence that consists of the jobs (if it names them), `start`, the affected things, and `end`. The wording has to
/// fit both one job or shard and many.
///
/// In "job 7 made DBServer0002 the leader of shop/orders, in place of DBServer0001", for example, `start` runs from
/// "made" to "of ", and `end` begins with the comma.
#[derive(Clone, Debug)]
#[must_use]
pub(super) struct Occurrence {
    pub(super) kind: EventKind,
    pub(super) severity: Severity,
    pub(super) begins_with_jobs: bool,
    pub(super) start: String,
    pub(super) affected: Option<Affected>,
    pub(super) end: String,
    pub(super) servers: Vec<String>,
    pub(super) jobs: Vec<String>,
}

impl Occurrence {
    pub(super) fn new(kind: EventKind, severity: Severity, start: impl Into<String>) -> Self {
        Self {
            kind,
            severity,
            begins_with_jobs: false,
            start: start.into(),
            affected: None,
            end: String::new(),
            servers: Vec::new(),
            jobs: Vec::new(),
        }
    }

    pub(super) fn notice(kind: EventKind, start: impl Into<String>) -> Self {
        Self::new(kind, Severity::Notice, start)
    }

    /// Sets what is affected, and the end of the sentence.
    pub(super) fn of(self, affected: impl Into<Option<Affected>>, end: impl Into<String>) -> Self {
        Self {
            affected: affected.into(),
            end: end.into(),
            ..self
        }
    }

    pub(super) fn servers<T: Into<String>>(mut self, ids: impl IntoIterator<Item = T>) -> Self {
        self.servers.extend(ids.into_iter().map(Into::into));
        self
    }

    pub(super) fn job(mut self, id: &str) -> Self {
        self.jobs.push(id.to_owned());
        self
    }

    /// Makes a job the subject of the sentence.
    pub(super) fn by_job(self, id: &str) -> Self {
        Self {
            begins_with_jobs: true,
            ..self.job(id)
        }
    }
}
