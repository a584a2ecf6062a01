"""What all handles and modules have in common: their members evaluate an expression in a shell."""

from __future__ import annotations

import contextlib
import difflib
import inspect
import keyword
import textwrap
from typing import TYPE_CHECKING, Any, Callable, ClassVar

from agencysh import _prefix
from agencysh._agencysh import intended_member
from agencysh._errors import AgencyshError

if TYPE_CHECKING:
    from typing_extensions import Self

    from agencysh._agencysh import ScriptValue, Shell


class Handle:
    """A value with which scripts refer to a thing, such as a server or a replicated log.

    Its methods run in the shell that it came from, with the permissions and the deadline of that shell. It equals other
    handles of the same thing, and each name of that thing. In sets and dicts, only its id (or the name of a shard or a
    collection) can stand for it. It can be passed to every shell of its cluster, for as long as its own is open.
    """

    #: the property that stands for the handle in JSON
    _key: ClassVar[str | None] = None
    _script_value: ScriptValue

    def __init__(self) -> None:
        raise TypeError(f"a {type(self).__name__} cannot be created directly: get it from a shell or a cluster")

    @classmethod
    def _of(cls, value: ScriptValue) -> Self:
        handle = object.__new__(cls)
        handle._script_value = value
        if cls.__name__ == "Server":
            # Reports need the name after the shell has been closed.
            with contextlib.suppress(AgencyshError):
                vars(handle)["name"] = value.shell._evaluate("handle.name", {"handle": value})
        return handle

    def _evaluate(self, expression: str, /, **variables: object) -> Any:
        value = self._script_value
        return value.shell._evaluate(expression, {"handle": self, **variables}, value)

    def __eq__(self, other: object) -> bool:
        if other is self:
            return True
        if not (isinstance(other, Handle) or (self._key and isinstance(other, (str, int)))):
            return NotImplemented

        try:
            # A bare value is accepted even if it belongs to another cluster.
            return bool(self._evaluate("handle in [other]", other=getattr(other, "_script_value", other)))
        except AgencyshError as error:
            if error.kind != "host.closed":
                raise

        if not isinstance(other, Handle):
            return other in self._known_names()
        is_comparable = type(other) is type(self) and _origin(other) == _origin(self)
        return is_comparable and not self._known_names().isdisjoint(other._known_names())

    def _known_names(self) -> set[object]:
        return {vars(self).get(name) for name in (self._key, "name", "short_name") if name} - {None}

    def __hash__(self) -> int:
        return hash(self._key and getattr(self, self._key))

    def __str__(self) -> str:
        try:
            return str(self._evaluate("handle.to_string()"))
        except AgencyshError as error:
            return f"({error.message})"

    def __repr__(self) -> str:
        return f"<{type(self).__name__}: {self}>"

    # A type checker that sees this method accepts every name.
    if not TYPE_CHECKING:

        def __getattr__(self, name):
            raise _unknown_member(type(self).__name__, name, intended_member(type(self).__name__, name))


class Module:
    """A module of scripts, whose functions run in one shell."""

    def __init__(self, shell: Shell) -> None:
        self._shell = shell

    if not TYPE_CHECKING:

        def __getattr__(self, name):
            similar = difflib.get_close_matches(name, dir(type(self)), 1)
            raise _unknown_member(type(self).__name__, name, similar[0] if similar else None)


def _origin(handle: Handle) -> object:
    """Identifies the cluster of a handle, or else its shell."""
    value = handle._script_value
    return value.shell if value.cluster_number is None else value.cluster_number


def _unknown_member(owner: str, name: str, intended: str | None) -> AttributeError:
    remedy = f"did you mean '{intended}'?" if intended else "help() lists its members"
    return AttributeError(f"{owner} has no member '{name}': {remedy}")


def constant_property(name: str, noun: str) -> property:
    """Creates a property of a handle. Once its value is known, reading it does not wait for the shell."""

    def read(handle: Handle) -> Any:
        known = vars(handle)
        if known.get(name) is None:
            known[name] = handle._evaluate(f"handle.{name}")
        return known[name]

    return property(read, doc=f"The ``{name}`` of {noun}.")


def method(entry: dict[str, Any]) -> Callable[..., Any]:
    """Creates the method for a function in the reference."""
    signature = _signature(entry)
    callee = entry["callee"]

    def call(self: Any, /, *arguments: object, **keywords: object) -> Any:
        __tracebackhide__ = True
        try:
            given = signature.bind(self, *arguments, **keywords).arguments
        except TypeError as error:
            raise TypeError(f"{error}; the signature is {entry['name']}{signature}") from None

        variables = _script_arguments(entry, given)
        expression = f"{callee}({', '.join(variables)})"
        if isinstance(self, Module):
            return self._shell._evaluate(expression, variables)

        receiver = callee.partition(".")[0]
        if isinstance(self, Handle):
            return self._evaluate(expression, **{receiver: self, **variables})

        # An agency with a prefix has no equivalent in scripts.
        value = self._receiver
        variables = _prefix.arguments(self, entry["name"], variables)
        result = value.shell._evaluate(expression, {receiver: value, **variables}, value)
        return _prefix.result(self, entry["name"], result)

    call.__name__ = call.__qualname__ = entry["name"]
    call.__doc__ = _documentation(entry)
    vars(call)["__signature__"] = signature
    return call


def python_name(name: str) -> str:
    """Appends an underscore to a name that is a keyword of Python."""
    return f"{name}_" if keyword.iskeyword(name) else name


def _script_name(name: str) -> str:
    return name[:-1] if name.endswith("_") and keyword.iskeyword(name[:-1]) else name


def _signature(entry: dict[str, Any]) -> inspect.Signature:
    Parameter = inspect.Parameter
    parameters = [Parameter("self", Parameter.POSITIONAL_OR_KEYWORD)]
    for each in entry["parameters"]:
        if each["name"] == "options":
            parameters.append(Parameter("options", Parameter.VAR_KEYWORD))
        else:
            default = None if each["optional"] else Parameter.empty
            parameters.append(Parameter(python_name(each["name"]), Parameter.POSITIONAL_OR_KEYWORD, default=default))
    return inspect.Signature(parameters)


def _script_arguments(entry: dict[str, Any], given: dict[str, Any]) -> dict[str, object]:
    """Returns the arguments of a call in a script, in their order. The keywords become the map of options."""
    arguments: dict[str, object] = {}
    skipped: dict[str, object] = {}
    for parameter in entry["parameters"]:
        name = parameter["name"]
        value = given.get(python_name(name))
        if value is None and parameter["optional"]:
            # The options may take the place of any other argument. Empty `changes` would be written.
            if parameter["types"] == "map":
                skipped[name] = None if name == "changes" else {}
            elif parameter["types"] == "array":
                skipped[name] = []
            continue

        if name == "options":
            value = {_script_name(key): option for key, option in (value or {}).items()}
        arguments.update({**skipped, name: value})
    return arguments


def _documentation(entry: dict[str, Any]) -> str:
    errors = entry["errors"] and f"Errors: {entry['errors']}"
    origin = f"This is `{entry['callee']}` of scripts, where None is `()`."
    paragraphs = [entry["summary"], *entry["description"].splitlines(), errors, origin]
    return "\n\n".join(textwrap.fill(text, 100) for text in paragraphs if text)
