"""Ctrl-C, and interrupts from other threads."""

from __future__ import annotations

import textwrap
import threading
from typing import Any, Callable

import pytest

import agencysh

# Sends SIGINT to the process during a wait, and prints how long the wait continued.
PRELUDE = """
    import os, signal, sys, threading, time
    import agencysh

    sent = []

    def interrupt():
        sent.append(time.monotonic())
        os.kill(os.getpid(), signal.SIGINT)

    def soon():
        threading.Timer(0.15, interrupt).start()

    def measured(wait):
        try:
            wait()
        except KeyboardInterrupt:
            print("ended after", time.monotonic() - sent[0])
        else:
            print("not interrupted")
"""

WAITS = {
    "eval": """
        with agencysh.Shell(functions={"own": {"soon": soon}}) as shell:
            measured(lambda: shell.eval("own::soon(); time::sleep(60)"))
            assert shell.eval("1") == 1
    """,
    "computation": """
        with agencysh.Shell(functions={"own": {"soon": soon}}) as shell:
            measured(lambda: shell.eval("own::soon(); loop { try { loop { } } catch { } }"))
    """,
    "call": """
        with agencysh.Shell(functions={"own": {"soon": soon}}) as shell:
            shell.eval("fn wait() { own::soon(); time::sleep(60) }")
            measured(lambda: shell.call("wait"))
    """,
    "simulation": """
        with agencysh.Cluster(backend="simulated") as cluster:
            measured(lambda: soon() or cluster.sleep(1_000_000))
            cluster.agency.set("x", 1)
    """,
    "watch": """
        with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell:
            with shell.agency.watch("x") as changes:
                next(changes)
                measured(lambda: soon() or next(changes))
            shell.agency.set("x", 1)
    """,
    "wait_until": """
        with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell:
            measured(lambda: shell.agency.wait_until("x", lambda value: soon(), timeout=60))
            shell.agency.set("x", 1)
    """,
    "operation": """
        with agencysh.Cluster(agents=1) as cluster:
            agency = cluster.agency
            agency.set("x", 1)
            cluster.find("agent1").suspend()
            measured(lambda: soon() or agency.get("x"))
            cluster.find("agent1").resume()
            assert agency.get("x") == 1
    """,
    "unreachable": """
        with agencysh.Shell(endpoints="http://127.0.0.1:1", timeout=60, connect_timeout=60) as shell:
            agency = shell.agency
            measured(lambda: soon() or agency.get("x"))
    """,
    "turn": """
        begun = threading.Event()
        with agencysh.Shell(functions={"own": {"begun": begun.set}}) as shell:
            def run():
                try:
                    shell.eval("own::begun(); time::sleep(60)")
                except agencysh.Interrupted:
                    pass
            other = threading.Thread(target=run)
            other.start()
            begun.wait()
            measured(lambda: soon() or shell.eval("1"))
            shell.interrupt()
            other.join()
    """,
    "tests": """
        import pathlib, tempfile
        folder = tempfile.TemporaryDirectory()
        (pathlib.Path(folder.name) / "some_test.rhai").write_text("fn test_wait() { own::soon(); time::sleep(60) }")
        # A simulated sleep could be over before the signal.
        with agencysh.Shell(launch={"backend": "embedded", "agents": 1}, functions={"own": {"soon": soon}}) as shell:
            measured(lambda: shell.test(folder.name))
        folder.cleanup()
    """,
    "start": """
        # the program does not become ready
        measured(lambda: soon() or agencysh.Cluster(agents=1, backend="processes", arangod=sys.argv[1]))
    """,
    "functions that use agencysh": """
        with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell, agencysh.Shell() as other:
            def wait(value):
                soon()
                other.eval("time::sleep(60)")
            measured(lambda: shell.agency.update("x", wait))
            assert not shell.agency.exists("x")
    """,
}


@pytest.mark.parametrize("wait", WAITS)
def test_ctrl_c_interrupts_every_wait(wait: str, python: Any, tmp_path: Any) -> None:
    program = tmp_path / "program"
    program.write_text("#!/bin/sh\nexec sleep 60\n")
    program.chmod(0o755)

    text = textwrap.dedent(PRELUDE) + textwrap.dedent(WAITS[wait])
    word, after, seconds = python(text, str(program)).split()
    assert (word, after) == ("ended", "after")
    # without the interrupt, it waits for a minute
    assert float(seconds) < 10


def test_runs_continue_if_signal_handlers_do_not_raise(python: Any) -> None:
    printed = python(
        """
        import os, signal, threading
        import agencysh
        seen = []
        signal.signal(signal.SIGUSR1, lambda number, frame: seen.append(agencysh.Shell().eval("1 + 1")))
        def handled():
            os.kill(os.getpid(), signal.SIGUSR1)
            while not seen:
                pass
            return seen
        with agencysh.Shell(functions={"own": {"handled": handled}}) as shell:
            print(shell.eval("own::handled()"))
        """
    )
    assert printed == "[2]\n"


def test_exceptions_of_signal_handlers_are_raised(python: Any) -> None:
    printed = python(
        """
        import os, signal
        import agencysh
        def fail(number, frame):
            raise LookupError(number)
        signal.signal(signal.SIGUSR1, fail)
        kill = lambda: os.kill(os.getpid(), signal.SIGUSR1)
        with agencysh.Shell(functions={"own": {"kill": kill}}) as shell:
            try:
                shell.eval("own::kill(); time::sleep(60)")
            except LookupError as error:
                print(error.args[0] == signal.SIGUSR1)
        """
    )
    assert printed == "True\n"


def after(event: threading.Event, do: Callable[[], None]) -> threading.Thread:
    """Starts a thread that calls a function after an event."""

    def wait() -> None:
        event.wait()
        do()

    thread = threading.Thread(target=wait)
    thread.start()
    return thread


def test_other_threads_interrupt_scripts() -> None:
    begun = threading.Event()
    with agencysh.Shell(functions={"own": {"begun": begun.set}}) as shell:
        thread = after(begun, shell.interrupt)
        with pytest.raises(agencysh.Interrupted) as raised:
            shell.eval("own::begun(); time::sleep(60)")
        thread.join()
        assert raised.value.kind == "run.interrupted"
        assert shell.eval("1") == 1
        # without a run an interrupt has no effect
        shell.interrupt()
        assert shell.eval("1") == 1


def test_other_threads_interrupt_operations(shell: agencysh.Shell, agency: agencysh.Agency) -> None:
    begun = threading.Event()
    thread = after(begun, shell.interrupt)
    with pytest.raises(agencysh.Interrupted):
        agency.wait_until("x", lambda value: begun.set(), timeout=60)
    thread.join()
    agency.set("x", 1)
    assert agency.get("x") == 1


def test_other_threads_interrupt_and_close_watches(shell: agencysh.Shell, agency: agencysh.Agency) -> None:
    changes = agency.watch("x")
    next(changes)
    ended = threading.Event()

    def interrupt() -> None:
        # an interrupt before the wait has no effect
        while not ended.wait(0.05):
            shell.interrupt()

    thread = threading.Thread(target=interrupt)
    thread.start()
    try:
        with pytest.raises(agencysh.Interrupted):
            next(changes)
    finally:
        ended.set()
        thread.join()

    agency.set("x", 1)
    assert next(changes).value == 1

    timer = threading.Timer(0.05, changes.close)
    timer.start()
    assert list(changes) == []


def test_closing_a_shell_aborts_its_run() -> None:
    begun = threading.Event()
    shell = agencysh.Shell(functions={"own": {"begun": begun.set}})
    thread = after(begun, shell.close)
    with pytest.raises(agencysh.Interrupted):
        shell.eval("own::begun(); time::sleep(60)")
    thread.join()
    with pytest.raises(agencysh.AgencyshError):
        shell.eval("1")


def test_signals_reach_a_child_that_a_thread_has_forked(python: Callable[..., str]) -> None:
    python(
        """
        import os, signal, threading
        import agencysh

        def fork():
            agencysh.Shell().eval("1")
            child = os.fork()
            if child == 0:
                shell = agencysh.Shell(deadline=30)
                try:
                    signal.setitimer(signal.ITIMER_REAL, 0.2)
                    shell.eval("loop { }")
                except KeyboardInterrupt:
                    os._exit(0)
                os._exit(1)
            codes.append(os.waitpid(child, 0)[1])

        codes = []
        signal.signal(signal.SIGALRM, signal.default_int_handler)
        thread = threading.Thread(target=fork)
        thread.start()
        thread.join()
        assert codes == [0], codes
        """
    )
