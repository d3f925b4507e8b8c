"""plotly.js comes without the licences of the packages in it, and npm takes minutes to get them.

So they are committed: `python -m tools.site.licences.plotly` writes plotly.json for the installed
version. It has pairs of a text and the packages with that text.
"""

import json
import re
import subprocess
from collections import defaultdict
from pathlib import Path

from plotly.offline import get_plotlyjs_version

from tools.site.paths import WORK

FILE = Path(__file__).with_suffix(".json")
MODULES = WORK / "plotly" / "node_modules"
UNDECLARED = ("assert", "buffer", "stream-browserify", "stream-parser", "util")
"""In the bundle, but not among the dependencies of plotly.js."""


def main() -> None:
    version = get_plotlyjs_version()
    _install(f"plotly.js@{version}")
    bundle = (MODULES / "plotly.js/dist/plotly.js").read_text(encoding="utf-8")
    names = re.findall(r"(?m)^ *// (?:\S+/)?node_modules/((?:@[^/]+/)?[^/]+)/", bundle)
    versions = {"plotly.js": version} | dict.fromkeys(sorted(names), "")
    # Its code for WebGL is a bundle within the bundle, which names no packages.
    locked = json.loads((MODULES / "plotly.js/stackgl_modules/package-lock.json").read_bytes())
    _install(*UNDECLARED, *locked["packages"].pop("")["dependencies"])
    licences = {}
    for path, entry in locked["packages"].items():
        if not entry.get("dev"):
            name = path.rpartition("node_modules/")[2]
            versions.setdefault(name, entry["version"])
            licences[name] = entry.get("license")

    by_text = defaultdict(list)
    for name, its_version in versions.items():
        text = ""
        licence = licences.get(name)
        if (folder := MODULES / name).exists():
            files = (it for it in sorted(folder.iterdir()) if re.match("(?i)licen[cs]e", it.name))
            text = "\n".join(file.read_text(encoding="utf-8").strip() for file in files)
            licence = licence or json.loads((folder / "package.json").read_bytes()).get("license")
        by_text[text].append((name, its_version, licence or ""))
    FILE.write_text("[\n" + ",\n".join(map(json.dumps, by_text.items())) + "\n]\n", "utf-8")


def _install(*packages: str) -> None:
    command = ["npm", "install", "--ignore-scripts", "--no-audit", "--prefix", MODULES.parent]
    subprocess.run([*command, *packages], check=True)  # noqa: S603  npm, with these arguments


if __name__ == "__main__":
    main()
