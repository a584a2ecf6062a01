from collections.abc import Callable, Iterable, Mapping, Sequence
from os import PathLike
from types import ModuleType, TracebackType
from typing import Any, Final, Literal, Union, final

from typing_extensions import Self, TypeAlias, disjoint_base

from agencysh._agencysh import ScriptValue
from agencysh._cluster import Cluster as Cluster
from agencysh._errors import AgencyshError as AgencyshError
from agencysh._errors import AssertionFailed as AssertionFailed
from agencysh._errors import ConnectionFailed as ConnectionFailed
from agencysh._errors import DeadlineExceeded as DeadlineExceeded
from agencysh._errors import Interrupted as Interrupted
from agencysh._errors import PermissionDenied as PermissionDenied
from agencysh._errors import PreconditionFailed as PreconditionFailed
from agencysh._errors import ScriptError as ScriptError
from agencysh._errors import ScriptExit as ScriptExit
from agencysh._errors import TestsFailed as TestsFailed
from agencysh._handles import Handle as Handle
from agencysh._harness import ServerControl as ServerControl
from agencysh._manager import BaseAgency, BaseShell
from agencysh._manager import Cell as Cell
from agencysh._manager import Collection as Collection
from agencysh._manager import Cursor as Cursor
from agencysh._manager import Job as Job
from agencysh._manager import Log as Log
from agencysh._manager import Server as Server
from agencysh._manager import Shard as Shard
from agencysh._manager import Transaction as Transaction
from agencysh._manager import Writer as Writer

__all__ = [
    "ABSENT",
    "Absent",
    "Agency",
    "AgencyshError",
    "AssertionFailed",
    "CancelToken",
    "Cell",
    "Change",
    "Changes",
    "Cluster",
    "Collection",
    "ConnectionFailed",
    "Cursor",
    "DeadlineExceeded",
    "Handle",
    "Interrupted",
    "Job",
    "Log",
    "PermissionDenied",
    "PreconditionFailed",
    "ScriptError",
    "ScriptExit",
    "Server",
    "ServerControl",
    "Shard",
    "Shell",
    "TestRun",
    "TestsFailed",
    "Transaction",
    "Writer",
    "__version__",
]

__version__: Final[str]

_Path: TypeAlias = Union[str, PathLike[str]]

@final
class Absent:
    def __bool__(self) -> Literal[False]: ...

ABSENT: Final[Absent]

@final
class CancelToken:
    def __new__(cls) -> Self: ...
    def run(self, function: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Any: ...
    def cancel(self) -> None: ...

@final
class Change:
    @property
    def path(self) -> str: ...
    @property
    def value(self) -> Any: ...

@final
class Changes:
    def __iter__(self) -> Self: ...
    def __next__(self) -> Change: ...
    def close(self) -> None: ...
    def __enter__(self) -> Self: ...
    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None, /
    ) -> None: ...

@final
class TestRun:
    @property
    def passed(self) -> int: ...
    @property
    def flaky(self) -> int: ...
    @property
    def failed(self) -> int: ...
    @property
    def unsupported(self) -> int: ...
    @property
    def skipped(self) -> int: ...
    @property
    def failures(self) -> int: ...
    @property
    def success(self) -> bool: ...
    @property
    def duration(self) -> float: ...
    @property
    def stopped(self) -> Literal["interrupted", "deadline"] | None: ...
    @property
    def files(self) -> list[dict[str, Any]]: ...
    def to_dict(self) -> dict[str, Any]: ...
    def __bool__(self) -> bool: ...

@disjoint_base
class Shell(BaseShell):
    def __init__(
        self,
        *,
        launch: Mapping[str, Any] | None = None,
        endpoints: Sequence[str] | str | None = None,
        coordinator: str | None = None,
        topology: _Path | None = None,
        cluster: Cluster | None = None,
        deadline: float | None = None,
        timeout: float | None = None,
        connect_timeout: float | None = None,
        backoff: Mapping[str, float | bool] | None = None,
        discovery: bool | None = None,
        database: str | None = None,
        arguments: Sequence[str] | None = None,
        permissions: Literal["all", "none"] | Mapping[str, Any] | None = None,
        limits: Mapping[str, int] | None = None,
        seed: int | None = None,
        log_levels: Sequence[str] | None = None,
        modules: Mapping[str, str] | None = None,
        module_folders: Sequence[_Path] | None = None,
        jwt_secret: str | None = None,
        jwt_secret_file: _Path | None = None,
        jwt_token: str | None = None,
        username: str | None = None,
        password: str | None = None,
        ca_file: _Path | None = None,
        client_cert: _Path | None = None,
        client_key: _Path | None = None,
        insecure: bool | None = None,
        proxy: str | None = None,
        connect_to: str | Sequence[str] | None = None,
        temp_dir: _Path | None = None,
        pretty: bool | None = None,
        color: bool | None = None,
        functions: Mapping[str, Mapping[str, Callable[..., Any]]] | None = None,
        output: Callable[[str], object] | None = None,
    ) -> None: ...
    def eval(self, code: str, *, timeout: float | None = None) -> Any: ...
    def run(self, path: _Path, *arguments: str, timeout: float | None = None) -> Any: ...
    def run_text(self, text: str, *arguments: str, name: str = "<text>", timeout: float | None = None) -> Any: ...
    def call(self, function: str, *arguments: Any, timeout: float | None = None) -> Any: ...
    def module(self, name: str) -> ModuleType: ...
    def set_variable(self, name: str, value: object) -> None: ...
    def variable(self, name: str) -> Any: ...
    async def eval_async(self, code: str) -> Any: ...
    async def run_async(self, path: _Path, *arguments: str) -> Any: ...
    async def call_async(self, function: str, *arguments: Any) -> Any: ...
    def test(
        self,
        *paths: _Path,
        filter: str | Iterable[str] | None = None,
        only: str | Iterable[str] | None = None,
        timeout: float | None = None,
        jobs: int | None = None,
        retries: int = 0,
        strict: bool = False,
        dumps: _Path | None = None,
        on_event: Callable[[dict[str, Any]], object] | None = None,
    ) -> TestRun: ...
    def _evaluate(self, expression: str, variables: dict[str, Any], receiver: ScriptValue | None = None) -> Any: ...
    def _call_in_module(self, module: str, function: str, arguments: tuple[object, ...]) -> Any: ...
    def _servers_key(self) -> int | None: ...
    def _check_idle(self) -> None: ...
    def _list_tests(self, path: _Path) -> dict[str, Any]: ...
    def _interrupt_test(self) -> None: ...
    def _take_unsupported(self) -> list[str]: ...
    def interrupt(self) -> None: ...
    def close(self) -> None: ...
    @property
    def agency(self) -> Agency: ...
    @property
    def cluster(self) -> Cluster: ...
    def __enter__(self) -> Self: ...
    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None, /
    ) -> None: ...

@final
class Agency(BaseAgency):
    def get(self, path: str, default: Any = None, *, timeout: float | None = None) -> Any: ...
    def exists(self, path: str, *, timeout: float | None = None) -> bool: ...
    def set(self, path: str, value: Any, *, timeout: float | None = None) -> int: ...
    def remove(self, path: str, *, timeout: float | None = None) -> int: ...
    def cas(self, path: str, old: Any, new: Any, *, timeout: float | None = None) -> bool: ...
    def update(self, path: str, fn: Callable[[Any], Any], *, timeout: float | None = None) -> Any: ...
    def increment(self, path: str, step: int = 1, *, timeout: float | None = None) -> int: ...
    def push(self, path: str, value: Any, *, timeout: float | None = None) -> int: ...
    def read(self, paths: str | Iterable[str], *, timeout: float | None = None) -> dict[str, Any]: ...
    def transact(self, transactions: Sequence[Sequence[Any]], *, timeout: float | None = None) -> list[Any]: ...
    def watch(self, path: str, timeout: float | None = None) -> Changes: ...
    def wait_until(self, path: str, predicate: Callable[[Any], object] | Any, timeout: float | None = 30.0) -> Any: ...
    def prefix(self, path: str) -> Agency: ...
    def within(self, seconds: float) -> Agency: ...
