"""Applies the prefix of an `Agency` to those of its methods that run in a shell."""

from __future__ import annotations

from typing import Any


def arguments(agency: Any, method: str, given: dict[str, Any]) -> dict[str, Any]:
    """Returns the arguments of a call, with absolute paths."""
    if not agency._prefix or method == "request":
        return given

    converted = dict(given)
    for name, value in given.items():
        if name == "path":
            converted[name] = agency._path(value, is_written=method not in ("always", "tree"))
        elif name == "pattern":
            converted[name] = agency._path(value, is_written=False)
        elif name == "paths":
            paths = [value] if isinstance(value, str) else value
            converted[name] = [agency._path(path, is_written=False) for path in paths]
        elif name in ("items", "transactions"):
            converted[name] = agency._items(value)
    return converted


def result(agency: Any, method: str, value: Any) -> Any:
    """Returns the result of a call, with trees that begin at the prefix."""
    prefix = agency._prefix
    if not prefix:
        return value

    if method == "with_velocypack":
        return value.prefix(prefix)
    if method == "read_tree":
        return _subtree(value, prefix)
    if method == "select":
        return [{**found, "path": found["path"][len(prefix) + 1 :]} for found in value]
    if method == "transient":
        return [_subtree(each, prefix) if isinstance(each, dict) else each for each in value]
    if method == "preview":
        # These transactions may concern keys above the prefix, so this agency could not send them.
        return {key: each for key, each in value.items() if key not in ("guarded", "undo", "steps")}
    return value


def _subtree(tree: Any, prefix: str) -> Any:
    for key in filter(None, prefix.split("/")):
        if isinstance(tree, list):
            tree = {str(index): element for index, element in enumerate(tree)}
        tree = tree.get(key, {}) if isinstance(tree, dict) else {}
    return tree
