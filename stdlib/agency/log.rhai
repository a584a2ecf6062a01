//! The methods of the replicated logs that `agency/logs` returns.
//!
//! A log has the properties `id`, `database` and `cluster`. The agency describes it in three parts: Target is what was
//! requested, Plan what the supervision has decided, and Current what the servers report.
//!
//! A server is given as a `Server` or by any of its names. A change returns when it has taken effect and the log is
//! ready again; its options are `wait` (true) and `timeout` (120 s). A dropped log raises `log.not_found`.
//!
//! ```rhai
//! import "agency/logs" as logs;
//! import "db" as db;
//! db::create_database("shop", #{ replicationVersion: "2" });
//! db::use_database("shop");
//!
//! let log = logs::create();
//! let index = log.append(#{ coins: 3 });
//! log.set_leader(log.followers()[0]);
//! assert::equal(log.entry(index).coins, 3);
//! ```

import "agency/support/readiness" as readiness;
import "agency/support/requests" as requests;
import "agency/support/specs" as specs;
import "agency/support/store" as store;
import "options" as options;
import "wait" as wait;

const WAIT_OPTIONS = #{ timeout: 120 };
const CHANGE_OPTIONS = WAIT_OPTIONS + #{ wait: true };

// The leader that the script last saw, by log. It cannot be in the handle, which Rhai copies whenever it is passed.
const KNOWN_LEADERS = js::object();

/// Returns `target`, `plan` and `current` as the agency has them at one moment; a missing part is `()`.
///
/// `log.read() -> map`
///
/// arangosh equivalent: `agencyMgr.readReplicatedLogAgency`, `getReplicatedLogLeaderTarget`.
fn read() { store::read_parts(this) }

/// Returns the number of the planned term.
///
/// `log.term() -> integer`
fn term() { store::read_part(this, "Plan").currentTerm?.term ?? 0 }

/// Returns the planned leader. A leader that has just failed is still returned until the failover.
///
/// `log.leader() -> Server`
///
/// Errors: `cluster.no_leader` during an election.
/// arangosh equivalent: `agencyMgr.getReplicatedLogLeaderPlan`.
fn leader() {
    let leader = planned_leader(this);
    remember_leader(this, leader.id);
    leader
}

/// Lists the planned participants other than the leader.
///
/// `log.followers() -> array`
fn followers() {
    let plan = store::read_part(this, "Plan");
    find_servers(this, specs::participants_of(plan).keys().filter(|id| id != specs::leader_of(plan)))
}

/// Lists the planned participants, including the leader.
///
/// `log.participants() -> array`
fn participants() { find_servers(this, specs::participants_of(store::read_part(this, "Plan")).keys()) }

/// Returns the planned flags of a participant: `allowedAsLeader`, `allowedInQuorum` and `forced`.
///
/// `log.flags(server: Server | string) -> map`
///
/// Errors: `log.not_a_participant`.
fn flags(server) {
    let participants = specs::participants_of(store::read_part(this, "Plan"));
    specs::DEFAULT_FLAGS + participants[participant_id(this, participants, server)]
}

/// Returns why the leader cannot commit, such as "QuorumSizeNotReached"; `()` if it reports no obstacle.
///
/// `log.commit_failure() -> string | ()`
fn commit_failure() {
    let reason = store::read_part(this, "Current").leader?.commitStatus?.reason;
    if reason != "NothingToCommit" { reason }
}

/// Appends an entry, and returns its index when it is committed.
///
/// `log.append(payload: any, options?: map) -> integer`
///
/// Options: `wait`, `timeout`.
/// Errors: `cluster.no_leader`; `agency.forbidden` for the log of a shard; those of `server.request`.
fn append(payload) { this.append(payload, #{}) }
fn append(payload, options) {
    let options = options::checked(options, global::CHANGE_OPTIONS);
    let request = #{ json: payload, timeout: options.timeout };
    ask_leader(this, "POST", `insert?dontWaitForCommit=${!options.wait}`, request).index
}

/// Returns the payload of an entry; `()` for those that the log writes itself, such as the first of a term.
///
/// `log.entry(index: integer) -> any`
///
/// Errors: `cluster.no_leader`; `agency.bad_response` if there is no such entry; those of `server.request`.
fn entry(index) { ask_leader(this, "GET", `entry/${index}`, #{}).payload }

/// Adds a DB-server as a follower.
///
/// `log.add_participant(server: Server | string, options?: map) -> ()`
///
/// Options: `flags`, as for `set_flags`; `wait`; `timeout`. The supervision keeps the log of a shard at the replication
/// factor of its collection, so use `jobs::move_shard` there.
/// Errors: `cluster.unknown_server`; `log.already_a_participant`; `wait.timeout`.
/// arangosh equivalent: `agencyMgr.replicatedLogUpdateTargetParticipants`.
fn add_participant(server) { this.add_participant(server, #{}) }
fn add_participant(server, options) {
    let options = options::checked(options, global::CHANGE_OPTIONS + #{ flags: #{} });
    let log = this;

    this.update_target(|target| {
        target.participants[newcomer_id(log, target.participants, server)] = specs::checked_flags(options.flags);
        target
    });
    settle(this, options);
}

/// Removes a participant. If it is the leader, another one takes over first.
///
/// `log.remove_participant(server: Server | string, options?: map) -> ()`
///
/// Errors: `log.not_a_participant`; `wait.timeout`, for example if the write concern still needs this server.
fn remove_participant(server) { this.remove_participant(server, #{}) }
fn remove_participant(server, options) {
    let options = options::checked(options, global::CHANGE_OPTIONS);
    let log = this;

    this.update_target(|target| {
        let id = participant_id(log, target.participants, server);
        target.participants.remove(id);
        if target.leader == id {
            target.remove("leader");
        }
        target
    });
    settle(this, options);
}

/// Changes some flags of a participant, and keeps its other ones.
///
/// `log.set_flags(server: Server | string, changes: map, options?: map) -> ()`
///
/// `allowedAsLeader` lets the participant be elected, and `allowedInQuorum` makes it count towards the write concern.
/// With `forced`, nothing is committed without this participant.
/// Errors: `log.not_a_participant`; `argument.invalid` for an unknown flag; `wait.timeout`.
fn set_flags(server, changes) { this.set_flags(server, changes, #{}) }
fn set_flags(server, changes, options) {
    let options = options::checked(options, global::CHANGE_OPTIONS);
    let log = this;

    this.update_target(|target| {
        let id = participant_id(log, target.participants, server);
        target.participants[id] = specs::checked_flags(target.participants[id] + changes);
        target
    });
    settle(this, options);
}

/// Makes a participant the leader, now and whenever it comes back from a failure; `()` withdraws this request.
///
/// `log.set_leader(server: Server | string | (), options?: map) -> ()`
///
/// Errors: `log.not_a_participant`; `wait.timeout`.
/// arangosh equivalent: `instanceManager.setLeader`, `unsetLeader`.
fn set_leader(server) { this.set_leader(server, #{}) }
fn set_leader(server, options) {
    let options = options::checked(options, global::CHANGE_OPTIONS);
    let log = this;

    let target = this.update_target(|target| {
        if server == () {
            target.remove("leader");
        } else {
            target.leader = participant_id(log, target.participants, server);
        }
        target
    });

    if options.wait && server != () {
        wait_for(this, `${server} to lead ${this}`, options, |state| {
            readiness::other_leader(log, state, target.leader) ?? readiness::problem(log, state) ?? true
        });
        remember_leader(this, target.leader);
    }
}

/// Starts a new term with an election, which the same leader may win.
///
/// `log.bump_term(options?: map) -> ()`
///
/// The election uses up one term. A log without a Target keeps its leader, as the supervision would not elect another.
/// Errors: `wait.timeout`.
/// arangosh equivalent: `agencyMgr.triggerLeaderElection`.
fn bump_term() { this.bump_term(#{}) }
fn bump_term(options) {
    let options = options::checked(options, global::CHANGE_OPTIONS);
    let is_supervised = this.read().target != ();

    this.update_plan(|plan| {
        plan.currentTerm.term += 1;
        if is_supervised {
            plan.currentTerm.remove("leader");
        }
        plan
    });
    settle(this, options);
}

/// Starts a job of the supervision that changes participants and leader together, and returns the job.
///
/// `log.reconfigure(changes: map) -> Job`
///
/// `changes` may have `add` and `remove`, which are arrays of servers, and a `leader`, which may be a server in `add`.
/// Errors: `log.already_a_participant`, `log.not_a_participant` and `argument.invalid`, before the job is started.
/// arangosh equivalent: `agencyMgr.createReconfigureJob`.
fn reconfigure(changes) {
    let changes = options::checked(changes, #{ add: [], remove: [], leader: () });

    // The supervision accepts any id, so each operation is checked here against the result of those before it.
    let participants = store::read_part(this, "Target").participants;
    let operations = [];
    for server in changes.add {
        let id = newcomer_id(this, participants, server);
        participants[id] = #{};
        operations.push(#{ operation: "add-participant", participant: id });
    }
    for server in changes.remove {
        let id = participant_id(this, participants, server);
        participants.remove(id);
        operations.push(#{ operation: "remove-participant", participant: id });
    }
    if changes.leader != () {
        operations.push(#{ operation: "set-leader", participant: participant_id(this, participants, changes.leader) });
    }

    forget_leader(this);
    jobs::get(store::add_job(this, operations), #{ cluster: this.cluster })
}

/// Edits the Target directly, and returns what was written without waiting for its effect.
///
/// `log.update_target(change: function) -> map`
///
/// `change` gets the Target and returns the new one. It is called again if somebody else has written meanwhile.
/// Errors: `log.bad_spec` for a result that servers could not read; `wait.timeout` after 30 s of conflicts.
/// arangosh equivalent: `agencyMgr.replicatedLogSetTarget`, `replicatedLogSetTargetParticipantsConfig`.
fn update_target(change) { update_part(this, "Target", change) }

/// Edits the Plan directly, as `update_target` edits the Target.
///
/// `log.update_plan(change: function) -> map`
///
/// Servers take notice of new participants and flags only if `participantsConfig.generation` grows, and of a new leader
/// only in a new term. The supervision reverts what contradicts the Target, unless the log was created `plan_only`.
/// Errors: as for `update_target`.
/// arangosh equivalent: `agencyMgr.replicatedLogSetPlan`, `replicatedLogSetPlanTerm`, `replicatedLogSetPlanTermConfig`,
/// `replicatedLogSetPlanParticipantsConfig`, `replicatedLogUpdatePlanParticipantsConfigParticipants`.
fn update_plan(change) { update_part(this, "Plan", change) }

/// Removes the log from the agency, whereupon the servers delete its entries. A missing log is no error.
///
/// `log.drop() -> ()`
///
/// Errors: `log.unsupported` for the log of a shard.
/// arangosh equivalent: `agencyMgr.replicatedLogDeleteTarget`, `replicatedLogDeletePlan`.
fn drop() {
    if !store::shards_of(this).is_empty() {
        throw errors::of_kind("log.unsupported", `${this} replicates a shard; drop the collection instead`);
    }
    store::remove_parts(this, ["Target", "Plan", "Current"]);
}

/// Waits until the log has a healthy leader, all requested changes are committed, and all healthy followers work.
///
/// `log.wait_until_ready(options?: map) -> ()`
///
/// Option: `timeout`.
/// Errors: `wait.timeout`, which says what was missing.
/// arangosh equivalent: `agencyMgr.replicatedLogIsReady`, `replicatedLogLeaderEstablished`.
fn wait_until_ready() { this.wait_until_ready(#{}) }
fn wait_until_ready(options) { settle(this, options::checked(options, global::WAIT_OPTIONS) + #{ wait: true }); }

/// Waits until the log is ready under another leader, and returns that server.
///
/// `log.wait_for_failover(options?: map) -> Server`
///
/// "Another" means other than the server last returned by `leader` or this function, or appointed by `set_leader`. If
/// there is none, it means other than the currently planned leader. Option: `timeout`.
/// Errors: `wait.timeout`.
fn wait_for_failover() { this.wait_for_failover(#{}) }
fn wait_for_failover(options) {
    let options = options::checked(options, global::WAIT_OPTIONS);
    let log = this;
    let known = global::KNOWN_LEADERS;
    let former = known[identity(this)] ?? specs::leader_of(store::read_part(this, "Plan"));

    wait_for(this, `a failover of ${this}`, options, |state| {
        if former != () && specs::leader_of(state.plan) == former {
            return `${store::server_name(log, former)} is still the leader`;
        }
        readiness::problem(log, state) ?? true
    });
    this.leader()
}

/// Waits until a function accepts the state of the log.
///
/// `log.wait_until(check: function, options?: map) -> ()`
///
/// `check` gets the result of `read`. It returns true to end the wait, or else what it saw. Option: `timeout`.
/// Errors: `wait.timeout`.
fn wait_until(check) { this.wait_until(check, #{}) }
fn wait_until(check, options) {
    wait_for(this, `a state of ${this}`, options::checked(options, global::WAIT_OPTIONS), check);
}

private fn wait_for(log, goal, options, check) {
    let agency = log.cluster.agency();
    let polling = #{ label: goal, timeout: options.timeout, agency: agency, watch: store::paths(log) };
    wait::poll(|| check.call(store::read_parts(log)), polling);
}

/// Waits until the log is ready, unless the option `wait` is false.
private fn settle(log, options) {
    if options.wait {
        wait_for(log, `${log} to be ready`, options, |state| readiness::problem(log, state) ?? true);
    }
}

private fn update_part(log, part, change) {
    forget_leader(log);
    store::update_part(log, part, |old| specs::checked(log, part, change.call(old)))
}

private fn find_servers(log, ids) { ids.map(|id| log.cluster.find(id)) }

private fn planned_leader(log) {
    let id = specs::leader_of(store::read_part(log, "Plan"));
    if id == () {
        throw errors::of_kind("cluster.no_leader", `${log} has no leader now; wait_until_ready() waits for one`);
    }
    log.cluster.find(id)
}

/// A change by the script may bring another leader, which a later `wait_for_failover` must not take for a failover.
private fn forget_leader(log) { remember_leader(log, ()); }

private fn remember_leader(log, id) {
    let known = global::KNOWN_LEADERS;
    known[identity(log)] = id;
}

/// Logs of different clusters can have the same id.
private fn identity(log) { `${log} at ${log.cluster.servers("agent")[0].url}` }

/// Returns the id of a server that must be one of `participants`.
private fn participant_id(log, participants, server) {
    let id = log.cluster.find(server).id;
    if id !in participants {
        let names = participants.keys().map(|id| store::server_name(log, id)).join(", ");
        throw errors::of_kind("log.not_a_participant", `${server} is not among the participants of ${log}: ${names}`);
    }
    id
}

/// Returns the id of a DB-server that must not be one of `participants` yet.
private fn newcomer_id(log, participants, server) {
    let id = store::dbserver_id(log.cluster, server);
    if id in participants {
        throw errors::of_kind("log.already_a_participant", `${server} is a participant of ${log} already`);
    }
    id
}

/// Sends a request to the leader itself, because a coordinator may not know of a new log or leader yet.
private fn ask_leader(log, method, route, options) {
    let path = `/_db/${js::encode_uri_component(log.database)}/_api/log/${log.id}/${route}`;
    requests::to_server(planned_leader(log), method, path, options).result
}
