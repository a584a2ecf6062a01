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
    #: the agency without a path prefix
    agency: Agency
    #: the settings of `agencysh.Shell` that select these servers
    _settings: dict[str, Any]

    def shell(self, deadline: Optional[float] = None) -> Shell:
        """Returns a shell for these servers, with a deadline for runs and agency operations."""
        from .limited_shell import LimitedShell

        # as on the command line: the scripts are tests of the same project
        shell = LimitedShell(permissions="all", deadline=deadline, **self._settings)
        shell.limit = deadline
        return shell

    def dump(self, folder: Path, test: str) -> Path:
        """Takes a dump and returns the path of the archive."""
        with self.shell(dumps.TIMEOUT) as shell:
            return dumps.take(shell, folder, test, "cluster" if "cluster" in self._settings else "agency")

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
        self.agency = cluster.agency
        self._settings = {"cluster": cluster}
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

    def __init__(self, target: Target, deadline: Optional[float]) -> None:
        """Waits for the leader, so that connection problems are reported before the first test."""
        from agencysh import Shell

        self._settings = target.shell()
        self._shell = Shell(**self._settings)
        try:
            self.agency = self._shell.agency
            (self.agency if deadline is None else self.agency.within(deadline)).leader()
        except BaseException:
            self.close()
            raise

    def is_unchanged(self) -> bool:
        # unknown, and there are no others
        return True

    def close(self) -> None:
        self._shell.close()
