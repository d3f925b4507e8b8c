"""Runs in Pyodide: compiles the modules that a lab imports, so that no visitor's browser has to."""

import sys
from importlib import import_module
from py_compile import PycInvalidationMode, compile  # noqa: A004

STDLIB = "/lib/python314.zip/"

if __name__ == "__main__":
    for name in ("piplite", "pyodide_kernel", "widgets.course", "raftcore.fuzz.hunt"):
        import_module(name)
        sys.stderr = sys.__stderr__  # the kernel replaces it, and would hide errors
    for module in list(sys.modules.values()):
        source = str(getattr(module, "__file__", ""))
        target = None
        if source.endswith(".py"):
            copy = source.replace(STDLIB, "/mount/stdlib/")
            if source.startswith(STDLIB):  # a zip file has no __pycache__
                target = f"{copy}c"
            mode = PycInvalidationMode.UNCHECKED_HASH
            compile(copy, target, source, doraise=True, invalidation_mode=mode)
