"""Simulated clusters: virtual time, seeds and faults."""

from __future__ import annotations

import time

import pytest

import agencysh


def now(cluster: agencysh.Cluster) -> float:
    """Returns the time on the clock of the cluster."""
    with agencysh.Shell(cluster=cluster) as shell:
        return float(shell.eval("time::now()"))


def test_a_cluster_has_the_given_seed_or_a_random_one() -> None:
    with agencysh.Cluster(agents=1, backend="simulated", seed=7) as cluster:
        assert (cluster.backend, cluster.seed, cluster.root) == ("simulated", 7, None)
    with agencysh.Cluster(agents=1, backend="simulated") as cluster:
        assert isinstance(cluster.seed, int)


def test_a_shell_starts_a_simulation_with_its_seed() -> None:
    with agencysh.Shell(launch={"backend": "simulated"}, seed=7) as shell:
        shell.eval('time::sleep(30); agency::current().set("x", 1)')
        assert (shell.cluster.seed, shell.agency.get("x")) == (7, 1)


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


def test_a_lost_response_is_a_connection_error() -> None:
    with agencysh.Cluster(agents=1, backend="simulated", seed=1) as cluster:
        cluster.lose_responses("agent1")
        with pytest.raises(agencysh.ConnectionFailed) as raised:
            cluster.agency.get("x")
        assert raised.value.kind == "agency.reset"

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


def test_a_fault_takes_handles_in_nested_lists() -> None:
    with agencysh.Cluster(backend="simulated", seed=1) as cluster:
        leader = cluster.leader()
        cluster.partition([[leader]])
        cluster.sleep(10)
        assert cluster.leader() != leader
