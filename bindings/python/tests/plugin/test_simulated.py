"""The options --agencysh-simulated and --agencysh-seed."""

import re
import shlex

import pytest

pytest_plugins = "pytester"

FAILING = {
    "agency": (
        ["--agencysh-simulated"],
        """
        def test_before(agency):
            agency.set("x", 1)

        def test_a(agency):
            pytest.fail(f"seen {agency.leader().id} {agency.set('x', 1)}", pytrace=False)
        """,
    ),
    "agency_cluster": (
        [],
        """
        @pytest.mark.agency_cluster(backend="simulated")
        def test_a(agency_cluster):
            pytest.fail(f"seen {agency_cluster.agency.leader().id}", pytrace=False)
        """,
    ),
}


def assert_is_repeated(suite, *options):
    """Checks that the command in the report of a failure fails with the same message.

    The message has the random id of an agent.
    """
    first = suite.run(*options).stdout.str()
    (command,) = re.findall(r"^to repeat with the same seed: pytest (.*)", first, re.M)

    with pytest.MonkeyPatch.context() as patch:
        # Otherwise the runs would agree even without the seed in the command.
        patch.delenv("AGENCYSH_TEST_SEED")
        again = suite.run(*shlex.split(command)).stdout.str()
    seen = re.search(r"seen AGNT-.*", first).group()
    assert seen in again and command in again


def test_all_fixtures_are_simulated_with_the_seed(suite):
    suite.python(
        """
        def test_a(agency_cluster):
            assert (agency_cluster.backend, agency_cluster.seed) == ("simulated", 0)

        def test_b(agency_shell, agency):
            assert agency_shell.eval('agency::current().set("x", 1); cluster::current().seed') == 0
            assert agency.get("x") == 1

        def test_c(agency):
            agency.set("x", 1)
            assert agency.get("/arango/x") is None

        @pytest.mark.agency_cluster(agents=1, seed=9)
        def test_d(agency_cluster):
            assert agency_cluster.seed == 9

        @pytest.mark.agency_cluster(agents=1, backend="embedded")
        def test_e(agency_cluster):
            assert agency_cluster.seed is None
        """
    )
    suite.script("fn test_f() { assert::soft(|| assert::equal(cluster::current().seed, 0)); }")
    suite.passes("--agencysh-simulated", "--agencysh-seed=0", passed=6)


@pytest.mark.parametrize("fixture", FAILING)
def test_the_report_of_a_failure_has_the_command_that_repeats_it(suite, fixture):
    options, text = FAILING[fixture]
    suite.python(text)
    assert_is_repeated(suite, *options)


def test_a_failure_in_a_script_is_repeated_with_its_file(suite):
    suite.script(
        """
        fn test_before() { agency::current().set("x", 1); }
        fn test_a() { throw `seen ${agency::current().leader().id} ${agency::current().get("x")}`; }
        """
    )
    assert_is_repeated(suite)


def test_a_script_draws_the_same_numbers_again_on_the_same_backend(suite):
    suite.script("fn test_a() { throw `seen AGNT` + `-${random::digits(20)} on ${cluster::current().backend}`; }")
    assert_is_repeated(suite, "--agencysh-embedded=1")


def test_other_servers_have_no_seed(suite):
    suite.python("def test_a(agency):\n    assert False")
    result = suite.run("--agencysh-embedded=1")
    result.assert_outcomes(failed=1)
    assert "same seed" not in result.stdout.str()
