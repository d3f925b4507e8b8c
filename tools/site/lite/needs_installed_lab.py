"""An extension of IPython in JupyterLite: a cell that needs what a browser does not have gets a
sentence instead of a traceback.
"""

import errno
from symtable import symtable

LACKING = {
    "pandas": "pandas",
    "numpy": "numpy",
    "pyarrow": "pyarrow",
    "plotly": "plotly",
    "raftcore.live": "processes",
    "_multiprocessing": "processes",
}
"""What to call the lack of each module."""


def load_ipython_extension(shell) -> None:
    undefined: dict[str, str] = {}  # the names that such cells would have defined, and their lack

    def lack_behind(error: BaseException | None) -> str | None:
        match error:
            case ModuleNotFoundError():
                return LACKING.get(error.name)
            case OSError(errno=errno.ENOTSUP) if "processes" in str(error):
                return "processes"
            case NameError():
                return undefined.get(error.name)
        return None

    def show(_shell, kind, error, traceback, tb_offset=None) -> None:
        if lack := lack_behind(error):
            sentence = f"This cell needs the installed lab: in the browser, Python has no {lack}."
            error._render_traceback_ = lambda: [sentence]  # noqa: SLF001  IPython documents it
        shell.showtraceback((kind, error, traceback), tb_offset=tb_offset)

    def note_names(result) -> None:
        if lack := lack_behind(result.error_in_exec):
            names = symtable(shell.transform_cell(result.info.raw_cell), "cell", "exec")
            for name in names.get_symbols():
                if name.is_assigned() or name.is_imported():
                    undefined[name.get_name()] = lack

    shell.set_custom_exc((ModuleNotFoundError, OSError, NameError), show)
    shell.events.register("post_run_cell", note_names)
