"""Servers for tests: started by pytest, or already running."""

from __future__ import annotations

import functools
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, Optional

from .options import Target

if TYPE_CHECKING:
    from agencysh import Agency, Cluster, Shell


def shell_settings(servers: dict[str, Any], of_harness: Mapping[str, Any]) -> dict[str, Any]:
    """Combines the settings that select servers with the fixture ``agency_shell_settings``."""
    for name in ("cluster", "coordinator", "endpoints", "launch", "topology"):
        if name in of_harness:
            raise TypeError(f"agency_shell_settings must not have '{name}': override the fixture agency_cluster")

    # as on the command line: the scripts are tests of the same project
    return {"permissions": "all", **servers, **of_harness}


class Servers:
    """Servers with an agency for tests."""

    #: the seed, if they are simulated
    seed: Optional[int] = None
    #: a shell that is open for as long as these servers are in use
    owner: Shell
    #: the settings of `agencysh.Shell` that select these servers
    _settings: dict[str, Any]

    @property
    def agency(self) -> Agency:
        """The agency without a path prefix."""
        raise NotImplementedError

    def shell(self, deadline: Optional[float] = None, **settings: Any) -> Shell:
        """Returns a shell for these servers, with a deadline for runs and agency operations."""
        from .limited_shell import LimitedShell

        shell = LimitedShell(deadline=deadline, **shell_settings(self._settings, settings))
        shell.limit = deadline
        return shell

    def is_unchanged(self) -> bool:
        """Returns whether all servers are still the initial ones and running, as far as known."""
        return True

    def close(self) -> None:
        """Stops servers that were started for tests."""
        raise NotImplementedError


class ClusterServers(Servers):
    """The servers of a cluster that the plugin or a harness has started."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.owner = cluster._script_value.shell
        self.seed = cluster.seed
        self._settings = {"cluster": cluster}

    @property
    def agency(self) -> Agency:
        return self.cluster.agency

    def is_unchanged(self) -> bool:
        return all(agent.state() == "running" for agent in self.cluster.servers("agent"))


class StartedServers(ClusterServers):
    """A cluster that is started for tests."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self._initial = self._state()

    @classmethod
    def start(cls, target: Target, output: Path) -> StartedServers:
        """Starts the agents of the target; files of crashed processes go to the folder ``output``."""
        from agencysh import Cluster

        return cls(Cluster(agents=target.agents, **processes(target.launch(), output)))

    def is_unchanged(self) -> bool:
        return self._state() == self._initial

    def _state(self) -> list[dict[str, Any]]:
        return [server.status() for server in self.cluster.servers()]

    def close(self) -> None:
        self.cluster.close()


def processes(launch: dict[str, Any], output: Path) -> dict[str, Any]:
    """Completes the options of a cluster with processes."""
    if launch.get("backend", "embedded") != "processes":
        return launch
    return {"output_directory": str(output), "dump_agency_on_shutdown": False, "name": "pytest", **launch}


class RunningServers(Servers):
    """Servers that run already and are not stopped."""

    def __init__(self, settings: dict[str, Any], deadline: Optional[float]) -> None:
        """Waits for the leader, so that connection problems are reported before the first test."""
        from agencysh import Shell

        self._settings = settings
        self.owner = Shell(permissions="all", **self._settings)
        try:
            (self.agency if deadline is None else self.agency.within(deadline)).leader()
        except BaseException:
            self.close()
            raise

    @property
    def agency(self) -> Agency:
        return self.owner.agency

    @functools.cached_property
    def cluster(self) -> Cluster:
        """The servers that the agency knows."""
        return self.owner.cluster

    def close(self) -> None:
        self.owner.close()
