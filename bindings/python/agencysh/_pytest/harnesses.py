"""The servers that a harness supplies by overriding the fixture ``agency_cluster``."""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING, Optional

import pytest

from . import clusters, dumps, private_api, unsupported
from .servers import ClusterServers
from .session import session_of

if TYPE_CHECKING:
    from agencysh import Cluster

FIXTURE = "agency_cluster"
SETTINGS = "agency_shell_settings"

_PLUGIN = "agencysh.pytest_plugin"


def overrides(node: pytest.Item | pytest.Collector, fixture: str) -> bool:
    """Returns whether a harness has its own version of one of these fixtures for a test or a file."""
    return any(module != _PLUGIN for module in private_api.modules_defining(node, fixture))


def check_not_shadowed(item: pytest.Item) -> None:
    """Fails if our own fixture hides that of a harness, which happens if that is in a plugin that was loaded first."""
    modules = private_api.modules_defining(item, FIXTURE)
    if modules[-1] == _PLUGIN and modules[0] != _PLUGIN:
        remedy = f"add `from {modules[0]} import {FIXTURE}` to conftest.py"
        pytest.fail(f"agencysh's fixture {FIXTURE} hides the one of {modules[0]}: {remedy}", pytrace=False)


def cluster_of(request: pytest.FixtureRequest) -> Optional[Cluster]:
    """Returns the cluster of a test if it uses ``agency_cluster``, has its marker, or belongs to a harness."""
    from agencysh import Cluster

    item = request.node
    if FIXTURE not in request.fixturenames and not item.get_closest_marker(FIXTURE) and not overrides(item, FIXTURE):
        return None

    cluster = request.getfixturevalue(FIXTURE)
    if not isinstance(cluster, Cluster):
        problem = f"the fixture {FIXTURE} has to be an agencysh.Cluster, not {type(cluster).__name__}"
        pytest.fail(f"{problem}: use agencysh.Cluster.attach", pytrace=False)
    # given servers are shared by all tests, like those of the fixture `agency`
    return cluster if overrides(item, FIXTURE) or session_of(item.config).target.is_own else None


def watch(request: pytest.FixtureRequest, cluster: object) -> None:
    """Gives the tests on a harness's cluster their dumps, and the outcome ``unsupported``, until its fixture ends."""
    from agencysh import Cluster

    if not isinstance(cluster, Cluster):
        return

    servers = ClusterServers(cluster)
    stack = contextlib.ExitStack()
    request.addfinalizer(stack.close)
    stack.enter_context(dumps.registered(request.node, servers, FIXTURE))
    stack.enter_context(unsupported.watched(request.config, servers.shell(), FIXTURE))


def check_marker(item: pytest.Item) -> None:
    """Skips a test whose marker asks for more servers than the cluster of its harness has."""
    from agencysh import Cluster

    cluster = private_api.fixture_values(item).get(FIXTURE)
    if isinstance(cluster, Cluster) and overrides(item, FIXTURE):
        clusters.skip_if_too_small(cluster, clusters.marked_options(item))
