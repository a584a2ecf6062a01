"""Several threads and shells, and their cleanup."""

from __future__ import annotations

import threading
import weakref
from typing import Any, Callable

import pytest

import agencysh


def test_other_threads_run_while_a_script_waits(with_enough_time: Any) -> None:
    counted = 0
    ends = threading.Event()

    def count() -> None:
        nonlocal counted
        while not ends.is_set():
            counted += 1

    thread = threading.Thread(target=count)
    thread.start()
    try:
        with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell:

            def check(wait: Callable[[], object]) -> None:
                before = counted
                wait()
                assert counted - before > 1000

            with_enough_time(0.2, lambda seconds: check(lambda: shell.eval(f"time::sleep({seconds})")))
            with_enough_time(1, lambda seconds: check(lambda: list(shell.agency.watch("x", timeout=seconds))))
    finally:
        ends.set()
        thread.join()


def test_two_shells_run_at_the_same_time() -> None:
    meets = threading.Barrier(2, timeout=60)

    def meet() -> None:
        meets.wait()

    results: list[Any] = []

    def run(number: int) -> None:
        with agencysh.Shell(launch={"backend": "embedded", "agents": 1}, functions={"own": {"meet": meet}}) as shell:
            shell.agency.set("number", number)
            results.append(shell.eval('own::meet(); agency::current().get("number")'))

    threads = [threading.Thread(target=run, args=(number,)) for number in (1, 2)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert sorted(results) == [1, 2]


def test_threads_run_one_at_a_time_in_a_shell() -> None:
    inside: list[int] = []
    most: list[int] = []

    def enter() -> None:
        inside.append(1)
        most.append(len(inside))

    def leave() -> None:
        inside.pop()

    with agencysh.Shell(functions={"own": {"enter": enter, "leave": leave}}) as shell:

        def run() -> None:
            for _ in range(5):
                shell.eval("own::enter(); time::sleep(0.001); own::leave()")

        threads = [threading.Thread(target=run) for _ in range(4)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
    assert most == [1] * 20


def test_closed_shells_leave_no_thread_and_no_file(python: Any) -> None:
    printed = python(
        """
        import gc, os, time
        import agencysh

        def counts():
            gc.collect()
            return len(os.listdir("/proc/self/task")), len(os.listdir("/proc/self/fd"))

        def settled(most):
            end = time.monotonic() + 30
            while any(now > then for now, then in zip(counts(), most)) and time.monotonic() < end:
                time.sleep(0.01)
            return counts()

        def use(shell):
            shell.eval("fn f() { 1 }")
            assert shell.call("f") == 1

        def use_agency(shell):
            shell.agency.set("x", 1)
            shell.eval('agency::current().get("x")')
            changes = shell.agency.watch("x")
            next(changes)
            return shell.agency

        # initializes everything that exists once per process
        with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell:
            use(shell)
            use_agency(shell)
        del shell
        before = settled((1, 3))
        for number in range(200):
            with agencysh.Shell() as shell:
                use(shell)
        for number in range(20):
            with agencysh.Shell(launch={"backend": "embedded", "agents": 1}, functions={"own": {"f": len}}) as shell:
                use_agency(shell)
        # neither is closed
        for number in range(10):
            shell = agencysh.Shell(launch={"backend": "embedded", "agents": 1})
            use(shell)
            use_agency(shell)
        cluster = agencysh.Cluster(agents=1)
        del shell, cluster
        print(before, settled(before))
        """
    )
    before, after = eval(printed.replace(") (", "), ("))
    assert after[0] <= before[0] and after[1] <= before[1], printed


def test_a_process_exits_with_open_shells(python: Any) -> None:
    python(
        """
        import threading
        import agencysh
        shell = agencysh.Shell(launch={"backend": "embedded", "agents": 3})
        agency = shell.agency
        agency.set("x", 1)
        changes = agency.watch("x")
        next(changes)
        threading.Thread(target=lambda: agency.wait_until("x", 2, timeout=60), daemon=True).start()
        threading.Thread(target=lambda: agencysh.Shell().eval("time::sleep(60)"), daemon=True).start()
        """
    )


@pytest.mark.parametrize(
    "call",
    [
        'agency.wait_until("x", pause)',
        'agency.update("x", pause)',
        "agencysh.Shell(limits=SlowMapping())",
        "agencysh.Cluster(agents=1, options=SlowMapping())",
    ],
)
def test_a_process_exits_while_a_call_of_a_daemon_thread_needs_python(python: Any, call: str) -> None:
    python(
        f"""
        import sys, threading, time
        import agencysh

        class SlowShutdown:
            def __del__(self, sleep=time.sleep):
                sleep(0.3)

        class SlowMapping:
            def keys(self):
                return pause(None) or []

        def pause(_):
            called.set()
            time.sleep(0.05)

        called = threading.Event()
        shell = agencysh.Shell(launch={{"backend": "embedded", "agents": 1}})
        agency = shell.agency
        agency.set("x", 1)
        # the daemon thread wakes up while the interpreter destroys this
        sys.modules["slow"] = SlowShutdown()
        threading.Thread(target=lambda: {call}, daemon=True).start()
        called.wait()
        """
    )


def test_shells_in_reference_cycles_are_collected(python: Any) -> None:
    python(
        """
        import gc
        import agencysh

        class Bank(agencysh.Shell):
            def __init__(self):
                launch = {"backend": "embedded", "agents": 1}
                super().__init__(launch=launch, functions={"bank": {"balance": self.balance}}, output=self.write)
                self.agency.set("x", 1)

            def balance(self):
                return 7

            def write(self, text):
                pass

            def __del__(self):
                ended.append(True)

        ended = []
        assert Bank().eval("print(1); bank::balance()") == 7
        gc.collect()
        assert ended == [True]
        """
    )


def test_cancelling_an_ended_call_does_not_interrupt_the_next_one_of_its_thread() -> None:
    ended = agencysh.CancelToken()
    with agencysh.Shell(functions={"own": {"cancel": ended.cancel}}) as shell:
        ended.run(lambda: None)
        assert shell.eval("own::cancel(); 7") == 7


def test_an_agency_keeps_its_servers() -> None:
    launch = {"backend": "embedded", "agents": 1}
    for agency in (agencysh.Shell(launch=launch).agency, agencysh.Cluster(agents=1).agency):
        agency.set("x", 1)
        assert agency.get("x") == 1


def test_closing_a_shell_stops_its_servers_in_spite_of_an_agency_with_a_deadline() -> None:
    with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell:
        agency = shell.cluster.within(60).agency
        agency.set("x", 1)
    with pytest.raises(agencysh.AgencyshError):
        agency.within(1).get("x")


def test_objects_can_have_weak_references() -> None:
    shell, cluster = agencysh.Shell(), agencysh.Cluster(agents=1)
    for thing in (shell, cluster, cluster.agency):
        assert weakref.ref(thing)() is thing
