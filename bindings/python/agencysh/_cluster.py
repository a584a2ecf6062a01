"""`Cluster`: the handle of a cluster, which can also start and own its servers."""

from __future__ import annotations

import contextlib
import functools
import os
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from agencysh._agencysh import Agency, SharedServers, Shell, check_launch
from agencysh._errors import AgencyshError
from agencysh._harness import ServerActions, provided_actions
from agencysh._manager import BaseCluster

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

    from agencysh._manager import LaunchOptions


class Cluster(BaseCluster):
    """Agents, DB-servers and coordinators that are simulated, run in this process, or run as child processes.

    Returns when the agency has a leader and all servers are registered and healthy. A ``with`` block shuts them down at
    its end::

        with agencysh.Cluster(agents=3, dbservers=3) as cluster:
            cluster.leader().kill()
            cluster.agency.set("Plan/Version", 1)

    ``agents`` (an odd number), ``dbservers``, ``coordinators``: numbers of servers. ``backend``: ``"simulated"``,
    ``"embedded"`` or ``"processes"``. ``arangod``: program to start instead of the emulator. All other options of
    ``cluster::launch`` are keywords as well, such as ``supervision_grace_period=2.0`` (seconds).

    A simulated cluster has a virtual clock, which advances only while an operation on it waits: `sleep` takes no real
    time, and nothing happens during ``time.sleep``. It has no ports. With the same ``seed`` (a random one by default),
    the same calls from one thread have the same results.

    Errors: an `AgencyshError` of the kind ``usage.agency_size``, ``usage.options``, ``cluster.unsupported``,
    ``cluster.start``, ``cluster.not_ready`` and others.
    """

    #: the shell that was opened for this object, unless it came from another one
    _own_shell: Shell | None = None
    _owns_servers = False

    def __init__(
        self,
        agents: int = 3,
        dbservers: int = 0,
        coordinators: int = 0,
        backend: Literal["simulated", "embedded", "processes"] = "embedded",
        arangod: str | os.PathLike[str] | None = None,
        **options: Unpack[LaunchOptions],
    ) -> None:
        launch = dict(options)
        launch.update(agents=agents, dbservers=dbservers, coordinators=coordinators, backend=backend, arangod=arangod)
        check_launch(launch)
        shell = self._open(launch=launch)
        try:
            # This starts the servers.
            self.agency = shell.agency
        except BaseException:
            shell.close()
            raise
        self._owns_servers = True

    @classmethod
    def adopt(cls, topology: str | os.PathLike[str]) -> Self:
        """Connects to the cluster of a topology file, which ``agencysh cluster up`` writes, on first use.

        Errors: an `AgencyshError` of the kind ``cluster.topology``.
        """
        cluster = object.__new__(cls)
        cluster._open(topology=topology)
        return cluster

    @classmethod
    def attach(
        cls, servers: Mapping[str, Any], harness: ServerActions | None = None, start_timeout: float = 120
    ) -> Self:
        """Attaches to servers that ``harness`` has started, and lets it perform the actions of `ServerControl`.

        ``servers`` has any of ``agents``, ``dbservers`` and ``coordinators``. Each is a list of endpoints, or of dicts
        with ``endpoint``, and optionally ``name`` and ``log_file``. The default names are ``agent1``, ``dbserver1`` and
        so on. In place of the lists, ``single`` is the endpoint of a single server, whose name is ``single1``. It may
        also have the keywords of `Shell` that concern a connection, such as ``endpoints``, ``jwt_secret``, ``username``
        and ``proxy``. The cluster also has the other servers that its agency lists, now or later. But only the listed
        ones are awaited, and passed to ``harness``::

            with agencysh.Cluster.attach({"agents": endpoints}, harness) as cluster:
                cluster.leader().kill()

        Returns when each listed server is ready, or has joined the cluster earlier and is down now. ``start_timeout``
        (seconds) limits that wait, and the wait after each restart. The servers keep running when the cluster is
        closed.

        Errors: an `AgencyshError` of the kind ``cluster.not_ready`` or ``usage.options``.
        """
        description = dict(servers)
        if isinstance(description.get("endpoints"), str):
            description["endpoints"] = [description["endpoints"]]

        cluster = object.__new__(cls)
        cluster._open(cluster=SharedServers(description, provided_actions(harness), start_timeout))
        return cluster

    def _open(self, **target: Any) -> Shell:
        # The shells that share the cluster report the log of its servers.
        self._own_shell = Shell(permissions="all", log_levels=["all=fatal"], **target)
        self._script_value = self._own_shell.cluster._script_value
        return self._own_shell

    @functools.cached_property
    def agency(self) -> Agency:
        """The agency of the cluster."""
        agency: Agency = self._evaluate("handle.agency()")
        return agency

    @property
    def root(self) -> Path | None:
        """The directory with the data and the logs of server processes."""
        root = self._evaluate("handle.root")
        return None if root is None else Path(root)

    def sleep(self, seconds: float) -> None:
        """Waits on the clock of the cluster. A simulated one stands still during ``time.sleep``."""
        self._evaluate("time::sleep(seconds)", seconds=seconds)

    def dump(self, folder: str | os.PathLike[str]) -> Path:
        """Dumps the state of all agents into a zip archive in ``folder``, and returns its path."""
        os.makedirs(folder, exist_ok=True)
        return Path(self._evaluate("dump::agency(handle, #{ output: folder }).archive", folder=os.fspath(folder)))

    def within(self, seconds: float) -> Cluster:
        """Returns the same cluster with a deadline ``seconds`` from now. This object still owns the servers.

        Later operations raise `DeadlineExceeded`, and so do those of its agency and its servers.
        """
        return Cluster._of(self._script_value.within(seconds))

    def close(self) -> None:
        """Shuts down the servers if this object has started them, even if others use them, and invalidates its handles.

        Calling it again has no effect, nor has it in a forked child, or for the cluster of a shell.
        """
        if self._own_shell is None:
            return

        with contextlib.closing(self._own_shell) as shell:
            shell.interrupt()
            try:
                if self._owns_servers:
                    self.shutdown(dump=False, maintenance=False)
            except AgencyshError as error:
                if error.kind not in ("host.closed", "host.forked"):
                    raise

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
