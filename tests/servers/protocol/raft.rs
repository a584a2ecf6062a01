//! F: Raft as observed by clients.

use std::time::{Duration, Instant};

use agencysh::emulator::agent::{self, AgentConfig, CompactionRule};
use serde_json::{Value, json};

use crate::protocol::support::{Agency, config, fast_elections, send, wait_for, wait_until};

#[test]
fn f1_the_first_entry_of_each_term_sets_the_agency_key() {
    let agency = Agency::start(3);
    let leader = agency.leader_id();
    let first = agency.read("/.agency")[".agency"].clone();
    assert_eq!(first["term"], config(&agency.leader())["term"]);
    assert_eq!(first["id"], json!(leader));
    assert_eq!(first["size"], json!(3));
    assert_eq!(first["timeoutMult"], json!(1));
    assert_eq!(first["active"].as_array().map(Vec::len), Some(3));
    assert_eq!(first["pool"].as_object().map(|p| p.len()), Some(3));
    assert_eq!(agency.read("/"), json!({}), "hidden");
    assert_eq!(agency.write(json!([[{ "f1": 1 }]])), [2], "1 is the configuration");

    let agency = Agency::start_configured(3, fast_elections);
    agency.write_once(json!({ "f1": 1 }), "f1");
    let leader = agency.leader_id();
    agency.agents.stop_agent(&leader).unwrap();
    agency.write_once(json!({ "f1": 2 }), "f1-again");
    let state = agency.get("/_api/agency/state?redirectToLeader=true").json();
    let (second, log) = (&state["agency"][".agency"], &state["log"]);
    assert_ne!(second["id"], json!(leader));
    let mut term = 0;
    for entry in log.as_array().unwrap() {
        let changed = entry["term"].as_u64() > Some(term);
        assert_eq!(entry["request"].get(".agency").is_some(), changed, "{entry}");
        term = entry["term"].as_u64().unwrap();
    }
    assert_eq!(second["term"], json!(term));
}

#[test]
fn f2_committed_entries_survive_the_loss_of_the_leader() {
    let agency = Agency::start_configured(3, fast_elections);
    let mut written = Vec::new();
    for n in 0..50 {
        written.push(agency.write_once(json!({ format!("f2/{n}"): n }), &format!("f2-{n}")));
    }
    let old_term = config(&agency.leader())["term"].as_u64();
    let old = agency.leader_id();
    agency.agents.stop_agent(&old).unwrap();
    let tree = agency.read("/f2");
    assert_eq!(tree["f2"].as_object().map(|o| o.len()), Some(50));
    let shown = config(&agency.leader());
    assert_ne!(shown["leaderId"], json!(old));
    assert!(shown["term"].as_u64() > old_term);
    let next = agency.write_once(json!({ "f2/more": 1 }), "f2-more");
    assert!(Some(&next) > written.last());
}

#[test]
fn f3_a_leader_without_a_majority_steps_down() {
    let agency = Agency::start_configured(3, fast_elections);
    let leader = agency.leader_id();
    let url = agency.url_of(&leader);
    for (_, id) in agency.members() {
        if id != leader {
            agency.agents.stop_agent(&id).unwrap();
        }
    }
    let begin = Instant::now();
    let read = format!("{url}/_api/agency/read");
    let rejected = wait_for("resignation of the leader", || {
        let response = send("POST", &read, &[], b"[[\"/\"]]");
        (response.status == 503).then_some(response)
    });
    rejected.assert_message(503, "No leader");
    assert!(begin.elapsed() < Duration::from_secs(20));
    wait_until("an unknown leader", || config(&url)["leaderId"] == json!(""));
    let write = format!("{url}/_api/agency/write");
    send("POST", &write, &[], b"[[{\"f3\":1}]]").assert_message(503, "No leader");
    // it has stepped down: the term increases
    wait_until("another term", || config(&url)["term"].as_u64() > Some(1));
}

#[test]
fn f5_compaction_keeps_the_tree_and_recent_client_ids() {
    let agency = Agency::start_configured(3, |c| {
        c.compaction.step = 10;
        c.compaction.keep = 5;
    });
    for n in 0..32 {
        let counter = json!({ "op": "increment" });
        agency.write(
            json!([[{ "f5/counter": counter, format!("f5/{n}"): n }, {}, format!("f5-{n}")]]),
        );
    }
    let tree = agency.read("/f5")["f5"].clone();
    assert_eq!(tree["counter"], json!(32));
    assert_eq!(tree.as_object().map(|o| o.len()), Some(33));
    let shown = config(&agency.leader());
    let compacted = shown["lastCompactionAt"].as_u64().unwrap();
    assert!(compacted >= 30 && compacted.is_multiple_of(10), "{shown}");
    assert_eq!(shown["nextCompactionAfter"], json!(compacted + 10));
    assert_eq!(agency.post("inquire", &json!(["f5-31"])).status, 200);
    assert_eq!(agency.post("inquire", &json!(["f5-0"])).results(), [0]);
    let log = agency.get("/_api/agency/state").json()["log"].clone();
    assert_eq!(log[0]["_key"], json!(format!("{:020}", compacted - 5)));
}

/// An agent that starts after a compaction gets a snapshot.
#[test]
fn a_lagging_agent_gets_a_snapshot() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let bind = || runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
    let mut listeners = [Some(bind()), Some(bind()), Some(bind())];
    let address = |n: usize| listeners[n].as_ref().unwrap().local_addr().unwrap();
    let pool: Vec<(String, String)> =
        (0..3).map(|n| (format!("AGNT-{n}"), format!("tcp://{}", address(n)))).collect();
    let late = format!("http://{}", address(2));
    let mut start = |n: usize| {
        let (id, endpoint) = pool[n].clone();
        let mut config = AgentConfig::new(id, endpoint, pool.clone());
        config.min_ping = Duration::from_millis(200);
        config.max_ping = Duration::from_millis(600);
        config.compaction = CompactionRule { step: 10, keep: 20 };
        runtime.block_on(agent::start(listeners[n].take().unwrap(), config)).unwrap()
    };
    let first = start(0);
    let second = start(1);
    let (url, other) = (first.url().to_owned(), second.url().to_owned());
    let write = |n: u64| {
        wait_until("a successful write", || {
            let body =
                json!([[{ format!("late/{n}"): { "n": n, "d": 0.5 } }, {}, format!("late-{n}")]]);
            let body = body.to_string();
            [&url, &other].into_iter().any(|url| {
                send("POST", &format!("{url}/_api/agency/write"), &[], body.as_bytes()).status
                    == 200
            })
        });
    };
    for n in 0..100 {
        write(n);
    }
    let third = start(2);
    assert_eq!(third.url(), late);
    let stores = |url: &str| -> Value {
        let response = send("GET", &format!("{url}/_api/agency/stores"), &[], b"");
        response.json()["read_db"].clone()
    };
    let state = |url: &str| send("GET", &format!("{url}/_api/agency/state"), &[], b"").json();
    // each election appends an entry
    wait_until("the same tree and log on the new agent", || {
        config(&late)["commitIndex"].as_u64() > Some(100)
            && stores(&late) == stores(&url)
            && state(&late)["log"] == state(&url)["log"]
    });
    // as a leader it knows the client ids from the snapshot
    runtime.block_on(first.shutdown());
    let inquire =
        |url: &str| send("POST", &format!("{url}/_api/agency/inquire"), &[], b"[\"late-99\"]");
    let known = wait_for("a leader among the others", || {
        [&late, &other].into_iter().map(|url| inquire(url)).find(|response| response.status == 200)
    });
    assert!(known.results()[0] > 0);
    runtime.block_on(second.shutdown());
    runtime.block_on(third.shutdown());
}
