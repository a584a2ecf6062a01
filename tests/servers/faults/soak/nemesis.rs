//! Chooses faults and repairs at random.

use std::time::Duration;

use agencysh::{Cluster, Fault, Role, Server, State};
use agencysh_cluster::Action;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use serde_json::{Value, json};

use super::documents::{self, DATABASES};
use super::workload::{LOGS, log_path};

/// Time for a change of a log or a shard; during a fault it may fail.
const EDIT_TIMEOUT: Duration = Duration::from_millis(300);

/// Time for reading the agency to choose a victim; during a fault it may not respond.
const LOOKUP_TIMEOUT: Duration = Duration::from_millis(50);

const FAILURE_POINTS: &str = "/_admin/debug/failat";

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

pub struct Nemesis<'a> {
    cluster: &'a Cluster,
    random: StdRng,
    /// Set once a DB-server has been powered off.
    pub has_lost_data: bool,
    /// What it has done, with the virtual time.
    pub journal: Vec<String>,
}

impl<'a> Nemesis<'a> {
    pub fn new(cluster: &'a Cluster, random: StdRng) -> Self {
        Self {
            cluster,
            random,
            has_lost_data: false,
            journal: Vec::new(),
        }
    }

    /// Injects or repairs one fault, and pauses.
    pub fn step(&mut self) {
        match self.random.random_range(0..26) {
            0..2 => self.take_down(&Action::Suspend),
            2 => self.take_down(&Action::KILL),
            3 => self.take_down(&Action::PowerOff),
            4..6 => self.partition(),
            6 => {
                let (from, to) = (self.victim().name, self.victim().name);
                if from != to {
                    self.inject(Fault::Cut { from, to });
                }
            }
            7 => {
                let delay = Duration::from_millis(self.random.random_range(10..700));
                let server = self.victim().name;
                self.inject(Fault::Delay { server, delay });
            }
            8 => {
                let server = self.victim().name;
                let probability = self.random.random_range(0.05..0.6);
                self.inject(Fault::LoseResponses { server, probability });
            }
            9..12 => self.inject(Fault::Heal),
            12..17 => self.bring_back(),
            17..20 => self.edit_log(),
            20..23 => self.move_shard(),
            _ => self.hold_follower_back(),
        }

        let max_pause_millis = if self.random.random_bool(0.3) { 2500 } else { 400 };
        let pause = Duration::from_millis(self.random.random_range(0..max_pause_millis));
        self.cluster.control().sleep(pause).unwrap();
    }

    /// Ends all faults; the agents come first, because members need them to start.
    pub fn repair_all(&mut self) {
        self.inject(Fault::Heal);
        for server in self.cluster.servers().unwrap() {
            self.revive(&server);
        }

        for server in self.cluster.servers_with(Role::DbServer).unwrap() {
            self.cluster
                .request(&server.name, "DELETE", FAILURE_POINTS, None, Duration::from_secs(10))
                .unwrap();
        }
    }

    /// Any server, but often the leader of the agency, of a log or of a shard.
    fn victim(&mut self) -> Server {
        let agency = self.cluster.agency().unwrap().with_timeout(LOOKUP_TIMEOUT);
        let leader = match self.random.random_range(0..5) {
            0 => agency
                .leader_and_term()
                .ok()
                .and_then(|(leader, _)| Some(json!(leader?.id))),
            1 => {
                let log = log_path("Plan", LOGS.choose(&mut self.random).unwrap().id);
                agency.get(&format!("{log}/currentTerm/leader/serverId")).ok().flatten()
            }
            2 => self.any_shard().map(|shard| shard["servers"][0].clone()),
            _ => None,
        };

        let servers = self.cluster.servers().unwrap();
        let leader = servers.iter().find(|server| leader == Some(json!(server.id)));
        leader.or(servers.choose(&mut self.random)).unwrap().clone()
    }

    /// `{database, collection, shard, servers}`; `None` if the agency does not respond at once.
    fn any_shard(&mut self) -> Option<Value> {
        let agency = self.cluster.agency().unwrap().with_timeout(LOOKUP_TIMEOUT);
        let collections = agency.get("Plan/Collections").ok()??;
        let database = *DATABASES.choose(&mut self.random)?;

        let (collection, shards) = documents::planned(&collections, database)?;
        let (shard, servers) = shards.choose(&mut self.random)?;
        Some(json!({ "database": database, "collection": collection, "shard": shard, "servers": servers }))
    }

    /// Asks for the move of a replica to any server, which may well be refused.
    fn move_shard(&mut self) {
        let Some(mut job) = self.any_shard() else { return };
        let dbservers = self.cluster.servers_with(Role::DbServer).unwrap();
        let replicas = job["servers"].as_array().unwrap();
        let from = replicas.choose(&mut self.random).unwrap().clone();
        job["fromServer"] = from;
        job["toServer"] = json!(dbservers.choose(&mut self.random).unwrap().id);
        if job["toServer"] == job["fromServer"] {
            // Such a move would never end.
            return;
        }

        let path = "/_admin/cluster/moveShard";
        let response = self
            .cluster
            .request("coordinator1", "POST", path, Some(&job), EDIT_TIMEOUT);
        let status = response.ok().map(|response| response.status);
        self.note(format!("move {job}: {status:?}"));
    }

    /// Makes a follower fall behind at the next insert, until it restarts. Otherwise it would catch up too soon to be
    /// behind when its leader fails.
    fn hold_follower_back(&mut self) {
        let Some(shard) = self.any_shard() else { return };
        let Some(follower) = shard["servers"][1].as_str() else {
            return;
        };

        for point in ["SynchronizeShard::disable", "LogicalCollection::insert"] {
            let path = format!("{FAILURE_POINTS}/{point}");
            let response = self.cluster.request(follower, "PUT", &path, None, EDIT_TIMEOUT);
            self.note(format!("{point} on {follower}: {}", response.is_ok()));
        }
    }

    fn take_down(&mut self, action: &Action) {
        let server = self.victim();
        if server.state == State::Running {
            self.has_lost_data |= *action == Action::PowerOff && server.role == Role::DbServer;
            self.act(&server, action);
        }
    }

    fn bring_back(&mut self) {
        let servers = self.cluster.servers().unwrap();
        let down: Vec<&Server> = servers.iter().filter(|server| server.state != State::Running).collect();
        let Some(server) = down.choose(&mut self.random) else {
            return;
        };

        // a member starts only when it reaches a working agency
        if server.role != Role::Agent && server.state == State::Stopped {
            self.inject(Fault::Heal);
            for agent in down.iter().filter(|server| server.role == Role::Agent) {
                self.revive(agent);
            }
        }
        self.revive(server);
    }

    fn revive(&mut self, server: &Server) {
        match server.state {
            State::Running => {}
            State::Suspended => self.act(server, &Action::Resume),
            State::Stopped | State::Crashed => self.act(server, &Action::Restart(Vec::new())),
        }
    }

    fn partition(&mut self) {
        let count = self.random.random_range(1..4);
        let mut group: Vec<String> = (0..count).map(|_| self.victim().name).collect();

        // the coordinator goes on sending entries to a leader that has lost its followers
        if self.random.random_bool(0.4) {
            group.push("coordinator1".to_owned());
        }

        group.sort();
        group.dedup();
        self.inject(Fault::Partition(vec![group]));
    }

    /// Changes the target of a log, or ends its term as ArangoDB's tests do.
    fn edit_log(&mut self) {
        let log = *LOGS.choose(&mut self.random).unwrap();
        let dbservers = self.cluster.servers_with(Role::DbServer).unwrap();
        let mut ids: Vec<String> = dbservers.into_iter().filter_map(|server| server.id).collect();
        ids.shuffle(&mut self.random);

        let choice = self.random.random_range(0..4);
        let part = if choice == 0 { "Plan" } else { "Target" };

        let agency = self.cluster.agency().unwrap().with_timeout(EDIT_TIMEOUT);
        let result = agency.update(&log_path(part, log.id), |old| {
            let mut entry = old.unwrap().clone();
            edit_log_entry(&mut entry, choice, &ids);
            if let Some(version) = entry["version"].as_u64() {
                entry["version"] = json!(version + 1);
            }
            Ok::<_, agencysh::ClientError>(Some(entry))
        });

        self.note(format!(
            "edit {choice} of log {}, acknowledged: {}",
            log.id,
            result.is_ok()
        ));
    }

    fn act(&mut self, server: &Server, action: &Action) {
        self.note(format!(
            "{action:?} {} ({})",
            server.name,
            server.id.as_deref().unwrap()
        ));
        if let Err(error) = self.cluster.act(&server.name, action) {
            panic!("seed {:?}: {error}\n{}", self.cluster.seed(), self.journal.join("\n"));
        }
    }

    fn inject(&mut self, fault: Fault) {
        self.note(format!("{fault:?}"));
        self.cluster.inject(fault).unwrap();
    }

    fn note(&mut self, text: String) {
        let now = agencysh_dump::utc_time(self.cluster.control().environment().system_now());
        self.journal.push(format!("{now}  {text}"));
    }
}
