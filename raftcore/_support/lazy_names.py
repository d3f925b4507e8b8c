"""Names of a package whose modules are imported only when somebody uses them.

Programs that do not use them start faster.
"""

from collections.abc import Callable, Mapping
from importlib import import_module


def lazy_names(package: str, modules: Mapping[str, str]) -> Callable[[str], object]:
    """The function `__getattr__` for a package, which Python calls for a name that the package does
    not have yet (PEP 562).

    modules: where each name is defined.
    """

    def import_name(name: str) -> object:
        if name not in modules:
            raise AttributeError(f"module {package!r} has no attribute {name!r}")
        return getattr(import_module(modules[name]), name)

    return import_name
