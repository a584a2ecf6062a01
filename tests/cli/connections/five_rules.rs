//! The five rules of where a run acts, through each interface. Python's tests run their rows of the same table.
//!
//! Each server of two clusters has a relay before it. The target is the first coordinator of the cluster `a`, and a
//! forgotten variable names the cluster `b`. Each request of a row that changes something contains a word `MARK_…`, and
//! `reaches` says which relays get which of them: `a2` is the second coordinator of `a`.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_test_support::relay::{Relay, address_of};
use serde::Deserialize;

use crate::repl::Repl;
use crate::support::{Folder, assert_contains, assert_exit, embedded, output_of, program};

#[derive(Deserialize)]
struct Row {
    rule: u8,
    interface: String,
    code: Vec<String>,
    /// A part of the output.
    #[serde(default)]
    says: String,
    reaches: BTreeMap<String, BTreeSet<String>>,
}

/// Runs code, and returns all its output.
fn run(interface: &str, lines: &[String], target: &str, argument: &str, variables: &[(&str, String)]) -> String {
    let folder = Folder::new();
    folder.file("shop.rhai", "export const ORDERS = db::collection(`orders`);");
    folder.file("none.rhai", "");

    let arguments = match interface {
        "script" => vec!["a.rhai", argument],
        "javascript" => vec!["a.js", argument],
        "runner" => vec!["test", "--no-dump", "--show-output", "a_test.rhai"],
        _ => {
            let mut repl = Repl::at_home(Folder::new(), |command| {
                command.current_dir(folder.path()).envs(variables.iter().cloned());
                command.args(["--endpoint", target]);
            });
            let output = lines.iter().map(|line| repl.run(line)).collect();
            repl.leave();
            return output;
        }
    };
    for name in ["a.rhai", "a.js", "a_test.rhai"] {
        folder.file(name, lines.join("\n"));
    }
    let mut command = program();
    command.current_dir(folder.path()).envs(variables.iter().cloned());
    let result = output_of(command.args(["--endpoint", target]).args(arguments));
    [result.stdout, result.stderr].concat()
}

#[test]
fn each_request_goes_where_the_rules_say() {
    let [a, b] = [embedded(1, 1, 2), embedded(1, 1, 1)];
    let mut relays = Vec::new();
    let mut routes = Vec::new();
    for (name, cluster) in [("a", &a), ("b", &b)] {
        let url = cluster.find("coordinator1").unwrap().url;
        let created = output_of(program().args(["--endpoint", &url, "eval", "db::create(`orders`);"]));
        assert_exit(&created, 0, "");

        for server in cluster.servers().unwrap() {
            let relay = Relay::to(&server.url);
            routes.push(format!("{}:{}", address_of(&server.url), relay.address));
            relays.push((if server.name == "coordinator2" { "a2" } else { name }, relay));
        }
    }

    let urls = [
        ("$AGENT_B", b.find("agent1").unwrap().url),
        ("$DOWN", "tcp://127.0.0.1:1".to_owned()),
        ("$A2", a.find("coordinator2").unwrap().url),
        ("$A", a.find("coordinator1").unwrap().url),
        ("$B", b.find("coordinator1").unwrap().url),
    ];
    let expand = |text: &str| {
        urls.iter()
            .fold(text.to_owned(), |text, (name, url)| text.replace(name, url))
    };
    let variables = [
        ("AGENCYSH_ENDPOINT", expand("$AGENT_B")),
        ("AGENCYSH_CONNECT_TO", routes.join(",")),
        ("PROGRAM", env!("CARGO_BIN_EXE_agencysh").to_owned()),
    ];

    let rows: Vec<Row> = serde_json::from_str(include_str!("five_rules.json")).unwrap();
    let covered: BTreeSet<_> = rows.iter().map(|row| (row.rule, &row.interface)).collect();
    assert_eq!(covered.len(), 5 * 5);

    for row in rows.iter().filter(|row| row.interface != "python") {
        let lines: Vec<String> = row.code.iter().map(|line| expand(line)).collect();
        let output = run(&row.interface, &lines, &expand("$A"), &expand("$B"), &variables);

        let mut reached = BTreeMap::<String, BTreeSet<String>>::new();
        for (name, relay) in &relays {
            for rest in relay.take_requests().split("MARK_").skip(1) {
                let mark = rest.split(|letter: char| !letter.is_ascii_lowercase()).next().unwrap();
                reached.entry((*name).to_owned()).or_default().insert(mark.to_owned());
            }
        }
        assert_eq!(reached, row.reaches, "rule {}, {}:\n{output}", row.rule, row.interface);
        assert_contains(&output, &expand(&row.says));
    }
}
