#!/usr/bin/env python3
"""Fills fuzz/corpus with first inputs from the repository's own tests and recordings."""

import gzip
import hashlib
import io
import json
import re
import tarfile
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent

# Small inputs run faster, so source files are cut into pieces, and logs are shortened.
MAX_SOURCE_BYTES = 1500
MAX_LOG_ENTRIES = 25


def add(target, data):
    folder = ROOT / "fuzz/corpus" / target
    folder.mkdir(parents=True, exist_ok=True)
    (folder / hashlib.sha1(data).hexdigest()).write_bytes(data)


def encoded(value):
    return json.dumps(value, separators=(",", ":")).encode()


def add_sources(target, suffix):
    for folder in ["scripts", "stdlib", "tests"]:
        for file in (ROOT / folder).rglob("*" + suffix):
            # A piece begins at a line without indentation, after an empty one.
            for piece in re.split(rb"\n\n(?=\S)", file.read_bytes()):
                if len(piece) <= MAX_SOURCE_BYTES:
                    add(target, piece)


def add_response(response):
    """Adds a coordinator's dump: with and without its log, compressed, and in a debug package."""
    for entry in response["log"][-MAX_LOG_ENTRIES:]:
        add("transaction", encoded([[entry["request"]], [entry["request"], entry["request"]], ["/arango"]]))

    response["log"] = response["log"][:MAX_LOG_ENTRIES]
    add("dump", encoded(response))
    add("dump", encoded(response["agency"]))
    add("dump", gzip.compress(encoded(response), mtime=0))

    package = io.BytesIO()
    with tarfile.open(fileobj=package, mode="w") as archive:
        data = encoded(response["agency"])
        header = tarfile.TarInfo("deployments/one/agency/dump.json")
        header.size = len(data)
        archive.addfile(header, io.BytesIO(data))
    add("dump", package.getvalue())
    add("dump", gzip.compress(package.getvalue(), mtime=0))


def add_archive(file):
    """Adds one of our dumps: as it is, as one JSON object, and as a directory."""
    add("dump", file.read_bytes())
    with zipfile.ZipFile(file) as archive:
        files = {Path(name).name: json.loads(archive.read(name)) for name in archive.namelist() if name[-1] != "/"}
    for content in files.values():
        if isinstance(content, dict) and "log" in content:
            content["log"] = content["log"][:MAX_LOG_ENTRIES]
    add("dump", encoded(files))
    add("dump", encoded({"directory": files}))


def add_operations():
    """Adds each operator of the agency, with each kind of precondition."""
    start = [{"/a": {"list": [1, "x", {"k": 2}], "number": 7, ".hidden": {"b": None}}}]
    operators = "set delete increment decrement push push-queue pop prepend shift erase replace read-lock read-unlock"
    conditions = "old oldNot oldEmpty isArray in notin intersectionEmpty can-read-lock is-read-locked can-write-lock"
    for operator in (operators + " write-lock write-unlock").split():
        for condition in (conditions + " is-write-locked").split():
            operation = {"op": operator, "new": 1, "val": "x", "pos": 0, "step": 2, "len": 2, "by": "me"}
            writes = {"/a/list": operation, "a/number": operation, "/a/lock": operation}
            add("transaction", encoded([start, [writes, {"/a/list": {condition: [1]}}, "id"], [writes], ["/a/list"]]))


add_sources("javascript", ".js")
add_sources("rhai", ".rhai")
add_operations()
for recording in (ROOT / "tests/recordings").rglob("*.json.gz"):
    if recording.parent.name == "dumps":
        add_response(json.loads(gzip.decompress(recording.read_bytes())))
for recording in (ROOT / "tests/recordings").rglob("*.zip"):
    add_archive(recording)
