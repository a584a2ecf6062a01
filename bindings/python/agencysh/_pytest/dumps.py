"""Agency dumps of failed tests."""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Optional

import pytest

from . import private_api

if TYPE_CHECKING:
    from agencysh import Shell

    from .servers import Servers

# Name of the report section, and of the property in JUnit XML.
SECTION = "agencysh dump"
PROPERTY = "agencysh_dump"

# Timeout of a dump, in seconds.
TIMEOUT = 30.0

# Leaves room for a suffix in a file name.
_MAX_NAME_LENGTH = 120

_SCRIPT = """
let arguments = env::args();
let source = if arguments[2] == "cluster" { cluster::current() } else { agency::current() };
let options = #{ output: arguments[0], test: arguments[1], reason: "test_failed", timeout: 20, request_timeout: 5 };
dump::agency(source, options).archive
"""


def folder_of(config: pytest.Config, nodeid: str) -> Path:
    """Returns the folder for dumps of a test or file; no other test uses it at the same time."""
    # imported here, as the session needs this module for its servers
    from .session import session_of

    chosen = session_of(config).dumps
    worker = os.environ.get("PYTEST_XDIST_WORKER")
    if chosen is None:
        # each worker has a basetemp of its own
        return private_api.base_temp(config) / "agencysh-dumps" / name_of(nodeid)

    name = name_of(nodeid)
    return chosen / (name if worker is None else f"{name}-{worker}")


def name_of(nodeid: str) -> str:
    """Returns a unique name for a test that is valid in file names and keys."""
    plain = re.sub(r"[^\w.\-\[\]]+", "-", nodeid.replace("::", "--")).strip("-")
    if plain == nodeid:
        return plain

    # different ids may have the same plain form
    digest = hashlib.sha1(nodeid.encode("utf-8", "surrogatepass")).hexdigest()[:8]
    return f"{plain[:_MAX_NAME_LENGTH]}-{digest}"


def take(shell: Shell, folder: Path, test: str, source: str) -> Path:
    """Dumps the shell's ``"agency"`` or ``"cluster"`` and returns the path of the archive."""
    folder.mkdir(parents=True, exist_ok=True)
    return Path(shell.run_text(_SCRIPT, str(folder), test, source, name="<dump>")).absolute()


# Servers of a test, module or session that can be dumped, most specific last, with the fixture that provides them;
# None if all tests use them.
_SOURCES = pytest.StashKey["list[tuple[Optional[str], Servers]]"]()


@contextlib.contextmanager
def registered(node: pytest.Item | pytest.Collector, source: Servers, fixture: Optional[str] = None) -> Iterator[None]:
    """Registers servers that are dumped if a test of this node that uses the fixture fails."""
    sources = node.stash.setdefault(_SOURCES, [])
    sources.append((fixture, source))
    try:
        yield
    finally:
        sources.remove((fixture, source))


def _sources_of(item: pytest.Item) -> list[Servers]:
    fixtures = private_api.used_fixtures(item)
    sources = (source for node in item.listchain() for source in node.stash.get(_SOURCES, []))
    return [source for fixture, source in sources if fixture is None or fixture in fixtures]


def attach_seed(node: pytest.Item | pytest.File, report: pytest.TestReport, seed: int) -> None:
    """Adds the command that repeats a test or a file to a report."""
    from .session import session_of

    # node ids are relative to the root directory, arguments to the working directory
    path = os.path.relpath(node.path, node.config.invocation_params.dir)
    tests = "::".join([path, *node.nodeid.split("::")[1:]])
    backend = session_of(node.config).target.arguments()
    command = shlex.join(["pytest", tests, *backend, "--agencysh-seed", str(seed)])
    report.sections.append(("agencysh seed", f"to repeat with the same seed: {command}"))


def attach_to(item: pytest.Item, report: pytest.TestReport) -> None:
    """Takes a dump for a failed test and adds its path to the report."""
    sources = _sources_of(item)
    if not sources or dict(item.user_properties).get(PROPERTY) is not None:
        return

    if sources[-1].seed is not None:
        attach_seed(item, report, sources[-1].seed)

    try:
        archive = sources[-1].dump(folder_of(item.config, item.nodeid), item.nodeid)
    except Exception as error:
        # must not hide the failure of the test
        report.sections.append((SECTION, f"cannot dump the agency: {error}"))
    else:
        attach(item, report, archive)


def attach(item: pytest.Item, report: pytest.TestReport, archive: Path) -> None:
    """Adds the path of a dump to a report."""
    report.sections.append((SECTION, str(archive)))
    # JUnit XML contains the properties of the test's last report
    item.user_properties.append((PROPERTY, str(archive)))
    report.user_properties.append((PROPERTY, str(archive)))
