//! Asks the cluster about the handles that the REPL shows. `mod.rs` lays out the answers.
//!
//! A `kind` is the type of a handle, such as `Server`. A language with objects of its own has a module with the same
//! functions `cursor` and `states`, which builds on this one.

import "<stdlib>/agency/support/store" as store;

// Showing a value must not hang on a server that is down, nor take long for a list of thousands.
const ROW_SECONDS = 2;
const TOTAL_SECONDS = 4;

const EDGE_TYPE = 3;

/// Returns the rows that a cursor has already fetched, without moving it; `()` for a handle of another kind.
///
/// `display::cursor(kind: string, handle: any) -> map | ()`
///
/// The map has `rows`, `has_more`, `warnings`, and `reader`: the method that returns all remaining rows.
fn cursor(kind, handle) {
    if kind != "Cursor" {
        return;
    }

    // This fetches the next batch if the script has read all of the last one.
    handle.has_next();
    let state = handle._state.get();
    fetched_rows(state.batch, state.position, "rest")
}

/// Returns the result of `cursor` for a response of the server, of which the script has read `position` rows.
///
/// `display::fetched_rows(batch: map, position: integer, reader: string) -> map`
fn fetched_rows(batch, position, reader) {
    #{
        rows: batch.result.extract(position),
        has_more: batch?.hasMore == true,
        warnings: (batch?.extra?.warnings ?? []).map(|warning| warning.message),
        reader: reader,
    }
}

/// Returns the present state of handles of one kind; `()` if the kind has none.
///
/// `display::states(kind: string, handles: array) -> map | ()`
///
/// The map has `rows` and two lists of row keys: `names` identify a handle, and `columns` describe its state.
fn states(kind, handles) {
    switch kind {
        "Server" => servers(handles),
        "Shard" => shards(handles),
        "Log" => logs(handles),
        "Job" => jobs(handles),
        "Collection" => collections(handles, |collection| collection.name),
    }
}

private fn servers(handles) {
    let identify = |server| #{ name: server.name, endpoint: server.endpoint, state: server.state() };
    let read = |server| #{ short_name: server.short_name, health: server.health() };
    table(handles, ["name"], ["state", "health", "short_name", "endpoint"], identify, read)
}

private fn shards(handles) {
    let identify = |shard| #{ shard: shard.name, collection: `${shard.database}/${shard.collection}` };
    table(handles, ["shard", "collection"], ["state", "leader", "followers"], identify, |shard| shard_state(shard))
}

private fn logs(handles) {
    let identify = |log| #{ log: `${log.database}/${log.id}` };
    table(handles, ["log"], ["state", "term", "leader", "followers"], identify, |log| log_state(log))
}

private fn jobs(handles) {
    let columns = ["state", "type", "server", "shard", "reason"];
    table(handles, ["job"], columns, |job| #{ job: job.id }, |job| job_state(job))
}

/// Returns the result of `states` for collections, whose names are found by `name_of`.
///
/// `display::collections(handles: array, name_of: function) -> map`
fn collections(handles, name_of) {
    let identify = |collection| #{
        name: name_of.call(collection),
        type: if collection._type == global::EDGE_TYPE { "edge" } else { "document" },
    };
    let columns = ["type", "shards", "replicas", "documents"];
    table(handles, ["name"], columns, identify, |collection| collection_state(collection, name_of.call(collection)))
}

/// Builds a row for each handle. `identify` fills in what needs no request, and `read` asks the cluster if time allows.
private fn table(handles, names, columns, identify, read) {
    let end = time::monotonic() + global::TOTAL_SECONDS;
    let rows = [];
    for handle in handles {
        let row = identify.call(handle);
        let start = time::monotonic();
        let seconds = min(end - start, global::ROW_SECONDS);
        try {
            row += if seconds > 0 { time::with_deadline(seconds, read.curry(handle)) } else { #{ note: "not asked" } };
        } catch (error) {
            // Timeouts are rounded, so a request may give up a moment before the deadline.
            row.note = if time::monotonic() - start >= seconds - 0.01 { "no response" } else { error.message };
        }
        rows.push(row);
    }
    #{ names: names, columns: columns + ["note"], rows: rows }
}

/// Returns `state`, `leader` and `followers` of a shard. With replication version 2, they are those of its log.
private fn shard_state(shard) {
    let planned = store::planned_shard(shard);
    if planned == () {
        return #{ state: "dropped" };
    }
    if planned.log != () {
        return log_state(store::log_handle(shard.cluster, shard.database, parse_int(planned.log)));
    }

    let problems = [];
    for id in planned.planned {
        let server = shard.cluster.find(id);
        let health = server.health();
        if server.state() != "running" {
            problems.push(`${server} is ${server.state()}`);
        } else if health != "GOOD" {
            problems.push(`${server} is ${health}`);
        } else if id !in planned.in_sync {
            problems.push(`${server} is not in sync`);
        }
    }
    if planned.job != () {
        problems.push(`job ${planned.job} is running`);
    }

    let state = if problems.is_empty() { "in sync" } else { problems.join(", ") };
    #{ state: state } + replicas(shard, planned.leader, planned.planned)
}

private fn log_state(log) {
    let status = store::status_of(log);
    if status == () {
        return #{ state: "dropped" };
    }
    #{ state: status.problem ?? "ready", term: status.term } + replicas(log, status.leader, status.participants ?? [])
}

/// Returns the names of the leader and of the other servers of a shard or log.
private fn replicas(owner, leader, servers) {
    let followers = servers.filter(|id| id != leader).map(|id| store::server_name(owner, id));
    #{ leader: if leader != () { store::server_name(owner, leader) }, followers: followers.join(" ") }
}

private fn job_state(job) {
    let record = job.read();
    let server = record.server ?? record?.fromServer;
    record + #{ server: if server != () { store::server_name(job, server) } }
}

private fn collection_state(collection, name) {
    let properties = collection.properties();
    // The emulator keeps its users elsewhere, and would report this count as an unsupported request.
    let documents = if name != "_users" { collection.count() };
    #{ shards: properties?.numberOfShards, replicas: properties?.replicationFactor, documents: documents }
}
