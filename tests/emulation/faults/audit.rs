//! Compares the results that clients got with the raft logs of the agents.

use std::collections::{BTreeMap, HashMap};

use serde_json::Value;

use crate::faults::history::{Event, Outcome};

/// An entry of the raft log.
#[derive(Clone, Debug, PartialEq)]
struct Entry {
    index: u64,
    term: u64,
    client_id: String,
    request: Value,
}

impl Entry {
    fn parse(entry: &Value) -> Self {
        Self {
            index: entry["_key"].as_str().unwrap().parse().unwrap(),
            term: entry["term"].as_u64().unwrap(),
            client_id: entry["clientId"].as_str().unwrap().to_owned(),
            request: entry["request"].clone(),
        }
    }
}

/// Returns the entries in the response of `/_api/agency/state`.
fn entries(state: &Value) -> Vec<Entry> {
    state["log"].as_array().unwrap().iter().map(Entry::parse).collect()
}

/// The first index above 0 that compaction has left in the log; 0 if there is none.
fn first_index(log: &[Entry]) -> u64 {
    log.iter()
        .map(|entry| entry.index)
        .find(|index| *index > 0)
        .unwrap_or(0)
}

/// The logical time at which all entries up to `index` are known to be committed.
fn committed_by(events: &[Event], index: u64) -> Option<u64> {
    events
        .iter()
        .filter(|event| event.index >= Some(index))
        .map(|event| event.end)
        .min()
}

/// Returns all contradictions between the final states of the agents and the events.
pub fn violations(states: &[Value], events: &[Event]) -> Vec<String> {
    let logs: Vec<Vec<Entry>> = states.iter().map(entries).collect();
    let longest = logs.iter().max_by_key(|log| log.len()).cloned().unwrap_or_default();

    let mut violations = conflicting_entries(&logs);
    violations.extend(decreasing_terms(&longest));
    violations.extend(multiple_leaders(&longest));
    violations.extend(lost_or_duplicate_writes(&longest, events));
    violations.extend(reordered_writes(events));
    violations
}

/// Replaces unknown outcomes by what the longest log says about them.
///
/// Each unknown outcome doubles the orders that the check of linearizability may have to try. With the log, hardly any
/// is left, and the check gets stricter: reads have to agree with the log.
pub fn with_known_outcomes(states: &[Value], events: &[Event]) -> Vec<Event> {
    let log = states.iter().map(entries).max_by_key(Vec::len).unwrap_or_default();
    let first = first_index(&log);
    let logged: HashMap<&str, u64> = log.iter().map(|entry| (&*entry.client_id, entry.index)).collect();

    let mut resolved = events.to_vec();
    for event in &mut resolved {
        let (Outcome::Unknown, Some(id)) = (&event.outcome, event.id.as_deref()) else {
            continue;
        };

        let may_be_compacted = first > 1 && committed_by(events, first).is_none_or(|time| event.begin < time);
        if let Some(&index) = logged.get(id) {
            event.outcome = Outcome::Applied(None);
            event.end = committed_by(events, index).unwrap_or(u64::MAX).max(event.begin + 1);
        } else if !may_be_compacted {
            event.outcome = Outcome::NotApplied;
        }
    }
    resolved
}

/// Different entries at the same index.
fn conflicting_entries(logs: &[Vec<Entry>]) -> Vec<String> {
    let mut known: BTreeMap<u64, &Entry> = BTreeMap::new();
    let mut violations = Vec::new();
    for entry in logs.iter().flatten() {
        let first = *known.entry(entry.index).or_insert(entry);
        if first != entry {
            violations.push(format!("two agents have committed {first:?} and {entry:?}"));
        }
    }
    violations
}

fn decreasing_terms(log: &[Entry]) -> Vec<String> {
    log.windows(2)
        .filter(|pair| pair[1].term < pair[0].term)
        .map(|pair| format!("the term decreases from {:?} to {:?}", pair[0], pair[1]))
        .collect()
}

/// A leader begins its term with an entry for `.agency`; there is at most one per term.
fn multiple_leaders(log: &[Entry]) -> Vec<String> {
    let mut leaders: BTreeMap<u64, &Value> = BTreeMap::new();
    let mut violations = Vec::new();
    for entry in log {
        let Some(leader) = entry.request.get(".agency") else {
            continue;
        };
        if let Some(other) = leaders.insert(entry.term, leader) {
            violations.push(format!("term {} has two leaders: {other} and {leader}", entry.term));
        }
    }

    violations
}

/// Transactions that were applied more or less often than their results say. Entries removed by compaction are ignored.
fn lost_or_duplicate_writes(log: &[Entry], events: &[Event]) -> Vec<String> {
    let first = first_index(log);
    let mut logged: HashMap<&str, Vec<u64>> = HashMap::new();
    for entry in log {
        logged.entry(&entry.client_id).or_default().push(entry.index);
    }

    let mut violations = Vec::new();
    for event in events {
        let Some(id) = event.id.as_deref() else { continue };
        let indexes = logged.get(id).map_or(&[][..], Vec::as_slice);
        let is_consistent = match (&event.outcome, event.index) {
            (Outcome::Applied(_), Some(index)) => indexes == [index] || (indexes.is_empty() && index < first),
            (Outcome::Applied(_), None) => indexes.len() == 1 || (indexes.is_empty() && first > 1),
            (Outcome::Unknown, _) => indexes.len() <= 1,
            (Outcome::PreconditionFailed | Outcome::NotApplied, _) => indexes.is_empty(),
        };
        if !is_consistent {
            violations.push(format!("logged at {indexes:?}, but\n  {event}"));
        }
    }

    violations
}

/// A write that began after the acknowledgement of another one needs a higher index.
fn reordered_writes(events: &[Event]) -> Vec<String> {
    let mut boundaries: Vec<(u64, bool, &Event)> = Vec::new();
    for event in events.iter().filter(|event| event.index.is_some()) {
        boundaries.push((event.begin, true, event));
        boundaries.push((event.end, false, event));
    }
    boundaries.sort_by_key(|(time, ..)| *time);

    // Of the writes that have ended so far, this is the one with the highest index.
    let mut newest: Option<&Event> = None;
    let mut violations = Vec::new();
    for (_, is_begin, event) in boundaries {
        let not_older = newest.filter(|newest| event.index <= newest.index);
        match not_older {
            Some(before) if is_begin => violations.push(format!("applied in the wrong order:\n  {before}\n  {event}")),
            None if !is_begin => newest = Some(event),
            _ => {}
        }
    }

    violations
}
