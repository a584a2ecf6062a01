"""Watches the servers of the clusters that fixtures provide.

A cluster knows what is expected of its servers, so this module only chooses the moments at which they are checked.
"""

from __future__ import annotations

import contextlib
import unittest
import weakref
from collections.abc import Iterator
from typing import Optional

import pytest

from agencysh import AgencyshError, Cluster
from agencysh._agencysh import ServerWatch

from . import private_api, unsupported
from .servers import ClusterServers, RunningServers

# The exceptions that end a test without failing it.
SKIP_OR_XFAIL = (pytest.skip.Exception, pytest.xfail.Exception, unittest.SkipTest)

# The fixture behind ``agency`` and ``agency_shell``.
_SERVERS = "_agencysh_servers"

# The clusters that fixtures have provided. A test may keep one beyond its fixture, so each stays while it is alive.
_KNOWN = pytest.StashKey[list[tuple["weakref.ref[Cluster]", ServerWatch]]]()


def _cluster_in(fixture: Optional[str], value: object) -> Optional[Cluster]:
    """Returns the cluster that the value of a fixture stands for."""
    if isinstance(value, Cluster):
        return value
    if fixture == _SERVERS and isinstance(value, tuple) and isinstance(value[0], (ClusterServers, RunningServers)):
        return value[0].cluster
    return None


def begin_fixture(request: pytest.FixtureRequest, value: object) -> None:
    """If a fixture provides a cluster, expects its servers to run from now on, even before its first test begins."""
    known = request.config.stash.setdefault(_KNOWN, [])
    # the fixture may have closed it, or its servers may be down
    with contextlib.suppress(AgencyshError):
        cluster = _cluster_in(request.fixturename, value)
        if cluster is not None and not any(reference() is cluster for reference, _ in known):
            known.append((weakref.ref(cluster), ServerWatch(cluster)))


@contextlib.contextmanager
def fail_skip_after_loss(config: pytest.Config, cluster: Cluster) -> Iterator[None]:
    """Watches a cluster in a fixture that has not provided it yet, and fails instead of a skip after a loss."""
    watch = ServerWatch(cluster)
    try:
        yield
    except SKIP_OR_XFAIL:
        lost = watch.lost_servers()
        if not lost:
            raise
        unsupported.keep_failure(config, is_crash=True)
        raise pytest.fail.Exception("\n".join(lost), pytrace=False) from None


def begin_test(item: pytest.Item, watches: dict[int, ServerWatch]) -> None:
    """Starts to watch each cluster of a test whose number is not in `watches` yet."""
    for fixture, value in private_api.fixture_values(item).items():
        cluster = _cluster_in(fixture, value)
        number = None if cluster is None else cluster._script_value.cluster_number
        if number is not None and number not in watches:
            # an earlier test may have closed it
            with contextlib.suppress(AgencyshError):
                watches[number] = ServerWatch(cluster)


def lost_servers(config: pytest.Config, key: int) -> list[str]:
    """Returns the losses that no test has reported yet, among the servers of the shells with this key."""
    known = [(reference(), watch) for reference, watch in config.stash.get(_KNOWN, [])]
    own = [watch for cluster, watch in known if cluster and cluster._script_value.shell._servers_key() == key]
    return [message for watch in own for message in watch.lost_servers()]


def end_teardown(config: pytest.Config) -> None:
    """Ends the stops that a test or its fixtures have announced, whether or not that test was watched."""
    known = config.stash.get(_KNOWN, [])
    for _, watch in known:
        watch.end_announcements()
    known[:] = [(reference, watch) for reference, watch in known if reference() is not None]
