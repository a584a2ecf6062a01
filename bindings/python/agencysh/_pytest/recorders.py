"""The runner's services for tests in Python: the timeline and the dump of a failure, and the healing afterwards.

The runner does the work, and this module chooses the moments. A test begins with its first fixture of the scope
``function``, since what wider ones do is meant to stay. It is healed after its teardown, or just before a cluster that
has only attached to its servers is closed.
"""

from __future__ import annotations

import os
import traceback
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Optional

import pytest

from agencysh import AgencyshError, Cluster, Shell
from agencysh._agencysh import TimelineRecorder

from . import dumps, private_api, watches
from .session import session_of


@dataclass
class _Watched:
    """Servers that a test uses."""

    #: open for as long as later tests can use them
    shell: Shell
    recorder: TimelineRecorder
    test: str


@dataclass
class _State:
    """The servers of one process, by the key of their shells."""

    #: those of the current test
    watched: dict[int, _Watched] = field(default_factory=dict)
    #: why others of the current test cannot be watched
    errors: dict[int, AgencyshError] = field(default_factory=dict)
    #: those that have not recovered from an earlier test
    broken: dict[int, _Watched] = field(default_factory=dict)
    #: whether the current test has failed, as expected or not
    needs_healing: bool = False
    #: the timelines and dumps of its first failure, until a report takes them
    explanations: Optional[list[dict[str, Any]]] = None
    is_reported: bool = False
    notes: list[str] = field(default_factory=list)
    #: what the healing has found, and has to fail the test
    failures: list[str] = field(default_factory=list)


# By process id, as a forked child cannot use the servers of its parent.
_STATES = pytest.StashKey["dict[int, _State]"]()


def _state_of(config: pytest.Config) -> _State:
    return config.stash.setdefault(_STATES, {}).setdefault(os.getpid(), _State())


def _shells_of(item: pytest.Item, new_value: object = None) -> dict[int, Shell]:
    """Returns an open shell for each cluster of a test, the most specific one last."""
    values = [*private_api.fixture_values(item).values(), new_value]
    shells = [value._script_value.shell for value in values if isinstance(value, Cluster)]
    by_key: dict[int, Shell] = {}
    for shell in [*shells, *(servers.owner for servers in dumps.sources_of(item))]:
        key = shell._servers_key()
        if key is not None:
            by_key.pop(key, None)
            by_key[key] = shell
    return by_key


def watch(item: pytest.Item, new_value: object = None) -> None:
    """Starts to watch those clusters of a test that are not watched yet. `new_value` is that of its latest fixture."""
    state = _state_of(item.config)
    for key, shell in _shells_of(item, new_value).items():
        if key not in state.watched and key not in state.errors and key not in state.broken:
            try:
                state.watched[key] = _Watched(shell, TimelineRecorder(shell), item.nodeid)
            except AgencyshError as error:
                state.errors[key] = error


def skip_if_broken(item: pytest.Item, is_script: bool) -> None:
    """Skips a test whose servers still have the faults of an earlier one. Its fixtures may have ended those."""
    broken = _state_of(item.config).broken
    if not broken:
        return

    keys = set(_shells_of(item))
    session = session_of(item.config)
    if is_script and not session.target.is_own:
        keys.add(session.given_settings()["_cluster_of"]._servers_key())
    for key in keys & set(broken):
        if not broken[key].recorder.has_recovered():
            pytest.skip(f"{broken[key].test} left the cluster unusable")
        broken.pop(key).recorder.close()


def heal_before_end_of(request: pytest.FixtureRequest, value: object) -> None:
    """If a fixture has attached to servers, which outlive it, they are healed before it ends."""
    if isinstance(value, Cluster) and value._own_shell is not None and not value._owns_servers:
        key = value._own_shell._servers_key()
        if key is not None:
            request.addfinalizer(lambda: _release(request.config, key))


def note_failure(item: pytest.Item, error: Optional[BaseException]) -> None:
    """Takes the timelines and dumps at the first failure of a test, before further cleanups change its servers."""
    state = _state_of(item.config)
    state.needs_healing = True
    if state.explanations is not None:
        return

    # a fixture of a wider scope may have failed before the test began
    watch(item)
    state.explanations = []
    for number, key in enumerate(reversed(_shells_of(item)), 1):
        recorder = state.watched[key].recorder if key in state.watched else None
        if recorder is not None and (number == 1 or recorder.has_steps):
            folder = dumps.folder_of(item.config, item.nodeid)
            target = folder if number == 1 else folder / f"cluster{number}"
            state.explanations.append(recorder.explain_failure(item.nodeid, item.path, _line_of(item, error), target))
        elif number == 1 and key in state.errors:
            state.explanations.append(dumps.without_dump(state.errors[key]))


def complete(item: pytest.Item, call: pytest.CallInfo[None], report: pytest.TestReport) -> None:
    """Adds timeline and dump to the first report of a failure, and heals the servers after the teardown."""
    state = _state_of(item.config)
    state.needs_healing |= report.failed or (call.excinfo is not None and hasattr(report, "wasxfail"))
    if report.failed and not state.is_reported:
        state.is_reported = True
        note_failure(item, None if call.excinfo is None else call.excinfo.value)
        _attach_explanations(item, report)
    if report.when != "teardown":
        return

    # a cluster that has only attached to the servers of another one may be unable to bring them back
    for key in sorted(state.watched, key=lambda key: state.watched[key].recorder.is_attached):
        _release(item.config, key)
    if state.notes:
        dumps.attach_healing(item, report, state.notes)
    if state.failures:
        # `xfail` does not cover these
        vars(report).pop("wasxfail", None)
        report.longrepr = "\n".join([*state.failures, report.longreprtext]).rstrip()
        report.outcome = "failed"

    for key in [key for key, servers in state.broken.items() if servers.shell._servers_key() is None]:
        state.broken.pop(key).recorder.close()
    item.config.stash[_STATES][os.getpid()] = _State(broken=state.broken)


def _attach_explanations(item: pytest.Item, report: pytest.TestReport) -> None:
    sources = dumps.sources_of(item)
    if sources and sources[-1].seed is not None:
        dumps.attach_seed(item, report, sources[-1].seed)
    for explanation in _state_of(item.config).explanations or []:
        dumps.attach(item, report, explanation)


def _line_of(item: pytest.Item, error: Optional[BaseException]) -> Optional[int]:
    """The innermost line of a failure in the file of its test."""
    frames = traceback.walk_tb(None if error is None else error.__traceback__)
    lines = [line for frame, line in frames if Path(frame.f_code.co_filename) == item.path]
    return lines[-1] if lines else None


def _release(config: pytest.Config, key: int) -> None:
    """Stops watching servers. If the test has failed and they outlive it, heals them first."""
    state = _state_of(config)
    servers = state.watched.get(key)
    if servers is None:
        return

    is_usable = True
    if state.needs_healing and servers.shell._servers_key() is not None:
        # the healing would hide these, or leave them to the next test
        state.failures.extend(watches.lost_servers(config, key))
        is_usable, notes = servers.recorder.heal()
        state.notes.extend(notes)

    del state.watched[key]
    if is_usable or session_of(config).discard_if_own(servers.shell):
        servers.recorder.close()
    else:
        state.broken[key] = servers
        # otherwise the run would pass without the remaining tests
        if state.explanations is None:
            state.failures.append("the test has failed as expected, but has left the cluster unusable")


def close(config: pytest.Config) -> None:
    """Ends all watches, even after Ctrl-C."""
    state = config.stash.get(_STATES, {}).pop(os.getpid(), _State())
    for servers in [*state.watched.values(), *state.broken.values()]:
        servers.recorder.close()
