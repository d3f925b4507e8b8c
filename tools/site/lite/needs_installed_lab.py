"""An extension of IPython in JupyterLite: a cell that needs what a browser does not have gets a
sentence instead of a traceback.
"""

import ast
import errno
from collections.abc import Iterator

LACKING = {
    "pandas": "pandas",
    "numpy": "numpy",
    "pyarrow": "pyarrow",
    "plotly": "plotly",
    "raftcore.live": "processes",
}
"""What to call the lack of each module."""


def load_ipython_extension(shell) -> None:
    cell = ""
    undefined: dict[str, str] = {}  # the names that such cells would have defined, and their lack

    def begin(info) -> None:
        nonlocal cell
        cell = info.raw_cell

    def lack_behind(error: BaseException) -> str | None:
        match error:
            case ModuleNotFoundError():
                return LACKING.get(error.name)
            case OSError(errno=errno.ENOTSUP) if "processes" in str(error):
                return "processes"
            case RuntimeError(args=["can't start new thread"]):
                return "threads"
            case NameError():
                return undefined.get(error.name)
        return None

    def show(_shell, kind, error, traceback, tb_offset=None) -> None:
        if lack := lack_behind(error):
            undefined.update(dict.fromkeys(_defined_names(shell.transform_cell(cell)), lack))
            sentence = f"This cell needs the installed lab: on the website, Python has no {lack}."
            error._render_traceback_ = lambda: [sentence]  # IPython documents this name
        shell.showtraceback((kind, error, traceback), tb_offset=tb_offset)

    shell.events.register("pre_run_cell", begin)
    shell.set_custom_exc((ModuleNotFoundError, OSError, RuntimeError, NameError), show)


def _defined_names(code: str) -> Iterator[str]:
    for node in ast.walk(ast.parse(code)):
        match node:
            case ast.Name(name, ast.Store()) | ast.FunctionDef(name) | ast.ClassDef(name):
                yield name
            case ast.alias(name, other_name):
                yield other_name or name
