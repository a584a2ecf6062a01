//! Sends the recorded requests to a new cluster, and compares or records the responses. See README.md.

import "responses" as responses;

// The headers of a response that are compared.
const HEADERS = ["etag", "location", "x-arango-error-codes", "x-arango-async-id"];

// Seconds for a request. A real server may be an unoptimized build on a busy machine.
const TIMEOUT = 90;

fn read_lines(name) {
    fs::read(fs::join(env::script_dir(), name)).split("\n").filter(|line| line != "")
}

/// Returns a line without its response and its closing brace.
fn request_part(line) { regex::replace(line, `(,"response":\{"body":.*|\}\s*)$`, "") }

/// Returns an exchange with its `line`, and its body as `text`. A map would lose the order of the body's members.
fn parse_exchange(line) {
    let exchange = json::parse(line) + #{ line: line };
    if "body" in exchange {
        exchange.text = regex::replace(request_part(line), `^.*?"body":\s*`, "");
        try { json::parse(exchange.text); } catch { throw `only the recorded response may follow 'body': ${line}`; }
    }
    exchange
}

/// Returns the exchanges of a subject, grouped by scenario.
fn read_scenarios(subject) {
    let scenarios = [];
    for line in read_lines(`${subject}.jsonl`) {
        let exchange = parse_exchange(line);
        if scenarios.is_empty() || scenarios[-1][0].scenario != exchange.scenario { scenarios.push([]); }
        scenarios[-1].push(exchange);
    }
    scenarios
}

/// Returns the lines of the list of exceptions without their reasons.
fn read_exceptions(subjects) {
    let exceptions = [];
    for line in read_lines("exceptions.tsv").extract(1) {
        let columns = line.split("\t");
        assert(columns.len() == 5 && columns[4] != "", `an exception needs five columns, with a reason: ${line}`);
        assert::contains(subjects, columns[0], "the subject of an exception");
        exceptions.push(columns.extract(0, 4).join("\t"));
    }
    exceptions
}

fn launch(subject, arangod) {
    let options = #{ agents: 3, dbservers: 3, coordinators: 2, dump_agency_on_shutdown: false };
    // Followers take a third of the emulator's time, and only these subjects ask them or ask about them.
    if arangod == () && subject !in ["agency", "cluster"] { options.agents = 1; }
    if arangod != () {
        options.arangod = arangod;
        options.arguments = #{ coordinator: ["--cluster.default-replication-factor", "1"] };
    }
    cluster::launch(options)
}

/// Returns the servers by the names that exchanges have for them.
fn name_servers(deployment) {
    let leader = deployment.leader();
    let servers = #{
        leader: leader,
        follower: deployment.servers("agent").find(|agent| agent.url != leader.url),
        coordinator: deployment.find("coordinator1"),
        coordinator2: deployment.find("coordinator2"),
    };

    let ids = deployment.servers("dbserver").map(|server| server.id);
    ids.sort();
    for (id, index) in ids { servers[`db${index + 1}`] = deployment.find(id); }
    servers
}

/// Sends a request, and returns `status`, `headers` and `body`, which is parsed if it is JSON.
fn send(server, method, path, options) {
    options += #{ timeout: global::TIMEOUT, follow_redirects: false };
    let response = http::request(method, server.url + path, options);

    let result = #{ status: response.code, headers: response.headers, body: response.body };
    try { result.body = json::parse(response.body); } catch { return result; }
    result
}

fn substitute(text, variables) {
    regex::replace(text, "\"\\$#\\{(\\w+)\\}\"|\\$\\{(\\w+)\\}", |found| {
        let name = found.groups[1] ?? found.groups[2];
        if name !in variables { throw `no earlier exchange of the scenario saves the variable '${name}'`; }
        `${variables[name]}`
    })
}

fn send_exchange(exchange, servers, variables) {
    let options = #{ headers: exchange.headers ?? #{} };
    for name in options.headers.keys() { options.headers[name] = substitute(options.headers[name], variables); }
    if "text" in exchange { options.body = substitute(exchange.text, variables); }
    send(servers[exchange.to], exchange.method, substitute(exchange.path, variables), options)
}

/// Reduces a response to the form in which it is recorded.
fn comparable(response, exchange, variables) {
    let headers = #{};
    if response.status < 300 && "pick" in exchange {
        response.body = responses::pick(response.body, substitute(exchange.pick, variables));
    } else if response.status < 300 && exchange?.setup == true {
        response.body = ();
    } else {
        for name in global::HEADERS {
            let value = response.headers?[name];
            if value != () { headers[name] = if name == "x-arango-error-codes" { json::parse(value) } else { value }; }
        }
    }
    response.headers = headers;

    responses::normalize(response, #{
        mask: exchange.mask ?? [],
        exact: exchange?.exact == true,
        sort: exchange?.sort == true,
        has_log_indexes: exchange.to == "leader",
    })
}

/// Returns the exchanges, each with the `actual` response, and with what the emulator has named as `unsupported`.
fn play_scenario(scenario, servers) {
    let variables = #{ db1: servers.db1.id, db2: servers.db2.id, db3: servers.db3.id };
    let played = [];
    for exchange in scenario {
        if "wait" in exchange { time::sleep(exchange.wait); }
        let response = send_exchange(exchange, servers, variables);

        for name in exchange.save?.keys() ?? [] {
            let source = substitute(exchange.save[name], variables);
            variables[name] = response.headers[source] ?? responses::pick(response.body, source);
        }
        let actual = comparable(response, exchange, variables);
        played.push(exchange + #{ actual: actual, unsupported: response.headers?["x-agencysh-unsupported"] });
    }
    played
}

/// Removes what a scenario has created.
fn clean_up(servers) {
    let coordinator = servers.coordinator;
    let collections = list(coordinator, "collection?excludeSystem=true").map(|collection| parse_int(collection.id));
    // A prototype can be dropped only after the collections that follow it.
    collections.sort(|a, b| b - a);
    for id in collections { delete(coordinator, "collection", `${id}`); }

    for name in list(coordinator, "database") {
        if name != "_system" { delete(coordinator, "database", name); }
    }
    for entry in list(coordinator, "user") {
        if entry.user != "root" { delete(coordinator, "user", entry.user); }
    }
    for route in ["write", "transient"] {
        send(servers.leader, "POST", `/_api/agency/${route}`, #{ json: [[#{ "/t": #{ op: "delete" } }]] });
    }
}

fn list(coordinator, kind) { send(coordinator, "GET", `/_api/${kind}`, #{}).body.result }

fn delete(coordinator, kind, name) {
    let response = send(coordinator, "DELETE", `/_api/${kind}/${js::encode_uri_component(name)}`, #{});
    assert(response.status < 300, `cannot remove the ${kind} '${name}': ${response.body}`);
}

fn play_subject(subject, arangod) {
    let deployment = launch(subject, arangod);
    let played = [];
    for scenario in read_scenarios(subject) {
        let servers = name_servers(deployment);
        played += play_scenario(scenario, servers);
        clean_up(servers);
    }
    deployment.shutdown();
    played
}

/// Merges the actual response into the recorded one. Another status or error number is no variation, and stays out.
fn with_recorded_response(exchange) {
    let recorded = exchange.response ?? exchange.actual;
    if responses::outcome(recorded) != responses::outcome(exchange.actual) { return exchange; }

    let merged = responses::merge(recorded, exchange.actual);
    if !json::equal(merged, exchange?.response) {
        exchange.response = merged;
        exchange.line = `${request_part(exchange.line)},"response":${json::stringify(merged)}}`;
    }
    exchange
}

/// Returns a line for each difference that is not among the exceptions, and for each exception without a difference.
fn faults(subject, played, exceptions) {
    let unused = exceptions.filter(|line| line.starts_with(subject + "\t"));
    let lines = [];
    for exchange in played {
        let recorded = exchange?.response;
        let difference = if recorded == () { "not recorded" } else { responses::difference(recorded, exchange.actual) };
        if difference == "" { continue; }

        let request = `${exchange.method} ${exchange.path}`;
        if "text" in exchange { request += ` ${exchange.text}`; }
        let line = [subject, exchange.scenario, request, difference].join("\t");
        if line in unused {
            unused.remove(unused.index_of(|listed| listed == line));
        } else {
            let reason = if exchange.unsupported == () { "" } else { `unsupported: ${exchange.unsupported}` };
            lines.push(line + "\t" + reason);
        }
    }
    lines + unused.map(|line| `obsolete exception: ${line}`)
}

let given = env::parse(#{
    about: "Replays the recorded exchanges, and prints the differences in the format of exceptions.tsv",
    options: [
        #{ name: "filter", value: "WORD", help: "Play only the subjects with this word in their name" },
        #{ name: "arangod", value: "PROGRAM", help: "Start this real server, for which there are no exceptions" },
        #{ name: "record", value: "DIR", help: "Write the exchanges with the responses of --arangod to this folder" },
    ],
});
assert(given.record == () || given.arangod != (), "--record needs --arangod");

let subjects = fs::list(env::script_dir()).filter(|name| name.ends_with(".jsonl")).map(|name| name - ".jsonl");
let exceptions = if given.arangod == () { read_exceptions(subjects) } else { [] };

let exchange_count = 0;
let fault_count = 0;
for subject in subjects.filter(|name| name.contains(given.filter ?? "")) {
    let played = play_subject(subject, given.arangod);
    if given.record != () {
        played = played.map(|exchange| with_recorded_response(exchange));
        fs::create_dir_all(given.record);
        fs::write(fs::join(given.record, `${subject}.jsonl`), played.map(|exchange| exchange.line + "\n").join(""));
    }

    let lines = faults(subject, played, exceptions);
    for line in lines { print(line); }
    exchange_count += played.len();
    fault_count += lines.len();
}

assert(exchange_count > 0, `no subject is selected; there are ${subjects.join(", ")}`);
assert(fault_count == 0, `${fault_count} unexpected results in ${exchange_count} exchanges`);
print(`${exchange_count} exchanges are as expected`);
