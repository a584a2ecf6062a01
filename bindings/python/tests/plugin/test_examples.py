"""Examples of the documentation."""

import importlib.metadata
import pathlib
import re

import pytest

pytest_plugins = "pytester"


def blocks(page):
    return re.findall(r"```python\n(.*?)```", page, re.S)


def the_page_of_the_package():
    return importlib.metadata.metadata("agencysh").get_payload()


def page_of_the_project(name):
    folder = next(folder for folder in pathlib.Path(__file__).parents if (folder / "docs/guides/embedding.md").exists())
    return (folder / name).read_text(encoding="utf-8")


def the_page_on_embedding():
    return page_of_the_project("docs/guides/embedding.md")


@pytest.mark.parametrize("page", [the_page_of_the_package, the_page_on_embedding])
def test_examples_in_the_documentation_work(suite, python, page):
    tests = [block for block in blocks(page()) if "def test_" in block]
    programs = [block for block in blocks(page()) if "def test_" not in block]
    assert len(tests) == 1
    suite.python(tests[0])
    suite.passes(passed=tests[0].count("def test_"))
    for program in programs:
        python("import agencysh\n" + program)
