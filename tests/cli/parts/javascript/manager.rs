//! JavaScript uses the agency manager and its handles, before and after `port`.

use crate::support::{Folder, agencysh_in, assert_contains};

const OF_RHAI: &str = r#"
    export const FIRST = cluster::find("dbserver1");
    fn all() { #{ servers: cluster::servers("dbserver") } }
    fn describe(server) { `${type_of(server)} ${type_of(server.cluster.servers())}` }
    fn with_first(action) { action.call(global::FIRST) }
    fn is_first(list) { list[0] == global::FIRST && global::FIRST in list && list[0] == "dbserver1" }
"#;

/// Runs a script, ports it, and runs the port. Both have to print `expected`.
#[track_caller]
fn assert_prints_before_and_after_port(folder: &Folder, script: &str, expected: &str) {
    folder.file("script.js", script);
    let ported = agencysh_in(folder, &["--module-path", "lib", "port", "--strict", "script.js"]);
    assert_eq!(ported.code, Some(0), "{}{}", ported.stdout, ported.stderr);

    for file in ["script.js", "script.rhai"] {
        let output = agencysh_in(folder, &["--simulated=3,3,1", "--seed=1", "--module-path", "lib", file]);
        assert_eq!(output.stdout, expected, "{file}: {}", output.stderr);
    }
}

fn folder() -> Folder {
    let folder = Folder::new();
    folder.file("lib/own.rhai", OF_RHAI);
    folder
}

#[test]
fn arguments_results_and_callbacks_are_those_of_javascript() {
    let script = r#"
        const logs = require("agency/logs");
        db._createDatabase("shop", { replicationVersion: "2" });
        const { servers } = require("own").all();
        const log = logs.create({ writeConcern: 2 }, { database: "shop", servers, leader: servers[1] });

        print(log.leader().name, log.followers().map((server) => server.name).sort().join());
        print(log.entry(log.append({ coins: [1, 2] })).coins.length, log["term"]() > 0, typeof log.drop);
        log.wait_until(() => true, undefined);
        require("agency/agents").wait_until_ready(undefined);
        log.wait_until((state) => Object.keys(state).includes("plan"), { timeout: 5 });

        require("agency/state").update({ "Shop/list": [2] });
        const agency = log.cluster.agency();
        agency.push("Shop/list", 1);
        print(agency.update("Shop/list", (list) => list.concat([0]).sort()).join());

        const slips = [() => log.waitUntilReady(), () => log.idd, () => { log.leader = 1; }];
        for (const slip of [...slips, () => agency.remove(undefined), () => agency.set("Shop")]) {
            try { slip(); } catch (error) { print(error.message); }
        }
    "#;
    let expected = "dbserver2 dbserver1,dbserver3\n2 true function\n0,1,2\n\
                    a log has no method 'waitUntilReady': did you mean 'wait_until_ready'?\n\
                    a log has no property 'idd': did you mean 'id'?\n\
                    a frozen object cannot be changed\n\
                    argument 1 of agency::remove must be a string, not ()\n\
                    an argument is missing: it is agency.set(path: string, value: any, options?: map) -> integer\n";
    assert_prints_before_and_after_port(&folder(), script, expected);
}

#[test]
fn handles_of_the_same_server_are_equal_and_others_are_not() {
    let script = r#"
        const own = require("own");
        const [first, second] = own.all().servers;
        for (const other of [_.cloneDeep(own.FIRST), second]) {
            let isEqual = true;
            try { assertEqual(first, other); } catch (error) { isEqual = false; }
            print(first === other, [first].includes(other), _.isEqual(first, other), isEqual);
        }
        print(new Set([first, second, own.FIRST]).size, `${first}` === first.id);
        print([first], JSON.stringify(first).includes(first.id));
    "#;
    let expected = "true true true true\nfalse false false false\n2 true\n[ [dbserver1] ] true\n";
    assert_prints_before_and_after_port(&folder(), script, expected);
}

#[test]
fn a_handle_is_itself_again_in_rhai() {
    let folder = folder();
    let script = r#"
        const own = require("own");
        print(own.describe(own.FIRST));
        const { servers } = own.all();
        print(own.is_first(servers), own.is_first(servers.slice(1)), own.with_first((one) => servers.includes(one)));
    "#;
    assert_prints_before_and_after_port(&folder, script, "Server array\ntrue false true\n");

    folder.file(
        "last.js",
        "exports.last = (server) => server.cluster.servers('dbserver').reverse()[0];",
    );
    let code = r#"let first = cluster::find("dbserver1");
        let last = js::require("./last.js").last(first);
        print(type_of(last), last.name, type_of(js::list([first])[0]))"#;
    let output = agencysh_in(&folder, &["--simulated=1,2,0", "eval", code]);
    assert_eq!(output.stdout, "Server dbserver2 Server\n", "{}", output.stderr);
}

#[test]
fn a_ported_module_gets_the_handles_of_javascript() {
    let folder = folder();
    let names = "exports.names = (server) => server.cluster.servers('agent').map((each) => each.name).sort().join();";
    folder.file("lib/names.js", names);
    assert_eq!(agencysh_in(&folder, &["port", "lib/names.js"]).code, Some(0));

    let script = r#"print(require("./lib/names.rhai").names(require("own").FIRST));"#;
    assert_prints_before_and_after_port(&folder, script, "agent1,agent2,agent3\n");
}

#[test]
fn a_file_on_the_module_path_comes_before_the_manager() {
    let folder = folder();
    folder.file("lib/agency/jobs.js", "exports.all = () => 'mine';");
    let script = r#"
        print(require("agency/" + "jobs").all(), Object.keys(require("agency/jobs")).length);
        print(require("agency/agents").elect_new_leader().role);
    "#;
    assert_prints_before_and_after_port(&folder, script, "mine 1\nagent\n");

    let output = agencysh_in(
        &folder,
        &["--javascript.execute-string", "require('agency/support/store')"],
    );
    assert_contains(&output.stderr, "agency/support/store");
    assert_eq!(output.code, Some(1));
}
