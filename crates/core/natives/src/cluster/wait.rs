//! Waits for a state of a cluster.
//!
//! For several seconds after a fault, the agency still describes the cluster as it was before. So a server counts as
//! healthy only once it has sent a heartbeat *during* the wait. Only agents have the heartbeats; without one, a
//! server's answer to the coordinator takes their place. The agents' own signs of life are in `agent_signs`.
//!
//! Each poll builds an `Observation` and passes it to a check. An `Err` from that check is not a failure: it says what
//! is still missing, and is shown if the wait times out. The observation has the parts of the tree that the check looks
//! at, so a check may run several times in one poll; see [`Scope`].

use std::cell::{OnceCell, RefCell};
use std::collections::{HashMap, HashSet};
use std::time::{Duration, Instant};

use agencysh_client::{AgencyClient, ClientError, Mirror};
use agencysh_control::Stop;
use agencysh_model::words::listed;
use agencysh_model::{Job, LivenessReport, Log, Outage, Role as MemberRole, Scope, Shard, Tree, paths};
use agencysh_runtime::prelude::*;
use serde_json::json;

use super::agent_signs::AgentSigns;
use super::stall_search::StallSearch;
use super::{Cluster, Role, Server, State};
use crate::cluster_error;
use crate::system::wait::{Wait, WaitAttempt, is_over};

/// The first pause of a wait for heartbeats. They come once a second, so earlier polls would mostly be wasted.
const HEARTBEAT_PAUSE: Duration = Duration::from_millis(500);

/// The result of a wait, or what is still missing.
pub(super) type CheckResult<T = ()> = Result<T, String>;

/// The evidence of one wait that servers are alive.
#[derive(Default)]
struct SignsOfLife {
    last_update: Option<Instant>,
    /// The first heartbeat seen of each server, as a timestamp that sorts by time. It may be older than the wait.
    first_heartbeats: HashMap<String, String>,
    /// The ids of the servers that have given a sign of life during the wait.
    alive: HashSet<String>,
    agents: AgentSigns,
}

impl SignsOfLife {
    /// Looks for further signs. `tree` is that of the previous poll.
    fn update(&mut self, agency: &AgencyClient, tree: &Tree) -> Result<(), ClientError> {
        self.last_update = Some(agency.control().environment().now());
        match self.read_heartbeats(agency) {
            Err(ClientError::NotAnAgent { .. }) => self.ask_coordinator(agency, tree),
            result => result,
        }
    }

    fn is_update_due(&self, agency: &AgencyClient) -> bool {
        let clock = agency.control().environment();
        self.last_update.is_none_or(|last| clock.since(last) >= HEARTBEAT_PAUSE)
    }

    fn ask_coordinator(&mut self, agency: &AgencyClient, tree: &Tree) -> Result<(), ClientError> {
        for server in tree.known_servers() {
            if server.is_good() && !self.alive.contains(server.id) && agency.answers_coordinator(server.id)? {
                self.alive.insert(server.id.to_owned());
            }
        }
        Ok(())
    }

    fn read_heartbeats(&mut self, agency: &AgencyClient) -> Result<(), ClientError> {
        let results = agency.transient(&[json!([paths::HEARTBEATS])])?;
        let servers = results
            .first()
            .and_then(|tree| tree.pointer(paths::HEARTBEATS)?.as_object());

        for (id, heartbeat) in servers.into_iter().flatten() {
            let Some(time) = heartbeat["time"].as_str() else {
                continue;
            };
            let first = self.first_heartbeats.entry(id.clone()).or_insert_with(|| time.into());
            if time > first.as_str() {
                self.alive.insert(id.clone());
            }
        }
        Ok(())
    }
}

/// The state of the cluster at one poll of a wait.
pub(crate) struct Observation<'a> {
    pub(super) tree: Tree,
    servers: &'a [Server],
    servers_by_id: HashMap<&'a str, &'a Server>,
    signs: &'a SignsOfLife,
    agency: &'a AgencyClient,
    stalls: &'a StallSearch<'a>,
    /// Set by a check whose own request has failed. This error then is the result of the attempt.
    failure: &'a OnceCell<NativeError>,
}

impl Observation<'_> {
    fn server(&self, id: &str) -> Option<&Server> {
        self.servers_by_id.get(id).copied()
    }

    /// The tree, in which the servers that are down or have given no sign of life are marked for the model's rules.
    pub(crate) fn tree_with_liveness(&self) -> Tree {
        let ids = self.tree.known_servers().into_iter().map(|server| server.id.to_owned());
        self.tree.with_liveness(LivenessReport {
            unverified: ids.filter(|id| !self.signs.alive.contains(id)).collect(),
            ..liveness_of(self.servers)
        })
    }

    /// The tree, in which only the servers that are known to be down are marked.
    pub(crate) fn tree_with_states(&self) -> Tree {
        self.tree.with_liveness(liveness_of(self.servers))
    }

    /// The name that scripts use for a server, plus its short name if the two have different numbers.
    pub(super) fn name(&self, id: &str) -> String {
        let known = self.tree.server(id);
        self.server(id)
            .map_or_else(|| known.name().into(), |server| server.label(known.short_name()))
    }

    /// Name, state and health, such as `dbserver1 (stopped, FAILED)`.
    pub(super) fn describe(&self, id: &str) -> String {
        let health = self
            .tree
            .server(id)
            .health()
            .at("Status")
            .string()
            .unwrap_or("health unknown");
        match self.server(id).map(|server| server.state) {
            None | Some(State::Running | State::Unknown) => format!("{} ({health})", self.name(id)),
            Some(state) => format!("{} ({state}, {health})", self.name(id)),
        }
    }

    /// Appends what to do to the description of what is `missing`, if one of these logs is stalled with others.
    pub(crate) fn with_stall_advice<'t>(&self, missing: String, logs: impl IntoIterator<Item = Log<'t>>) -> String {
        match self.stalls.advice(logs, &liveness_of(self.servers)) {
            Some(advice) => format!("{missing}; but other logs on its servers lag too: {advice}"),
            None => missing,
        }
    }

    /// The replicas of a shard with their health, the job that changes it, and what to do if its log is stalled.
    pub(super) fn describe_shard(&self, shard: &Shard<'_>) -> String {
        let replicas = shard.intended_replicas().into_iter();
        let replicas: Vec<String> = replicas.map(|id| self.describe_replica(shard, id)).collect();
        let job = shard.running_job().map(|id| format!("; job {id} is running"));
        let description = format!("replicas: {}{}", replicas.join(", "), job.unwrap_or_default());
        self.with_stall_advice(description, shard.log())
    }

    fn describe_replica(&self, shard: &Shard<'_>, id: &str) -> String {
        let lag = if shard.is_in_sync(id) { "" } else { " not in sync" };
        format!("{}{lag}", self.describe(id))
    }

    /// Checks that a DB-server or coordinator is running, is GOOD, and has sent a heartbeat during this wait.
    pub(super) fn check_server(&self, id: &str) -> CheckResult {
        let is_down = self.server(id).is_some_and(|server| server.state.is_down());
        if is_down || !self.tree.server(id).is_serving() {
            return Err(format!("{} is not serving", self.describe(id)));
        }
        if !self.signs.alive.contains(id) {
            return Err(format!("{} has sent no heartbeat during this wait", self.describe(id)));
        }
        Ok(())
    }

    /// Checks that these agents, or all, are running, follow the leader, and have committed an entry during this wait.
    pub(super) fn check_agents(&self, only: Option<&[Server]>) -> CheckResult {
        let agents = self.servers.iter().filter(|server| server.role == Role::Agent);
        let mut agents = agents.filter(|agent| only.is_none_or(|only| only.iter().any(|one| one.name == agent.name)));
        if let Some(agent) = agents.find(|agent| agent.state.is_down()) {
            return Err(format!("{} is {}", agent.name, agent.state));
        }

        // If the id of an agent is unknown, check all agents instead.
        let ids: Option<Vec<&str>> = only.and_then(|only| only.iter().map(|agent| agent.id.as_deref()).collect());
        let failure = match self.signs.agents.problem(self.agency, ids.as_deref()) {
            Ok(None) => return Ok(()),
            Ok(Some(problem)) => {
                let missing = format!("{}: {}", self.name(&problem.id), problem.reason);
                if !is_over(self.agency.control()) {
                    return Err(missing);
                }
                // The end of the wait may be the cause. As an error, this yields to what an earlier attempt has seen.
                let stop = self.agency.control().check().err().unwrap_or(Stop::Timeout);
                NativeError::from(stop).with_message(missing)
            }
            Err(error) => error.into(),
        };
        Err(self.failure.get_or_init(|| failure).message().to_owned())
    }

    /// Checks that the planned leader of a shard is healthy, has taken over and accepts writes, and returns its id.
    pub(super) fn check_leader<'t>(&self, shard: &Shard<'t>) -> CheckResult<&'t str> {
        let leader = shard.intended_leader().ok_or("it has no leader")?;
        self.check_server(leader)?;

        if !shard.has_established_leader() {
            return Err(format!("{} has not taken over as its leader", self.name(leader)));
        }
        let is_down = |id: &str| self.check_server(id).is_err();
        let mut problem = match shard.outage_if(&mut |id| is_down(id)) {
            None => return Ok(leader),
            Some(Outage::Error(message)) => format!("reports the error '{message}'"),
            Some(Outage::WriteConcernUnmet(required)) => format!("a write needs {required} healthy replicas in sync"),
            Some(_) => "accepts no writes".to_owned(),
        };

        let mut missing = shard.intended_replicas();
        missing.retain(|id| is_down(id) || !shard.is_in_sync(id));
        if !missing.is_empty() {
            problem += &format!(", and it lacks {}", listed(missing.iter().map(|id| self.name(id))));
        }
        Err(format!("{} is its leader, but {problem}", self.name(leader)))
    }

    /// Checks that a shard has a leader and the required number of healthy replicas in sync.
    pub(super) fn check_in_sync(&self, shard: &Shard<'_>) -> CheckResult {
        self.check_leader(shard)?;
        for id in shard.intended_replicas() {
            self.check_server(id)?;
        }
        match shard.problem(|id| self.name(id)) {
            Some(problem) => Err(problem),
            None => Ok(()),
        }
    }

    /// Checks that all servers are healthy, all shards are in sync, all logs are ready, and no job is open.
    pub(super) fn check_cluster(&self) -> CheckResult {
        // The agents come first, so that they commit their entry while the heartbeats are awaited.
        self.check_agents(None)?;
        for role in MemberRole::IN_CLUSTER {
            for server in self.tree.planned_servers(role) {
                self.check_server(server.id)?;
            }
        }

        for shard in self.tree.shards() {
            self.check_in_sync(&shard).map_err(|missing| {
                let collection = shard.collection.full_name();
                let replicas = self.describe_shard(&shard);
                format!("shard {} of {collection}: {missing}; {replicas}", shard.name)
            })?;
        }

        // The supervision leaves a log without a Target alone, so waiting would not help it.
        for (database, id, _) in self.tree.database_entries(paths::TARGET_LOGS) {
            let problem = match self.tree.log(database, id.into()) {
                Some(log) => log.problem().map(|problem| self.with_stall_advice(problem, [log])),
                None if self.tree.has(&paths::plan_database(database)) => Some("it is not in the Plan".to_owned()),
                None => None,
            };
            if let Some(problem) = problem {
                return Err(format!("log {database}/{id}: {problem}"));
            }
        }

        match Job::all_open(&self.tree).next() {
            Some(job) => Err(format!("a job of the type {} is open", job.type_name())),
            None => Ok(()),
        }
    }
}

/// Reports the servers that are known to be down.
pub(crate) fn liveness_of(servers: &[Server]) -> LivenessReport {
    let down = servers.iter().filter(|server| server.state.is_down());
    let silent = down.filter_map(|server| Some((server.id.clone()?, format!("it is {}", server.state))));
    LivenessReport {
        silent: silent.collect(),
        ..LivenessReport::default()
    }
}

/// Observes the cluster until `check` has a result. `goal` completes "waiting for …"; `options` may have `timeout`.
///
/// # Errors
/// Those of `wait::poll`, and agency errors that will not go away by waiting.
pub(super) fn wait_for<T>(
    run: &Run,
    cluster: &Cluster,
    goal: &str,
    options: &CallOptions,
    check: impl Fn(&Observation<'_>) -> CheckResult<T>,
) -> Result<T> {
    wait_from(
        run,
        cluster,
        heartbeat_wait(run, goal, options)?,
        Scope::servers(),
        check,
    )
}

/// Creates a wait that cannot end before servers have sent a heartbeat.
pub(crate) fn heartbeat_wait(run: &Run, goal: &str, options: &CallOptions) -> Result<Wait> {
    let mut wait = Wait::new(run, goal, options)?;
    wait.backoff.initial = HEARTBEAT_PAUSE.min(wait.backoff.max).max(wait.backoff.initial);
    wait.backoff.jitter = false;
    Ok(wait)
}

/// As [`wait_for`], but begins with `scope` instead of the state of all servers.
pub(super) fn wait_from<T>(
    run: &Run,
    cluster: &Cluster,
    wait: Wait,
    scope: Scope,
    check: impl Fn(&Observation<'_>) -> CheckResult<T>,
) -> Result<T> {
    observe_until(run, cluster, wait, scope, Mirror::default(), |seen| match check(seen) {
        Ok(result) => Ok(WaitAttempt::Done(result)),
        Err(missing) => Ok(WaitAttempt::NotYet(missing.into())),
    })
}

/// Makes each attempt of a wait with a new observation, which includes at least `scope`.
///
/// A change of the copy that `mirror` keeps ends a pause, if that is a [`Mirror::following`].
pub(crate) fn observe_until<T>(
    run: &Run,
    cluster: &Cluster,
    wait: Wait,
    mut scope: Scope,
    mirror: Mirror,
    attempt: impl Fn(&Observation<'_>) -> Result<WaitAttempt<T>>,
) -> Result<T> {
    let agency = cluster.agency().map_err(cluster_error)?;
    // A large tree may take most of the wait to arrive.
    let patient = agency.clone().with_timeout(wait.timeout);
    let mut signs = SignsOfLife::default();
    let mirror = RefCell::new(mirror);
    let mut latest = Tree::default();
    let stalls = StallSearch::new(run, &agency);

    let sleep = |pause| mirror.borrow_mut().wait(&agency, pause);
    wait.until_with(run, sleep, || {
        let mut mirror = mirror.borrow_mut();
        if !mirror.has_news() || signs.is_update_due(&agency) {
            // Read the heartbeats first, so that the tree is at least as recent as they are.
            signs.update(&agency, &latest)?;
            mirror.forget_news();
        }
        // Attached servers are not asked. Their heartbeats say more, and a suspended one would delay each poll.
        let servers = cluster.servers().map_err(cluster_error)?;
        let failure = OnceCell::new();
        let outcome = mirror.evaluate(&patient, &mut scope, |tree| {
            latest = tree.clone();
            attempt(&Observation {
                tree: tree.clone(),
                servers: &servers,
                servers_by_id: servers
                    .iter()
                    .filter_map(|server| Some((server.id.as_deref()?, server)))
                    .collect(),
                signs: &signs,
                agency: &agency,
                stalls: &stalls,
                failure: &failure,
            })
        })?;
        failure.into_inner().map_or(outcome, Err)
    })
}
