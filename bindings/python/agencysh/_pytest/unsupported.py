"""The outcome ``unsupported``: a test has asked the emulator for something that it does not emulate.

pytest knows three outcomes. Such a test is failed for it, or skipped if that is allowed, and has a category of its own
on the terminal.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Optional

import pytest

from . import private_api
from .options import PluginOptions

if TYPE_CHECKING:
    from agencysh import Shell

_CATEGORY = "unsupported"

# Whether the project file of a script allows unsupported tests.
IS_ALLOWED = pytest.StashKey[bool]()

# The attribute of a report with the text for the summary; xdist passes it on.
_TEXT = "agencysh_unsupported"

# The advice for each backend that would suffice.
_REMEDIES: dict[Optional[str], str] = {
    "embedded": "--agencysh-embedded=3",
    "processes": "--agencysh-processes",
    None: "a real server with --agencysh-processes --agencysh-arangod PROGRAM",
}


@dataclass
class _Record:
    """What the emulator has lacked in the tests of one process."""

    #: shells on running servers, with the fixture that provides these; None if they are those of the current test
    shells: list[tuple[Optional[str], Shell]] = field(default_factory=list)
    #: what the set-up of each fixture that outlives a test has needed
    of_fixtures: list[tuple[Optional[str], set[str]]] = field(default_factory=list)
    #: what the current test has needed
    of_test: set[str] = field(default_factory=set)
    #: whether the function of the current test has been called
    has_run: bool = False
    #: whether the current test has been reported as failed or unsupported
    is_reported: bool = False
    #: whether the next report has a failure that the emulator's limits do not explain
    keeps_failure: bool = False
    #: whether that failure is the crash of a server
    has_crash: bool = False

    def take(self, fixtures: Collection[str]) -> set[str]:
        """Returns what the servers of these fixtures have lacked since the last call."""
        used = [shell for fixture, shell in self.shells if fixture is None or fixture in fixtures]
        return {feature for shell in used for feature in shell._take_unsupported()}


# By process id, as a forked child cannot use the servers of its parent.
_RECORDS = pytest.StashKey["dict[int, _Record]"]()


def _record_of(config: pytest.Config) -> _Record:
    return config.stash.setdefault(_RECORDS, {}).setdefault(os.getpid(), _Record())


def record(config: pytest.Config, features: Iterable[str]) -> None:
    """Notes what the current test has needed."""
    _record_of(config).of_test.update(features)


def keep_failure(config: pytest.Config, is_crash: bool = False) -> None:
    """Lets the next report fail even if the test is unsupported, as after a crash."""
    _record_of(config).keeps_failure = True
    _record_of(config).has_crash |= is_crash


@contextlib.contextmanager
def watched(config: pytest.Config, shell: Shell, fixture: Optional[str] = None) -> Iterator[Shell]:
    """Counts what the servers of a shell lack for the tests with the fixture, or else for the current one.

    The shell is closed afterwards.
    """
    state = _record_of(config)
    state.shells.append((fixture, shell))
    try:
        yield shell
    finally:
        state.shells.remove((fixture, shell))
        # a fixture of a wider scope ends with some test, which need not have used it
        if fixture is None:
            state.of_test.update(shell._take_unsupported())
        shell.close()


def record_fixture(request: pytest.FixtureRequest) -> None:
    """Counts what the set-up of a fixture has needed for all tests that use it."""
    state = _record_of(request.config)
    if request.scope == "function" or not state.shells:
        return

    entry = (request.fixturename, state.take(request.fixturenames))
    state.of_fixtures.append(entry)
    request.addfinalizer(lambda: state.of_fixtures.remove(entry))


def apply_to(item: pytest.Item, report: pytest.TestReport) -> None:
    """Changes the outcome of a report if its test is unsupported."""
    state = _record_of(item.config)
    fixtures = private_api.used_fixtures(item)

    # a test that a marker skips has used nothing, and one whose set-up has passed gets its outcome later
    if report.when == "call" or report.failed or state.has_run:
        state.of_test.update(*(features for fixture, features in state.of_fixtures if fixture in fixtures))
        state.of_test.update(state.take(fixtures))
    state.has_run = report.when == "call"
    is_final = report.failed or (report.when != "setup" and not state.is_reported)

    if state.of_test and is_final and not state.keeps_failure:
        _change_outcome(item, report, sorted(state.of_test))
    if state.has_crash:
        # a crash is not the failure that `xfail` expects
        vars(report).pop("wasxfail", None)
        report.outcome = "failed"
    state.has_crash = False
    state.is_reported |= report.failed or (is_final and bool(state.of_test))
    state.keeps_failure = False

    if report.when == "teardown":
        state.of_test.clear()
        state.is_reported = False


def _change_outcome(item: pytest.Item, report: pytest.TestReport, features: list[str]) -> None:
    from agencysh._agencysh import sufficient_backend

    remedy = _REMEDIES[sufficient_backend(features)]
    message = f"{_CATEGORY}: the emulator does not support {', '.join(features)}; use {remedy}"
    text = f"{message}\n\n{report.longreprtext}" if report.failed else message
    setattr(report, _TEXT, text)
    # an expected failure has not been tested either
    vars(report).pop("wasxfail", None)

    is_allowed_by_project = item.parent is not None and item.parent.stash.get(IS_ALLOWED, False)
    if is_allowed_by_project or PluginOptions(item.config).allows_unsupported():
        report.outcome = "skipped"
        report.longrepr = (str(item.path), (item.location[1] or 0) + 1, message)
    else:
        report.outcome = "failed"
        report.longrepr = text


def status_of(report: pytest.TestReport) -> Optional[tuple[str, str, str]]:
    """Returns category, letter and word for the report of an unsupported test."""
    return (_CATEGORY, "U", _CATEGORY.upper()) if hasattr(report, _TEXT) else None


def require_a_pass(session: pytest.Session) -> None:
    """Fails a session with unsupported tests in which nothing has passed, even if such tests are allowed."""
    terminal = session.config.pluginmanager.get_plugin("terminalreporter")
    # a worker of xdist sees only some of the tests
    if terminal is None or hasattr(session.config, "workerinput"):
        return

    if session.exitstatus == pytest.ExitCode.OK and terminal.stats.get(_CATEGORY) and not terminal.stats.get("passed"):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


def write_summary(terminal: Any) -> None:
    """Writes the unsupported tests with their causes and failures."""
    reports = terminal.stats.get(_CATEGORY, [])
    if reports:
        terminal.section(_CATEGORY.upper())

    for report in reports:
        terminal.write_sep("_", report.nodeid)
        terminal.write_line(getattr(report, _TEXT))
        for title, text in report.sections:
            terminal.write_sep("-", title)
            terminal.write_line(text.rstrip())

    if any(report.failed for report in reports):
        terminal.write_line("--agencysh-allow-unsupported accepts a run without these tests")
    elif reports and not terminal.stats.get("passed"):
        terminal.write_line("no test has passed, so the run does not succeed")
