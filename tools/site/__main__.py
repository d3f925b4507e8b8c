"""`python -m tools.site [PART …]` builds all parts of the site in build/site, or the named ones."""

import argparse
from importlib import import_module

from tools.site import licences
from tools.site.paths import SITE

PARTS = {"docs": SITE} | {name: SITE / name for name in ("downloads", "lab", "lite")}
"""Each is a module of this package with a function `build`, which fills this folder."""


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tools.site", description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"of {', '.join(PARTS)}")
    wanted = parser.parse_args().parts or list(PARTS)
    if unknown := set(wanted) - set(PARTS):
        parser.error(f"{', '.join(unknown)} is no part; the parts are {', '.join(PARTS)}")
    for name in wanted:
        print(f"Building {name} …", flush=True)
        import_module(f"tools.site.{name}").build(PARTS[name])
    licences.write(SITE)
    print(f"The site is in {SITE}. Next: make serve-site")


if __name__ == "__main__":
    main()
