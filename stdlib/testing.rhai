//! For tests: timestamps in the agency, a fixture for replicated logs, suites as maps, checks for leftovers.
//!
//!     import "testing" as testing;
//!     fn test_suite() { testing::run_suite("logs", #{ test_one: || 1 }); }

import "agency_manager" as am;
import "coordinator" as coordinator;
import "health" as health;
import "instance_manager" as im;
import "options" as options;
import "suites" as suites;
import "wait" as wait;

/// Writes the start time of a test to `Testing/<name>/Begin` in the agency, and removes the end time of an earlier run.
///
/// `testing::mark_begin(m: map | Agency, name: string, options?: map) -> boolean`
///
/// The time is ISO 8601 in UTC with milliseconds. `/` in `name` is replaced by `~`. Option: `strict` (default false)
/// throws errors of the write instead of logging a warning. Returns true if the write succeeded; it has a timeout of 5
/// s.
/// Errors: with `strict`, those of `agency_manager::update`.
/// arangosh equivalent: `agencyMgr.registerAgencyTestBegin(testName)`.
///
/// ```rhai
/// import "testing" as testing;
/// assert(testing::mark_begin(agency::current(), "a/b"));
/// assert(agency::current().exists("Testing/a~b/Begin"));
/// ```
fn mark_begin(m, name) {
    mark_begin(m, name, #{})
}

fn mark_begin(m, name, options) {
    let key = test_key(name);
    let operations = #{};
    operations[`${key}/Begin`] = time::iso8601();
    operations[`${key}/End`] = #{ "op": "delete" };
    write_mark(m, name, operations, options)
}

/// Writes the end time of a test to `Testing/<name>/End` in the agency.
///
/// `testing::mark_end(m: map | Agency, name: string, options?: map) -> boolean`
///
/// Arguments and result are as for `mark_begin`.
/// Errors: as for `mark_begin`.
/// arangosh equivalent: `agencyMgr.registerAgencyTestEnd(testName)`.
///
/// ```rhai
/// import "testing" as testing;
/// assert(testing::mark_end(agency::current(), "test_x"));
/// assert(agency::current().exists("Testing/test_x/End"));
/// ```
fn mark_end(m, name) {
    mark_end(m, name, #{})
}

fn mark_end(m, name, options) {
    let operations = #{};
    operations[`${test_key(name)}/End`] = time::iso8601();
    write_mark(m, name, operations, options)
}

private fn test_key(name) {
    // a slash would add levels to the tree
    name.replace("/", "~");
    `Testing/${name}`
}

private fn write_mark(m, name, operations, options) {
    let options = options::checked(options, #{ strict: false });

    try {
        wait::with_deadline(5, || am::update(m, operations, #{ timeout: 5 }));
        return true;
    } catch (error) {
        if options.strict {
            throw error;
        }
        log::warn(`cannot write the time of test ${name} to the agency: ${errors::text(error)}`);
    }
    false
}

/// Returns hooks for tests of replicated logs in their own database.
///
/// `testing::log_fixture(cluster: Cluster, database: string, options?: map) -> map`
///
/// `database` is created before the tests and dropped after them. Options: `database_options` (default
/// `#{ replicationVersion: "2" }`); `set_up` and `tear_down`, additional functions that get the name of the test.
/// Returns `set_up_all`, `set_up`, `tear_down` and `tear_down_all`. The first one creates and selects the database.
/// `set_up` writes the start time of the test to the agency. `tear_down` writes the end time, resumes all suspended
/// servers, and waits up to 60 s until they are GOOD. The last one also resumes servers, selects the previous database,
/// and drops the new one.
/// Errors: none; the hooks throw those of `coordinator::result_of` and `wait::wait_for`.
/// arangosh equivalent: `testHelperFunctions(database, dbOptions)`.
///
/// ```rhai
/// import "testing" as testing;
/// let hooks = testing::log_fixture(cluster::current(), "shop");
/// assert::equal(hooks.keys(), ["set_up", "set_up_all", "tear_down", "tear_down_all"]);
/// ```
fn log_fixture(cluster, database) {
    log_fixture(cluster, database, #{})
}

fn log_fixture(cluster, database, options) {
    let defaults = #{ database_options: #{ replicationVersion: "2" }, set_up: (), tear_down: () };
    let options = options::checked(options, defaults);
    let current = arango::database();
    let previous = if current == database { "_system" } else { current };

    #{
        set_up_all: || {
            let body = #{ name: database, options: options.database_options };
            coordinator::result_of(am::of_cluster(cluster), "POST", "/_api/database", #{ json: body, timeout: 60 });
            arango::set_database(database);
        },
        set_up: |name| {
            mark_begin(am::of_cluster(cluster), name);
            if options.set_up != () {
                options.set_up.call(name);
            }
        },
        tear_down: |name| {
            mark_end(am::of_cluster(cluster), name);
            resume_all(cluster);
            if options.tear_down != () {
                options.tear_down.call(name);
            }
        },
        tear_down_all: || {
            resume_all(cluster);
            arango::set_database(previous);
            coordinator::result_of(am::of_cluster(cluster), "DELETE", `/_api/database/${database}`, #{ timeout: 60 });
        },
    }
}

/// Resumes all suspended servers, and returns their number.
///
/// `testing::resume_all(cluster: Cluster) -> integer`
///
/// Waits up to 60 s until all DB-servers and coordinators are GOOD.
/// Errors: `wait.timeout`.
/// arangosh equivalent: `continueServers` of `testHelperFunctions`.
///
/// ```rhai
/// import "testing" as testing;
/// cluster::current().find("dbserver1").suspend();
/// assert::equal(testing::resume_all(cluster::current()), 1);
/// ```
fn resume_all(cluster) {
    let resumed = im::resume_all(cluster).len();
    if resumed > 0 && cluster.instances().some(|server| server.role != "agent") {
        wait::wait_for(health::all_healthy_pred(am::of_cluster(cluster)), #{ timeout: 60 });
    }
    resumed
}

/// Skips the running test unless the cluster of the run has a feature; outside of functions, it skips the file.
///
/// `testing::skip_without(feature: string) -> ()`
///
/// The features are "faults" (of the network, which only servers inside this process have), "failure_points" and
/// "replication2" (which the releases of ArangoDB lack).
/// Errors: `test.skipped`; `argument.invalid` for an unknown feature; those of `instance.request`.
///
/// ```rhai
/// import "testing" as testing;
/// testing::skip_without("replication2");
/// ```
fn skip_without(feature) {
    let c = cluster::current();
    switch feature {
        "faults" => if !c.capabilities().faults {
            test::skip("faults of the network need simulated or embedded servers");
        },
        "failure_points" => if !im::has_fail_points(c, c.leader()) {
            test::skip("this arangod is built without failure points");
        },
        "replication2" => {
            let version = json::parse(c.leader().request("GET", "/_api/version?details=true").body);
            if version.details["replication2-enabled"] != "true" {
                test::skip("this arangod is built without replication version 2");
            }
        }
        _ => {
            let message = `unknown feature '${feature}', expected faults, failure_points or replication2`;
            throw errors::of_kind("argument.invalid", message);
        }
    }
}

/// Runs a suite, which is a map of functions.
///
/// `testing::run_suite(name: string, suite: map, options?: map) -> map`
///
/// `suite` has functions `test_…`, and optionally `set_up_all`, `set_up`, `tear_down` and `tear_down_all`; `set_up` and
/// `tear_down` get the name of the test. When `set_up` fails, the test does not run, but `tear_down` does. When
/// `set_up_all` fails, all tests count as failed, and only `tear_down_all` runs.
/// Options: `order` (names of tests that run first; the others follow by name), `suffix` (for the names of tests in the
/// result), `filter` (a regular expression for names), `checks` (an array as returned by `isolation_checks`), `m` (the
/// manager for the checks), `note` (reports failures as failures of the calling test; default true if there is one).
/// Returns `name`, `status`, `failed`, `total`, `duration`, `set_up_all`, `tear_down_all`, `messages` and `tests`, a
/// map by name of `status`, `duration`, `set_up`, `tear_down`, `messages` and `order`. Durations are in seconds.
/// Errors: `argument.invalid` for other members of `suite`; errors of its functions are part of the result.
/// arangosh equivalent: `jsunity.run(suite)`.
///
/// ```rhai
/// import "testing" as testing;
/// let result = testing::run_suite("plan", #{
///     test_has_version: || assert::is_true(agency::current().exists("Plan/Version")),
///     test_has_databases: || assert::not_empty(agency::current().get("Plan/Databases")),
/// });
/// assert::equal(result.total, 2);
/// assert::equal(result.failed, 0);
/// ```
fn run_suite(name, suite) {
    run_suite(name, suite, #{})
}

fn run_suite(name, suite, options) {
    let defaults = #{ order: [], suffix: "", filter: "", checks: [], m: (), note: test::name() != () };
    suites::run(name, suite, options::checked(options, defaults))
}

/// Returns the checks for things that tests leave behind, ordered by name.
///
/// `testing::isolation_checks() -> array`
///
/// Each check has a `name` and `look`, a function of a manager that returns a string for each thing that exists.
/// Whatever exists after a test and did not exist before was left behind.
/// Errors: none; `look` throws those of `agency_manager::get_at`.
/// arangosh equivalent: the SUT checkers of the test framework, as far as they use the agency.
///
/// ```rhai
/// import "testing" as testing;
/// let m = agency::current();
/// let check = testing::isolation_checks().find(|check| check.name == "agency");
/// m.set("Target/ToDo/5", #{});
/// assert::equal(check.look.call(m), ["the job 5 in ToDo"]);
/// ```
fn isolation_checks() {
    [
        #{ name: "agency", look: |m| suites::jobs_and_logs(m) },
        #{ name: "collections", look: |m| suites::collections(m) },
        #{ name: "databases", look: |m| suites::keys_at(m, "Plan/Databases", "the database ") },
        #{ name: "marks", look: |m| suites::keys_at(m, "Testing", "the key Testing/") },
        #{ name: "servers", look: |m| suites::servers_not_good(m) },
    ]
}

/// Writes results of suites to the files that arangosh's test framework writes, and returns them as a tree.
///
/// `testing::report(results: array, options?: map) -> map`
///
/// `results` are those of `run_suite`. An empty array before the tests writes files that report a failure, in case the
/// run crashes. Options: `directory` (default "out"), `suite` (default "agencysh"). Files: `UNITTEST_RESULT.json`,
/// `UNITTEST_RESULT_EXECUTIVE_SUMMARY.json`, `UNITTEST_RESULT_CRASHED.json` and `testfailures.txt`. Durations of tests
/// and files are in milliseconds, those of the suite in seconds.
/// Errors: those of `fs::write`.
/// arangosh equivalent: `unitTestPrettyPrintResults` and its files.
///
/// ```rhai
/// import "testing" as testing;
/// let result = testing::run_suite("sums", #{ test_one: || 1 });
/// let directory = fs::temp_dir();
/// let tree = testing::report([result], #{ directory: directory });
/// assert(tree.status && fs::exists(directory + "/UNITTEST_RESULT.json"));
/// ```
fn report(results) {
    report(results, #{})
}

fn report(results, options) {
    suites::report(results, options::checked(options, #{ directory: "out", suite: "agencysh" }))
}
