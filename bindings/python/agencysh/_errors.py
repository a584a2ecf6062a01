"""The exceptions of agencysh, and the table that maps error kinds to them."""

from __future__ import annotations

# not that of `typing`, which is slow to import
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any

    from agencysh import TestRun


class AgencyshError(Exception):
    """Base class of all exceptions of agencysh.

    ``str()`` shows the message, the location in the script, the causes and a suggested fix. Attributes that do not
    apply are None or empty:

    * ``message``: the message alone
    * ``kind``: the stable error kind, such as ``agency.no_leader``
    * ``error_num``: ArangoDB's error number
    * ``code``: the HTTP status
    * ``context``: details such as ``path`` or ``endpoint``
    * ``hint``: suggested fix
    * ``causes``: strings, nearest cause first
    * ``file``, ``line`` and ``column`` (counted from 1), ``source_line``: location in a script
    * ``trace``: the call stack, outermost call first, each a dict of ``function``, ``file``, ``line``, ``column``
    """

    message: str
    kind: str
    error_num: int | None
    code: int | None
    context: dict[str, Any]
    hint: str | None
    causes: list[str]
    file: str | None
    line: int | None
    column: int | None
    source_line: str | None
    trace: list[dict[str, Any]]

    def __init__(self, message: str = "", kind: str = "error") -> None:
        super().__init__(message)
        self.message = message
        self.kind = kind
        self.error_num = self.code = self.hint = None
        self.context = {}
        self.causes = []
        self.file = self.line = self.column = self.source_line = None
        self.trace = []

    def __str__(self) -> str:
        lines = [self.message]
        if self.file is not None:
            source = "" if self.source_line is None else f": {self.source_line.strip()}"
            lines.append(f"  at {self.file}:{self.line}:{self.column or 1}{source}")

        for call in reversed(self.trace):
            location = (call["file"], call["line"])
            # skip the standard library and the location above
            if (
                call["line"] is not None
                and not call["file"].startswith("<stdlib>")
                and location != (self.file, self.line)
            ):
                lines.append(f"  in {call['function']}, called at {call['file']}:{call['line']}")

        lines.extend(f"  caused by: {cause}" for cause in self.causes)
        if self.hint is not None:
            lines.append(f"  help: {self.hint}")
        return "\n".join(lines)


class ScriptError(AgencyshError):
    """An uncaught error of a script without a more specific class below."""


class AssertionFailed(ScriptError, AssertionError):
    """An assertion in a script failed; ``context`` contains the values, such as ``actual`` and ``expected``."""


class DeadlineExceeded(AgencyshError, TimeoutError):
    """A run reached its deadline, or an operation timed out."""


class ConnectionFailed(AgencyshError, ConnectionError):
    """No agent could be reached, there is no leader, or a connection was lost.

    With the kinds ``agency.unknown_outcome`` and ``arango.unknown_outcome`` a write may have been applied. With all
    others, a write to the agency was not.
    """


class ConnectionTimedOut(ConnectionFailed, DeadlineExceeded):
    """A connection failed again and again, until the time was up."""


class PermissionDenied(AgencyshError, PermissionError):
    """The shell's permissions forbid it, or authentication failed."""


class PreconditionFailed(AgencyshError):
    """A precondition failed, or all retries of an update conflicted with other clients.

    ``outcomes``: for each transaction its log index, or 0 if it was rejected.
    """

    outcomes: list[int]

    def __init__(self, message: str = "", kind: str = "agency.precondition_failed") -> None:
        super().__init__(message, kind)
        self.outcomes = []


class Interrupted(AgencyshError):
    """``Shell.interrupt`` was called. Ctrl-C raises KeyboardInterrupt."""


class ScriptExit(AgencyshError):
    """A script called ``exit`` with a code other than 0.

    ``exit_code``: the code.
    """

    def __init__(self, message: str = "", kind: str = "script.exit") -> None:
        super().__init__(message, kind)

    @property
    def exit_code(self) -> int:
        """The code that the script has passed to ``exit``."""
        return int(self.context.get("exit_code", 1))


class TestsFailed(AssertionFailed):
    """A run of ``Shell.test`` is no success: a test has failed or is unsupported, none has passed, or it was stopped.

    ``run``: the `TestRun` with all results.
    """

    __test__ = False
    run: TestRun

    def __init__(self, message: str = "", kind: str = "test.run_failed") -> None:
        super().__init__(message, kind)


class TestEnded(AgencyshError):
    """For the pytest plugin: ends the running test or hook with this error, whatever the script catches."""

    __test__ = False


def to_members(error: BaseException) -> tuple[str, str, int | None, int | None, dict[str, Any]]:
    """Returns kind, message, number, status and context of the error that a script gets for an exception."""
    name = type(error).__name__
    if not isinstance(error, AgencyshError):
        context: dict[str, Any] = {"exception": name, "traceback": _traceback(error)}
        if isinstance(error, (AssertionError, AttributeError, NameError, TypeError)):
            # `assert::throws` accepts it only by its kind.
            context["mistake"] = True
        return f"python.{name}", str(error) or name, None, None, context

    # An error of agencysh is the same as if the script had made the call itself.
    context = {**error.context, "exception": name}
    if error.causes:
        context["causes"] = error.causes
    return error.kind, ": ".join([error.message or name, *error.causes]), error.error_num, error.code, context


def _traceback(error: BaseException) -> str:
    """Formats an exception as Python does, without the frames that have passed it from one thread to another."""
    import traceback

    frames = error.__traceback__
    while frames is not None:
        if not frames.tb_frame.f_globals.get("__name__", "").startswith(("agencysh.", "concurrent.futures.")):
            break
        frames = frames.tb_next
    return "".join(traceback.format_exception(type(error), error, frames))


def add_script_error(error: BaseException, script_error: AgencyshError) -> None:
    """Adds the script's error, with its location, to the causes of an exception of a Python function."""
    while error.__cause__ is not None:
        if isinstance(error.__cause__, AgencyshError):
            # the exception has been raised before
            return
        error = error.__cause__

    if not error.__suppress_context__:
        # a cause hides the context
        script_error.__context__ = error.__context__
    error.__cause__ = script_error


# By reason why the run was aborted.
_BY_STOP: dict[str, type[AgencyshError]] = {"deadline": DeadlineExceeded, "interrupted": Interrupted}

# By kind, or by the part of a kind up to its dot. Other errors are a ScriptError if a script raised them, else an
# AgencyshError.
_BY_KIND: dict[str, type[AgencyshError]] = {
    "assert.": AssertionFailed,
    "test.suite_failed": AssertionFailed,
    "script.exit": ScriptExit,
    "deadline.": DeadlineExceeded,
    "cluster.not_ready": DeadlineExceeded,
    "agency.leader_out_of_reach": ConnectionTimedOut,
    "agency.no_leader": ConnectionTimedOut,
    "agency.other_agency": ConnectionFailed,
    "agency.redirect_loop": ConnectionFailed,
    "agency.redirect_unknown": ConnectionFailed,
    "agency.reset": ConnectionFailed,
    "agency.unknown_outcome": ConnectionTimedOut,
    "agency.unreachable": ConnectionTimedOut,
    "arango.unknown_outcome": ConnectionTimedOut,
    "http.broken": ConnectionFailed,
    "http.closed": ConnectionFailed,
    "http.resolve": ConnectionFailed,
    "http.truncated": ConnectionFailed,
    "http.unreachable": ConnectionFailed,
    "http.copied_server": ConnectionFailed,
    "http.proxy": ConnectionFailed,
    "http.unidentified": ConnectionFailed,
    "http.wrong_server": ConnectionFailed,
    "permission.": PermissionDenied,
    "agency.forbidden": PermissionDenied,
    "agency.read_only": PermissionDenied,
    "agency.unauthorized": PermissionDenied,
    "http.host_refused": PermissionDenied,
    "agency.cas_exhausted": PreconditionFailed,
    "agency.conflict": PreconditionFailed,
    "agency.precondition_failed": PreconditionFailed,
    "run.interrupted": Interrupted,
}

# ArangoDB's numbers for the timeouts of a lock, a request, a gateway and a cluster operation.
_SERVER_TIMEOUTS = (18, 408, 504, 1457)

# Exceptions of test frameworks that end a test, although they are subclasses of Exception.
_TEST_OUTCOMES = {"_pytest.outcomes.Exit", "unittest.case.SkipTest", "hypothesis.errors.UnsatisfiedAssumption"}


def ends_run(error: BaseException) -> bool:
    """Returns whether an exception of a Python function ends the run, whatever the script catches."""
    names = {f"{base.__module__}.{base.__qualname__}" for base in type(error).__mro__}
    return not isinstance(error, Exception) or not names.isdisjoint(_TEST_OUTCOMES)


def _is_timeout(members: Mapping[str, Any]) -> bool:
    # A wait that times out has the kind of the temporary error that it saw last.
    is_wait = {"elapsed", "label"} <= members["context"].keys()
    return is_wait or members["kind"].endswith("timeout") or members["error_num"] in _SERVER_TIMEOUTS


def _class_of(members: Mapping[str, Any], script: bool) -> type[AgencyshError]:
    if members["stop"] in _BY_STOP:
        return _BY_STOP[members["stop"]]

    kind = members["kind"]
    specific = _BY_KIND.get(kind) or _BY_KIND.get(kind.partition(".")[0] + ".")
    if _is_timeout(members):
        return ConnectionTimedOut if specific and issubclass(specific, ConnectionFailed) else DeadlineExceeded
    return specific or (ScriptError if script else AgencyshError)


def from_members(members: Mapping[str, Any], script: bool) -> AgencyshError:
    """Creates an exception with these attributes; ``script`` is True if a script raised the error."""
    error = _class_of(members, script)(members["message"], members["kind"])
    for name, value in members.items():
        if name != "stop":
            setattr(error, name, value)
    return error
