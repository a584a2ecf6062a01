"""The fixture ``agency``: assigns agencies to tests and cleans up after them."""

from __future__ import annotations

import contextlib
import inspect
import uuid
from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

from . import clusters, dumps, harnesses, unsupported
from .servers import ClusterServers, Servers, StartedServers
from .session import TESTS, Session, session_of

if TYPE_CHECKING:
    from agencysh import Agency

MARKER = "agency"


@contextlib.contextmanager
def provide_servers(request: pytest.FixtureRequest) -> Iterator[tuple[Servers, bool]]:
    """Provides the servers of ``agency`` and ``agency_shell``, and whether ``agency`` gets a path prefix in them.

    They are those of the test's cluster, if it has one; new servers, if the test requests them or runs scripts on
    embedded servers, as scripts may do anything with these; otherwise the shared agency, or a new simulated one.
    """
    item = request.node
    cluster = harnesses.cluster_of(request)
    parameters = inspect.signature(request.function).parameters
    if cluster is not None:
        # tests may share the cluster of a harness, so a test gets the whole agency only if it also reaches it otherwise
        sees_all = harnesses.FIXTURE in parameters or "agency_shell" in parameters
        yield ClusterServers(cluster), harnesses.overrides(item, harnesses.FIXTURE) and not sees_all
        return

    session = session_of(item.config)
    needs_own = _needs_own_servers(session, item, request.fixturenames)
    with contextlib.ExitStack() as stack:
        # a seed repeats a test only if no other test has used its servers
        if needs_own or session.target.kind == "simulated":
            servers: Servers = StartedServers.start(session.target, dumps.folder_of(item.config, item.nodeid))
            stack.callback(servers.close)
        else:
            servers = session.shared()

        stack.enter_context(unsupported.watched(item.config, servers.shell()))
        stack.enter_context(dumps.registered(item, servers))
        yield servers, not needs_own and harnesses.FIXTURE not in parameters


@contextlib.contextmanager
def provide_agency(item: pytest.Item, servers: Servers, has_prefix: bool) -> Iterator[Agency]:
    """Provides the agency of a test, and removes the keys below its prefix afterwards."""
    if isinstance(servers, ClusterServers) and not servers.cluster.servers("agent"):
        pytest.skip("a single server has no agency")

    agency = servers.agency
    with contextlib.ExitStack() as stack:
        if has_prefix:
            path = f"{TESTS}/{dumps.name_of(item.nodeid)}"
            # a simulation has to be repeatable
            if servers.seed is None:
                # unique, as several sessions may share running servers, and several workers may run the same test
                path += f"~{uuid.uuid4().hex[:8]}"
                stack.callback(_remove, servers, path)
            agency = agency.prefix(path)

        deadline = session_of(item.config).deadline
        yield agency if deadline is None else agency.within(deadline)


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
