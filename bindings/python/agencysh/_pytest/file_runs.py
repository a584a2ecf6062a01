"""Runs the tests of one script file on a background thread, each on request."""

from __future__ import annotations

import threading
from pathlib import Path
from typing import TYPE_CHECKING, Any, Optional

if TYPE_CHECKING:
    from agencysh import Shell, TestRun

# Default timeout of a test, in seconds; --agencysh-deadline overrides it.
TEST_TIMEOUT = 900.0


class FileRun:
    """One run of a file: start servers, ``set_up_all``, requested tests, ``tear_down_all``.

    agencysh calls ``on_event`` before each test in file order; the callback blocks until pytest requests a test or
    finishes, and skips tests that were not requested. So ``set_up_all`` and ``tear_down_all`` run once, and no test
    runs before pytest requests it.

    A jsunity file creates its tests by code, so it may have some on these servers that pytest has not ``collected``.
    They run when their turn comes, because nobody would ever request them.
    """

    def __init__(self, path: Path, shell: Shell, deadline: Optional[float], dumps: Path, collected: set[str]) -> None:
        self._collected = collected
        self._path = path
        self._shell = shell
        self._settings: dict[str, Any] = {
            "timeout": deadline or TEST_TIMEOUT,
            "dumps": dumps,
            "jobs": 1,
            "on_event": self._on_event,
        }

        # guards the state below, which both threads use
        self._changed = threading.Condition()
        self._requested: Optional[str] = None
        self._results: dict[str, dict[str, Any]] = {}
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

        Errors: exceptions of the run itself. A signal aborts the run.
        """
        try:
            with self._changed:
                self._requested = test
                self._changed.notify_all()
                self._changed.wait_for(lambda: test in self._results or self._is_over())
                if test in self._results:
                    # removed, so that a second request runs it again
                    return self._results.pop(test)
        except BaseException:
            self._shell.interrupt()
            raise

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
            self._thread.join()
        except BaseException:
            self._shell.interrupt()
            self._thread.join()
            raise
        finally:
            self._shell.close()

        if self._error is not None and not self._has_raised:
            raise self._error
        files = self._run.files if self._run is not None else []
        return files[0] if files else None

    def _is_over(self) -> bool:
        return self._run is not None or self._error is not None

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
            if event["event"] == "test_began":
                return self._admits(event["test"])
            if event["event"] == "test_ended":
                self._store(event)
                self._changed.notify_all()
        return None

    def _store(self, result: dict[str, Any]) -> None:
        """Stores the result of a test, unless it was not requested."""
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
