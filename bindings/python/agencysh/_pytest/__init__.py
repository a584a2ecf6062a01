"""Implementation of the pytest plugin.

* ``options``: command line, environment and configuration file
* ``session``, ``servers``: the servers that tests use; ``agencies``, ``clusters``: the fixtures
* ``harnesses``: the servers of a harness; ``private_api``: all uses of pytest's internals
* ``watches``, ``recorders``, ``dumps``: crashes; timeline, dump and healing of a failed test; its report
* ``unsupported``: the outcome of tests that need a real server
* ``scripts``, ``file_runs``, ``failures``: tests in scripts as pytest items

The native module is imported when the first test needs it.
"""

import pytest

# pytest loads this package in every project, so a version that is too old for the plugin must not get to import it.
_IS_SUPPORTED = getattr(pytest, "version_tuple", (0,)) >= (7, 2)

pytest_plugins = ["agencysh.pytest_plugin"] if _IS_SUPPORTED else []


def pytest_report_header() -> list[str]:
    return [] if _IS_SUPPORTED else ["agencysh: its fixtures and tests in scripts need pytest 7.2 or newer"]
