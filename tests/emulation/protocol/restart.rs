//! Agents that are stopped or killed, and restarted with their directories (agency-protocol.md, RF4).

use std::io::{BufRead, BufReader};
use std::os::unix::process::parent_id;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;

use agencysh_cluster::ClusterError;
use agencysh_emulator::agent::{self, AgentConfig, AgentError, AgentGuard, CompactionRule, RaftRole, Storage};
use agencysh_emulator::in_process::StartError;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::protocol::support::{Agency, Response, committed_tree, config, send, stable_leader, try_send, wait_until};

fn directory() -> TempDir {
    tempfile::tempdir().unwrap()
}

fn compact_often(config: &mut AgentConfig) {
    config.compaction = CompactionRule { step: 10, keep: 15 };
}

fn state(url: &str) -> Value {
    send("GET", &format!("{url}/_api/agency/state"), &[], b"").json()
}

/// The indexes of the entries in the log of a state.
fn log_indexes(state: &Value) -> Vec<u64> {
    let log = state["log"].as_array().unwrap();
    log.iter()
        .map(|entry| entry["_key"].as_str().unwrap().parse().unwrap())
        .collect()
}

/// Spec: RF4, I6
#[test]
fn a_restarted_agency_has_its_former_state() {
    let directory = directory();
    let agency = Agency::start_in(directory.path(), stable_leader);
    let ids = agency.ids();
    assert_eq!(config(&agency.leader())["configuration"]["startup"], json!("origin"));
    for n in 0..20 {
        agency.write(json!([[{ format!("f4/{n}"): [n, 0.5, "é\u{0}"] }, {}, format!("f4-{n}")]]));
    }

    let tree = agency.read("/f4");
    let log = state(&agency.leader())["log"].clone();
    let index = agency.commit_index();
    let term = config(&agency.leader())["term"].as_u64();
    drop(agency);

    let agency = Agency::start_in(directory.path(), |_| {});
    assert_eq!(agency.ids(), ids);
    let leader = agency.leader();
    let shown = config(&leader);
    assert_eq!(shown["configuration"]["startup"], json!("persistence"));
    assert!(shown["term"].as_u64() > term, "{shown}");
    assert_eq!(agency.read("/f4"), tree);

    // A new leader appends one entry.
    let again = state(&leader)["log"].clone();
    let again = again.as_array().unwrap();
    assert_eq!(json!(again[..log.as_array().unwrap().len()]), log);
    assert_eq!(agency.post("inquire", &json!(["f4-0", "f4-19"])).results(), [2, 21]);
    assert!(agency.write_once(json!({ "f4/more": 1 }), "f4-more") > index + 1);
    let pool = agency.read("/.agency")[".agency"]["pool"].clone();
    assert_eq!(pool[&ids[0]], json!(agency.url_of(&ids[0]).replace("http", "tcp")));
}

/// Spec: RF4
#[test]
fn entries_before_the_newest_snapshot_are_returned_but_not_persisted() {
    let directory = directory();
    let agency = Agency::start_in(directory.path(), |config| {
        stable_leader(config);
        compact_often(config);
    });
    for n in 0..58 {
        agency.write(json!([[{ format!("f4/{n}"): n }, {}, format!("f4-{n}")]]));
    }

    // Entry 1 is the leader's, and entry 2 is the first write.
    let shown = config(&agency.leader());
    assert_eq!(shown["commitIndex"], json!(59));
    assert_eq!(
        (&shown["lastCompactionAt"], &shown["nextCompactionAfter"]),
        (&json!(50), &json!(60))
    );
    assert_eq!(log_indexes(&state(&agency.leader())), (35..=59).collect::<Vec<_>>());
    assert_eq!(
        agency.post("inquire", &json!(["f4-34"])).results(),
        [36],
        "before the restart"
    );

    let tree = agency.read("/f4");
    let leader = agency.leader_id();
    agency.cluster.stop(&leader).unwrap();
    agency.cluster.shutdown().unwrap();

    let agency = Agency::start_in(directory.path(), compact_often);
    // The new leader's entry is 60, at which it compacts again.
    let leader = agency.leader();
    wait_until("commit of the leader's entry", || agency.commit_index() >= 60);
    assert_eq!(agency.read("/f4"), tree);
    let shown = state(&leader);
    assert_eq!(log_indexes(&shown)[0], 45, "all persisted entries from there on");

    let inquire = |n: u64| agency.post("inquire", &json!([format!("f4-{n}")])).results();
    assert_eq!((inquire(47), inquire(48), inquire(57)), (vec![0], vec![50], vec![59]));
    let poll = |index: u64| agency.get(&format!("/_api/agency/poll?index={index}")).json();
    assert_eq!(poll(49)["result"]["firstIndex"], json!(0), "a snapshot");
    assert_eq!(poll(50)["result"]["firstIndex"], json!(50));
    assert_eq!(poll(50)["result"]["log"][0]["index"], json!(50));
}

/// Spec: RF4
#[test]
fn a_restarted_follower_catches_up() {
    // The follower catches up once with entries, and once with a snapshot.
    for (writes, rule) in [
        (30, CompactionRule::default()),
        (80, CompactionRule { step: 10, keep: 15 }),
    ] {
        let directory = directory();
        let agency = Agency::start_in(directory.path(), move |config| {
            stable_leader(config);
            config.compaction = rule;
        });
        agency.write(json!([[{ "before": 1 }]]));
        let leader = agency.leader_id();
        let follower = agency.ids().into_iter().find(|id| *id != leader).unwrap();
        agency.cluster.stop(&follower).unwrap();
        for n in 0..writes {
            agency.write(json!([[{ "f4": { "op": "increment" } }, {}, format!("f4-{n}")]]));
        }

        agency.cluster.restart(&follower).unwrap();
        let url = agency.url_of(&follower);
        wait_until("the follower in sync", || {
            config(&url)["commitIndex"] == json!(agency.commit_index())
        });
        assert_eq!(committed_tree(&url), committed_tree(&agency.leader()));
        assert_eq!(config(&url)["configuration"]["startup"], json!("persistence"));

        // The new entries are persisted, too.
        agency.cluster.stop(&follower).unwrap();
        agency.cluster.restart(&follower).unwrap();
        wait_until("the follower in sync again", || {
            config(&url)["commitIndex"] == json!(agency.commit_index())
        });
        assert_eq!(committed_tree(&url), committed_tree(&agency.leader()));
    }
}

/// Spec: RF4
#[test]
fn agents_without_directories_restart_from_their_emulated_disks() {
    let agency = Agency::simulated(3);
    let index = agency.write(json!([[{ "f4": 1 }, {}, "f4-id"]]));

    let ids = agency.ids();
    for id in &ids {
        agency.cluster.kill(id).unwrap();
    }
    for id in &ids {
        agency.cluster.restart(id).unwrap();
    }

    assert_eq!(agency.ids(), ids);
    assert_eq!(agency.read("/f4"), json!({ "f4": 1 }));
    assert_eq!(agency.post("inquire", &json!(["f4-id"])).results(), index);
}

/// Spec: RF4
#[test]
fn another_pool_size_is_rejected() {
    let directory = directory();
    Agency::start_in(directory.path(), |_| {}).cluster.shutdown().unwrap();
    for agents in [1, 5] {
        let error = Agency::try_start_in(directory.path(), agents, |_| {}).err();
        let Some(ClusterError::Start(error)) = error else {
            panic!("{error:?}");
        };
        let rejected = matches!(
            error.downcast_ref(),
            Some(StartError::Agent(AgentError::Pool { before: 3, .. }))
        );
        assert!(rejected, "{error:?}");
    }

    Agency::start_in(directory.path(), |_| {}).cluster.shutdown().unwrap();
}

/// Starts an agency of one agent with its data in `directory`, and waits until it leads.
fn start_single_agent(runtime: &Runtime, directory: &Path) -> AgentGuard {
    let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
    let id = agent::agent_id(directory).unwrap();
    let endpoint = format!("tcp://{}", listener.local_addr().unwrap());
    let mut config = AgentConfig::new(&id, &endpoint, vec![(id.clone(), endpoint.clone())]);
    config.storage = Storage::Disk(directory.to_owned());

    let agent = runtime.block_on(agent::start(listener, config)).unwrap();
    wait_until("a leader", || matches!(agent.role(), RaftRole::Leader { .. }));
    agent
}

fn post(agent: &AgentGuard, endpoint: &str, body: &str) -> Response {
    let url = format!("{}/_api/agency/{endpoint}", agent.url());
    send("POST", &url, &[], body.as_bytes())
}

/// Spec: RF4
#[test]
fn a_single_agent_elects_itself_after_a_restart() {
    let directory = directory();
    let runtime = Runtime::new().unwrap();

    let first = start_single_agent(&runtime, directory.path());
    assert_eq!(post(&first, "write", r#"[[{"f4":1},{},"one"]]"#).results(), [2]);

    runtime.block_on(first.shutdown());
    let second = start_single_agent(&runtime, directory.path());
    assert_eq!(config(second.url())["term"], json!(2));
    assert_eq!(post(&second, "inquire", r#"["one"]"#).results(), [2]);
    assert_eq!(post(&second, "write", r#"[[{"f4":2}]]"#).results(), [4]);
    runtime.block_on(second.shutdown());
}

/// An agency in its own process, which is killed on drop.
struct AgencyProcess(Child);

impl AgencyProcess {
    /// Starts the process. Returns it with the URLs of its agents.
    fn start(directory: &Path) -> (Self, Vec<String>) {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args([
            "--exact",
            "protocol::restart::agency_to_be_killed",
            "--ignored",
            "--nocapture",
        ]);
        command
            .env("AGENCYSH_TEST_AGENCY_DIRECTORY", directory)
            .stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();

        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let line = lines
            .map(Result::unwrap)
            .find_map(|line| line.split_once("agents: ").map(|(_, urls)| urls.to_owned()));

        let urls = line.unwrap().split(' ').map(str::to_owned).collect();
        (Self(child), urls)
    }
}

impl Drop for AgencyProcess {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Not a test: the code of the process that is killed.
#[test]
#[ignore = "run by other tests in a process of its own"]
#[allow(clippy::print_stdout, reason = "its output is read by the test that started it")]
fn agency_to_be_killed() {
    let Some(directory) = std::env::var_os("AGENCYSH_TEST_AGENCY_DIRECTORY") else {
        return;
    };
    let parent = parent_id();
    let agency = Agency::start_in(Path::new(&directory), compact_often);
    println!("agents: {}", agency.cluster.agent_urls().unwrap().join(" "));
    // This process exits with its parent at the latest.
    while parent_id() == parent {
        thread::sleep(std::time::Duration::from_millis(100));
    }
}

/// Acknowledged writes are applied exactly once. Each of the others is applied once or not at all, and the agency knows
/// which.
///
/// Spec: RF4
#[test]
fn no_acknowledged_write_is_lost_or_duplicated_when_the_agents_are_killed() {
    const WRITERS: usize = 8;
    const ROUNDS: usize = 3;
    let directory = directory();

    let mut acknowledged = Vec::new();
    let mut unknown = Vec::new();
    for round in 0..ROUNDS {
        let (agents, urls) = AgencyProcess::start(directory.path());
        let done = AtomicUsize::new(0);
        let is_stopped = AtomicBool::new(false);
        thread::scope(|scope| {
            let writers: Vec<_> = (0..WRITERS)
                .map(|writer| {
                    let urls = &urls;
                    let done = &done;
                    let is_stopped = &is_stopped;
                    scope.spawn(move || write_until_killed(round, writer, urls, done, is_stopped))
                })
                .collect();

            wait_until("100 writes", || done.load(Ordering::Relaxed) > 100);
            drop(agents);
            is_stopped.store(true, Ordering::Relaxed);
            for writer in writers {
                let (known, last) = writer.join().unwrap();
                acknowledged.extend(known);
                unknown.extend(last);
            }
        });
    }

    let agency = Agency::start_in(directory.path(), compact_often);
    let tree = agency.read("/kill")["kill"].clone();
    for key in &acknowledged {
        assert_eq!(tree[key], json!(1), "{key}");
    }

    let written = tree.as_object().unwrap();
    assert!(written.values().all(|count| *count == json!(1)), "{tree}");
    let mut unacknowledged = written.keys().filter(|key| !acknowledged.contains(key));
    assert!(unacknowledged.all(|key| unknown.contains(key)), "{tree}");

    let index = agency.commit_index();
    assert!(agency.write_once(json!({ "after": 1 }), "after") > index);
}

/// Increments one key after the other until the agents are gone. Returns the keys with success and those with unknown
/// outcome.
fn write_until_killed(
    round: usize,
    writer: usize,
    urls: &[String],
    done: &AtomicUsize,
    is_stopped: &AtomicBool,
) -> (Vec<String>, Vec<String>) {
    let mut known = Vec::new();
    let mut unknown = Vec::new();
    let mut turn = 0;
    while !is_stopped.load(Ordering::Relaxed) {
        let key = format!("{round}-{writer}-{}", known.len() + unknown.len());
        let write = json!([[{ format!("kill/{key}"): { "op": "increment" } }, {}, key]]);
        let url = format!("{}/_api/agency/write", urls[turn % urls.len()]);

        match try_send("POST", &url, &[], write.to_string().as_bytes()) {
            Ok(response) if response.status == 200 => {
                assert_ne!(response.results(), [0]);
                known.push(key);
                done.fetch_add(1, Ordering::Relaxed);
            }
            // The write was not applied, as this agent is not the leader.
            Ok(response) if response.status == 307 => turn += 1,
            Ok(response) if response.status == 503 && response.json().get("message").is_some() => turn += 1,
            _ => {
                unknown.push(key);
                turn += 1;
            }
        }
    }

    (known, unknown)
}
