"""environment.yml lists the dependencies of pyproject.toml, and constraints.txt pins them,
including indirect ones.
"""

import ast
import re
import sys
import tomllib
from importlib.metadata import PackageNotFoundError, packages_distributions, requires
from itertools import chain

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
PINS = {
    name: next(iter(pin.specifier))
    for name, pin in by_name(re.findall(r"^[^#\n].*$", CONSTRAINTS, re.MULTILINE)).items()
}


def needed_by(name: str) -> dict[str, Requirement]:
    """The requirements of an installed package on this machine, without its extras."""
    try:
        needs = [Requirement(line) for line in requires(name) or []]
    except PackageNotFoundError:
        return {}
    return {
        canonicalize_name(need.name): need
        for need in needs
        if need.marker is None or need.marker.evaluate({"extra": ""})
    }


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
    assert exact, f"Binder needs a version such as python=3.12, not {python}"
    assert Requirement(f"python{PROJECT['requires-python']}").specifier.contains(exact[1])
    assert "-e ." in ENVIRONMENT["dependencies"][-1]["pip"]


@pytest.mark.parametrize("name", sorted(RUNTIME | EXTRAS))
def test_every_dependency_is_pinned_within_its_bounds(name):
    assert name in PINS, f"{name} is not in constraints.txt; run make pins"
    assert (RUNTIME | EXTRAS)[name].specifier.contains(PINS[name].version)


@pytest.mark.skipif(sys.platform != "linux", reason="what only other systems need is not pinned")
def test_indirect_dependencies_are_pinned():
    seen: set[str] = set()
    waiting = sorted(RUNTIME | EXTRAS)
    while waiting:
        name = waiting.pop()
        if name not in seen:
            seen.add(name)
            waiting += needed_by(name)

    assert sorted(seen - set(PINS)) == [], "these are not in constraints.txt; run make pins"


def test_each_pin_is_a_name_and_a_version():
    for name, pin in PINS.items():
        assert pin.operator == "==", name
        assert Version(pin.version)
    assert not re.search(r"//|@|--|;", CONSTRAINTS)


def test_the_lab_comes_with_the_five_packages_that_were_asked_for():
    assert {"jupyterlab", "ipywidgets", "pandas", "plotly", "pytest"} <= RUNTIME.keys()
