"""Lets an editable installation find the source without its .pth file.

iCloud marks all files below a folder such as .venv as hidden, and Python skips a hidden .pth file.
It does import a hidden package, so each package gets a stand-in that loads the real one.
"""

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

STAND_IN = '''"""Replaces itself with the package in the lab's source. See hatch_build.py there."""

import sys
from importlib.util import module_from_spec, spec_from_file_location

spec = spec_from_file_location(__name__, {source!r})
package = module_from_spec(spec)
sys.modules[__name__] = package
spec.loader.exec_module(package)
'''


class StandIns(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if version != "editable":
            return
        self._folder = TemporaryDirectory()  # it must outlast this call
        for package in ("raftcore", "widgets"):
            stand_in = Path(self._folder.name, f"{package}.py")
            source = str(Path(self.root, package, "__init__.py"))
            stand_in.write_text(STAND_IN.format(source=source), encoding="utf-8")
            build_data["force_include_editable"][str(stand_in)] = f"{package}/__init__.py"
