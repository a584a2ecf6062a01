"""Tests in scripts as items: the functions ``test_…`` in ``test_*.rhai`` and ``*_test.rhai``, and jsunity suites."""

from __future__ import annotations

import contextlib
import fnmatch
import os
import random
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any, Optional

import pytest

from . import dumps, failures, options, unsupported
from .file_runs import FileRun
from .session import Session, session_of

if TYPE_CHECKING:
    from agencysh import Shell

# The marker of all tests in a file, by its extension.
_MARKERS = {".rhai": "rhai", ".js": "jsunity"}

# Files with this tag in their names are skipped unless selected, as by `agencysh test`.
_NIGHTLY = "nightly"

# Markers of pytest that take arguments.
_RESERVED_MARKERS = {"filterwarnings", "parametrize", "skip", "skipif", "usefixtures", "xfail"}

# Prefix of a note with the path of a dump.
_DUMP_NOTE = "the agency's dump is "

# The dumps of a failed test.
_ARCHIVES = pytest.StashKey["list[Path]"]()


def is_test_file(path: Path, parent: pytest.Collector) -> bool:
    """Returns whether a script may contain tests. JavaScript has to be named or configured."""
    if path.suffix == ".rhai":
        return path.name.startswith("test_") or path.stem.endswith("_test")

    patterns = parent.config.getini(options.JS_FILES)
    return parent.session.isinitpath(path) or any(_matches(path, pattern) for pattern in patterns)


def _matches(path: Path, pattern: str) -> bool:
    """As for ``python_files``, a pattern is for the name of a file, or with a slash for the end of its path."""
    if "/" not in pattern:
        return fnmatch.fnmatch(path.name, pattern)
    return fnmatch.fnmatch(str(path), os.path.join("*", os.path.normpath(pattern)))


class ScriptFile(pytest.File):
    """A script with tests."""

    _run: Optional[FileRun] = None

    #: seed of the last run
    seed: Optional[int] = None

    def collect(self) -> Iterator[pytest.Item]:
        """Returns the tests of the file without running them."""
        from agencysh import AgencyshError
        from agencysh._agencysh import tests_of

        try:
            tests = tests_of(self.path) if self.path.suffix == ".rhai" else self._tests_of_suites()
        except AgencyshError as error:
            raise self.CollectError(failures.rendered(vars(error))) from None

        tags = _tags_of(self.path)
        for mark in (_MARKERS[self.path.suffix], *tags):
            self.add_marker(_mark(self.config, mark))

        is_skipped = _NIGHTLY in tags and not self._is_selected()
        for name, line in tests:
            item = ScriptTest.from_parent(self, name=name)
            item.line = line
            if is_skipped:
                item.add_marker(pytest.mark.skip(reason=f"-{_NIGHTLY} is skipped by default"))
            yield item

    def _tests_of_suites(self) -> list[tuple[str, int]]:
        """Loads the file with its servers, because code creates the suites. Their lines are unknown."""
        with self._exclusive(), self._shell(session_of(self.config)) as shell:
            files = shell._collect_tests(self.path).files

        for file in files:
            if file["failures"]:
                raise self.CollectError(failures.rendered_all(file["failures"]))
            if file["skip_reason"]:
                pytest.skip(file["skip_reason"], allow_module_level=True)
        return [(test["test"], 1) for file in files for test in file["tests"]]

    def _is_selected(self) -> bool:
        """Returns whether the command line selects this file or its marker."""
        named = (self.config.invocation_params.dir / argument.split("::")[0] for argument in self.config.args)
        return _NIGHTLY in str(self.config.getoption("markexpr", "")) or any(
            path.resolve() == self.path.resolve() for path in named
        )

    def result_of(self, test: str) -> tuple[dict[str, Any], list[dict[str, Any]]]:
        """Runs one test; returns its result and failures outside of tests."""
        session = session_of(self.config)
        with self._exclusive() as must_end:
            outside: list[dict[str, Any]] = []
            if self._run is not None and not self._run.can_run(test):
                # the run is past this test: start another one
                outside.extend(self._end())
            if self._run is None:
                self._run = self._start(session)

            try:
                result = self._run.result(test)
            except LookupError:
                # the run has ended before this test, and the failures of the file tell why
                return {"failures": []}, outside + self._end()

            if must_end:
                outside.extend(self._end())
            return result, outside

    def _start(self, session: Session) -> FileRun:
        return FileRun(self.path, self._shell(session), session.deadline, dumps.folder_of(self.config, self.nodeid))

    def _shell(self, session: Session) -> Shell:
        from agencysh import Shell

        self.seed = _random_seed() if session.target.seed is None else session.target.seed
        return Shell(permissions="all", seed=self.seed, **session.target.script_shell())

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

        factory: pytest.TempPathFactory = self.config._tmp_path_factory  # type: ignore[attr-defined]
        # the parent folder is common to all workers
        with open(factory.getbasetemp().parent / "agencysh.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield True

    def _end(self) -> list[dict[str, Any]]:
        """Ends the run of the file; returns failures outside of tests."""
        run, self._run = self._run, None
        result = None if run is None else run.end()
        if result is None:
            return []

        # output of `set_up_all` and `tear_down_all`, which pytest captures
        sys.stdout.write("".join([result["output"], *(f"note: {note}\n" for note in result["notes"])]))
        for phase in result["unsupported_phases"]:
            unsupported.record(self.config, phase["unsupported"])
            print(failures.rendered_all(phase["failures"]))
        if result["failures"]:
            unsupported.keep_failure(self.config)
        return list(result["failures"])

    def teardown(self) -> None:
        """Runs ``tear_down_all`` after the last test."""
        outside = self._end()
        if outside:
            pytest.fail(f"{self.nodeid}, outside of its tests:\n" + failures.rendered_all(outside), pytrace=False)


class ScriptTest(pytest.Item):
    """A test in a script."""

    #: line of the function, counted from 1
    line: int = 1

    parent: ScriptFile

    def runtest(self) -> None:
        """Runs the test."""
        result, outside = self.parent.result_of(self.name)
        if result.get("output"):
            self.add_report_section("call", "stdout", result["output"])

        archives = []
        for note in result.get("notes", ()):
            if note.startswith(_DUMP_NOTE):
                archives.append(Path(note[len(_DUMP_NOTE) :]))
            else:
                self.add_report_section("call", "notes", note)
        self.stash[_ARCHIVES] = archives

        if result.get("verdict") == "unsupported":
            unsupported.record(self.config, result["unsupported"])
        elif result.get("verdict") == "failed":
            unsupported.keep_failure(self.config)

        failed = [*result["failures"], *outside] if result.get("verdict") != "flaky" else outside
        if failed:
            raise failures.TestFailed(failed)
        if result.get("verdict") == "skipped":
            pytest.skip(result["skip_reason"])
        if "verdict" not in result:
            raise RuntimeError(f"{self.nodeid} has not been run")

    def reportinfo(self) -> tuple[Path, int, str]:
        """Location of the test."""
        return self.path, self.line - 1, self.name

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """Text of a failure."""
        if isinstance(excinfo.value, failures.TestFailed):
            return failures.rendered_all(excinfo.value.failures)
        return super().repr_failure(excinfo, style)


def complete(item: ScriptTest, report: pytest.TestReport) -> None:
    """Adds seed, dumps and the location of a skipped test to a report."""
    if report.when != "call":
        return

    if report.skipped and isinstance(report.longrepr, tuple):
        report.longrepr = (str(item.path), item.line, report.longrepr[2])
    if report.failed:
        if item.parent.seed is not None:
            # the whole file, as its tests share the servers
            dumps.attach_seed(item.parent, report, item.parent.seed)
        for archive in item.stash.get(_ARCHIVES, []):
            dumps.attach(item, report, archive.absolute())


def _random_seed() -> int:
    """Returns a seed that is short enough to be typed; other plugins may have seeded the module ``random``."""
    return random.SystemRandom().randrange(1_000_000)


def _tags_of(path: Path) -> list[str]:
    """Returns the tags after the first ``-`` in a file name that are valid markers."""
    name = path.stem[: -len("_test")] if path.stem.endswith("_test") else path.stem
    return [
        tag
        for tag in name.split("-")[1:]
        if tag.isidentifier() and not tag.startswith("_") and tag not in _RESERVED_MARKERS
    ]


def _mark(config: pytest.Config, name: str) -> pytest.MarkDecorator:
    """Returns a marker and registers it for ``--strict-markers``."""
    line = f"{name}: tag in the name of a script"
    if line not in config.getini("markers") and name not in _MARKERS.values():
        config.addinivalue_line("markers", line)
    mark: pytest.MarkDecorator = getattr(pytest.mark, name)
    return mark
