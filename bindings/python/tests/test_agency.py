"""The class Agency."""

from __future__ import annotations

import threading
import time
from typing import Any, Callable

import pytest

import agencysh
from agencysh import ABSENT


def test_optional_arguments(agency: agencysh.Agency) -> None:
    assert agency.get("x", ABSENT) is ABSENT
    assert agency.get("x", 7) == 7
    assert agency.increment("x") == 1
    assert agency.increment("x", step=-2) == -1


def test_cas_takes_absent_for_no_value(agency: agencysh.Agency) -> None:
    assert agency.cas("x", ABSENT, 1)
    assert not agency.cas("x", ABSENT, 2)
    assert agency.cas("x", 1, ABSENT)
    assert not agency.exists("x")


def test_update_is_atomic_between_threads(agency: agencysh.Agency) -> None:
    def count() -> None:
        for _ in range(10):
            agency.update("n", lambda n: (n or 0) + 1)

    threads = [threading.Thread(target=count) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert agency.get("n") == 40


def test_exceptions_of_callbacks_are_raised(agency: agencysh.Agency) -> None:
    error = LookupError("mine")

    def fail(value: Any) -> Any:
        raise error

    uses: list[Callable[[], Any]] = [
        lambda: agency.update("x", fail),
        lambda: agency.wait_until("x", fail, timeout=60),
    ]
    for use in uses:
        with pytest.raises(LookupError) as raised:
            use()
        assert raised.value is error

    with pytest.raises(TypeError, match="the new value: set is not None, bool"):
        agency.update("x", lambda old: {1})


def test_callbacks_may_use_the_agency(agency: agencysh.Agency) -> None:
    agency.set("other", 20)
    assert agency.update("x", lambda old: agency.get("other") + 1) == 21
    assert agency.wait_until("x", lambda value: agency.exists("other"), timeout=60) == 21


def test_read_returns_one_tree(shell: agencysh.Shell, agency: agencysh.Agency) -> None:
    agency.set("a/b", 1)
    agency.set("c", 2)
    assert agency.read(["a/b", "c", "missing"]) == {"a": {"b": 1}, "c": 2}
    assert agency.read("a") == {"a": {"b": 1}}
    assert agency.read("missing") == {}

    whole = shell.agency.read("Tests/test_read_returns_one_tree/c")
    assert whole == {"arango": {"Tests": {"test_read_returns_one_tree": {"c": 2}}}}

    with pytest.raises(ValueError):
        agency.read([])


def test_write_returns_a_result_per_transaction(agency: agencysh.Agency) -> None:
    first, second = agency.transact(
        [[{"n": 1}], ({"n": {"op": "increment", "step": 2}, "m": [1]}, {"n": {"old": 1}}, "an id of ours")]
    )
    assert 0 < first < second

    results = agency.transact([["n", "m"], [{"n": 9}], ["n"]])
    assert results[0] == {"n": 3, "m": [1]}
    assert results[1] > second
    assert results[2] == {"n": 9}


def test_prefixes_apply_to_all_operations(shell: agencysh.Shell, agency: agencysh.Agency) -> None:
    own = agency.prefix("deep").prefix("/er")
    own.set("/a", 1)
    own.set("b/c", 2)
    own.set("arango", 3)

    path = "Tests/test_prefixes_apply_to_all_operations/deep/er"
    assert shell.agency.get(path) == {"a": 1, "b": {"c": 2}, "arango": 3}
    assert own.get("") == own.get("/") == {"a": 1, "b": {"c": 2}, "arango": 3}
    assert shell.agency.prefix("/").get("arango/" + path + "/a") == 1
    assert repr(own) == f"<Agency below /arango/{path}>"


def test_watch_yields_each_change(agency: agencysh.Agency) -> None:
    with agency.watch("x", timeout=60) as changes:
        assert next(changes).value is ABSENT
        for value in (1, {"a": [2]}, None):
            agency.set("x", value)
            change = next(changes)
            assert change.value == value
            assert change.path == "/arango/Tests/test_watch_yields_each_change/x"

        agency.set("x/below", 1)
        assert next(changes).value == {"below": 1}

        agency.remove("x")
        assert next(changes).value is ABSENT
    assert list(changes) == []


def test_watch_ends_after_its_timeout(simulated: agencysh.Cluster) -> None:
    simulated.agency.set("x", 1)
    assert [change.value for change in simulated.agency.watch("x", timeout=60)] == [1]


def test_closing_the_shell_ends_a_watch() -> None:
    shell = agencysh.Shell(launch={"backend": "embedded", "agents": 1})
    changes = shell.agency.watch("x")
    next(changes)
    closing = threading.Timer(0.05, shell.close)
    closing.start()

    with pytest.raises(agencysh.AgencyshError) as raised:
        next(changes)
    closing.join()
    assert raised.value.kind == "host.closed"
    assert list(changes) == []


def test_wait_until_sees_changes_of_other_clients(agency: agencysh.Agency) -> None:
    timer = threading.Timer(0.05, lambda: agency.set("x", {"n": 3}))
    timer.start()
    assert agency.wait_until("x/n", lambda n: n is not None and n >= 3, timeout=60) == 3
    timer.join()
    assert agency.wait_until("x", {"n": 3}, timeout=60) == {"n": 3}

    assert agency.wait_until("y", ABSENT) is None
    assert agency.wait_until("y", None, timeout=None) is None


def test_wait_until_fails_after_its_timeout(simulated: agencysh.Cluster) -> None:
    agency = simulated.agency
    with pytest.raises(TimeoutError) as raised:
        agency.wait_until("x", 1, timeout=60)
    assert isinstance(raised.value, agencysh.DeadlineExceeded)
    assert raised.value.kind == "agency.wait_timeout"

    with pytest.raises(ValueError):
        agency.wait_until("x", 1, timeout=-1)


def test_agents_report_their_configuration() -> None:
    with agencysh.Shell(launch={"backend": "embedded", "agents": 3}) as shell:
        agency = shell.agency
        # the leader may change between two requests
        end = time.monotonic() + 60
        while True:
            leader, agents, health = agency.leader(), agency.agents(), agency.health()
            leaders = [agent for agent in agents if agency.config(agent)["leaderId"] == agent.id]
            leaders += [health["leader_id"], agency.config(leader)["leaderId"]]
            if health["healthy"] and leaders == [leader] * 3:
                break
            assert time.monotonic() < end, (leader, leaders, health)

        assert len(agents) == 3
        assert all(agent["reachable"] for agent in health["agents"])
        assert set(agency.config()["configuration"]["pool"]) == {agent.id for agent in agents}

        agency.set("x", 1)
        assert agency.state()["agency"]["arango"]["x"] == 1
        assert "log" in agency.state(leader)

        with pytest.raises(agencysh.AgencyshError) as raised:
            agency.config("nobody")
        assert raised.value.kind == "agency.unknown_agent"


@pytest.mark.parametrize("path", ["", "/", "jobs/", "jobs//1"])
def test_a_write_refuses_an_empty_key(agency: agencysh.Agency, path: str) -> None:
    agency.set("jobs/1", True)
    with pytest.raises(Exception, match="empty key"):
        agency.remove(path)
    with pytest.raises(Exception, match="empty key"):
        agency.set(path, 1)
    assert agency.get("jobs") == {"1": True}


@pytest.mark.parametrize("path", ["", "/", "jobs/", "jobs//1"])
def test_a_prefix_refuses_an_empty_key(agency: agencysh.Agency, path: str) -> None:
    with pytest.raises(Exception, match="empty key"):
        agency.prefix(path)


def test_the_root_as_a_prefix_can_be_written_to(shell: agencysh.Shell) -> None:
    shell.agency.prefix("/").set("arango/Tests/from_the_root", 1)
    assert shell.agency.get("Tests/from_the_root") == 1
