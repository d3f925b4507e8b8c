"""`python -m tools.site [PART …]` builds all parts of the site in build/site, or the named ones."""

import argparse
import os
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from importlib import import_module

from tools.site import licences
from tools.site.paths import SITE

PARTS = {"docs": SITE} | {name: SITE / name for name in ("downloads", "lab", "lite")}
"""Each is a module of this package with a function `build`, which fills this folder."""


def builder(part: str) -> Callable[[], None]:
    return partial(import_module(f"tools.site.{part}").build, PARTS[part])


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tools.site", description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"of {', '.join(PARTS)}")
    wanted = parser.parse_args().parts or list(PARTS)
    if unknown := set(wanted) - set(PARTS):
        parser.error(f"{', '.join(unknown)} is no part; the parts are {', '.join(PARTS)}")
    print(f"Building {', '.join(wanted)} …", flush=True)
    # The documents take longest, so the other parts get the time in which those leave a core idle.
    with ProcessPoolExecutor(1, initializer=os.nice, initargs=(10,)) as background:
        others = [background.submit(builder(part)) for part in wanted if part != "docs"]
        if "docs" in wanted:
            builder("docs")()
        for other in others:
            other.result()
    licences.write(SITE)
    print(f"The site is in {SITE}. Next: make serve-site")


if __name__ == "__main__":
    main()
