//! `--keep`: says how to connect to the clusters of failed files, and keeps them running.

use std::time::Instant;

use agencysh_os::poll;

use crate::console::{interrupt, output};
use crate::parts::testing::{KeptCluster, TestRun};

/// Waits until Ctrl-C or `ends_at`. Returns immediately if no cluster was kept.
pub(super) fn wait(run: &TestRun, ends_at: Option<Instant>) {
    let kept = run.files.iter().filter_map(|file| Some((file, file.kept.as_ref()?)));
    let text: String = kept
        .map(|(file, kept)| instructions(&file.display_name(), kept))
        .collect();

    let is_over = || interrupt::is_pressed() || ends_at.is_some_and(|end| Instant::now() >= end);
    if text.is_empty() || is_over() {
        return;
    }

    output::eprintln(&format!("{text}\nCtrl-C stops the servers"));
    poll::until(poll::FOREVER, is_over);
}

fn instructions(file: &str, kept: &KeptCluster) -> String {
    if kept.agents.is_empty()
        && let Ok(single) = kept.cluster.frontend()
    {
        return format!("\nthe server of {file} keeps running at {}\n", single.endpoint);
    }

    let mut lines = vec![
        format!("\nthe cluster of {file} keeps running; in another terminal:"),
        format!("    export AGENCYSH_ENDPOINT={}", kept.agents.join(",")),
        "    agencysh status    # or shards, events, ui; `agencysh` alone starts the REPL".to_owned(),
    ];
    if kept.cluster.backend().jwt_secret().is_some() {
        lines.push("  it needs its JWT secret: --jwt-secret-file FILE".to_owned());
    }
    if kept.agents.iter().any(|agent| agent.starts_with("https:")) {
        lines.push("  it uses TLS: --ca-file FILE, or --insecure".to_owned());
    }
    if !kept.coordinators.is_empty() {
        lines.push(format!("  coordinators: {}", kept.coordinators.join(", ")));
    }
    lines.join("\n") + "\n"
}
