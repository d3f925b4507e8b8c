"""`make windows-check`: the lab under Wine. These tests run on Linux, and start Windows' Python."""

import shutil
from collections.abc import Iterator

import pytest
from windows import wine

TOOLS = {
    "wine": "apt install wine wine64",
    "ld": "apt install binutils",
    "micromamba": "conda-forge",
}


@pytest.fixture(scope="session", autouse=True)
def _installed_lab() -> Iterator[None]:
    for tool, origin in TOOLS.items():
        assert shutil.which(tool), f"this check needs {tool} ({origin})"
    wine.start()
    try:
        wine.install_python()
        wine.copy_source()
        wine.install_lab()
        yield
    finally:
        wine.stop()
