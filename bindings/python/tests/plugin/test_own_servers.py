"""A harness that supplies its own servers and functions."""

import shutil
import sys
from pathlib import Path

import pytest

import agencysh

pytest_plugins = "pytester"

EXAMPLE = next(path for folder in Path(__file__).parents for path in folder.glob("examples/pytest_harness"))

HARNESS = """
    @pytest.fixture(scope="SCOPE", params=[1, 3])
    def agents(request):
        return request.param

    @pytest.fixture(scope="SCOPE")
    def agency_cluster(agents):
        with agencysh.Cluster(agents=agents, backend="simulated") as cluster:
            cluster.agency.set("Harness", agents)
            yield cluster
            assert not cluster.agency.exists("Prepared"), "tear_down_all has not run"
"""


@pytest.mark.parametrize("options", [[], ["--numprocesses=2"]])
def test_the_example_passes_on_both_deployments(suite, options):
    shutil.copytree(EXAMPLE, suite.path, dirs_exist_ok=True)
    suite.passes(*options, passed=9, skipped=1)


def test_nothing_passes_if_the_servers_do_not_start(suite, monkeypatch):
    shutil.copytree(EXAMPLE, suite.path, dirs_exist_ok=True)
    monkeypatch.setenv("ARANGOD", "false")
    suite.run("--start-timeout=0.1").assert_outcomes(errors=10)


@pytest.mark.parametrize("scope", ["function", "module", "session"])
def test_a_cluster_of_any_scope_multiplies_tests_and_outlives_their_hooks(suite, scope):
    suite.python(HARNESS.replace("SCOPE", scope), "conftest.py")
    suite.python("""
        @pytest.mark.parametrize("key", ["Harness"])
        def test_both(agency, agency_shell, key):
            assert agency.get(f"/arango/{key}") == len(agency_shell.cluster.servers())
    """)
    suite.script("""
        fn set_up_all() { agency::current().set("Prepared", true); }
        fn tear_down_all() { agency::current().remove("Prepared"); }
        fn test_a() { assert(agency::current().get("Prepared")); }
        fn test_b() { assert::equal(agency::current().get("Harness"), cluster::current().servers().len()); }
    """)
    suite.passes(passed=6)


def test_each_failure_has_a_dump(suite):
    suite.python(HARNESS.replace("SCOPE", "session"), "conftest.py")
    suite.python("def test_a(agency): assert False\ndef test_b(agency_cluster): assert False")
    suite.script("fn test_c() { throw 1 }")
    suite.run("--agencysh-dumps=dumps").assert_outcomes(failed=6)
    assert len(list(suite.path.glob("dumps/**/*.zip"))) == 6


def test_autouse_fixtures_markers_and_permissions_apply(suite):
    conftest = """
        @pytest.fixture(autouse=True)
        def deployment(request):
            assert request.node.name != "test_without_servers"

        @pytest.fixture
        def agency_shell_settings():
            return {"permissions": "none"}

        def pytest_collection_modifyitems(items):
            items[-1].add_marker(pytest.mark.agency_cluster(agents=5, backend="simulated"))
    """
    suite.python(conftest, "conftest.py")
    suite.script("""
        fn test_without_servers() {}
        fn test_files() { assert::throws(|| fs::list("."), "permission.files"); }
        fn test_marked() { assert::equal(cluster::current().servers().len(), 5); }
    """)
    suite.passes(passed=2, errors=1)


@pytest.mark.parametrize("always", ["", "testAlways() {}"])
def test_a_test_that_exists_only_on_the_servers_of_the_harness_is_not_lost(suite, always):
    suite.python(HARNESS.replace("SCOPE", "session"), "conftest.py")
    text = """
        const jsunity = require("jsunity");
        jsunity.run(function suite() {
          const tests = { ALWAYS };
          if (global.instanceManager.agencyMgr.get("Harness").arango.Harness) {
            tests.testHidden = () => fail("found it");
          }
          return tests;
        });
        return jsunity.done();
    """
    suite.script(text.replace("ALWAYS", always), "suite.js")
    result = suite.run("suite.js")
    assert result.ret == 1
    result.stdout.fnmatch_lines(["*testHidden*found it*"])


FUNCTIONS = """
    import signal, threading, time

    def log(text):
        assert threading.current_thread() is threading.main_thread()
        with open("log", "a") as file:
            file.write(text + " ")

    def limit():
        signal.signal(signal.SIGALRM, lambda *_: pytest.fail("too slow"))
        signal.setitimer(signal.ITIMER_REAL, 0.2)

    def broken_helper():
        return {}["licence"]

    @pytest.fixture(scope="session")
    def agency_shell_settings():
        rig = dict(log=log, limit=limit, block=time.sleep, broken=broken_helper)
        return {"functions": {"rig": dict(rig, skip=pytest.skip, fail=pytest.fail, xfail=pytest.xfail)}}
"""


def test_an_outcome_in_a_function_ends_one_test(suite):
    suite.python(FUNCTIONS, "conftest.py")
    suite.script("""
        fn cluster() { #{ agents: 1 } }
        fn tear_down(name) { rig::log(name); }
        fn test_a() { try { rig::skip("no licence"); } catch {} }
        fn test_b() { try { rig::fail("wrong"); } catch {} }
        fn test_c() { rig::xfail("known"); }
        fn test_d() { rig::limit(); rig::block(600); }
        fn test_e() { rig::limit(); loop {} }
        fn test_f() { rig::broken(); }
        fn test_g() {}
    """)
    result = suite.passes(passed=1, skipped=1, xfailed=1, failed=4)
    result.stdout.fnmatch_lines(["*conftest.py*in broken_helper"])
    assert (suite.path / "log").read_text().split() == [f"test_{letter}" for letter in "abcdefg"]


ATTACHED = """
    import threading, types

    @pytest.fixture
    def own():
        with agencysh.Cluster(agents=1, dbservers=1) as cluster:
            yield cluster

    @pytest.fixture
    def agency_cluster(own):
        def kill(name):
            assert threading.current_thread() is threading.main_thread()
            own.find(name).kill()

        servers = {"agents": [own.find("agent1").url], "dbservers": [own.find("dbserver1").url]}
        with agencysh.Cluster.attach(servers, types.SimpleNamespace(kill=kill)) as cluster:
            yield cluster

    @pytest.fixture
    def agency_shell_settings(own):
        return {"functions": {"rig": {"crash": lambda: own.find("dbserver1").kill()}}}
"""


def test_a_server_that_is_gone_fails_the_test_unless_that_is_intended(suite):
    suite.python(ATTACHED, "conftest.py")
    suite.python("""
        def test_crash(agency, own): own.find("dbserver1").kill()
        def test_requested(agency_cluster): agency_cluster.find("dbserver1").kill()
        def test_announced(agency_cluster, own):
            agency_cluster.find("dbserver1").expect_down()
            own.find("dbserver1").kill()
        @pytest.mark.agency_cluster(agents=5)
        def test_larger(agency): pass
    """)
    suite.script("""
        fn test_crash() { rig::crash(); }
        fn test_requested() { cluster::current().find("dbserver1").kill(); }
        fn test_announced() { cluster::current().find("dbserver1").expect_down(); rig::crash(); }
    """)
    suite.passes("-k", "not crash", passed=4, skipped=1)
    suite.passes("-k", "crash", passed=0, failed=2).stdout.fnmatch_lines(
        ["*dbserver1 was running and then stopped*"] * 2
    )


def test_a_server_that_crashes_in_a_script_is_restarted_for_the_next_test(suite):
    suite.python(ATTACHED, "conftest.py")
    suite.script("""
        fn test_a_crash() { rig::crash(); }
        fn test_b_next() { assert::equal(cluster::find("dbserver1").state(), "running"); }
    """)
    suite.passes(passed=1, failed=1)


def test_a_crash_in_a_script_is_not_the_failure_that_xfail_expects(suite):
    marking = """
    def pytest_itemcollected(item):
        item.add_marker(pytest.mark.xfail)
    """
    suite.python(ATTACHED + marking, "conftest.py")
    suite.script("fn test_crash() { rig::crash(); } fn test_wrong() { assert(false); }")
    suite.passes(passed=0, failed=1, xfailed=1)

    suite.script("fn test_a() {} fn tear_down_all() { rig::crash(); }")
    assert suite.run().ret == pytest.ExitCode.TESTS_FAILED


def test_a_report_of_a_sanitizer_is_not_the_failure_that_xfail_expects(suite):
    # This server passes on where a sanitizer would write its report.
    server = suite.path / "server"
    server.write_text(f"""#!/bin/sh
        log=$(echo "$ASAN_OPTIONS" | sed 's/.*log_path="\\([^"]*\\)".*/\\1/')
        printf %s "$log.arangod.$$" > '{suite.path}/log_path'
        exec '{sys.executable}' -m agencysh arangod "$@"
    """)
    server.chmod(0o755)
    suite.python("def pytest_itemcollected(item): item.add_marker(pytest.mark.xfail)", "conftest.py")
    suite.script("""
        fn cluster() { #{ agents: 1 } }
        fn test_report() { fs::write(fs::read("log_path"), "SUMMARY: AddressSanitizer: heap-use-after-free\\n"); }
    """)

    result = suite.passes("--agencysh-processes", f"--agencysh-arangod={server}", passed=0, failed=1)
    result.stdout.fnmatch_lines(["*heap-use-after-free*"])


def test_a_stop_that_a_fixture_announces_in_its_teardown_hides_no_crash_of_the_next_test(suite):
    recycle = """
    @pytest.fixture(autouse=True)
    def recycle(agency_cluster, own):
        yield
        agency_cluster.find("dbserver1").expect_down()
        own.find("dbserver1").restart()
    """
    suite.python(ATTACHED.replace("@pytest.fixture", "@pytest.fixture(scope='session')") + recycle, "conftest.py")
    suite.python("""
        def test_first(): pass
        def test_crash(own): own.find("dbserver1").kill()
    """)
    suite.script("fn test_a_first() {} fn test_b_crash() { rig::crash(); }")
    suite.passes(passed=2, failed=2).stdout.fnmatch_lines(["*dbserver1 was running and then stopped*"] * 2)


def test_a_cluster_that_the_body_of_a_test_requests_is_watched(suite):
    suite.python(ATTACHED.replace("@pytest.fixture", "@pytest.fixture(scope='session')"), "conftest.py")
    suite.python("""
        def test_new_fixture(request):
            request.getfixturevalue("agency")
            request.getfixturevalue("own").find("dbserver1").kill()
        def test_cached_fixture(request, own):
            own.find("dbserver1").restart()
            request.getfixturevalue("agency_cluster")
            own.find("dbserver1").kill()
    """)
    suite.passes(passed=0, failed=2).stdout.fnmatch_lines(["*dbserver1 was running and then stopped*"] * 2)


def test_a_server_that_goes_outside_of_a_watched_test_fails_the_next_one(suite):
    suite.python(ATTACHED.replace("@pytest.fixture", "@pytest.fixture(scope='session')"), "conftest.py")
    suite.python("""
        kept = []
        @pytest.fixture
        def crashing(agency_cluster, own): own.find("dbserver1").kill()

        def test_crash_in_fixture(crashing): pass
        def test_reported_once(agency_cluster, own):
            kept.extend([agency_cluster.find("dbserver1"), own.find("dbserver1")])
        def test_unwatched_announces():
            kept[0].expect_down()
            kept[1].kill()
        def test_announced(agency_cluster, own): own.find("dbserver1").restart()
        def test_unwatched_only_announces(): kept[0].expect_down()
        def test_unwatched_crashes(): kept[1].kill()
        def test_crash_before(agency_cluster): pass
    """)
    result = suite.passes(passed=5, failed=2)
    result.stdout.fnmatch_lines(["FAILED *test_crash_in_fixture*", "FAILED *test_crash_before*"])


def test_fixtures_and_scripts_share_the_cluster_of_an_endpoint(suite):
    with agencysh.Cluster(agents=1, dbservers=2, backend="processes") as servers:
        first, second = (server.status()["pid"] for server in servers.servers("dbserver"))
        suite.python(
            f"""
            import os, time
            def kill(cluster, name, pid):
                server = cluster.find(name)
                os.kill(pid, 9)
                while server.state() == "running": time.sleep(0.01)

            @pytest.fixture
            def crashing_late(agency_cluster):
                yield
                agency_cluster.find("dbserver1").expect_down()
                kill(agency_cluster, "dbserver1", {first})
                kill(agency_cluster, "dbserver2", {second})
            def test_first(crashing_late): pass
            """,
            "test_first.py",
        )
        (suite.path / "second_test.rhai").write_text("fn test_finds_it() {} fn test_next() {}")
        endpoint = f"--agencysh-endpoint={servers.leader().url}"
        result = suite.passes(endpoint, "test_first.py", "second_test.rhai", passed=2, failed=1)
    result.stdout.fnmatch_lines(["*dbserver2 was running and then*"])
    result.stdout.no_fnmatch_line("*dbserver1 was running and then*")


def test_a_crash_in_a_cluster_of_any_fixture_fails_a_test(suite):
    suite.python("""
        import os, time
        @pytest.fixture(scope="module")
        def mine():
            with agencysh.Cluster(agents=1, dbservers=1, backend="processes") as cluster:
                yield cluster
        def test_crash(mine):
            os.kill(mine.find("dbserver1").status()["pid"], 9)
            while not mine.check_alive(): time.sleep(0.01)
        def test_reported_once(mine): pass
    """)
    suite.passes(passed=1, failed=1).stdout.fnmatch_lines(["*dbserver1 (process *) crashed*"])


@pytest.mark.parametrize("skip", ["pytest.skip()", "raise unittest.SkipTest()"])
def test_a_fixture_that_skips_its_tests_hides_no_crash(suite, skip):
    suite.python(ATTACHED.replace("@pytest.fixture", "@pytest.fixture(scope='session')"), "conftest.py")
    suite.python(f"""
        import unittest
        @pytest.fixture
        def healthy(agency_cluster):
            if agency_cluster.find("dbserver1").state() != "running": {skip}
        @pytest.fixture
        def crashing_late(healthy, own):
            yield
            own.find("dbserver1").kill()
        def test_first(crashing_late): pass
        def test_second(healthy): pass
        def test_third(healthy): pass
    """)
    suite.passes(passed=1, errors=1, skipped=1).stdout.fnmatch_lines(["*dbserver1 was running and then stopped*"])


def test_an_announcement_ends_with_its_test_even_if_no_fixture_has_the_cluster_then(suite):
    rig = """
    @pytest.fixture(scope="session")
    def rig(own):
        servers = {"agents": [own.find("agent1").url], "dbservers": [own.find("dbserver1").url]}
        with agencysh.Cluster.attach(servers) as cluster:
            yield types.SimpleNamespace(cluster=cluster, crash=own.find("dbserver1").kill)
    """
    suite.python(ATTACHED.replace("@pytest.fixture", "@pytest.fixture(scope='session')") + rig, "conftest.py")
    suite.python("""
        @pytest.fixture
        def agency_cluster(rig): return rig.cluster
        def test_first(agency_cluster): pass
        def test_unwatched(rig): rig.cluster.find("dbserver1").expect_down()
        def test_crash(agency_cluster, rig): rig.crash()
    """)
    suite.passes(passed=2, failed=1)


def test_all_tests_of_an_unchecked_script_may_stop_servers(suite):
    suite.python(ATTACHED.replace("@pytest.fixture", "@pytest.fixture(scope='session')"), "conftest.py")
    suite.script('fn unchecked() { ["servers"] } fn test_first() {} fn test_second() { rig::crash(); }')
    suite.python("def test_after(agency_cluster): pass")
    suite.passes("some_test.rhai", "test_it.py", passed=3)


def test_a_fixture_that_gives_up_on_its_own_cluster_hides_no_crash(suite):
    suite.python("""
        import time
        from agencysh.pytest_plugin import start_cluster
        @pytest.fixture
        def loaded(request):
            with start_cluster(request, agents=1, dbservers=1, backend="processes") as cluster:
                os.kill(cluster.find("dbserver1").status()["pid"], 9)
                while not cluster.check_alive(): time.sleep(0.01)
                pytest.xfail("a server is down")
        def test_a(loaded): pass
    """)
    suite.passes(passed=0, errors=1).stdout.fnmatch_lines(["*dbserver1 (process *) crashed*"])
