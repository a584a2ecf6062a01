"""Calls of a shell in asyncio."""

from __future__ import annotations

import asyncio
import contextvars
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any, Callable

if TYPE_CHECKING:
    from agencysh import Shell


async def call(shell: Shell, method: Callable[..., Any], arguments: tuple[Any, ...]) -> Any:
    """Calls a method on another thread, with the context of the caller.

    Cancelling the call interrupts the method and waits for it.
    """
    from agencysh._agencysh import CancelToken

    context = contextvars.copy_context()
    shell._check_idle()
    token = CancelToken()

    def run() -> Any:
        try:
            return context.run(method, *arguments)
        except StopIteration as error:
            # futures cannot contain it
            raise RuntimeError("a function called by the script raised StopIteration") from error

    # calls that wait for a busy shell must not occupy the threads of the default executor
    executor = ThreadPoolExecutor(1, "agencysh")
    running = asyncio.get_running_loop().run_in_executor(executor, token.run, run)
    executor.shutdown(wait=False)

    try:
        return await asyncio.shield(running)
    except asyncio.CancelledError:
        # the exception of the interrupt is expected; anyio also cancels the wait for it
        running.add_done_callback(lambda done: done.cancelled() or done.exception())
        token.cancel()
        await asyncio.wait([running])
        raise
