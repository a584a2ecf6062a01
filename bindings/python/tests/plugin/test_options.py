"""Options, environment variables and ini settings of the plugin."""

import json
from pathlib import Path

import pytest

import agencysh
from agencysh._pytest.options import PluginOptions

pytest_plugins = "pytester"

SHOWS = """
    def test_a(agency, agency_shell):
        print("agents:", sorted(agent.id for agent in agency.agents()))
        agency.set("x", 1)
        assert agency_shell.eval("agency::current().leader()") == agency.leader()
"""


@pytest.fixture
def cluster():
    with agencysh.Cluster(agents=1) as cluster:
        yield cluster


def url(cluster):
    return cluster.servers()[0].url


def used(result, cluster):
    """Returns whether the tests used the agency of this cluster."""
    return cluster.servers()[0].id in result.stdout.str()


def test_the_command_line_outranks_the_file(suite, cluster):
    suite.python(SHOWS)
    with agencysh.Cluster(agents=1) as other:
        suite.ini(f"agencysh_endpoint = {url(other)}")
        assert used(suite.passes("-rA", passed=1), other)

        result = suite.passes("-rA", "--agencysh-endpoint", url(cluster), passed=1)
        assert used(result, cluster) and not used(result, other)


def test_an_exported_cluster_is_ignored(suite, cluster, monkeypatch):
    suite.python(SHOWS)
    for name, value in [("AGENCYSH_TOPOLOGY", "none.json"), ("AGENCYSH_ENDPOINT", url(cluster))]:
        monkeypatch.setenv(name, value)
        result = suite.passes("-rA", passed=1)
        assert not used(result, cluster) and f"tests ignore {name}" in result.stderr.str()

    with agencysh.Cluster(agents=1) as other:
        suite.ini(f"agencysh_endpoint = {url(other)}")
        assert used(suite.passes("-rA", passed=1), other)


def test_explicit_settings_give_the_same_target_as_on_the_command_line(pytester):
    file = pytester.path / "t.json"
    tables = (folder / "tests/cli/connections/targets.json" for folder in Path(__file__).parents)
    text = next(table for table in tables if table.exists()).read_text()
    table = json.loads(text.replace("FILE", str(file)))
    file.write_text(json.dumps(table["topology"]))

    for row in table["rows"]:
        options = PluginOptions(pytester.parseconfig(*row["options"].replace("--", "--agencysh-").split()))
        if row["target"] is None:
            with pytest.raises(pytest.UsageError, match="cannot be"):
                options.target()
            with pytest.raises(agencysh.AgencyshError, match="cannot be"):
                agencysh.Shell(**row["settings"])
            continue
        target = options.target()
        for settings in (row["settings"], target.script_shell() if target.is_own else target.shell()):
            with agencysh.Shell(**settings) as shell:
                assert shell.eval(table["probe"]) == row["target"]


def test_no_test_gets_the_emulator_in_place_of_given_servers(suite, cluster):
    suite.python("""
        from agencysh.pytest_plugin import start_cluster

        def test_a(agency_cluster, request):
            print(agency_cluster.leader().id)
            with start_cluster(request, agents=1) as second:
                assert second.leader().id == agency_cluster.leader().id

        @pytest.mark.agency_cluster(dbservers=1)
        def test_b(agency):
            pass
    """)
    assert used(suite.passes("-rA", "--agencysh-endpoint", url(cluster), passed=1, skipped=1), cluster)


def test_several_endpoints_are_one_agency(suite):
    suite.python("def test_a(agency):\n    assert len(agency.agents()) == 3\n    agency.set('x', 1)")
    with agencysh.Cluster(agents=3) as cluster:
        urls = [server.url for server in cluster.servers()]
        suite.passes(*(f"--agencysh-endpoint={url}" for url in urls), passed=1)


def test_the_embedded_option_sets_the_number_of_agents(suite):
    suite.python("def test_a(agency):\n    assert len(agency.agents()) == 1")
    suite.passes("--agencysh-embedded=1", passed=1)
    suite.ini("agencysh_embedded = 1")
    suite.passes(passed=1)


def test_the_topology_option_names_the_agents(suite):
    suite.python("""
        def test_a(agency, agency_shell):
            agency.set("x", 1)
            assert agency_shell.eval("cluster::current().servers().len()") == 1
            assert len(agency.agents()) == 1
    """)
    suite.script("fn cluster() { #{ agents: 1 } }\nfn test_b() { agency::current().leader(); }")
    with agencysh.Cluster(agents=1, backend="processes") as cluster:
        file = cluster.root / "topology.json"
        suite.passes("--agencysh-topology", file, passed=2)


def test_secrets_authenticate_requests(suite, tmp_path_factory):
    secret = tmp_path_factory.mktemp("secret") / "secret"
    secret.write_text("a secret of thirty-two characters")
    suite.python("def test_a(agency):\n    agency.set('x', 1)")
    with agencysh.Cluster(agents=1, backend="processes", jwt_secret_file=str(secret)) as cluster:
        to = f"--agencysh-endpoint={url(cluster)}"
        result = suite.run(to)
        result.assert_outcomes(errors=1)
        assert "PermissionDenied" in result.stdout.str()

        suite.passes(to, "--agencysh-jwt-secret-file", secret, passed=1)
        suite.ini(f"agencysh_jwt_secret_file = {secret}\nagencysh_endpoint = {url(cluster)}")
        suite.passes(passed=1)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--agencysh-embedded=2"], "--agencysh-embedded: '2' is not an odd number"),
        (["--agencysh-seed=x"], "--agencysh-seed: expected a whole number, not 'x'"),
        (
            ["--agencysh-embedded=1", "--agencysh-simulated"],
            "--agencysh-embedded cannot be used with --agencysh-simulated",
        ),
        (["--agencysh-embedded=x"], "--agencysh-embedded: 'x' is not an odd number"),
        (
            ["--agencysh-embedded=1", "--agencysh-endpoint=http://h:1"],
            "--agencysh-endpoint cannot be used with --agencysh-embedded",
        ),
        (["--agencysh-topology=none.json"], "--agencysh-topology: there is no file '*none.json'"),
        (["--agencysh-endpoint=none"], "--agencysh-endpoint: tests need an agency, not 'none'"),
        (["--agencysh-arangod=test_it.py", "--agencysh-simulated"], "* cannot be used with --agencysh-arangod"),
        (["--agencysh-processes", "--agencysh-arangod=none"], "--agencysh-arangod: there is no file '*none'"),
        (["--agencysh-deadline=0"], "--agencysh-deadline: '0' is not a number of seconds above 0"),
        (["--agencysh-deadline=soon"], "--agencysh-deadline: 'soon' is not a number of seconds above 0"),
        (["--agencysh-jwt-secret-file=none"], "--agencysh-jwt-secret-file: there is no file '*none'"),
        (
            ["--agencysh-jwt-token=x", "--agencysh-username=y"],
            "--agencysh-jwt-token cannot be used with --agencysh-username",
        ),
        (["--agencysh-password-file=test_it.py"], "--agencysh-password-file needs --agencysh-username"),
    ],
)
def test_invalid_options_are_rejected_before_any_test(suite, options, message):
    suite.python("def test_a():\n    open('ran', 'w')")
    result = suite.run(*options)
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines([f"ERROR: {message}"])
    assert not (suite.path / "ran").exists()


def test_a_password_file_that_is_not_text_is_named(suite):
    suite.python("def test_a(): pass")
    (suite.path / "password.txt").write_bytes(b"K\xf6ln\r\n")
    result = suite.run("--agencysh-username=ann", "--agencysh-password-file=password.txt")
    result.stderr.fnmatch_lines(["ERROR: --agencysh-password-file: '*password.txt' is not UTF-8: *"])


def test_errors_of_ini_settings_have_their_names(suite):
    suite.python("def test_a(): pass")
    suite.ini("agencysh_embedded = 4")
    suite.run().stderr.fnmatch_lines(["ERROR: agencysh_embedded: '4' is not an odd number"])


def test_invalid_variables_fail_only_tests_that_use_them(suite, monkeypatch):
    monkeypatch.setenv("AGENCYSH_CA_FILE", "none.pem")
    suite.python("def test_a(): pass\n\ndef test_b(agency): pass")
    result = suite.run()
    result.assert_outcomes(passed=1, errors=1)
    result.stdout.fnmatch_lines(["*AGENCYSH_CA_FILE: there is no file '*none.pem'"])


def test_unreachable_agents_are_reported(suite, with_enough_time):
    suite.python("def test_a(agency): pass")

    def check(seconds):
        result = suite.run("--agencysh-endpoint=http://127.0.0.1:1", f"--agencysh-deadline={seconds}")
        result.assert_outcomes(errors=1)
        assert "http://127.0.0.1:1" in result.stdout.str()

    with_enough_time(2, check)


def test_the_deadline_aborts_waits_and_scripts(suite, with_enough_time):
    suite.python("""
        import time

        @pytest.fixture(autouse=True)
        def in_time():
            began = time.monotonic()
            yield
            assert time.monotonic() - began < 50

        def test_wait(agency):
            with pytest.raises(agencysh.DeadlineExceeded):
                agency.wait_until("never", 1, timeout=None)

        def test_watch(agency):
            assert [change.path[-1] for change in agency.watch("x")] == ["x"]

        def test_script(agency_shell):
            with pytest.raises(agencysh.DeadlineExceeded):
                agency_shell.eval("time::sleep(60)")
            with pytest.raises(agencysh.DeadlineExceeded):
                agency_shell.agency.wait_until("never", 1, timeout=None)

        def test_cluster(agency_cluster):
            with pytest.raises(agencysh.DeadlineExceeded):
                agency_cluster.agency.wait_until("never", 1, timeout=None)
            with pytest.raises(agencysh.DeadlineExceeded):
                agency_cluster.leader()
    """)
    with_enough_time(1, lambda seconds: suite.passes(f"--agencysh-deadline={seconds}", passed=4))


def test_help_lists_options_markers_and_fixtures(suite):
    suite.run("--help").stdout.fnmatch_lines(["*--agencysh-endpoint=URL*", "*AGENCYSH_SEED]*"])
    suite.run("--markers").stdout.fnmatch_lines(["@pytest.mark.agency(fresh=False)*", "@pytest.mark.agency_cluster(*"])
    suite.run("--fixtures").stdout.fnmatch_lines(["agency -- *", "agency_cluster -- *", "agency_shell -- *"])


def test_the_plugin_is_loaded_only_if_used(suite):
    suite.python("""
        import sys

        def test_a():
            loaded = {name for name in sys.modules if name.startswith("agencysh")}
            plugin = {"agencysh.pytest_plugin", "agencysh._pytest.options", "agencysh._pytest.unsupported"}
            assert loaded == {"agencysh", "agencysh._pytest", "agencysh._pytest.private_api", *plugin}
    """)
    text = (suite.path / "test_it.py").read_text()
    (suite.path / "test_it.py").write_text(text.replace("import os, pytest, agencysh", ""))
    suite.passes("--agencysh-deadline=1", passed=1)


def test_the_plugin_stays_inactive_under_an_older_pytest(suite):
    suite.python("del pytest.version_tuple, pytest.StashKey", "older.py")
    suite.python("def test_a(): pass")
    suite.passes("-p", "older", "-p", "no:xdist", passed=1).stdout.fnmatch_lines(["*need pytest 7.2 or newer"])
