"""All that the plugin needs from pytest beyond its public API. No other module may use such attributes."""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Callable, Collection, Iterator
from pathlib import Path
from typing import Any

import pytest


def base_temp(config: Any) -> Path:
    """The folder of the fixture ``tmp_path_factory``, for hooks, which cannot request fixtures."""
    factory: pytest.TempPathFactory = config._tmp_path_factory
    return factory.getbasetemp()


def used_fixtures(item: pytest.Item) -> Collection[str]:
    """The fixtures of a test, including those from ``request.getfixturevalue``."""
    return getattr(getattr(item, "_request", None) or item, "fixturenames", ())


def fixture_values(item: Any) -> dict[str, Any]:
    """The values of a test's fixtures by name, including those from ``request.getfixturevalue``."""
    values = dict(getattr(item, "funcargs", None) or {})
    for name, fixture in getattr(getattr(item, "_request", None), "_fixture_defs", {}).items():
        if fixture.cached_result is not None:
            values.setdefault(name, fixture.cached_result[0])
    return values


@contextlib.contextmanager
def after_getfixturevalue(item: Any, callback: Callable[[], None]) -> Iterator[None]:
    """Calls `callback` whenever the body of a test has requested a fixture. pytest has no hook for a cached one."""
    request = (getattr(item, "funcargs", None) or {}).get("request")
    if request is None:
        yield
        return
    original = request.getfixturevalue

    def getfixturevalue(argname: str) -> Any:
        __tracebackhide__ = True
        value = original(argname)
        callback()
        return value

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(request, "getfixturevalue", getfixturevalue)
        yield


def parameters_of(item: pytest.Item) -> dict[str, int]:
    """The index of the parameter that each parametrised fixture has in a test."""
    callspec = getattr(item, "callspec", None)
    return {} if callspec is None else dict(callspec.indices)


def _fixtures_for(node: Any, function: object) -> Any:
    return node.session._fixturemanager.getfixtureinfo(node, function, None)


def modules_defining(node: pytest.Item | pytest.Collector, fixture: str) -> list[str]:
    """The modules that define ``agency_cluster`` or ``agency_shell_settings`` for a node. The last one applies."""
    needed = _fixtures_for(node, lambda agency_cluster, agency_shell_settings: None)
    definitions = needed.name2fixturedefs.get(fixture, ())
    return [definition.func.__module__ for definition in definitions]


@contextlib.contextmanager
def as_if_requesting_cluster(metafunc: Any) -> Iterator[None]:
    """Lets the parameters of ``agency_cluster`` and of its fixtures multiply a test that requests it only later."""
    needed = _fixtures_for(metafunc.definition, lambda agency_cluster: None)
    added = [name for name in needed.names_closure if name not in metafunc.fixturenames]
    metafunc.fixturenames.extend(added)
    for name, definitions in needed.name2fixturedefs.items():
        metafunc._arg2fixturedefs.setdefault(name, definitions)

    yield
    for name in added:
        metafunc.fixturenames.remove(name)


@contextlib.contextmanager
def watch_finalizers(fixturedef: Any, on_failure: Callable[[BaseException], None]) -> Iterator[None]:
    """Makes the finalizers that a fixture gets in this block call `on_failure` at once.

    pytest reports their errors only after the teardown of all other fixtures.
    """

    def run(finalizer: Callable[[], object]) -> None:
        __tracebackhide__ = True
        try:
            finalizer()
        except (Exception, pytest.fail.Exception) as error:
            on_failure(error)
            raise

    finalizers = fixturedef._finalizers
    first = len(finalizers)
    yield
    finalizers[first:] = [functools.partial(run, finalizer) for finalizer in finalizers[first:]]
