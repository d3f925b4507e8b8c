"""In a history from a file, nil stands for an absent key: also where it is written or compared, as
in Knossos's cas-register.
"""

import pickle
from pathlib import Path

import pytest

from raftcore.checks.linearizability import REGISTER, Verdict, check, read_edn, read_kv
from raftcore.checks.linearizability.client_history import Operation
from raftcore.checks.linearizability.models import IMPOSSIBLE, Nil
from raftcore.vocabulary.commands import Cas
from raftcore.vocabulary.errors import FileError


def file_of(folder: Path, operations: str) -> Path:
    """One operation after the other, each as its outcome: "ok write 1; fail cas [1 2]"."""
    lines = []
    for process, operation in enumerate(operations.split("; ")):
        outcome, verb, value = operation.split(" ", 2)
        lines += [
            f"{{:process {process}, :type :{kind}, :f :{verb}, :value {value}}}"
            for kind in ("invoke", outcome)
        ]
    path = folder / "history.edn"
    path.write_text("\n".join(lines), encoding="utf-8")
    return path


@pytest.mark.parametrize(
    "operations, is_linearizable",
    [
        ("ok cas [nil 1]; ok read 1", True),
        ("ok cas [nil 1]; ok cas [nil 2]", False),
        ("ok write 1; ok write nil; ok read nil; ok cas [nil 2]", True),
        ("ok write 1; ok write nil; ok read 1", False),
        ("ok write 1; info write nil; ok read 1; ok read nil", True),
        ("ok write 1; fail write nil; ok read nil", False),
        ("ok write 1; ok cas [1 nil]; ok read nil; ok cas [nil nil]", True),
        ("ok write 1; ok cas [1 nil]; ok read 1", False),
        ("fail cas [nil 1]", False),
        ("ok write 1; fail cas [nil 2]; ok read 1", True),
        (
            (
                "ok cas [7 [nil 1]]; ok cas [8 [nil 2]]; ok write [7 nil]; ok read [7 nil]; "
                "ok read [8 2]"
            ),
            True,
        ),
        ('ok write "nil"; ok read nil', False),
    ],
)
def test_nil_is_written_and_compared(
    tmp_path: Path, operations: str, is_linearizable: bool
) -> None:
    history = read_edn(file_of(tmp_path, operations), failed_cas_is_evidence=True)
    for same in (history, pickle.loads(pickle.dumps(history))):
        assert check(same, REGISTER).verdict is (
            Verdict.LINEARIZABLE if is_linearizable else Verdict.NOT_LINEARIZABLE
        )


def test_a_contradiction_names_nil(tmp_path: Path) -> None:
    history = read_edn(file_of(tmp_path, "ok cas [nil 1]"))
    assert check(history, REGISTER, initial="0").sentence.startswith(
        "0 CAS register nil 1 contradicts"
    )


def test_nil_and_its_text_are_not_confused(tmp_path: Path) -> None:
    with pytest.raises(
        FileError, match=r"line 3: .* has nil both as a text and as a number, keyword or nil"
    ):
        read_edn(file_of(tmp_path, 'ok write "nil"; ok cas [nil 1]'))


def test_the_empty_text_is_compared_as_absent_where_it_is_read_so(tmp_path: Path) -> None:
    history = read_kv(file_of(tmp_path, 'ok cas ["" "a"]; ok cas ["a" ""]; ok read ""'))
    assert check(history, REGISTER).verdict is Verdict.LINEARIZABLE


@pytest.mark.parametrize(
    "held, command, ok, after",
    [
        (None, Cas("x", Nil.NIL, "1"), True, "1"),
        (None, Cas("x", Nil.NIL, "1"), False, IMPOSSIBLE),
        ("0", Cas("x", Nil.NIL, "1"), True, IMPOSSIBLE),
        ("0", Cas("x", Nil.NIL, "1"), False, "0"),
        ("0", Cas("x", "0", Nil.NIL), True, None),
    ],
)
def test_a_step_of_the_model_takes_nil_for_absent(
    held: str | None, command: Cas, ok: bool, after: object
) -> None:
    assert REGISTER.step(held, Operation("C1", command, 0, 1, ok)) == after


@pytest.mark.parametrize("opening, closing", [("[", "]"), ("#{", "}")])
def test_a_malformed_operation_at_the_edge_of_a_collection_is_shown(
    tmp_path: Path, opening: str, closing: str
) -> None:
    path = tmp_path / "history.edn"
    path.write_text(
        f"\n{opening}{{:process 0, :type :invoke, :f :cas, :value nil}}{closing}", encoding="utf-8"
    )
    with pytest.raises(FileError, match=r"line 2: .\{:process 0"):
        read_edn(path)
