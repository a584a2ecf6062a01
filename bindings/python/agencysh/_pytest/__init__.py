"""Implementation of the pytest plugin.

* ``options``: command line, environment and configuration file
* ``session``, ``servers``: the servers that tests use; ``agencies``, ``clusters``: the fixtures
* ``harnesses``: the servers of a harness; ``private_api``: all uses of pytest's internals
* ``dumps``: agency dumps of failed tests
* ``unsupported``: the outcome of tests that need a real server
* ``scripts``, ``file_runs``, ``failures``: tests in scripts as pytest items

The native module is imported when the first test needs it.
"""
