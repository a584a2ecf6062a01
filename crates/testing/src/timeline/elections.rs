//! The elections of the agency that had no winner.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeInclusive;
use std::time::SystemTime;

use agencysh_model::{Ballot, Candidacy, Revision};

/// One or more terms of the agency without a leader.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FailedElection {
    /// The terms. There is only one if the candidates are known.
    pub terms: RangeInclusive<u64>,
    /// The candidates with their votes; empty unless the agents run in this process.
    pub candidacies: Vec<Candidacy>,
    /// True if no later term has begun, so that a candidate may still win.
    pub is_running: bool,
}

impl FailedElection {
    /// The terms that had candidates during `period` and no winner, each with the time of its first candidacy.
    pub(super) fn among(
        candidacies: Vec<Candidacy>,
        period: &RangeInclusive<SystemTime>,
    ) -> Vec<(Option<SystemTime>, Self)> {
        let mut terms: BTreeMap<u64, Vec<Candidacy>> = BTreeMap::new();
        for candidacy in candidacies {
            terms.entry(candidacy.term).or_default().push(candidacy);
        }

        let latest = terms.keys().next_back().copied();
        let mut failed = Vec::new();
        for (term, candidacies) in terms {
            let time = candidacies
                .iter()
                .map(|candidacy| candidacy.time)
                .find(|time| period.contains(time));
            if time.is_some() && !candidacies.iter().any(|candidacy| candidacy.has_won) {
                failed.push((
                    time,
                    Self {
                        terms: term..=term,
                        candidacies,
                        is_running: Some(term) == latest,
                    },
                ));
            }
        }
        failed
    }

    /// The terms that the log skips, each with the time of the next leader's first entry.
    pub(super) fn between(revisions: &[Revision]) -> Vec<(Option<SystemTime>, Self)> {
        let mut failed = Vec::new();
        for pair in revisions.windows(2) {
            if let Some(terms) = skipped_terms(&pair[0], &pair[1]) {
                let election = Self {
                    terms,
                    candidacies: Vec::new(),
                    is_running: false,
                };
                failed.push((pair[1].time, election));
            }
        }
        failed
    }

    pub(super) fn candidates(&self) -> Vec<&str> {
        self.candidacies
            .iter()
            .map(|candidacy| candidacy.candidate.as_str())
            .collect()
    }
}

impl fmt::Display for FailedElection {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let first = self.terms.start();
        let last = self.terms.end();
        if first != last {
            return write!(
                formatter,
                "the agency had no working leader in the terms {first} to {last}"
            );
        }
        if self.candidacies.is_empty() {
            return write!(formatter, "the agency had no working leader in term {first}");
        }

        let outcome = if self.is_running {
            "has no winner yet"
        } else {
            "had no winner"
        };
        let results: Vec<_> = self.candidacies.iter().map(candidacy_text).collect();
        write!(
            formatter,
            "the agency's election for term {first} {outcome}: {}",
            results.join(", and ")
        )
    }
}

/// Returns the terms between two consecutive log entries, if there are any.
fn skipped_terms(before: &Revision, after: &Revision) -> Option<RangeInclusive<u64>> {
    // If entries are missing, they may belong to the terms in between.
    if after.index.checked_sub(1) != Some(before.index) {
        return None;
    }

    let first = before.term?.checked_add(1)?;
    let last = after.term?.checked_sub(1)?;
    if first <= last { Some(first..=last) } else { None }
}

fn candidacy_text(candidacy: &Candidacy) -> String {
    let ballots = candidacy.ballots.iter().map(|(agent, ballot)| match ballot {
        Ballot::Missing => format!("{agent} was not reached"),
        Ballot::Granted => format!("{agent} agreed"),
        Ballot::Denied(reason) => format!("{agent} refused, as {reason}"),
    });
    format!(
        "{} asked for votes ({})",
        candidacy.candidate,
        ballots.collect::<Vec<_>>().join("; ")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_term_may_still_get_a_winner() {
        let time = SystemTime::UNIX_EPOCH;
        let candidacies = [2, 3].map(|term| Candidacy {
            time,
            term,
            candidate: "agent1".to_owned(),
            ballots: BTreeMap::new(),
            has_won: false,
        });

        let failed = FailedElection::among(candidacies.to_vec(), &(time..=time));
        assert!(failed[0].1.to_string().contains("term 2 had no winner:"));
        assert!(failed[1].1.to_string().contains("term 3 has no winner yet:"));
    }

    #[test]
    fn terms_that_the_log_skips_had_no_leader_unless_entries_are_missing() {
        let revisions = [(1, 1), (2, 2), (3, 5), (9, 8)].map(|(index, term)| Revision {
            index,
            term: Some(term),
            ..Revision::default()
        });

        let failed = FailedElection::between(&revisions);
        let texts: Vec<_> = failed.iter().map(|(_, election)| election.to_string()).collect();
        assert_eq!(texts, ["the agency had no working leader in the terms 3 to 4"]);
    }
}
