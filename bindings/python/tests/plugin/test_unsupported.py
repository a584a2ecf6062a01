"""The outcome ``unsupported``."""

import pytest

pytest_plugins = "pytester"

SET_POINT = """
    cluster::current().leader().request("PUT", "/_admin/debug/failat/inert");
    cluster::current().leader().request("DELETE", "/_admin/debug/failat");
"""


@pytest.mark.parametrize(
    ("options", "exit_code", "element"), [([], 1, "failure"), (["--agencysh-allow-unsupported"], 0, "skipped")]
)
def test_what_the_emulator_lacks_is_neither_passed_nor_failed(suite, options, exit_code, element):
    suite.script(f"fn test_script() {{ {SET_POINT} }}\nfn test_plain() {{}}")
    suite.python(f"""
        from agencysh.pytest_plugin import start_cluster

        @pytest.fixture(scope="module")
        def prepared(request):
            with start_cluster(request, agents=1) as cluster:
                with agencysh.Shell(cluster=cluster, permissions="all") as shell:
                    shell.eval({SET_POINT!r})
                yield cluster

        def test_first(prepared): pass
        def test_second(prepared): pass

        def test_failure(agency_shell):
            agency_shell.eval({SET_POINT!r})
            raise ValueError("a consequence")

        def test_plain(agency): pass
    """)

    result = suite.run("--agencysh-simulated", "--junitxml=report.xml", *options)

    assert (result.ret, result.parseoutcomes()) == (exit_code, {"passed": 2, "unsupported": 4})
    result.stdout.fnmatch_lines(["unsupported: *inert*--agencysh-arangod*", "*ValueError: a consequence"])
    assert (suite.path / "report.xml").read_text().count(f"<{element} ") == 4


def test_a_run_in_which_nothing_has_passed_does_not_succeed(suite):
    suite.script(f"fn test_script() {{ {SET_POINT} }}")

    result = suite.run("--agencysh-simulated", "--agencysh-allow-unsupported")

    assert (result.ret, result.parseoutcomes()) == (1, {"unsupported": 1})
    result.stdout.fnmatch_lines(["no test has passed*"])


def test_the_advice_names_a_backend_if_that_is_enough(suite):
    suite.script('fn test_script() { cluster::leader().restart(["--log.level=debug"]); }')

    result = suite.run("--agencysh-simulated")

    result.stdout.fnmatch_lines(["*without the backend `processes`; use --agencysh-processes"])
    assert suite.run("--agencysh-processes").ret == 0
