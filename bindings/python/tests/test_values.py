"""Conversion of values."""

from __future__ import annotations

import copy
import json
import math
import os
import pickle
import random
from pathlib import Path
from typing import Any

import pytest

import agencysh

VALUES = [
    None,
    True,
    False,
    0,
    2**63 - 1,
    2**64 - 1,
    -(2**63),
    1.5,
    -0.0,
    1e300,
    "",
    "text with é, 漢 and \U0001f600",
    [],
    {},
    [1, [2, {"a": None}], "x"],
    {"a": {"b": [1.5, True]}, "": 1, "with space": 2},
]


@pytest.mark.parametrize("value", VALUES, ids=repr)
def test_values_pass_through_scripts(shell: agencysh.Shell, value: Any) -> None:
    shell.eval("fn same(value) { value }")
    result = shell.call("same", value)
    assert result == value
    assert type(result) is type(value)


@pytest.mark.parametrize("value", VALUES, ids=repr)
def test_values_pass_through_the_agency(agency: agencysh.Agency, value: Any) -> None:
    agency.set("value", value)
    result = agency.get("value", agencysh.ABSENT)
    assert result == value
    assert type(result) is type(value)


def random_value(generator: random.Random, levels: int) -> Any:
    """A value that has the same form in all languages."""
    size = generator.randrange(4)
    kind = generator.randrange(3 if levels else 1)
    if kind == 1:
        return [random_value(generator, levels - 1) for _ in range(size)]
    if kind == 2:
        return {"".join(generator.choices("ab01 é/", k=2)): random_value(generator, levels - 1) for _ in range(size)}
    number = generator.randint(-(2**40), 2**40)
    text = "".join(generator.choices('a"\\\né\U0001f600', k=size))
    return generator.choice([None, True, False, number, number + 0.5, text])


def test_random_values_pass_through_every_language(shell: agencysh.Shell, tmp_path: Path) -> None:
    script = tmp_path / "functions.js"
    script.write_text("function kept(value) { return value; } function text(value) { return JSON.stringify(value); }")
    shell.run(str(script))
    shell.eval("fn packed(value) { vpack::decode(vpack::encode(value)) }")

    generator = random.Random(int(os.environ["AGENCYSH_TEST_SEED"]))
    for _ in range(200):
        value = random_value(generator, 4)
        results = [shell.call("kept", value), json.loads(shell.call("text", value)), shell.call("packed", value)]
        # Unlike `==`, the text tells 1 from True and 1.0.
        assert {json.dumps(result, sort_keys=True) for result in results} == {json.dumps(value, sort_keys=True)}


def test_none_is_null_in_javascript() -> None:
    with agencysh.Shell() as shell:
        shell.set_variable("owner", None)
        shell.set_variable("find", lambda key: {"desk": {"owner": None}}.get(key))
        code = 'JSON.stringify([owner === null, find("desk"), find("chair") === null])'
        assert shell.run_text(code, name="none.js") == '[true,{"owner":null},true]'


def test_javascript_results_arrive_whole_or_are_refused(shell: agencysh.Shell) -> None:
    assert shell.run_text('[new Set(["a"]), new Map([["a", 1]])]', name="result.js") == [["a"], {"a": 1}]
    with pytest.raises(TypeError) as raised:
        shell.run_text("({ a: [/x/] })", name="result.js")
    assert str(raised.value).endswith('["a"][0]: a regular expression cannot be converted to Python')


def test_each_run_of_javascript_has_the_current_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    code = 'require("internal").executeExternalAndWait("true"); process.env.TENANT'
    with agencysh.Shell(permissions="all") as shell:
        for tenant in ("north", "south"):
            monkeypatch.setenv("TENANT", tenant)
            assert shell.run_text(code, name="tenant.js") == tenant


def test_blobs_are_bytes(shell: agencysh.Shell) -> None:
    shell.eval("fn kind(value) { type_of(value) } fn same(value) { value }")
    for value in (b"\x00\xff", bytearray(b"ab")):
        assert shell.call("kind", value) == "blob"
        assert shell.call("same", value) == bytes(value)


def test_nan_and_infinity_pass_through_scripts(shell: agencysh.Shell) -> None:
    shell.eval("fn same(value) { value }")
    assert shell.call("same", math.inf) == math.inf
    assert math.isnan(shell.call("same", math.nan))


def test_chars_and_tuples_become_strings_and_lists(shell: agencysh.Shell) -> None:
    assert shell.eval("'x'") == "x"
    shell.eval("fn same(value) { value }")
    assert shell.call("same", (1, ("a",))) == [1, ["a"]]


def test_the_agency_stores_unsigned_integers(agency: agencysh.Agency) -> None:
    agency.set("large", 2**64 - 1)
    assert agency.get("large") == 2**64 - 1


def test_large_documents_are_plain_values(shell: agencysh.Shell, agency: agencysh.Agency) -> None:
    many = {f"key{number}": [number, {"x": "y" * 40}] for number in range(5000)}
    agency.set("many", many)
    assert agency.get("many") == many
    path = "Tests/test_large_documents_are_plain_values/many"
    assert shell.run_text(f'agency::current().tree("{path}")') == many
    assert shell.run_text(f'agency::current().get("{path}")') == many


class Thing:
    def __repr__(self) -> str:
        return "Thing()"


@pytest.mark.parametrize(
    "value, text",
    [
        ({1, 2}, "argument 1: set is not None, bool, int, float, str, bytes, list, tuple or dict"),
        (Thing(), "argument 1: Thing is not None, bool"),
        ({"a": [0, {"b": {1}}]}, 'argument 1["a"][1]["b"]: set is not None, bool'),
        (2**64, "argument 1: 18446744073709551616 exceeds 64 bits"),
        ([-(2**63) - 1], "argument 1[0]: -9223372036854775809 exceeds 64 bits"),
        ({"a": {1: 2}}, 'argument 1["a"]: keys must be of type str, not int: 1'),
    ],
    ids=repr,
)
def test_type_errors_have_the_path_of_the_value(shell: agencysh.Shell, value: Any, text: str) -> None:
    shell.eval("fn same(value) { value }")
    with pytest.raises(TypeError) as raised:
        shell.call("same", value)
    assert str(raised.value).startswith(text)


@pytest.mark.parametrize(
    "value, text",
    [
        ([1, b"x"], "value[1]: bytes have no JSON representation"),
        (math.nan, "value: NaN has no JSON representation"),
        (2**64, "value: 18446744073709551616 exceeds 64 bits"),
    ],
    ids=repr,
)
def test_values_without_json_form_are_rejected(agency: agencysh.Agency, value: Any, text: str) -> None:
    with pytest.raises(TypeError) as raised:
        agency.set("value", value)
    assert str(raised.value) == text
    assert not agency.exists("value")


def test_recursive_values_are_rejected(shell: agencysh.Shell, agency: agencysh.Agency) -> None:
    endless: list[Any] = []
    endless.append(endless)
    shell.eval("fn same(value) { value }")
    for use in (lambda: shell.call("same", endless), lambda: agency.set("value", endless)):
        with pytest.raises(TypeError, match="values nest at most 256 levels deep"):
            use()


def test_script_functions_cannot_be_converted(shell: agencysh.Shell) -> None:
    with pytest.raises(TypeError, match="Fn"):
        shell.eval("|x| x")


def test_absent_is_a_falsy_singleton() -> None:
    assert not agencysh.ABSENT
    assert repr(agencysh.ABSENT) == "ABSENT"
    assert copy.deepcopy(agencysh.ABSENT) is agencysh.ABSENT
    assert pickle.loads(pickle.dumps(agencysh.ABSENT)) is agencysh.ABSENT
