"""Creates a class for each type of handles and each module in the reference of scripts.

`tests/test_stubs.py` generates `_manager.pyi` from the same reference.
"""

from agencysh import _agencysh
from agencysh._handles import Handle, Module, constant_property, method


def _methods(entry):
    return {function["name"]: method(function) for function in entry["functions"]}


def _define(name, base, documentation, members):
    globals()[name] = type(name, (base,), {"__doc__": documentation, "__module__": __name__, **members})
    return globals()[name]


def _add_handle(entry):
    name = entry["name"]
    properties = {each: constant_property(each, entry["noun"]) for each in entry["properties"]}
    members = {"_key": entry["key"], **properties, **_methods(entry)}
    if name == "Cluster":
        # `_cluster.py` completes this class, and has these two members in another form.
        name = "BaseCluster"
        del members["agency"], members["root"]
    _define(name, Handle, f"The handle of {entry['noun']}.", members)


def _add_module(entry):
    name = entry["name"]
    documentation = f"The functions of ``{name}::`` in scripts, with their options as keyword arguments."
    module = _define(f"{name.capitalize()}Module", Module, documentation, _methods(entry))
    setattr(_agencysh.Shell, name, property(module, doc=documentation))


def _is_same_agency(agency, other):
    if not isinstance(other, _agencysh.Agency):
        return NotImplemented
    return agency._prefix == other._prefix and Handle._of(agency._receiver) == Handle._of(other._receiver)


def _complete_agency(entry):
    """`Agency` has its own methods for the common operations, which do not wait for the shell."""
    for name, function in _methods(entry).items():
        if not hasattr(_agencysh.Agency, name):
            setattr(_agencysh.Agency, name, function)
    _agencysh.Agency.__eq__ = _is_same_agency
    _agencysh.Agency.__hash__ = lambda agency: hash(agency._prefix)


def _create_all():
    reference = _agencysh.reference()
    for entry in reference["handles"]:
        if entry["name"] == "Agency":
            _complete_agency(entry)
        else:
            _add_handle(entry)
    for entry in reference["modules"]:
        _add_module(entry)


_create_all()
