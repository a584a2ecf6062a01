//! Random faults for chaos tests. As in Jepsen, the nemesis injects faults while clients work.
//!
//! ```rhai
//! nemesis::run(nemesis::schedule(#{ count: 1, faults: ["suspend"], max_seconds: 1 }));
//! ```
//!
//! A schedule is an array of steps. A step is a map whose `fault` is one of these:
//!
//! * `kill`, `stop` and `suspend` take a `server` down for some `seconds`.
//! * `restart` shuts a `server` down and starts it again at once.
//! * `election` replaces the leader of the agency.
//! * `move_shard` moves a replica to another DB-server. The names of shards differ between runs, so it has three
//!   positions, which default to 0 and wrap around: `shard` among the shards of the cluster, `from` among the replicas
//!   (0 is the leader), and `to` among the possible destinations. System collections move only if there are no others.
//! * `partition` isolates a `server` for some `seconds`, and needs `capabilities().partitions`.
//! * These need `capabilities().faults`, and affect a `server` for some `seconds`: `cut` drops what it sends `to`
//!   another server, `delay` adds a `latency` in seconds, `lose_responses` drops responses with a `probability`, and
//!   `power_off` kills it and discards the data that it has not synced.
//!
//! `seconds` (0) is the time until the fault is healed. With `overlap: true`, the next step begins after that time
//! instead, and both are healed together.

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/store" as store;

// `fields` are the keys of a step besides the common ones, and `actions` are what the run must be able to do to
// servers. A fault that `needs_agency` is never chosen while another is active.
const FAULTS = #{
    kill: #{ fields: ["server"], actions: ["kill", "restart"] },
    stop: #{ fields: ["server"], actions: ["stop", "restart"], needs_agency: true },
    suspend: #{ fields: ["server"], actions: ["suspend", "resume"] },
    restart: #{ fields: ["server"], actions: ["restart"], needs_agency: true },
    election: #{ fields: [], actions: ["suspend", "resume"], needs_agency: true },
    move_shard: #{ fields: ["shard", "from", "to"], actions: [], needs_agency: true },
    power_off: #{ fields: ["server"], actions: ["kill", "restart"] },
    partition: #{ fields: ["server"], actions: [] },
    cut: #{ fields: ["server", "to"], actions: [] },
    delay: #{ fields: ["server", "latency"], actions: [] },
    lose_responses: #{ fields: ["server", "probability"], actions: [] },
};
const DEFAULT_FAULTS = ["kill", "suspend", "restart", "election", "move_shard"];
const NETWORK_FAULTS = ["partition", "cut", "delay", "lose_responses"];

/// Generates a fault schedule from the run's seed. It changes nothing.
///
/// `nemesis::schedule(options?: map) -> array`
///
/// The same seed, options and names of servers give the same schedule on every backend, whatever else uses `random`.
/// So a second call needs another `seed` to give other faults.
/// Option `count: integer = 10`.
/// Option `faults: array`: by default those of "kill", "suspend", "restart", "election" and "move_shard" that the
///   cluster is large enough for, and whose actions a harness provides.
/// Option `roles: array = ["agent", "dbserver", "coordinator"]`: the server roles to target.
/// Option `max_seconds: integer = 30`: the maximum duration of a fault.
/// Option `max_active: integer = 1`: the number of faults that may overlap.
/// Option `seed: integer`: `random::current_seed()` by default.
/// Option `cluster: Cluster`: the current one by default.
/// Errors: `argument.invalid`; `cluster.not_ours`, `cluster.unsupported` and `cluster.not_enough_servers` for a fault
/// in `faults` that is impossible on this cluster.
///
/// ```rhai
/// let schedule = nemesis::schedule(#{ count: 3, faults: ["kill", "suspend"], roles: ["dbserver"] });
/// assert(schedule.all(|step| step.server.starts_with("dbserver")));
/// ```
fn schedule() { schedule(#{}) }
fn schedule(options) {
    let options = errors::check_options(options, #{
        count: #{ type: "integer", "default": 10 },
        faults: "array",
        roles: #{ type: "array", "default": ["agent", "dbserver", "coordinator"] },
        max_seconds: #{ type: "integer", "default": 30 },
        max_active: #{ type: "integer", "default": 1 },
        seed: "integer",
        cluster: "Cluster",
    });

    require(options.count >= 0, "count must not be negative");
    require(options.max_seconds > 0 && options.max_active > 0, "max_seconds and max_active must be at least 1");

    let cluster = operation::cluster_in(options);
    let names = options.roles.map(|role| cluster.servers(role)).flat().map(|server| server.name);
    require(!names.is_empty(), `the cluster has no servers with the roles ${options.roles}`);
    names.sort();

    let faults = options.faults ?? default_faults(cluster, options.roles);
    require(!faults.is_empty(), "there is no fault to choose from; name at least one in 'faults'");
    for fault in faults {
        check_fault(cluster, fault);
    }

    draw_steps(cluster, faults, names, options)
}

/// Draws the steps of a schedule. Where a step may overlap the `active` ones, it does so in three of four cases.
private fn draw_steps(cluster, faults, names, options) {
    let steps = [];
    let active = [];
    for index in 0..options.count {
        let key = `${options.seed ?? random::current_seed()}/${index}`;
        let step = draw_step(cluster, key, pick(`${key}/fault`, faults), names, options.max_seconds);
        if active.len() < options.max_active && can_overlap(active, step) && draw(`${key}/overlap`, 4) > 0 {
            steps[-1].overlap = true;
        } else {
            active = [];
        }
        active.push(step);
        steps.push(step);
    }
    steps
}

/// Injects the faults of a schedule in their order, and returns when the cluster is healthy again.
///
/// `nemesis::run(steps: array, work?: function, options?: map) -> ()`
///
/// `work` is called repeatedly, without arguments and with pauses of 0.05 s, while a fault is active: for its
/// `seconds`, during an election, and while a shard moves. After a `restart` it is called once. A fault lasts until the
/// call in progress returns, so give its requests a `timeout`. An error in `work` aborts the schedule; during an
/// election, its message also says that the election's outcome is unknown.
/// The whole schedule is checked first. Each step is logged as it begins, and waits for a healthy cluster unless the
/// one before it overlaps. A fault is healed even if the call fails; after a deadline or an interrupt, that has to
/// succeed within the cleanup time limit. Healing a network fault also heals those that the script has injected
/// itself. If the test or the script fails, even after this call, the schedule is printed.
/// Option `timeout: seconds`: without it, each wait may take 120 s.
/// Option `cluster: Cluster`: the current one by default, whichever the steps were drawn for.
/// Errors: those of `schedule` and `cluster.unknown_server`, before anything is changed; those of `server.restart`,
/// `job.wait_until_finished` and `cluster::wait_until_healthy`.
///
/// ```rhai
/// nemesis::run([#{ fault: "kill", server: "dbserver1", seconds: 0.5 }]);
/// assert::equal(cluster::find("dbserver1").health(), "GOOD");
/// ```
fn run(steps, work, options) {
    let options = errors::check_options(options, #{ timeout: "seconds", cluster: "Cluster" });
    require(type_of(work) in ["Fn", "()"], `the work must be a function, not ${term::compact(work)}`);
    let limit = #{ timeout: options.timeout };

    let inject_all = || {
        let cluster = operation::cluster_in(options);
        let groups = checked_groups(cluster, steps);

        let lines = groups.flat().map(|step| `    ${source_of(step)},` + "\n").join("");
        // Without a placeholder, the pasted call would inject the faults into the current cluster.
        let rest = if options.cluster == () { "" } else { ", (), #{ cluster: CLUSTER }" };
        errors::add_note("to repeat these faults, or some of them:\nnemesis::run([\n" + lines + `]${rest});`);

        cluster.wait_until_healthy(limit);
        for group in groups {
            run_group(cluster, group, steps.len(), work, limit);
            cluster.wait_until_healthy(limit);
        }
    };

    if options.timeout == () {
        inject_all.call();
    } else {
        operation::with_timeout("the schedule of faults", limit.timeout, inject_all);
    }
    ()
}
fn run(steps, work) { if type_of(work) == "map" { run(steps, (), work) } else { run(steps, work, #{}) } }
fn run(steps) { run(steps, (), #{}) }

/// Returns a number below `limit` that depends only on `key`. The workload can therefore use `random` freely.
private fn draw(key, limit) { parse_int(crypto::sha256(key).sub_string(0, 12), 16) % limit }

private fn pick(key, choices) { choices[draw(key, choices.len())] }

/// Draws the parameters of one fault. `key` identifies the step, and `names` are the servers to choose from.
private fn draw_step(cluster, key, fault, names, max_seconds) {
    let server = pick(`${key}/server`, names);
    let step = #{ fault: fault, server: server, seconds: 1 + draw(`${key}/seconds`, max_seconds) };

    switch fault {
        "election" => #{ fault: fault },
        "restart" => #{ fault: fault, server: server },
        // These positions wrap around when the step runs. 12 is divisible by each number of choices up to 4.
        "move_shard" => #{
            fault: fault,
            shard: draw(`${key}/shard`, 1000),
            from: draw(`${key}/from`, 12),
            to: draw(`${key}/to`, 12),
        },
        "cut" => {
            let others = cluster.servers().map(|other| other.name).filter(|name| name != server);
            step + #{ to: pick(`${key}/to`, others) }
        }
        "delay" => step + #{ latency: pick(`${key}/latency`, [0.01, 0.05, 0.2, 0.4, 0.7]) },
        "lose_responses" => step + #{ probability: pick(`${key}/probability`, [0.05, 0.2, 0.4, 0.6]) },
        _ => step,
    }
}

/// Returns whether a step can join the `active` ones: it must not need the agency, nor affect one of their servers.
private fn can_overlap(active, step) {
    let needs_agency = global::FAULTS[step.fault].needs_agency ?? false;
    !active.is_empty() && !needs_agency && active.all(|other| other?.server != step.server)
}

/// Returns those of `DEFAULT_FAULTS` that concern the roles, without the ones that this cluster does not allow.
private fn default_faults(cluster, roles) {
    let faults = [];
    for fault in global::DEFAULT_FAULTS {
        if (fault == "election" && "agent" !in roles) || (fault == "move_shard" && "dbserver" !in roles) {
            continue;
        }

        try {
            check_fault(cluster, fault);
            faults.push(fault);
        } catch (error) {
            // Without any control over the servers, a test would pass although none of them has failed.
            let harness_lacks_action = error.kind == "cluster.not_ours" && cluster.capabilities().control;
            if !harness_lacks_action && error.kind != "cluster.not_enough_servers" {
                throw;
            }
            log::warn(`nemesis: '${fault}' is left out: ${error.message}`);
        }
    }
    faults
}

private fn require(condition, message) {
    if !condition {
        throw errors::of_kind("argument.invalid", message);
    }
}

/// Throws unless this kind of fault exists and is possible on the cluster.
private fn check_fault(cluster, fault) {
    let known = global::FAULTS.keys();
    require(fault in known, `unknown fault ${term::compact(fault)}, expected one of ${known.join(", ")}`);

    let capability = if fault == "partition" { "partitions" } else { "faults" };
    if (fault in global::NETWORK_FAULTS || fault == "power_off") && !cluster.capabilities()[capability] {
        throw errors::of_kind("cluster.unsupported", `the fault '${fault}' needs a simulated or embedded cluster`);
    }
    operation::controlled_cluster_in(#{ cluster: cluster }, global::FAULTS[fault].actions);

    let missing = switch fault {
        "election" if cluster.servers("agent").len() < 3 => "three agents",
        "move_shard" if cluster.servers("dbserver").len() < 2 => "two DB-servers",
        "cut" | "partition" if cluster.servers().len() < 2 => "two servers",
        _ => return,
    };
    throw errors::of_kind("cluster.not_enough_servers", `the fault '${fault}' needs at least ${missing}`);
}

/// Checks a schedule, numbers its steps, and splits it into groups of steps that overlap.
private fn checked_groups(cluster, schedule) {
    require(type_of(schedule) == "array", "a schedule is an array of steps, such as nemesis::schedule() returns");

    let groups = [[]];
    for (given, index) in schedule {
        try {
            let step = checked_step(cluster, given);
            let is_down = groups[-1].some(|other| takes_down(other) && other.server == step?.server);
            require(!is_down || !takes_down(step), `it overlaps another step that takes ${step?.server} down`);
            check_agents_run(cluster, step, groups[-1]);
            groups[-1].push(step + #{ number: index + 1 });
        } catch (caught) {
            let error = errors::normalize(caught);
            error.message = `step ${index + 1} of the schedule: ${error.message}`;
            throw error;
        }

        if given?.overlap != true {
            groups.push([]);
        }
    }
    groups.filter(|group| !group.is_empty())
}

/// Throws if a step needs the agency while one of the `active` steps keeps an agent down.
private fn check_agents_run(cluster, step, active) {
    if global::FAULTS[step.fault]?.needs_agency != true {
        return;
    }

    for other in active.filter(|other| takes_down(other) && other.fault != "restart") {
        let message = `'${step.fault}' needs ${other.server}; remove 'overlap' from step ${other.number}`;
        require(cluster.find(other.server).role != "agent", message);
    }
}

/// Returns the step with the names that its servers have in the cluster, which are the same in the next run.
private fn checked_step(cluster, step) {
    require(type_of(step) == "map", `a step is a map such as #{ fault: "election" }, not ${term::compact(step)}`);
    check_fault(cluster, step?.fault);
    errors::check_options(step, keys_of(step));
    require(is_amount(step.seconds ?? 0), "'seconds' must be a non-negative number");
    require(type_of(step.overlap ?? false) == "bool", "'overlap' must be true or false");

    for field in global::FAULTS[step.fault].fields {
        let value = step?[field];
        if step.fault == "move_shard" {
            require(value == () || (type_of(value) == "i64" && value >= 0), `'${field}' must be an integer >= 0`);
        } else if field == "latency" {
            require(is_amount(value), "'latency' must be a number of seconds");
        } else if field == "probability" {
            require(is_amount(value) && value <= 1, "'probability' must be a number from 0 to 1");
        } else {
            require(value != (), `the fault '${step.fault}' needs the name of a server in '${field}'`);
            // A copy of a cluster has the same ids.
            require(type_of(value) != "Server" || value.cluster == cluster, `${value} belongs to another cluster`);
            step[field] = cluster.find(value).name;
        }
    }
    require(step.fault != "cut" || step.to != step.server, "'to' must be another server");
    step
}

private fn is_amount(value) { type_of(value) in ["i64", "f64"] && value >= 0 && value.to_float().is_finite() }

private fn takes_down(step) { step.server != () && step.fault !in global::NETWORK_FAULTS }

private fn keys_of(step) { ["fault"] + global::FAULTS[step.fault].fields + ["seconds", "overlap"] }

/// Writes a step as Rhai source.
private fn source_of(step) {
    let keys = keys_of(step).filter(|key| step[key] != ());
    "#{ " + keys.map(|key| `${key}: ${term::compact(step[key])}`).join(", ") + " }"
}

/// Injects the faults of overlapping steps one after the other, and heals them together, even after an error.
///
/// `total` is the number of steps in the schedule, for the log. `limit` is a map with the `timeout` of each wait.
private fn run_group(cluster, group, total, work, limit) {
    let inject_all = || for (step, index) in group {
        log::info(`nemesis: step ${step.number} of ${total}: ${source_of(step)}`);
        inject(cluster, step, group.extract(0, index + 1), work, limit);
        let end = time::monotonic() + (step.seconds ?? 0);
        operation::work_until(work, || time::monotonic() >= end);
        time::sleep(if work == () { step.seconds ?? 0 } else { 0 });
    };

    // The servers are listed now, because that may take a request to the agency, which may be down later.
    let names = group.filter(|step| takes_down(step)).map(|step| step.server);
    let victims = cluster.servers().filter(|server| server.name in names);
    errors::finally(inject_all, || heal_group(cluster, group, victims));
}

/// Ends the faults of a group of steps. `victims` are the servers that these take down.
private fn heal_group(cluster, group, victims) {
    if group.some(|step| step.fault in global::NETWORK_FAULTS) {
        cluster.heal();
    }

    // A restart may use up the cleanup time limit, so the suspended servers come first.
    let suspended = group.filter(|step| step.fault == "suspend").map(|step| step.server);
    revive(victims.filter(|server| server.name in suspended) + victims.filter(|server| server.name !in suspended));
}

/// Brings all servers back, even if one of them fails. Agents must come first, since the others need them to start.
private fn revive(servers) {
    let server = servers.pop();
    if server == () {
        return;
    }

    // A server that has crashed stays down, so that the crash is noticed.
    let bring_back = || {
        let state = server.state();
        if state != "crashed" { operation::bring_back(server, state); }
    };
    // The recursion handles the earlier servers first, and `finally` gets to this one even if they fail.
    errors::finally(|| revive(servers), bring_back, #{
        left_behind: `${server} may still be down; servers::revive_all() brings it back`,
    });
}

/// Begins the fault of a step, which is the last of the `active` ones.
private fn inject(cluster, step, active, work, limit) {
    let server = if step.server != () { cluster.find(step.server) };
    switch step.fault {
        "kill" => server.kill(),
        "stop" => server.stop(),
        "suspend" => server.suspend(),
        "restart" => server.restart(),
        "power_off" => server.power_off(),
        "election" => agents::elect_new_leader(limit + #{ cluster: cluster, meanwhile: work }),
        "move_shard" => move_shard(cluster, step, work, limit),
        "cut" => cluster.cut(server, step.to),
        "delay" => cluster.delay(server, step.latency),
        "lose_responses" => cluster.lose_responses(server, step.probability.to_float()),
        "partition" => {
            // The servers of partitions that overlap are on the same side.
            let names = active.filter(|other| other.fault == "partition").map(|other| other.server);
            cluster.partition([cluster.servers().filter(|other| other.name in names)]);
        }
    }
}

/// Resolves the positions in a step to a shard and two servers, and starts the move; only logs if none is possible.
///
/// Unless the step overlaps the next one, this calls `work` until the job has ended.
private fn move_shard(cluster, step, work, limit) {
    let shards = wait::retry(|| model::read(cluster, ["Plan", "Target/Pending"]).shards(), limit);
    let own = shards.filter(|shard| !shard.collection.starts_with("_"));
    let chosen = at(if own.is_empty() { shards } else { own }, step?.shard);

    // A shard that is distributed like another moves only with that one.
    let planned = shards.find(|shard| shard.name == chosen?.prototype);
    if planned == () {
        return log::info("nemesis: nothing is moved: there is no shard");
    }

    let eligible = wait::retry(|| store::eligible_servers(cluster), limit);
    let servers = cluster.servers("dbserver").filter(|server| server.id in eligible);
    let free = servers.filter(|server| server.id !in planned.planned);

    // If every server has a replica, only the leadership can move.
    let from = if free.is_empty() { planned.leader } else { at(planned.planned, step?.from) };
    let to = at(if from == planned.leader { servers.filter(|server| server.id != from) } else { free }, step?.to);
    if to == () {
        return log::info(`nemesis: nothing is moved: no other DB-server accepts shard ${planned.name}`);
    }

    log::info(`nemesis: moving shard ${planned.name} of ${planned.collection} from ${cluster.find(from)} to ${to}`);
    let job = jobs::move_shard(cluster.shard(planned.name), limit + #{ from: from, to: to });
    if step?.overlap != true {
        let has_ended = || wait::retry(|| job.read(), limit).state in ["Finished", "Failed"];
        operation::with_timeout(`${job} to finish`, limit.timeout, || operation::work_until(work, has_ended));
        job.wait_until_finished(limit);
    }
}

/// Returns the element at a position, which defaults to 0 and wraps around; `()` if there are no choices.
private fn at(choices, position) { if !choices.is_empty() { choices[(position ?? 0) % choices.len()] } }
