"""Shells and clusters for the tests."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from typing import Callable

import pytest

import agencysh

# As in the tests in Rust, the settings of the user's shell must not reach the library or the programs of the tests.
for name in list(os.environ):
    is_setting = name.startswith("AGENCYSH_") and not name.startswith("AGENCYSH_TEST_")
    if is_setting or name.lower().endswith("_proxy"):
        del os.environ[name]
if not os.environ.get("AGENCYSH_TEST_SEED"):
    os.environ["AGENCYSH_TEST_SEED"] = "1"

if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    # shells start background jobs like this, and the programs of the tests would inherit it
    signal.signal(signal.SIGINT, signal.default_int_handler)


@pytest.fixture(scope="module")
def shell() -> Iterator[agencysh.Shell]:
    """A shell with one agent, shared by the tests of a file."""
    with agencysh.Shell(launch={"backend": "embedded", "agents": 1, "supervision": False}) as shell:
        yield shell


@pytest.fixture
def agency(shell: agencysh.Shell, request: pytest.FixtureRequest) -> agencysh.Agency:
    """An agency without keys below its prefix."""
    return shell.agency.prefix("Tests/" + request.node.name.replace("/", "|"))


@pytest.fixture
def simulated() -> Iterator[agencysh.Cluster]:
    """Three simulated agents."""
    with agencysh.Cluster(backend="simulated", seed=1) as cluster:
        yield cluster


@pytest.fixture
def with_enough_time() -> Callable[[float, Callable[[float], object]], None]:
    """Runs a check of a time limit that is meant to expire, but only after some work.

    If the check fails, the limit is doubled, up to 8 s.
    """

    def run(seconds: float, check: Callable[[float], object]) -> None:
        while seconds < 8:
            try:
                check(seconds)
                return
            except (AssertionError, agencysh.AgencyshError):
                seconds *= 2
        check(seconds)

    return run


@pytest.fixture
def python() -> Callable[..., str]:
    """Runs Python code in its own process; returns its output."""

    def run(program: str, *arguments: str) -> str:
        command = [sys.executable, "-c", textwrap.dedent(program), *arguments]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=120)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    return run
