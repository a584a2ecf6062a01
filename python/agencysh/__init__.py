"""A scripting host for ArangoDB's agency, in this process.

``Shell`` runs scripts and their tests, ``Agency`` accesses an agency without a script, ``Cluster`` starts servers and
simulates failures::

    import agencysh

    with agencysh.Shell(launch={"backend": "embedded", "agents": 3}) as shell:
        shell.agency.set("Plan/Version", 1)
        shell.eval('agency::current().increment("Plan/Version")')
        assert shell.agency.get("Plan/Version") == 2

Values are None, bool, int (64 bits), float, str, list, dict with keys of type str, and bytes for blobs in scripts.
Times are in seconds. Paths in the agency are relative to ``/arango`` unless they begin with ``/``. Blocking calls
release the GIL, and Ctrl-C interrupts them.
"""

__all__ = [
    "ABSENT",
    "Absent",
    "Agency",
    "AgencyshError",
    "AssertionFailed",
    "Change",
    "Changes",
    "Cluster",
    "ConnectionFailed",
    "DeadlineExceeded",
    "Interrupted",
    "PermissionDenied",
    "PreconditionFailed",
    "ScriptError",
    "ScriptExit",
    "Shell",
    "TestRun",
    "__version__",
]

_EXCEPTIONS = (
    "AgencyshError",
    "AssertionFailed",
    "ConnectionFailed",
    "DeadlineExceeded",
    "Interrupted",
    "PermissionDenied",
    "PreconditionFailed",
    "ScriptError",
    "ScriptExit",
)


def __getattr__(name: str) -> object:
    """Imports lazily, as pytest always loads this package with its plugin."""
    if name not in __all__:
        raise AttributeError(f"module 'agencysh' has no attribute '{name}'")

    if name in _EXCEPTIONS:
        from agencysh import _errors as module
    else:
        from agencysh import _agencysh as module

    value = getattr(module, name)
    globals()[name] = value
    return value


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
