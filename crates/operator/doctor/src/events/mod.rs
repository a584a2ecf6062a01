//! Turns the agency's log into events: what an engineer would write into a ticket.
//!
//! There is a file for each subject. Each looks at what an entry of the log has changed (`entry`), and adds an
//! `occurrence` for each server, job or shard to the `timeline`, which groups them into events.
//!
//! Successive trees share what has not changed, so the work for an entry depends only on its changes. Only a server
//! that is lost or returns causes a pass over the Plan. An occurrence is withdrawn if its state passes within seconds.

mod availability;
mod collections;
mod elections;
mod entry;
mod event;
mod filter;
mod harm;
mod jobs;
mod leaders;
mod locks;
mod logs;
mod maintenance;
mod occurrence;
mod servers;
mod timeline;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use agencysh_model::{Revision, Tree};

use entry::EntryDiff;
pub use event::{Event, EventKind};
pub use filter::EventFilter;
use timeline::EventTimeline;

/// Finds the events in a sequence of revisions. The work for a revision depends on what it has changed.
#[derive(Debug, Default)]
pub struct EventRecorder {
    /// The index and the tree of the latest revision.
    latest: Option<(u64, Tree)>,
    timeline: EventTimeline,
    elections: elections::Elections,
    servers: servers::ServerObserver,
    jobs: jobs::Jobs,
    leaders: leaders::Leaders,
    availability: availability::Availability,
    locks: locks::Locks,
}

impl EventRecorder {
    /// Derives the few events that a tree's timestamps show, for use without a log: the latest step of each job, and
    /// the servers that are not `GOOD`.
    pub fn from_timestamps(tree: &Tree) -> Self {
        let mut recorder = Self::default();
        // A first revision yields no events, but makes the names of servers and collections known.
        recorder.observe(&Revision {
            tree: tree.root().clone(),
            ..Revision::default()
        });

        let mut occurrences = servers::from_timestamps(tree);
        occurrences.extend(jobs::from_timestamps(tree));
        occurrences.sort_by_key(|(time, _)| *time);
        for (time, occurrence) in occurrences {
            // Index 0 marks an event that comes from no log entry.
            recorder.timeline.advance(0, Some(time));
            recorder.timeline.add(occurrence);
        }
        recorder
    }

    /// Compares a revision with the previous one. The first revision only sets the initial state, and a repeat of the
    /// latest one is ignored.
    pub fn observe(&mut self, revision: &Revision) {
        if self.latest.as_ref().is_some_and(|(index, _)| revision.index == *index) {
            return;
        }

        let after = Tree::new(revision.tree.clone());
        let previous = self.latest.replace((revision.index, after.clone()));
        let is_first = previous.is_none();
        let before = previous.map_or_else(Tree::default, |(_, tree)| tree);
        after.reuse_indexes(&before);
        let entry = EntryDiff::new(&before, &after);

        // Causes come before their consequences.
        let timeline = &mut self.timeline;
        timeline.advance(revision.index, revision.time);
        self.elections.observe(&after, revision.term, timeline);
        let servers = self.servers.observe(&entry, timeline);
        maintenance::observe(&entry, timeline);
        let reconfigured = collections::observe(&entry, timeline);
        logs::observe(&entry, timeline);
        let jobs = self.jobs.observe(&entry, timeline);
        self.leaders.observe(&entry, &jobs, timeline);
        self.availability.observe(&entry, &servers, &reconfigured, timeline);
        self.locks.observe(&entry, &jobs, timeline);

        // The first revision was compared with an empty tree only to learn the state, so these are no real events.
        if is_first {
            timeline.clear();
        }
    }

    /// All events that were not taken, the oldest first. The latest may still change with further revisions.
    pub fn events(&self) -> Vec<Event> {
        self.selected_events(&EventFilter::default())
    }

    /// Like [`Self::events`], but only for what a filter selects.
    pub fn selected_events(&self, filter: &EventFilter) -> Vec<Event> {
        self.timeline.events(filter)
    }

    /// Removes the events that further revisions cannot change, and returns those that a filter selects. `idle` is the
    /// time for which there has been no revision; an event is final about three seconds after its last entry.
    pub fn take_settled(&mut self, filter: &EventFilter, idle: Duration) -> Vec<Event> {
        self.timeline.take_settled(filter, idle)
    }

    /// The short names and endpoints that each server and agent has had, by id. Removed servers are included.
    pub fn server_names(&self) -> &BTreeMap<String, BTreeSet<String>> {
        &self.servers.names
    }

    /// The full names of the present collections, and of the collections in events that have not been taken yet.
    pub fn collection_names(&self) -> BTreeSet<String> {
        let present = self.latest.iter().flat_map(|(_, tree)| tree.collections());
        let former = self.timeline.collections().map(str::to_owned);
        present.map(|collection| collection.full_name()).chain(former).collect()
    }
}
