"""A harness that owns its servers. With the package agencysh installed, run `pytest` in this directory."""

import contextlib

import pytest
from adapter import agency_cluster, agency_shell_settings, restart_storage  # noqa: F401
from deployment import Deployment


def pytest_addoption(parser):
    parser.addoption("--start-timeout", type=float, default=120, help="seconds in which a server has to start")


@pytest.fixture(scope="session", params=["single", "cluster"])
def deployment(request, tmp_path_factory):
    with contextlib.closing(Deployment(request.param, tmp_path_factory.mktemp(request.param))) as deployment:
        deployment.start()
        yield deployment
