//! A model of some paths does not take the others for missing.

fn cluster() { #{ agents: 1, dbservers: 2, coordinators: 1 } }

fn test_a_row_has_the_right_value_or_lacks_the_key() {
    let shard = db::create("orders", #{ replicationFactor: 2 }).shards()[0];
    let path = `Plan/Collections/_system/${shard.collection_id}`;
    let whole = model::read(shard.cluster).shards().find(|row| row.name == shard.name);

    let completed = whole.filter(|key, value| key !in ["successors", "locked"]);
    assert::equal(model::read(shard.cluster, [path]).shards(), [completed]);

    let bare = model::read(agency::current(), [path, "Plan/Databases", "Target/Pending"]).shards()[0];
    assert::equal(bare.planned, whole.planned);
    assert("in_sync" !in bare);
    assert::equal(bare.job, ());
    assert::throws(|| model::read(shard.cluster, [`${path}/name`]).shards(), "model.not_read");
    assert("shards" !in model::read(shard.cluster, [path]).servers()[0]);
}

fn test_a_list_fails_rather_than_say_that_there_is_no_job_or_problem() {
    let error = assert::throws(|| model::read(cluster::current(), ["Plan"]).shards(), "model.not_read");
    assert::contains(error.message, "Target/Pending was not read");

    db::create_database("shop", #{ replicationVersion: "2" });
    assert::throws(|| model::read(cluster::current(), ["Plan"]).logs(), "model.not_read");
    assert::throws(|| model::read(agency::current(), ["Plan/Collections", "Target"]).shards(), "model.not_read");
    assert(model::read(cluster::current(), ["Plan", "Target/Pending"]).shards().some(|shard| shard.log != ()));
    db::drop_database("shop");
}

fn test_a_question_about_another_part_is_an_error() {
    let version = model::read(agency::current(), ["Plan/Version"]);
    assert::throws(|| version.get("Plan"), "model.not_read");
    assert::throws(|| version.is_in_maintenance(), "model.not_read");
    assert::throws(|| version.servers(), "model.not_read");
    assert::throws(|| version.shards(), "model.not_read");
    assert::throws(|| version.logs(), "model.not_read");
}

fn test_doctor_finds_nothing_in_what_was_not_read() {
    for path in ["Plan", "Current", "Plan/Collections"] {
        let findings = doctor::findings(model::read(cluster::current(), [path]));
        assert::equal(findings.map(|finding| finding.id), ["tree-incomplete"], path);
    }
}

/// Returns whether the preconditions of a model still hold after a key has been written.
fn holds_after(model, path) {
    let preconditions = model.preconditions();
    let agency = agency::current();
    let holds = || agency.preview([[#{ "Test/decision": true }, preconditions]]).applied[0];
    assert(holds.call());

    let old = agency.get(path);
    agency.set(path, "changed");
    let result = holds.call();
    if old == () { agency.remove(path) } else { agency.set(path, old) }
    result
}

fn test_the_preconditions_cover_all_values_from_which_an_answer_came() {
    db::create_database("shop", #{ replicationVersion: "2" });
    let log = logs::create(#{ replicationFactor: 2 }, #{ database: "shop" });
    let shard = db::create("required", #{ replicationFactor: 2 }).shards()[0];
    let cluster = shard.cluster;
    cluster.wait_until_healthy();
    servers::set_maintenance(true);

    let id = log.leader().id;
    let collection = `Collections/_system/${shard.collection_id}`;
    let planned_shard = `Plan/${collection}/shards/${shard.name}`;
    let planned_log = `Plan/ReplicatedLogs/shop/${log.id}`;
    let shards = |model| model.shards();
    let logs = |model| model.logs();
    let servers = |model| model.servers();
    for row in [
        [[planned_shard], shards, `Current/${collection}/${shard.name}/failoverCandidates`],
        [[planned_shard], shards, `Plan/${collection}/writeConcern`],
        [[], shards, `Plan/${collection}/writeConcern`],
        [[planned_log], logs, `Current/ReplicatedLogs/shop/${log.id}/leader/leadershipEstablished`],
        [[planned_log], logs, `Target/ReplicatedLogs/shop/${log.id}/leader`],
        [["Plan/DBServers"], servers, `Target/MapUniqueToShortID/${id}/ShortName`],
    ] {
        let model = model::read(cluster, row[0]);
        row[1].call(model);
        assert(holds_after(model, "Plan/Collections/_system/999") || row[0].is_empty(), row[2]);
        assert(holds_after(model, "Plan/Version"), row[2]);
        assert(!holds_after(model, row[2]), row[2]);
        cluster.wait_until_healthy();
    }

    servers::set_maintenance(false);
    db::drop("required");
    db::drop_database("shop");
}
