//! Turns server crashes, hangs and sanitizer reports into failures.

use std::time::Duration;

use agencysh_cluster::{BackendKind, Cluster, IncidentKind, ServerIncident};
use agencysh_logging::secrets::mask_source;
use agencysh_runtime::script::ScriptError;

use crate::kinds;
use crate::{Failure, Phase, Section};

/// Time for the servers to stop at the end of a file; the search for leaks is slow.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);
/// The time for the servers to stop after a timeout or a crash, when a server may never stop.
const SHORT_STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// The failure for a crash or for an error of a sanitizer.
pub(crate) fn failure(incident: ServerIncident) -> Failure {
    let kind = if incident.kind == IncidentKind::Crash {
        kinds::CLUSTER_CRASHED
    } else {
        kinds::CLUSTER_SANITIZER
    };
    // A server's log and the arguments in its stacks may quote its command line.
    let sections = incident.details.into_iter().map(|(title, text)| Section {
        title: title.to_owned(),
        text: mask_source(&text),
    });

    Failure {
        phase: Phase::Cluster,
        precedes_unsupported: false,
        error: ScriptError::new(kind, mask_source(&incident.message)),
        sections: sections.collect(),
    }
}

/// The section about one server in a timeout report. For an idle server, it only names the file with the stacks.
pub(crate) fn hang_section(incident: ServerIncident) -> Section {
    let mut text = String::new();
    for (title, detail) in incident.details {
        if title != "stacks" {
            text += &format!("{title}: {detail}\n");
        } else if incident.kind == IncidentKind::Idle {
            text += "all threads are idle\n";
        } else {
            text += &format!("{detail}\n");
        }
    }

    Section {
        title: incident.message,
        text: mask_source(&text),
    }
}

/// Stops the server processes of a cluster, so that their sanitizers look for leaks. Returns notes about the servers
/// that had to be killed, because those skip the leak check.
pub(crate) fn stop_servers(cluster: &Cluster, is_healthy: bool) -> Vec<String> {
    let backend = cluster.backend();
    if backend.kind() != BackendKind::Processes || !backend.is_started() {
        return Vec::new();
    }

    let timeout = if is_healthy { STOP_TIMEOUT } else { SHORT_STOP_TIMEOUT };
    if let Err(error) = cluster.shutdown_within(timeout) {
        return vec![format!("cannot stop the servers: {error}")];
    }

    let killed = cluster
        .servers()
        .unwrap_or_default()
        .into_iter()
        .filter(|server| server.was_killed);
    let seconds = timeout.as_secs();
    killed
        .map(|server| {
            format!(
                "{} did not stop within {seconds} s and was killed, without a check for leaks",
                server.name
            )
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sections_of_a_failure_have_no_secrets() {
        let incident = || ServerIncident {
            kind: IncidentKind::Crash,
            message: "agent1 has crashed".to_owned(),
            details: vec![(
                "log",
                "started with --server.jwt-secret=HIDE, got eyJa.HIDE.c".to_owned(),
            )],
        };

        for section in [failure(incident()).sections.remove(0), hang_section(incident())] {
            assert!(
                section.text.contains("started with") && !section.text.contains("HIDE"),
                "{section}"
            );
        }
    }
}
