"""Shells and clusters in test harnesses: threads, forks, exceptions of test frameworks, asyncio."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextvars
import multiprocessing
import os
import pathlib
import sqlite3
import subprocess
import sys
import threading
import time
import unittest
from typing import Any, Callable

import pytest

import agencysh

NAME = contextvars.ContextVar("NAME", default="")


def in_child(work: Callable[[], object]) -> str:
    """Runs a function in a forked process; returns its result or error as a string."""

    def run(sender: Any) -> None:
        try:
            sender.send(str(work()))
        except agencysh.AgencyshError as error:
            sender.send(error.kind)

    context = multiprocessing.get_context("fork")
    receiver, sender = context.Pipe(duplex=False)
    process = context.Process(target=run, args=(sender,))
    process.start()
    try:
        assert receiver.poll(60), "the child hangs"
        result = str(receiver.recv())
        process.join(60)
        assert process.exitcode == 0
        return result
    finally:
        process.kill()
        process.join()


def test_functions_run_on_the_thread_of_the_caller() -> None:
    lock, local = threading.RLock(), threading.local()
    database = sqlite3.connect(":memory:")
    local.name = "local"
    NAME.set("context")

    def read_values() -> list[Any]:
        with lock:
            return [database.execute("select 7").fetchone()[0], local.name, NAME.get(), threading.get_ident()]

    with agencysh.Shell(deadline=60, functions={"own": {"values": read_values}}) as shell, lock:
        assert shell.eval("own::values()") == [7, "local", "context", threading.get_ident()]
        shell.eval("fn f() { own::values() }")
        assert shell.call("f")[3] == threading.get_ident()


@pytest.mark.parametrize(
    "error",
    [
        pytest.fail.Exception("failed"),
        pytest.skip.Exception("skipped"),
        pytest.exit.Exception("ended"),
        unittest.SkipTest("skipped"),
        KeyboardInterrupt(),
        SystemExit(3),
    ],
)
def test_scripts_cannot_catch_the_exceptions_of_test_frameworks(error: BaseException) -> None:
    def check() -> None:
        raise error

    codes = [
        "try { own::check(); } catch { } 1",
        "try { own::check() } catch { }",
        "time::interrupt_sets_deadline(true); loop { try { own::check(); } catch { } }",
        "fn f() { try { own::check() } catch { 2 } } [1].map(|n| f())",
    ]
    with agencysh.Shell(functions={"own": {"check": check}}) as shell:
        for code in codes:
            with pytest.raises(type(error)) as raised:
                shell.eval(code)
            assert raised.value is error
        assert shell.eval("1") == 1


def test_a_forked_child_cannot_use_the_objects_of_its_parent() -> None:
    launch = {"backend": "embedded", "agents": 1}
    with agencysh.Shell(launch=launch, deadline=60) as shell, agencysh.Cluster(agents=1) as cluster:
        agency, changes = shell.agency, cluster.agency.watch("x")
        assert shell.eval("1") == 1
        next(changes)
        uses: list[Callable[[], object]] = [
            lambda: shell.eval("1"),
            lambda: shell.cluster,
            lambda: agency.get("x"),
            lambda: cluster.agency.get("x"),
            lambda: cluster.find("agent1").kill(),
            lambda: agencysh.Shell(cluster=cluster),
            lambda: next(changes),
        ]
        for use in uses:
            assert in_child(use) == "host.forked"

        # they still belong to the parent
        assert in_child(lambda: (shell.close(), cluster.close(), changes.close())) == "(None, None, None)"
        assert shell.eval('agency::current().set("x", 1); agency::current().get("x")') == 1
        assert cluster.agency.get("x") is None


def test_a_forked_child_has_its_own_shells() -> None:
    def work() -> object:
        with agencysh.Shell(launch={"backend": "embedded", "agents": 1}, deadline=30) as own:
            return own.eval('agency::current().set("x", 7); agency::current().get("x")')

    with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell:
        shell.agency.set("x", 1)
        assert in_child(work) == "7"
        assert shell.agency.get("x") == 1


@pytest.mark.parametrize("backend", ["embedded", "processes"])
def test_a_child_that_exits_leaves_the_servers_of_its_parent_alone(python: Any, backend: str) -> None:
    python(
        """
        import os, sys
        import agencysh
        cluster = agencysh.Cluster(agents=1, backend=sys.argv[1])
        cluster.agency.set("x", 1)
        child = os.fork()
        if child == 0:
            sys.exit(0)
        assert os.waitpid(child, 0)[1] == 0
        assert cluster.root is None or cluster.root.exists()
        cluster.find("agent1").restart()
        assert cluster.agency.exists("x") or sys.argv[1] == "embedded"
        """,
        backend,
    )


def test_by_default_scripts_only_compute_and_use_their_agency() -> None:
    codes = [
        'fs::read("/etc/passwd")',
        'env::get("HOME")',
        'process::run("true", [])',
        'http::get("http://127.0.0.1:1")',
    ]
    with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell:
        shell.eval('agency::current().set("x", 1)')
        for code in codes:
            with pytest.raises(agencysh.PermissionDenied):
                shell.eval(code)
    with agencysh.Shell(permissions={"files": ["/etc"]}) as shell:
        assert shell.eval('fs::read("/etc/passwd")')


def test_messages_name_settings_instead_of_options() -> None:
    codes = [
        "loop {}",
        'fs::read("/etc/passwd")',
        "agency::current()",
        "cluster::current()",
        'let a = "x"; loop { a += a; }',
    ]
    with agencysh.Shell(deadline=0.3, limits={"string_size": 1000}) as shell:
        for code in codes:
            with pytest.raises(agencysh.AgencyshError) as raised:
                shell.eval(code)
            assert " --" not in str(raised.value)


def test_timeouts_of_waits_have_the_last_and_the_expected_value(simulated: agencysh.Cluster) -> None:
    agency = simulated.agency
    agency.set("state", "running")

    with pytest.raises(agencysh.DeadlineExceeded, match='is "running", expected "done"'):
        agency.wait_until("state", "done", timeout=10)
    with pytest.raises(agencysh.DeadlineExceeded, match="is absent, expected 7"):
        agency.wait_until("missing", 7, timeout=10)


def test_a_shell_can_be_subclassed_with_other_arguments() -> None:
    class Bank(agencysh.Shell):
        def __init__(self, balance: int) -> None:
            super().__init__(functions={"bank": {"balance": self.balance}})
            self.start = balance

        def balance(self) -> int:
            return self.start

    with Bank(7) as bank:
        assert bank.eval("bank::balance()") == 7


def test_functions_can_use_the_agency_of_their_shell() -> None:
    functions = {"own": {"set": lambda value: shell.agency.set("x", value)}}
    with agencysh.Shell(launch={"backend": "embedded", "agents": 1}, functions=functions) as shell:
        assert shell.eval('own::set(7); agency::current().get("x")') == 7
        assert shell.agency.get("x") == 7


def test_shells_work_with_asyncio() -> None:
    async def work() -> None:
        NAME.set("task")
        with agencysh.Shell(functions={"own": {"name": NAME.get}}) as shell:
            assert await shell.eval_async("fn twice(n) { 2 * n } own::name()") == "task"
            assert await shell.call_async("twice", 21) == 42
            with pytest.raises(agencysh.ScriptError):
                await shell.eval_async("throw 1")
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(shell.eval_async("time::sleep(60)"), 0.1)
            assert shell.eval("1") == 1

    asyncio.run(work())


def test_cancelling_a_call_ends_no_other() -> None:
    started, finish = threading.Event(), threading.Event()

    def block() -> None:
        started.set()
        assert finish.wait(60)

    def stop() -> None:
        raise StopIteration

    async def work() -> None:
        with agencysh.Shell(functions={"own": {"block": block, "stop": stop}}) as shell:
            running = asyncio.ensure_future(shell.eval_async("own::block(); 7"))
            while not started.is_set():
                await asyncio.sleep(0.01)
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(shell.eval_async("1"), 0.1)
            assert not running.done()
            finish.set()
            assert await running == 7
            with pytest.raises(RuntimeError):
                await asyncio.wait_for(shell.eval_async("own::stop()"), 60)

    asyncio.run(work())


def test_ctrl_c_ends_a_function_that_blocks(python: Any) -> None:
    python(
        """
        import os, signal, threading
        import agencysh
        lock = threading.Lock()
        lock.acquire()
        def wait():
            threading.Timer(0.2, lambda: os.kill(os.getpid(), signal.SIGINT)).start()
            lock.acquire()
        with agencysh.Shell(functions={"own": {"wait": wait}}) as shell:
            try:
                shell.eval("try { own::wait(); } catch { } 1")
            except KeyboardInterrupt:
                pass
            else:
                raise SystemExit("not interrupted")
        """
    )


def test_an_idle_child_keeps_no_port_of_a_killed_server_open() -> None:
    with agencysh.Cluster(agents=3) as cluster, multiprocessing.get_context("fork").Pool(1):
        leader = cluster.leader()
        leader.kill()
        cluster.agency.set("x", 1)
        leader.restart()


def is_running(pid: int) -> bool:
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except OSError:
        return False


def test_servers_end_with_a_killed_harness_whose_child_lives_on(tmp_path: pathlib.Path) -> None:
    program = """
import os, sys
import agencysh
cluster = agencysh.Cluster(agents=1, backend="processes")
if os.fork() == 0:
    sys.stdin.read()
    os._exit(0)
print(cluster.servers()[0].status()["pid"], flush=True)
sys.stdin.read()
"""
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    # the end of the block closes stdin, which ends the child
    with subprocess.Popen(
        [sys.executable, "-c", program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment
    ) as harness:
        assert harness.stdout is not None
        agent = int(harness.stdout.readline())
        harness.kill()

        deadline = time.monotonic() + 60
        while is_running(agent):
            assert time.monotonic() < deadline, "the agent still runs"
            time.sleep(0.05)


def test_an_interrupted_start_leaves_no_incomplete_cluster(
    tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    read = 'agency::current().get("Plan/Version")'

    async def cancel_start(shell: agencysh.Shell) -> None:
        start = asyncio.ensure_future(shell.eval_async(read))
        while not start.done() and not any(tmp_path.glob("*/agent*/*/agent.json")):
            await asyncio.sleep(0.001)
        start.cancel()
        await asyncio.wait([start])

    with agencysh.Shell(launch={"agents": 3}) as shell:
        asyncio.run(cancel_start(shell))
        assert shell.eval(read) == 1


def test_a_secret_file_may_have_a_relative_path(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "secret").write_text("not for others")
    with agencysh.Cluster(agents=1, backend="processes", jwt_secret_file="secret") as cluster:
        cluster.agency.set("x", 1)


def test_a_function_that_waits_for_a_call_of_its_shell_fails() -> None:
    def on_thread() -> Any:
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            return str(pool.submit(shell.eval, "1").exception(60))

    functions = {
        "own": {
            "on_thread": lambda: seen.append(on_thread()),
            "with_asyncio": lambda: asyncio.run(shell.eval_async("1")),
        }
    }
    seen: list[str] = []
    with agencysh.Shell(deadline=60, functions=functions) as shell:
        with pytest.raises(RuntimeError, match="use another shell"):
            shell.eval("own::with_asyncio()")
    # the deadline may pass before the function is called
    for seconds in (2, 4, 8):
        with agencysh.Shell(deadline=seconds, functions=functions) as shell, pytest.raises(agencysh.DeadlineExceeded):
            shell.eval("own::on_thread(); loop {}")
        if seen:
            break
    assert "past its deadline" in seen[0]


def test_calls_that_wait_for_one_shell_do_not_delay_others() -> None:
    async def work() -> None:
        asyncio.get_running_loop().set_default_executor(concurrent.futures.ThreadPoolExecutor(1))
        with agencysh.Shell() as busy, agencysh.Shell() as idle:
            endless = asyncio.ensure_future(busy.eval_async("sleep(100)"))
            await asyncio.sleep(0)
            assert await idle.eval_async("1") == 1
            assert not endless.done()
            endless.cancel()
            await asyncio.wait([endless])

    asyncio.run(work())


def test_the_interpreter_exits_while_a_daemon_thread_calls_functions(python: Any) -> None:
    for _ in range(5):
        python(
            """
            import threading, time
            import agencysh
            called = threading.Event()
            shell = agencysh.Shell(functions={"own": {"pause": lambda: called.set() or time.sleep(0.001)}})
            threading.Thread(target=shell.eval, args=("loop { own::pause(); }",), daemon=True).start()
            called.wait()
            """
        )


def test_a_wait_that_reaches_a_deadline_has_the_last_and_the_expected_value(simulated: agencysh.Cluster) -> None:
    simulated.agency.set("x", 1)
    with pytest.raises(agencysh.DeadlineExceeded, match="x' is 1, expected 2"):
        simulated.agency.within(20).wait_until("x", 2)


def test_scripts_do_not_read_stdin_by_default() -> None:
    with agencysh.Shell() as shell, pytest.raises(agencysh.PermissionDenied):
        shell.eval("term::poll_input()")
