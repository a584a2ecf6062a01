"""A failed test in Python gets what one in Rhai gets: a timeline, and a healed cluster."""

import re
import xml.etree.ElementTree

import pytest

import agencysh

pytest_plugins = "pytester"

SHARED = """
    @pytest.fixture(scope="session")
    def agency_cluster():
        with agencysh.Cluster(agents=1, dbservers=2, backend="simulated") as cluster:
            yield cluster
"""


@pytest.mark.parametrize("options", [[], ["--numprocesses=1"]])
def test_twins_have_the_same_sections(suite, options):
    suite.python(SHARED, "conftest.py")
    suite.python("""
        def test_twin(agency_cluster, agency_shell):
            agency_cluster.agency.set("first", 1)
            agency_shell.eval("agency::set(`second`, 2)")
            agency_cluster.find("dbserver2").kill()
            assert False
        def test_next(agency_cluster): pass
    """)
    suite.script("""
        fn test_twin() {
            agency::set("first", 1);
            agency::set("second", 2);
            cluster::find("dbserver2").kill();
            assert(false);
        }
    """)
    result = suite.run("--junit-xml=report.xml", *options)
    result.assert_outcomes(passed=1, failed=2)

    for title in ("timeline", "dump", "seed", "notes"):
        assert len(re.findall(f"- agencysh {title}", result.stdout.str())) == 2, title
    assert result.stdout.str().count("after the failure, the runner restarted dbserver2") == 2
    rhai, python = xml.etree.ElementTree.parse(suite.path / "report.xml").iter("failure")
    for failure, file, first in ((python, "test_it.py", 3), (rhai, "some_test.rhai", 2)):
        for line, step in enumerate(["/arango/first", "/arango/second", "kills dbserver2", "fails"], first):
            assert re.search(rf"{step}.* \({file}:{line}\)", failure.text), failure.text


def test_what_a_wider_fixture_has_done_stays(suite):
    suite.python(SHARED, "conftest.py")
    suite.python("""
        @pytest.fixture(scope="module", autouse=True)
        def outage(agency_cluster): agency_cluster.find("dbserver1").kill()
        @pytest.fixture
        def frozen(agency_cluster): agency_cluster.find("dbserver2").suspend()

        def test_fails(frozen): assert False
        @pytest.mark.xfail
        def test_expected(frozen): assert False
        def test_next(agency_cluster):
            assert [server.state() for server in agency_cluster.servers("dbserver")] == ["stopped", "running"]
    """)
    result = suite.passes(passed=1, failed=1, xfailed=1)
    result.stdout.fnmatch_lines(["*suspends dbserver2*", "*before this test began, dbserver1 was down*"])


ATTACHED = """
    import types

    @pytest.fixture(scope="session")
    def deployment():
        with agencysh.Cluster(agents=1, dbservers=1) as cluster:
            yield types.SimpleNamespace(find=cluster.find)

    @pytest.fixture(scope="SCOPE")
    def agency_cluster(deployment):
        actions = {name: lambda server, name=name: getattr(deployment.find(server), name)() for name in ACTIONS}
        servers = {"agents": [deployment.find("agent1").url], "dbservers": [deployment.find("dbserver1").url]}
        with agencysh.Cluster.attach(servers, types.SimpleNamespace(**actions)) as cluster:
            yield cluster
"""

KILLING = """
    def test_fails(agency_cluster):
        agency_cluster.find("dbserver1").kill()
        assert False
    def test_next(agency_cluster): assert agency_cluster.find("dbserver1").state() == "running"
"""


@pytest.mark.parametrize("scope", ["function", "session"])
def test_servers_that_outlive_their_fixture_are_healed(suite, scope):
    suite.python(ATTACHED.replace("SCOPE", scope).replace("ACTIONS", "('kill', 'restart')"), "conftest.py")
    suite.python(KILLING)
    suite.passes(passed=1, failed=1)


def test_tests_are_skipped_for_as_long_as_the_cluster_has_not_recovered(suite):
    suite.python(ATTACHED.replace("SCOPE", "session").replace("ACTIONS", "('kill',)"), "conftest.py")
    suite.python(KILLING, "test_a.py")
    suite.script("fn test_b() {}", "test_b.rhai")
    repaired = """
        @pytest.fixture
        def repaired(deployment): deployment.find("dbserver1").restart()
        def test_without_servers(): pass
        def test_repaired(agency_cluster, repaired): pass
    """
    suite.python(repaired, "test_c.py")
    result = suite.passes("-rs", passed=2, failed=1, skipped=2)
    result.stdout.fnmatch_lines(["*has not recovered from the test: dbserver1 is still*", "*test_fails left the*"])


def test_only_the_own_maintenance_is_ended_on_given_servers(suite):
    with agencysh.Cluster(agents=1, dbservers=1) as cluster:
        url = cluster.find("agent1").url
        suite.python(f"""
            def test_own(agency_shell):
                agency_shell.servers.set_maintenance(True)
                assert False
            def test_foreign(agency_shell):
                assert not agency_shell.agency.exists("Supervision/Maintenance")
                with agencysh.Shell(endpoints="{url}") as operator:
                    operator.servers.set_maintenance(True)
                pytest.fail("as planned")
        """)
        result = suite.passes("--agencysh-endpoint", url, passed=0, failed=2)
        result.stdout.fnmatch_lines(["*ended the maintenance*", "E*as planned", "*left another client's change*"])
        assert cluster.agency.exists("Supervision/Maintenance")


def test_the_timeline_masks_the_secrets_of_every_shell(suite):
    suite.python("""
        def test_a(agency_shell):
            agency_shell.set_variable("word", "-".join(["open", "sesame", "42"]))
            agency_shell.eval("http::get(cluster::leader().url + `/_api/version`, #{ jwt_token: word })")
            agency_shell.eval("agency::set(`x`, word)")
            assert False
    """)
    output = suite.passes(passed=0, failed=1).stdout.str()
    assert "/arango/x" in output and "open-sesame-42" not in output


def test_the_shell_of_the_fixture_has_the_modules_of_its_project(suite):
    suite.script('module-path = ["lib"]', "part/agencysh.toml")
    suite.script("fn twice(n) { 2 * n }", "part/lib/helpers.rhai")
    suite.python("def test_a(agency_shell): assert agency_shell.module('helpers').twice(2) == 4", "part/test_it.py")
    suite.passes(passed=1)


def test_cases_and_expected_failures_are_those_of_pytest(suite):
    suite.script("""
        fn cases() { #{ test_n: [1, 3] } }
        fn test_n(n) { if n == 3 { test::expect_failure("bug 7"); } assert(n < 2); }
        fn test_other() {}
    """)
    suite.passes("-rx", "some_test.rhai::test_n", passed=1, xfailed=1).stdout.fnmatch_lines(["XFAIL*bug 7"])
    suite.passes("some_test.rhai::test_n[1]", passed=1)


def test_an_expected_failure_that_leaves_the_cluster_unusable_fails(suite):
    suite.python(ATTACHED.replace("SCOPE", "session").replace("ACTIONS", "('kill',)"), "conftest.py")
    suite.python(KILLING.replace("def test_fails", "@pytest.mark.xfail\n    def test_fails"))
    suite.script("""
        fn test_fails() { test::expect_failure("bug"); cluster::find("dbserver1").kill(); assert(false); }
        fn test_next() {}
    """)
    for file in ("test_it.py", "some_test.rhai"):
        result = suite.run(file)
        assert result.ret == 1
        result.stdout.fnmatch_lines(["*failed as expected, but has left the cluster unusable*", "*1 skipped*"])


@pytest.mark.parametrize(
    "fault, check",
    [
        ("find('agent1').kill()", "find('agent1').state() == 'stopped'"),
        ("partition([['dbserver1']])", "find('dbserver1').wait_until_failed(timeout=60) is None"),
    ],
)
def test_the_outage_of_a_wider_fixture_stays_and_skips_nothing(suite, fault, check):
    suite.python(SHARED, "conftest.py")
    suite.python(f"""
        @pytest.fixture(scope="module", autouse=True)
        def outage(agency_cluster): agency_cluster.{fault}
        def test_idle(agency_cluster): assert False
        def test_heals(agency_cluster):
            agency_cluster.heal()
            assert False
        def test_next(agency_cluster): assert agency_cluster.{check}
    """)
    suite.passes(passed=1, failed=2)


def test_a_failed_teardown_is_explained_and_healed_before_its_cluster_is_closed(suite):
    suite.python(ATTACHED.replace("SCOPE", "function").replace("ACTIONS", "('kill', 'restart')"), "conftest.py")
    suite.python("""
        @pytest.fixture
        def outage(agency_cluster):
            agency_cluster.find("dbserver1").kill()
            yield
            assert False
        def test_a(outage): pass
        def test_next(agency_cluster): assert agency_cluster.find("dbserver1").state() == "running"
    """)
    suite.passes(passed=2, errors=1).stdout.fnmatch_lines(["*kills dbserver1*", "*fails (test_it.py:*"])


def test_a_loss_in_the_teardown_is_reported_before_it_is_healed(suite):
    suite.python(ATTACHED.replace("SCOPE", "session").replace("ACTIONS", "('kill', 'restart')"), "conftest.py")
    suite.python("""
        @pytest.fixture
        def accident(deployment, agency_cluster):
            yield
            deployment.find("dbserver1").kill()
        @pytest.mark.xfail
        def test_a(accident): assert False
        def test_next(agency_cluster): assert agency_cluster.find("dbserver1").state() == "running"
    """)
    result = suite.passes(passed=1, xfailed=1, errors=1)
    result.stdout.fnmatch_lines(["*teardown of test_a*", "dbserver1 was running and then*"])


def test_each_cluster_that_a_test_has_changed_is_explained(suite):
    suite.python("""
        @pytest.fixture
        def other():
            with agencysh.Cluster(agents=1, backend="simulated") as cluster:
                yield cluster
        def test_a(other, agency):
            other.agency.set("mine", 1)
            assert False
    """)
    output = suite.passes(passed=0, failed=1).stdout.str()
    assert "sets /arango/mine" in output and output.count("- agencysh dump") == 2


@pytest.mark.parametrize("options", [[], ["--numprocesses=2"]])
def test_cases_run_with_the_seed_that_has_named_them(suite, options):
    suite.script("fn cases() { #{ test_a: [random::current_seed()] } } fn test_a(seed) {}")
    suite.passes(*options, passed=1)
