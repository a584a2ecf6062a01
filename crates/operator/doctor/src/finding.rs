//! Findings, and the problems that they are made of.
//!
//! A check returns a `Problem` for one entry of the tree. It starts with `Impact::at`, which takes the *consequence*
//! ("cannot be written") and the *cause*, and may add *subjects* ("shop/orders"), advice and a fix. The problems with
//! the same id, impact, consequence and cause are merged into a `Finding`, which is what users see.

use std::collections::BTreeMap;
use std::rc::Rc;

use agencysh_model::repair::fix_command;
use agencysh_model::words::{count, listed};
use agencysh_model::{Advice, Collection, Log, Node, Shard, Snapshot, Step};
use serde::Serialize;
use serde_json::Value as Json;

use crate::checks::{Check, Tag};

/// Number of collections, logs or jobs that a consequence names.
const MAX_SUBJECTS: usize = 3;

/// The impact of a finding on the users of the cluster; the worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Impact {
    /// Reads or writes of clients fail. For shards and logs, [`agencysh_model::Outage`] decides that, unless a term has
    /// been overwritten.
    Unavailable,
    /// Clients are served, but the cluster cannot do its own work, such as a failover.
    Blocked,
    /// Everything works, but with less redundancy or safety than intended.
    Degraded,
    /// An intended or transient state, or a limitation of the diagnosis.
    Note,
    /// Remains of something that is gone; they do no harm.
    Leftover,
}

impl Impact {
    /// The severity of findings with this impact.
    pub fn severity(self) -> Severity {
        match self {
            Self::Unavailable | Self::Blocked => Severity::Error,
            Self::Degraded => Severity::Warning,
            Self::Note | Self::Leftover => Severity::Notice,
        }
    }

    /// Its name in a report.
    pub fn label(self) -> &'static str {
        match self {
            Self::Unavailable => "unavailable",
            Self::Blocked => "blocked",
            Self::Degraded => "degraded",
            Self::Note => "for information",
            Self::Leftover => "harmless leftover",
        }
    }

    /// A problem with this impact, whose evidence is at a node.
    pub(crate) fn at(self, node: &Node<'_>, consequence: impl Into<String>, cause: impl Into<String>) -> Problem {
        Problem {
            impact: self,
            path: node.short_path(),
            subjects: Vec::new(),
            affected: Vec::new(),
            log: None,
            consequence: consequence.into(),
            cause: cause.into(),
            next_step: None,
            servers: Vec::new(),
            fix: None,
        }
    }
}

/// How urgent a finding is; the worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Something does not work.
    Error,
    /// Something will not work, or is not safe.
    Warning,
    /// Nothing needs to be done.
    Notice,
}

impl Severity {
    /// Its name in a report.
    pub fn label(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warning => "warning",
            Self::Notice => "notice",
        }
    }
}

/// All problems of one kind that have the same cause, such as the shards of a failed server.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    /// Its kind, such as `lock-stale`; [`explain`](crate::explain) describes it.
    pub id: &'static str,
    /// How urgent it is.
    pub severity: Severity,
    /// Its impact on users.
    pub impact: Impact,
    /// The consequence of the problem. It refers to servers by their short names.
    pub consequence: String,
    /// The cause of the problem.
    pub cause: String,
    /// The next step: a command, where there is one.
    pub next_step: Advice,
    /// Consequence and cause in one sentence, followed by the ids of the servers and shards in them.
    pub explanation: String,
    /// The first of `paths`.
    pub path: String,
    /// The paths of the evidence, relative to `/arango` unless they start with a slash.
    pub paths: Vec<String>,
    /// The fix as the body of a write request; `None` if there is no safe one.
    pub transaction: Option<Json>,
    /// The tags of the check that found it.
    #[serde(skip)]
    pub(crate) tags: &'static [Tag],
    /// The consequence without its subjects, such as `cannot be written`.
    #[serde(skip)]
    pub(crate) predicate: String,
    /// Everything that the consequence names or counts.
    #[serde(skip)]
    pub(crate) subjects: Vec<Subject>,
    /// All collections and shards that it is about.
    #[serde(skip)]
    pub(crate) affected: Vec<AffectedData>,
    /// The ids of the servers that its texts name.
    #[serde(skip)]
    pub(crate) servers: Vec<String>,
}

impl Finding {
    /// Merges problems with the same consequence and cause; there must be at least one.
    pub(crate) fn new(snapshot: &Snapshot, check: &Check, problems: &[&Problem], transaction: Option<Json>) -> Self {
        let id = check.id;
        let first = problems[0];
        let subjects: Vec<&Subject> = problems.iter().flat_map(|problem| &problem.subjects).collect();
        let consequence = match &subjects[..] {
            [] => first.consequence.clone(),
            _ => format!("{} {}", subject_phrase(&subjects), first.consequence),
        };
        let next_step = match (&transaction, &first.next_step) {
            (Some(_), _) => fix_command(id),
            (None, Some(next_step)) => next_step.clone(),
            (None, None) => Advice::explanation(id),
        };

        let ids = id_legend(snapshot, &first.servers, &subjects);

        Self {
            id,
            severity: first.impact.severity(),
            impact: first.impact,
            explanation: format!("{consequence}: {}{ids}", first.cause),
            consequence,
            cause: first.cause.clone(),
            next_step,
            path: first.path.clone(),
            paths: problems.iter().map(|problem| problem.path.clone()).collect(),
            transaction,
            tags: check.tags,
            predicate: first.consequence.clone(),
            subjects: subjects.into_iter().cloned().collect(),
            affected: problems.iter().flat_map(|problem| problem.affected.clone()).collect(),
            servers: first.servers.clone(),
        }
    }

    /// Returns the ids of the servers that its texts name, and every key of its paths, which may be further ones.
    pub fn possible_servers(&self) -> impl Iterator<Item = &str> {
        let keys = self.paths.iter().flat_map(|path| path.split('/'));
        self.servers.iter().map(String::as_str).chain(keys)
    }

    /// Returns whether it is about system collections, and nothing else.
    pub(crate) fn is_of_system_collections(&self) -> bool {
        !self.subjects.is_empty() && self.subjects.iter().all(|subject| subject.is_system_collection)
    }
}

/// Identifies the data that a problem affects.
#[derive(Clone, Debug)]
pub(crate) enum AffectedData {
    /// A shard, or else the collection as a whole.
    Collection {
        database: String,
        id: String,
        shard: Option<String>,
    },
    /// All collections.
    Cluster,
}

/// A problem of one entry of the tree.
#[derive(Debug)]
#[must_use]
pub(crate) struct Problem {
    pub(crate) impact: Impact,
    path: String,
    subjects: Vec<Subject>,
    affected: Vec<AffectedData>,
    /// The name of the replicated log that it is about.
    pub(crate) log: Option<String>,
    /// Printed after the names of the subjects, if any, so it must fit both singular and plural: `cannot be read`.
    pub(crate) consequence: String,
    pub(crate) cause: String,
    next_step: Option<Advice>,
    /// Ids of the servers that the texts name.
    servers: Vec<String>,
    pub(crate) fix: Option<Rc<Step>>,
}

impl Problem {
    pub(crate) fn has_subject(&self) -> bool {
        !self.subjects.is_empty()
    }

    /// Replaces the subjects with a plain name, such as `job 7`. Unlike `affecting`, this marks no data as affected.
    pub(crate) fn about(mut self, name: impl Into<String>) -> Self {
        self.subjects = vec![Subject {
            name: name.into(),
            is_system_collection: false,
            shard: None,
        }];
        self
    }

    /// Makes it a problem of every collection.
    pub(crate) fn of_cluster(mut self) -> Self {
        self.affected.push(AffectedData::Cluster);
        self
    }

    pub(crate) fn of_collection(self, collection: &Collection<'_>) -> Self {
        self.affecting(collection, None)
    }

    pub(crate) fn of_shard(self, shard: &Shard<'_>) -> Self {
        self.affecting(&shard.collection, Some(shard.name))
    }

    /// Adds a collection, or one of its shards, as a subject, and marks it as affected for the overview.
    pub(crate) fn affecting(mut self, collection: &Collection<'_>, shard: Option<&str>) -> Self {
        self.subjects.push(Subject::of(collection, shard));
        self.affected.push(AffectedData::Collection {
            database: collection.database.to_owned(),
            id: collection.id.to_owned(),
            shard: shard.map(str::to_owned),
        });
        self
    }

    /// Makes it a problem of the shards of a log, or of the log itself if it has none.
    pub(crate) fn of_log(mut self, log: &Log<'_>) -> Self {
        self.log = Some(log.name());

        // These reads only supply names for the report. No fix depends on them, so they are not recorded.
        let tree = log.tree().without_recording();
        let shards = tree
            .log(log.database, log.id.clone())
            .map(|log| log.shards())
            .unwrap_or_default();
        if shards.is_empty() {
            return self.about(format!("replicated log {}/{}", log.database, log.id));
        }
        shards.iter().fold(self, Self::of_shard)
    }

    /// Downgrades the problem to a notice without a fix if work in progress in the cluster will resolve it.
    pub(crate) fn in_progress_if(mut self, is_in_progress: bool) -> Self {
        if !is_in_progress {
            return self;
        }

        if self.impact == Impact::Unavailable {
            self.consequence = "may delay requests for a moment".to_owned();
        }
        self.downgraded().next("wait: the cluster is working on it")
    }

    /// Makes it at most a notice, without a fix.
    pub(crate) fn downgraded(mut self) -> Self {
        // Impacts are ordered from the worst, so the maximum is the milder one.
        self.impact = self.impact.max(Impact::Note);
        self.fix(None)
    }

    pub(crate) fn servers<'a>(mut self, ids: impl IntoIterator<Item = &'a str>) -> Self {
        self.servers.extend(ids.into_iter().map(str::to_owned));
        self
    }

    /// Sets what to do if there is no fix.
    pub(crate) fn next(self, next_step: impl Into<Advice>) -> Self {
        Self {
            next_step: Some(next_step.into()),
            ..self
        }
    }

    /// Sets the fix, which must not lose data. If a loss is unavoidable, the user has to run a separate command.
    pub(crate) fn fix(self, fix: impl Into<Option<Step>>) -> Self {
        let fix: Option<Step> = fix.into();
        self.shared_fix(fix.map(Rc::new))
    }

    /// Like [`Self::fix`], for one that solves many problems.
    pub(crate) fn shared_fix(self, fix: Option<Rc<Step>>) -> Self {
        Self { fix, ..self }
    }
}

/// The one shard of a collection that a problem affects.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SubjectShard {
    name: String,
    shards_in_collection: usize,
}

/// The collection, log or other thing that a problem affects.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Subject {
    pub(crate) name: String,
    pub(crate) is_system_collection: bool,
    /// `None` if the subject is affected as a whole.
    pub(crate) shard: Option<SubjectShard>,
}

impl Subject {
    /// A collection or one of its shards, under the name that users know.
    pub(crate) fn of(collection: &Collection<'_>, shard: Option<&str>) -> Self {
        let collection = collection.user_facing();
        // The shards of a smart edge collection are in its hidden parts, so these count towards the total.
        let parts = collection.parts();
        let lists = parts
            .iter()
            .chain([&collection])
            .filter_map(|part| part.plan.at("shards").unrecorded().value());
        let total = lists.filter_map(|shards| Some(shards.as_object()?.len())).sum();

        Self {
            name: collection.full_name(),
            is_system_collection: collection.is_system(),
            shard: shard.map(|name| SubjectShard {
                name: name.to_owned(),
                shards_in_collection: total,
            }),
        }
    }
}

/// The ids behind the names in an explanation, such as ` (DBServer0003 is PRMR-C; 1 shard: s11)`; empty if none.
fn id_legend(snapshot: &Snapshot, server_ids: &[String], subjects: &[&Subject]) -> String {
    let servers = server_ids.iter().map(|id| snapshot.tree.server(id));
    let mut parts: Vec<String> = servers
        .filter_map(|server| Some(format!("{} is {}", server.short_name()?, server.id)))
        .collect();

    let shards: Vec<&str> = subjects
        .iter()
        .filter_map(|subject| subject.shard.as_ref())
        .map(|shard| shard.name.as_str())
        .collect();
    if !shards.is_empty() {
        parts.push(format!("{}: {}", count(shards.len(), "shard"), listed(shards)));
    }

    if parts.is_empty() {
        String::new()
    } else {
        format!(" ({})", parts.join("; "))
    }
}

/// A name, with its affected shards unless all are affected.
fn name_with_shards(name: &str, shards: &[&SubjectShard]) -> String {
    let Some(first) = shards.first() else {
        return name.to_owned();
    };
    let total = first.shards_in_collection;
    match shards.len() {
        affected if affected >= total => name.to_owned(),
        1 => format!("{name} (shard {})", first.name),
        affected => format!("{name} ({affected} of {total} shards)"),
    }
}

/// Such as `shop/orders (2 of 9 shards), shop/users and 8 system collections`.
pub(crate) fn subject_phrase(subjects: &[&Subject]) -> String {
    // User collections come first.
    let mut by_name: BTreeMap<(bool, &str), Vec<&SubjectShard>> = BTreeMap::new();
    for subject in subjects {
        by_name
            .entry((subject.is_system_collection, &subject.name))
            .or_default()
            .extend(&subject.shard);
    }

    // In a long list, system collections are only counted.
    let system = by_name.keys().filter(|(is_system, _)| *is_system).count();
    let counted_system = if by_name.len() > MAX_SUBJECTS && system > 1 {
        system
    } else {
        0
    };
    let nameable = by_name.len() - counted_system;

    let named = by_name.iter().take(nameable.min(MAX_SUBJECTS));
    let mut parts: Vec<String> = named
        .map(|((_, name), shards)| name_with_shards(name, shards))
        .collect();
    if nameable > MAX_SUBJECTS {
        parts.push(format!("{} more", by_name.len() - MAX_SUBJECTS));
    } else if counted_system > 0 {
        parts.push(count(counted_system, "system collection"));
    }
    listed(parts)
}
