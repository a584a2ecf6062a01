"""Tests in scripts for pytest. agencysh's runner says which files are tests, and which tests they have."""

from __future__ import annotations

import contextlib
import fnmatch
import os
import re
import sys
import types
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, Optional

import pytest

from . import dumps, failures, harnesses, options, private_api, unsupported
from .file_runs import FileRun
from .servers import shell_settings
from .session import session_of

if TYPE_CHECKING:
    from agencysh import Cluster

# The one test of a file whose tests cannot be listed.
_WHOLE_FILE = "all"

# The errors that no servers can change. As in a Python file, they are errors of the collection.
_COMPILE_ERRORS = ("script.syntax", "test.bad_function")

# The test files of each tested directory.
_FOUND = pytest.StashKey["dict[Path, set[Path]]"]()

# What the runner has to say about files that it leaves out, or lists only in part.
NOTES = pytest.StashKey["list[str]"]()

# The file whose run has been started last.
_CURRENT_FILE = pytest.StashKey["ScriptFile"]()

# The marker of all tests in a file, by its extension.
_MARKERS = {".rhai": "rhai", ".js": "jsunity"}

# Files with this tag in their names are skipped unless selected, as by `agencysh test`.
_NIGHTLY = "nightly"

# The description of a marker that is registered for a tag.
_TAG = "tag in the name of a script"

# The result of a test, until its report is complete.
_RESULT = pytest.StashKey["Optional[dict[str, Any]]"]()


def is_test_file(path: Path, parent: pytest.Collector) -> bool:
    """Returns whether to collect a script. A harness has other JavaScript, so that has to be named or configured."""
    from agencysh._agencysh import find_tests, lacks_port

    session = parent.session
    if session.isinitpath(path):
        return True
    if path.suffix == ".js" and not any(_matches(path, pattern) for pattern in parent.config.getini(options.JS_FILES)):
        # A missing port is a Rhai file that would have been collected.
        if not lacks_port(path):
            return False

    # Unlike pytest, the runner does not follow links to directories. pytest also asks about the siblings of the files
    # that are named, which are in no tested directory.
    if not any(session.isinitpath(folder) for folder in path.parents):
        return False
    folder = next(folder for folder in path.parents if session.isinitpath(folder) or folder.is_symlink())

    found = parent.config.stash.setdefault(_FOUND, {})
    if folder not in found:
        files, notes = find_tests(folder)
        found[folder] = {Path(file) for file in files}
        parent.config.stash.setdefault(NOTES, []).extend(notes)
    if path.suffix == ".js" and found[folder].isdisjoint([path, path.with_suffix(".rhai")]):
        note = f"note: {path} is excluded, or does not look like a suite; it runs only if you name it"
        parent.config.stash[NOTES].append(note)
    return path in found[folder]


def _matches(path: Path, pattern: str) -> bool:
    """As for ``python_files``, a pattern is for the name of a file, or with a slash for the end of its path."""
    if "/" not in pattern:
        return fnmatch.fnmatch(path.name, pattern)
    return fnmatch.fnmatch(str(path), os.path.join("*", os.path.normpath(pattern)))


class ScriptFile(pytest.Module):
    """A script with tests. Each becomes a Python function, which pytest then treats like any other."""

    _run: Optional[FileRun] = None
    #: the parameters of the test that has started the run; a test with others needs another run
    _parameters: dict[str, int]
    #: the fixtures of the test that has started the run
    _fixtures: set[str]
    _collected: frozenset[str] = frozenset()
    #: the error for a file that must not be executed
    _refusal: Optional[str]
    #: the result of the file in the run that has ended last
    _last_result: Optional[dict[str, Any]] = None

    #: seed of the last run
    seed: Optional[int] = None

    def collect(self) -> Iterator[pytest.Item]:
        """Returns the tests of the file without running them."""
        self.obj = types.ModuleType(self.path.stem)
        self.obj.__file__ = str(self.path)

        from agencysh import AgencyshError
        from agencysh._agencysh import refusal_of_found_file

        # The runner gets each file by its name, and would execute it.
        self._refusal = None if self._is_named() else refusal_of_found_file(self.path)
        try:
            tests = [(_WHOLE_FILE, 1)] if self._refusal else self._listed_tests()
        except AgencyshError as error:
            raise self.CollectError(failures.rendered(vars(error))) from None

        tags = _tags_of(self.config, self.path)
        for mark in (_MARKERS[self.path.suffix], *tags):
            self.add_marker(_mark(self.config, mark))

        if _NIGHTLY in tags and not self._is_selected():
            self.add_marker(pytest.mark.skip(reason=f"-{_NIGHTLY} is skipped by default"))

        self._collected = frozenset(name for name, _ in tests)
        for name, line in tests:
            function = self._function(name, line)
            setattr(self.obj, name, function)
            items = self.ihook.pytest_pycollect_makeitem(collector=self, name=name, obj=function)
            yield from items if isinstance(items, list) else [items]

    def _function(self, name: str, line: int) -> Callable[..., None]:
        def test(
            request: pytest.FixtureRequest,
            _agencysh_script: Optional[Cluster],
            agency_shell_settings: Mapping[str, Any],
        ) -> None:
            __tracebackhide__ = True
            self._run_test(request.node, name, _agencysh_script, agency_shell_settings)

        # pytest takes the location of a test from its code, and collects it whatever `python_functions` is
        test.__code__ = test.__code__.replace(co_filename=str(self.path), co_firstlineno=line)
        test.__name__ = test.__qualname__ = name
        vars(test)["__test__"] = True
        return test

    def _listed_tests(self) -> list[tuple[str, int]]:
        """Asks the runner for the names and lines of the tests. It loads a file that may create some by code.

        For running servers and those of a harness, the emulator only suggests names, and the run decides later.
        """
        from agencysh import Shell

        settings: dict[str, Any] = {"seed": session_of(self.config).listing_seed}
        has_settings = harnesses.overrides(self, harnesses.SETTINGS)
        if has_settings and self.path.suffix == ".rhai":
            settings["permissions"] = "none"
        with Shell(**self._shell_settings(None, settings)) as shell:
            try:
                file = shell._list_tests(self.path)
            except PermissionError:
                # The harness may permit the directories that the project file names.
                return [(_WHOLE_FILE, 1)]

        if file["listing_note"]:
            self.config.stash.setdefault(NOTES, []).append(file["listing_note"])
        self.stash[unsupported.IS_ALLOWED] = file["allows_unsupported"]
        tests = [(test["test"], file["lines"].get(test["test"], 1)) for test in file["tests"]]
        is_final = not has_settings and not harnesses.overrides(self, harnesses.FIXTURE)
        # An error of the collection keeps all other files from running, so most are left to the run of this one.
        for failure in file["failures"]:
            if failure["kind"] in _COMPILE_ERRORS or (is_final and self.config.getoption("collectonly")):
                raise self.CollectError(failures.rendered_all(file["failures"]))
        return tests or [(_WHOLE_FILE, 1)]

    def _is_selected(self) -> bool:
        """Returns whether the command line selects this file or its marker."""
        return _NIGHTLY in str(self.config.getoption("markexpr", "")) or self._is_named()

    def _is_named(self) -> bool:
        """Returns whether the command line names this file."""
        named = (self.config.invocation_params.dir / argument.split("::")[0] for argument in self.config.args)
        return any(path.resolve() == self.path.resolve() for path in named)

    def _run_test(self, item: pytest.Item, name: str, cluster: Optional[Cluster], settings: Mapping[str, Any]) -> None:
        """Runs one test, and gives pytest its outcome."""
        if self._refusal:
            pytest.fail(self._refusal, pytrace=False)

        with self._exclusive() as must_end:
            outside: list[dict[str, Any]] = []
            if self._run is not None and not (self._run.can_run(name) and self._fits(item)):
                outside.extend(self._end())
            if self._run is None:
                self._run = self._start(item, self._shell_settings(cluster, settings))

            result = self._run.result(name)
            # if the run has ended before this test, the failures of the file tell why
            if must_end or result is None:
                outside.extend(self._end())

        if result is not None:
            _report(item, result, outside)
        elif outside:
            pytest.fail(failures.rendered_all(outside), pytrace=False)
        else:
            self._report_absent(name)

    def _report_absent(self, name: str) -> None:
        """Gives pytest the outcome of a test that a run without failures did not have."""
        file = self._last_result or {}
        verdicts = {test["verdict"] for test in file.get("tests", ())}
        if file.get("skip_reason"):
            pytest.skip(file["skip_reason"])
        if not verdicts:
            pytest.fail(f"{self.nodeid} has not run this test", pytrace=False)
        if name != _WHOLE_FILE or verdicts == {"skipped"}:
            pytest.skip("the file does not run this test on these servers")

    def _fits(self, item: pytest.Item) -> bool:
        """Returns whether a test has the surroundings for which the run was started."""
        has_cluster = harnesses.FIXTURE in private_api.used_fixtures(item)
        return private_api.parameters_of(item) == self._parameters and has_cluster == (
            harnesses.FIXTURE in self._fixtures
        )

    def _start(self, item: pytest.Item, settings: Mapping[str, Any]) -> FileRun:
        self._parameters = private_api.parameters_of(item)
        self._fixtures = set(private_api.used_fixtures(item))
        self.config.stash[_CURRENT_FILE] = self
        folder = dumps.folder_of(self.config, self.nodeid)
        return FileRun(self.path, settings, session_of(self.config).deadline, folder, set(self._collected))

    def _shell_settings(self, cluster: Optional[Cluster], settings: Mapping[str, Any]) -> dict[str, Any]:
        from agencysh._agencysh import random_seed

        session = session_of(self.config)
        target = session.target
        if cluster is not None:
            servers = {"cluster": cluster, **target.route}
        elif target.is_own:
            servers = target.script_shell()
        else:
            servers = session.given_settings()
        # the names of cases may depend on the seed
        has_cases = any(name.endswith("]") for name in self._collected)
        is_fixed = has_cases or target.seed is not None
        self.seed = settings.get("seed", session.listing_seed if is_fixed else random_seed())
        return shell_settings({"seed": self.seed, **servers}, settings)

    @contextlib.contextmanager
    def _exclusive(self) -> Iterator[bool]:
        """Locks running servers for one worker, as scripts check them for leftovers.

        Yields whether the run has to end with the test; otherwise it would keep the lock until pytest requests the next
        one.
        """
        if session_of(self.config).target.is_own or "PYTEST_XDIST_WORKER" not in os.environ:
            yield False
            return

        import fcntl

        # the parent folder is common to all workers
        with open(private_api.base_temp(self.config).parent / "agencysh.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield True

    def _end(self) -> list[dict[str, Any]]:
        """Ends the run of the file; returns the failures that belong to no collected test."""
        run, self._run = self._run, None
        result = None if run is None else run.end()
        self._last_result = result
        if result is None:
            return []

        # output of `set_up_all` and `tear_down_all`, which pytest captures
        sys.stdout.write("".join([result["output"], *(f"note: {note}\n" for note in result["notes"])]))
        for phase in result["unsupported_phases"]:
            unsupported.record(self.config, phase["unsupported"])
            print(failures.rendered_all(phase["failures"]))
        outside = list(result["failures"])
        for test in result["tests"]:
            if test["test"] in self._collected:
                continue
            if test["verdict"] == "failed":
                outside.extend({**failure, "phase": test["test"]} for failure in test["failures"])
            elif test["verdict"] == "unsupported":
                unsupported.record(self.config, test["unsupported"])

        if outside:
            unsupported.keep_failure(self.config, is_crash=_has_crash(outside))
        return outside

    def teardown(self) -> None:
        """Runs ``tear_down_all`` after the last test."""
        outside = self._end()
        if outside:
            pytest.fail(f"{self.nodeid}, outside of its tests:\n" + failures.rendered_all(outside), pytrace=False)


def end_run_with(request: pytest.FixtureRequest) -> None:
    """Makes sure that no run of a file outlives a fixture that has just been set up, and that it may depend on.

    Other fixtures of the scope ``function`` come and go between the tests of a run.
    """
    if request.scope == "function" and request.fixturename not in (harnesses.FIXTURE, harnesses.SETTINGS):
        return

    def end_run() -> None:
        file = request.config.stash.get(_CURRENT_FILE, None)
        if file is not None and request.fixturename in file._fixtures:
            file.teardown()

    request.addfinalizer(end_run)


def _has_crash(failed: list[dict[str, Any]]) -> bool:
    return any(failure["kind"] in ("cluster.crashed", "cluster.sanitizer") for failure in failed)


def _report(item: pytest.Item, result: dict[str, Any], outside: list[dict[str, Any]]) -> None:
    """Turns the result of a test, and failures outside of tests, into the outcome of an item."""
    if result["output"]:
        item.add_report_section("call", "stdout", result["output"])

    item.stash[_RESULT] = result

    if result["verdict"] == "unsupported":
        unsupported.record(item.config, result["unsupported"])
    elif result["verdict"] == "failed":
        unsupported.keep_failure(item.config, is_crash=_has_crash(result["failures"]))

    failed = outside if result["verdict"] == "flaky" else [*result["failures"], *outside]
    if failed and all(failure["kind"] == "python.XFailed" for failure in failed):
        pytest.xfail(failed[0]["message"])
    if failed:
        pytest.fail(failures.rendered_all(failed), pytrace=False)
    if result["expected_failure"]:
        pytest.xfail(result["skip_reason"])
    if result["verdict"] == "skipped":
        pytest.skip(result["skip_reason"])


def complete(item: pytest.Item, report: pytest.TestReport) -> None:
    """Adds seed, timeline, dumps and the location of a skipped test to a report."""
    if report.when != "call" or not isinstance(item.parent, ScriptFile):
        return

    if report.skipped and isinstance(report.longrepr, tuple):
        report.longrepr = (str(item.path), (item.location[1] or 0) + 1, report.longrepr[2])
    if report.failed and item.parent.seed is not None:
        # the whole file, as its tests share the servers
        dumps.attach_seed(item.parent, report, item.parent.seed)

    result = item.stash.get(_RESULT, None)
    item.stash[_RESULT] = None
    if result is not None and report.failed:
        dumps.attach(item, report, result)
    elif result is not None and result["notes"]:
        report.sections.append(("Captured notes call", "\n".join(result["notes"])))


def _tags_of(config: pytest.Config, path: Path) -> list[str]:
    """Returns the tags after the first ``-`` in a file name that are valid markers, and mean nothing to a plugin."""
    registered = config.getini("markers")[config.stash.get(options.PROJECT_MARKERS, 0) :]
    reserved = {re.split("[:(]", line)[0].strip() for line in registered if not line.endswith(_TAG)} - {_NIGHTLY}

    name = path.stem[: -len("_test")] if path.stem.endswith("_test") else path.stem
    return [
        tag for tag in name.split("-")[1:] if tag.isidentifier() and not tag.startswith("_") and tag not in reserved
    ]


def _mark(config: pytest.Config, name: str) -> pytest.MarkDecorator:
    """Returns a marker and registers it for ``--strict-markers``."""
    line = f"{name}: {_TAG}"
    if line not in config.getini("markers") and name not in _MARKERS.values():
        config.addinivalue_line("markers", line)
    mark: pytest.MarkDecorator = getattr(pytest.mark, name)
    return mark
