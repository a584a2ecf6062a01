//! `doctor`: the findings of `agencysh doctor` and the events of `agencysh events`, for scripts.
//!
//! This is a crate of its own so that the checks of `agencysh-doctor` know nothing of Rhai.

#![allow(unreachable_pub, reason = "`#[export_module]` exports pub functions only")]

pub mod kinds;

use agencysh_client::AgencyClient;
use agencysh_doctor::{EventRecorder, diagnose, finding_ids};
use agencysh_dump::Dump;
use agencysh_dump::source::Source;
use agencysh_natives::agency::strings;
use agencysh_natives::within_timeout;
use agencysh_natives::{Model, note_gaps, source_error};
use agencysh_runtime::did_you_mean;
use agencysh_runtime::library::Library;
use agencysh_runtime::prelude::*;
use serde_json::json;

/// The namespace `doctor`.
pub static LIBRARY: Library = Library {
    functions: &[natives::FUNCTIONS],
    summaries: &[("doctor", "The findings and events of a cluster, as data.")],
    ..Library::EMPTY
};

/// An id that no finding has.
#[derive(Debug, thiserror::Error)]
#[error("unknown finding '{id}'; {}", .suggestion.as_deref().unwrap_or("`agencysh doc findings` lists all"))]
pub struct UnknownFinding {
    id: String,
    suggestion: Option<String>,
}

/// Checks that `id` is the id of a finding.
///
/// # Errors
/// There is no such finding.
pub fn check_finding_id(id: &str) -> Result<(), UnknownFinding> {
    let known = finding_ids();
    if known.contains(&id) {
        return Ok(());
    }

    Err(UnknownFinding {
        id: id.to_owned(),
        suggestion: did_you_mean(id, known),
    })
}

/// Replays the Raft log of a source, and returns the events in it. Fails if the log is not available.
fn events_of(source: &Source) -> Result<Dynamic> {
    let mut recorder = EventRecorder::default();
    let gap = source
        .history(&mut |revision| recorder.observe(revision))
        .map_err(source_error)?;
    if let Some(gap) = gap {
        let message = gap.to_string();
        return Err(NativeError::plain(kinds::DOCTOR_NO_LOG, message));
    }
    Ok(from_json(json!(recorder.events())))
}

#[natives("doctor")]
mod natives {
    /// Finds the problems of a cluster, the worst first, as `agencysh doctor --format json` prints them.
    ///
    /// `doctor::findings(model: Model, ids?: array) -> array`
    ///
    /// `ids` selects findings; `agencysh doc findings` lists them. Each finding is a map of `id`; `severity` (`error`,
    /// `warning`, `notice`); `impact` (`unavailable`, `blocked`, `degraded`, `note`, `leftover`); the sentences
    /// `consequence`, `cause`, `next_step` and `explanation`; `path` and `paths` in the agency; and `transaction`, the
    /// fix as input for `agency::write`, or `()`. A fix applies only while the data on which it is based is unchanged.
    /// It makes no request, so a model that was read with paths has only the findings that these paths show.
    /// Errors: `argument.invalid` (number 10) for an unknown id.
    /// arangosh equivalent: the task `analyze` of ArangoDB's cluster maintenance tools.
    ///
    /// ```rhai
    /// agency::set("Supervision/Shards/s17", "9001");
    /// let finding = doctor::findings(model::read(agency::current()), ["lock-stale"])[0];
    /// assert::equal(finding.consequence, "s17 can neither move nor fail over");
    /// assert(agency::write(finding.transaction).applied);
    /// ```
    fn findings(model: Model, ids: Option<Array>) -> Result<Dynamic> {
        let ids = strings(&ids.unwrap_or_default().into(), "an id")?;
        let ids: Vec<&str> = ids.iter().map(ImmutableString::as_str).collect();
        for id in &ids {
            check_finding_id(id).map_err(|error| NativeError::bad_parameter(error.to_string()))?;
        }

        Ok(from_json(json!(diagnose(&model.snapshot(), &ids))))
    }

    /// Lists the events of a cluster, oldest first, as `agencysh events --format json` prints them.
    ///
    /// `doctor::events(source: Agency | Dump, options?: map) -> array`
    ///
    /// Each event is a map of `index` and `last_index` in the agency's log; `time`; `kind`, such as `server-failed` or
    /// `leader-changed`; `severity` (`error`, `warning`, `notice`); `text`; and the arrays `servers` (ids),
    /// `collections` (such as `shop/orders`) and `jobs`.
    /// Option `timeout: seconds`: only for an agency; defaults to its client's timeout.
    /// Errors: `argument.type` (number 10); `doctor.no_log` if the leader's log cannot be read to its end; those of
    /// `agency::read` and `dump.log`.
    ///
    /// ```rhai
    /// agency::set("Supervision/Shards/s17", "9001");
    /// let event = doctor::events(agency::current()).find(|event| event.kind == "lock-stale");
    /// assert::equal(event.text, "shard s17 is locked by job 9001, which is not running");
    /// ```
    fn events(run: &Run, source: Dynamic, options: CallOptions) -> Result<Dynamic> {
        if let Some(agency) = source.read_lock::<AgencyClient>() {
            within_timeout(&agency, &options, |agency| events_of(&Source::Live(agency.clone())))
        } else if let Some(dump) = source.read_lock::<Dump>() {
            let source = Source::of_dump(dump.clone(), None, run.control.clone());
            let events = events_of(&source)?;
            // The log of a follower may lack the latest events.
            if let Source::Dump(dump) = &source {
                note_gaps(run, &dump.leader_gap().map_err(source_error)?);
            }
            Ok(events)
        } else {
            Err(NativeError::wrong_type("the source must be an Agency or a Dump"))
        }
    }
}
