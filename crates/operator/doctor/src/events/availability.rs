//! Shards and replicated logs that become unavailable or fall out of sync, and their recovery.
//!
//! For each entry of the agency's log, the `Harm` of every shard and log that it may have affected is computed anew and
//! compared with the remembered one. The harms of one collection or log form an *incident*, which ends with a single
//! "in sync again" when the last of them is gone.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use agencysh_model::{Collection, Log, Outage, Tree, paths, server_id};
use agencysh_store::Value;

use super::entry::{Changed, EntryDiff};
use super::harm::{Harm, LostServers};
use super::occurrence::{Affected, Occurrence};
use super::servers::ServerChanges;
use super::timeline::{EventTimeline, OccurrenceId};
use super::{EventKind, collections};

/// Identifies a collection or a replicated log.
#[derive(Debug, PartialEq, Eq, Hash)]
struct EntityKey {
    database: String,
    id: String,
}

impl EntityKey {
    fn new(database: &str, id: &str) -> Self {
        Self {
            database: database.to_owned(),
            id: id.to_owned(),
        }
    }
}

/// The collections and logs that are currently unavailable or degraded.
#[derive(Debug, Default)]
pub(super) struct Availability {
    collections: HashMap<EntityKey, AvailabilityIncident>,
    logs: HashMap<EntityKey, AvailabilityIncident>,
    lost: LostServers,
}

impl Availability {
    /// `reconfigured` lists the collections in which something other than the servers of their shards has changed.
    pub(super) fn observe<'a>(
        &mut self,
        entry: &EntryDiff<'a>,
        servers: &ServerChanges<'_>,
        reconfigured: &BTreeSet<(&'a str, &'a str)>,
        timeline: &mut EventTimeline,
    ) {
        // The cached health of the servers is out of date.
        if !servers.lost_or_back.is_empty() {
            self.lost = LostServers::default();
        }

        let mut changed = changed_shards(entry, &servers.lost_or_back);
        changed.extend(reconfigured.iter().map(|key| (*key, ShardSelection::All)));

        // Unlike a shard, a log loses its leader when that server restarts.
        let concerned = [&servers.lost_or_back[..], &servers.rebooted].concat();
        // Logs come first, because a change in a log adds its shards to `changed`.
        self.observe_logs(entry, &concerned, &mut changed, timeline);
        self.observe_shards(entry, changed, timeline);
    }

    /// Updates the incidents of logs. The shards of each log whose state has changed are added to `changed`.
    fn observe_logs<'a>(
        &mut self,
        entry: &EntryDiff<'a>,
        changed_servers: &[&str],
        changed: &mut ChangedShards<'a>,
        timeline: &mut EventTimeline,
    ) {
        for (database, id) in changed_logs(entry, changed_servers) {
            let key = EntityKey::new(database, id);
            let mut incident = self.logs.remove(&key).unwrap_or_default();
            let Some(log) = entry.after.log(database, id.into()) else {
                incident.abandon(timeline);
                if let Some(removed) = entry.before.log(database, id.into()) {
                    add_shards_of(&removed, changed);
                }
                continue;
            };

            let harm = Harm::of_log(&log, &mut self.lost);
            let is_added = entry.before.log(database, id.into()).is_none();
            if is_added || incident.harmed.get(id).map(|harmed| &harmed.harm) != harm.as_ref() {
                add_shards_of(&log, changed);
            }
            incident.update(entry, id, harm, || Affected::log(&log), timeline);
            if !incident.end_if_recovered(|| Affected::log(&log), timeline) {
                self.logs.insert(key, incident);
            }
        }
    }

    /// Updates the incidents of collections. Each is taken out of the map, and put back only if it goes on.
    fn observe_shards(&mut self, entry: &EntryDiff<'_>, changed: ChangedShards<'_>, timeline: &mut EventTimeline) {
        for ((database, id), shards) in changed {
            let key = EntityKey::new(database, id);
            let mut incident = self.collections.remove(&key).unwrap_or_default();
            let Some(collection) = collections::visible(entry.after, database, id) else {
                incident.abandon(timeline);
                continue;
            };

            incident.update_shards(entry, &collection, shards, &mut self.lost, timeline);
            if !incident.end_if_recovered(|| Affected::collection(&collection), timeline) {
                self.collections.insert(key, incident);
            }
        }
    }
}

/// The period from the first problem of a collection or log until it is fully in sync again.
#[derive(Debug, Default)]
struct AvailabilityIncident {
    /// The affected shards by name. A log has a single entry.
    harmed: HashMap<String, Harmed>,
    /// True if a reported problem has ended. The end of the incident then has to be reported as well.
    owes_recovery_notice: bool,
    /// The servers that have caused the harms that were reported.
    servers: BTreeSet<String>,
}

#[derive(Debug)]
struct Harmed {
    harm: Harm,
    provisional: Option<ProvisionalReport>,
}

/// The report of a state that may be transient. It is withdrawn if the state ends within seconds.
#[derive(Debug)]
struct ProvisionalReport {
    occurrence: OccurrenceId,
    /// The harm that was reported before, which counts as the latest again after a withdrawal.
    previous: Option<Harm>,
}

/// The shards of a collection to look at.
enum ShardSelection<'a> {
    All,
    Named(BTreeSet<&'a str>),
}

/// The shards whose harm may have changed, by database and collection id.
type ChangedShards<'a> = BTreeMap<(&'a str, &'a str), ShardSelection<'a>>;

impl AvailabilityIncident {
    fn update_shards(
        &mut self,
        entry: &EntryDiff<'_>,
        collection: &Collection<'_>,
        shards: ShardSelection<'_>,
        lost: &mut LostServers,
        timeline: &mut EventTimeline,
    ) {
        if matches!(shards, ShardSelection::All) {
            // The loop below does not visit shards that have left the Plan, so their harms would never end.
            self.harmed
                .retain(|name, _| collection.plan.at("shards").child(name).exists());
        }

        let names: Vec<&str> = match shards {
            ShardSelection::Named(names) => names.into_iter().collect(),
            ShardSelection::All => collection.shard_names(),
        };

        for name in names {
            let shard = collection.shard(name);
            let harm = match &shard {
                Some(shard) => Harm::of_shard(shard, lost),
                None if collection.plan.at("shards").child(name).exists() => Some(Harm::Outage(Outage::NoServer)),
                None => None,
            };

            let affected = || match &shard {
                Some(shard) => Affected::shard(shard),
                None => Affected::collection(collection),
            };
            self.update(entry, name, harm, affected, timeline);
        }
    }

    /// Reports how the harm of a shard or log differs from what was reported last.
    fn update(
        &mut self,
        entry: &EntryDiff<'_>,
        name: &str,
        harm: Option<Harm>,
        affected: impl Fn() -> Affected,
        timeline: &mut EventTimeline,
    ) {
        if self.harmed.get(name).map(|harmed| &harmed.harm) == harm.as_ref() {
            return;
        }

        let previous = self.take_reported_harm(name, timeline);
        if let Some(previous) = &previous {
            self.end_harm(previous, harm.as_ref(), &affected, timeline);
        }
        if let Some(harm) = harm {
            let provisional = self.report_harm(entry, previous, &harm, &affected, timeline);
            self.harmed.insert(name.to_owned(), Harmed { harm, provisional });
        }
    }

    /// Remembers a reported harm for the notice of recovery. Reports the end of an outage, unless `next` is one too.
    fn end_harm(
        &mut self,
        ended: &Harm,
        next: Option<&Harm>,
        affected: &impl Fn() -> Affected,
        timeline: &mut EventTimeline,
    ) {
        self.owes_recovery_notice = true;
        self.servers.extend(ended.servers().iter().cloned());

        if ended.is_outage() && !next.is_some_and(Harm::is_outage) {
            let available = Occurrence::notice(EventKind::Available, "");
            let available = available.of(affected(), " can be read and written again");
            timeline.add(available.servers(&self.servers));
        }
    }

    /// Reports a harm if it deserves a line after `previous`. Returns the report if it may be withdrawn later.
    fn report_harm(
        &self,
        entry: &EntryDiff<'_>,
        previous: Option<Harm>,
        harm: &Harm,
        affected: &impl Fn() -> Affected,
        timeline: &mut EventTimeline,
    ) -> Option<ProvisionalReport> {
        if !self.needs_report(previous.as_ref(), harm) {
            return None;
        }
        let occurrence = timeline.add(harm.occurrence(affected(), |id| server_name(entry, id)));

        // After an outage, only another outage gets here. The timeline already shows that the data is unavailable, so
        // the new reason is worth a line only if it lasts.
        let continues_outage = previous.as_ref().is_some_and(Harm::is_outage);
        if harm.may_be_transient() || continues_outage {
            Some(ProvisionalReport { occurrence, previous })
        } else {
            None
        }
    }

    /// Forgets the present harm of a shard or log, and returns the harm that the timeline has last reported for it.
    ///
    /// The two differ if the report was provisional and still recent, in which case it is withdrawn here.
    fn take_reported_harm(&mut self, name: &str, timeline: &mut EventTimeline) -> Option<Harm> {
        let harmed = self.harmed.remove(name)?;
        if let Some(report) = harmed.provisional
            && timeline.withdraw(report.occurrence)
        {
            return report.previous;
        }
        Some(harmed.harm)
    }

    /// Returns whether a harm deserves a line of its own after the one that was `reported` last.
    fn needs_report(&self, reported: Option<&Harm>, harm: &Harm) -> bool {
        let Some(reported) = reported else { return true };
        match (reported, harm) {
            // A follower that is added during the outage has no leader to copy the data from.
            (Harm::OnlyCopyLost(server), Harm::Outage(Outage::LeaderDown(leader))) => server != leader,
            _ if harm.is_outage() => reported != harm,
            (_, Harm::FollowersLost(ids)) if !reported.is_outage() => ids.iter().any(|id| !self.servers.contains(id)),
            // The remaining transitions are steps of the recovery.
            _ => false,
        }
    }

    /// Returns whether no harm is left, and reports the recovery if the harm was reported.
    fn end_if_recovered(&self, affected: impl Fn() -> Affected, timeline: &mut EventTimeline) -> bool {
        if self.harmed.is_empty() && self.owes_recovery_notice {
            let in_sync = Occurrence::notice(EventKind::InSync, "all replicas of ");
            timeline.add(in_sync.of(affected(), " are in sync again").servers(&self.servers));
        }
        self.harmed.is_empty()
    }

    /// Ends the incident of a dropped collection or log. What looked like harm was only a step of the drop.
    fn abandon(self, timeline: &mut EventTimeline) {
        for report in self.harmed.into_values().filter_map(|harmed| harmed.provisional) {
            timeline.withdraw(report.occurrence);
        }
    }
}

/// The short name of a server. If this log entry removes the server, only the previous tree has the name.
fn server_name(entry: &EntryDiff<'_>, id: &str) -> String {
    let name = entry.after.server(id).short_name();
    name.unwrap_or_else(|| entry.before.server(id).name()).to_owned()
}

/// Returns whether the report of a shard has changed in more than its indexes.
fn may_change_harm(report: &Changed<'_>) -> bool {
    let values = ["servers", "failoverCandidates", "error", "errorMessage"].map(|key| report.child(key));
    values.iter().any(|value| value.before != value.after)
}

fn add_shard<'a>(changed: &mut ChangedShards<'a>, database: &'a str, id: &'a str, name: &'a str) {
    let empty = ShardSelection::Named(BTreeSet::new());
    if let ShardSelection::Named(names) = changed.entry((database, id)).or_insert(empty) {
        names.insert(name);
    }
}

fn add_shards_of<'a>(log: &Log<'a>, changed: &mut ChangedShards<'a>) {
    for shard in log.shards() {
        add_shard(changed, log.database, shard.collection.id, shard.name);
    }
}

/// The shards whose Plan entry or report has changed, and all shards on `servers`.
fn changed_shards<'a>(entry: &EntryDiff<'a>, servers: &[&str]) -> ChangedShards<'a> {
    let mut changed = BTreeMap::new();
    let mut add = |database, id, name| add_shard(&mut changed, database, id, name);

    for (database, plan) in entry.database_entries("Plan", "Collections") {
        for shard in plan.child("shards").children() {
            add(database, plan.key, shard.key);
        }
    }
    for (database, reports) in entry.database_entries("Current", "Collections") {
        for shard in reports.children().filter(may_change_harm) {
            add(database, reports.key, shard.key);
        }
    }
    if !servers.is_empty() {
        add_shards_on(entry.after, servers, &mut changed);
    }
    changed
}

/// Adds the shards that are planned on any of these servers. There is no index for this, as servers fail far more
/// rarely than the Plan changes.
fn add_shards_on<'a>(tree: &'a Tree, servers: &[&str], changed: &mut ChangedShards<'a>) {
    let servers: BTreeSet<&str> = servers.iter().copied().collect();
    let is_concerned = |planned: &Value| planned.as_str().is_some_and(|id| servers.contains(server_id(id)));

    for (database, id, plan) in tree.database_entries(paths::PLAN_COLLECTIONS) {
        let Some(shards) = plan.get("shards").and_then(|shards| shards.as_object()) else {
            continue;
        };
        for (name, planned) in shards.iter() {
            if planned.as_array().unwrap_or_default().iter().any(is_concerned) {
                add_shard(changed, database, id, name);
            }
        }
    }
}

/// The database and id of each log that has changed in Plan or Current, or has a participant among `servers`.
fn changed_logs<'a>(entry: &EntryDiff<'a>, servers: &[&str]) -> BTreeSet<(&'a str, &'a str)> {
    let mut changed = BTreeSet::new();
    for section in ["Plan", "Current"] {
        for (database, log) in entry.database_entries(section, "ReplicatedLogs") {
            changed.insert((database, log.key));
        }
    }

    if !servers.is_empty() {
        let servers: BTreeSet<&str> = servers.iter().copied().collect();
        for (database, id, plan) in entry.after.database_entries(paths::PLAN_LOGS) {
            let participants = plan.get("participantsConfig").and_then(|all| all.get("participants"));
            let participants = participants.and_then(Value::as_object);
            if participants.is_some_and(|all| all.keys().any(|server| servers.contains(&**server))) {
                changed.insert((database, id));
            }
        }
    }
    changed
}
