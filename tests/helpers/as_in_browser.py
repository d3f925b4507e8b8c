"""`python -m helpers.as_in_browser` runs notebooks without what Python lacks in a browser.

For each path on its input, it prints a line: what each cell that fails would show, after the number
of its part. Both are in JSON.
"""

import asyncio
import errno
import json
import os
import re
import sys
from collections.abc import AsyncIterator
from importlib.machinery import PathFinder
from pathlib import Path
from typing import Any

from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
from traitlets.config import Config

from helpers.open_labs import close_labs
from tools.site.lite.needs_installed_lab import LACKING, load_ipython_extension


class FinderOfLess(PathFinder):
    @classmethod
    def find_spec(cls, name: str, *arguments: Any) -> Any:
        return None if name in LACKING else super().find_spec(name, *arguments)


def refuse_processes_and_threads(event: str, _arguments: object) -> None:
    if event in ("subprocess.Popen", "os.fork", "os.posix_spawn"):
        raise OSError(errno.ENOTSUP, "emscripten does not support processes.")
    if event in ("_thread.start_new_thread", "_thread.start_joinable_thread"):
        raise RuntimeError("can't start new thread")


async def failures(shell: Any, notebook: str) -> AsyncIterator[tuple[int, str]]:
    shown: list[str] = []
    shell._showtraceback = lambda _kind, _error, lines: shown.extend(lines)
    part = 0
    for cell in json.loads(notebook)["cells"]:
        source = "".join(cell["source"]).replace("your-id", "ada")
        if cell["cell_type"] == "code":
            await shell.run_cell_async(source, transformed_cell=shell.transform_cell(source))
            if shown:
                yield part, "\n".join(shown)
                shown.clear()
        elif numbers := re.findall(r"^## (\d*)", source, re.MULTILINE):
            part = int(numbers[-1] or 0)


async def main() -> None:
    shell = InteractiveShell.instance(config=Config(HistoryManager={"enabled": False}))
    load_ipython_extension(shell)
    sys.meta_path[sys.meta_path.index(PathFinder)] = FinderOfLess
    sys.addaudithook(refuse_processes_and_threads)
    import widgets.course  # noqa: F401, PLC0415  the standard library must see the real platform

    sys.platform = "emscripten"
    os.cpu_count = os.process_cpu_count = lambda: 1  # as in Pyodide
    for line in sys.stdin:
        notebook = Path(json.loads(line)).read_text(encoding="utf-8")  # noqa: ASYNC240
        with capture_output(display=False):
            failed = [it async for it in failures(shell, notebook)]
            close_labs()
            shell.reset()
        print(json.dumps(failed), flush=True)


if __name__ == "__main__":
    asyncio.run(main())
