"""The fixture `agency_cluster`."""

import pytest

import agencysh

pytest_plugins = "pytester"


def test_each_test_has_its_own_cluster(suite):
    suite.python("""
        def test_kills(agency_cluster):
            agency_cluster.agency.set("x", 1)
            leader = agency_cluster.leader()
            leader.kill()
            assert agency_cluster.agency.get("x") == 1
            assert agency_cluster.leader() != leader

        @pytest.mark.parametrize("round", range(3))
        def test_is_not_affected(agency_cluster, round):
            assert [server.state() for server in agency_cluster.servers()] == ["running"] * 3
            assert not agency_cluster.agency.exists("x")
            assert agency_cluster.backend == "embedded"
    """)

    suite.passes(passed=4)


def test_the_shared_agency_survives_the_kill_of_a_cluster(suite):
    suite.python("""
        def test_a(agency):
            agency.set("x", 1)

        def test_kills(agency_cluster):
            for server in agency_cluster.servers():
                server.kill()

        def test_b(agency):
            assert all(agent["reachable"] for agent in agency.health()["agents"])
    """)

    suite.passes(passed=3)


def test_the_closest_marker_configures_the_cluster(suite):
    suite.python("""
        pytestmark = pytest.mark.agency_cluster(agents=1)

        def roles(cluster):
            return [server.role[0] for server in cluster.servers()]

        def test_a(agency_cluster):
            assert roles(agency_cluster) == ["a"]

        @pytest.mark.agency_cluster(dbservers=2)
        class TestMore:
            def test_b(self, agency_cluster):
                assert roles(agency_cluster) == ["a", "d", "d"]

            @pytest.mark.agency_cluster(dbservers=1, coordinators=1, supervision_grace_period=2.0)
            def test_c(self, agency_cluster):
                assert roles(agency_cluster) == ["a", "d", "c"]
    """)

    suite.passes(passed=3)


def test_agency_and_shell_use_the_cluster_of_the_test(suite):
    suite.python("""
        @pytest.mark.agency_cluster(agents=1)
        def test_a(agency_shell, agency, agency_cluster):
            agency.set("Target/x", 1)
            assert agency_cluster.agency.get("Target/x") == 1
            assert agency_shell.eval('agency::current().get("Target/x")') == 1
            assert agency_shell.eval("cluster::current().servers().len()") == 1

        def test_b(agency):
            assert not agency.exists("Target/x")
    """)

    suite.passes(passed=2)


@pytest.mark.parametrize(
    ("mark", "message"),
    [
        ("agency_cluster(agnts=1)", "unknown option 'agnts': did you mean 'agents'?"),
        ("agency_cluster(tls=True)", "servers inside this process do not support 'tls'"),
        ("agency_cluster(agents='many')", "agents"),
        ("agency_cluster(3)", "takes options by name, such as agents=1, not 3"),
        ("agency(frsh=True)", "takes fresh=True or fresh=False, not frsh"),
        ("agency(True)", "takes fresh=True or fresh=False, not True"),
        ("agency(fresh=1)", "fresh is True or False, not 1"),
    ],
)
def test_markers_with_unknown_options_are_rejected_before_any_test(suite, mark, message):
    suite.python(f"""
        def test_a():
            open("ran", "w")

        @pytest.mark.{mark}
        def test_b(agency, agency_cluster):
            pass
    """)

    result = suite.run()
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines([f"ERROR: test_it.py::test_b: @pytest.mark.{mark.split('(')[0]}*"])
    assert message in result.stderr.str()
    assert not (suite.path / "ran").exists()


def test_crashed_processes_fail_the_test_with_their_log(suite):
    suite.python("""
        import signal, time

        pytestmark = pytest.mark.agency_cluster(agents=1, dbservers=1, backend="processes")

        def pid(cluster):
            return next(server.status()["pid"] for server in cluster.servers() if server.name == "dbserver1")

        def end_behind_its_back(cluster):
            os.kill(pid(cluster), signal.SIGKILL)
            while not cluster.check_alive():
                time.sleep(0.01)

        def test_crash(agency_cluster):
            end_behind_its_back(agency_cluster)

        def test_crash_and_failure(agency_cluster):
            end_behind_its_back(agency_cluster)
            assert 1 == 2

        def test_killed(agency_cluster):
            agency_cluster.find("dbserver1").kill()

        def test_well(agency_cluster):
            assert agency_cluster.backend == "processes"
    """)

    result = suite.run()
    result.assert_outcomes(passed=2, failed=2)
    result.stdout.fnmatch_lines(
        [
            "*dbserver1 (process *) crashed: signal 9 (SIGKILL)",
            "*serves at tcp://*",
            "*assert 1 == 2*",
            "*Captured agencysh call*",
            "*dbserver1 (process *) crashed: signal 9 (SIGKILL)",
        ]
    )
    assert not (suite.path / "out").exists()


def test_shared_processes_are_replaced_after_a_kill(suite):
    suite.python("""
        agents = []

        def test_before(agency):
            agents.append({agent.id for agent in agency.agents()})

        def test_same(agency, agency_shell):
            assert agents[0] == {agent.id for agent in agency.agents()}
            assert agency_shell.eval("agency::current().leader()")

        @pytest.mark.parametrize("what", ["kill(9)", "suspend()"])
        def test_breaks(agency, agency_shell, what):
            agency_shell.eval("for server in cluster::current().servers() { server." + what + "; }")

        def test_after(agency):
            agency.set("x", 1)
            assert agents[0].isdisjoint(agent.id for agent in agency.agents())
    """)

    suite.passes("--agencysh-processes", passed=5)


def test_the_processes_option_starts_processes(suite):
    suite.python("""
        @pytest.mark.agency_cluster(agents=1)
        def test_a(agency_cluster):
            assert agency_cluster.backend == "processes"

        @pytest.mark.agency_cluster(agents=1, backend="embedded")
        def test_b(agency_cluster):
            assert agency_cluster.backend == "embedded"

        def test_c(agency, agency_shell):
            agency.set("x", 1)
            assert agency_shell.eval("cluster::current().backend") == "processes"
    """)

    suite.passes("--agencysh-processes", passed=3)


def test_a_crash_in_the_cluster_of_a_topology_file_fails_its_test(suite):
    suite.python("""
        def test_crash(agency_shell):
            agent = agency_shell.cluster.find("agent1")
            os.kill(agent.status()["pid"], 9)
            agency_shell.wait.poll(lambda: agent.state() == "crashed")
            agent.restart()

        def test_later(agency_shell):
            pass
    """)
    with agencysh.Cluster(agents=1, backend="processes", root=suite.path / "c"):
        result = suite.passes("--agencysh-topology=c/topology.json", "test_it.py", passed=1, failed=1)
    result.stdout.fnmatch_lines(["*agent1*signal 9*"])
