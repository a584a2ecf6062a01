//! The web server of `agencysh ui`. `tests/tools/ui.rs` tests the page in a browser.

use std::io::{Read, Write};
use std::net::TcpStream;

use serde_json::json;

use crate::page::{RunningPage, dump};
use crate::support::{Folder, agencysh, embedded};
use crate::wait::wait_until;

#[test]
fn the_server_responds_only_to_this_machine_and_allows_only_its_own_scripts() {
    let folder = Folder::new();
    let page = RunningPage::start(&[&dump(&folder)]);
    let document = page.get("/", "localhost:1");
    assert!(document.starts_with("HTTP/1.1 200"), "{document}");

    let (headers, _) = document.split_once("\r\n\r\n").unwrap();
    assert!(headers.contains("default-src 'none'; script-src 'sha256-"), "{headers}");
    assert!(!headers.contains("unsafe"), "{headers}");
    assert!(
        page.get("/timeline", &page.address)
            .contains("\"source\":\"dump.json\"")
    );

    for target in ["/", "/timeline", "/overview", "/details", "/history", "/updates"] {
        let response = page.get(target, "evil.example");
        assert!(response.starts_with("HTTP/1.1 403"), "{target}: {response}");
    }
}

#[test]
fn other_machines_need_the_token_in_the_address() {
    let folder = Folder::new();
    let page = RunningPage::start(&[&dump(&folder), "--listen", "0.0.0.0:0"]);
    let (address, token) = page.address.split_once("/?").unwrap();
    let get = |target: &str| {
        let mut stream = TcpStream::connect(address).unwrap();
        write!(
            stream,
            "GET {target} HTTP/1.1\r\nhost: db1\r\nconnection: close\r\n\r\n"
        )
        .unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    };

    assert!(get("/history").starts_with("HTTP/1.1 403"));
    assert!(get("/history?token=wrong").starts_with("HTTP/1.1 403"));
    assert!(get(&format!("/history?{token}")).starts_with("HTTP/1.1 200"));
}

#[test]
fn changes_of_a_running_agency_are_sent_to_the_page() {
    let agency = embedded(1, 0, 0);
    let endpoint = agency.agent_urls().unwrap().remove(0);
    let page = RunningPage::start(&["--endpoint", &endpoint]);

    let model = page.get("/timeline", "localhost");
    let (_, index) = model.split_once("\"index\":").unwrap();
    let index: u64 = index.split(',').next().unwrap().parse().unwrap();

    let set = agencysh(&["set", "Target/Note", "7", "--endpoint", &endpoint]);
    assert_eq!(set.code, Some(0), "{}", set.stderr);

    wait_until("the change in an update", || {
        let update = page.get(&format!("/updates?after={index}"), "localhost");
        update.contains(r#""path":"/arango/Target/Note","after":7"#)
    });
}

#[test]
fn the_commands_on_the_page_end_with_its_target() {
    let cluster = embedded(1, 1, 1);
    cluster
        .agency()
        .unwrap()
        .set("Supervision/Shards/s17", json!("9001"))
        .unwrap();
    let endpoint = cluster.agent_urls().unwrap().remove(0);
    let folder = Folder::new();
    let dump = folder.path_of("dump.zip");
    agencysh(&["dump", "--endpoint", &endpoint, "--output", &dump]);

    for (source, target) in [(vec!["--endpoint", &endpoint], &*endpoint), (vec![&dump], "URL")] {
        let overview = RunningPage::start(&source).get("/overview", "localhost");
        let fix = format!(r#"{{"command":"agencysh doctor --fix lock-stale --endpoint {target}"}}"#);
        assert!(overview.contains(&fix), "{overview}");
        assert!(
            overview.contains(&format!(r#""servers":"--endpoint {target}""#)),
            "{overview}"
        );
    }
}

#[test]
fn two_dumps_are_compared() {
    let folder = Folder::new();
    let before = folder.file(
        "before.json",
        json!({ "arango": { "Plan": { "Version": 1 } } }).to_string(),
    );
    let after = folder.file(
        "after.json",
        json!({ "arango": { "Plan": { "Version": 2 } } }).to_string(),
    );

    let page = RunningPage::start(&[&before, &after]);
    let model = page.get("/history", "localhost");
    assert!(
        model.contains(r#""changes":[{"path":"/arango/Plan/Version","before":1,"after":2}]"#),
        "{model}"
    );
}
