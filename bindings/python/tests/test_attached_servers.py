"""Servers that an external harness controls."""

import threading

import pytest

import agencysh


class Harness(agencysh.ServerControl):
    def __init__(self, servers):
        self.servers, self.calls, self.error = servers, [], None

    def restart(self, name):
        self.calls.append((name, threading.get_ident()))
        if self.error:
            raise self.error
        self.servers.find("agent1").restart()


@pytest.fixture
def harness():
    with agencysh.Cluster(agents=1) as servers:
        yield Harness(servers)


@pytest.fixture
def cluster(harness):
    agent = {"name": "north", "endpoint": harness.servers.leader().endpoint}
    with agencysh.Cluster.attach({"agents": [agent]}, harness) as cluster:
        yield cluster


def test_the_harness_runs_on_the_callers_thread(harness, cluster):
    cluster.leader().restart()
    assert harness.calls == [("north", threading.get_ident())]


def test_servers_survive_missing_actions_and_the_end_of_the_cluster(harness, cluster):
    assert cluster.capabilities()["actions"] == ["restart"]
    for refused in (cluster.leader().kill, cluster.shutdown):
        with pytest.raises(agencysh.AgencyshError) as raised:
            refused()
        assert raised.value.kind == "cluster.not_ours"

    cluster.close()
    assert harness.calls == []
    assert harness.servers.find("agent1").state() == "running"


def test_the_exception_of_the_harness_is_the_cause(harness, cluster):
    harness.error = OSError("no such container")
    with agencysh.Shell(cluster=cluster) as shell:
        for call in (cluster.leader().restart, shell.servers.rolling_restart):
            with pytest.raises(agencysh.AgencyshError, match="failed to restart north") as raised:
                call()
            assert raised.value.kind == "cluster.harness_failed"
            assert raised.value.__cause__ is harness.error
        assert shell.agency.get("Supervision/Maintenance") is None


def test_a_script_cannot_catch_ctrl_c_in_the_harness(harness, cluster):
    harness.error = KeyboardInterrupt()
    with agencysh.Shell(cluster=cluster) as shell, pytest.raises(KeyboardInterrupt):
        shell.eval("for attempt in 0..3 { try { cluster::current().leader().restart() } catch {} }")
    assert len(harness.calls) == 1


def test_an_async_action_is_refused():
    class Asynchronous:
        async def kill(self, name):
            pass

    with pytest.raises(TypeError, match="not async"):
        agencysh.Cluster.attach({"agents": ["tcp://127.0.0.1:1"]}, Asynchronous())


def test_an_action_that_returns_an_awaitable_fails(harness):
    async def kill(name):
        pass

    harness.kill = lambda name: kill(name)
    with agencysh.Cluster.attach({"agents": [harness.servers.leader().endpoint]}, harness) as cluster:
        leader = cluster.leader()
        with pytest.raises(agencysh.AgencyshError, match="returned an awaitable"):
            leader.kill()


class Network:
    def __init__(self, servers):
        self.partition, self.heal = servers.partition, servers.heal


class OfferedNetwork(Network, agencysh.ServerControl):
    pass


@pytest.mark.parametrize("kind", [Network, OfferedNetwork])
def test_only_a_subclass_offers_partitions(kind):
    with agencysh.Cluster(agents=3) as own:
        servers = {"agents": [agent.url for agent in own.servers()]}
        with agencysh.Cluster.attach(servers, kind(own)) as cluster:
            assert cluster.capabilities()["partitions"] == (kind is OfferedNetwork)
            leader = cluster.leader()
            if kind is Network:
                with pytest.raises(agencysh.AgencyshError) as raised:
                    cluster.partition([[leader]])
                assert raised.value.kind == "cluster.unsupported"
            else:
                cluster.partition([[leader]])
                cluster.agency.set("x", 1)
                assert cluster.leader() != leader
            cluster.heal()
