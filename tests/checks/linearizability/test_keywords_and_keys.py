"""Histories from files: keywords as values and as processes, calls with and without keys, and the
messages among the operations.
"""

from pathlib import Path

import pytest

from raftcore.checks.linearizability import REGISTER, Verdict, check, read_edn, read_jepsen
from raftcore.vocabulary.commands import Cas, Set
from raftcore.vocabulary.errors import FileError

every_format = pytest.mark.parametrize("read", [read_edn, read_jepsen])
LOGGERS = [
    f"INFO [2024-02-23 10:31:11,243] jepsen worker 0 - jepsen.{name} " for name in ("util", "print")
]


def history_of(read, folder: Path, *lines: str):
    """lines: as in `history.txt`."""
    maps = (
        "{{:process {}, :type {}, :f {}, :value {}}}".format(*line.split(" ", 3)) for line in lines
    )
    (folder / "history").write_text("\n".join(maps if read is read_edn else lines))
    return read(folder / "history")


def done(verb: str, value: str, process: str = "0") -> tuple[str, str]:
    return f"{process} :invoke :{verb} {value}", f"{process} :ok :{verb} {value}"


@every_format
@pytest.mark.parametrize("form", ["{}", "[:k {}]"])
@pytest.mark.parametrize(
    "seen, verdict", [(":b", Verdict.LINEARIZABLE), (":a", Verdict.NOT_LINEARIZABLE)]
)
def test_a_value_may_be_a_keyword(tmp_path, read, form, seen, verdict):
    reading = f"0 :invoke :read {form.format('nil')}", f"0 :ok :read {form.format(seen)}"
    history = history_of(
        read,
        tmp_path,
        *done("write", form.format(":a")),
        *done("cas", form.format("[:a :b]")),
        *reading,
    )
    assert check(history, REGISTER).verdict is verdict


@every_format
@pytest.mark.parametrize("outcome", ["[1 :no-leader]", "[1 nil]", "[1 [:a :b]]", ":no-leader"])
def test_an_unknown_outcome_of_a_key_may_have_a_reason_or_nil(tmp_path, read, outcome):
    (operation,) = history_of(
        read, tmp_path, "0 :invoke :cas [1 [:a :b]]", f"0 :info :cas {outcome}"
    )
    assert (operation.command, operation.ok) == (Cas("1", ":a", ":b"), None)


@every_format
def test_a_keyword_other_than_nemesis_names_a_client(tmp_path, read):
    history = history_of(
        read,
        tmp_path,
        *done("write", "1", ":a"),
        ":nemesis :info :start nil",
        *done("read", "2", ":b"),
    )
    assert [operation.client for operation in history] == [":a", ":b"]


@every_format
@pytest.mark.parametrize(
    "first, second, why", [("[1 2]", "1", "has no key"), ("1", "[1 nil]", "has a key")]
)
def test_calls_with_and_without_a_key_are_refused(tmp_path, read, first, second, why):
    with pytest.raises(FileError, match=f"line 3: .* {why}, unlike the calls before it"):
        history_of(read, tmp_path, *done("write", first), *done("read", second))


@pytest.mark.parametrize("logger", LOGGERS)
def test_a_logger_of_operations_may_write_other_messages_but_no_half_operation(tmp_path, logger):
    lines = [logger + line for line in ("Waiting for port 2379 ...", *done("write", "1"))]
    assert [operation.command for operation in history_of(read_jepsen, tmp_path, *lines)] == [
        Set("register", "1")
    ]
    with pytest.raises(FileError, match=r"line 3: .* is not a line of a history"):
        history_of(read_jepsen, tmp_path, *lines[:2], logger + "0 :o")


@pytest.mark.parametrize("logger", [*LOGGERS, ""])
@pytest.mark.parametrize("process", ["0", ":nemesis"])
def test_the_reason_of_an_outcome_may_have_several_lines_but_a_value_may_not(
    tmp_path, logger, process
):
    call, outcome = (f"{logger}{process}\t:{kind}\t:write\t1" for kind in ("invoke", "info"))
    more, reading = (
        ("  Hint: retry", "", "STDERR:"),
        [logger + line for line in done("read", "1", "1")],
    )
    expected = history_of(read_jepsen, tmp_path, call, outcome, *reading)
    assert (
        history_of(read_jepsen, tmp_path, call, f"{outcome}\tindeterminate: ERROR", *more, *reading)
        == expected
    )
    with pytest.raises(FileError, match=r"line 3: .* is not a line of a history"):
        history_of(read_jepsen, tmp_path, call, outcome, *more, *reading)


@pytest.mark.parametrize(
    "broken",
    [
        "1\t:okay\t:read\t7",
        "1 :ok",
        "1\t:o",
        "1\tok\t:read\t7",
        " 1\t:ok\t:read\t7",
        "? 1 :ok :read 7",
    ],
)
def test_a_broken_operation_is_not_taken_for_the_rest_of_a_reason(tmp_path, broken):
    lines = "1\t:invoke\t:read\tnil", "0\t:invoke\t:write\t1", "0\t:info\t:write\t1\ttimeout"
    with pytest.raises(FileError, match=r"line 4: .* is not a line of a history"):
        history_of(read_jepsen, tmp_path, *lines, broken)


@pytest.mark.parametrize("kind", ["info", "ok"])
@pytest.mark.parametrize(
    "more",
    ["throw+: {:status 500 :ok false}", "503 Service Unavailable", "4\t/var/log", "  1 :unknown}"],
)
def test_the_rest_of_a_reason_may_have_numbers_and_keywords(tmp_path, kind, more):
    lines = "0\t:invoke\t:write\t1", f"0\t:{kind}\t:write\t1\terror:"
    assert history_of(read_jepsen, tmp_path, *lines, more) == history_of(
        read_jepsen, tmp_path, *lines
    )
