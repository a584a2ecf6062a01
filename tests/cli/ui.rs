//! `ui`: the page in a headless browser, and its server.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

use agencysh::Cluster;
use serde_json::json;

use crate::browser::Browser;
use crate::cluster::RunningCluster;
use crate::support::{Folder, agencysh};

const MARKUP: &str = "<img src=x onerror=alert(1)>";

/// The page in a running program.
struct RunningPage {
    program: Child,
    address: String,
}

impl RunningPage {
    fn start(args: &[&str]) -> Self {
        let mut program = Command::new(env!("CARGO_BIN_EXE_agencysh"))
            .args(["ui", "--no-open"])
            .args(args)
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut url = String::new();
        BufReader::new(program.stdout.take().unwrap()).read_line(&mut url).unwrap();
        let address = url.trim_end().trim_start_matches("http://").trim_end_matches('/').to_owned();
        Self { program, address }
    }

    fn send(&self, target: &str, host: &str) -> TcpStream {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        write!(stream, "GET {target} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n")
            .unwrap();
        stream
    }

    fn get(&self, target: &str, host: &str) -> String {
        let mut response = String::new();
        self.send(target, host).read_to_string(&mut response).unwrap();
        response
    }
}

impl Drop for RunningPage {
    fn drop(&mut self) {
        let _ = self.program.kill();
        let _ = self.program.wait();
    }
}

/// A cluster with two shards; the second one lost its follower in the last log entry. Names contain markup.
fn dump(folder: &Folder) -> String {
    let collection = json!({
        "name": MARKUP, "replicationFactor": 2,
        "shards": { "s1": ["PRMR-1", "PRMR-2"], "s2": ["PRMR-2", "PRMR-1"] },
    });
    let tree = json!({
        "Plan": {
            "DBServers": { "PRMR-1": "none", "PRMR-2": "none" }, "Databases": { "shop": {} },
            "Collections": { "shop": { "7": collection } }, "Version": 1, "__proto__": "</script><b>",
        },
        "Current": { "Collections": { "shop": { "7": {
            "s1": { "servers": ["PRMR-1", "PRMR-2"] }, "s2": { "servers": ["PRMR-2", "PRMR-1"] },
        } } } },
        "Supervision": { "Health": {
            "PRMR-1": { "Status": "GOOD", "ShortName": "DBServer0001" },
            "PRMR-2": { "Status": "GOOD", "ShortName": "\u{202e}DBServer0002" },
        } },
    });
    let mut latest = tree.clone();
    latest["Current"]["Collections"]["shop"]["7"]["s2"]["servers"] = json!(["PRMR-2"]);
    let servers = "/arango/Current/Collections/shop/7/s2/servers";
    let log = json!([
        { "_key": "1", "term": 1, "epoch_millis": 1_700_000_000_000_i64, "request": { "/arango": tree } },
        { "_key": "2", "term": 1, "epoch_millis": 1_700_000_060_000_i64, "clientId": "PRMR-2:abc", "request": { servers: ["PRMR-2"] } },
    ]);
    folder.file("dump.json", json!({ "log": log, "agency": { "arango": latest } }).to_string())
}

#[test]
fn each_view_shows_a_dump_at_any_time_and_names_are_text() {
    let folder = Folder::new();
    let page = folder.path().join("page.html").to_string_lossy().into_owned();
    let written = agencysh(&["ui", &dump(&folder), "--html", &page]);
    assert_eq!(written.code, Some(0), "{}", written.stderr);
    let Some(mut browser) = Browser::start() else { return };
    for (view, expected) in [
        (
            "overview",
            vec!["found", "Shard s2 of shop/<img", "DBServer0001", "1 / 2\nShards in sync"],
        ),
        ("overview?at=1", vec!["2 / 2\nShards in sync"]),
        ("shards", vec![MARKUP, "Follower not in sync on DBServer0001", "\\u202eDBServer0002"]),
        ("shards?at=1&trouble=1", vec!["0 of 2 shards"]),
        ("shards?q=s2", vec!["1 of 2 shards", "DBServer0001 is planned, but not in sync"]),
        ("tree?path=/arango/Plan/__proto__", vec!["</script><b>", "2023-11-14 22:13:20"]),
        ("tree?q=dbserver0001", vec!["1 found", "/arango/Supervision/Health/PRMR-1/ShortName"]),
        (
            "changes?from=1",
            vec!["1 change from 2023-11-14 22:13:20 to 2023-11-14 22:14:20", "PRMR-2:abc"],
        ),
        ("changes?q=missing&net=1", vec!["No change matches this filter"]),
        ("changes?from=2&net=1", vec!["The list begins at this moment"]),
    ] {
        browser.open(&format!("file://{page}#{view}"));
        for text in expected {
            browser.wait_for(text);
        }
        assert_eq!(browser.evaluate("document.images.length"), 0, "{view}");
    }
}

#[test]
fn the_page_updates_with_a_running_agency_and_its_slider_goes_back() {
    let agency = Cluster::embedded(1).unwrap();
    let endpoint = agency.agent_urls().unwrap().remove(0);
    let Some(mut browser) = Browser::start() else { return };
    let page = RunningPage::start(&["--endpoint", &endpoint]);
    browser.open(&format!("http://{}/#tree?path=/arango/Target/Note", page.address));
    browser.wait_for("Live");
    browser.wait_for("This key does not exist");
    for value in ["first", "second"] {
        let set = agencysh(&["set", "Target/Note", value, "--endpoint", &endpoint]);
        assert_eq!(set.code, Some(0), "{}", set.stderr);
        browser.wait_for(&format!("\"{value}\""));
    }
    browser.evaluate("document.querySelector('[aria-label=\"Previous write\"]').click()");
    browser.wait_for("Note\n\"first\"");
    drop(page);
    browser.wait_for("agencysh has ended");
}

#[test]
fn updates_keep_focus_input_selection_scrolling_and_open_nodes() {
    let agency = Cluster::embedded(1).unwrap();
    let endpoint = agency.agent_urls().unwrap().remove(0);
    let set = |path: &str, value: &str| {
        let result = agencysh(&["set", path, value, "--endpoint", &endpoint]);
        assert_eq!(result.code, Some(0), "{}", result.stderr);
    };
    let keys: serde_json::Map<_, _> = (0..200).map(|n| (format!("key{n}"), json!(n))).collect();
    set("Many", &json!(keys).to_string());

    let Some(mut browser) = Browser::start() else { return };
    let page = RunningPage::start(&["--endpoint", &endpoint]);

    // a node far from the selected one, in a parent that was opened by a click
    browser.open(&format!("http://{}/#tree", page.address));
    browser.wait_for("Many\n200");
    browser.evaluate("document.querySelector('[data-key=\"/arango/Many\"]').click()");
    browser.evaluate("list = document.querySelector('.rows'); list.focus(); list.scrollTop = 2600");
    browser.wait_for("key110\n110");
    browser.evaluate(
        "getSelection().selectAllChildren(list.querySelector('[data-key$=key110] .key'))",
    );
    set("Many/key111", "changed");
    browser.wait_for("key111\n\"changed\"");
    let kept =
        browser.evaluate("[document.activeElement === list, list.scrollTop, `${getSelection()}`]");
    assert_eq!(kept, json!([true, 2600, "key110"]));

    // the cursor in the middle of a typed text
    browser.open(&format!("http://{}/#changes", page.address));
    browser.wait_for("/arango/Many/key111");
    browser.evaluate(
        "field = document.querySelector('input[type=search]'); field.focus();
        document.execCommand('insertText', false, 'many'); field.setSelectionRange(2, 2)",
    );
    set("Many/key5", "typed");
    browser.wait_for("\"typed\"");
    let kept =
        browser.evaluate("[document.activeElement === field, field.value, field.selectionStart]");
    assert_eq!(kept, json!([true, "many", 2]));

    // a link whose own text changes
    browser.open(&format!("http://{}/#overview", page.address));
    browser.wait_for("0\nJobs open");
    browser.evaluate("document.querySelector('.tiles li:last-child a').focus()");
    set("Target/Failed/1", "{}");
    browser.wait_for("Jobs open, 1 failed");
    assert_eq!(browser.evaluate("document.activeElement.innerText"), "0\nJobs open, 1 failed");
}

#[test]
fn details_stay_open_when_their_finding_is_rendered_again() {
    let folder = Folder::new();
    let job = json!({ "type": "moveShard", "jobId": 1 });
    let tree = json!({ "arango": {
        "Plan": { "Version": 1, "Databases": {}, "Collections": {}, "DBServers": {} },
        "Current": { "Version": 1, "Databases": {}, "Collections": {} },
        "Supervision": { "Health": {} },
        "Target": { "ToDo": { "1": job, "2": job } },
    } });
    let Some(mut browser) = Browser::start() else { return };
    let page = RunningPage::start(&[&folder.file("dump.json", tree.to_string())]);
    browser.open(&format!("http://{}/#overview", page.address));
    browser.wait_for("1 more path");

    // the links of the finding get the new parameter
    let after = browser.evaluate(
        "const summary = () => document.querySelector('summary[data-key^=job-malformed]');
        const before = summary();
        before.click();
        before.focus();
        location.hash = 'overview?from=1';
        new Promise(resolve => addEventListener('hashchange', resolve))
            .then(() => [summary() !== before, summary().parentNode.open, document.activeElement === summary()])",
    );

    assert_eq!(after, json!([true, true, true]));
}

#[test]
fn a_stopped_server_is_shown() {
    let args = ["--agents", "1", "--dbservers", "2", "--supervision-grace-period", "1"];
    let cluster = RunningCluster::start(&args);
    let Some(mut browser) = Browser::start() else { return };
    let page = RunningPage::start(&["--topology", cluster.file()]);
    browser.open(&format!("http://{}/#overview", page.address));
    browser.wait_for("2 / 2\nServers healthy");
    assert_eq!(cluster.control(&["kill", "dbserver2"]).code, Some(0));
    browser.wait_for("1 / 2\nServers healthy");
}

#[test]
fn the_server_responds_only_to_this_machine_and_allows_only_its_own_scripts() {
    let folder = Folder::new();
    let page = RunningPage::start(&[&dump(&folder)]);
    let document = page.get("/", "localhost:1");
    assert!(document.starts_with("HTTP/1.1 200"), "{document}");
    let (headers, _) = document.split_once("\r\n\r\n").unwrap();
    assert!(headers.contains("default-src 'none'; script-src 'sha256-"), "{headers}");
    assert!(!headers.contains("unsafe"), "{headers}");
    assert!(page.get("/model", &page.address).contains("\"source\":\"dump.json\""));
    for target in ["/", "/model", "/events"] {
        let response = page.get(target, "evil.example");
        assert!(response.starts_with("HTTP/1.1 403"), "{target}: {response}");
    }
    if let Some(mut browser) = Browser::start() {
        browser.open(&format!("http://{}/#shards", page.address));
        browser.wait_for("2 shards");
    }
}

#[test]
fn other_machines_need_the_token_in_the_address() {
    let folder = Folder::new();
    let page = RunningPage::start(&[&dump(&folder), "--listen", "0.0.0.0:0"]);
    let (address, token) = page.address.split_once("/?").unwrap();
    let get = |target: &str| {
        let mut stream = TcpStream::connect(address).unwrap();
        write!(stream, "GET {target} HTTP/1.1\r\nhost: db1\r\nconnection: close\r\n\r\n").unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    };
    assert!(get("/model").starts_with("HTTP/1.1 403"));
    assert!(get("/model?token=wrong").starts_with("HTTP/1.1 403"));
    assert!(get(&format!("/model?{token}")).starts_with("HTTP/1.1 200"));
}

#[test]
fn changes_of_a_running_agency_are_sent_to_the_page() {
    let agency = Cluster::embedded(1).unwrap();
    let endpoint = agency.agent_urls().unwrap().remove(0);
    let page = RunningPage::start(&["--endpoint", &endpoint]);
    let model = page.get("/model", "localhost");
    let (_, index) = model.split_once("\"index\":").unwrap();
    let index: u64 = index.split(',').next().unwrap().parse().unwrap();
    let events = page.send(&format!("/events?after={index}"), "localhost");
    let set = agencysh(&["set", "Target/Note", "7", "--endpoint", &endpoint]);
    assert_eq!(set.code, Some(0), "{}", set.stderr);
    let mut lines = BufReader::new(events).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains(r#""path":"/arango/Target/Note","after":7"#)));
}

#[test]
fn two_dumps_are_compared() {
    let folder = Folder::new();
    let before =
        folder.file("before.json", json!({ "arango": { "Plan": { "Version": 1 } } }).to_string());
    let after =
        folder.file("after.json", json!({ "arango": { "Plan": { "Version": 2 } } }).to_string());
    let page = RunningPage::start(&[&before, &after]);
    let model = page.get("/model", "localhost");
    assert!(
        model.contains(r#""changes":[{"path":"/arango/Plan/Version","before":1,"after":2}]"#),
        "{model}"
    );
}
