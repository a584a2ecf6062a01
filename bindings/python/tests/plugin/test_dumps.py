"""Dumps of failed tests."""

import xml.etree.ElementTree
import zipfile

import agencysh

pytest_plugins = "pytester"

FAILING = """
    def test_a(agency):
        agency.set("x", "what was there")
        assert False

    @pytest.mark.agency_cluster(agents=1)
    def test_b(agency_cluster):
        agency_cluster.agency.set("y", "what was there")
        assert False

    def test_c(agency_shell):
        agency_shell.eval('agency::current().set("z", "what was there"); throw 1')

    def test_d(agency):
        agency.set("x", 1)
"""


def archives(result):
    """Returns the paths of dumps in the output of a run."""
    lines = result.outlines
    paths = [lines[i + 1] for i, line in enumerate(lines) if " agencysh dump " in line]
    assert all(path.endswith(".zip") for path in paths), result.stdout.str()
    return paths


def content(archive):
    with zipfile.ZipFile(archive) as file:
        return b"".join(file.read(name) for name in file.namelist())


def test_a_failed_test_has_a_dump_of_its_agency(suite):
    suite.python(FAILING)
    result = suite.run()
    result.assert_outcomes(passed=1, failed=3)

    dumps = archives(result)
    assert len(dumps) == 3 == len(set(dumps))
    for archive, name in zip(dumps, ["test_a", "test_b", "test_c"]):
        assert name in archive and "agencysh-dumps" in archive
        assert b"what was there" in content(archive)
        assert f"test_it.py::{name}".encode() in content(archive)
    # no files in the folder of the tests
    assert not list(suite.path.glob("*.zip")) and not (suite.path / "out").exists()


def test_dumps_are_written_to_the_given_folder(suite):
    suite.python(FAILING)
    for _ in range(2):
        result = suite.run("--agencysh-dumps", "kept")
        result.assert_outcomes(passed=1, failed=3)
        assert all(archive.startswith(str(suite.path / "kept")) for archive in archives(result))
    # existing files are not overwritten
    assert len(list((suite.path / "kept").glob("*/*.zip"))) == 6

    suite.ini("agencysh_dumps = other")
    suite.run()
    assert len(list((suite.path / "other").glob("*/*.zip"))) == 3


def test_junit_reports_contain_dump_paths(suite):
    suite.python(FAILING)
    suite.script('fn test_z() { agency::current().set("x", 1); throw 1; }')
    suite.run("--junit-xml=report.xml").assert_outcomes(passed=1, failed=4)

    cases = xml.etree.ElementTree.parse(suite.path / "report.xml").iter("testcase")
    reported = {
        case.get("name"): [node.get("value") for node in case.iter("property") if node.get("name") == "agencysh_dump"]
        for case in cases
    }

    assert reported.pop("test_d") == []
    assert sorted(reported) == ["test_a", "test_b", "test_c", "test_z"]
    for dumps in reported.values():
        (archive,) = dumps
        assert zipfile.is_zipfile(archive)


def test_dumps_of_script_tests_have_the_keys_of_the_test(suite):
    suite.script('fn test_a() { agency::current().set("x", "what was there"); throw 1; }')
    result = suite.run("--agencysh-dumps", "kept")
    (archive,) = archives(result)
    assert archive.startswith(str(suite.path / "kept")) and b"what was there" in content(archive)


def test_failed_teardowns_have_a_dump(suite):
    suite.python("""
        @pytest.fixture
        def prepared(agency):
            agency.set("x", "what was there")
            raise ValueError("not prepared")

        def test_a(prepared):
            pass

        @pytest.fixture
        def tidied(agency):
            yield
            agency.set("x", "what was there")
            raise ValueError("not tidied")

        def test_b(tidied):
            pass
    """)

    result = suite.run()
    result.assert_outcomes(passed=1, errors=2)
    assert b"what was there" in content(archives(result)[0])


def test_existing_agencies_are_dumped(suite):
    suite.python(FAILING)
    with agencysh.Cluster(agents=1) as cluster:
        result = suite.run("--agencysh-endpoint", cluster.servers()[0].url)
        result.assert_outcomes(passed=1, failed=3)
        assert all(b"what was there" in content(archive) for archive in archives(result))


def test_a_failed_dump_is_reported_and_hides_nothing(suite):
    suite.python(FAILING)
    (suite.path / "file").write_text("")
    result = suite.run("--agencysh-dumps", "file", "-k", "test_a")
    result.assert_outcomes(failed=1, deselected=3)
    result.stdout.fnmatch_lines(["*assert False*", "*agencysh dump*", "cannot dump the agency: *"])


def test_expected_failures_have_no_dump(suite):
    suite.python("""
        @pytest.mark.xfail
        def test_a(agency):
            assert False
    """)

    suite.passes("--agencysh-dumps", "kept", passed=0, xfailed=1)
    assert not (suite.path / "kept").exists()


def test_clusters_of_own_fixtures_have_dumps(suite):
    suite.python("""
        from agencysh.pytest_plugin import start_cluster

        @pytest.fixture(scope="session")
        def common(request):
            with start_cluster(request, agents=1) as cluster:
                cluster.agency.set("x", "what was there")
                yield cluster

        @pytest.fixture(scope="module")
        def other(request):
            with start_cluster(request, agents=1) as cluster:
                yield cluster

        def test_a(common):
            assert False

        def test_b(common, other):
            assert common.agency.get("x") and not other.agency.get("x")

        def test_c():
            assert False
    """)

    result = suite.run()
    result.assert_outcomes(passed=1, failed=2)
    [archive] = archives(result)
    assert "test_a" in archive and b"what was there" in content(archive)


def test_a_fixture_that_fails_with_its_cluster_has_a_dump(suite):
    suite.python("""
        from agencysh.pytest_plugin import start_cluster

        @pytest.fixture
        def cluster(request):
            with start_cluster(request, agents=1) as cluster:
                assert cluster.agency.exists("x")
                yield cluster

        def test_a(cluster):
            pass
    """)

    result = suite.run()
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines(["agencysh dump: *.zip"])


def test_fixtures_that_a_test_requests_itself_have_dumps(suite):
    suite.python("""
        from agencysh.pytest_plugin import start_cluster

        @pytest.fixture
        def cluster(request):
            with start_cluster(request, agents=1) as cluster:
                cluster.agency.set("x", "what was there")
                yield cluster

        def test_a(request):
            request.getfixturevalue("cluster")
            assert False
    """)

    result = suite.run()
    result.assert_outcomes(failed=1)
    [archive] = archives(result)
    assert b"what was there" in content(archive)
