//! Rows about agents and jobs, of a live agency or a dump.
//!
//!     import "overview" as overview;
//!     print(term::table(overview::jobs(agency::current().get("Target"))));

/// Returns a row for each agent.
///
/// `overview::agents(health: map) -> array`
///
/// `health` is the result of `agency.health()`. Rows have the same members as those of `model.servers()`;
/// `logs` and `shards` are `()`.
///
/// ```rhai
/// import "overview" as overview;
/// let rows = overview::agents(agency::current().health());
/// assert_eq(rows.map(|row| row.status), ["GOOD"]);
/// ```
fn agents(health) {
    health.agents.map(|agent| {
        let status = if !agent.reachable || agent.leader_id == () { "BAD" } else { "GOOD" };
        #{
            id: agent.id, short_name: (), role: "agent", status: status, endpoint: agent.endpoint, reboot_id: (), maintenance: (),
            registered: agent.reachable, logs: (), shards: (),
        }
    })
}

/// Returns a row for each job, in the order ToDo, Pending, Failed, Finished, and newest first in each state.
///
/// `overview::jobs(target: map) -> array`
///
/// `target` is the tree below `Target`; values of an unexpected type count as missing. `kind` is the type of the job, `subject` a short text about its shard,
/// log or server, `servers` all servers in it. Timestamps are unchanged.
///
/// ```rhai
/// import "overview" as overview;
/// let job = #{ "type": "moveShard", shard: "s1", fromServer: "PRMR-1", toServer: "PRMR-2", timeCreated: "2025-01-02T03:04:05Z" };
/// let row = overview::jobs(#{ Pending: #{ "17": job } })[0];
/// assert_eq([row.id, row.state, row.kind, row.subject], ["17", "Pending", "moveShard", "s1 from PRMR-1 to PRMR-2"]);
/// ```
fn jobs(target) {
    let rows = [];
    for state in ["ToDo", "Pending", "Failed", "Finished"] {
        let jobs = if type_of(target[state]) == "map" { target[state] } else { #{} };
        let ids = jobs.keys();
        let added = ids.map(|id| job_row(id, state, jobs[id]));
        added.sort(|a, b| if a.created == b.created { compare(a.id, b.id) } else { compare(`${b.created}`, `${a.created}`) });
        rows += added;
    }
    rows
}

private fn compare(a, b) {
    if a < b { -1 } else if a > b { 1 } else { 0 }
}

private fn job_row(id, state, job) {
    if type_of(job) != "map" {
        job = #{ reason: "not a job: it is not an object" };
    }
    let operations = if type_of(job.operations) == "array" { job.operations } else { [] };
    operations = operations.filter(|operation| type_of(operation) == "map");
    let servers = [job.server, job.fromServer, job.toServer] + operations.map(|operation| operation.participant);
    #{
        id: id, state: state, kind: job["type"], subject: subject(job, operations),
        servers: servers.filter(|server| type_of(server) == "string"),
        created: job.timeCreated, started: job.timeStarted, finished: job.timeFinished, creator: job.creator, reason: job.reason,
    }
}

private fn subject(job, operations) {
    if job.logId != () {
        let text = `log ${job.logId}`;
        for operation in operations {
            text += `, ${operation.operation} ${operation.participant}`;
        }
        return text;
    }
    if job.shard != () {
        let text = `${job.shard}`;
        if job.fromServer != () { text += ` from ${job.fromServer}`; }
        if job.toServer != () { text += ` to ${job.toServer}`; }
        return text;
    }
    job.server ?? ""
}
