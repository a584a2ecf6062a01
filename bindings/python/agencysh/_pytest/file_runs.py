"""Runs the tests of one script file, each on request.

pytest and agencysh's runner each want to own the loop over the tests, so the runner has a thread of its own. The
harness's functions still run on pytest's thread, which executes them while it waits for a result.
"""

from __future__ import annotations

import functools
import threading
import unittest
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from pathlib import Path
from typing import TYPE_CHECKING, Any, Optional

import pytest

from agencysh import _errors, _harness

if TYPE_CHECKING:
    from agencysh import TestRun

# Default timeout of a test, in seconds; --agencysh-deadline overrides it.
TEST_TIMEOUT = 900.0

# The exceptions that end one test, rather than the session. pytest-timeout raises that of `pytest.fail`.
_SKIPS = (pytest.skip.Exception, unittest.SkipTest)
_OUTCOMES = (*_SKIPS, pytest.fail.Exception)


class FileRun:
    """One run of a file: start servers, ``set_up_all``, requested tests, ``tear_down_all``.

    agencysh calls ``on_event`` before each test in file order; the callback blocks until pytest requests a test or
    finishes, and skips tests that were not requested. So ``set_up_all`` and ``tear_down_all`` run once, and no test
    runs before pytest requests it.

    A file that creates its tests by code may have some on these servers that pytest has not ``collected``. They run
    when their turn comes, because nobody would ever request them. ``settings`` are those of `agencysh.Shell`.
    """

    def __init__(
        self, path: Path, settings: Mapping[str, Any], deadline: Optional[float], dumps: Path, collected: set[str]
    ) -> None:
        from agencysh import Shell

        self._collected = collected
        self._path = path
        self._shell = Shell(**{**settings, "functions": self._relayed(settings.get("functions"))})
        self._settings: dict[str, Any] = {
            "timeout": deadline or TEST_TIMEOUT,
            "dumps": dumps,
            "jobs": 1,
            "on_event": self._on_event,
        }

        # guards the state below, which both threads use
        self._changed = threading.Condition()
        self._requested: Optional[str] = None
        self._running: Optional[str] = None
        self._calls: list[tuple[Callable[[], Any], Future[Any]]] = []
        self._results: dict[str, dict[str, Any]] = {}
        self._skips: dict[Optional[str], str] = {}
        self._visited: set[str] = set()
        self._rejected: set[str] = set()
        self._finished_tests: set[str] = set()
        self._is_ending = False
        self._has_raised = False
        self._run: Optional[TestRun] = None
        self._error: Optional[BaseException] = None

        self._thread = threading.Thread(target=self._work, name=f"agencysh {path.name}", daemon=True)
        self._thread.start()

    def can_run(self, test: str) -> bool:
        """Returns whether the run has not reached the test yet."""
        with self._changed:
            return test not in self._visited and (not self._is_over() or test in self._results)

    def result(self, test: str) -> Optional[dict[str, Any]]:
        """Runs the test and returns its result as in `agencysh.TestRun`, or None if the run has ended without it.

        Errors: exceptions of the run itself, and of signal handlers.
        """
        with self._changed:
            self._requested = test
            self._changed.notify_all()

        try:
            self._serve_until(lambda: test in self._results)
        except _OUTCOMES:
            # A time limit has fired while the script was running. Its `tear_down` still belongs to this test.
            with self._changed:
                self._requested = None
                if test not in self._results:
                    self._shell._interrupt_test()
            self._serve_until(lambda: self._running is None)
            raise
        except BaseException:
            self._shell.interrupt()
            raise

        with self._changed:
            if test in self._results:
                # removed, so that a second request runs it again
                return self._results.pop(test)
        if self._error is not None:
            self._has_raised = True
            raise self._error
        return None

    def end(self) -> Optional[dict[str, Any]]:
        """Runs ``tear_down_all`` and returns the result of the file as in `agencysh.TestRun`, if there is one."""
        with self._changed:
            self._is_ending = True
            self._changed.notify_all()

        try:
            self._serve_until(self._is_over)
        except BaseException:
            self._shell.interrupt()
            self._serve_until(self._is_over)
            raise
        finally:
            if self._is_over():
                self._thread.join()
                self._shell.close()

        if self._error is not None and not self._has_raised:
            raise self._error
        files = self._run.files if self._run is not None else []
        return files[0] if files else None

    def _is_over(self) -> bool:
        return self._run is not None or self._error is not None

    def _serve_until(self, is_done: Callable[[], bool]) -> None:
        """On pytest's thread, executes the runner's calls until a condition holds or the run is over."""
        while True:
            with self._changed:
                self._changed.wait_for(lambda: is_done() or self._is_over() or self._calls)
                if is_done() or self._is_over():
                    return
                # The call stays in the list, so that a signal at this point cannot lose it.
                function, answer = self._calls[0]

            if answer.running():
                # A signal has come between the call and its answer. The function must not run twice.
                answer.set_exception(_errors.TestEnded("interrupted", "run.interrupted"))
            if not answer.done():
                answer.set_running_or_notify_cancel()
                try:
                    value = function()
                except BaseException as error:
                    if _errors.ends_run(error) and not isinstance(error, _OUTCOMES):
                        # Ctrl-C and `pytest.exit` are for pytest, and the caller interrupts the run.
                        answer.set_exception(_errors.TestEnded("interrupted", "run.interrupted"))
                        raise
                    answer.set_exception(error)
                else:
                    answer.set_result(value)
            del self._calls[0]

    def _relay(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """On the runner's thread, has pytest's thread call a function of the harness."""
        answer: Future[Any] = Future()
        with self._changed:
            self._calls.append((functools.partial(function, *arguments), answer))
            self._changed.notify_all()

        try:
            return answer.result()
        except _SKIPS as skip:
            raise _errors.TestEnded(str(skip), "test.skipped") from None
        except pytest.fail.Exception as failure:
            raise _errors.TestEnded(str(failure), f"python.{type(failure).__name__}") from None

    def _relayed(self, functions: Any) -> Any:
        """Wraps the functions in a dict of modules. The shell reports whatever has another shape."""
        if isinstance(functions, Mapping):
            return {name: self._relayed(member) for name, member in functions.items()}
        return functools.partial(self._relay, functions) if callable(functions) else functions

    def _relay_action(self, action: Callable[..., object], *arguments: object) -> object:
        """To a script, an outcome in an action is an error that it may catch. So a failure also interrupts it."""
        try:
            return self._relay(action, *arguments)
        except _errors.TestEnded as ended:
            if ended.kind == "test.skipped":
                self._skips[self._running] = ended.message
            else:
                self._shell._interrupt_test()
                subject = arguments[0] if arguments else "the network"
                print(f"the harness's action for {subject} has failed: {ended.message}")
            raise

    def _work(self) -> None:
        from agencysh import TestsFailed

        run: Optional[TestRun] = None
        error: Optional[BaseException] = None
        try:
            run = self._shell.test(self._path, **self._settings)
        except TestsFailed as failed:
            run = failed.run
        except BaseException as raised:
            error = raised

        with self._changed:
            self._run, self._error = run, error
            for file in [] if run is None else run.files:
                # if the file was skipped, its tests had no events
                for result in file["tests"]:
                    self._store(result)
            self._changed.notify_all()

    def _on_event(self, event: dict[str, Any]) -> Optional[bool]:
        with self._changed:
            if event["event"] == "file_began":
                _harness.RELAYS[threading.get_ident()] = self._relay_action
            if event["event"] == "file_ended":
                del _harness.RELAYS[threading.get_ident()]
            if event["event"] == "test_began":
                self._running = event["test"] if self._admits(event["test"]) else None
                return self._running is not None
            if event["event"] == "test_ended":
                self._running = None
                self._store(event)
                self._changed.notify_all()
        return None

    def _store(self, result: dict[str, Any]) -> None:
        """Stores the result of a test, unless it was not requested."""
        kinds = [failure["kind"] for failure in result["failures"]]
        if result["test"] in self._skips and kinds == ["cluster.harness_failed"]:
            result = {**result, "verdict": "skipped", "failures": [], "skip_reason": self._skips[result["test"]]}
        if result["test"] not in self._finished_tests | self._rejected:
            self._finished_tests.add(result["test"])
            self._results[result["test"]] = result

    def _admits(self, test: str) -> bool:
        """Blocks until pytest requests a test or finishes; returns whether to run this one."""
        self._changed.wait_for(lambda: self._is_ending or self._requested is not None)
        if test not in self._collected:
            return True
        self._visited.add(test)

        if self._is_ending or self._requested != test:
            self._rejected.add(test)
            return False

        self._requested = None
        return True
