"""Generates the stubs of the agency manager from the reference, and checks that those in the package are current.

To renew them, install the package, and run in bindings/python: python tests/test_stubs.py > agencysh/_manager.pyi
"""

from __future__ import annotations

import inspect
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import agencysh
from agencysh._agencysh import reference
from agencysh._handles import python_name

HEADER = """\
# Generated from the reference by tests/test_stubs.py; do not edit.

from collections.abc import Callable
from typing import Any, TypedDict, type_check_only

from agencysh import Agency, Cluster
from agencysh._handles import Handle, Module
"""

# Handles have the same names in both languages.
TYPES = {
    "()": "None",
    "Tree": "Any",
    "any": "Any",
    "array": "list[Any]",
    "boolean": "bool",
    "function": "Callable[..., Any]",
    "integer": "int",
    "map": "dict[str, Any]",
    "string": "str",
}

# The reference has no types for properties. The others are strings. `| Any` marks those that are None for some handles,
# as in typeshed, so that callers need no check.
PROPERTY_TYPES = {
    "cluster": "Cluster",
    "data_dir": "str | None",
    "log_file": "str | None",
    "number": "int",
    "port": "int | Any",
    "seed": "int | None",
    "short_name": "str | Any",
    "Log.id": "int",
    "Server.id": "str | Any",
}


def annotation(types: str) -> str:
    return " | ".join(TYPES.get(name, name) for name in types.split(" | "))


def result_of(function: dict[str, Any]) -> str:
    if function["element"]:
        return f"list[{function['element']}]"
    result = annotation(function["result"] or "()")
    # The arguments decide which of several types it is.
    return "Any" if "|" in result.removesuffix(" | None") else result


def option_type(option: dict[str, Any]) -> str:
    """Only numbers and booleans are typed. Where a script gives a string, Python may give a path or a handle."""
    simple = {"boolean": "bool", "integer": "int", "float": "float", "number": "float", "seconds": "float"}
    if option["types"] and all(name in simple for name in option["types"]):
        return " | ".join([*(simple[name] for name in option["types"]), "None"])
    return "Any"


def launch_stub() -> Iterator[str]:
    yield "@type_check_only\nclass LaunchOptions(TypedDict, total=False):"
    # A script has the seed of its run, so the reference lacks this one.
    yield "    seed: int | None"
    for option in reference()["launch"]["options"]:
        if option["name"] not in inspect.signature(agencysh.Cluster).parameters:
            yield f"    {option['name']}: {option_type(option)}"


def method_stub(function: dict[str, Any]) -> str:
    parameters = ["self"]
    for each in function["parameters"]:
        if each["name"] == "options":
            parameters.append("*")
            for option in function["options"]:
                if all(option["name"] != other["name"] for other in function["parameters"]):
                    parameters.append(f"{python_name(option['name'])}: {option_type(option)} = ...")
        else:
            default = " | None = None" if each["optional"] else ""
            parameters.append(f"{python_name(each['name'])}: {annotation(each['types'])}{default}")
    return f"    def {function['name']}({', '.join(parameters)}) -> {result_of(function)}: ..."


def property_stub(name: str, result: str) -> str:
    return f"    @property\n    def {name}(self) -> {result}: ..."


def handle_stub(handle: dict[str, Any]) -> Iterator[str]:
    name, hand_written = handle["name"], set()
    if name == "Agency":
        hand_written = {member for member, value in vars(agencysh.Agency).items() if not inspect.isfunction(value)}
        yield "@type_check_only\nclass BaseAgency:"
    elif name == "Cluster":
        hand_written = set(vars(agencysh.Cluster))
        yield "class BaseCluster(Handle):"
    else:
        yield f"class {name}(Handle):"

    for each in handle["properties"]:
        if each not in hand_written:
            yield property_stub(each, PROPERTY_TYPES.get(f"{name}.{each}") or PROPERTY_TYPES.get(each, "str"))
    yield from (method_stub(function) for function in handle["functions"] if function["name"] not in hand_written)


def stubs() -> str:
    lines = [HEADER, *launch_stub()]
    shell = ["@type_check_only\nclass BaseShell:"]
    for handle in reference()["handles"]:
        lines.extend(handle_stub(handle))
    for module in reference()["modules"]:
        name = f"{module['name'].capitalize()}Module"
        lines.extend([f"class {name}(Module):", *map(method_stub, module["functions"])])
        shell.append(property_stub(module["name"], name))

    command = [sys.executable, "-m", "ruff", "format", "--isolated", "--line-length=120", "--stdin-filename=stubs.pyi"]
    return subprocess.check_output(command, input="\n".join(lines + shell), text=True)


def test_the_stubs_are_current() -> None:
    assert Path(agencysh.__file__).with_name("_manager.pyi").read_text() == stubs(), __doc__


def test_mypy_rejects_a_misspelt_option(tmp_path: Path) -> None:
    code = "import agencysh\nagencysh.Cluster(supervison=True, seed=1).leader(timeout=1.5).kill(timeuot=1)"
    checked = subprocess.run([sys.executable, "-m", "mypy", "-c", code], cwd=tmp_path, capture_output=True, text=True)
    assert '"supervison"' in checked.stdout and '"timeuot"' in checked.stdout
    assert "Found 2 errors" in checked.stdout


if __name__ == "__main__":
    sys.stdout.write(stubs())
