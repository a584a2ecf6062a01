"""The class Cluster."""

from __future__ import annotations

import os
import zipfile
from pathlib import Path

import pytest

import agencysh


def states(cluster: agencysh.Cluster) -> dict[str, str]:
    return {server.name: server.state() for server in cluster.servers()}


def test_a_cluster_has_three_embedded_agents_by_default() -> None:
    with agencysh.Cluster() as cluster:
        assert (cluster.backend, cluster.seed) == ("embedded", None)
        assert cluster.root is None
        assert list(states(cluster)) == ["agent1", "agent2", "agent3"]


@pytest.mark.parametrize(
    "options, kind",
    [
        ({"agents": 2}, "usage.agency_size"),
        ({"agent": 3}, "usage.options"),
        ({"backend": "moon"}, "usage.options"),
        ({"tls": True}, "cluster.unsupported"),
    ],
    ids=repr,
)
def test_invalid_cluster_options_are_rejected(options: dict[str, object], kind: str) -> None:
    with pytest.raises(agencysh.AgencyshError) as raised:
        agencysh.Cluster(**options)  # type: ignore[arg-type]
    assert raised.value.kind == kind


def test_shells_share_a_cluster() -> None:
    with agencysh.Cluster(agents=1) as cluster:
        with agencysh.Shell(cluster=cluster, deadline=60) as first, agencysh.Shell(cluster=cluster) as second:
            first.eval('agency::current().set("x", 1)')
            assert second.eval('agency::current().get("x")') == 1
            assert second.agency.get("x") == cluster.agency.get("x") == 1
            assert first.cluster == cluster
        # the cluster is still running
        cluster.agency.set("x", 2)


def test_a_shell_keeps_its_cluster() -> None:
    with agencysh.Shell(launch={"backend": "embedded", "agents": 3}) as shell:
        cluster = shell.cluster
        assert shell.cluster == cluster
        shell.agency.set("x", 1)

        leader = cluster.leader()
        leader.kill()
        assert shell.eval('agency::current().get("x")') == 1
        others = {agent.id for agent in cluster.agency.agents()} - {leader}
        assert {cluster.agency.leader(), shell.agency.leader()} <= others

        url = cluster.servers()[0].url
        with cluster:
            pass
        assert shell.agency.get("x") == 1

    # its servers are terminated
    with agencysh.Shell(endpoints=url, connect_timeout=0.1) as other, pytest.raises(agencysh.ConnectionFailed):
        other.agency.get("x")
    with pytest.raises(agencysh.AgencyshError):
        cluster.servers()


def test_dumps_are_archives(tmp_path: Path) -> None:
    with agencysh.Cluster(agents=1) as cluster:
        archive = cluster.dump(tmp_path / "dumps")
        assert isinstance(archive, Path) and archive.parent == tmp_path / "dumps"
        assert zipfile.is_zipfile(archive)


def test_a_cluster_rejects_calls_once_it_is_closed() -> None:
    cluster = agencysh.Cluster(agents=1)
    agency = cluster.agency
    cluster.close()
    cluster.close()
    for use in (
        cluster.servers,
        lambda: agency.get("x"),
        lambda: agencysh.Shell(cluster=cluster),
    ):
        with pytest.raises(agencysh.AgencyshError) as raised:
            use()
        assert raised.value.kind == "host.closed"


def test_processes_are_servers_of_this_installation(tmp_path: Path) -> None:
    with agencysh.Cluster(agents=1, backend="processes", root=tmp_path / "root", output_directory=tmp_path) as cluster:
        assert cluster.backend == "processes"
        assert cluster.root == tmp_path / "root"
        (agent,) = cluster.servers()
        pid = agent.status()["pid"]
        os.kill(pid, 0)
        cluster.agency.set("x", 1)

        cluster.find("agent1").suspend()
        assert states(cluster) == {"agent1": "suspended"}
        cluster.find("agent1").resume()

        cluster.find("agent1").kill()
        with pytest.raises(ProcessLookupError):
            os.kill(pid, 0)

        cluster.find("agent1").restart()
        assert cluster.agency.get("x") == 1
        pid = agent.status()["pid"]

    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)


def test_scripts_launch_processes_of_this_installation(tmp_path: Path) -> None:
    with agencysh.Shell(launch={"agents": 1, "root": str(tmp_path / "root")}) as shell:
        assert shell.eval("cluster::current().backend") == "processes"
        shell.eval('agency::current().set("x", 1)')
        assert shell.agency.get("x") == 1


def test_invalid_topologies_are_rejected(tmp_path: Path) -> None:
    missing = tmp_path / "none.json"
    for use in (lambda: agencysh.Cluster.adopt(missing), lambda: agencysh.Shell(topology=missing)):
        with pytest.raises(agencysh.AgencyshError) as raised:
            use()
        assert raised.value.kind in ("cluster.topology", "cluster.no_topology")
