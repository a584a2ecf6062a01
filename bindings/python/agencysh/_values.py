"""The Python types that stand for plain values."""

from __future__ import annotations

import dataclasses
import enum
import os
from typing import Any


def plain(value: Any) -> object:
    """Converts the outermost level of a path, an enum, a dataclass or a mapping. Anything else is returned as it is."""
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, os.PathLike):
        return os.fsdecode(value)
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if hasattr(value, "keys"):
        return dict(value)
    return value
