"""A scripting host for ArangoDB's agency, in this process.

``Shell`` runs scripts and their tests, ``Agency`` accesses an agency without a script, ``Cluster`` starts servers and
simulates failures::

    import agencysh

    with agencysh.Shell(launch={"backend": "embedded", "agents": 3}) as shell:
        shell.agency.set("Plan/Version", 1)
        shell.eval('agency::increment("Plan/Version")')
        assert shell.agency.get("Plan/Version") == 2

The agency manager and ``db`` are attributes of a shell, as in ``shell.logs.create().leader().kill()``; see ``Handle``.

Values are None, bool, int (64 bits), float, str, list, dict with keys of type str, and bytes for blobs in scripts.
A path is accepted as its string, an enum as its value, and a dataclass as the dict of its fields.
Times are in seconds. Paths in the agency are relative to ``/arango`` unless they begin with ``/``. Blocking calls
release the GIL, and Ctrl-C interrupts them.
"""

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


def __getattr__(name: str) -> object:
    """Imports lazily, as pytest always loads this package with its plugin."""
    if name not in __all__:
        raise AttributeError(f"module 'agencysh' has no attribute '{name}'")

    from agencysh import _agencysh, _cluster, _errors, _harness, _manager

    modules = (_agencysh, _cluster, _errors, _harness, _manager)
    value = next(vars(module)[name] for module in modules if name in vars(module))
    globals()[name] = value
    return value


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
