"""The fixture ``agency``: assigns agencies to tests and cleans up after them."""

from __future__ import annotations

import contextlib
import uuid
from collections.abc import Iterator
from typing import TYPE_CHECKING, Optional

import pytest

from . import clusters, dumps, unsupported
from .servers import Servers, StartedServers
from .session import TESTS, Session, session_of

if TYPE_CHECKING:
    from agencysh import Agency, Shell

MARKER = "agency"


class TestAgency:
    """The agency of one test."""

    def __init__(self, session: Session, servers: Servers, agency: Agency) -> None:
        self._session = session
        self._servers = servers
        self.agency = agency

    def shell(self) -> Shell:
        """A shell whose scripts use the same agency."""
        return self._servers.shell(self._session.deadline)


@contextlib.contextmanager
def provide_agency(item: pytest.Item, fixtures: list[str], cluster: Optional[StartedServers]) -> Iterator[TestAgency]:
    """Provides the agency of a test.

    That of its ``cluster``, if it has one; new servers, if the test requests them or runs scripts on embedded servers,
    as scripts may do anything with these; otherwise a path prefix of its own in the shared agency, or in a new
    simulated one.
    """
    session = session_of(item.config)
    with contextlib.ExitStack() as stack:
        if cluster is not None:
            servers: Servers = cluster
            agency = servers.agency
        elif _needs_own_servers(session, item, fixtures):
            servers = StartedServers.start(session.target, dumps.folder_of(item.config, item.nodeid))
            stack.callback(servers.close)
            agency = servers.agency
        elif session.target.kind == "simulated":
            # a seed repeats a test only if no other test has used its servers
            servers = StartedServers.start(session.target, dumps.folder_of(item.config, item.nodeid))
            stack.callback(servers.close)
            agency = servers.agency.prefix(f"{TESTS}/{dumps.name_of(item.nodeid)}")
        else:
            servers = session.shared()
            # unique, as several sessions may share running servers, and several workers may run the same test
            path = f"{TESTS}/{dumps.name_of(item.nodeid)}~{uuid.uuid4().hex[:8]}"
            stack.callback(_remove, servers, path)
            agency = servers.agency.prefix(path)

        if session.deadline is not None:
            agency = agency.within(session.deadline)
        if cluster is None:
            stack.enter_context(unsupported.watched(item.config, servers.shell()))
        with dumps.registered(item, servers):
            yield TestAgency(session, servers, agency)


def _needs_own_servers(session: Session, item: pytest.Item, fixtures: list[str]) -> bool:
    if not session.target.is_own:
        return False

    runs_scripts_in_process = "agency_shell" in fixtures and session.target.kind in ("embedded", "simulated")
    return wants_fresh(item) or session.is_forked or runs_scripts_in_process


def _remove(servers: Servers, path: str) -> None:
    # changed servers are discarded, and may not respond
    if servers.is_unchanged() and servers.agency.exists(path):
        servers.agency.remove(path)


def wants_fresh(item: pytest.Item) -> bool:
    """Returns whether the test requests a new agency."""
    mark = item.get_closest_marker(MARKER)
    return mark is not None and bool(mark.kwargs.get("fresh", False))


def check(item: pytest.Item) -> None:
    """Validates the markers of a test.

    Errors: `pytest.UsageError` for invalid options.
    """
    for mark in item.iter_markers(MARKER):
        unexpected = [*(repr(argument) for argument in mark.args), *(name for name in mark.kwargs if name != "fresh")]
        if unexpected:
            raise pytest.UsageError(
                f"{item.nodeid}: @pytest.mark.{MARKER} takes fresh=True or fresh=False, not {unexpected[0]}"
            )
        if not isinstance(mark.kwargs.get("fresh", False), bool):
            raise pytest.UsageError(
                f"{item.nodeid}: @pytest.mark.{MARKER}: fresh is True or False, not {mark.kwargs['fresh']!r}"
            )

    clusters.check(item)
