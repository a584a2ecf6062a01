"""Creates the result of `Shell.module`: a Python module with the functions of a script."""

from __future__ import annotations

import inspect
import types
from typing import TYPE_CHECKING, Any, Callable

from agencysh._handles import python_name

if TYPE_CHECKING:
    from agencysh._agencysh import Shell


def create(shell: Shell, path: str, description: dict[str, Any]) -> types.ModuleType:
    """Returns the module for the description of a script that the shell has imported."""
    module = types.ModuleType(path, description["doc"])
    functions = {python_name(entry["name"]): _function(shell, path, entry) for entry in description["functions"]}
    vars(module).update(functions, __all__=list(functions))
    return module


def _function(shell: Shell, path: str, entry: dict[str, Any]) -> Callable[..., Any]:
    """A closure in an exported variable has no overloads, and takes any arguments."""
    name, overloads = entry["name"], entry["overloads"]
    signatures = [_signature(overload["parameters"]) for overload in overloads]
    counts = {len(signature.parameters) for signature in signatures}
    call_in_module = shell._call_in_module

    def call(*arguments: object, **keywords: object) -> Any:
        __tracebackhide__ = True
        if keywords or (counts and len(arguments) not in counts):
            arguments = _bound(name, signatures, arguments, keywords)
        return call_in_module(path, name, arguments)

    call.__name__ = call.__qualname__ = python_name(name)
    call.__module__ = path
    paragraphs = [overload["doc"] for overload in overloads]
    if len(signatures) == 1:
        vars(call)["__signature__"] = signatures[0]
    else:
        paragraphs.insert(0, "\n".join(f"{name}{signature}" for signature in signatures))
    call.__doc__ = "\n\n".join(text for text in paragraphs if text)
    return call


def _signature(parameters: list[str]) -> inspect.Signature:
    kind = inspect.Parameter.POSITIONAL_OR_KEYWORD
    names: list[str] = []
    for name in map(python_name, parameters):
        while name in names:
            name += "_"
        names.append(name)
    return inspect.Signature([inspect.Parameter(name, kind) for name in names])


def _bound(
    name: str, signatures: list[inspect.Signature], arguments: tuple[object, ...], keywords: dict[str, object]
) -> tuple[object, ...]:
    """Returns the arguments in the order of the overload that they fit."""
    __tracebackhide__ = True
    problem = "it takes no keywords"
    for signature in signatures:
        try:
            return signature.bind(*arguments, **keywords).args
        except TypeError as error:
            problem = f"{error}; the signature is " + " or ".join(f"{name}{each}" for each in signatures)
    raise TypeError(f"{name}(): {problem}")
