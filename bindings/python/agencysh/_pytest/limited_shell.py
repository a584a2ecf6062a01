"""A shell with a deadline for its agency; imported only when a shell is created."""

from __future__ import annotations

from typing import Optional

from agencysh import Agency, Shell


class LimitedShell(Shell):
    """A shell whose agency has a deadline ``limit`` seconds after its first use."""

    limit: Optional[float] = None
    _agency: Optional[Agency] = None

    @property
    def agency(self) -> Agency:
        """The agency of this shell."""
        if self._agency is None:
            agency = super().agency
            self._agency = agency if self.limit is None else agency.within(self.limit)
        return self._agency
