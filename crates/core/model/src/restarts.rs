//! Finds servers that keep restarting. They may never miss enough heartbeats to fail over, so only the log shows them.

use std::time::{Duration, SystemTime};

use crate::{Server, Snapshot, Tree, paths};

/// The number of restarts that make a loop. One rolling restart after another makes two.
const LOOP_RESTARTS: usize = 3;

/// The longest pause between two restarts of a loop. With longer ones, Kubernetes keeps a server down for so
/// long that it fails over.
const MAX_PAUSE: Duration = Duration::from_secs(120);

/// A loop is over once the server has run for twice as long as between its restarts, and at least for this long.
const MIN_RECOVERY: Duration = Duration::from_secs(60);

impl Server<'_> {
    /// Returns whether the server has started again since an earlier state.
    pub fn has_restarted_since(&self, before: &Server<'_>) -> bool {
        let old = before.entry(paths::REGISTERED_SERVERS).value();
        let new = self.entry(paths::REGISTERED_SERVERS).value();
        let has_registered = new.is_some() && old != new;
        let has_new_reboot_id = before
            .reboot_id()
            .is_some_and(|old_id| self.reboot_id().is_some_and(|new_id| new_id > old_id));

        // The supervision raises the reboot id of a failed server, and that of a coordinator even before it is marked
        // as FAILED. So for these, only a new registration is a sign of life.
        if self.is_failed() {
            has_registered
        } else if self.role() == Some(crate::Role::Coordinator) {
            has_new_reboot_id && has_registered
        } else {
            has_new_reboot_id
        }
    }
}

impl Snapshot {
    /// Returns whether the tree suggests that a server may keep restarting. Only then is the log worth reading.
    pub fn may_have_restart_loop(&self) -> bool {
        self.tree.known_servers().iter().any(|server| {
            let age = self.since(server.entry(paths::REGISTERED_SERVERS).at("timestamp").time());
            let has_restarted_often = server.reboot_id().is_some_and(|id| id > LOOP_RESTARTS as u64);
            has_restarted_often && age.is_none_or(|age| age <= 2 * MAX_PAUSE)
        })
    }

    /// Records the restarts that lie between two consecutive trees of the log.
    pub fn add_restarts(&mut self, before: &Tree, after: &Tree, time: SystemTime) {
        if before.is_same_at(after, &[paths::KNOWN_SERVERS, paths::REGISTERED_SERVERS]) {
            return;
        }

        for server in after.known_servers() {
            if server.has_restarted_since(&before.server(server.id)) {
                self.restarts.entry(server.id.to_owned()).or_default().push(time);
            }
        }
    }

    /// If a server keeps restarting, returns the number of restarts in a row and the time since the first of them.
    pub fn restart_loop(&self, id: &str) -> Option<(usize, Duration)> {
        let times = self.restarts.get(id)?;
        // Collect the pauses between restarts, the latest first, back to one that is too long for a loop.
        let pauses = times.windows(2).rev();
        let pauses = pauses.map(|pair| pair[1].duration_since(pair[0]).unwrap_or_default());
        let pauses: Vec<Duration> = pauses.take_while(|pause| *pause <= MAX_PAUSE).collect();

        // There is one pause fewer than there are restarts. With too few of them, this is no loop.
        let longest = pauses.get(..LOOP_RESTARTS - 1)?.iter().max()?;
        // If the uptime is unknown, the loop counts as still going on.
        let uptime = self.since(times.last().copied()).unwrap_or_default();
        let is_current = uptime <= MIN_RECOVERY.max(2 * *longest);
        if !is_current {
            return None;
        }
        Some((pauses.len() + 1, uptime + pauses.iter().sum::<Duration>()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_reboot_id_is_a_restart_without_a_new_registration() {
        let [before, after] = [1, 2].map(|id| {
            Tree::from(serde_json::json!({"arango": {
                "Plan": {"DBServers": {"PRMR-a": "none"}},
                "Current": {"ServersKnown": {"PRMR-a": {"rebootId": id}}},
            }}))
        });
        let mut snapshot = Snapshot::default();
        snapshot.add_restarts(&before, &after, SystemTime::UNIX_EPOCH);
        assert_eq!(snapshot.restarts["PRMR-a"], [SystemTime::UNIX_EPOCH]);
    }

    #[test]
    fn a_loop_has_three_restarts_in_a_row_and_is_not_over() {
        for (ages, expected) in [
            (&[20, 10][..], None),
            (&[30, 20, 10], Some(3)),
            (&[90, 80, 70], None),
            (&[2000, 380, 280, 180], Some(3)),
            (&[1000, 20, 10], None),
        ] {
            let now = SystemTime::UNIX_EPOCH + Duration::from_secs(5000);
            let times = ages.iter().map(|age| now - Duration::from_secs(*age)).collect();
            let snapshot = Snapshot {
                now: Some(now),
                restarts: [("A".to_owned(), times)].into(),
                ..Snapshot::default()
            };
            assert_eq!(snapshot.restart_loop("A").map(|(count, _)| count), expected, "{ages:?}");
        }
    }
}
