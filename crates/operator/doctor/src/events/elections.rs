//! Elections of the agency.

use agencysh_model::Tree;

use super::EventKind;
use super::occurrence::Occurrence;
use super::timeline::EventTimeline;
use crate::Severity;

/// The agency's latest term.
#[derive(Debug, Default)]
pub(super) struct Elections {
    term: Option<u64>,
    leader: Option<String>,
}

impl Elections {
    /// A leader begins its term with an entry that writes its id and the term to `/.agency`.
    pub(super) fn observe(&mut self, tree: &Tree, term: Option<u64>, timeline: &mut EventTimeline) {
        let announced = tree.number("/.agency/term");
        // Either the log entry or the tree may lack a term. If both have one, the later one counts.
        let Some(term) = term.max(announced) else { return };
        if self.term.is_some_and(|known| term <= known) {
            return;
        }

        // Until the new leader has written that entry, the tree still names the previous one.
        let leader = if announced == Some(term) {
            tree.string("/.agency/id")
        } else {
            None
        };
        let former = std::mem::replace(&mut self.leader, leader.map(str::to_owned));

        // The first term that the log shows was started before the log's first entry.
        let Some(former_term) = self.term.replace(term) else {
            return;
        };

        let text = match leader {
            None => format!("the agency elected a leader for term {term}"),
            Some(id) => {
                let again = if former.as_deref() == Some(id) { " again" } else { "" };
                let endpoint = tree.node("/.agency/pool").child(id).string();
                let address = endpoint.map(|endpoint| format!(" at {endpoint}")).unwrap_or_default();
                format!("the agency elected {id}{address} as its leader{again}, for term {term}")
            }
        };

        // The first election of an agency is no sign of trouble.
        let severity = if former_term == 0 {
            Severity::Notice
        } else {
            Severity::Warning
        };
        let election = Occurrence::new(EventKind::Election, severity, text);
        timeline.add(election.servers(leader).servers(former));
    }
}
