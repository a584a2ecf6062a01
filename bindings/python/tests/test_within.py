"""The method `within` of agencies and clusters."""

from __future__ import annotations

import time

import pytest

import agencysh


def test_within_limits_waits(agency: agencysh.Agency) -> None:
    began = time.monotonic()
    short = agency.within(0.2)
    with pytest.raises(agencysh.DeadlineExceeded):
        short.wait_until("never", 1, timeout=None)

    # later calls fail too, also through an agency with a prefix
    for part in (short, short.prefix("x"), short.within(60)):
        with pytest.raises(agencysh.DeadlineExceeded):
            part.get("x")
    assert len(list(short.watch("x"))) <= 1
    assert time.monotonic() - began < 10

    # the original object is not affected
    agency.set("x", 1)
    assert agency.get("x") == 1 == agency.within(60).get("x")


def test_within_limits_watches(simulated: agencysh.Cluster) -> None:
    simulated.agency.set("x", 1)
    assert [change.value for change in simulated.agency.within(60).watch("x")] == [1]


def test_within_does_not_shut_down_the_cluster() -> None:
    with agencysh.Cluster(agents=1) as cluster:
        with cluster.within(60) as same:
            same.agency.set("x", 1)
        assert cluster.agency.get("x") == 1

        short = cluster.within(0.01)
        time.sleep(0.02)
        for use in (short.leader, short.servers, lambda: short.find("agent1").kill(), lambda: short.agency.get("x")):
            with pytest.raises(agencysh.DeadlineExceeded):
                use()
        assert cluster.agency.get("x") == 1
        assert [server.state() for server in cluster.servers()] == ["running"]


@pytest.mark.parametrize("seconds", [0, -1, float("nan"), float("inf")])
def test_within_rejects_invalid_seconds(agency: agencysh.Agency, seconds: float) -> None:
    with pytest.raises(ValueError, match="seconds"):
        agency.within(seconds)
