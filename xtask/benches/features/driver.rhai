// Times one feature in Rhai. `xtask/src/bench/features/mod.rs` describes the arguments and the output.

fn shard(collection) { db::collection(collection).shards()[0] }

fn replicated_log() { logs::get(agency::get("Bench/log"), #{ database: "logs" }) }

fn agent_url(route) { `${agency::leader().url}/_api/${route}` }

fn count_items(collections) { collections.filter(|collection| collection.name.starts_with("item")).len() }

fn count_response(response) { json::parse(response.body)[0].arango.Bench.large.len() }

fn raise_term(log) {
    let term = log.term();
    log.bump_term();
    log.term() > term
}

fn move_leader(shard, servers) {
    let from = shard.leader();
    let to = servers.find(|server| server != from);
    jobs::move_shard(shard, #{ from: from, to: to }).wait_until_finished();
    shard.leader() == to
}

fn write_and_read(text) {
    fs::write("copy.txt", text);
    fs::read("copy.txt") == text
}

fn count_events(path) {
    doctor::events(dump::open(path)).filter(|event| event.text.starts_with("job 1 started")).len()
}

fn count_stale_locks(path) {
    doctor::findings(model::read(dump::open(path))).filter(|finding| finding.id == "lock-stale").len()
}

/// Returns the input of a feature, which is not timed, and the call that is.
fn prepare(feature) {
    switch feature {
        "get" => [(), || agency::get("Bench/small").len()],
        "get-large" => [(), || agency::get("Bench/large").len()],
        "set" => [(), || agency::set("Bench/written", ["item"])],
        "set-large" => [json::read("records.json"), || agency::set("Bench/written", this)],
        "cas" => [(), || agency::cas("Bench/small", ["item"], ["item"])],
        "transaction" => [json::read("transaction.json"), || agency::write(this)],
        "wait" => [(), || agency::wait_until("Bench/large", |list| list != ()).len()],
        "tree" => [(), || agency::tree("Bench/large").len()],
        "filter-plan" => [(), || count_items(agency::get("Plan/Collections/_system").values())],
        "server-health" => [shard("stored").leader(), || this.health() == "GOOD"],
        "shard-leader" => [shard("stored"), || this.leader().role == "dbserver"],
        "log-leader" => [replicated_log(), || this.leader().role == "dbserver"],
        "logs-of" => [(), || recovery::logs_of("orders", #{ database: "logs" }).len()],
        "create-log" => [(), || logs::create(#{ writeConcern: 2 }, #{ database: "logs" }).id > 0],
        "bump-term" => [replicated_log(), || raise_term(this)],
        "recover" => [(), || recovery::recover("orders", #{ database: "logs" }) == ()],
        "maintenance" => [(), || [true, false].all(|on| servers::set_maintenance(on) == ())],
        "move-shard" => [[shard("moved"), cluster::servers("dbserver")], || move_leader(this[0], this[1])],
        "dump" => [(), || fs::is_file(dump::agency(cluster::current(), #{ output: "dumps/" }).archive)],
        "server-request" => [agency::leader(), || this.request("GET", "/_api/version").code == 200],
        "http" => [agent_url("version"), || http::get(this).code == 200],
        "http-large" => [agent_url("agency/read"), || count_response(http::post(this, `[["/arango/Bench/large"]]`))],
        "document" => [db::collection("stored"), || this.get("one").tags.len()],
        "query" => [(), || db::query("FOR d IN stored FILTER d.rank >= 0 RETURN d").len()],
        "insert" => [[db::collection("inserted"), json::read("records.json")], || this[0].insert(this[1]).len()],

        "doctor" => [(), || count_stale_locks("tree.json")],
        "events" => [(), || count_events("state.json")],
        "diff" => [(), || dump::diff("before.json", "tree.json").len()],
        "get-from-dump" => [(), || dump::open("tree.json").tree().arango.Target.Finished.keys().len()],
        "json-parse" => [fs::read("records.json"), || json::parse(this).len()],
        "json-stringify" => [json::read("records.json"), || json::stringify(this).ends_with("}]")],
        "velocypack" => [json::read("records.json"), || vpack::decode(vpack::encode(this)).len()],
        "files" => [fs::read("text.txt"), || write_and_read(this)],
        "process" => [(), || process::run("cp", ["text.txt", "copy.txt"]).exit == 0],
        "regex" => [fs::read("text.txt"), || regex::find_all(this, "item\\d+").len()],
        "sha256" => [fs::read("text.txt"), || crypto::sha256(this).len()],
        "base64" => [fs::read("text.txt"), || crypto::base64_decode(crypto::base64_encode(this)).len() == this.len()],
        "jwt" => [#{ list: json::read("records.json") }, || jwt::decode("key", jwt::encode("key", this)).list.len()],
        "random" => [json::read("records.json").len(), || random::salt(this).len()],
        "logging" => [json::read("records.json").len(), || { for i in 0..this { log::warn("item"); } }],
        _ => throw `unknown feature '${feature}'`,
    }
}

let budget = env::args()[1].parse_float();
let prepared = prepare(env::args()[0]);
// As `this`, the input is not copied for each call.
let input = prepared[0];
let action = prepared[1];

let durations = [];
let total = 0.0;
let result = ();
while total < budget || (durations.len() < 3 && total < 10.0 * budget) {
    let started = timestamp();
    result = input.call(action);
    durations.push(started.elapsed);
    total += durations[-1];
}
print(json::stringify([durations, result]));
