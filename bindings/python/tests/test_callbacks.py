"""Python functions that scripts call."""

from __future__ import annotations

import logging
import sys
from typing import Any

import pytest

import agencysh


def test_functions_are_called_with_any_number_of_arguments() -> None:
    functions = {"own": {"count": lambda *given: len(given), "same": lambda value: value, "text": "{} {}".format}}
    with agencysh.Shell(functions=functions) as shell:
        for count in range(9):
            arguments = ", ".join(["0"] * count)
            assert shell.eval(f"own::count({arguments})") == count
        assert shell.eval('own::same(#{ a: [1, (), "x"] })') == {"a": [1, None, "x"]}
        assert shell.eval('own::text("a", 1)') == "a 1"

    # called each time, also with the same arguments
    counter = iter(range(10))
    with agencysh.Shell(functions={"own": {"next": lambda: next(counter)}}) as shell:
        assert shell.eval("[own::next(), own::next(), own::next()]") == [0, 1, 2]


def test_tasks_call_functions_and_pass_their_exceptions_on() -> None:
    error = ValueError("mine")
    notes: list[str] = []

    def fail() -> None:
        raise error

    with agencysh.Shell(functions={"own": {"note": notes.append, "fail": fail}}) as shell:
        script = """
            let guarded = || errors::finally(|| time::sleep(3600), || { time::sleep(0.01); own::note("clean"); });
            task::all([guarded, || task::all([guarded, || own::fail()])])
        """
        with pytest.raises(ValueError) as raised:
            shell.eval(script)
        assert raised.value is error
        assert notes == ["clean", "clean"]


def test_exceptions_of_functions_are_raised_unchanged() -> None:
    error = ValueError("mine")

    def fail() -> None:
        raise error

    with agencysh.Shell(functions={"own": {"fail": fail}}) as shell:
        with pytest.raises(ValueError) as raised:
            shell.eval("fn f() { own::fail() }\nf();")
        assert raised.value is error
        cause = error.__cause__
        assert isinstance(cause, agencysh.ScriptError)
        assert (cause.file, cause.line) == ("<eval>", 1)
        assert shell.eval("1") == 1


def test_exceptions_of_functions_keep_their_causes() -> None:
    def fail() -> None:
        try:
            raise ValueError("first")
        except ValueError as error:
            raise KeyError("second") from error

    with agencysh.Shell(functions={"own": {"fail": fail}}) as shell:
        with pytest.raises(KeyError) as raised:
            shell.eval("own::fail()")
        cause = raised.value.__cause__
        assert isinstance(cause, ValueError) and isinstance(cause.__cause__, agencysh.ScriptError)


def test_scripts_catch_exceptions_of_functions() -> None:
    def fail() -> None:
        raise ValueError("mine")

    with agencysh.Shell(functions={"own": {"fail": fail}}) as shell:
        caught = shell.eval("let caught; try { own::fail() } catch (error) { caught = error } caught")
        assert caught["kind"] == "python.ValueError"
        assert caught["message"] == "mine"
        assert caught["context"]["exception"] == "ValueError"

        with pytest.raises(ValueError, match="mine"):
            shell.eval("try { own::fail() } catch (error) { throw error }")
        with pytest.raises(agencysh.ScriptError, match="another"):
            shell.eval('try { own::fail() } catch (error) { throw "another" }')


def test_errors_of_agencysh_keep_their_kind_in_functions(shell: agencysh.Shell) -> None:
    def request() -> object:
        return shell.agency.config("nobody")

    with agencysh.Shell(functions={"own": {"request": request}}) as other:
        code = "let caught; try { own::request() } catch (error) { caught = error } caught"
        assert other.eval(code)["kind"] == "agency.unknown_agent"
        with pytest.raises(agencysh.AgencyshError) as raised:
            other.eval("own::request()")
        assert raised.value.kind == "agency.unknown_agent"


def test_unsupported_results_are_type_errors() -> None:
    with agencysh.Shell(functions={"own": {"set": lambda: {1}}}) as shell:
        with pytest.raises(TypeError, match="the result: set is not None, bool"):
            shell.eval("own::set()")


def test_invalid_functions_are_rejected() -> None:
    for functions, text in (
        ({"own": {"f": 1}}, r'functions\["own"\]\["f"\] cannot be called'),
        ({"own": 1}, r'functions\["own"\] must be a dict'),
        ([1], "functions must be a dict"),
    ):
        with pytest.raises(TypeError, match=text):
            agencysh.Shell(functions=functions)  # type: ignore[arg-type]


def test_recursive_use_of_a_shell_is_an_error() -> None:
    shell: agencysh.Shell
    uses = {"run": lambda: shell.eval("1"), "close": lambda: shell.close(), "agency": lambda: shell.agency.get("x")}
    with agencysh.Shell(launch={"backend": "embedded", "agents": 1}, functions={"own": uses}) as shell:
        for name in ("run", "close"):
            with pytest.raises(RuntimeError, match="the script that made this call"):
                shell.eval(f"own::{name}()")

        shell.agency.set("x", 1)
        # also without a script
        assert shell.eval("own::agency()") == 1


def test_functions_may_use_other_shells() -> None:
    with agencysh.Shell() as inner:
        with agencysh.Shell(functions={"own": {"run": inner.eval}}) as outer:
            assert outer.eval('own::run("1 + 1")') == 2


def test_output_follows_sys_stdout(shell: agencysh.Shell, capsys: pytest.CaptureFixture[str]) -> None:
    shell.eval('print("one"); print([1, "é"])')
    assert capsys.readouterr().out.splitlines()[0] == "one"
    shell.eval('print("two")')
    assert capsys.readouterr().out == "two\n"


def test_output_goes_to_the_callback(capsys: pytest.CaptureFixture[str]) -> None:
    texts: list[str] = []
    with agencysh.Shell(output=texts.append) as shell:
        shell.eval('print("one"); print("two")')
    assert "".join(texts) == "one\ntwo\n"
    assert capsys.readouterr().out == ""


def test_failing_output_callbacks_abort_the_run() -> None:
    def fail(text: str) -> None:
        raise LookupError(text)

    with agencysh.Shell(output=fail) as shell:
        with pytest.raises(LookupError, match="one"):
            shell.eval('print("one"); time::sleep(60)')
        with pytest.raises(LookupError, match="two"):
            shell.eval('print("two")')
        assert shell.eval("1") == 1


def test_without_stdout_nothing_is_written(monkeypatch: pytest.MonkeyPatch) -> None:
    with agencysh.Shell() as shell:
        monkeypatch.setattr(sys, "stdout", None)
        assert shell.eval('print("one"); 1') == 1


def test_log_lines_are_records_of_logging(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(1)
    with agencysh.Shell(log_levels=["all=trace"]) as shell:
        shell.eval(
            'log::fatal("a"); log::error("agency", "b"); log::warn("c"); log::info("100%"); log::trace("agency", "t")'
        )
    records = [record for record in caplog.records if record.name.startswith("agencysh.")]
    lines = [(record.name, record.levelno, record.getMessage()) for record in records]
    assert lines == [
        ("agencysh.general", logging.CRITICAL, "a"),
        ("agencysh.agency", logging.ERROR, "b"),
        ("agencysh.general", logging.WARNING, "c"),
        ("agencysh.general", logging.INFO, "100%"),
        ("agencysh.agency", 5, "t"),
    ]


def test_failing_log_handlers_abort_the_run() -> None:
    class Failing(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            raise LookupError(record.getMessage())

    logger, handler = logging.getLogger("agencysh.agency"), Failing()
    logger.addHandler(handler)
    try:
        with agencysh.Shell() as shell, pytest.raises(LookupError, match="x"):
            shell.eval('log::error("agency", "x"); time::sleep(60)')
    finally:
        logger.removeHandler(handler)


def test_import_loads_neither_logging_nor_threading(python: Any) -> None:
    printed = python(
        """
        import sys
        before = set(sys.modules)
        import agencysh
        print(sorted(name for name in set(sys.modules) - before if not name.startswith("agencysh")))
        """
    )
    assert not {"logging", "threading", "typing", "pathlib", "inspect"} & set(eval(printed))


def test_an_error_that_passes_through_python_keeps_its_details() -> None:
    error = agencysh.AgencyshError("still starting", "arango.error")
    error.code, error.error_num, error.context = 503, 1495, {"outcome": "unknown"}

    def fail() -> None:
        raise error

    with agencysh.Shell(functions={"own": {"fail": fail}}) as shell:
        code = "try { own::fail(); } catch (e) { return [e.code, e.error_num, e.context.outcome]; }"
        assert shell.eval(code) == [503, 1495, "unknown"]


@pytest.mark.filterwarnings("ignore:coroutine")
def test_an_async_predicate_is_refused() -> None:
    async def never(value: Any) -> bool:
        return False

    with agencysh.Cluster(agents=1, backend="simulated") as cluster, pytest.raises(TypeError, match="async"):
        cluster.agency.wait_until("Plan", never)


def test_the_name_of_a_text_decides_its_language(shell: agencysh.Shell) -> None:
    assert shell.run_text("typeof 1", name="a.js") == "number"


@pytest.mark.parametrize("call, kind", [("check()", "TypeError"), ("check(false)", "AssertionError")])
def test_throws_accepts_a_mistake_only_by_its_kind(call: str, kind: str) -> None:
    def check(holds: bool) -> None:
        assert holds
        raise ConnectionError

    with agencysh.Shell(functions={"rig": {"check": check}}) as shell:
        shell.eval("assert::throws(|| rig::check(true))")
        shell.eval(f"assert::throws(|| rig::{call}, `python.{kind}`)")
        with pytest.raises(agencysh.AssertionFailed):
            shell.eval(f"assert::throws(|| rig::{call})")
