"""The fixtures `agency` and `agency_shell`."""

import agencysh

pytest_plugins = "pytester"


def test_tests_share_an_agency_but_no_keys(suite):
    suite.python("""
        def test_a(agency):
            assert agency.read("/") == {}
            agency.set("x", os.getpid())
            agency.set("/Plan/Version", "below the test's own key")

        def test_b(agency):
            assert agency.read("/") == {}
            # the same agency: the commit index shows the earlier writes
            assert agency.set("x", 1) > 3
    """)

    suite.passes(passed=2)


def test_keys_are_removed_after_the_test_also_when_it_fails(suite):
    with agencysh.Cluster(agents=1) as cluster:
        suite.python("""
            def test_a(agency):
                agency.set("x", {"y": 1})

            def test_b(agency):
                agency.set("x", 1)
                assert False

            def test_c(agency):
                pass
        """)

        before = set(cluster.agency.read("/")["arango"]) - {"Supervision"}
        result = suite.run("--agencysh-endpoint", cluster.servers()[0].url)
        result.assert_outcomes(passed=2, failed=1)
        assert not cluster.agency.exists("Tests")
        # no other keys, except those of the supervision
        assert set(cluster.agency.read("/")["arango"]) - {"Supervision"} == before


def test_keys_contain_the_name_of_the_test(suite):
    suite.python("""
        @pytest.mark.parametrize("what", ["a/b", "a b"])
        def test_a(agency, what):
            assert "Tests/test_it.py--test_a[a-b]" in repr(agency), repr(agency)
            agency.set("x", what)
    """)

    suite.passes(passed=2)


def test_keys_of_other_clients_are_not_removed(suite):
    with agencysh.Cluster(agents=1) as cluster:
        cluster.agency.set("Tests/other", 1)
        suite.python("def test_a(agency): agency.set('x', 1)")
        suite.passes("--agencysh-endpoint", cluster.servers()[0].url, passed=1)
        assert cluster.agency.get("Tests") == {"other": 1}


def test_the_endpoint_of_a_follower_leads_to_the_other_servers(suite):
    suite.python("""
        def test_agency(agency):
            agency.set("x", 1)

        def test_cluster(agency_cluster):
            assert agency_cluster.find("dbserver1").state() == "running"

        def test_shell(agency_shell):
            agency_shell.eval('agency::current().set("x", 1)')
    """)
    with agencysh.Cluster(agents=3, dbservers=1) as cluster:
        leader = cluster.leader().name
        follower = cluster.find("agent2" if leader == "agent1" else "agent1")
        suite.passes("--agencysh-endpoint", follower.url, passed=3)


def test_a_fresh_agency_is_not_shared(suite):
    suite.python("""
        @pytest.mark.agency(fresh=True)
        def test_a(agency):
            assert agency.get("Plan/Version") == 1
            agency.set("Plan/Version", 77)

        @pytest.mark.agency(fresh=True)
        def test_b(agency):
            assert agency.get("Plan/Version") == 1

        def test_c(agency):
            assert agency.read("/") == {}

        @pytest.mark.agency(fresh=True)
        class TestAll:
            def test_d(self, agency):
                assert agency.exists("Plan/Version")

            @pytest.mark.agency(fresh=False)
            def test_e(self, agency):
                assert not agency.exists("Plan/Version")
    """)

    suite.passes(passed=5)


def test_existing_agencies_have_a_key_per_test_even_if_marked_fresh(suite):
    with agencysh.Cluster(agents=1) as cluster:
        suite.python("""
            @pytest.mark.agency(fresh=True)
            def test_a(agency):
                agency.set("x", 1)
                assert agency.read("/") == {"x": 1}
        """)

        suite.passes("--agencysh-endpoint", cluster.servers()[0].url, passed=1)


def test_scripts_have_the_agency_of_the_test(suite):
    suite.python("""
        def test_a(agency, agency_shell):
            agency.set("Target/x", 41)
            agency_shell.eval('agency::current().increment("Target/x")')
            assert agency.get("Target/x") == 42

        def test_b(agency_shell):
            assert agency_shell.eval('agency::current().get("Target/x")') is None

        def test_c(agency_shell, capsys):
            agency_shell.eval("print(1 + 1)")
            assert capsys.readouterr().out == "2" + chr(10)
    """)

    suite.passes(passed=3)


def test_scripts_that_break_their_servers_do_not_affect_other_tests(suite):
    suite.python("""
        def test_before(agency):
            agency.set("x", 1)

        def test_breaks(agency_shell):
            agency_shell.eval('''
                let c = cluster::current();
                for server in c.servers() { server.kill(9); }
            ''')

        def test_after(agency):
            assert all(agent["reachable"] for agent in agency.health()["agents"])

        def test_scripts_after(agency_shell):
            assert all(agent["reachable"] for agent in agency_shell.agency.health()["agents"])
    """)

    suite.passes(passed=4)


def test_runs_of_a_test_end_with_the_test(suite):
    suite.python("""
        import threading

        def count():
            return len(os.listdir("/proc/self/task"))

        def test_a(agency):
            agency.set("x", 1)

        before = []

        @pytest.mark.parametrize("round", range(4))
        def test_b(agency_shell, round):
            agency_shell.eval('agency::current().leader()')

        @pytest.mark.parametrize("round", range(4))
        def test_c(agency_cluster, round):
            agency_cluster.leader()

        def test_d(agency):
            assert count() < 40, count()
    """)

    suite.passes(passed=10)


def test_forked_tests_have_servers_of_their_own(suite):
    # as pytest-forked does
    suite.python(
        """
        from _pytest.runner import runtestprotocol

        def pytest_runtest_protocol(item):
            if "forked" in item.name:
                child = os.fork()
                if child == 0:
                    os._exit(any(report.failed for report in runtestprotocol(item, log=False)))
                assert os.waitpid(child, 0)[1] == 0
                return True
        """,
        name="conftest.py",
    )
    suite.python("""
        def test_a(agency):
            agency.set("x", 1)

        def test_forked(agency):
            agency.set("x", 2)
            assert agency.get("x") == 2

        def test_b(agency):
            assert agency.get("x") is None
    """)

    suite.passes(passed=2)
