//! Methods of `Cluster`.

use std::time::Duration;

use crate::cluster::activity::{Activity, ClusterChange};
use agencysh_client::AgencyClient;
use agencysh_client::http::{HttpError, Request};
use agencysh_runtime::argument::{self, as_float};
use agencysh_runtime::check_keys;
use agencysh_runtime::json_path::value_at;
use agencysh_runtime::prelude::*;
use agencysh_store::json::has_too_many_values;
use serde_json::{Map as JsonMap, Value, json};

use super::collection_lookup::shards_of;
use super::shard::{keep_diverged, shard_handle, unknown_shard};
use super::wait::wait_for;
use super::{
    Action, Cluster, Fault, Role, ServerHandle, Shard, crashes_json, exit_json, identifier, paths_json, snapshot,
};
use crate::agency::within_timeout;
use crate::{agency::dump, cluster_error};

/// Timeout of a request to one server.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The names of one setting of an agent.
struct AgentSetting {
    /// The key that scripts use.
    option: &'static str,
    /// The key in the body of `PUT /_api/agency/config`.
    request_key: &'static str,
    /// The key in the response to `GET /_api/agency/config`.
    response_key: &'static str,
}

const AGENT_SETTINGS: [AgentSetting; 5] = [
    AgentSetting {
        option: "supervision_delay_add_follower",
        request_key: "delayAddFollower",
        response_key: "supervision delay add follower job time",
    },
    AgentSetting {
        option: "supervision_delay_failed_follower",
        request_key: "delayFailedFollower",
        response_key: "supervision delay failed follower job time",
    },
    AgentSetting {
        option: "supervision_failed_leader_adds_follower",
        request_key: "failedLeaderAddsFollower",
        response_key: "supervision FailedLeader job adds a new follower",
    },
    AgentSetting {
        option: "supervision_grace_period",
        request_key: "gracePeriod",
        response_key: "supervision grace period",
    },
    AgentSetting {
        option: "supervision_ok_threshold",
        request_key: "okThreshold",
        response_key: "supervision ok threshold",
    },
];

/// Checks the permission to control the processes of a cluster. Servers inside this process need none, and a harness
/// permits an action by providing it.
pub(super) fn require_control(run: &Run, cluster: &Cluster) -> Result<()> {
    if cluster.backend().kind().is_in_process() || cluster.backend().has_harness() {
        return Ok(());
    }
    run.require(Permission::Processes)
}

fn running_servers(cluster: &Cluster, role: Option<Role>) -> Result<Vec<ServerHandle>> {
    let mut servers = cluster.servers_for_diagnosis().map_err(cluster_error)?;
    servers.retain(|server| !server.state.is_down() && role.is_none_or(|role| server.role == role));
    Ok(servers
        .iter()
        .map(|server| ServerHandle::new(cluster, server))
        .collect())
}

/// Sends an idempotent request to a server, again if the connection breaks, and returns the JSON body of the response.
///
/// # Errors
/// `cluster.refused` for any status but 200, and `json.malformed` if the body cannot be parsed.
pub(super) fn send(server: &ServerHandle, method: &str, path: &str, body: Option<&Value>, run: &Run) -> Result<Value> {
    run.check_server_control(&Request::new(method, path))?;
    let attempt = || {
        server
            .cluster()
            .request(server.name(), method, path, body, REQUEST_TIMEOUT)
    };
    let response = match attempt() {
        Err(error) if matches!(error.kind(), "http.broken" | "http.closed" | "http.truncated") => attempt(),
        response => response,
    };
    let response = response.map_err(cluster_error)?;

    if response.status != 200 {
        let name = server.name();
        let status = response.status;
        let body = String::from_utf8_lossy(&response.body);
        let message = format!("{name} responded with status {status}: {}", body.trim());
        return Err(NativeError::arango("cluster.refused", ErrorCode::Forbidden, message).with_code(status.into()));
    }

    if has_too_many_values(&response.body) {
        let error = HttpError::TooManyValues { endpoint: response.url };
        return Err(NativeError::arango(
            error.kind(),
            ErrorCode::SimpleClientUnknownError,
            error.to_string(),
        ));
    }

    serde_json::from_slice(&response.body).map_err(|error| {
        let message = format!(
            "the response of {} to {method} {path} is not JSON: {error}",
            server.name()
        );
        NativeError::arango("json.malformed", ErrorCode::MalformedJson, message)
    })
}

/// Calls `change` for each server, also after a failure. `change` returns the previous settings of its server, and
/// these are collected by server name, so that a script can restore them.
///
/// # Errors
/// `cluster.not_configured` if any failed, with all failures and results in its context.
fn change_all(
    servers: &[ServerHandle],
    run: &Run,
    description: &str,
    change: impl Fn(&ServerHandle) -> Result<Dynamic>,
) -> Result<Map> {
    let mut previous = Map::new();
    let mut failures = Map::new();
    for server in servers {
        match change(server) {
            Ok(result) => {
                previous.insert(server.name().into(), result);
            }
            Err(error) => {
                failures.insert(server.name().into(), error.message().to_owned().into());
            }
        }
        run.control.check()?;
    }

    if failures.is_empty() {
        return Ok(previous);
    }

    let names: Vec<String> = failures.keys().map(ToString::to_string).collect();
    let message = format!("{description} failed on {}", names.join(", "));
    let error = NativeError::arango("cluster.not_configured", ErrorCode::Internal, message);
    Err(error
        .with_context("failures", failures)
        .with_context("previous", previous))
}

/// Validates settings. This happens before the first request, because agents ignore invalid values.
fn check_settings(settings: &Map) -> Result<()> {
    check_keys(settings, &AGENT_SETTINGS.map(|setting| setting.option))?;
    settings.iter().try_for_each(|(key, value)| check_setting(key, value))
}

/// Validates the result of an earlier `configure_agents`: a map from each agent's name to its settings, or to `()`.
fn check_settings_by_agent(by_agent: &Map) -> Result<()> {
    for (agent, value) in by_agent.iter().filter(|(_, value)| !value.is_unit()) {
        let settings = value
            .read_lock::<Map>()
            .ok_or_else(|| argument::wrong_type(agent, "a map", value))?;
        check_settings(&settings)?;
    }
    Ok(())
}

fn check_setting(key: &str, value: &Dynamic) -> Result<()> {
    let number = as_float(value);
    let (is_valid, expected) = match key {
        "supervision_failed_leader_adds_follower" => (value.is_bool(), "a boolean"),
        "supervision_delay_add_follower" | "supervision_delay_failed_follower" => (
            number.is_some_and(|number| number >= 0.0 && number.fract() == 0.0),
            "a non-negative whole number of seconds",
        ),
        _ => (
            number.is_some_and(|number| number > 0.0 && number.is_finite()),
            "a positive number of seconds",
        ),
    };

    ensure!(is_valid, "'{key}' must be {expected}, not {value}");
    Ok(())
}

/// Changes settings of an agent; returns their previous values.
fn configure_agent(run: &Run, agent: &ServerHandle, changes: &Map) -> Result<Dynamic> {
    let path = "/_api/agency/config";
    let before = send(agent, "GET", path, None, run)?;

    let mut requested = Map::new();
    let mut previous = Map::new();
    for setting in &AGENT_SETTINGS {
        let Some(new) = changes.get(setting.option) else {
            continue;
        };
        requested.insert(setting.request_key.into(), new.clone());
        if let Some(old) = before["configuration"].get(setting.response_key) {
            previous.insert(setting.option.into(), from_json(old.clone()));
        }
    }

    let body = to_json(&Dynamic::from_map(requested))?;
    send(agent, "PUT", path, Some(&body), run)?;
    Ok(Dynamic::from_map(previous))
}

/// Dumps the agency and returns the archive, or `()` if no dump was taken. A failed dump must not prevent the shutdown,
/// so its error is returned as a value.
fn dump_agency(cluster: &Cluster, run: &Run) -> Dynamic {
    let dump = dump::before_shutdown(run, cluster);
    let archive = dump.and_then(|dump| value_at(&dump, &"archive".into()));
    archive.unwrap_or_else(|error| error.to_map().into())
}

/// Switches the supervision to maintenance mode; returns false when no coordinator did so.
fn enable_maintenance(cluster: &Cluster, run: &Run) -> Result<bool> {
    for coordinator in running_servers(cluster, Some(Role::Coordinator))? {
        let path = "/_admin/cluster/maintenance";
        if send(&coordinator, "PUT", path, Some(&json!("on")), run).is_ok() {
            return Ok(true);
        }
        run.control.check()?;
    }
    Ok(false)
}

/// Builds the result of `cluster::shutdown`. A shutdown is clean if no server has crashed, had to be killed, or has
/// left a crash file.
fn shutdown_report(cluster: &Cluster, maintenance: bool, dump: Dynamic) -> Result<Dynamic> {
    let backend = cluster.backend();
    // Listing the servers of an unused cluster would start them.
    let servers = if backend.is_started() || backend.is_shut_down() {
        cluster.servers().map_err(cluster_error)?
    } else {
        Vec::new()
    };

    let mut exits = JsonMap::new();
    let mut killed = Vec::new();
    let mut crash_files = Vec::new();
    for server in servers {
        if server.was_killed {
            killed.push(server.name.clone());
        }
        crash_files.extend(server.crash_files);
        exits.insert(server.name, server.exit.map(exit_json).into());
    }

    let crashes = cluster.crashes().map_err(cluster_error)?;
    let is_clean = crashes.is_empty() && killed.is_empty() && crash_files.is_empty();
    let mut report = from_json(json!({
        "clean": is_clean,
        "crash_files": paths_json(crash_files),
        "crashes": crashes_json(crashes),
        "exits": exits,
        "killed": killed,
        "maintenance": maintenance,
    }));
    if let Ok(mut report) = report.as_map_mut() {
        report.insert("dump".into(), dump);
    }
    Ok(report)
}

/// Changes the network of a cluster.
fn inject_fault(run: &Run, cluster: &Cluster, fault: Fault) -> Result<()> {
    require_control(run, cluster)?;
    let change = ClusterChange::Network(fault.clone());
    Activity::change(run, change, || cluster.inject(fault)).map_err(cluster_error)
}

/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
#[natives("cluster")]
pub mod natives {
    /// Returns the agency client of a cluster, whose servers are started on first use.
    ///
    /// `cluster.agency() -> Agency`
    ///
    /// Errors: `cluster.start` (4) and others when the cluster does not start.
    /// arangosh equivalent: `global.instanceManager.agencyMgr`.
    ///
    /// ```rhai
    /// let agency = cluster::agency();
    /// assert::equal(agency.get("Plan/DBServers").len(), 1);
    /// ```
    fn agency(cluster: &mut Cluster) -> Result<AgencyClient> {
        cluster.agency().map_err(cluster_error)
    }

    /// Lists the servers of a cluster, or those with one role.
    ///
    /// `cluster.servers(role?: string, options?: map) -> array`
    ///
    /// `role` is `agent`, `dbserver`, `coordinator` or `single`. The servers are sorted by role, in that order, then by
    /// start order. A `Server` has the properties `name` (such as `dbserver1`), `role`, `id` (such as `PRMR-…`; `()`
    /// until it is known), `short_name` (such as `DBServer0001`; `()` for agents), `url`, `endpoint`, `port`,
    /// `data_dir`, `log_file` and `cluster`. It equals each of its names. A server that is down and has been removed
    /// from the agency is omitted. While the agency is unusable because servers that a harness has listed are down,
    /// the last list applies.
    /// Errors: `argument.invalid` (10) for another role; `cluster.start` (4) and others when the cluster does not
    /// start; those of `agency::read` for the servers of a harness or behind an endpoint.
    /// arangosh equivalent: `agencyMgr.getDbServers`, `global.instanceManager.arangods`.
    ///
    /// ```rhai
    /// assert::equal(cluster::servers().len(), 5);
    /// assert::equal(cluster::servers("agent").map(|agent| agent.name), ["agent1", "agent2", "agent3"]);
    /// ```
    fn servers(run: &Run, cluster: &mut Cluster, role: Option<&str>, options: CallOptions) -> Result<Array> {
        options.within_timeout(&run.control, || {
            let servers = match role {
                Some(role) => cluster
                    .servers_with(role.parse().map_err(cluster_error)?)
                    .map_err(cluster_error)?,
                None => cluster.servers().map_err(cluster_error)?,
            };
            Ok(cluster
                .without_removed(servers)
                .iter()
                .map(|server| Dynamic::from(ServerHandle::new(cluster, server)))
                .collect())
        })
    }

    /// Finds a server of a cluster by any of its names.
    ///
    /// `cluster.find(server: Server | string, options?: map) -> Server`
    ///
    /// `server` is a `Server`, a name, a short name, an id, a URL or an endpoint, or the name of a host or a Kubernetes
    /// pod on which no other server runs.
    /// Errors: `cluster.unknown_server` (10).
    /// arangosh equivalent: a loop over `global.instanceManager.arangods`.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// assert::equal(cluster::find(dbserver.id).name, "dbserver1");
    /// assert::equal(cluster::find("DBServer0001").name, "dbserver1");
    /// ```
    fn find(run: &Run, cluster: &mut Cluster, server: Dynamic, options: CallOptions) -> Result<ServerHandle> {
        options.within_timeout(&run.control, || ServerHandle::find(cluster, &identifier(&server)?))
    }

    /// Returns the agent that leads the agency; waits for an election.
    ///
    /// `cluster.leader(options?: map) -> Server`
    ///
    /// Errors: those of `agency::leader`.
    ///
    /// ```rhai
    /// let former = cluster::leader();
    /// former.kill();
    /// assert(cluster::leader() != former);
    /// ```
    fn leader(cluster: &mut Cluster, options: CallOptions) -> Result<ServerHandle> {
        within_timeout(&cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let leader = agency.leader()?;
            ServerHandle::find(cluster, &leader.id).or_else(|_| ServerHandle::find(cluster, &leader.endpoint))
        })
    }

    /// Lists the shards of a collection, in the order of their numbers.
    ///
    /// `cluster.shards(collection: string, database?: string, options?: map) -> array`
    ///
    /// `database` defaults to the current one. A `Shard` has the properties `name`, `collection`, `collection_id`,
    /// `database`, `log_id` (`()` with replication version 1) and `cluster`, and the methods in `agencysh doc shard`,
    /// which read the agency at each call. A coordinator is asked for the id of the collection. If none names it
    /// promptly, all collections of the database are read.
    /// Errors: `cluster.unknown_shard` (1203) when there is no such collection; those of `agency::read`.
    ///
    /// ```rhai
    /// db::create("orders", #{ numberOfShards: 2 });
    /// let leaders = cluster::shards("orders").map(|shard| shard.leader().name);
    /// assert::equal(leaders, ["dbserver1", "dbserver1"]);
    /// ```
    fn shards(
        run: &Run,
        cluster: &mut Cluster,
        collection: &str,
        database: Option<&str>,
        options: CallOptions,
    ) -> Result<Array> {
        within_timeout(&cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let shards = shards_of(run, cluster, agency, collection, database)?;
            Ok(shards.into_iter().map(Dynamic::from).collect())
        })
    }

    /// Lists the shards of a collection with a follower that counts as in sync, but whose documents differ.
    ///
    /// `cluster.diverged_shards(collection: string, database?: string, options?: map) -> array`
    ///
    /// Each is a `Shard`. The DB-servers are asked for checksums of all keys, revisions and contents. Followers that
    /// are not in sync are left out. A difference is reported once it has been stable for 3 s with no write in flight.
    /// Option `timeout: seconds`: without it, an inconclusive comparison is retried for 15 s.
    /// Errors: `cluster.not_compared` (4) if a shard keeps changing or has no leader, or if a server does not
    /// answer; those of `cluster::shards`.
    ///
    /// ```rhai
    /// db::create("orders").insert(#{ coins: 3 });
    /// assert::equal(cluster::diverged_shards("orders"), []);
    /// ```
    fn diverged_shards(
        run: &Run,
        cluster: &mut Cluster,
        collection: &str,
        database: Option<&str>,
        options: CallOptions,
    ) -> Result<Array> {
        within_timeout(&cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let shards = shards_of(run, cluster, agency, collection, database)?;
            Ok(keep_diverged(agency, shards)?.into_iter().map(Dynamic::from).collect())
        })
    }

    /// Finds a shard by its name, such as `s1234`.
    ///
    /// `cluster.shard(name: string, options?: map) -> Shard`
    ///
    /// `collection.shard(key)` of the module `db` returns the shard of a document. Prefer that or `shards` on a large
    /// cluster, since this function searches the whole tree.
    /// Errors: `cluster.unknown_shard` (1203); those of `agency::read`.
    ///
    /// ```rhai
    /// let name = db::create("orders").shard_of("first");
    /// assert::equal(cluster::shard(name).collection, "orders");
    /// ```
    fn shard(cluster: &mut Cluster, name: &str, options: CallOptions) -> Result<Shard> {
        within_timeout(&cluster.agency().map_err(cluster_error)?, &options, |agency| {
            let tree = agency.tree()?;
            let planned = tree.find_shard(name).ok_or_else(|| {
                unknown_shard(format!(
                    "there is no shard '{name}'; shards(COLLECTION) lists those of a collection"
                ))
            })?;
            Ok(shard_handle(cluster, &planned.collection, name, planned.log_id()))
        })
    }

    /// Waits until a cluster has recovered: servers are healthy, shards in sync, logs ready, and no job is open.
    ///
    /// `cluster.wait_until_healthy(options?: map) -> ()`
    ///
    /// All agents, and the DB-servers and coordinators in the Plan, must be healthy as for `server.wait_until_healthy`,
    /// so restart or resume them first. Logs without a Target are left out, as the supervision does not recover them.
    /// Option `servers: array`: waits only for the health of these servers, and for nothing else.
    /// Option `timeout: seconds = 120`.
    /// Errors: as for `wait::poll`.
    ///
    /// ```rhai
    /// cluster::find("dbserver1").restart();
    /// cluster::wait_until_healthy();
    /// ```
    fn wait_until_healthy(run: &Run, cluster: &mut Cluster, options: CallOptions) -> Result<()> {
        if let Some(servers) = options.value("servers")? {
            let servers = servers
                .clone()
                .into_array()
                .map_err(|_| wrong_type("option 'servers'", "an array", servers))?;
            return options.within_timeout(&run.control, || {
                let servers = servers
                    .iter()
                    .map(|server| ServerHandle::find(cluster, &identifier(server)?));
                crate::cluster::server::wait_for_health(run, &servers.collect::<Result<Vec<_>>>()?, &options)
            });
        }

        wait_for(run, cluster, "the cluster to be healthy", &options, |seen| {
            seen.check_cluster()
        })
    }

    /// Returns which features a cluster supports.
    ///
    /// `cluster.capabilities() -> map`
    ///
    /// The keys are `real_servers`, `collections` (they store documents), `coordinator_api`, `supervision`, `signals`
    /// (servers are processes), `control` (`actions` is not empty) and `faults` (`partition`, `cut`, `delay`,
    /// `lose_responses`, `power_off`); each value is a boolean, or `()` if attached servers do not report it. `actions`
    /// lists what this run can do to servers, out of "kill", "stop", "restart", "suspend" and "resume".
    ///
    /// ```rhai
    /// let can = cluster::capabilities();
    /// assert(can.control && can.coordinator_api && can.collections);
    /// ```
    fn capabilities(run: &Run, cluster: &mut Cluster) -> Result<Dynamic> {
        let mut capabilities = cluster.capabilities();
        capabilities.control &= require_control(run, cluster).is_ok();

        let actions = Action::BASIC
            .into_iter()
            .filter(|action| capabilities.control && cluster.backend().check_action(action).is_ok());
        let mut map = json!(capabilities);
        map["actions"] = actions.map(|action| action.name()).collect();
        Ok(from_json(map))
    }

    /// Starts another DB-server, and returns it once it is GOOD.
    ///
    /// `cluster.add_dbserver(options?: map) -> Server`
    ///
    /// Errors: `cluster.not_ours` (11) when another process has started the cluster; `cluster.start` (4).
    ///
    /// ```rhai
    /// assert::equal(cluster::add_dbserver().name, "dbserver2");
    /// ```
    fn add_dbserver(run: &Run, cluster: &mut Cluster, options: CallOptions) -> Result<ServerHandle> {
        options.within_timeout(&run.control, || {
            require_control(run, cluster)?;
            let server =
                Activity::change(run, ClusterChange::ServerAdded, || cluster.add_dbserver()).map_err(cluster_error)?;
            Ok(ServerHandle::new(cluster, &server))
        })
    }

    /// Partitions the network between groups of servers.
    ///
    /// `cluster.partition(groups: array)`
    ///
    /// `groups` is an array of arrays; each element is a `Server`, or its id, name, short name, URL or endpoint.
    /// Servers in different groups cannot reach each other; those in no group, and those added later, form one group.
    /// A restarted server stays in its group. The script itself still reaches all servers. Requests across the
    /// partition get no response and time out. A second call replaces the first.
    /// Errors: `cluster.unsupported` (9) unless the servers are inside this process, see `capabilities().faults`;
    /// `cluster.unknown_server` (10); `argument.invalid` (10) for a server that is named twice; `argument.type`
    /// (10). On error, the network is unchanged.
    ///
    /// ```rhai
    /// let old = cluster::agency().leader();
    /// cluster::partition([[old]]);
    /// cluster::agency().set("Test/while_partitioned", 1);   // a new leader is elected
    /// assert(cluster::agency().leader() != old);
    /// cluster::heal();
    /// ```
    fn partition(run: &Run, cluster: &mut Cluster, groups: Array) -> Result<()> {
        let groups = groups.iter().map(server_names).collect::<Result<_>>()?;
        inject_fault(run, cluster, Fault::Partition(groups))
    }

    /// Cuts the network in one direction: nothing that one server sends reaches another.
    ///
    /// `cluster.cut(from: Server | string, to: Server | string)`
    ///
    /// Requests that `from` sends to `to` time out. Requests in the other direction are executed, but their responses
    /// are lost. Cuts accumulate, and last until `heal`.
    /// Errors: as for `partition`.
    ///
    /// ```rhai
    /// let leader = cluster::leader();
    /// for follower in cluster::servers("agent").filter(|agent| agent != leader) {
    ///     cluster::cut(leader, follower);
    /// }
    /// cluster::agency().set("Test/while_cut", 1);   // the followers miss its heartbeats, and elect another
    /// assert(cluster::agency().leader() != leader.id);
    /// ```
    fn cut(run: &Run, cluster: &mut Cluster, from: Dynamic, to: Dynamic) -> Result<()> {
        let from = identifier(&from)?;
        let to = identifier(&to)?;
        inject_fault(run, cluster, Fault::Cut { from, to })
    }

    /// Delays every request and response that a server sends, including its responses to the script.
    ///
    /// `cluster.delay(server: Server | string, seconds: integer | float)`
    ///
    /// It replaces an earlier delay of that server, and lasts until `heal`.
    /// Errors: as for `partition`.
    ///
    /// ```rhai
    /// cluster::delay("coordinator1", 0.2);
    /// let start = time::now();
    /// cluster::find("coordinator1").request("GET", "/_api/version");
    /// assert(time::now() - start >= 0.2);
    /// ```
    fn delay(run: &Run, cluster: &mut Cluster, server: Dynamic, seconds: Dynamic) -> Result<()> {
        let server = identifier(&server)?;
        let delay = argument::seconds(&seconds, "the delay")?;
        inject_fault(run, cluster, Fault::Delay { server, delay })
    }

    /// Makes a server execute requests, and then close the connection without a response.
    ///
    /// `cluster.lose_responses(server: Server | string, probability?: float)`
    ///
    /// `probability` (1.0) applies to each request, whether another server or the script sent it. The fault lasts until
    /// `heal`.
    /// Errors: as for `partition`; `argument.invalid` (10) unless the probability is between 0 and 1.
    ///
    /// ```rhai
    /// cluster::lose_responses("coordinator1");
    /// assert::throws(|| cluster::find("coordinator1").request("GET", "/_api/version"), "http.closed");
    /// cluster::heal();
    /// ```
    fn lose_responses(run: &Run, cluster: &mut Cluster, server: Dynamic, probability: Option<Dynamic>) -> Result<()> {
        let probability = match probability {
            Some(given) => argument::number(&given, "the probability")?,
            None => 1.0,
        };
        let server = identifier(&server)?;
        inject_fault(run, cluster, Fault::LoseResponses { server, probability })
    }

    /// Ends all network faults: partition, cuts, delays and lost responses.
    ///
    /// `cluster.heal()`
    ///
    /// Requests that waited for a server across the partition continue or are retried at once. With servers in
    /// other processes there are no such faults, and the call does nothing.
    /// Errors: `cluster.wrong_state` after the shutdown of servers inside this process.
    ///
    /// ```rhai
    /// cluster::partition([["dbserver1", "agent1"], ["coordinator1"]]);
    /// cluster::heal();
    /// assert(cluster::agency().exists("Plan"));
    /// ```
    fn heal(run: &Run, cluster: &mut Cluster) -> Result<()> {
        inject_fault(run, cluster, Fault::Heal)
    }

    /// Lists the crashed servers of a cluster.
    ///
    /// `cluster.check_alive() -> array`
    ///
    /// Each element is a map of `server`, `pid`, `exit` or `signal`, `end` (the same in words), `log` (the last log
    /// lines) and `files` (core files and sanitizer reports). A crash is detected within 0.1 s. Servers of a harness or
    /// behind an endpoint are asked instead. Those that do not respond are listed with `server` and `end`, unless they
    /// were stopped or suspended through this cluster.
    /// Errors: `cluster.nobody_there` if the `cluster up` of an adopted cluster has ended or does not respond.
    /// arangosh equivalent: `global.instanceManager.checkInstanceAlive()`.
    ///
    /// ```rhai
    /// cluster::find("dbserver1").kill();
    /// assert::equal(cluster::check_alive(), []);
    /// ```
    fn check_alive(cluster: &mut Cluster) -> Result<Dynamic> {
        let mut crashes = crashes_json(cluster.crashes().map_err(cluster_error)?);
        for server in cluster.missing_servers().map_err(cluster_error)? {
            let end = format!("it is {}", server.state);
            crashes.push(json!({ "server": server.name, "end": end, "pid": null, "log": null, "files": [] }));
        }
        Ok(from_json(crashes.into()))
    }

    /// Stops all servers of a cluster.
    ///
    /// `cluster.shutdown(options?: map) -> map`
    ///
    /// Coordinators are stopped first, then DB-servers, then agents, each in reverse start order.
    /// Returns `clean` (no crash, no killed server, no crash files), `crash_files` (core files and sanitizer reports,
    /// moved to the output directory), `exits` (the `exit_status` by name), `killed` (names of the servers that had to
    /// be killed), `crashes` (as `check_alive` returns them), `dump` (the archive, `()`, or the error of a failed dump)
    /// and `maintenance` (whether it was switched on). Clusters that are not shut down end with the run.
    /// Option `maintenance: boolean = true`: a coordinator switches the supervision to maintenance mode first.
    /// Option `dump: boolean = true`: dumps the agency, unless the cluster was launched with dumps disabled.
    /// Option `timeout: seconds = 666`: the remaining servers are killed after this time.
    /// Errors: `cluster.not_ours` (11) for a cluster that this run does not control.
    /// arangosh equivalent: `global.instanceManager.shutdownInstance()`.
    ///
    /// ```rhai
    /// let cluster = cluster::launch(#{ backend: "embedded", agents: 1 });
    /// assert::equal(cluster.servers().len(), 1);
    /// assert(cluster.shutdown(#{ dump: false }).clean);
    /// assert::equal(cluster.servers()[0].state(), "stopped");
    /// ```
    fn shutdown(run: &Run, cluster: &mut Cluster, options: CallOptions) -> Result<Dynamic> {
        require_control(run, cluster)?;
        let with_dump = options.is_set("dump")?;
        let wants_maintenance = options.is_set("maintenance")?;
        let timeout = options.duration("timeout")?.unwrap_or_default();

        cluster.check_shutdown_allowed().map_err(cluster_error)?;
        let backend = cluster.backend();

        // Enable maintenance before the first server stops, or the supervision would start failovers.
        let is_in_maintenance = if backend.is_started() && wants_maintenance && backend.capabilities().control {
            enable_maintenance(cluster, run)?
        } else {
            false
        };
        let dump = if with_dump && backend.is_started() {
            dump_agency(cluster, run)
        } else {
            Dynamic::UNIT
        };

        run.control.check_run()?;
        cluster
            .shutdown_within(run.control.clamp(timeout))
            .map_err(cluster_error)?;
        shutdown_report(cluster, is_in_maintenance, dump)
    }

    /// Returns a cluster as a plain map, from which `cluster::adopt` restores it, even in another process.
    ///
    /// `cluster.snapshot(options?: map) -> map`
    ///
    /// The keys are those of arangosh's instance manager, and `version` and `instanceCount`; `arangods` lists the
    /// servers. A cluster with another route than the run's also has `connect_to`, and `proxy` without its login.
    /// Option `secrets: boolean = false`: includes secrets, which are masked otherwise.
    /// Errors: `cluster.start` (4) and others when the cluster does not start.
    /// arangosh equivalent: `instanceManager.getStructure()`, `instance.getStructure()`, `agencyMgr.getStructure()`.
    ///
    /// ```rhai
    /// let taken = cluster::snapshot();
    /// assert::equal(taken.agencyConfig.agencySize, 3);
    /// let roles = taken.arangods.map(|server| server.instanceRole);
    /// assert::equal(roles.filter(|role| role != "agent"), ["dbserver", "coordinator"]);
    /// let again = cluster::adopt(taken);
    /// assert::equal(again.snapshot().arangods, taken.arangods);
    /// ```
    fn snapshot(run: &Run, cluster: &mut Cluster, options: CallOptions) -> Result<Dynamic> {
        let with_secrets = options.is_set("secrets")?;
        Ok(from_json(snapshot::snapshot(run, cluster, with_secrets)?))
    }

    /// Changes the configuration of all running agents.
    ///
    /// `cluster.configure_agents(changes: map, options?: map) -> map`
    ///
    /// `changes` has any of `supervision_grace_period`, `supervision_ok_threshold`, `supervision_delay_add_follower`,
    /// `supervision_delay_failed_follower` (seconds; the delays in whole seconds) and
    /// `supervision_failed_leader_adds_follower`; or it is the result of an earlier call, which is
    /// restored. Returns the previous values by agent name. To delay the replacement of a failed follower, set both
    /// delays, because either job replaces it.
    /// Errors: `argument.invalid` (10) before any agent is changed; `cluster.not_configured` (4) after all were tried,
    /// with `failures` and `previous` in its `context`.
    /// arangosh equivalent: `agencyMgr.delaySupervisionFailoverActions(value)`, which stopped at the first failure.
    ///
    /// ```rhai
    /// let before = cluster::configure_agents(#{ supervision_delay_add_follower: 7 });
    /// assert::equal(before.agent1.supervision_delay_add_follower, 0);
    /// assert::equal(cluster::configure_agents(before).agent1.supervision_delay_add_follower, 7);
    /// ```
    fn configure_agents(run: &Run, cluster: &mut Cluster, changes: Map, options: CallOptions) -> Result<Map> {
        options.within_timeout(&run.control, || {
            cluster.check_writable("configure agents").map_err(cluster_error)?;
            let known = cluster.servers_with(Role::Agent).map_err(cluster_error)?;
            // If the keys are names of agents, the argument is the result of an earlier call.
            let is_restore =
                !changes.is_empty() && changes.keys().all(|key| known.iter().any(|agent| agent.name == **key));
            if is_restore {
                check_settings_by_agent(&changes)?;
            } else {
                check_settings(&changes)?;
            }

            let agents = running_servers(cluster, Some(Role::Agent))?;
            change_all(&agents, run, "the change of the configuration", |agent| {
                if !is_restore {
                    return configure_agent(run, agent, &changes);
                }
                match changes.get(agent.name()).and_then(|own| own.clone().try_cast::<Map>()) {
                    Some(previous) => configure_agent(run, agent, &previous),
                    None => Ok(Dynamic::UNIT),
                }
            })
        })
    }

    /// Sets a log level of all running servers, or of those with one role.
    ///
    /// `cluster.set_log_level(role: string | (), topic: string, level: string, options?: map) -> map`
    ///
    /// `role` is `()` for all; `topic` is a log topic such as `agency`; `level` one of its levels, such as `trace`.
    /// Returns the previous levels by server name.
    /// Errors: `argument.invalid` (10) for another role; `cluster.not_configured` (4) after all were tried.
    /// arangosh equivalent: `instance.setLogLevel(level)` and PUT `/_admin/log/level`.
    ///
    /// ```rhai
    /// let before = cluster::set_log_level("agent", "supervision", "debug");
    /// assert::equal(before.keys(), ["agent1", "agent2", "agent3"]);
    /// cluster::set_log_level((), "supervision", before.agent1);
    /// ```
    fn set_log_level(
        run: &Run,
        cluster: &mut Cluster,
        role: Dynamic,
        topic: &str,
        level: &str,
        options: CallOptions,
    ) -> Result<Map> {
        options.within_timeout(&run.control, || {
            cluster.check_writable("set log levels").map_err(cluster_error)?;
            let role = if role.is_unit() {
                None
            } else {
                Some(argument::string(&role, "role")?.parse().map_err(cluster_error)?)
            };

            let servers = running_servers(cluster, role)?;
            change_all(&servers, run, "the change of the log level", |server| {
                let path = "/_admin/log/level";
                let before = send(server, "GET", path, None, run)?;
                send(server, "PUT", path, Some(&json!({ topic: level })), run)?;
                let before = before.get(topic).and_then(Value::as_str).unwrap_or_default();
                Ok(before.to_lowercase().into())
            })
        })
    }
}

/// The identifiers of the servers in one group.
fn server_names(group: &Dynamic) -> Result<Vec<String>> {
    let group = &crate::to_plain(group);
    let Some(members) = group.read_lock::<Array>() else {
        return Err(argument::wrong_type("a group", "an array", group));
    };
    members.iter().map(identifier).collect()
}
