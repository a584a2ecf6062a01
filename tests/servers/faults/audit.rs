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

/// Returns the entries in the response of `/_api/agency/state`.
fn entries(state: &Value) -> Vec<Entry> {
    let entry = |entry: &Value| Entry {
        index: entry["_key"].as_str().unwrap().parse().unwrap(),
        term: entry["term"].as_u64().unwrap(),
        client_id: entry["clientId"].as_str().unwrap().to_owned(),
        request: entry["request"].clone(),
    };
    state["log"].as_array().unwrap().iter().map(entry).collect()
}

/// Returns all contradictions between the final states of the agents and the events.
pub fn violations(states: &[Value], events: &[Event]) -> Vec<String> {
    let logs: Vec<Vec<Entry>> = states.iter().map(entries).collect();
    let longest = logs.iter().max_by_key(|log| log.len()).cloned().unwrap_or_default();
    let mut found = conflicting_entries(&logs);
    found.extend(decreasing_terms(&longest));
    found.extend(multiple_leaders(&longest));
    found.extend(lost_or_duplicate_writes(&longest, events));
    found.extend(reordered_writes(events));
    found
}

/// Replaces unknown outcomes by what the longest log says about them.
///
/// Each unknown outcome doubles the orders that the check of linearizability may have to try. With the log, hardly any
/// is left, and the check gets stricter: reads have to agree with the log.
pub fn with_known_outcomes(states: &[Value], events: &[Event]) -> Vec<Event> {
    let log = states.iter().map(entries).max_by_key(Vec::len).unwrap_or_default();
    let first = log
        .iter()
        .map(|entry| entry.index)
        .find(|index| *index > 0)
        .unwrap_or(0);
    let logged: HashMap<&str, u64> = log.iter().map(|entry| (&*entry.client_id, entry.index)).collect();
    // The time at which all entries up to this index are known to be committed.
    let committed_by = |index: u64| {
        events
            .iter()
            .filter(|other| other.index >= Some(index))
            .map(|other| other.end)
            .min()
    };

    let resolve = |event: &Event| {
        let Some(id) = event
            .id
            .as_deref()
            .filter(|_| matches!(event.outcome, Outcome::Unknown))
        else {
            return event.clone();
        };
        let may_be_compacted = first > 1 && committed_by(first).is_none_or(|time| event.begin < time);
        match logged.get(id) {
            Some(index) => {
                let end = committed_by(*index).unwrap_or(u64::MAX).max(event.begin + 1);
                Event {
                    outcome: Outcome::Applied(None),
                    end,
                    ..event.clone()
                }
            }
            None if may_be_compacted => event.clone(),
            None => Event {
                outcome: Outcome::NotApplied,
                ..event.clone()
            },
        }
    };
    events.iter().map(resolve).collect()
}

/// Different entries at the same index.
fn conflicting_entries(logs: &[Vec<Entry>]) -> Vec<String> {
    let mut known: BTreeMap<u64, &Entry> = BTreeMap::new();
    let mut found = Vec::new();
    for entry in logs.iter().flatten() {
        let first = *known.entry(entry.index).or_insert(entry);
        if first != entry {
            found.push(format!("two agents have committed {first:?} and {entry:?}"));
        }
    }
    found
}

fn decreasing_terms(log: &[Entry]) -> Vec<String> {
    let back = log.windows(2).filter(|pair| pair[1].term < pair[0].term);
    back.map(|pair| format!("the term decreases from {:?} to {:?}", pair[0], pair[1]))
        .collect()
}

/// A leader begins its term with an entry for `.agency`; there is at most one per term.
fn multiple_leaders(log: &[Entry]) -> Vec<String> {
    let mut leaders: BTreeMap<u64, &Value> = BTreeMap::new();
    let mut found = Vec::new();
    for entry in log {
        let Some(leader) = entry.request.get(".agency") else {
            continue;
        };
        if let Some(other) = leaders.insert(entry.term, leader) {
            found.push(format!("term {} has two leaders: {other} and {leader}", entry.term));
        }
    }
    found
}

/// Transactions that were applied more or less often than their results say. Entries removed by compaction are ignored.
fn lost_or_duplicate_writes(log: &[Entry], events: &[Event]) -> Vec<String> {
    let first = log
        .iter()
        .map(|entry| entry.index)
        .find(|index| *index > 0)
        .unwrap_or(0);
    let mut logged: HashMap<&str, Vec<u64>> = HashMap::new();
    for entry in log {
        logged.entry(&entry.client_id).or_default().push(entry.index);
    }
    let mut found = Vec::new();
    for event in events {
        let Some(id) = event.id.as_deref() else { continue };
        let at = logged.get(id).map_or(&[][..], Vec::as_slice);
        let is_consistent = match (&event.outcome, event.index) {
            (Outcome::Applied(_), Some(index)) => at == [index] || (at.is_empty() && index < first),
            (Outcome::Applied(_), None) => at.len() == 1 || (at.is_empty() && first > 1),
            (Outcome::Unknown, _) => at.len() <= 1,
            (Outcome::PreconditionFailed | Outcome::NotApplied, _) => at.is_empty(),
        };
        if !is_consistent {
            found.push(format!("logged at {at:?}, but\n  {event}"));
        }
    }
    found
}

/// A write that began after the acknowledgement of another one needs a higher index.
fn reordered_writes(events: &[Event]) -> Vec<String> {
    let mut boundaries: Vec<(u64, bool, &Event)> = Vec::new();
    for event in events.iter().filter(|event| event.index.is_some()) {
        boundaries.push((event.begin, true, event));
        boundaries.push((event.end, false, event));
    }
    boundaries.sort_by_key(|(at, ..)| *at);
    let mut newest: Option<&Event> = None;
    let mut found = Vec::new();
    for (_, is_begin, event) in boundaries {
        match newest {
            Some(before) if is_begin && event.index <= before.index => {
                found.push(format!("applied in the wrong order:\n  {before}\n  {event}"));
            }
            Some(before) if is_begin || event.index <= before.index => {}
            _ if is_begin => {}
            _ => newest = Some(event),
        }
    }
    found
}
