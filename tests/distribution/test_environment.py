"""environment.yml lists the dependencies of pyproject.toml, and constraints.txt pins them."""

import ast
import re
import sys
import tomllib
from importlib.metadata import PackageNotFoundError, distribution, packages_distributions
from itertools import chain

import pandas as pd
import pytest
import yaml
from helpers.paths import ROOT
from helpers.product_code import syntax_nodes
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name
from packaging.version import Version

PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
ENVIRONMENT = yaml.safe_load((ROOT / "environment.yml").read_text(encoding="utf-8"))
CONSTRAINTS = (ROOT / "constraints.txt").read_text(encoding="utf-8")


def by_name(lines: list[str]) -> dict[str, Requirement]:
    return {canonicalize_name(need.name): need for need in map(Requirement, lines)}


RUNTIME = by_name(PROJECT["dependencies"])
EXTRAS = by_name([line for lines in PROJECT["optional-dependencies"].values() for line in lines])
PINS = [Requirement(line) for line in re.findall(r"^[^#\n].*$", CONSTRAINTS, re.MULTILINE)]
PYTHONS = re.findall(r"Python :: (3\.\d+)", "\n".join(PROJECT["classifiers"]))


def on_python(version: str) -> dict[str, str]:
    """The values of markers for this machine with another Python, such as "3.14"."""
    return {"python_version": version, "python_full_version": f"{version}.0"}


def pins_for(python: str) -> dict[str, str]:
    """The pinned version of each package on this machine with that Python."""
    pins = [pin for pin in PINS if pin.marker.evaluate(on_python(python))]
    versions = {canonicalize_name(pin.name): next(iter(pin.specifier)).version for pin in pins}
    assert len(versions) == len(pins), f"a package has two pins for Python {python}"
    return versions


def needed_by(pin: Requirement) -> list[str]:
    """What a package needs on this machine without its extras, if this version is installed."""
    try:
        installed = distribution(pin.name)
    except PackageNotFoundError:
        return []
    if not pin.specifier.contains(installed.version):
        return []
    needs = [Requirement(line) for line in installed.requires or []]
    return [
        canonicalize_name(need.name)
        for need in needs
        if need.marker is None or need.marker.evaluate({"extra": ""})
    ]


def imported_modules() -> set[str]:
    """The top-level modules of others that the packages import, even inside a function."""
    own = {"raftcore", "widgets"}
    names: set[str] = set()
    for package in own:
        for node in chain.from_iterable(syntax_nodes(package).values()):
            if isinstance(node, ast.Import):
                names.update(alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
                names.add(node.module)
    return {name.partition(".")[0] for name in names} - own - sys.stdlib_module_names


def test_every_imported_package_is_declared():
    optional = {"trustme", "uvloop"}  # the lab works without them
    distributions = packages_distributions()
    imported = imported_modules()
    undeclared = [
        module
        for module in sorted(imported - optional)
        if not RUNTIME.keys() & map(canonicalize_name, distributions.get(module, []))
    ]

    assert undeclared == [], "add their packages to the dependencies in pyproject.toml"
    assert optional <= imported & EXTRAS.keys()


def test_every_dependency_has_a_lowest_version():
    for name, need in RUNTIME.items():
        assert ">=" in {bound.operator for bound in need.specifier}, name


def test_conda_environment_has_the_same_dependencies_and_bounds():
    *from_conda, last = ENVIRONMENT["dependencies"]
    own = {"python", "pip", "-e ."}
    packages = by_name(
        [line for line in from_conda + last["pip"] if re.split("[<>=]", line)[0] not in own]
    )
    packages["matplotlib"] = packages.pop("matplotlib-base")
    extras = {name: EXTRAS[name] for name in ("pytest-xdist", "hypothesis")}

    assert {name: str(need.specifier) for name, need in packages.items()} == {
        name: str(need.specifier) for name, need in (RUNTIME | extras).items()
    }


def test_conda_environment_suits_binder():
    assert ENVIRONMENT["channels"] == ["conda-forge", "nodefaults"]
    [python] = [
        line
        for line in ENVIRONMENT["dependencies"]
        if isinstance(line, str) and line.startswith("python")
    ]
    exact = re.fullmatch(r"python=(3\.\d+)", python)
    assert exact, f"Binder needs a version such as python=3.14, not {python}"
    assert Requirement(f"python{PROJECT['requires-python']}").specifier.contains(exact[1])
    assert "-e ." in ENVIRONMENT["dependencies"][-1]["pip"]


@pytest.mark.parametrize("python", PYTHONS)
def test_every_dependency_is_pinned_within_its_bounds(python):
    pins = pins_for(python)
    for name, need in (RUNTIME | EXTRAS).items():
        if need.marker is None or need.marker.evaluate(on_python(python)):
            assert name in pins, f"{name} is not in constraints.txt; run make pins"
            assert need.specifier.contains(pins[name]), name


def test_no_pin_applies_to_a_newer_python():
    newest = Version(PYTHONS[-1])

    assert pins_for(f"3.{newest.minor + 1}") == {}


def test_the_makefile_supports_the_pythons_of_the_package():
    makefile = (ROOT / "Makefile").read_text(encoding="utf-8")

    assert re.search(r"^PYTHONS := (.*)", makefile, re.MULTILINE)[1].split() == PYTHONS


def test_indirect_dependencies_are_pinned():
    pinned = {canonicalize_name(pin.name) for pin in PINS}
    needed = {name for pin in PINS for name in needed_by(pin)}

    assert sorted(needed - pinned) == [], "these are not in constraints.txt; run make pins"


def test_each_pin_is_a_name_and_a_version():
    for pin in PINS:
        [bound] = pin.specifier
        assert bound.operator == "==", pin
        assert Version(bound.version)
    assert not re.search(r"//|@|--", CONSTRAINTS)


def test_the_lab_comes_with_the_five_packages_that_were_asked_for():
    assert {"jupyterlab", "ipywidgets", "pandas", "plotly", "pytest"} <= RUNTIME.keys()


def test_the_lab_comes_with_the_library_that_pandas_plots_with():
    assert pd.get_option("plotting.backend") in RUNTIME
