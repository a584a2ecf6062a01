"""`Shell.module`, and the modules of a harness in JavaScript."""

import pydoc

import pytest

import agencysh

HELPERS = """
//! What the tests share.

import "other" as other;
const FACTOR = 2;

/// Doubles a number.
///
/// Even a negative one.
fn twice(n) { global::FACTOR * n }
fn join(from) { join(from, "!") }
fn join(from, to) { other::glue(from, to) }
fn apply(function, values) { values.map(|value| function.call(value)) }
fn kill(server) { server.kill(); server }
fn fail() { assert(false); }
private fn hidden() {}
"""


@pytest.fixture
def shell():
    modules = {"helpers": HELPERS, "other": "fn glue(a, b) { a + b }"}
    with agencysh.Shell(launch={"backend": "simulated"}, modules=modules) as shell:
        yield shell


def test_the_functions_of_a_module_are_its_attributes(shell):
    helpers = shell.module("helpers")
    shell.eval("fn twice(n) { 0 }")

    assert [name for name in dir(helpers) if not name.startswith("_")] == ["apply", "fail", "join", "kill", "twice"]
    assert (helpers.twice(2), helpers.join("a"), helpers.join(to="b", from_="a")) == (4, "a!", "ab")
    assert helpers.apply(lambda value: {"v": value}, [None, b"x"]) == [{"v": None}, {"v": b"x"}]
    assert helpers.kill(shell.cluster.find("agent2")).state() == "stopped"
    assert shell.call("twice", 2) == 0


def test_doc_comments_are_the_help(shell):
    helpers = shell.module("helpers")
    assert helpers.twice.__doc__ == "Doubles a number.\n\nEven a negative one."
    text = pydoc.render_doc(helpers, renderer=pydoc.plaintext)
    assert "What the tests share." in text and "twice(n)" in text and "join(from_, to)" in text


def test_errors_name_their_cause(shell):
    helpers = shell.module("helpers")
    with pytest.raises(TypeError, match=r"the signature is twice\(n\)"):
        helpers.twice()
    with pytest.raises(agencysh.AssertionFailed) as failed:
        helpers.fail()
    assert (failed.value.file, failed.value.line) == ("<helpers>", 15)
    with pytest.raises(agencysh.AgencyshError) as missing:
        shell.module('no" as such; "')
    assert missing.value.kind == "import.not_found"

    shell.close()
    with pytest.raises(agencysh.AgencyshError, match="closed"):
        helpers.twice(1)


def test_a_changed_file_is_loaded_by_the_next_import(tmp_path):
    file = tmp_path / "counter.rhai"
    file.write_text("const N = cell::create(0); fn next() { global::N.modify(|| this += 1); global::N.get() }")
    with agencysh.Shell(module_folders=[tmp_path]) as shell:
        counter = shell.module("counter")
        assert (counter.next(), shell.eval('import "counter" as c; c::next()'), counter.next()) == (1, 2, 3)
        file.write_text("fn next() { 0 }")
        assert shell.module("counter").next() == 0


def test_javascript_requires_python_functions():
    with agencysh.Shell(functions={"rig": {"log": lambda *values: list(values)}}) as shell:
        code = "require('rig').log(2.5, { a: [null] }).concat('x')"
        assert shell.run_text(code, name="a.js") == [2.5, {"a": [None]}, "x"]
