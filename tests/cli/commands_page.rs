//! Runs the examples in the pages about commands.

use std::path::Path;

use agencysh::Cluster;

use crate::support::{Folder, agencysh, embedded, output_of, program};
use crate::wait::wait_until;

/// A command line and its output in the page.
struct Shown {
    line: String,
    output: String,
}

fn shown(page: &str) -> Vec<Shown> {
    let mut all: Vec<Shown> = Vec::new();
    let mut inside = false;
    for line in page.lines() {
        match (line, line.strip_prefix("$ ")) {
            ("```console", _) => inside = true,
            ("```", _) => inside = false,
            (_, Some(line)) if inside => {
                all.push(Shown {
                    line: line.to_owned(),
                    output: String::new(),
                });
            }
            (line, None) if inside => {
                let output = &mut all.last_mut().unwrap().output;
                output.push_str(line);
                output.push('\n');
            }
            _ => {}
        }
    }
    all
}

/// Returns whether an output is the shown one, in which `…` stands for any text.
fn fits(mut output: &str, shown: &str) -> bool {
    let mut parts = shown.trim_end().split('…').peekable();
    let first = parts.next().unwrap_or_default();
    let Some(rest) = output.trim_end().strip_prefix(first) else {
        return false;
    };
    output = rest;
    if parts.peek().is_none() {
        return output.is_empty();
    }
    while let Some(part) = parts.next() {
        if parts.peek().is_none() {
            return output.ends_with(part);
        }
        let Some(start) = output.find(part) else { return false };
        output = &output[start + part.len()..];
    }
    true
}

fn is_installed(name: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|folder| folder.join(name).is_file())
}

/// Runs the examples of a page in order, in a folder.
fn run_examples(page: &str, folder: &Path, endpoint: Option<&str>) {
    let binary = Path::new(program().get_program()).parent().unwrap().to_owned();
    let path = std::env::join_paths(
        std::iter::once(binary).chain(std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default())),
    );
    let path = path.unwrap();
    let shown = shown(page);
    assert!(shown.len() > 5);
    for Shown { line, output } in shown {
        if line.contains("jq ") && !is_installed("jq") {
            // later examples depend on its effect
            return;
        }
        let mut shell = assert_cmd::Command::new("sh");
        shell
            .args(["-c", &format!("{{ {line}; }} 2>&1")])
            .current_dir(folder)
            .env("PATH", &path);
        if let Some(endpoint) = endpoint {
            shell.env("AGENCYSH_ENDPOINT", endpoint);
        }
        // the pages say that they omit this line
        let note = format!("note: using AGENCYSH_ENDPOINT={}\n", endpoint.unwrap_or_default());
        let found = output_of(&mut shell).stdout.replace(&note, "");
        assert!(fits(&found, &output), "{line}\n{found}\nexpected:\n{output}");
    }
}

#[test]
fn examples_in_the_documentation_have_the_shown_output() {
    let agency = Cluster::embedded(1).unwrap();
    let folder = Folder::new();
    let page = include_str!("../../docs/commands.md");
    run_examples(page, folder.path(), Some(&agency.agent_urls().unwrap()[0]));
    agency.shutdown().unwrap();
}

#[test]
fn examples_about_dumps_and_trouble_have_the_shown_output() {
    let cluster = embedded(1, 2, 1);
    let endpoint = &cluster.agent_urls().unwrap()[0];
    let folder = Folder::new();
    wait_until("a healthy cluster", || {
        agencysh(&["doctor", "--endpoint", endpoint]).code == Some(0)
    });

    agencysh(&["set", "Supervision/Shards/s417", "9001", "--endpoint", endpoint]);
    let dump = folder.path().join("dump.zip").to_str().unwrap().to_owned();
    agencysh(&["dump", "--output", &dump, "--endpoint", endpoint]);
    run_examples(include_str!("../../docs/have_a_dump.md"), folder.path(), None);
    run_examples(
        include_str!("../../docs/cluster_in_trouble.md"),
        folder.path(),
        Some(endpoint),
    );
}

#[test]
fn runbooks_have_the_output_of_their_incidents_and_their_remedies_work() {
    let folder = Folder::new();
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/incidents.rhai");
    let play = |incident: &str| {
        // A quarter of an hour of heartbeats takes a while without optimization.
        let timeout = std::time::Duration::from_secs(300);
        let run = |args: &[&str]| output_of(program().args(args).current_dir(folder.path()).timeout(timeout));
        let played = run(&["run", "--simulated=3,3,1", "--seed", "1", script, "--", incident, "."]);
        assert_eq!(played.code, Some(0), "{incident}: {played:?}");

        let (dump, solved) = (format!("{incident}.zip"), format!("{incident}-solved.zip"));
        for (dump, code) in [(&dump, 5), (&solved, 0)] {
            let status = run(&["status", dump]);
            assert_eq!(status.code, Some(code), "{dump}: {status:?}");
        }
    };

    let page = include_str!("../../docs/runbooks.md");
    let commands = shown(page);
    let incidents = commands
        .iter()
        .filter_map(|shown| shown.line.strip_prefix("agencysh status ")?.strip_suffix(".zip"));
    assert_eq!(incidents.clone().count(), 6);
    incidents.for_each(play);
    run_examples(page, folder.path(), None);

    // A log is silent without a leader, which must not look like health.
    let dump = folder.path().join("no-quorum.zip");
    for (args, code, note) in [
        (&["status", "--at", "1m"][..], 3, "had no leader"),
        (&["servers", "--at", "20", "--role", "agent"], 5, "agents is not known"),
        (&["can-restart", "DBServer0001", "--at", "1m"], 5, "had no leader"),
        (&["shards"], 0, "has no leader"),
    ] {
        let result = agencysh(&[args, &[dump.to_str().unwrap()]].concat());
        assert!(
            result.code == Some(code) && result.stderr.contains(note),
            "{args:?}: {result:?}"
        );
    }
}
