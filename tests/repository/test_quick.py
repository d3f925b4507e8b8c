"""`make test` runs the lines of tests/quick.txt, and `make test-long` leaves out just those."""

from helpers.paths import ROOT

TESTS = ROOT / "tests"
LINES = (TESTS / "quick.txt").read_text(encoding="utf-8").splitlines()


def test_every_folder_has_quick_tests():
    folders = {path.relative_to(TESTS).parts[0] for path in TESTS.glob("*/**/test_*.py")}
    listed = {line.split("/")[1] for line in LINES if line.startswith("tests/")}

    assert folders - listed == {"browser", "live", "site", "windows"}, (
        "add the new folder to tests/quick.txt"
    )


def test_no_line_is_in_a_folder_that_skips_itself():
    """pytest would crash before the first test, as with tests/live on Windows."""
    for conftest in TESTS.rglob("conftest.py"):
        if "allow_module_level" in conftest.read_text(encoding="utf-8"):
            assert not [line for line in LINES if (ROOT / line).is_relative_to(conftest.parent)]


def test_no_line_can_be_the_start_of_another_name():
    """pytest deselects by prefix: with "tests/cli", neither command would run "tests/client"."""
    for line in LINES:
        assert line.endswith(("/", ".py", "]")), "name a folder/, a file.py or a test[case]"


def test_each_package_has_a_folder_of_tests():
    packages = [path.parent.name for path in TESTS.parent.glob("raftcore/*/__init__.py")]
    assert packages
    assert [name for name in packages if not (TESTS / name).is_dir()] == []
