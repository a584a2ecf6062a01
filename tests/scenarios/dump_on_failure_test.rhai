// Run this with `agencysh test tests/scenarios/dump_on_failure_test.rhai`.
//
// A process runs tests while one of three agents is suspended. Each failed test creates a dump of the other two agents.
// Neither output, reports nor dumps contain secrets.

import "assert" as assert;

/// The other process starts its own agents: processes if these are, else simulated ones.
fn cluster() {
    #{ backend: "embedded", agents: 1 }
}

fn secrets() {
    ["password-in-the-agency", "secret-of-the-agents"]
}

/// The program for the tests; the one that runs this script, unless an option or `AGENCYSH_PROGRAM` names another.
fn program() {
    let own = "/proc/self/exe";
    env::options().program ?? env::get("AGENCYSH_PROGRAM") ?? if fs::exists(own) { own } else { "agencysh" }
}

/// A test that passes, one that fails, and one that does not end.
fn suite(cluster) {
    `

fn cluster() { ${cluster} }

fn set_up_all() {
    let agency = agency::current();
    let index = agency.set("Test/users", #{ password: "${secrets()[0]}" });
    let leader = cluster::current().leader();
    let agents = cluster::current().servers("agent");
    // Each agent dumps its own tree, and followers apply a commit later than the leader.
    wait::poll(|| agents.all(|agent| agency.config(agent.id).commitIndex >= index));
    agents.find(|agent| agent != leader).suspend();
}

fn test_a_passes() {
    assert::equal(agency::current().get("Test/users/password"), "${secrets()[0]}");
}

fn test_b_fails() {
    assert::equal(1, 2, "first failure");
}

fn test_c_does_not_end() {
    sleep(600000);
}
`
}

/// Runs the tests in a folder; agents in processes need a JWT secret.
fn run_suite(folder, backend, timeout) {
    let cluster = if backend == "processes" {
        fs::write(folder + "/key", secrets()[1]);
        `#{ agents: 3, jwt_secret_file: "${folder}/key" }`
    } else {
        "#{ agents: 3 }"
    };
    fs::write(folder + "/small_test.rhai", suite(cluster));

    let arguments = [
        "test", "--backend", backend, "--test-timeout", timeout.to_string(), "--deadline", "120", "--show-output",
        "--output-directory", "out", "--report", "junit=reports/junit.xml", "--legacy-reports", "reports",
        "small_test.rhai",
    ];
    process::run(program(), arguments, #{ cwd: folder, capture: true, timeout: 150 })
}

/// Contents of an archive by file name.
fn files_of(archive, folder) {
    fs::unzip(archive, folder);
    let files = #{};
    for name in fs::list(folder) {
        files[name] = fs::read(fs::join(folder, name));
    }
    files
}

fn check_no_secret(name, text) {
    for secret in secrets() {
        assert(!text.contains(secret), `${name} contains '${secret}'`);
    }
}

/// True if a dump ran out of time or met an election.
fn is_disturbed(folder) {
    fs::list(folder + "/out").filter(|name| name.ends_with(".zip")).some(|name| {
        let files = files_of(`${folder}/out/${name}`, `${folder}/files-of-${name}`);
        let agents = json::parse(files["manifest.json"]).agents;
        let leaders = agents.filter(|agent| agent.leader == true);
        agents.some(|agent| !agent.errors.is_empty()) || leaders.len() != 1 || leaders[0].plan_source != "read"
    })
}

/// Complete dumps of two agents, and the reason why the third one was skipped.
fn check_archive(files, test) {
    let manifest = json::parse(files["manifest.json"]);
    assert::equal([manifest.reason, manifest.test], ["test_failed", test]);

    let skipped = manifest.agents.filter(|agent| agent.skipped != ());
    let dumped = manifest.agents.filter(|agent| agent.skipped == ());
    assert::equal([skipped.len(), dumped.len()], [1, 2]);
    assert(skipped[0].skipped.contains("suspended"), skipped[0].skipped);
    assert::equal(skipped[0].files, []);

    for agent in dumped {
        assert::equal(agent.errors, []);
        let kinds = agent.files.map(|file| file.name.split("_")[0]);
        kinds.sort();
        assert::equal(kinds, ["agencyConfig", "agencyPlan", "agencyState"]);

        // Followers return their own tree from `stores` only, and it is stale.
        assert::equal(agent.plan_source, if agent.leader { "read" } else { "stores" });
        let plan = agent.files.find(|file| file.name.starts_with("agencyPlan")).name;
        if agent.leader {
            assert::equal(json::parse(files[plan])[0].arango.Test.users.password, "***");
        }
    }

    assert::equal(dumped.filter(|agent| agent.leader).len(), 1);
    assert::equal(files.len(), 7);
    for name in files.keys() {
        check_no_secret(name, files[name]);
    }
}

fn check_reports(folder, timeout) {
    assert::equal(json::parse(fs::read(folder + "/UNITTEST_RESULT_EXECUTIVE_SUMMARY.json")), false);
    assert::equal(json::parse(fs::read(folder + "/UNITTEST_RESULT_CRASHED.json")), false);

    let results = json::parse(fs::read(folder + "/UNITTEST_RESULT.json")).agencysh["small_test.rhai"];

    assert::equal([results.total, results.failed], [3, 2]);
    assert::equal(results.test_a_passes.status, true);
    assert::matches(results.test_b_fails.message, "first failure: 1 is not the expected 2");
    assert("timeout" !in results.test_b_fails);
    assert::equal(results.test_c_does_not_end.timeout, true);
    assert::matches(results.test_c_does_not_end.message, `test_c_does_not_end took longer than ${timeout} s`);

    let junit = fs::read(folder + "/junit.xml");
    assert::matches(junit, "tests=\"3\" skipped=\"0\" failures=\"2\" errors=\"0\"");
    assert::equal(junit.split("<failure ").len() - 1, 2);

    for name in fs::list(folder) {
        check_no_secret(name, fs::read(`${folder}/${name}`));
    }
}

/// Spec: Z4
fn test_each_failure_leaves_a_dump_and_no_secret() {
    let folder = fs::temp_file();
    let backend = if cluster::current().backend == "processes" { "processes" } else { "simulated" };

    let result = ();
    // A dump gets a tenth of this timeout, which may be too short for processes on a busy machine.
    let timeout = 12;
    loop {
        fs::create_dir_all(folder + "/out");
        result = run_suite(folder, backend, timeout);
        if timeout >= 48 || !is_disturbed(folder) {
            break;
        }
        fs::remove_dir_all(folder);
        timeout *= 2;
    }

    let output = result.stdout + result.stderr;
    assert::equal(result.exit, 1, output);
    check_no_secret("the output", output);
    assert::matches(output, "3 tests: 1 passed, 2 failed");

    let archives = fs::list(folder + "/out").filter(|name| name.ends_with(".zip"));
    archives.sort();
    assert::equal(archives, ["small_test-test_b_fails.zip", "small_test-test_c_does_not_end.zip"]);

    let failed = ["test_b_fails", "test_c_does_not_end"];
    for i in 0..2 {
        let files = files_of(`${folder}/out/${archives[i]}`, `${folder}/${failed[i]}`);
        check_archive(files, failed[i]);
    }

    check_reports(folder + "/reports", timeout);
    fs::remove_dir_all(folder);
}
