"""Text of script failures: message, source line with a caret, causes, call stack and suggested fix."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

# Number of calls shown at either end of a long call stack.
_SHOWN_CALLS = 8

# Phases that are not mentioned in the message.
_DEFAULT_PHASES = ("test", "check")

# Keys in the context of an assertion's error whose values are in its message, abbreviated to what matters.
_COMPARED_KEYS = ("actual", "expected", "item", "pattern")


def rendered_all(failures: Iterable[Mapping[str, Any]]) -> str:
    """Returns the text of several failures."""
    return "\n\n".join(rendered(failure) for failure in failures)


def rendered(failure: Mapping[str, Any]) -> str:
    """Returns the text of a failure, or of the attributes of an `agencysh.AgencyshError`."""
    number = f" (error {failure['error_num']})" if failure.get("error_num") is not None else ""
    phase = failure.get("phase")
    where = "" if phase is None or phase in _DEFAULT_PHASES else f"in {phase}: "

    lines = [f"{where}error[{failure['kind']}]: {failure['message']}{number}"]
    lines.extend(_excerpt(failure))
    lines.extend(f"  = caused by: {cause}" for cause in failure.get("causes") or ())
    lines.extend(f"  = {call}" for call in _calls(failure.get("trace") or []))
    lines.extend(_context(failure))
    if failure.get("hint"):
        lines.append(f"  = help: {failure['hint']}")
    for section in failure.get("sections") or ():
        lines.extend([f"{section['title']}:", *(f"  {line}" for line in section["text"].splitlines())])
    return "\n".join(lines)


def _context(failure: Mapping[str, Any]) -> Iterator[str]:
    """The members of the context that the message does not show already."""
    is_assertion = failure["kind"].startswith("assert.")
    for key, value in (failure.get("context") or {}).items():
        if key in ("func", "python_exception") or (is_assertion and key in _COMPARED_KEYS):
            continue

        text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, default=str)
        if text not in failure["message"]:
            yield f"  = {key}: " + text.rstrip().replace("\n", "\n      ")


def _excerpt(failure: Mapping[str, Any]) -> Iterator[str]:
    """The location, and its source line with a caret below the column."""
    if failure.get("file") is None:
        return

    line, column = failure["line"], failure.get("column") or 1
    yield f"  --> {failure['file']}:{line}:{column}"

    source = failure.get("source_line")
    if source is not None:
        margin = " " * len(str(line))
        # tabs are kept, so that the caret is aligned at any tab width
        before = "".join("\t" if letter == "\t" else " " for letter in source[: column - 1])
        yield f"{margin} |"
        yield f"{line} | {source}"
        yield f"{margin} | {before}^"


def _calls(trace: list[dict[str, Any]]) -> list[str]:
    """The call stack, innermost call first."""
    calls = []
    for call in reversed(trace):
        location = ""
        if call.get("file") is not None:
            location = f", called at {call['file']}:{call['line']}:{call.get('column') or 1}"
        calls.append(f"in {call['function']}{location}")

    if len(calls) > 2 * _SHOWN_CALLS:
        omitted = f"… {len(calls) - 2 * _SHOWN_CALLS} more calls …"
        calls = [*calls[:_SHOWN_CALLS], omitted, *calls[-_SHOWN_CALLS:]]
    return calls
