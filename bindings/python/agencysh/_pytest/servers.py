"""Servers for tests: started by pytest, or already running."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any, Optional

from . import dumps
from .options import Target

if TYPE_CHECKING:
    from agencysh import Agency, Cluster, Shell


class Servers:
    """Servers with an agency for tests."""

    #: the seed, if they are simulated
    seed: Optional[int] = None

    @property
    def agency(self) -> Agency:
        """The agency without a path prefix."""
        raise NotImplementedError

    def shell(self, deadline: Optional[float] = None) -> Shell:
        """Returns a shell for these servers, with a deadline for runs and agency operations."""
        raise NotImplementedError

    def dump(self, folder: Path, test: str) -> Path:
        """Takes a dump and returns the path of the archive."""
        raise NotImplementedError

    def is_unchanged(self) -> bool:
        """Returns whether all servers are still the initial ones and running, as far as known."""
        raise NotImplementedError

    def close(self) -> None:
        """Stops servers that were started for tests."""
        raise NotImplementedError


class StartedServers(Servers):
    """A cluster that is started for tests."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.seed = cluster.seed
        self._initial = self._state()

    @classmethod
    def start(cls, target: Target, output: Path) -> StartedServers:
        """Starts the agents of the target; files of crashed processes go to the folder ``output``."""
        from agencysh import Cluster

        return cls(Cluster(agents=target.agents, **processes(target.launch(), output)))

    @property
    def agency(self) -> Agency:
        return self.cluster.agency

    def shell(self, deadline: Optional[float] = None) -> Shell:
        return _shell(deadline, cluster=self.cluster)

    def dump(self, folder: Path, test: str) -> Path:
        with self.shell(dumps.TIMEOUT) as shell:
            return dumps.take(shell, folder, test, "cluster")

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

    def __init__(self, target: Target) -> None:
        from agencysh import Shell

        self._settings = target.shell()
        self._shell = Shell(**self._settings)

    @classmethod
    def connect(cls, target: Target, deadline: Optional[float]) -> RunningServers:
        """Waits for the leader, so that connection problems are reported before the first test."""
        servers = cls(target)
        try:
            agency = servers.agency
            (agency if deadline is None else agency.within(deadline)).leader()
        except BaseException:
            servers.close()
            raise
        return servers

    @property
    def agency(self) -> Agency:
        return self._shell.agency

    def shell(self, deadline: Optional[float] = None) -> Shell:
        return _shell(deadline, **self._settings)

    def dump(self, folder: Path, test: str) -> Path:
        with self.shell(dumps.TIMEOUT) as shell:
            return dumps.take(shell, folder, test, "agency")

    def is_unchanged(self) -> bool:
        # unknown, and there are no others
        return True

    def close(self) -> None:
        self._shell.close()


def _shell(deadline: Optional[float], **settings: Any) -> Shell:
    from .limited_shell import LimitedShell

    if deadline is not None:
        settings["deadline"] = deadline
    # as on the command line: the scripts are tests of the same project
    shell = LimitedShell(permissions="all", **settings)
    shell.limit = deadline
    return shell
