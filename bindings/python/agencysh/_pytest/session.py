"""State of one pytest process for tests that use agencysh."""

from __future__ import annotations

import functools
import os
import zlib
from typing import TYPE_CHECKING, Any, Optional

import pytest

from .dumps import folder_of
from .options import PROCESS, PluginOptions
from .servers import RunningServers, Servers, StartedServers

if TYPE_CHECKING:
    from agencysh import Shell

# Parent of the path prefixes of all tests.
TESTS = "Tests"

# Timeout of the cleanup after the last test, in seconds.
_CLEANUP_TIMEOUT = 5


class Session:
    """Options and the shared servers, which are started for the first test that needs them."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self.process = os.getpid()

        given = PluginOptions(config)
        self.target = given.target()
        self.deadline = given.deadline()
        self.dumps = given.dumps()
        self._shared: Optional[Servers] = None
        self._given: Optional[Shell] = None

    @property
    def is_forked(self) -> bool:
        """Whether this is a forked child, as with pytest-forked: it runs one test and does not finish the session."""
        return self.process != self._config.stash[PROCESS]

    @functools.cached_property
    def listing_seed(self) -> int:
        """The seed with which the tests of scripts are listed. All workers of xdist have to get the same names."""
        from agencysh._agencysh import random_seed

        if self.target.seed is not None:
            return self.target.seed
        run = getattr(self._config, "workerinput", {}).get("testrunuid")
        return random_seed() if run is None else zlib.crc32(run.encode())

    def given_settings(self) -> dict[str, Any]:
        """Returns the settings of `agencysh.Shell` for the running servers that the options name.

        All shells with these settings have the same cluster, so each test knows what the earlier ones have seen.
        """
        from agencysh import Shell

        if self._given is None:
            self._given = Shell(**self.target.shell())
        return {**self.target.shell(), "_cluster_of": self._given}

    def shared(self) -> Servers:
        """Returns the shared servers; starts new ones if a test has changed them."""
        if self._shared is not None and not self._shared.is_unchanged():
            self.discard()

        if self._shared is None:
            if self.target.is_own:
                self._shared = StartedServers.start(self.target, folder_of(self._config, "shared"))
            else:
                self._shared = RunningServers(self.given_settings(), self.deadline)
        return self._shared

    def discard(self) -> None:
        """Stops the shared servers; the next test gets new ones."""
        servers, self._shared = self._shared, None
        if servers is not None:
            servers.close()

    def discard_if_own(self, shell: Shell) -> bool:
        """Calls `discard` if the shared servers are those of a shell, and can be replaced. Returns whether they are."""
        is_own = self.target.is_own and self._shared is not None and self._shared.owner is shell
        if is_own:
            self.discard()
        return is_own

    def close(self) -> None:
        """Cleans up after the last test."""
        try:
            if self._shared is not None and not self.target.is_own:
                _remove_if_empty(self._shared)
        finally:
            self.discard()
            if self._given is not None:
                self._given.close()


def _remove_if_empty(servers: Servers) -> None:
    """Removes the parent key of all tests unless it contains other keys."""
    from agencysh import AgencyshError

    try:
        servers.agency.within(_CLEANUP_TIMEOUT).transact([[{TESTS: {"op": "delete"}}, {TESTS: {"old": {}}}]])
    except AgencyshError:
        # not empty, or no response: nothing more to clean up
        pass


_SESSION = pytest.StashKey[Session]()


def session_of(config: pytest.Config) -> Session:
    """Returns the session of this process.

    Errors: `pytest.UsageError` for invalid options.
    """
    session = config.stash.get(_SESSION, None)
    if session is None or session.process != os.getpid():
        # a forked child cannot use the servers of its parent
        session = config.stash[_SESSION] = Session(config)
    return session


def close(config: pytest.Config) -> None:
    """Closes the session, if there is one."""
    session = config.stash.get(_SESSION, None)
    if session is not None:
        del config.stash[_SESSION]
        session.close()
