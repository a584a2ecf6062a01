//! For each incident, the live `status` names the problem, and a dump of the same moment says the same.

use std::time::Duration;

use agencysh::Role;
use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientOptions};
use agencysh_doctor::{RestartVerdict, can_restart, overview};
use agencysh_dump::source::Source;
use agencysh_dump::{Dump, DumpDestination, DumpOptions, discover_agents, dump_agency};
use agencysh_logging::secrets;
use agencysh_model::Snapshot;
use serde_json::{Value, json};

use crate::cluster::support::TestCluster;
use crate::simulated;

/// Seconds in which a dead server becomes FAILED and its shards fail over.
const FAILOVER_SECONDS: u64 = 30;

/// Seconds in which an election ends. The new leader changes no health record for much longer.
const ELECTION_SECONDS: u64 = 10;

/// A cluster in which the collection `carts` has one shard with one replica, and `products` has three replicas.
struct Shop {
    cluster: TestCluster,
    /// The name of the shard of `carts`.
    shard: String,
    /// The DB-server with that shard.
    holder: String,
    /// A DB-server without it.
    other: String,
}

impl Shop {
    fn open() -> Self {
        Self::open_in(TestCluster::start(simulated::options(3, 3, 1)))
    }

    /// Cheaper than [`Self::open`], for incidents that do not involve the agents.
    fn with_one_agent() -> Self {
        Self::open_in(TestCluster::with_members(3, 1))
    }

    fn open_in(cluster: TestCluster) -> Self {
        cluster.client.remove("Plan/Databases/d").unwrap();
        cluster.client.remove("Plan/Collections/d").unwrap();
        for (name, replicas) in [("carts", 1), ("products", 3)] {
            let collection = json!({"name": name, "replicationFactor": replicas});
            cluster.send_to_coordinator("POST", "/_api/collection", Some(collection));
        }

        let tree = cluster.client.snapshot_of_tree().unwrap().tree;
        let shard = tree
            .shards()
            .find(|shard| shard.collection.full_name() == "_system/carts")
            .unwrap();
        let holder = shard.leader().unwrap().to_owned();
        Self {
            shard: shard.name.to_owned(),
            other: cluster.dbservers().into_iter().find(|id| *id != holder).unwrap(),
            holder,
            cluster,
        }
    }

    /// Lets simulated time pass.
    fn advance(&self, seconds: u64) {
        self.cluster
            .control
            .control()
            .sleep(Duration::from_secs(seconds))
            .unwrap();
    }

    fn set(&self, path: &str, value: Value) {
        self.cluster.client.set(path, value).unwrap();
    }

    fn kill(&self, server: &str) {
        self.cluster.control.kill(server).unwrap();
    }

    fn kill_agency_leader(&self) {
        self.kill(&self.cluster.client.leader().unwrap().id);
        self.advance(ELECTION_SECONDS);
    }

    /// Kills all servers, and starts the agents again.
    fn lose_power(&self) {
        let servers = self.cluster.control.servers().unwrap();
        for server in &servers {
            self.kill(&server.name);
        }
        for server in servers.iter().filter(|server| server.role == Role::Agent) {
            self.cluster.control.restart(&server.name).unwrap();
        }
        self.advance(ELECTION_SECONDS);
    }

    /// The system collections begin with two replicas on random servers. All of them are distributed like `_users`.
    fn replicate_system_collections_everywhere(&self) {
        let change = json!({"replicationFactor": 3});
        self.cluster
            .send_to_coordinator("PUT", "/_api/collection/_users/properties", Some(change));

        simulated::wait_until("three replicas of the system collections", || {
            let tree = self.cluster.client.snapshot_of_tree().unwrap().tree;
            let mut shards = tree.shards();
            shards.all(|shard| shard.name == self.shard || shard.in_sync().len() == 3)
        });
    }

    fn move_carts(&self) {
        let body = json!({"database": "_system", "collection": "carts", "shard": self.shard,
            "fromServer": self.holder, "toServer": self.other});
        self.cluster
            .send_to_coordinator("POST", "/_admin/cluster/moveShard", Some(body));
    }

    #[track_caller]
    fn assert_status(&self, expected: &str) {
        self.assert_status_at(&self.cluster.client, expected);
    }

    #[track_caller]
    fn assert_status_at(&self, client: &AgencyClient, expected: &str) {
        let live = self.status(&Source::Live(client.clone()).checked_snapshot().unwrap());
        assert!(live.to_string().contains(expected), "expected {expected:?}: {live:#}");

        let folder = tempfile::tempdir().unwrap();
        let options = DumpOptions::new(DumpDestination::Exactly(folder.path().join("dump.zip")));
        let agents = discover_agents(client, Duration::MAX);
        let taken = dump_agency(client, &agents, &options, &|| Ok(()), &mut |_| {}).unwrap();
        let cancel = client.control().cancel_check();
        let dump = Dump::open(&taken.archive, &cancel).unwrap();
        let source = Source::of_dump(dump, None, client.control().clone());
        assert_eq!(self.status(&source.checked_snapshot().unwrap()), live);
    }

    /// What `status`, `servers`, `shards` and `can-restart` show, without the causes, which contain ages.
    fn status(&self, snapshot: &Snapshot) -> Value {
        let overview = overview(snapshot, &[]);
        let findings = overview.problems.iter().map(|problem| &problem.finding);
        let findings: Value = findings
            .map(|finding| {
                // The time that is left of a pause has shrunk when the dump is taken.
                let text = finding.next_step.without_target();
                let (advice, wait) = text.split_once(", or wait ").unzip();
                let next_step = (advice.unwrap_or(text), wait.is_some());
                json!([finding.id, finding.impact, finding.consequence, next_step])
            })
            .collect();
        json!({
            "headline": overview.headline, "findings": findings, "leader": snapshot.agents.leader_id,
            "servers": overview.servers, "collections": overview.collections, "jobs": overview.jobs.len(),
            "can_restart": format!("{:?}", can_restart(snapshot, &[&self.other])),
        })
    }
}

#[test]
fn names_that_look_like_secrets_do_not_change_the_diagnosis_of_a_dump() {
    let shop = Shop::with_one_agent();
    let password = "a-database-like-the-password";
    let _secrets = agencysh_logging::credentials::Credentials::default().enter();
    secrets::register(password);

    for name in secrets::SECRET_NAMES.into_iter().chain([password, "Users", "authData"]) {
        let post = |path: &str, body: Value| shop.cluster.send_to_coordinator("POST", path, Some(body));
        post("/_api/database", json!({"name": name}));
        let collection = json!({"name": name, "shardKeys": [name], "replicationFactor": 2});
        post(&format!("/_db/{name}/_api/collection"), collection);
        let index = json!({"type": "persistent", "name": name, "fields": [name]});
        post(&format!("/_db/{name}/_api/index?collection={name}"), index);
    }
    shop.assert_status("Nothing is unavailable");

    shop.kill(&shop.holder);
    shop.advance(FAILOVER_SECONDS);
    shop.assert_status("password/password");
}

#[test]
fn a_server_keeps_restarting() {
    let shop = Shop::open();
    // Otherwise the two other servers might hold all replicas of these, and could never restart together.
    shop.replicate_system_collections_everywhere();
    let restart = || {
        shop.kill(&shop.holder);
        shop.cluster.control.restart(&shop.holder).unwrap();
        shop.advance(10);
    };
    let can_others_restart = || {
        let snapshot = Source::Live(shop.cluster.client.clone()).checked_snapshot().unwrap();
        let others = shop.cluster.dbservers().into_iter().filter(|id| *id != shop.holder);
        let others: Vec<String> = others.collect();
        can_restart(&snapshot, &[&others[0], &others[1]]) == RestartVerdict::Yes
    };

    restart();
    restart();
    shop.assert_status("Nothing is unavailable");
    let was_allowed = can_others_restart();

    restart();
    shop.assert_status("keeps restarting");
    assert!(was_allowed && !can_others_restart());

    shop.advance(60);
    shop.assert_status("Nothing is unavailable");
}

#[test]
fn a_coordinator_cannot_reach_a_leader() {
    let shop = Shop::with_one_agent();
    let from = "coordinator1".to_owned();
    let to = shop.holder.clone();
    shop.cluster.control.inject(agencysh::Fault::Cut { from, to }).unwrap();
    shop.advance(FAILOVER_SECONDS);
    shop.assert_status("leads cannot be used through Coordinator0001");
}

#[test]
fn the_only_copy_is_lost() {
    let shop = Shop::with_one_agent();
    shop.kill(&shop.holder);
    shop.advance(FAILOVER_SECONDS);
    shop.assert_status("again, or restore a backup");
}

#[test]
fn a_server_has_failed_over() {
    let shop = Shop::with_one_agent();
    shop.kill(&shop.other);
    shop.advance(FAILOVER_SECONDS);
    shop.assert_status("Nothing is unavailable, but");
}

#[test]
fn a_move_hangs() {
    let shop = Shop::open();
    // Both servers still reach the agency. If they failed, the supervision would end the move.
    let from = shop.other.clone();
    let to = shop.holder.clone();
    shop.cluster.control.inject(agencysh::Fault::Cut { from, to }).unwrap();
    shop.move_carts();
    shop.advance(FAILOVER_SECONDS);
    shop.assert_status("locked by job");
    shop.assert_status(r#""Nothing is unavailable""#);
}

#[test]
fn no_server_is_free_for_a_clean_out() {
    let shop = Shop::with_one_agent();
    let body = json!({"server": shop.other});
    shop.cluster
        .send_to_coordinator("POST", "/_admin/cluster/cleanOutServer", Some(body));
    shop.advance(FAILOVER_SECONDS);
    shop.assert_status("jobs-failed");
}

#[test]
fn the_maintenance_is_left_on_and_hides_a_death() {
    let shop = Shop::with_one_agent();
    shop.set("Supervision/Maintenance", json!("2999-01-01T00:00:00Z"));
    shop.advance(FAILOVER_SECONDS);
    shop.assert_status("supervision-maintenance");

    shop.kill(&shop.holder);
    shop.assert_status("has stopped responding");
}

#[test]
fn the_quorum_is_lost_and_hides_a_death() {
    let shop = Shop::open();
    shop.kill_agency_leader();
    shop.kill_agency_leader();
    shop.assert_status("the agency has no leader");

    shop.kill(&shop.holder);
    shop.assert_status("has stopped responding");
}

#[test]
fn a_server_dies_together_with_the_leader_of_the_agency() {
    let shop = Shop::open();
    shop.kill(&shop.holder);
    shop.kill_agency_leader();
    shop.assert_status("has stopped responding");
}

#[test]
fn an_ordinary_election_raises_no_alarm() {
    let shop = Shop::open();
    let leader = shop.cluster.client.leader().unwrap().id;
    shop.kill_agency_leader();
    shop.cluster.control.restart(&leader).unwrap();
    shop.advance(ELECTION_SECONDS);
    shop.assert_status(r#""Nothing is unavailable""#);
}

#[test]
fn only_the_agents_return_from_a_power_loss() {
    let shop = Shop::open();
    shop.lose_power();
    shop.assert_status("clients have no coordinator");

    // Behind a forwarded port, the servers cannot be asked.
    let client = &shop.cluster.client;
    let mut snapshot = Source::Live(client.clone()).snapshot().unwrap();
    snapshot.agents.is_indirect = true;
    client.check_servers(&mut snapshot).unwrap();
    assert!(overview(&snapshot, &[]).headline.starts_with("Cannot tell"));
    assert_eq!(snapshot.gaps.len(), 1);
}

#[test]
fn a_coordinator_outlives_all_dbservers_and_the_leader_of_the_agency() {
    let shop = Shop::open();
    for id in shop.cluster.dbservers() {
        shop.kill(&id);
    }
    shop.kill_agency_leader();

    let coordinator = Endpoint::parse(&shop.cluster.control.frontend().unwrap().url).unwrap();
    let options = ClientOptions::default().endpoint(coordinator);
    let client = options.build(shop.cluster.client.control().clone()).unwrap();
    shop.assert_status_at(&client, "nothing confirms the health of 3 servers");
}

#[test]
fn a_running_server_is_cut_off_from_the_agency() {
    let shop = Shop::open();
    let groups = [vec![&*shop.holder], vec!["agent1", "agent2", "agent3"]];
    shop.cluster.control.partition(&groups).unwrap();
    shop.advance(FAILOVER_SECONDS);
    shop.assert_status("to the agency (the server is running, and may just have started)");
}

#[test]
fn another_server_runs_at_the_endpoint_of_a_failed_one() {
    let shop = Shop::with_one_agent();
    shop.kill(&shop.holder);
    let path = |id| format!("Current/ServersRegistered/{id}/endpoint");
    shop.set(
        &path(&shop.holder),
        shop.cluster.client.get(&path(&shop.other)).unwrap().unwrap(),
    );
    shop.advance(FAILOVER_SECONDS);
    shop.assert_status("with its former data directory");
}

#[test]
fn the_licence_has_expired() {
    let shop = Shop::with_one_agent();
    shop.set(".license", json!({"features": {"expires": 1}}));
    shop.assert_status("licence-expired");
}
