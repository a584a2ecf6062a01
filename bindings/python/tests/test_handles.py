"""What all handles and modules have in common."""

from __future__ import annotations

import pydoc
import threading
import weakref
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

import agencysh
from agencysh import Shell

LAUNCH = {"backend": "simulated", "agents": 1, "dbservers": 3, "coordinators": 1}


@pytest.fixture
def shell() -> Iterator[Shell]:
    with Shell(launch=LAUNCH, seed=1, functions={"own": {"state": lambda server: server.state()}}) as shell:
        shell.db.create_database("shop", {"replicationVersion": "2"})
        shell.db.use_database("shop")
        yield shell


def test_handles_compare_as_in_scripts(shell: Shell) -> None:
    first, second, _ = shell.cluster.servers("dbserver")
    log = shell.logs.create()

    assert first == shell.cluster.find("dbserver1") == "dbserver1"
    assert first.id == first == first.short_name
    assert first not in [second, second.id, log, None, 1.5, shell.cluster]
    assert isinstance(log.id, int) and log == log.id and log.cluster == shell.cluster
    assert log in {log.id}
    assert set(log.participants()) - set(log.followers()) == {log.leader()}
    assert shell.agency.get("Supervision/Health")[first]["Status"] == "GOOD"
    assert shell.eval("agency::current()") == shell.agency != shell.agency.prefix("x")
    assert (str(first), repr(first)) == ("dbserver1", "<Server: dbserver1>")


def test_handles_pass_between_python_and_scripts(shell: Shell) -> None:
    server = shell.eval('fn state(given) { own::state(given.servers[0]) } cluster::current().find("dbserver1")')
    server.suspend()
    assert shell.call("state", {"servers": [server]}) == "suspended"

    shell.agency.set("x", [server])
    assert shell.agency.get("x") == [server.id]


def test_options_may_follow_omitted_arguments(shell: Shell) -> None:
    orders = shell.db.create("orders", timeout=60)
    assert orders.count(timeout=60) == 0
    assert orders.properties(timeout=60)["numberOfShards"] == 1
    assert shell.db.cursor("RETURN 1", batch_size=1).rest() == [1]
    assert shell.logs.create(leader="dbserver2").leader() == "dbserver2"
    assert shell.agency.config(timeout=60)["leaderId"] == shell.agency.leader()

    server = shell.cluster.servers(timeout=60)[1]
    server.kill(timeout=60)
    server.restart(timeout=60)
    assert server.state() == "running"


def test_python_functions_are_arguments_and_can_use_handles(shell: Shell) -> None:
    log = shell.logs.create()
    log.wait_until(lambda state: state["plan"]["currentTerm"]["term"] == log.term(), timeout=5)
    log.update_target(lambda target: {**target, "version": 77})
    assert log.read()["target"]["version"] == 77

    with pytest.raises(ZeroDivisionError):
        log.wait_until(lambda state: 1 / 0)
    with pytest.raises(TimeoutError):
        shell.wait.poll(lambda: log.leader().wait_until_failed(), timeout=1)


def test_every_timeout_is_a_timeout_error(shell: Shell) -> None:
    log, orders = shell.logs.create(), shell.db.create("orders")
    with pytest.raises(TimeoutError):
        log.wait_for_failover(log.leader(), timeout=1)

    shell.cluster.find("coordinator1").suspend()
    with pytest.raises(TimeoutError):
        orders.count(timeout=1)

    shell.cluster.leader().kill()
    for call in (log.term, log.bump_term, shell.cluster.leader):
        with pytest.raises(TimeoutError):
            call(timeout=1)


def test_mistakes_are_explained(shell: Any) -> None:
    server = shell.cluster.leader()
    with pytest.raises(AttributeError, match=r"did you mean 'suspend\(\)'"):
        server.suspnd()
    with pytest.raises(AttributeError, match="did you mean 'create'"):
        shell.logs.craete()
    with pytest.raises(AttributeError):
        server.name = "other"
    with pytest.raises(TypeError, match=r"stop\(self, \*\*options\)"):
        server.stop({"timeout": 1})
    with pytest.raises(agencysh.AgencyshError, match="timeout") as raised:
        server.stop(timout=1)
    assert "<call>" not in str(raised.value)
    with pytest.raises(ValueError, match="prefix"):
        shell.set_variable("own", shell.agency.prefix("x"))


def test_help_comes_from_the_reference() -> None:
    assert {"short_name", "kill", "reboot_id"} <= set(dir(agencysh.Server))
    assert "cut(self, from_, to)" in pydoc.plain(pydoc.render_doc(agencysh.Cluster))
    with Shell() as shell:
        assert "softWriteConcern" in pydoc.render_doc(shell.logs)


def test_the_limits_of_the_shell_apply() -> None:
    with Shell(launch=LAUNCH, permissions={"read_only": True}, deadline=60) as shell:
        with pytest.raises(agencysh.PermissionDenied):
            shell.jobs.clean_out("dbserver1")
        with pytest.raises(agencysh.Interrupted):
            shell.wait.poll(shell.interrupt)
        with pytest.raises(agencysh.DeadlineExceeded):
            shell.cluster.sleep(61)


def test_a_handle_keeps_its_shell_until_it_is_closed() -> None:
    shell = Shell(launch={"backend": "simulated", "agents": 1})
    server, reference = shell.cluster.leader(), weakref.ref(shell)
    del shell
    assert server.state() == "running"

    reference().close()
    with pytest.raises(agencysh.AgencyshError, match="closed"):
        server.state()
    assert "closed" in repr(server)


def test_servers_keep_their_names_after_close(shell: Shell) -> None:
    first, again, second = map(shell.cluster.find, ["dbserver1", "dbserver1", "dbserver2"])
    shell.close()
    assert first.name == "dbserver1" == first == again != second


def test_a_derived_agency_keeps_the_prefix(shell: Shell) -> None:
    shell.agency.prefix("P").with_velocypack(True).set("x", 1)
    assert (shell.agency.get("x"), shell.agency.get("P/x")) == (None, 1)


def test_within_applies_in_a_callback(shell: Shell) -> None:
    def check() -> bool:
        with pytest.raises(agencysh.DeadlineExceeded):
            shell.cluster.within(1).sleep(10)
        return True

    shell.wait.poll(check)


def test_handles_of_another_shell_do_not_escape_the_limits(shell: Shell) -> None:
    server = shell.cluster.find("dbserver1")
    server.suspend()
    with Shell(cluster=shell.cluster, permissions={"read_only": True}, deadline=1) as other:
        other.eval("""
            fn write(servers) { servers.agency().set("x", 1) }
            fn write_to(given) { given.set("x", 1) }
            fn ask(server) { server.request("GET", "/_api/version", #{ timeout: 30 }) }
        """)
        with pytest.raises(agencysh.PermissionDenied):
            other.call("write_to", shell.agency)
        with pytest.raises(agencysh.PermissionDenied):
            other.call("write", shell.cluster)

        limited = shell.cluster.within(10)
        with pytest.raises(agencysh.DeadlineExceeded):
            other.call("ask", server)
        limited.sleep(1)

        with agencysh.Cluster(agents=1, backend="simulated") as unrelated, pytest.raises(ValueError):
            other.call("ask", unrelated.leader())


def test_a_fault_does_not_wait_for_another_thread() -> None:
    with agencysh.Cluster(agents=1) as cluster:
        agent = cluster.leader()
        agent.suspend()
        resuming = threading.Timer(0.3, agent.resume)
        resuming.start()
        assert cluster.leader(timeout=20) == agent
        resuming.join()


def test_a_timeout_limits_the_wait_for_a_busy_shell() -> None:
    with ThreadPoolExecutor() as pool, Shell(launch={"backend": "embedded", "agents": 1}) as shell:

        def check() -> bool:
            error = pool.submit(shell.eval, "1", timeout=0.1).exception(20)
            return isinstance(error, agencysh.DeadlineExceeded)

        shell.wait.poll(check, timeout=20)
