"""`ServerControl`: how a harness shares the control of its servers."""

from __future__ import annotations

import functools
import inspect
import threading
from typing import Callable, Protocol

_ACTIONS = ("kill", "stop", "restart", "suspend", "resume")

# The functions with which certain threads, by their ids, have another thread perform an action.
RELAYS: dict[int, Callable[[Callable[[str], object], str], object]] = {}


class ServerControl(Protocol):
    """The actions that a harness performs on its own servers. See `Cluster.attach`.

    Inherit from this class and override the actions that you offer, or pass any object that has some of these methods.
    Each gets the name of a server, and runs on the thread that has requested it, or on that of pytest. No deadline
    interrupts it. An action other than `resume` fails if the same process still serves requests 10 s later.
    Its exception becomes the ``__cause__`` of an `AgencyshError` of the kind ``cluster.harness_failed``.
    """

    def kill(self, name: str, /) -> None:
        """Ends a server at once, and returns when it has ended."""
        raise _not_provided("kill")

    def stop(self, name: str, /) -> None:
        """Shuts a server down, and returns when it has ended. A suspended server gets `resume` first."""
        raise _not_provided("stop")

    def restart(self, name: str, /) -> None:
        """Starts a server with the same endpoint and data. It need not wait until the server is ready.

        A running server gets `stop` first. If the harness lacks that, this method has to end the server.
        """
        raise _not_provided("restart")

    def suspend(self, name: str, /) -> None:
        """Freezes a server, as SIGSTOP does."""
        raise _not_provided("suspend")

    def resume(self, name: str, /) -> None:
        """Lets a suspended server continue."""
        raise _not_provided("resume")


def _not_provided(action: str) -> NotImplementedError:
    return NotImplementedError(f"this harness does not provide '{action}'")


def _act(action: str, method: Callable[[str], object], name: str) -> None:
    relay = RELAYS.get(threading.get_ident())
    result = method(name) if relay is None else relay(method, name)
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result):
        raise TypeError(f"the harness's '{action}' returned an awaitable: finish the action before returning")


def provided_actions(harness: ServerControl | None) -> dict[str, Callable[[str], None]]:
    """Returns the methods that a harness implements, by name."""
    actions: dict[str, Callable[[str], None]] = {}
    for action in _ACTIONS:
        method = getattr(harness, action, None)
        if method is None or getattr(method, "__func__", None) is getattr(ServerControl, action):
            continue

        # Calling a coroutine function would seem to succeed, and do nothing.
        if not callable(method) or inspect.iscoroutinefunction(method):
            raise TypeError(f"the harness's '{action}' must be a function that is not async")
        actions[action] = functools.partial(_act, action, method)
    return actions
