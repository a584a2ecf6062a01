"""Each way in which a script can fail raises in every function that runs code. Rust and C use the same table."""

import asyncio
import json
from pathlib import Path

import pytest

import agencysh

TABLE = next(path for folder in Path(__file__).parents for path in folder.glob("tests/embedding/verdicts.json"))


@pytest.mark.parametrize("row", json.loads(TABLE.read_text()), ids=lambda row: row["way"])
def test_every_failure_is_an_error_everywhere(row, tmp_path):
    code = row["code"]
    script = tmp_path / "a.rhai"
    script.write_text(code)
    tests = tmp_path / "a_test.rhai"
    tests.write_text(f"fn test_a() {{ {code} }}")

    with agencysh.Shell() as shell:
        with pytest.raises(agencysh.AgencyshError, match="is a test file"):
            shell.run(tests)

        shell.eval(tests.read_text())
        for run in [
            lambda: shell.call("test_a"),
            lambda: asyncio.run(shell.call_async("test_a")),
            lambda: shell.eval(code),
            lambda: asyncio.run(shell.eval_async(code)),
            lambda: shell.run(script),
            lambda: asyncio.run(shell.run_async(script)),
            lambda: shell.run_text(code),
        ]:
            with pytest.raises(agencysh.AgencyshError) as raised:
                run()
            assert raised.value.kind == row["kind"]

        with pytest.raises(agencysh.TestsFailed) as failed:
            shell.test(tests)
        assert failed.value.run.passed == 0
