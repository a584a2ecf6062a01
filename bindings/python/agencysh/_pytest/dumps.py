"""The dump and the timeline in the report of a failed test."""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import shlex
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, Optional

import pytest

from . import private_api

if TYPE_CHECKING:
    from .servers import Servers

# Name of the report section, and of the property in JUnit XML.
SECTION = "agencysh dump"
PROPERTY = "agencysh_dump"

# Timeout of a dump, in seconds.
TIMEOUT = 30.0

# Leaves room for a suffix in a file name.
_MAX_NAME_LENGTH = 120

# The beginnings of the runner's notes about a dump.
_DUMP_NOTE = "the agency dump is in "
_NO_DUMP_NOTE = "cannot dump the agency: "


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


def sources_of(item: pytest.Item) -> list[Servers]:
    """Returns the registered servers of a test, the most specific ones last."""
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


def attach(item: pytest.Item, report: pytest.TestReport, result: Mapping[str, Any]) -> None:
    """Adds timeline, notes and dump to the report of a failed test. `result` is a test of `agencysh.TestRun`."""
    notes = []
    for note in result["notes"]:
        if note.startswith(_DUMP_NOTE):
            archive = str(Path(note[len(_DUMP_NOTE) :]).absolute())
            report.sections.append((SECTION, archive))
            _add_property(item, report, PROPERTY, archive)
        elif note.startswith(_NO_DUMP_NOTE):
            report.sections.append((SECTION, note))
        else:
            notes.append(f"note: {note}")

    timeline = result["timeline_summary"].rstrip()
    for title, text in (("agencysh timeline", timeline), ("agencysh notes", "\n".join(notes))):
        # JUnit XML has the sections of the failure, but not those of the report
        add_to_failure = getattr(report.longrepr, "addsection", None)
        if text and add_to_failure is not None:
            add_to_failure(title, text)
        elif text:
            report.sections.append((title, text))
            _add_property(item, report, title.replace(" ", "_"), text)


def without_dump(error: Exception) -> dict[str, Any]:
    """Returns the result for `attach` if the servers are out of reach."""
    return {"notes": [f"{_NO_DUMP_NOTE}{error}"], "timeline_summary": ""}


def attach_healing(item: pytest.Item, report: pytest.TestReport, notes: list[str]) -> None:
    """Adds the notes of the healing to the report of a teardown."""
    text = "\n".join(f"note: {note}" for note in notes)
    # pytest shows only the sections of a teardown that have this word in their titles
    report.sections.append(("agencysh notes after teardown", text))
    _add_property(item, report, "agencysh_healing", text)


def _add_property(item: pytest.Item, report: pytest.TestReport, name: str, value: str) -> None:
    # JUnit XML contains the properties of the test's last report
    item.user_properties.append((name, value))
    report.user_properties.append((name, value))
