"""`make setup` uses the Python that is named, explains a failure, and leaves nothing in the way.

A machine rarely has several Pythons, so these are scripts that report a version and a pip's result.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.needs import needs_posix
from helpers.paths import ROOT

pytestmark = [
    needs_posix("shell scripts"),
    pytest.mark.skipif(not shutil.which("make"), reason="needs make"),
]

PYTHON = """#!/bin/sh
case "$1 $2" in
    "-m venv") mkdir -p "$3/bin" && cp "$0" "$3/bin/python";;
    "-m ensurepip") test ! -f no-ensurepip && rm no-pip;;
    "-m pip") test ! -f no-pip || exit 1; test "$3" = --version || {{ {pip}; }};;
    "--version ") echo Python 3.{minor}.0;;
    *version_info*) exec '{real}' -c "
import collections, sys
sys.version_info = collections.namedtuple('version', 'major minor')(3, {minor})
$2";;
esac
"""
WORKS = "true"
LACKS_A_WHEEL = "echo 'no matching distribution: numpy'; exit 1"
IS_INTERRUPTED = "kill -INT 0"


@pytest.fixture
def source(tmp_path: Path) -> Path:
    for name in ("Makefile", "pyproject.toml", "constraints.txt"):
        shutil.copy(ROOT / name, tmp_path)
    return tmp_path


def python(source: Path, minor: int, pip: str = WORKS) -> str:
    """The argument of make that names a Python 3.`minor` whose pip runs this shell command."""
    path = source / f"python3.{minor}"
    path.write_text(PYTHON.format(minor=minor, pip=pip, real=sys.executable), encoding="utf-8")
    path.chmod(0o755)
    return f"PYTHON={path}"


def make(source: Path, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["make", *words],
        cwd=source,
        env={"PATH": os.environ["PATH"]},  # without the variables of the make that runs the tests
        start_new_session=True,  # so that an interrupt reaches only make and its children
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        check=False,
    )


@pytest.mark.parametrize("pip", [LACKS_A_WHEEL, IS_INTERRUPTED])
def test_after_a_failed_installation_another_python_is_used(source, pip):
    assert make(source, "setup", python(source, 15, pip)).returncode != 0
    assert not (source / ".venv").exists()

    second = make(source, "setup", python(source, 14))

    assert second.returncode == 0
    assert "Python 3.14" in second.stdout


def test_a_failure_names_the_package_the_python_and_the_remedy(source):
    output = make(source, "lab", python(source, 15, LACKS_A_WHEEL)).stdout

    assert "numpy" in output
    assert "Python 3.15" in output
    assert "make lab PYTHON=" in output


@pytest.mark.parametrize("target", ["setup", "test"])
def test_a_failure_keeps_an_environment_that_was_there_before(source, target):
    make(source, "setup", python(source, 14, "test ! -f offline"))
    (source / "offline").touch()
    (source / ".venv" / ".ready").unlink()

    assert make(source, target).returncode != 0
    assert (source / ".venv" / "bin" / "python").exists()


@pytest.mark.parametrize("target", ["setup", "lab", "test"])
def test_naming_another_python_than_that_of_the_environment_says_what_to_remove(source, target):
    make(source, "setup", python(source, 15))

    refused = make(source, target, python(source, 14))

    assert refused.returncode != 0
    for fact in ("Python 3.15", "Python 3.14", "rm -rf .venv"):
        assert fact in refused.stdout


@pytest.mark.parametrize("can_get_pip", [True, False])
def test_an_environment_that_uv_has_made_gets_pip(source, can_get_pip):
    python(source, 15)
    subprocess.run([source / "python3.15", "-m", "venv", source / ".venv"], check=True)
    (source / "no-pip").touch()
    if not can_get_pip:
        (source / "no-ensurepip").touch()

    result = make(source, "setup")

    assert (result.returncode == 0) == can_get_pip
    assert ("python3-venv" in result.stdout) != can_get_pip
    assert "connection" not in result.stdout
    assert (source / ".venv" / "bin" / "python").exists()


@pytest.mark.parametrize("before", ["nothing", "an editor's", "a deleted link", "a synced link"])
def test_the_environment_is_where_icloud_hides_no_file(source, before):
    """It hides those below a folder whose name begins with a dot, and skips one named *.nosync."""
    named = python(source, 15)
    if before == "an editor's":
        subprocess.run([source / "python3.15", "-m", "venv", source / ".venv"], check=True)
        (source / ".venv/own-package").touch()
    elif before != "nothing":
        make(source, "setup", named)
        (source / ".venv/old-package").touch()
        if before == "a deleted link":
            (source / ".venv").unlink()
        else:  # as on the user's second Mac
            shutil.rmtree((source / ".venv").resolve())

    assert make(source, "setup", named).returncode == 0

    parts = (source / ".venv/bin/python").resolve(strict=True).relative_to(source.resolve()).parts
    assert not any(part.startswith(".") for part in parts)
    assert any(part.endswith(".nosync") for part in parts)
    assert (source / ".venv/own-package").exists() == (before == "an editor's")
    assert not (source / ".venv/old-package").exists()


def test_an_environment_whose_python_is_gone_says_what_to_remove(source):
    make(source, "setup", python(source, 14))
    (source / ".venv" / "bin" / "python").unlink()

    refused = make(source, "setup")

    assert refused.returncode != 0
    assert "rm -rf .venv" in refused.stdout


def test_a_python_that_does_not_run_is_not_a_reason_to_remove_the_environment(source):
    make(source, "setup", python(source, 14))

    refused = make(source, "setup", f"PYTHON={shutil.which('false')}")

    assert refused.returncode != 0
    assert "rm -rf" not in refused.stdout


def test_the_python_needs_to_be_named_only_once(source):
    named = python(source, 14)
    make(source, "setup", named)

    for again in (make(source, "setup"), make(source, "setup", named)):
        assert again.returncode == 0
        assert "Python 3.14" in again.stdout
        assert "Installing" not in again.stdout


@pytest.mark.parametrize("minor, is_newer", [(14, False), (15, False), (99, True)])
def test_a_python_that_is_newer_than_the_pins_installs_and_says_so(source, minor, is_newer):
    done = make(source, "setup", python(source, minor))

    assert done.returncode == 0
    assert ("pyproject.toml" in done.stdout) == is_newer


@pytest.mark.parametrize("minor", [8, 11, 13])
@pytest.mark.parametrize("has_made_environment", [False, True])
def test_an_older_python_gets_one_sentence(source, minor, has_made_environment):
    words = [python(source, minor)]
    if has_made_environment:  # for an earlier release
        subprocess.run([source / f"python3.{minor}", "-m", "venv", source / ".venv"], check=True)
        words = []

    refused = make(source, "lab", *words)

    assert refused.returncode != 0
    [sentence] = [line for line in refused.stdout.splitlines() if not line.startswith("make:")]
    for fact in ("3.14 or newer", f"Python 3.{minor}.0", "make lab PYTHON=python3.15"):
        assert fact in sentence
    assert ("rm -rf .venv" in sentence) == has_made_environment
