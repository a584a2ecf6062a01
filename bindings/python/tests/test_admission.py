"""Selection and listing of tests."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

import agencysh
from agencysh._agencysh import check_launch


def test_tests_are_skipped_if_the_filter_returns_false(shell: agencysh.Shell, tmp_path: Path) -> None:
    file = tmp_path / "some_test.rhai"
    file.write_text('fn set_up_all() { print("first") }\nfn test_a() { throw 1 }\nfn test_b() { }\nfn test_c() { }')

    def select(event: dict[str, Any]) -> Any:
        # only False skips a test, and only at its beginning
        if event["event"] != "test_began":
            return False
        return {"test_a": False, "test_b": None, "test_c": 0}[event["test"]]

    run = shell.test(file, on_event=select)
    assert [test["verdict"] for test in run.files[0]["tests"]] == ["skipped", "passed", "passed"]
    assert run.files[0]["output"] == "first\n"


def test_named_files_run_regardless_of_markers(shell: agencysh.Shell, tmp_path: Path) -> None:
    (tmp_path / "some-nightly_test.rhai").write_text("fn test_a() { }")
    assert shell.test(tmp_path / "some-nightly_test.rhai").passed == 1
    with pytest.raises(agencysh.TestsFailed, match="no test has passed") as raised:
        shell.test(tmp_path)
    assert raised.value.run.skipped == 1


def test_tests_are_listed_with_their_lines(shell: agencysh.Shell, tmp_path: Path) -> None:
    file = tmp_path / "some_test.rhai"
    file.write_text("throw 1;\nfn test_b() { }\n\nfn test_a() { }\nfn other() { }")
    assert shell._list_tests(file)["lines"] == {"test_b": 2, "test_a": 4}

    file.write_text("\nfn test_b(x) { }")
    (failure,) = shell._list_tests(file)["failures"]
    assert (failure["kind"], failure["line"]) == ("test.bad_function", 2)


def test_options_of_clusters_are_checked_without_one() -> None:
    check_launch({"agents": 5, "supervision_grace_period": 2.0})
    check_launch({"backend": "processes", "tls": True})
    with pytest.raises(agencysh.AgencyshError, match="did you mean 'agents'") as raised:
        check_launch({"agnts": 1})
    assert raised.value.kind == "usage.options"
