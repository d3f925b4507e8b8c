"""`npm ci` can install from package-lock.json with any registry, on any system."""

import json

from helpers.paths import ROOT

LOCK = json.loads((ROOT / "package-lock.json").read_bytes())
PACKAGES = {
    path.rpartition("node_modules/")[2]: package
    for path, package in LOCK["packages"].items()
    if path  # the empty path is this project
}


def test_each_package_has_a_checksum_and_no_download_address():
    assert PACKAGES
    for name, package in PACKAGES.items():
        assert "integrity" in package, name
        assert "resolved" not in package, name


def test_it_has_the_optional_packages_of_all_systems():
    """npm may leave out those of other systems if it writes the file from node_modules."""
    for name, package in PACKAGES.items():
        assert package.get("optionalDependencies", {}).keys() <= PACKAGES.keys(), name
