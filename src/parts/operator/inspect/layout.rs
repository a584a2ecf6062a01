//! Tables, times and notes that the listing commands share.

use std::time::SystemTime;

use agencysh_model::repair::find_server;
use agencysh_model::timestamp::timestamp;
use agencysh_model::words::duration;
use agencysh_model::{Role, Server, Snapshot};
use agencysh_natives::{self as natives, NativeResult};
use serde_json::Value as Json;

use super::{CommandContext, usage_error};
use crate::host::kinds;

/// Width of a label such as `    cause: `.
pub(super) const DETAIL_INDENT: usize = 11;

impl CommandContext<'_> {
    /// Prints the `columns` of each row as a table. Empty columns are left out.
    pub(super) fn say_table(&self, columns: &[&str], rows: Vec<Json>) -> NativeResult<()> {
        if !self.is_text() {
            return Ok(());
        }

        let columns = columns
            .iter()
            .filter(|column| rows.iter().any(|row| !row[**column].is_null()))
            .map(|column| (*column).to_owned())
            .collect();

        // Commands share their table renderer with scripts, so that both format cells alike. It takes Rhai values.
        let rows = rows.into_iter().map(natives::from_json).collect();
        self.run.write(&format!("{}\n", natives::table(&rows, Some(columns))?));
        Ok(())
    }

    /// Says on stderr which of these paths a partial dump lacks. Returns whether it lacks any.
    pub(super) fn note_missing(&self, snapshot: &Snapshot, paths: &[&str]) -> bool {
        let tree = &snapshot.tree;
        if tree.is_whole() {
            return false;
        }

        let missing: Vec<&str> = paths
            .iter()
            .copied()
            .filter(|path| !tree.node(*path).exists())
            .collect();
        if !missing.is_empty() {
            self.note(format!(
                "only a part of the tree was read; missing: {}",
                missing.join(", ")
            ));
        }
        !missing.is_empty()
    }

    /// Says on stderr why the health of DB-servers and coordinators may be out of date.
    pub(super) fn note_stale_health(&self, snapshot: &Snapshot) {
        let agents = &snapshot.agents;
        if !agents.agents.is_empty() && agents.leader_id.is_none() {
            self.note("the agency has no leader, so further server failures will go unnoticed");
        } else if snapshot.tree.maintenance(snapshot.now).is_active() {
            self.note("the supervision is in maintenance, so server failures will go unnoticed");
        }
    }

    /// Finds a server by any of its names.
    pub(super) fn named_server<'a>(
        &self,
        snapshot: &'a Snapshot,
        name: &str,
        role: Option<Role>,
    ) -> NativeResult<Server<'a>> {
        find_server(snapshot, &self.agency_name(name), role)
            .map_err(|refusal| usage_error(kinds::USAGE_NAME, refusal.to_string()))
    }
}

/// Formats the date and the time of day in UTC, such as `2026-11-28` and `15:09:23`.
pub(super) fn date_and_clock(time: SystemTime) -> (String, String) {
    let timestamp = timestamp(time);
    let (date, clock) = timestamp.trim_end_matches('Z').split_once('T').unwrap_or_default();
    (date.to_owned(), clock.to_owned())
}

/// Formats a time in UTC, such as `2026-11-28 15:09:23`.
pub(super) fn date_and_time(time: SystemTime) -> String {
    let (date, clock) = date_and_clock(time);
    format!("{date} {clock}")
}

/// Such as `15:09:23 (4 min ago)`, in UTC; the date is added if it differs from the snapshot's date.
pub(super) fn time_and_age(snapshot: &Snapshot, time: SystemTime) -> String {
    let (date, clock) = date_and_clock(time);
    let shown = match snapshot.now.map(date_and_clock) {
        Some((today, _)) if today == date => clock,
        _ => format!("{date} {clock}"),
    };

    match snapshot.since(Some(time)) {
        Some(age) => format!("{shown} ({} ago)", duration(age)),
        None => shown,
    }
}
