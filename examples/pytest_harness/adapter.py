"""All that the harness needs for agencysh to use its servers and its functions."""

from types import SimpleNamespace

import pytest

import agencysh


@pytest.fixture(scope="session")
def agency_cluster(deployment, pytestconfig):
    if deployment.mode == "single":
        servers = {"single": deployment.endpoints("single")[0]}
    else:
        servers = {f"{role}s": deployment.endpoints(role) for role in ("agent", "dbserver", "coordinator")}
    servers["jwt_secret"] = deployment.secret

    control = SimpleNamespace(
        kill=lambda name: deployment.processes[name].kill(),
        restart=lambda name: deployment.processes[name].restart(),
    )
    with agencysh.Cluster.attach(servers, control, pytestconfig.getoption("start_timeout")) as cluster:
        yield cluster


@pytest.fixture(scope="session")
def restart_storage(deployment, agency_cluster):
    def restart():
        # A restart that nobody has announced counts as a crash.
        agency_cluster.find(deployment.storage).expect_down()
        deployment.restart_storage()

    return restart


@pytest.fixture(scope="session")
def agency_shell_settings(deployment, restart_storage):
    return {"functions": {"rig": {"mode": lambda: deployment.mode, "restart_storage": restart_storage}}}
