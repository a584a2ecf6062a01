"""The fixture ``agency_cluster``: a cluster for one test."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import pytest

from . import dumps, unsupported
from .servers import StartedServers, processes
from .session import session_of

if TYPE_CHECKING:
    from agencysh import Cluster

MARKER = "agency_cluster"

_SIZES = ("agents", "dbservers", "coordinators")


def options_of(item: pytest.Item) -> dict[str, Any]:
    """Returns the options of a test's cluster: those of the command line, overridden by the markers."""
    return _with_common_options(item.config, marked_options(item))


def marked_options(item: pytest.Item) -> dict[str, Any]:
    marked: dict[str, Any] = {}
    for mark in reversed(list(item.iter_markers(MARKER))):
        marked.update(mark.kwargs)
    return marked


def _with_common_options(config: pytest.Config, options: dict[str, Any]) -> dict[str, Any]:
    """Completes options with those of the command line, unless these are meant for another backend."""
    target = session_of(config).target
    common = target.launch()
    if options.get("backend", common["backend"]) != common["backend"]:
        common = {}
    return target.seeded({**common, **options})


def skip_if_too_small(cluster: Cluster, options: dict[str, Any]) -> None:
    """Skips a test whose ``options`` ask for more servers than a running cluster has."""
    for name in _SIZES:
        if name in options and len(cluster.servers(name[:-1])) < options[name]:
            pytest.skip(f"needs {options[name]} {name}, and the given cluster has fewer")


@contextlib.contextmanager
def _given_cluster(node: Any, options: dict[str, Any], fixture: str | None) -> Iterator[Cluster]:
    """Provides the running servers that the options of pytest name. Skips a test whose ``options`` they do not meet."""
    from agencysh import Shell

    session = session_of(node.config)
    servers = session.shared()
    with Shell(permissions="all", **session.given_settings()) as shell:
        for name, value in options.items():
            if name not in _SIZES:
                pytest.skip(f"needs servers that are started with {name}={value!r}, but running ones are given")
        cluster = shell.cluster
        skip_if_too_small(cluster, options)

        with dumps.registered(node, servers, fixture), unsupported.watched(node.config, shell, fixture):
            yield cluster


@contextlib.contextmanager
def provide_cluster(item: pytest.Item) -> Iterator[Cluster]:
    """Starts the cluster of a test and stops it afterwards. A crashed server fails the test."""
    from agencysh import AgencyshError, Cluster
    from agencysh._agencysh import ServerWatch

    if not session_of(item.config).target.is_own:
        with _given_cluster(item, marked_options(item), None) as given:
            yield given
        return

    options = processes(options_of(item), dumps.folder_of(item.config, item.nodeid))
    try:
        cluster = Cluster(**options)
    except AgencyshError as error:
        if error.kind.startswith("usage.") or error.kind == "cluster.unsupported":
            raise pytest.fail.Exception(f"@pytest.mark.{MARKER}: {error}", pytrace=False) from None
        raise

    started = StartedServers(cluster)
    with contextlib.ExitStack() as stack:
        stack.callback(started.close)
        stack.enter_context(dumps.registered(item, started))
        stack.enter_context(unsupported.watched(item.config, started.shell()))
        watch = ServerWatch(cluster)
        yield cluster
        # no later test could report a crash in the teardown
        crashes = watch.lost_servers()

    # outside of the block, so that the cluster is stopped first
    if crashes:
        unsupported.keep_failure(item.config)
        pytest.fail("\n".join(crashes), pytrace=False)


@contextlib.contextmanager
def start_cluster(request: pytest.FixtureRequest, options: dict[str, Any]) -> Iterator[Cluster]:
    """Starts a cluster for a fixture of any scope and stops it afterwards."""
    from agencysh import Cluster

    from . import watches

    if not session_of(request.config).target.is_own:
        with _given_cluster(request.node, options, request.fixturename) as given:
            with watches.fail_skip_after_loss(request.config, given):
                yield given
        return

    launch = _with_common_options(request.config, options)
    folder = dumps.folder_of(request.config, request.node.nodeid or "session")
    started = StartedServers(Cluster(**processes(launch, folder)))

    with contextlib.closing(started), dumps.registered(request.node, started, request.fixturename):
        try:
            with unsupported.watched(request.config, started.shell(), request.fixturename):
                with watches.fail_skip_after_loss(request.config, started.cluster):
                    yield started.cluster
        except (Exception, pytest.fail.Exception):
            # the cluster is stopped before there is a report; a failed dump must not hide the failure
            with contextlib.suppress(Exception):
                print(f"{dumps.SECTION}: {started.cluster.within(dumps.TIMEOUT).dump(folder).absolute()}")
            raise


def limited(config: pytest.Config, cluster: Cluster) -> Cluster:
    """Applies the deadline for one test to its cluster."""
    deadline = session_of(config).deadline
    return cluster if deadline is None else cluster.within(deadline)


def check(item: pytest.Item) -> None:
    """Validates the markers of a test.

    Errors: `pytest.UsageError` for invalid options.
    """
    marked = list(item.iter_markers(MARKER))
    if not marked:
        return

    for mark in marked:
        if mark.args:
            raise pytest.UsageError(
                f"{item.nodeid}: @pytest.mark.{MARKER} takes options by name, such as agents=1, not {mark.args[0]!r}"
            )

    from agencysh import AgencyshError
    from agencysh._agencysh import check_launch

    try:
        check_launch(options_of(item))
    except (AgencyshError, TypeError) as error:
        raise pytest.UsageError(f"{item.nodeid}: @pytest.mark.{MARKER}: {_one_line(error)}") from None


def _one_line(error: Exception) -> str:
    causes = [*getattr(error, "causes", []), *getattr(error, "__notes__", [])]
    return ": ".join([str(getattr(error, "message", error)), *causes])
