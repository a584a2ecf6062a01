"""Conversion of values."""

from __future__ import annotations

import copy
import math
import pickle
from typing import Any

import pytest

import agencysh

VALUES = [
    None,
    True,
    False,
    0,
    2**63 - 1,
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
        (2**63, "argument 1: 9223372036854775808 exceeds 64 bits"),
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
