"""agencysh for pytest: fixtures with agencies and clusters, and tests in scripts.

* ``agency``: an `agencysh.Agency` with a path prefix of its own per test
* ``agency_cluster``: an `agencysh.Cluster` per test, for failure tests
* ``agency_shell``: an `agencysh.Shell` on the agency of ``agency``
* ``agency_shell_settings``: the settings of that shell, and of the shells that run tests in scripts

A harness that starts servers itself overrides ``agency_cluster``. All fixtures and tests in scripts then use those.

For example::

    def test_a_new_leader_knows_everything(agency_cluster):
        agency_cluster.agency.set("Plan/Version", 1)
        agency_cluster.leader().kill()
        assert agency_cluster.agency.get("Plan/Version") == 1

The report of a failed test contains its timeline, the path of an agency dump, and for simulated servers the command
that repeats it with the same seed. A cluster that outlives it is healed. The Rhai tests that ``agencysh test`` finds
are tests of pytest as well, and so are those of jsunity files that the command line names or the setting
``agencysh_js_files`` matches. The options ``--agencysh-…`` are in ``pytest --help``.

pytest loads this plugin in every run, so the hooks import the rest of the package only when a test needs it.
"""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Generator, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Optional

import pytest

from agencysh._pytest import options, private_api, unsupported

if TYPE_CHECKING:
    from agencysh import Agency, Cluster, Shell
    from agencysh._agencysh import ServerWatch
    from agencysh._pytest.servers import Servers

# Error in the markers of a test.
_MARKER_ERROR = pytest.StashKey[str]()

# The crash that fails a test which has not failed by itself.
_CRASH = pytest.StashKey[str]()

_SCRIPT_SUFFIXES = (".rhai", ".js")

_MARKERS = [
    "agency(fresh=False): with fresh=True, the fixture agency is a new agency",
    "agency_cluster(agents=3, dbservers=0, coordinators=0, backend='embedded', ...): "
    "options of the fixture agency_cluster",
    "jsunity: tests in JavaScript files for arangosh",
    "rhai: tests in agencysh scripts",
]


def pytest_addoption(parser: pytest.Parser) -> None:
    options.add_to(parser)


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> None:
    # this comes before each `pytest_configure`
    config.stash[options.PROJECT_MARKERS] = len(config.getini("markers"))


def pytest_configure(config: pytest.Config) -> None:
    for line in _MARKERS:
        config.addinivalue_line("markers", line)
    config.stash[options.PROCESS] = os.getpid()

    # for their errors only, so that invalid options are rejected before any test
    given = options.PluginOptions(config, environment=False)
    given.target()
    given.deadline()

    variable = given.ignored_variable()
    if variable is not None and not hasattr(config, "workerinput"):
        remedy = "--agencysh-endpoint or --agencysh-topology runs them on running servers"
        print(f"note: tests ignore {variable}; {remedy}", file=sys.stderr)


def pytest_report_header(config: pytest.Config) -> list[str]:
    # invalid variables are reported by the tests that use them
    with contextlib.suppress(pytest.UsageError):
        arguments = options.PluginOptions(config).target().arguments()
        if arguments:
            return ["agencysh: " + " ".join(arguments)]
    return []


def pytest_report_collectionfinish(config: pytest.Config) -> list[str]:
    # not loaded means not used
    scripts = sys.modules.get("agencysh._pytest.scripts")
    return [] if scripts is None else list(config.stash.get(scripts.NOTES, []))


def pytest_itemcollected(item: pytest.Item) -> None:
    if item.get_closest_marker("agency") is not None or item.get_closest_marker("agency_cluster") is not None:
        from agencysh._pytest import agencies

        try:
            agencies.check(item)
        except pytest.UsageError as error:
            # xdist does not show errors during collection
            if not hasattr(item.config, "workerinput"):
                raise
            item.stash[_MARKER_ERROR] = str(error)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    error = item.stash.get(_MARKER_ERROR, None)
    if error is not None:
        pytest.fail(error, pytrace=False)


@pytest.hookimpl(hookwrapper=True, specname="pytest_runtest_setup")
def pytest_runtest_setup_wrapper(item: pytest.Item) -> Generator[None, Any, None]:
    outcome = yield
    # a fixture may skip each of the remaining tests just because a server is gone
    if "agencysh._cluster" in sys.modules and _is_skip_or_xfail(outcome):
        of_test: dict[int, ServerWatch] = {}
        _watch_servers(item, of_test)
        _report_lost_servers(item, of_test, outcome)


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> None:
    if pyfuncitem.get_closest_marker("agency_cluster") is not None:
        from agencysh._pytest import harnesses

        harnesses.check_marker(pyfuncitem)


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> Optional[pytest.Collector]:
    if file_path.suffix not in _SCRIPT_SUFFIXES:
        return None
    from agencysh._pytest import scripts

    return scripts.ScriptFile.from_parent(parent, path=file_path) if scripts.is_test_file(file_path, parent) else None


@pytest.hookimpl(hookwrapper=True)
def pytest_generate_tests(metafunc: pytest.Metafunc) -> Generator[None, Any, None]:
    with contextlib.ExitStack() as stack:
        # these cannot name `agency_cluster` as a parameter, as that would start a cluster for every test
        if "_agencysh_servers" in metafunc.fixturenames or "_agencysh_script" in metafunc.fixturenames:
            stack.enter_context(private_api.as_if_requesting_cluster(metafunc))
        yield


def start_cluster(request: pytest.FixtureRequest, **options: Any) -> contextlib.AbstractContextManager[Cluster]:
    """Starts an agencysh.Cluster for a fixture of your own, of any scope; takes its options.

    The cluster is stopped at the end of the ``with`` block. If a test with the fixture fails, its report contains the
    path of a dump::

        @pytest.fixture(scope="module")
        def cluster(request):
            with start_cluster(request, agents=3) as cluster:
                yield cluster
    """
    from agencysh._pytest import clusters

    return clusters.start_cluster(request, options)


@pytest.fixture
def _agencysh_script(request: pytest.FixtureRequest) -> Optional[Cluster]:
    """The cluster of a test in a script, unless the file or the options choose its servers."""
    from agencysh._pytest import harnesses

    return harnesses.cluster_of(request)


@pytest.fixture
def _agencysh_servers(request: pytest.FixtureRequest) -> Iterator[tuple[Servers, bool]]:
    from agencysh._pytest import agencies

    with agencies.provide_servers(request) as servers:
        yield servers


@pytest.fixture
def agency(_agencysh_servers: tuple[Servers, bool], request: pytest.FixtureRequest) -> Iterator[Agency]:
    """An agencysh.Agency with a path prefix of its own for the test; its keys are removed afterwards.

    With ``@pytest.mark.agency(fresh=True)`` it is a new agency; in a test that also uses ``agency_cluster``, the whole
    agency of that cluster.
    """
    from agencysh._pytest import agencies

    with agencies.provide_agency(request.node, *_agencysh_servers) as agency:
        yield agency


@pytest.fixture
def agency_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """An agencysh.Cluster for this test alone, for failure tests; it is stopped after the test.

    ``@pytest.mark.agency_cluster(agents=3, dbservers=2, coordinators=1)`` takes the options of agencysh.Cluster. A
    crashed server fails the test. With ``--agencysh-endpoint`` or ``--agencysh-topology``, it is that cluster instead.

    Override it, with any scope and any parameters, to supply your own servers through `agencysh.Cluster.attach`.
    """
    from agencysh._pytest import clusters, harnesses

    harnesses.check_not_shadowed(request.node)
    with clusters.provide_cluster(request.node) as cluster:
        yield clusters.limited(request.config, cluster)


@pytest.fixture(scope="session")
def agency_shell_settings() -> Mapping[str, Any]:
    """Keywords of agencysh.Shell for ``agency_shell`` and for tests in scripts; by default they have all permissions.

    Override it to set ``functions``, ``permissions``, ``modules`` and the like. It cannot select servers.
    """
    return {}


@pytest.fixture
def agency_shell(
    _agencysh_servers: tuple[Servers, bool], agency_shell_settings: Mapping[str, Any], request: pytest.FixtureRequest
) -> Iterator[Shell]:
    """An agencysh.Shell whose scripts use the agency of the fixture ``agency``, without its path prefix.

    Embedded and simulated servers are started for this test alone, as scripts may do anything with them. Modules are
    found as ``agencysh.toml`` says for the file of the test.
    """
    from agencysh._pytest.session import session_of

    servers, _ = _agencysh_servers
    session = session_of(request.config)
    settings = {"deadline": session.deadline, **session.target.route, **agency_shell_settings}
    settings["_project_of"] = request.node.path
    # servers of which only the endpoints are known tell nobody but this shell what they lack
    with unsupported.watched(request.config, servers.shell(**settings)) as shell:
        yield shell


def _is_skip_or_xfail(outcome: Any) -> bool:
    from agencysh._pytest import watches

    return outcome.excinfo is not None and issubclass(outcome.excinfo[0], watches.SKIP_OR_XFAIL)


def _watch_servers(item: pytest.Item, of_test: dict[int, ServerWatch]) -> None:
    # not loaded means not used
    if "agencysh._cluster" in sys.modules:
        from agencysh._pytest import watches

        watches.begin_test(item, of_test)


def _is_recorded(item: pytest.Item) -> bool:
    # not loaded means not used, and the runner has its own hosts for a script
    return "agencysh._cluster" in sys.modules and item.path.suffix not in _SCRIPT_SUFFIXES


def _record(item: pytest.Item, new_value: object = None) -> None:
    if _is_recorded(item):
        from agencysh._pytest import recorders

        recorders.watch(item, new_value)


def _report_lost_servers(item: pytest.Item, of_test: dict[int, ServerWatch], outcome: Any) -> None:
    message = "\n".join(lost for watch in of_test.values() for lost in watch.lost_servers())
    if not message:
        return

    unsupported.keep_failure(item.config, is_crash=True)
    if outcome.excinfo is None or _is_skip_or_xfail(outcome):
        item.stash[_CRASH] = message
    else:
        item.add_report_section("call", "agencysh", message)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, Any, None]:
    # the runner watches the servers of a script itself
    if item.path.suffix in _SCRIPT_SUFFIXES:
        yield
        return

    of_test: dict[int, ServerWatch] = {}
    _watch_servers(item, of_test)

    def watch_new_fixture() -> None:
        _watch_servers(item, of_test)
        _record(item)

    with private_api.after_getfixturevalue(item, watch_new_fixture):
        outcome = yield
    _report_lost_servers(item, of_test, outcome)


@pytest.hookimpl(tryfirst=True, specname="pytest_runtest_call")
def pytest_runtest_call_begin(item: pytest.Item) -> None:
    # not loaded means not used
    recorders = sys.modules.get("agencysh._pytest.recorders")
    if recorders is not None:
        recorders.skip_if_broken(item, is_script=item.path.suffix in _SCRIPT_SUFFIXES)
    _record(item)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_teardown(item: pytest.Item) -> Generator[None, Any, None]:
    yield
    # not loaded means not used
    watches = sys.modules.get("agencysh._pytest.watches")
    if watches is not None:
        watches.end_teardown(item.config)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
    # Before pluggy 1.1, the wrapper of the call cannot change its outcome.
    if _CRASH in item.stash:
        call.excinfo = pytest.CallInfo.from_call(lambda: pytest.fail(item.stash[_CRASH], pytrace=False), "call").excinfo
        del item.stash[_CRASH]

    outcome = yield
    unsupported.apply_to(item, outcome.get_result())

    if item.path.suffix in _SCRIPT_SUFFIXES:
        from agencysh._pytest import scripts

        scripts.complete(item, outcome.get_result())
        return

    # not loaded means not used
    if "agencysh._cluster" in sys.modules:
        from agencysh._pytest import recorders

        recorders.complete(item, call, outcome.get_result())


@pytest.hookimpl(hookwrapper=True)
def pytest_fixture_setup(fixturedef: Any, request: pytest.FixtureRequest) -> Generator[None, Any, None]:
    if request.scope == "function":
        _record(request.node)
    with contextlib.ExitStack() as stack:
        if request.scope == "function" and _is_recorded(request.node):
            from agencysh._pytest import recorders

            stack.enter_context(private_api.watch_finalizers(fixturedef, partial(recorders.note_failure, request.node)))
        outcome = yield
    if request.fixturename == "agency_cluster" and fixturedef.func.__module__ != __name__ and outcome.excinfo is None:
        from agencysh._pytest import harnesses

        harnesses.watch(request, outcome.get_result())
    unsupported.record_fixture(request)

    # not loaded means not used
    if "agencysh._cluster" in sys.modules and outcome.excinfo is None:
        from agencysh._pytest import recorders, watches

        watches.begin_fixture(request, outcome.get_result())
        recorders.heal_before_end_of(request, outcome.get_result())
        if request.scope == "function":
            _record(request.node, outcome.get_result())

    # not loaded means not used
    scripts = sys.modules.get("agencysh._pytest.scripts")
    if scripts is not None:
        scripts.end_run_with(request)


@pytest.hookimpl(tryfirst=True)
def pytest_report_teststatus(report: pytest.TestReport) -> Optional[tuple[str, str, str]]:
    return unsupported.status_of(report)


def pytest_terminal_summary(terminalreporter: Any) -> None:
    unsupported.write_summary(terminalreporter)


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    unsupported.require_a_pass(session)

    # not loaded means not used
    for name in ("recorders", "session"):
        module = sys.modules.get(f"agencysh._pytest.{name}")
        if module is not None:
            module.close(session.config)
