//! Shards and replicated logs that lose or regain their availability, or their sync.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use agencysh_agency::Value;
use agencysh_model::{Collection, Tree, server_id};

use super::entry::{Changed, LogEntry};
use super::harm::{Harm, LostServers};
use super::occurrence::{Affected, Occurrence};
use super::servers::ServerChanges;
use super::timeline::{OccurrenceId, Timeline};
use super::{EventKind, collections};

/// The name of a database, and the id of a collection or log.
type Key = (String, String);

/// The collections and logs that are harmed at present.
#[derive(Debug, Default)]
pub(super) struct Availability {
    collections: HashMap<Key, Incident>,
    logs: HashMap<Key, Incident>,
    lost: LostServers,
}

/// The time from the first harm to a collection or log until all of it is in sync again.
#[derive(Debug, Default)]
struct Incident {
    /// By the name of the shard; a log has one entry.
    harmed: HashMap<String, Harmed>,
    /// True if a harm has ended that was told, so that the end of the incident has to be told, too.
    is_told: bool,
    /// The servers that have caused the harms that were told.
    servers: BTreeSet<String>,
}

#[derive(Debug)]
struct Harmed {
    harm: Harm,
    /// Its occurrence if that may be withdrawn, and the harm that was told before.
    passing: Option<(OccurrenceId, Option<Harm>)>,
}

/// The shards of a collection to look at.
enum Shards<'a> {
    All,
    Named(BTreeSet<&'a str>),
}

impl Availability {
    /// `reconfigured` are the collections of which more has changed than the servers of their shards.
    pub(super) fn observe<'a>(
        &mut self,
        entry: &LogEntry<'a>,
        servers: &ServerChanges<'_>,
        reconfigured: &BTreeSet<(&'a str, &'a str)>,
        timeline: &mut Timeline,
    ) {
        if !servers.lost_or_back.is_empty() {
            self.lost = LostServers::default();
        }

        let mut changed = changed_shards(entry, &servers.lost_or_back);
        changed.extend(reconfigured.iter().map(|key| (*key, Shards::All)));
        for ((database, id), shards) in changed {
            let key = (database.to_owned(), id.to_owned());
            let mut incident = self.collections.remove(&key).unwrap_or_default();
            let Some(collection) = collections::visible(entry.after, database, id) else {
                incident.abandon(timeline);
                continue;
            };

            incident.update_shards(entry, &collection, shards, &mut self.lost, timeline);
            if !incident.has_ended(|| Affected::collection(&collection), timeline) {
                self.collections.insert(key, incident);
            }
        }

        for (database, id) in changed_logs(entry, &[&servers.lost_or_back[..], &servers.rebooted].concat()) {
            let key = (database.to_owned(), id.to_owned());
            let mut incident = self.logs.remove(&key).unwrap_or_default();
            let Some(log) = entry.after.log(database, id.into()) else {
                incident.abandon(timeline);
                continue;
            };

            incident.update(
                entry,
                id,
                Harm::of_log(&log, &mut self.lost),
                || Affected::log(&log),
                timeline,
            );
            if !incident.has_ended(|| Affected::log(&log), timeline) {
                self.logs.insert(key, incident);
            }
        }
    }
}

impl Incident {
    fn update_shards(
        &mut self,
        entry: &LogEntry<'_>,
        collection: &Collection<'_>,
        shards: Shards<'_>,
        lost: &mut LostServers,
        timeline: &mut Timeline,
    ) {
        let names: Vec<&str> = match shards {
            Shards::Named(names) => names.into_iter().collect(),
            Shards::All => {
                self.harmed
                    .retain(|name, _| collection.plan.at("shards").child(name).exists());
                collection.shard_names()
            }
        };

        for name in names {
            let shard = collection.shard(name);
            let harm = match &shard {
                Some(shard) => Harm::of_shard(shard, lost),
                None => collection
                    .plan
                    .at("shards")
                    .child(name)
                    .exists()
                    .then_some(Harm::NoServer),
            };

            let affected = || {
                shard
                    .as_ref()
                    .map_or_else(|| Affected::collection(collection), Affected::shard)
            };
            self.update(entry, name, harm, affected, timeline);
        }
    }

    /// Tells how the harm of a shard or log differs from what was told last.
    fn update(
        &mut self,
        entry: &LogEntry<'_>,
        name: &str,
        harm: Option<Harm>,
        affected: impl Fn() -> Affected,
        timeline: &mut Timeline,
    ) {
        if self.harmed.get(name).map(|harmed| &harmed.harm) == harm.as_ref() {
            return;
        }
        let told = self.harmed.remove(name).and_then(|harmed| match harmed.passing {
            Some((occurrence, earlier)) if timeline.withdraw(occurrence) => earlier,
            _ => Some(harmed.harm),
        });
        self.is_told |= told.is_some();
        self.servers.extend(told.iter().flat_map(Harm::servers).cloned());

        let was_outage = told.as_ref().is_some_and(Harm::is_outage);
        if was_outage && !harm.as_ref().is_some_and(Harm::is_outage) {
            let available = Occurrence::notice(EventKind::Available, "");
            let available = available.of(affected(), " can be read and written again");
            timeline.add(available.servers(&self.servers));
        }

        let Some(harm) = harm else { return };
        let is_news = match (&told, &harm) {
            (None, _) => true,
            // A follower that is planned meanwhile has no leader to get the data from.
            (Some(Harm::OnlyCopyLost(told)), Harm::LeaderLost(leader)) => told != leader,
            (Some(told), _) if harm.is_outage() => *told != harm,
            (Some(_), Harm::FollowersLost(ids)) if !was_outage => ids.iter().any(|id| !self.servers.contains(id)),
            // These are steps on the way back.
            (Some(_), _) => false,
        };
        let mut passing = None;
        if is_news {
            // A server that this entry has removed has its name only in the tree before.
            let name = |id: &str| {
                let name = entry.after.server(id).short_name();
                name.unwrap_or_else(|| entry.before.server(id).name()).to_owned()
            };
            let added = timeline.add(harm.occurrence(affected(), name));
            passing = (harm.may_pass() || was_outage).then_some((added, told));
        }
        self.harmed.insert(name.to_owned(), Harmed { harm, passing });
    }

    fn has_ended(&self, affected: impl Fn() -> Affected, timeline: &mut Timeline) -> bool {
        if self.harmed.is_empty() && self.is_told {
            let in_sync = Occurrence::notice(EventKind::InSync, "all replicas of ");
            timeline.add(in_sync.of(affected(), " are in sync again").servers(&self.servers));
        }
        self.harmed.is_empty()
    }

    /// The collection or log is gone; what looked like harm was a step of its deletion.
    fn abandon(self, timeline: &mut Timeline) {
        for (occurrence, _) in self.harmed.into_values().filter_map(|harmed| harmed.passing) {
            timeline.withdraw(occurrence);
        }
    }
}

/// By database and id of their collection, the shards whose harm may have changed.
fn changed_shards<'a>(entry: &LogEntry<'a>, servers: &[&str]) -> BTreeMap<(&'a str, &'a str), Shards<'a>> {
    let mut changed = BTreeMap::new();
    let mut add = |database, id, name| {
        let shards = changed.entry((database, id)).or_insert(Shards::Named(BTreeSet::new()));
        if let Shards::Named(names) = shards {
            names.insert(name);
        }
    };

    for (database, plan) in entry.database_entries("Plan", "Collections") {
        plan.child("shards")
            .children()
            .for_each(|shard| add(database, plan.key, shard.key));
    }
    for (database, reports) in entry.database_entries("Current", "Collections") {
        // Reports also change with indexes and failover candidates.
        let matters = |report: &Changed<'_>| {
            let values = ["servers", "error", "errorMessage"].map(|key| report.child(key));
            values.iter().any(|value| value.before != value.after)
        };
        reports
            .children()
            .filter(matters)
            .for_each(|shard| add(database, reports.key, shard.key));
    }
    if !servers.is_empty() {
        for (database, id, name) in shards_on(entry.after, servers) {
            add(database, id, name);
        }
    }
    changed
}

/// Database, collection and name of the shards that are planned on any of these servers. There is no index for this, as
/// servers fail far more rarely than the Plan changes.
fn shards_on<'a>(tree: &'a Tree, servers: &[&str]) -> Vec<(&'a str, &'a str, &'a str)> {
    let is_concerned = |planned: &Value| planned.as_str().is_some_and(|id| servers.contains(&server_id(id)));

    let mut found = Vec::new();
    for (database, id, plan) in tree.database_entries("/arango/Plan/Collections") {
        let Some(shards) = plan.get("shards").and_then(|shards| shards.as_object()) else {
            continue;
        };
        for (name, planned) in shards.iter() {
            if planned.as_array().unwrap_or_default().iter().any(is_concerned) {
                found.push((database, id, &**name));
            }
        }
    }
    found
}

fn changed_logs<'a>(entry: &LogEntry<'a>, servers: &[&str]) -> BTreeSet<(&'a str, &'a str)> {
    let entries = ["Plan", "Current"].map(|section| entry.database_entries(section, "ReplicatedLogs"));
    let mut changed: BTreeSet<_> = entries
        .into_iter()
        .flatten()
        .map(|(database, log)| (database, log.key))
        .collect();

    if !servers.is_empty() {
        for (database, id, plan) in entry.after.database_entries("/arango/Plan/ReplicatedLogs") {
            let participants = plan.get("participantsConfig").and_then(|all| all.get("participants"));
            if servers
                .iter()
                .any(|server| participants.and_then(|all| all.get(server)).is_some())
            {
                changed.insert((database, id));
            }
        }
    }
    changed
}
