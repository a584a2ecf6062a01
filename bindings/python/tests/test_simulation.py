"""Simulated clusters: virtual time, seeds and faults."""

from __future__ import annotations

import time
from typing import Any

import pytest

import agencysh


def now(cluster: agencysh.Cluster) -> float:
    """Returns the time on the clock of the cluster."""
    with agencysh.Shell(cluster=cluster) as shell:
        return float(shell.eval("time::now()"))


def history(seed: int) -> list[Any]:
    """Returns the leaders before and after a failover, and the log of the second."""
    with agencysh.Cluster(backend="simulated", seed=seed) as cluster, agencysh.Shell(cluster=cluster) as shell:
        first = cluster.leader()
        first.kill()
        cluster.agency.set("x", 1)
        return [first.name, cluster.leader().name, shell.eval("agency::current().state().log")]


def test_a_cluster_has_the_given_seed_or_a_random_one() -> None:
    with agencysh.Cluster(agents=1, backend="simulated", seed=7) as cluster:
        assert (cluster.backend, cluster.seed, cluster.root) == ("simulated", 7, None)
    with agencysh.Cluster(agents=1, backend="simulated") as cluster:
        assert isinstance(cluster.seed, int)


def test_a_shell_starts_a_simulation_with_its_seed() -> None:
    with agencysh.Shell(launch={"backend": "simulated"}, seed=7) as shell:
        shell.eval('time::sleep(30); agency::current().set("x", 1)')
        assert (shell.cluster.seed, shell.agency.get("x")) == (7, 1)


def test_the_seed_determines_the_history() -> None:
    assert history(1) == history(1)
    assert len({history(seed)[0] for seed in range(1, 9)}) > 1


def test_time_passes_only_in_waits_of_the_cluster(simulated: agencysh.Cluster) -> None:
    begin = now(simulated)
    time.sleep(0.05)
    assert now(simulated) == begin

    simulated.sleep(30)
    assert now(simulated) - begin == pytest.approx(30, abs=0.002)


def test_a_watch_lets_time_pass_only_while_it_is_awaited(simulated: agencysh.Cluster) -> None:
    agency = simulated.agency
    agency.set("x", 1)
    with agency.watch("x") as changes:
        assert next(changes).value == 1
        begin = now(simulated)
        time.sleep(0.05)
        assert now(simulated) == begin

        agency.set("x", 2)
        assert next(changes).value == 2


def test_a_server_without_power_fails_and_returns() -> None:
    with agencysh.Cluster(dbservers=2, backend="simulated", seed=1) as cluster:
        server = cluster.find("dbserver1")
        status = f"Supervision/Health/{server.id}/Status"
        assert cluster.agency.get(status) == "GOOD"

        cluster.find("dbserver1").power_off()
        cluster.sleep(15)
        assert cluster.agency.get(status) == "FAILED"

        cluster.find("dbserver1").restart()
        cluster.sleep(5)
        assert cluster.agency.get(status) == "GOOD"


def test_a_leader_that_cannot_send_is_replaced(simulated: agencysh.Cluster) -> None:
    leader = simulated.leader()
    for follower in set(simulated.servers()) - {leader}:
        simulated.cut(leader, follower)
    simulated.sleep(10)
    assert simulated.leader() != leader


def test_a_delay_slows_requests_until_the_network_is_healed() -> None:
    with agencysh.Cluster(agents=1, backend="simulated", seed=1) as cluster:

        def time_of_a_read() -> float:
            begin = now(cluster)
            cluster.agency.get("x")
            return now(cluster) - begin

        cluster.delay("agent1", 0.5)
        assert time_of_a_read() == pytest.approx(0.5, abs=0.01)
        cluster.heal()
        assert time_of_a_read() < 0.01


def test_writes_are_applied_once_although_responses_are_lost() -> None:
    with agencysh.Cluster(agents=1, backend="simulated", seed=1) as cluster:
        cluster.lose_responses("agent1")
        with pytest.raises(agencysh.ConnectionFailed) as raised:
            cluster.agency.get("x")
        assert raised.value.kind == "agency.reset"

        cluster.lose_responses("agent1", 0.3)
        for _ in range(20):
            cluster.agency.increment("x")
        assert cluster.agency.get("x") == 20

        with pytest.raises(agencysh.AgencyshError, match="between 0 and 1"):
            cluster.lose_responses("agent1", 2)


def test_a_deadline_is_in_virtual_time() -> None:
    with agencysh.Cluster(agents=1, backend="simulated", seed=7) as cluster:
        agency = cluster.agency.within(10)
        cluster.sleep(9)
        agency.set("x", 1)
        cluster.sleep(2)
        with pytest.raises(agencysh.DeadlineExceeded):
            agency.get("x")
