//! The rules that say whether a replicated log or a shard is ready: it accepts writes, and has reached its
//! requested state.
//!
//! A request travels from the Target to the Plan, is committed by the leader, is reported by each participant, and
//! finally shows in the server lists of the shards. There is a check for each of these stages, which returns what is
//! still missing. They run in this order, so that the message names the cause rather than a consequence.

use std::collections::BTreeSet;

use crate::log::effective_write_concern;
use crate::words::listed;
use crate::{Log, Node, Outage, ParticipantFlags, Shard, Tree, child_str, paths};

impl Tree {
    /// Returns why a log could not become ready with this Target, as a clause for a message. It need not be planned.
    ///
    /// `appointed` is a server that the change is to make the leader. A leader that the Target merely names is no
    /// blocker, because another one leads as long as it cannot.
    pub fn target_problem(&self, database: &str, target: &Node<'_>, appointed: Option<&str>) -> Option<String> {
        let all = target.at("participants").keys();
        let flags = |id: &str| ParticipantFlags::read(&target.at("participants").child(id));

        let (failed, alive): (Vec<&str>, Vec<&str>) = all.iter().partition(|id| self.server(id).is_failed());
        let mut advice = String::new();
        if !failed.is_empty() {
            let names = listed(failed.iter().map(|id| self.server(id).name().to_owned()));
            advice = format!(", or wait_until_healthy() for those that are FAILED: {names}");
        }

        let minimum = target.at("config/writeConcern").number().unwrap_or(1);
        let soft = target.at("config/softWriteConcern").number();
        let required = effective_write_concern(minimum, soft, self.count_usable(database, target));
        if (alive.iter().filter(|id| flags(id).allowed_in_quorum).count() as u64) < required {
            let setting = if required > minimum {
                "softWriteConcern"
            } else {
                "writeConcern"
            };
            return Some(format!(
                "its {setting} needs {required} participants that are allowedInQuorum; add one or lower that{advice}"
            ));
        }
        if failed.iter().any(|id| flags(id).forced) {
            return Some(format!(
                "nothing is committed without a forced participant; clear that flag{advice}"
            ));
        }

        if let Some(id) = appointed {
            let name = self.server(id).name();
            if !all.contains(&id) {
                return Some(format!("a queued job removes {name}; choose another leader"));
            }
            if !flags(id).allowed_as_leader {
                return Some(format!(
                    "{name} is not allowedAsLeader; change that with set_flags first"
                ));
            }
            if failed.contains(&id) {
                return Some(format!("{name} cannot lead; choose another leader{advice}"));
            }
        }

        // The present leader stays in office even if it may not be elected again (cluster-model.md, S20).
        if !alive.iter().any(|id| flags(id).allowed_as_leader) {
            let leader = self.planned_leader(database, target.at("id").number()?);
            if !leader.is_some_and(|leader| alive.contains(&leader)) {
                return Some(format!(
                    "no healthy participant is allowedAsLeader; change that with set_flags{advice}"
                ));
            }
        }
        None
    }

    /// Counts the participants that raise the write concern of a log towards the soft one, even outside the quorum.
    ///
    /// One that the Target omits counts as long as it is planned, and so may prevent its own removal (cluster-model.md
    /// §4.7). That does not happen to the log of a shard, for which the supervision adds a replacement.
    fn count_usable(&self, database: &str, target: &Node<'_>) -> usize {
        let mut ids = BTreeSet::from_iter(target.at("participants").keys());
        let is_of_shard = target.at("properties/implementation/parameters/groupId").exists();
        if !is_of_shard && let Some(id) = target.at("id").number() {
            ids.extend(
                self.node(paths::PLAN_LOGS)
                    .child(database.to_owned())
                    .child(id.to_string())
                    .at("participantsConfig/participants")
                    .keys(),
            );
        }
        ids.into_iter().filter(|id| !self.server(id).is_down()).count()
    }
}

impl<'a> Log<'a> {
    /// Returns why the log is not ready, as a clause for a message; `None` if it is ready.
    ///
    /// This is stricter than [`Self::outage`], which needs evidence of harm. Here only healthy servers count.
    pub fn problem(&self) -> Option<String> {
        let mut problem = self
            .outage_if(&mut |id| !self.is_healthy(id))
            .map(|outage| self.describe(outage))
            .or_else(|| self.unplanned_request())
            .or_else(|| self.uncommitted_config())
            .or_else(|| self.late_participant())
            .or_else(|| self.stale_shard())
            .or_else(|| self.stale_shard_report())
            .or_else(|| self.unverified_quorum())?;

        let reports = self.current.at("supervision/StatusReport").elements();
        let reasons: Vec<&str> = reports.iter().filter_map(|report| child_str(report, "type")).collect();
        if !reasons.is_empty() {
            problem += &format!(" (the supervision reports {})", reasons.join(", "));
        }
        if self.is_term_incomplete() {
            problem += "; all participants are GOOD, so if this lasts outside of maintenance, call bump_term";
        }
        Some(problem)
    }

    /// Returns whether the planned term has not taken effect everywhere, although no participant is down.
    ///
    /// That is normal for a moment. But ArangoDB's supervision can overwrite a term that a client has just written, and
    /// the participants then stay as they are until the next one.
    pub fn is_term_incomplete(&self) -> bool {
        let unverified = &self.tree().liveness().unverified;
        let is_up = |id: &&str| self.is_healthy(id) && !unverified.contains(*id);
        let gets_leader = if self.target.exists() {
            self.can_elect()
        } else {
            self.leader().is_some()
        };
        self.participants().iter().all(is_up)
            && gets_leader
            && (!self.is_established() || self.late_participant().is_some())
    }

    /// Returns why a new term would leave the log without a working leader, as a clause for a message.
    pub fn election_problem(&self) -> Option<String> {
        let leader = self.tree().server(self.leader()?);
        if !self.target.exists() && leader.is_failed() {
            return Some(format!(
                "its leader {} is FAILED, and there is no election without a Target",
                leader.name()
            ));
        }
        if !self.target.exists() || self.can_elect() {
            return None;
        }
        let votes = self.required_votes();
        Some(format!(
            "an election needs {votes} healthy participants that are allowedAsLeader"
        ))
    }

    fn is_healthy(&self, id: &str) -> bool {
        let server = self.tree().server(id);
        server.is_good() && !server.is_down()
    }

    fn healthy_participants(&self) -> impl Iterator<Item = &'a str> {
        self.participants().into_iter().filter(|id| self.is_healthy(id))
    }

    fn name_of(&self, id: &str) -> String {
        self.tree().server(id).name().to_owned()
    }

    /// Words an outage of this log. A log that has no term yet is shown as being in term 0.
    fn describe(&self, outage: Outage) -> String {
        let term = self.term().unwrap_or_default();
        match outage {
            Outage::LeaderDown(id) => format!("the leader {} is not healthy", self.name_of(&id)),
            Outage::NotLeading(id) if self.has_leader_restarted() => {
                format!("the leader {} has restarted, which ends term {term}", self.name_of(&id))
            }
            Outage::NotLeading(_) => format!("no leader is established in term {term}"),
            Outage::WriteConcernUnmet(required) => {
                let mut missing = self.participants();
                missing.retain(|id| !self.is_healthy(id) || !self.flags(id).allowed_in_quorum);
                let problem =
                    format!("it has no quorum: fewer than {required} participants are healthy and allowed in one");
                if missing.is_empty() {
                    return problem;
                }
                format!(
                    "{problem}; it lacks {}",
                    listed(missing.iter().map(|id| self.name_of(id)))
                )
            }
            Outage::WaitsForFollowers(ids) => {
                let names: Vec<String> = ids.iter().map(|id| self.name_of(id)).collect();
                format!("a forced participant is not healthy: {}", names.join(", "))
            }
            // This is `NoLeader`; the remaining outages occur only for shards.
            _ => format!("term {term} has no leader"),
        }
    }

    /// Compares the Plan with the Target. The versions alone do not suffice: the supervision confirms one even while a
    /// participant cannot be removed (cluster-model.md §4.7), and a Target need not have one.
    fn unplanned_request(&self) -> Option<String> {
        if !self.target.exists() {
            return None;
        }

        let are_all_healthy = self.participants().iter().all(|id| self.is_healthy(id));
        let is_unconfirmed = are_all_healthy && self.has_pending_request();

        let difference = self
            .unplanned_participant()
            .or_else(|| self.unplanned_leader())
            .or_else(|| self.unplanned_config());
        if difference.is_none() && is_unconfirmed {
            return Some("the version of the Target is not confirmed".to_owned());
        }
        difference
    }

    /// Describes the first server whose membership or flags differ between the Target and the Plan.
    fn unplanned_participant(&self) -> Option<String> {
        let requested = self.target.at("participants");
        let planned = self.participants();
        requested.keys().iter().chain(&planned).find_map(|id| {
            let request = requested.child(*id);
            let problem = if !planned.contains(id) {
                "is not a participant yet"
            } else if !request.exists() {
                "is still a participant"
            } else if ParticipantFlags::read(&request) != self.flags(id) {
                "does not have the requested flags yet"
            } else {
                return None;
            };
            Some(format!("{} {problem}", self.name_of(id)))
        })
    }

    /// A requested leader that cannot lead does not count, or else the log would not be ready after its failover.
    fn unplanned_leader(&self) -> Option<String> {
        let id = self.target.at("leader").string()?;
        let can_lead = self.healthy_participants().any(|other| other == id) && self.flags(id).allowed_as_leader;
        if !can_lead || self.leader() == Some(id) {
            return None;
        }
        Some(format!("{} is not the leader", self.name_of(id)))
    }

    /// Checks that the Plan has the requested `waitForSync`, and the write concern that suits the healthy participants.
    fn unplanned_config(&self) -> Option<String> {
        let requested = self.target.at("config");
        let planned = self.plan.at("participantsConfig/config");
        if requested.at("waitForSync").is_true() != planned.at("waitForSync").is_true() {
            return Some("the Plan does not have the requested waitForSync yet".to_owned());
        }

        let soft = requested.at("softWriteConcern").number();
        let due = effective_write_concern(self.write_concern(), soft, self.healthy_participants().count());
        if self.effective_write_concern() == Some(due) {
            return None;
        }
        Some(format!("the effective write concern is not {due} yet"))
    }

    fn uncommitted_config(&self) -> Option<String> {
        let planned = self.plan.at("participantsConfig/generation").number()?;
        let committed = self
            .current
            .at("leader/committedParticipantsConfig/generation")
            .number();
        if committed.is_some_and(|committed| committed >= planned) {
            return None;
        }
        Some(format!("generation {planned} of the participants is not committed"))
    }

    /// Describes the first healthy participant that has not reported itself operational in the planned term.
    fn late_participant(&self) -> Option<String> {
        let term = self.term()?;
        let late = self.healthy_participants().find(|id| {
            let status = self.current.at("localStatus").child(*id);
            status.at("term").number() != Some(term) || status.at("state").string() != Some("ServiceOperational")
        })?;
        Some(format!("{} is not operational in term {term}", self.name_of(late)))
    }

    /// The records above may be older than a fault, so a leader and a quorum must also have shown that they are alive.
    fn unverified_quorum(&self) -> Option<String> {
        let unverified = &self.tree().liveness().unverified;
        self.outage_if(&mut |id| !self.is_healthy(id) || unverified.contains(id))?;

        let silent = self.healthy_participants().filter(|id| unverified.contains(*id));
        Some(format!(
            "there is no new heartbeat of {}",
            listed(silent.map(|id| self.name_of(id)))
        ))
    }

    /// Coordinators use the servers that a shard lists, which the supervision copies from its log some rounds later.
    fn stale_shard(&self) -> Option<String> {
        let stale = self.shards().into_iter().find(Shard::lags_behind_log)?;
        Some(format!("shard {} does not list the servers of its log yet", stale.name))
    }

    /// The leader reports its shards last. While Current has former servers, a move would be refused.
    fn stale_shard_report(&self) -> Option<String> {
        let is_stale = |shard: &Shard<'_>| {
            let planned = shard.planned();
            let reported = [shard.in_sync(), shard.failover_candidates()].concat();
            !reported.is_empty() && (!shard.is_led_as_planned() || reported.iter().any(|id| !planned.contains(id)))
        };
        let stale = self.shards().into_iter().find(is_stale)?;
        Some(format!(
            "Current still lists the former servers of shard {}",
            stale.name
        ))
    }
}

impl<'a> Shard<'a> {
    /// The server that should lead the shard. With a replicated log this is the log's leader, so there is none during
    /// an election.
    pub fn intended_leader(&self) -> Option<&'a str> {
        match self.log() {
            Some(log) => log.leader(),
            None => self.leader(),
        }
    }

    /// The servers that should have a replica of the shard, including its leader.
    pub fn intended_replicas(&self) -> Vec<&'a str> {
        match self.log() {
            Some(log) => log.participants(),
            None => self.planned(),
        }
    }

    /// Returns whether the [intended leader](Self::intended_leader) has taken over.
    pub fn has_established_leader(&self) -> bool {
        match self.log() {
            Some(log) => log.is_established() && !log.has_leader_restarted(),
            None => self.is_led_as_planned(),
        }
    }

    /// Returns why the shard does not have a leader and the intended number of replicas in sync, as a clause for a
    /// message; `None` if it has. `name_of` returns the name of a server for that message.
    pub fn problem(&self, name_of: impl Fn(&str) -> String) -> Option<String> {
        let Some(leader) = self.intended_leader() else {
            return Some("it has no leader".to_owned());
        };
        if !self.has_established_leader() {
            return Some(format!("{} has not taken over as its leader", name_of(leader)));
        }

        let replicas = self.intended_replicas();
        if let Some(late) = replicas.iter().find(|id| !self.is_in_sync(id)) {
            return Some(format!("{} is not in sync", name_of(late)));
        }
        if self.running_job().is_some() {
            return Some("a job is changing it".to_owned());
        }

        // The supervision adds and removes followers only some time after the replication factor has changed.
        let usable = self.tree().usable_db_servers();
        let factor = self.prototype().collection.replication_factor()?;
        let count = replicas.len() as u64;
        let is_satellite = factor == 0;
        // A cluster with too few DB-servers cannot do better than one replica on each.
        let acceptable = usable.min(factor)..=factor;
        if is_satellite || acceptable.contains(&count) {
            return None;
        }
        Some(format!("it has {count} replicas, and the replication factor {factor}"))
    }

    /// Returns whether the shard lists other servers, or another leader, than its replicated log has.
    pub fn lags_behind_log(&self) -> bool {
        self.log().is_some_and(|log| {
            let listed = self.planned();
            let participants = log.participants();
            log.leader().is_some_and(|leader| self.leader() != Some(leader))
                || listed.len() != participants.len()
                || listed.iter().any(|id| !participants.contains(id))
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::Tree;

    /// Returns the problem of a ready log on A and B after one value has been replaced.
    fn problem_with(pointer: &str, value: Value) -> Option<String> {
        let both = |entry: Value| json!({ "A": entry, "B": entry });
        let mut tree = json!({
            "Target": {"ReplicatedLogs": {"d": {"1": {
                "version": 1, "leader": "A", "participants": both(json!({})),
                "config": {"writeConcern": 2, "waitForSync": false},
            }}}},
            "Plan": {"DBServers": both(json!("none")), "ReplicatedLogs": {"d": {"1": {
                "currentTerm": {"term": 3, "leader": {"serverId": "A", "rebootId": 1}},
                "participantsConfig": {
                    "generation": 1, "participants": both(json!({})),
                    "config": {"effectiveWriteConcern": 2, "waitForSync": false},
                },
            }}}},
            "Current": {
                "ServersKnown": both(json!({"rebootId": 1})),
                "ServersRegistered": both(json!({})),
                "ReplicatedLogs": {"d": {"1": {
                    "leader": {
                        "term": 3, "leadershipEstablished": true, "committedParticipantsConfig": {"generation": 1},
                    },
                    "localStatus": both(json!({"term": 3, "state": "ServiceOperational"})),
                    "supervision": {"targetVersion": 1},
                }}},
            },
            "Supervision": {"Health": both(json!({"Status": "GOOD"}))},
        });
        *tree.pointer_mut(&pointer.replace("LOG", "ReplicatedLogs/d/1")).unwrap() = value;

        let tree = Tree::new(json!({ "arango": tree }).into());
        tree.log("d", "1".into()).unwrap().problem()
    }

    #[test]
    fn a_log_is_ready_only_if_it_can_commit_and_matches_its_target() {
        assert_eq!(problem_with("/Target/LOG/leader", json!("gone")), None);
        assert_eq!(problem_with("/Target/LOG/version", Value::Null), None);

        for (pointer, value, expected) in [
            ("/Supervision/Health/A/Status", json!("BAD"), "leader A is not healthy"),
            ("/Supervision/Health/B/Status", json!("BAD"), "no quorum"),
            ("/Current/ServersKnown/A/rebootId", json!(2), "has restarted"),
            ("/Current/LOG/leader/term", json!(2), "no leader is established"),
            ("/Current/LOG/localStatus/B/term", json!(2), "B is not operational"),
            ("/Plan/LOG/participantsConfig/generation", json!(2), "not committed"),
            ("/Target/LOG/leader", json!("B"), "B is not the leader"),
            ("/Target/LOG/participants", json!({"A": {}}), "B is still"),
            ("/Target/LOG/participants/B", json!({"forced": true}), "flags"),
            ("/Target/LOG/config/waitForSync", json!(true), "waitForSync"),
            ("/Target/LOG/config/writeConcern", json!(1), "write concern is not 1"),
            ("/Target/LOG/version", json!(2), "not confirmed"),
        ] {
            let problem = problem_with(pointer, value).unwrap_or_default();
            assert!(problem.contains(expected), "{pointer}: {problem}");
        }
    }

    #[test]
    fn a_new_term_is_advised_only_if_the_planned_one_is_stuck_on_healthy_servers() {
        for (pointer, value, is_advised) in [
            ("/Current/LOG/leader/term", json!(2), true),
            ("/Current/LOG/localStatus/B/term", json!(4), true),
            ("/Plan/LOG/currentTerm/leader", Value::Null, true),
            ("/Supervision/Health/A/Status", json!("BAD"), false),
            ("/Target/LOG/leader", json!("B"), false),
        ] {
            let problem = problem_with(pointer, value).unwrap();
            assert_eq!(problem.contains("bump_term"), is_advised, "{pointer}: {problem}");
        }
    }
}
