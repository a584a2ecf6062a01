"""A pytest plugin that runs python-arango's own tests against the emulator; `cargo xtask compatibility` uses it.

It leaves the tests as they are. It adapts their set-up, and knows which of them need more than the emulator has.
"""

from importlib.metadata import version
from unittest import mock

import pytest
from arango.collection import Collection
from arango.database import Database

# Tests that end at status 501, and what its message has to name.
NOT_IMPLEMENTED = {
    "test_document_find_near": "NEAR()",
    "test_document_find_in_radius": "WITHIN()",
    "test_document_find_by_text": "FULLTEXT()",
    "test_document_import_bulk": "/_api/import",
    "test_version_attributes_update_many": "versionAttribute",
    "test_collection_misc_methods": "/figures",
    "test_cursor_retry": "allowRetry",
}

# Tests that end at a difference from arangod, and what their error has to mention.
DIFFERENT = {
    "test_document_find": "in ['1', '2', '3', '4', '5', '6']",  # LIMIT without SORT, in the order of insertion
    "test_cursor_from_execute_query": "'nodes'",
    "test_cursor_write_query": "4 == 0",  # no rows are filtered if an index is used
    "test_cursor_manual_fetch_and_pop": "'profile'",
}

# The suite's set-up creates a graph, which the tests of documents, collections and cursors do not use.
mock.patch.object(Database, "create_graph").start()


@pytest.fixture(autouse=True)
def insert_instead_of_import(request, monkeypatch):
    """Most tests fill their collection with /_api/import. Only the test of that route has to use it."""

    def insert(collection, documents):
        collection.insert_many(documents, raise_on_document_error=True)

    if request.node.originalname != "test_document_import_bulk":
        monkeypatch.setattr(Collection, "import_bulk", insert)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    """A listed test has to fail, and for the listed reason."""
    name = item.originalname
    if name not in NOT_IMPLEMENTED and name not in DIFFERENT:
        return (yield)

    try:
        yield
    except Exception as error:
        if name in NOT_IMPLEMENTED:
            is_expected = "[HTTP 501][ERR 9]" in str(error) and NOT_IMPLEMENTED[name] in str(error)
        else:
            is_expected = DIFFERENT[name] in str(error)
        if is_expected:
            pytest.xfail(str(error))
        raise
    pytest.fail("passes, but is listed as an expected failure")


def pytest_terminal_summary(terminalreporter):
    def count(*outcomes):
        return sum(len(terminalreporter.stats.get(outcome, [])) for outcome in outcomes)

    terminalreporter.write_line(
        f"tests of python-arango {version('python-arango')}: {count('passed')} passed, {count('skipped')} skipped, "
        f"{count('xfailed')} expected failures, {count('failed', 'error')} failed"
    )
