//! Clients that run in the simulation, and record the responses that they get.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh::Role;
use agencysh_client::http::{Endpoint, Request};
use agencysh_client::{AsyncAgencyClient, AsyncTransport, ClientOptions, Transaction};
use agencysh_cluster::Cluster;
use agencysh_emulator::environment::Simulation;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use serde_json::{Value, json};
use tokio::time::sleep;

use super::invariants::LogObserver;
use crate::faults::clients::{condition, request, result_of};
use crate::faults::history::{Content, Event, History, Key, KeyKind, Operation, Outcome};
use crate::faults::seeds;

pub const DATABASE: &str = "d";

#[derive(Clone, Copy)]
pub struct Log {
    pub id: u64,
    pub wait_for_sync: bool,
}

pub const LOGS: [Log; 2] = [
    Log {
        id: 1001,
        wait_for_sync: true,
    },
    Log {
        id: 1002,
        wait_for_sync: false,
    },
];

/// Few keys, so that a stale read is likely to show.
pub const KEYS: [Key; 2] = [
    Key {
        kind: KeyKind::Counter,
        number: 0,
    },
    Key {
        kind: KeyKind::Register,
        number: 0,
    },
];

/// Each write adds its client id to this list, which survives the compaction of the log.
pub const APPLIED: &str = "/applied";

/// Timeouts of the agency's writers: the short ones give up during an election, and try another agent next time.
const WRITER_TIMEOUTS: [Duration; 3] = [
    Duration::from_millis(150),
    Duration::from_millis(600),
    Duration::from_secs(8),
];

/// Timeout of other requests.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

pub fn log_path(part: &str, id: u64) -> String {
    format!("/arango/{part}/ReplicatedLogs/{DATABASE}/{id}")
}

/// An entry whose commit a coordinator has confirmed.
pub struct Acknowledged {
    pub log: Log,
    pub index: u64,
    pub payload: Value,
}

#[derive(Default)]
pub struct Workload {
    pub history: History,
    pub acknowledged: Mutex<Vec<Acknowledged>>,
    pub observer: Mutex<LogObserver>,
    is_stopping: AtomicBool,
    running: AtomicUsize,
}

impl Workload {
    /// Creates the logs, and starts all clients.
    pub fn start(cluster: &Cluster, seed: u64) -> Arc<Self> {
        create_logs(cluster);

        let workload = Arc::<Self>::default();
        let simulation = Simulation::of(cluster.control()).unwrap();
        let agents = cluster.agent_urls().unwrap();
        let mut count = 0;
        let mut client = || {
            count += 1;
            Client::new(&workload, count, seed)
        };

        for timeout in WRITER_TIMEOUTS {
            simulation.spawn(client().write_agency(connect(&agents, timeout, simulation.transport())));
        }
        for agent in &agents {
            simulation.spawn(client().read_agent(simulation.transport(), agent.clone()));
        }

        let coordinator = cluster.servers_with(Role::Coordinator).unwrap().remove(0).url;
        for log in LOGS {
            simulation.spawn(client().insert(simulation.transport(), coordinator.clone(), log));
        }

        let dbservers = cluster.servers_with(Role::DbServer).unwrap();
        let (ids, urls) = dbservers
            .into_iter()
            .map(|server| (server.id.unwrap(), server.url))
            .unzip();
        simulation.spawn(client().edit_logs(connect(&agents, REQUEST_TIMEOUT, simulation.transport()), ids));
        simulation.spawn(client().hold_followers_back(simulation.transport(), urls));

        let observer = connect(&agents, REQUEST_TIMEOUT, simulation.transport());
        simulation.spawn(observe(Arc::clone(&workload), observer));
        workload
    }

    /// Lets the clients complete their operations.
    pub fn stop(&self, cluster: &Cluster) {
        self.is_stopping.store(true, Ordering::Relaxed);
        while self.running.load(Ordering::Relaxed) > 0 {
            cluster.control().sleep(Duration::from_millis(100)).unwrap();
        }
    }
}

fn connect(agents: &[String], timeout: Duration, transport: Arc<dyn AsyncTransport>) -> AsyncAgencyClient {
    let options = ClientOptions {
        endpoints: agents.iter().map(|url| Endpoint::parse(url).unwrap()).collect(),
        timeout,
        connect_timeout: timeout,
        ..ClientOptions::default()
    };
    AsyncAgencyClient::new(options, transport).unwrap()
}

/// Creates [`DATABASE`] with [`LOGS`], and waits until they have reached their targets.
fn create_logs(cluster: &Cluster) {
    let agency = cluster.agency().unwrap();
    let database = json!({ "name": DATABASE, "id": "77", "replicationVersion": "2" });
    agency.set(&format!("Plan/Databases/{DATABASE}"), database).unwrap();
    agency.set(&format!("Plan/Collections/{DATABASE}"), json!({})).unwrap();
    agency.increment("Plan/Version", 1).unwrap();

    let dbservers = cluster.servers_with(Role::DbServer).unwrap();
    for (log, servers) in LOGS.iter().zip(dbservers.windows(3)) {
        let participants: Value = servers
            .iter()
            .map(|server| (server.id.clone().unwrap(), json!({})))
            .collect();
        let target = json!({
            "id": log.id, "version": 1, "participants": participants,
            "config": { "writeConcern": 2, "softWriteConcern": 2, "waitForSync": log.wait_for_sync },
            "properties": { "implementation": { "type": "black-hole", "parameters": {} } },
        });
        agency.set(&log_path("Target", log.id), target).unwrap();
    }

    for log in LOGS {
        let version = format!("{}/supervision/targetVersion", log_path("Current", log.id));
        while agency.get(&version).unwrap() != Some(json!(1)) {
            cluster.control().sleep(Duration::from_millis(50)).unwrap();
        }
    }
}

/// Follows the agency's log, without end.
async fn observe(workload: Arc<Workload>, agency: AsyncAgencyClient) {
    loop {
        let next = workload.observer.lock().unwrap().next_index();
        match agency.poll(next, Duration::from_secs(5)).await {
            Ok(poll) => workload.observer.lock().unwrap().apply(poll),
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

/// Counts as running until it is dropped.
struct Client {
    workload: Arc<Workload>,
    number: u64,
    random: StdRng,
}

impl Drop for Client {
    fn drop(&mut self) {
        self.workload.running.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Client {
    fn new(workload: &Arc<Workload>, number: u64, seed: u64) -> Self {
        workload.running.fetch_add(1, Ordering::Relaxed);
        Self {
            workload: Arc::clone(workload),
            number,
            random: seeds::rng(seed, number),
        }
    }

    /// Pauses; returns whether to go on.
    async fn pause(&mut self) -> bool {
        sleep(Duration::from_millis(self.random.random_range(0..300))).await;
        !self.workload.is_stopping.load(Ordering::Relaxed)
    }

    async fn write_agency(mut self, agency: AsyncAgencyClient) {
        let mut unique = self.number * 1_000_000;
        let mut known = Content::Missing;
        while self.pause().await {
            unique += 1;
            let (key, operation) = match self.random.random_range(0..4) {
                0 => (KEYS[1], Operation::Set(unique)),
                1 => (
                    KEYS[1],
                    Operation::Swap {
                        old: known.clone(),
                        new: unique,
                    },
                ),
                _ => (KEYS[0], Operation::Increment),
            };

            let mut transaction = Transaction::new().operation(key.path(), request(&operation));
            if let Operation::Swap { old, .. } = &operation {
                transaction = transaction.when(key.path(), condition(old));
            }
            let id = format!("client-{unique}");
            transaction = transaction.push(APPLIED, &id).with_client_id(&id);

            let begin = self.workload.history.now();
            let written = if self.random.random_bool(0.5) {
                let item = json!([transaction.operations(), transaction.preconditions(), id]);
                agency
                    .transact(&[item])
                    .await
                    .map(|(_, results)| results[0].as_u64().unwrap_or(0))
            } else {
                agency.write(&[transaction]).await.map(|outcome| outcome.results[0])
            };
            let (outcome, index) = match written {
                Ok(0) => (Outcome::PreconditionFailed, None),
                Ok(index) => (Outcome::Applied(None), Some(index)),
                Err(error) => (result_of(&error).outcome, None),
            };
            if key == KEYS[1] && index.is_some() {
                known = Content::Number(unique);
            }

            let end = self.workload.history.now();
            self.workload.history.add(Event {
                client: self.number,
                key,
                operation,
                outcome,
                id: Some(id),
                index,
                begin,
                end,
            });
        }
    }

    /// Asks one agent, even after it has lost its leadership. A normal client would soon switch to another agent.
    async fn read_agent(mut self, network: Arc<dyn AsyncTransport>, agent: String) {
        while self.pause().await {
            let read = Request::new("POST", format!("{agent}/_api/agency/read")).body(r#"[["/faults"]]"#);
            let begin = self.workload.history.now();
            let response = network.send(read.timeout(REQUEST_TIMEOUT)).await;

            if let Some(trees) = body_of(response, 200) {
                record_read(&self.workload.history, self.number, &trees[0], begin);
            }
        }
    }

    /// Now and then changes the target of a log, or ends its term as ArangoDB's tests do.
    async fn edit_logs(mut self, agency: AsyncAgencyClient, mut dbservers: Vec<String>) {
        while self.pause().await {
            if !self.random.random_bool(0.04) {
                continue;
            }

            let choice = self.random.random_range(0..4);
            let part = if choice == 0 { "Plan" } else { "Target" };
            let path = log_path(part, LOGS.choose(&mut self.random).unwrap().id);
            let Ok(tree) = agency.read(&[path.as_str()]).await else {
                continue;
            };

            let old = tree.pointer(&path).unwrap();
            let mut entry = old.clone();
            dbservers.shuffle(&mut self.random);
            edit_log_entry(&mut entry, choice, &dbservers);
            if let Some(version) = entry["version"].as_u64() {
                entry["version"] = json!(version + 1);
            }

            // During a fault, the change may fail.
            let _ = agency
                .write(&[Transaction::new().set(&path, entry).when_equal(&path, old)])
                .await;
        }
    }

    /// Now and then makes the followers on a DB-server fall behind for some seconds. Otherwise they would catch up too
    /// soon to be behind when their leader fails.
    async fn hold_followers_back(mut self, network: Arc<dyn AsyncTransport>, dbservers: Vec<String>) {
        while self.pause().await {
            if !self.random.random_bool(0.02) {
                continue;
            }

            let url = format!("{}/_admin/debug/failat", dbservers.choose(&mut self.random).unwrap());
            for point in ["SynchronizeShard::disable", "LogicalCollection::insert"] {
                let _ = network
                    .send(Request::new("PUT", format!("{url}/{point}")).timeout(REQUEST_TIMEOUT))
                    .await;
            }
            sleep(Duration::from_secs(self.random.random_range(1..8))).await;

            let clear = || Request::new("DELETE", &url).timeout(REQUEST_TIMEOUT);
            while body_of(network.send(clear()).await, 200).is_none() {
                sleep(Duration::from_millis(500)).await;
            }
        }
    }

    async fn insert(mut self, network: Arc<dyn AsyncTransport>, coordinator: String, log: Log) {
        let mut count = 0;
        while self.pause().await {
            count += 1;
            let payload = json!({ "number": count });
            let url = format!("{coordinator}/_db/{DATABASE}/_api/log/{}/insert", log.id);
            let insert = Request::new("POST", url);
            let response = network
                .send(insert.body(payload.to_string()).timeout(REQUEST_TIMEOUT))
                .await;

            if let Some(body) = body_of(response, 201) {
                let index = body["result"]["index"].as_u64().unwrap();
                self.workload
                    .acknowledged
                    .lock()
                    .unwrap()
                    .push(Acknowledged { log, index, payload });
            }
        }
    }
}

/// Ends the term of a log in Plan (0), or changes leader (1), participants (2) or soft write concern of its target.
fn edit_log_entry(entry: &mut Value, choice: u32, shuffled_servers: &[String]) {
    match choice {
        0 => {
            let term = entry["currentTerm"]["term"].as_u64().unwrap();
            entry["currentTerm"] = json!({ "term": term + 1 });
        }
        1 => {
            let leader = shuffled_servers
                .iter()
                .find(|id| entry["participants"].get(id).is_some());
            entry["leader"] = json!(leader);
        }
        2 => {
            entry.as_object_mut().unwrap().remove("leader");
            entry["participants"] = shuffled_servers[..3].iter().map(|id| (id.clone(), json!({}))).collect();
        }
        _ => {
            let soft = &mut entry["config"]["softWriteConcern"];
            *soft = json!(if *soft == 2 { 3 } else { 2 });
        }
    }
}

/// The body of a response with the expected status.
fn body_of<E>(response: Result<agencysh_client::http::Response, E>, status: u16) -> Option<Value> {
    let response = response.ok().filter(|response| response.status == status)?;
    Some(serde_json::from_slice(&response.body).unwrap())
}

/// Records a read of all keys that began at the logical time `begin`, and has returned `tree` now.
pub fn record_read(history: &History, client: u64, tree: &Value, begin: u64) {
    let end = history.now();
    for key in KEYS {
        let outcome = Outcome::Applied(Some(key.content_in(tree)));
        history.add(Event {
            client,
            key,
            operation: Operation::Read,
            outcome,
            id: None,
            index: None,
            begin,
            end,
        });
    }
}
