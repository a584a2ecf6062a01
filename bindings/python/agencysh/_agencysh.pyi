from collections.abc import Callable, Sequence
from os import PathLike
from typing import Any, Union, final

from agencysh import ABSENT as ABSENT
from agencysh import Absent as Absent
from agencysh import Agency as Agency
from agencysh import CancelToken as CancelToken
from agencysh import Change as Change
from agencysh import Changes as Changes
from agencysh import Shell as Shell
from agencysh import TestRun as TestRun
from agencysh import __version__ as __version__

__all__ = [
    "ABSENT",
    "Absent",
    "Agency",
    "CancelToken",
    "Change",
    "Changes",
    "ScriptValue",
    "ServerWatch",
    "SharedServers",
    "Shell",
    "TestRun",
    "TimelineRecorder",
    "__version__",
    "check_launch",
    "choose_target",
    "command_line",
    "decode_text",
    "find_tests",
    "lacks_port",
    "refusal_of_found_file",
    "intended_member",
    "random_seed",
    "reference",
    "sufficient_backend",
]

@final
class ServerWatch:
    def __new__(cls, cluster: object) -> ServerWatch: ...
    def lost_servers(self) -> list[str]: ...
    def end_announcements(self) -> None: ...

@final
class TimelineRecorder:
    def __new__(cls, shell: Shell) -> TimelineRecorder: ...
    def explain_failure(
        self, name: str, file: PathLike[str], line: int | None, folder: PathLike[str]
    ) -> dict[str, Any]: ...
    @property
    def is_attached(self) -> bool: ...
    @property
    def has_steps(self) -> bool: ...
    def heal(self) -> tuple[bool, list[str]]: ...
    def has_recovered(self) -> bool: ...
    def close(self) -> None: ...

@final
class SharedServers:
    def __new__(
        cls, servers: dict[str, Any], actions: dict[str, Callable[..., None]], start_timeout: float
    ) -> SharedServers: ...

@final
class ScriptValue:
    @property
    def shell(self) -> Shell: ...
    @property
    def cluster_number(self) -> int | None: ...
    def within(self, seconds: float) -> ScriptValue: ...

def command_line(argv: Sequence[str]) -> int: ...
def choose_target(settings: str) -> str: ...
def check_launch(options: dict[str, Any]) -> None: ...
def decode_text(content: bytes) -> str: ...
def intended_member(type_name: str, name: str) -> str | None: ...
def random_seed() -> int: ...
def reference() -> dict[str, Any]: ...
def sufficient_backend(features: Sequence[str]) -> str | None: ...
def find_tests(folder: Union[str, PathLike[str]]) -> tuple[list[PathLike[str]], list[str]]: ...
def lacks_port(path: Union[str, PathLike[str]]) -> bool: ...
def refusal_of_found_file(path: Union[str, PathLike[str]]) -> Union[str, None]: ...
