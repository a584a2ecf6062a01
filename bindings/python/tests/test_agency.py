"""The class Agency."""

from __future__ import annotations

import inspect
import re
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


ANY = object()

# The arguments of each operation, its result, and the value of the key `q` afterwards. That begins as [1, 2].
OPERATIONS: dict[str, tuple[tuple[Any, ...], Any, Any]] = {
    "agents": ((), ANY, [1, 2]),
    "always": (("q", bool, lambda: 5), 5, [1, 2]),
    "cas": (("q", [1, 2], 3), True, 3),
    "config": ((), ANY, [1, 2]),
    "erase": (("q", 1), ANY, [2]),
    "exists": (("q",), True, [1, 2]),
    "get": (("q",), [1, 2], [1, 2]),
    "health": ((), ANY, [1, 2]),
    "increment": (("n",), 8, [1, 2]),
    "inquire": (("id",), ANY, [1, 2]),
    "leader": ((), ANY, [1, 2]),
    "poll": ((1,), ANY, [1, 2]),
    "pop": (("q",), 2, [1]),
    "prepend": (("q", 0), ANY, [0, 1, 2]),
    "preview": (([[{"q": 3}, {"n": {"old": 7}}]],), lambda it: it["applied"] == [True] and "undo" not in it, [1, 2]),
    "push": (("q", 3), ANY, [1, 2, 3]),
    "read": (("q",), {"q": [1, 2]}, [1, 2]),
    "read_tree": (("q",), {"q": [1, 2]}, [1, 2]),
    "remove": (("q",), ANY, None),
    "replace": (("q", 1, 3), ANY, [3, 2]),
    "request": (("GET", "/_api/agency/config"), lambda it: it["code"] == 200, [1, 2]),
    "select": (("*",), [{"path": "n", "value": 7}, {"path": "q", "value": [1, 2]}], [1, 2]),
    "set": (("q", 3), ANY, 3),
    "shift": (("/q",), 1, [2]),
    "state": ((), lambda it: "Plan" in it["agency"]["arango"], [1, 2]),
    "transact": (([["q"]],), [{"q": [1, 2]}], [1, 2]),
    "transient": (([[{"t": 1}], ["t"]],), [True, {"t": 1}], [1, 2]),
    "tree": (("q",), [1, 2], [1, 2]),
    "unique_id": ((), ANY, [1, 2]),
    "update": (("q", lambda queue: queue[::-1]), [2, 1], [2, 1]),
    "wait_until": (("q", bool), [1, 2], [1, 2]),
    "watch": (("q",), lambda it: next(it).value == [1, 2], [1, 2]),
    "write": (([[{"q": 3}, {"n": {"old": 7}}]],), ANY, 3),
}
METHODS = {name for name in dir(agencysh.Agency) if not name.startswith("_")}


@pytest.mark.parametrize("name", sorted(METHODS - {"endpoints", "prefix", "with_velocypack", "within"}))
def test_each_operation_has_a_prefix_and_a_timeout(name: str) -> None:
    arguments, expected, after = OPERATIONS[name]
    with agencysh.Cluster(agents=1, backend="simulated", seed=1) as cluster:
        cluster.agency.set("Own", {"q": [1, 2], "n": 7})
        own = cluster.agency.prefix("Own")

        result = getattr(own, name)(*arguments, timeout=5)
        assert expected is ANY or (expected(result) if callable(expected) else result == expected)
        assert cluster.agency.get("Own/q") == after
        if name == "watch":
            return

        # With the default timeout, the deadline would come first.
        cluster.leader().suspend()
        with pytest.raises(agencysh.AgencyshError) as raised:
            getattr(own.within(20), name)(*arguments, timeout=1)
        assert not raised.value.kind.startswith("deadline.")


def test_the_documentation_names_the_methods_that_wait_for_the_shell() -> None:
    paragraph = str(agencysh.Agency.__doc__).split("\n\n")[1]
    in_shell = {name for name in METHODS if inspect.isfunction(getattr(agencysh.Agency, name))}
    assert set(re.findall("`(.*?)`", paragraph)) == in_shell
