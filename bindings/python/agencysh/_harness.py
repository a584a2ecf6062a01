"""`ServerControl`: how a harness shares the control of its servers."""

from __future__ import annotations

import functools
import inspect
import threading
from typing import Any, Callable, Protocol

_ACTIONS = ("kill", "stop", "restart", "suspend", "resume")
_NETWORK_ACTIONS = ("partition", "heal")

# The functions with which certain threads, by their ids, have another thread perform an action.
RELAYS: dict[int, Callable[..., object]] = {}


class ServerActions(Protocol):
    """The methods of `ServerControl` that any object may have. Each gets the name of a server."""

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


class ServerControl(ServerActions, Protocol):
    """The actions that a harness performs on its own servers. See `Cluster.attach`.

    Inherit from this class and override the actions that you offer. Any other object may have `kill`, `stop`,
    `restart`, `suspend` and `resume`, but its `partition` and `heal` are never called. An action runs on the thread
    that has requested it, or on that of pytest. No deadline interrupts it. One on a server, other than `resume`, fails
    if the same process still serves requests 10 s later. An exception becomes the ``__cause__`` of an `AgencyshError`
    of the kind ``cluster.harness_failed``.
    """

    def partition(self, groups: list[list[str]], /) -> None:
        """Keeps the servers in different groups from reaching each other, even after a restart. It needs `heal` too.

        This process still has to reach all of them. The name of each listed server is in exactly one group, and an
        earlier partition has been healed.
        """
        raise _not_provided("partition")

    def heal(self) -> None:
        """Ends the partition. It is called only if there is one."""
        raise _not_provided("heal")


def _not_provided(action: str) -> NotImplementedError:
    return NotImplementedError(f"this harness does not provide '{action}'")


def _act(action: str, method: Callable[..., object], *arguments: object) -> None:
    relay = RELAYS.get(threading.get_ident())
    result = method(*arguments) if relay is None else relay(method, *arguments)
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result):
        raise TypeError(f"the harness's '{action}' returned an awaitable: finish the action before returning")


def _own_method(harness: ServerActions | None, action: str) -> Any:
    method = getattr(harness, action, None)
    return None if getattr(method, "__func__", None) is getattr(ServerControl, action) else method


def provided_actions(harness: ServerActions | None) -> dict[str, Callable[..., None]]:
    """Returns the methods that a harness implements, by name."""
    names = list(_ACTIONS)
    # On any other object, or alone, these names may mean something else.
    if ServerControl in type(harness).__mro__ and all(_own_method(harness, name) for name in _NETWORK_ACTIONS):
        names.extend(_NETWORK_ACTIONS)

    actions: dict[str, Callable[..., None]] = {}
    for action in names:
        method = _own_method(harness, action)
        if method is None:
            continue

        # Calling a coroutine function would seem to succeed, and do nothing.
        if not callable(method) or inspect.iscoroutinefunction(method):
            raise TypeError(f"the harness's '{action}' must be a function that is not async")
        actions[action] = functools.partial(_act, action, method)
    return actions
