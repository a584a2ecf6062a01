"""Python's part of the table that all languages must agree with; tests/embedding/operations.rs describes it."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

import agencysh

CASES = json.loads(Path(__file__).with_name("operations.json").read_text())


def call(agency: agencysh.Agency, name: str, *arguments: Any) -> Any:
    if name == "update":
        return agency.update(arguments[0], lambda old: arguments[1])
    if name == "wait_until":
        return agency.wait_until(arguments[0], lambda value: value == arguments[1])
    if name == "watch":
        with agency.watch(*arguments) as changes:
            return next(changes).value
    if name == "transact":
        try:
            return agency.transact(*arguments)[-1]
        except agencysh.PreconditionFailed:
            return 412
    return getattr(agency, name)(*arguments)


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["call"][0])
def test_python_agrees_with_the_table(shell: agencysh.Shell, case: dict[str, Any]) -> None:
    agency = shell.agency
    index = agency.set("T", case["before"])

    if "throws" in case:
        with pytest.raises(agencysh.AgencyshError) as raised:
            call(agency, *case["call"])
        assert raised.value.kind == case["throws"]
    else:
        expected = index + 1 if case["returns"] == "index" else case["returns"]
        # In Python, True equals 1, so compare the texts.
        assert json.dumps(call(agency, *case["call"])) == json.dumps(expected)

    assert agency.get("T") == case.get("after", case["before"])
