"""Tells whether a dataset belongs to a campaign, by all that `run` and `measure` use.

A dataset is the folder of Parquet files from which a campaign resumes. A node is another Raft
implementation, which a campaign may have among its parameters.
"""

from collections.abc import Iterable, Mapping, Sequence
from enum import Enum
from pathlib import Path

from raftcore.study.fingerprint import fingerprint, used_values
from raftcore.study.parameters import Named, Point, arguments, labels
from raftcore.study.read_files import MISSING, RESULT, file_hash
from raftcore.user_code.common.node_plugin import is_node_type

FILE = "the file "
"""How the key of a file begins that the runs have read."""


def hash_sources(
    run: object, measures: Sequence[object], parameters: Sequence[Point]
) -> dict[str, str]:
    """Hash each part of a campaign. To resume, the parts that the dataset has too must be equal.

    The keys name the parts in an error message, and the most specific ones come first.
    """
    hashes = {}
    for role, functions in ("run", [run]), ("measure", measures):
        for function in functions:
            for name, value in used_values(function).items():
                hashes[f"{name}, which {role} uses"] = fingerprint(value)
    hashes["run"] = fingerprint(run)
    hashes["measure"] = fingerprint(list(measures))
    hashes["the names of the parameters"] = fingerprint(sorted(parameters[0]))
    return hashes | _hash_named_values(parameters)


def first_change(stored_hashes: Mapping[str, str], hashes: Mapping[str, str]) -> str | None:
    """The name of a part that differs between a dataset and a campaign, or None."""
    changes = (name for name in hashes if stored_hashes.get(name, hashes[name]) != hashes[name])
    return next(changes, None)


def file_sources(hashes_by_run: Iterable[Mapping[str, str]]) -> dict[str, str]:
    """The hashes that a dataset stores for the files of these runs: the first, or else RESULT.

    A file that only a worker's machine has is left out. Then only repeated runs tell a change.
    """
    sources: dict[str, str] = {}
    for hashes in hashes_by_run:
        for name, digest in hashes.items():
            if digest == RESULT or (FILE + name not in sources and _is_here(name, digest)):
                sources[FILE + name] = digest
    return sources


def _is_here(name: str, digest: str) -> bool:
    return Path(name).exists() == (digest != MISSING)


def changed_file(parts: Iterable[Mapping[str, str]]) -> str | None:
    """The name of an input that has changed since these parts of a dataset were stored, or None."""
    files = {item for part in parts for item in part.items() if item[0].startswith(FILE)}
    results = {name for name, digest in files if digest == RESULT}
    for name, digest in sorted(files):
        if name not in results and file_hash(Path(name.removeprefix(FILE))) != digest:
            return name
    return None


def _hash_named_values(parameters: Sequence[Point]) -> dict[str, str]:
    """Hash the parameters whose columns show only a name. Points may differ in what it means."""
    values_by_label: dict[str, dict[int, object]] = {}
    for point in parameters:
        for name, value in point.items():
            if isinstance(value, Named | Enum) or is_node_type(value):
                argument = arguments(point)[name]
                label = f"the parameter {name}={labels(point)[name]}"
                values_by_label.setdefault(label, {})[id(argument)] = argument
    return {
        label: fingerprint(set(map(fingerprint, values.values())))
        for label, values in values_by_label.items()
    }
