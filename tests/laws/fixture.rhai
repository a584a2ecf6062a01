//! Prepares and observes the subjects of the operations. A `subject` is the name of a `Subject` of `operation.rs`.

/// Brings a subject into its initial state, whatever earlier calls have done to it.
fn reset(subject) {
    let cluster = cluster::current();
    let agency = cluster.agency();
    end_faults();

    if subject == "Keys" {
        agency.set("Test", #{ own: #{ count: 0, list: [1, 2, 3], holders: #{} }, bystander: 1 });
        return;
    }

    reset_servers(cluster, subject);
    switch subject {
        "Servers" => cluster.find("dbserver2").clear_fail_at(),
        "Log" => reset_log(),
        _ => reset_shards(cluster),
    }
    if subject == "Job" {
        let classic = cluster.shards("classic", "_system")[0];
        servers::set_maintenance(true);
        let job = jobs::move_shard(classic, #{ to: classic.followers()[0] });
        agency.set("Fixture/job", job.id);
    }
    agency.set("Fixture/start", agency.set("Fixture/start", 0));
}

/// Ends all faults, without waiting for the cluster to recover.
fn end_faults() {
    cluster::current().heal();
    for server in cluster::current().servers() {
        switch server.state() {
            "suspended" => server.resume(),
            "stopped" => server.restart(),
        }
    }
}

private fn reset_servers(cluster, subject) {
    let agency = cluster.agency();
    let changes = #{ "Target/CleanedServers": [], "Target/ToDo": #{}, "Supervision/Maintenance": #{ op: "delete" } };
    for (server, index) in cluster.servers("dbserver") {
        let is_added = subject == "Servers" && index >= 2;
        if is_added {
            server.stop();
        }
        changes[`Plan/DBServers/${server.id}`] = if is_added { #{ op: "delete" } } else { "none" };
    }
    state::update(changes, #{ bump: ["Plan/Version"] });

    let is_back = |server| server.health() == "GOOD" && !agency.exists(`Target/FailedServers/${server.id}`);
    wait::poll(|| cluster.servers("dbserver").all(is_back) && agency.get("Target/Pending").is_empty());
}

private fn create_database() {
    if !agency::current().exists("Plan/Databases/shop") {
        db::use_database("_system");
        db::create_database("shop", #{ replicationVersion: "2" });
    }
    db::use_database("shop");
}

private fn reset_log() {
    create_database();
    for target in targets() {
        logs::get(target.id).drop();
    }

    let participants = ["dbserver1", "dbserver2", "dbserver3"];
    let log = logs::create(#{}, #{ servers: participants, leader: "dbserver1", wait: false });
    log.wait_until(|state| {
        let reports = state.current?.localStatus ?? #{};
        reports.values().filter(|status| status.state == "ServiceOperational").len() == 3
    });
}

private fn reset_shards(cluster) {
    create_database();
    if cluster.agency().exists("Fixture/is_overwritten") {
        db::drop("orders");
        cluster.agency().remove("Fixture/is_overwritten");
    }
    try { cluster.shards("orders", "shop"); } catch {
        db::create("orders", #{ numberOfShards: 2, replicationFactor: 3, writeConcern: 2 });
    }
    try { cluster.shards("classic", "_system"); } catch {
        db::create("classic", #{ numberOfShards: 2, replicationFactor: 2, writeConcern: 2 }, #{ database: "_system" });
    }
}

/// Returns the variables of the table's code. `spare` has no replica of the subject, and `classic` has no log.
fn handles(subject) {
    let cluster = cluster::current();
    let agency = cluster.agency();
    let handles = #{ cluster: cluster, agency: agency };
    // After this write the client knows the leader and its term, so that each call begins with the same requests.
    agency.set("Fixture/client", true);

    if subject == "Keys" {
        let leader = cluster.leader();
        let follower = cluster.servers("agent").find(|agent| agent != leader);
        return handles + #{ leader: leader, follower: follower };
    }

    let dbservers = cluster.servers("dbserver");
    handles.server = dbservers[1];
    if subject == "Servers" {
        return handles + #{ coordinator: cluster.find("coordinator1"), newest: dbservers[-1] };
    }

    if arango::database() != "shop" {
        db::use_database("shop");
    }
    if subject == "Log" {
        return handles + #{ log: logs::get(targets()[0].id), spare: dbservers[3] };
    }

    let shard = cluster.shards("orders", "shop")[0];
    let used = logs::of_shard(shard).participants();
    handles += #{ shard: shard, spare: dbservers.find(|each| each !in used) };

    let classic = cluster.shards("classic", "_system");
    handles += #{ classic: classic[0], classic_spare: outsider(classic[0]) };
    handles += #{ sibling: classic[1], sibling_spare: outsider(classic[1]) };
    if subject == "Job" {
        handles.job = jobs::get(agency.get("Fixture/job"));
    }
    handles
}

/// Describes what clients have made of a subject, without the ids and times that differ from call to call.
fn summary(subject) {
    let agency = agency::current();
    if subject == "Keys" {
        let text = json::stringify(agency.get("Test"));
        return [agency.get("/arango").keys(), regex::replace(text, `"holder":\d+`, "holder")];
    }

    let summary = #{
        is_in_maintenance: agency.exists("Supervision/Maintenance"),
        servers: agency.get("Plan/DBServers").len(),
        cleaned: agency.get("Target/CleanedServers").len(),
    };
    if subject == "Log" {
        check_logs();
        summary.logs = targets().map(|target| [target.participants, target?.leader]);
    }
    if subject in ["Log", "Job"] {
        summary.jobs = queued_jobs().map(|job| `${job.type} ${job?.operations} ${job?.isLeader} ${job?.undoMoves}`);
        summary.jobs.sort();
    }
    summary
}

/// Replaces each server in the result of an operation by its name.
fn comparable(result) {
    switch type_of(result) {
        "array" => result.map(|element| comparable(element)),
        "Server" => result.name,
        _ => result,
    }
}

/// Fails for a log that no order of calls may leave behind: one on a server that is gone, or one without a quorum.
private fn check_logs() {
    let agency = agency::current();
    for target in targets() {
        let ids = target.participants.keys();
        for step in queued_jobs().filter(|job| job?.logId == target.id).map(|job| job.operations).flat() {
            ids.retain(|id| id != step.participant);
            if step.operation != "remove-participant" {
                ids.push(step.participant);
            }
        }

        let planned = agency.get("Plan/DBServers");
        let cleaned = agency.get("Target/CleanedServers");
        assert(ids.all(|id| id in planned && id !in cleaned), "a log is on a server that is gone");
        assert(ids.len() >= target.config.writeConcern, "a log has too few participants");
    }
}

/// Lists the Targets of the logs that do not belong to a shard.
fn targets() {
    let all = agency::current().get("Target/ReplicatedLogs/shop") ?? #{};
    all.values().filter(|target| target.properties?.implementation?.type == "black-hole")
}

fn queued_jobs() { agency::current().get("Target/ToDo").values() }

fn coins_in(log) { log.leader().request("GET", `/_db/shop/_api/log/${log.id}/tail`).body.split("coin").len() - 1 }

/// Counts the terms without a leader that have been planned since the reset.
fn elections_in(log) {
    let agency = agency::current();
    let path = `/arango/Plan/ReplicatedLogs/shop/${log.id}`;
    let writes = agency.poll(agency.get("Fixture/start")).log.map(|entry| entry.operations.get(path));
    writes.filter(|write| write?.op == "set" && write["new"].currentTerm.leader == ()).len()
}

/// Keeps the Plan of a log for `write_plan_back` and `has_former_term`.
fn keep_plan(log) {
    agency::current().set("Fixture/former", #{ path: `Plan/ReplicatedLogs/shop/${log.id}`, plan: log.read().plan });
}

/// Does what a supervision does that acts on an old snapshot.
fn write_plan_back() {
    let former = agency::current().get("Fixture/former");
    state::update([[former.path, former.plan], ["Fixture/is_overwritten", true]].to_map(), #{ bump: ["Plan/Version"] });
}

fn has_former_term() {
    let former = agency::current().get("Fixture/former");
    agency::current().get(`${former.path}/currentTerm/term`) == former.plan.currentTerm.term
}

fn increments(count) {
    let batch = [];
    batch.pad(count, [#{ "Test/own/count": #{ op: "increment" } }]);
    batch
}

/// Adds a large collection, group and log to each database, and large jobs that have ended. The servers ignore them.
fn add_ballast(databases, bytes) {
    let entry = #{ name: "ballast", shards: #{}, remark: "x".repeat(bytes) };
    state::update(ballast_paths(databases).map(|path| [path, entry]).to_map());
}

/// Fails if a server has removed some of the ballast, which a call would then not have met.
fn remove_ballast(databases) {
    let paths = ballast_paths(databases);
    let preconditions = paths.map(|path| [path, #{ oldEmpty: false }]).to_map();
    state::update(paths.map(|path| [path, #{ op: "delete" }]).to_map(), #{ preconditions: preconditions });
}

private fn ballast_paths(databases) {
    let lists = ["Target/Finished", "Target/Failed"];
    for database in databases.filter(|name| agency::current().exists(`Plan/Databases/${name}`)) {
        lists += ["Collections", "CollectionGroups", "ReplicatedLogs"].map(|kind| `Plan/${kind}/${database}`);
        lists += ["Collections", "ReplicatedLogs"].map(|kind| `Current/${kind}/${database}`);
        lists.push(`Target/ReplicatedLogs/${database}`);
    }
    lists.map(|list| `${list}/999999999`)
}

/// Writes what other clients and their servers write when they do these `kinds` of work. The servers ignore it.
///
/// Real work would take as long as the call beside it, and hide that this is slow.
fn work(kinds) {
    let mark = `${time::now()}`;
    let changes = #{ "Test/bystander": mark };
    if "collections" in kinds {
        for path in ballast_paths(["_system", "shop"]).filter(|path| "Target/" !in path) {
            changes[path] = #{ name: "ballast", shards: #{}, remark: mark };
        }
        for section in ["Target", "Plan", "Current"] {
            changes[`${section}/Version`] = #{ op: "increment" };
        }
    }
    if "jobs" in kinds {
        for path in job_paths() {
            changes[path] = #{ type: "moveShard", jobId: "999999998", shard: "s999999998", remark: mark };
        }
        changes["Supervision/Shards/s999999998"] = mark;
    }
    if "ids" in kinds {
        changes["Sync/LatestID"] = #{ op: "increment" };
    }
    if "elements" in kinds {
        changes["Test/own/list"] = #{ op: "push", "new": 9 };
    }
    state::update(changes);
}

/// Removes the traces of `work`.
fn end_work() {
    let paths = ballast_paths(["_system", "shop"]) + job_paths() + ["Supervision/Shards/s999999998"];
    state::update(paths.map(|path| [path, #{ op: "delete" }]).to_map());
}

private fn job_paths() { ["ToDo", "Pending", "Finished", "Failed"].map(|state| `Target/${state}/999999998`) }

fn drop_database() {
    db::use_database("_system");
    db::drop_database("shop");
}

/// Takes a server out of the Plan, as its removal does. Unlike that, this needs no failure and can be reset.
fn remove_unused(server) {
    if !is_used(server) {
        agency::current().remove(`Plan/DBServers/${server.id}`);
    }
}

/// Writes what the end of a clean-out writes.
fn clean_out_unused(server) {
    if !is_used(server) {
        agency::current().push("Target/CleanedServers", server.id);
    }
}

private fn is_used(server) {
    let prepared = agency::current().get("Fixture/job");
    server.id in json::stringify([targets(), queued_jobs().filter(|job| job.jobId != prepared)])
}

/// Sends a request that succeeds only if a server runs, and is in touch with the others.
fn use_server(server) {
    let agency = agency::current();
    switch server.role {
        "agent" => {
            let client = agency::connect(#{ endpoints: server.url });
            let index = client.set("Fixture/probe", true);
            wait::poll(|| client.config(server).commitIndex >= index);
        }
        "coordinator" => assert::equal(server.request("GET", "/_admin/cluster/health").code, 200),
        "dbserver" => {
            let heartbeat = || agency.transient([[`Sync/ServerStates/${server.id}`]]);
            let last = heartbeat.call();
            assert::equal(server.request("GET", "/_api/version").code, 200);
            wait::poll(|| heartbeat.call() != last);
        }
    }
}

/// Writes a document to this very shard.
fn use_shard(shard) {
    let collection = db::collection(shard.collection, #{ database: shard.database });
    loop {
        let key = random::alphanumeric(12);
        if collection.shard(key) == shard {
            return collection.insert(#{ _key: key });
        }
    }
}

/// Returns a DB-server that has no replica of a shard.
private fn outsider(shard) {
    let used = shard.followers() + [shard.leader()];
    shard.cluster.servers("dbserver").find(|server| server !in used)
}
