"""A harness that supplies its own servers and functions."""

import shutil
from pathlib import Path

import pytest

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
