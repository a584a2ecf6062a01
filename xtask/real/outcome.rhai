//! Describes jobs, Plan and Current after an incident, and compares that with what was recorded from ArangoDB.
//!
//! An outcome is a list of lines without ids or times. A server is named by the role that it had for the shard before
//! the incident: `leader`, `follower` or `spare`. The server that the incident hits is `X`.

import "shop" as shop;

// Seconds without a change after which the cluster counts as settled.
const QUIET_PERIOD = 12;

/// Selects a shard of a collection for which `server` has the `role` of `leader` or `follower`.
fn watch(name, server, role) {
    let collection = agency::current().get("Plan/Collections/shop").values().find(|entry| entry.name == name);
    for shard in collection.shards.keys() {
        let roles = #{};
        for (id, index) in collection.shards[shard] { roles[id] = if index == 0 { "leader" } else { "follower" }; }
        if roles.get(server.id) != role { continue; }

        roles[server.id] = "X";
        return #{ title: `${role} of ${name}`, collection: collection.id, id: shard, roles: roles };
    }
    throw `${server.name} is the ${role} of no shard of ${name}`;
}

/// Begins the outcome of an incident that is going to hit `server`. `shards` are results of `watch`.
fn begin(server, shards) { #{ server: server.id, shards: shards, earlier_jobs: jobs().map(|job| job.id) } }

/// Waits until nothing changes any more, and returns the lines for this stage of the incident.
fn settled(incident, stage) {
    let deadline = time::now() + shop::TIMEOUT;
    let lines = describe(incident);
    loop {
        time::sleep(global::QUIET_PERIOD);
        let later = describe(incident);
        if later == lines { return lines.map(|line| `${stage}: ${line}`); }
        assert(time::now() < deadline, `the cluster does not settle: ${later}`);
        lines = later;
    }
}

/// Records an outcome as `name`, and fails if it differs from the committed one.
fn compare(name, lines) {
    let file = `${name}.outcome.txt`;
    let folder = env::get("AGENCYSH_TEST_DUMPS");
    if folder != () { fs::write(fs::join(folder, file), lines.join("\n") + "\n"); }

    let recorded = read_recording(file);
    let missing = recorded.filter(|line| line !in lines).map(|line| `- ${line}`);
    let added = lines.filter(|line| line !in recorded).map(|line| `+ ${line}`);
    let differences = missing + added;
    assert(differences.is_empty(), `the outcome (+) differs from ${file} (-):${"\n"}${differences.join("\n")}`);
}

private fn read_recording(file) {
    let folder = fs::join(env::script_dir(), "../../tests/recordings/dumps");
    fs::read(fs::join(folder, file)).split("\n").filter(|line| line != "")
}

private fn jobs() {
    let target = agency::current().get("Target");
    let jobs = [];
    for state in ["ToDo", "Pending", "Finished", "Failed"] {
        for id in target[state].keys() { jobs.push(#{ id: id, state: state, entry: target[state][id] }); }
    }
    jobs
}

private fn describe(incident) {
    let jobs = jobs().filter(|job| job.id !in incident.earlier_jobs);
    let roles = #{};
    roles[incident.server] = "X";

    let is_locked = agency::current().get(`Supervision/DBServers/${incident.server}`) != ();
    let lines = [if is_locked { "X is locked" } else { "X is not locked" }];
    lines += describe_jobs(jobs.filter(|job| job.entry?.server == incident.server), roles);
    for shard in incident.shards {
        let facts = describe_shard(shard) + describe_jobs(jobs.filter(|job| job.entry?.shard == shard.id), shard.roles);
        lines += facts.map(|fact| `${shard.title}: ${fact}`);
    }
    lines
}

private fn describe_shard(shard) {
    let plan = agency::current().get(`Plan/Collections/shop/${shard.collection}/shards/${shard.id}`);
    let current = agency::current().get(`Current/Collections/shop/${shard.collection}/${shard.id}`);
    let lines = [
        `Plan ${describe_servers(plan, shard.roles)}`,
        `Current ${describe_servers(current.servers, shard.roles)}`,
        `failoverCandidates ${describe_servers(current.failoverCandidates, shard.roles)}`,
    ];

    let undo = agency::current().get(`Target/ReturnLeadership/${shard.id}`);
    if undo != () { lines.push(`ReturnLeadership ${describe_members(undo, shard.roles)}`); }
    lines
}

/// The leader, and then the followers, whose order is a matter of chance.
private fn describe_servers(ids, roles) {
    let names = ids.map(|id| roles[id] ?? "spare");
    (names.extract(0, 1) + names.extract(1).order()).join(" ")
}

/// How often the supervision repeats a job depends on time, so equal jobs make one line.
private fn describe_jobs(jobs, roles) {
    let lines = jobs.map(|job| `${job.entry.type} ${job.state} ${describe_members(job.entry, roles)}`).order();
    lines.dedup();
    lines
}

/// The names of all members, with the values that are the same in each run.
private fn describe_members(entry, roles) {
    let members = [];
    for name in entry.keys().order() {
        let value = entry[name];
        members.push(if name in ["server", "fromServer", "toServer"] {
            `${name}=${roles[value] ?? "spare"}`
        } else if type_of(value) == "map" {
            `${name}=${describe_members(value, roles)}`
        } else if type_of(value) == "bool" {
            `${name}=${value}`
        } else {
            name
        });
    }
    `{${members.join(" ")}}`
}
