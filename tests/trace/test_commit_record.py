"""The record of committed and lost entries, commit by commit.

A log is written with a letter for each entry: lower case for a write, upper case for a no-op.
"""

import pytest

from raftcore.trace.commit_record import CommitRecord, has_identical_entry
from raftcore.trace.log_view import LogView
from raftcore.vocabulary.commands import Get, Set
from raftcore.vocabulary.messages import Entry


def entry_of(letter: str) -> Entry:
    if letter.isupper():
        return Entry(ord(letter))
    return Entry(ord(letter), Set(letter, "1"), "C1")


def log_of(letters: str, snapshot_index: int = 0) -> LogView:
    log = LogView().append(tuple(map(entry_of, letters)))
    return log.compact(snapshot_index, log.term_at(snapshot_index))


def record_of(*logs: str) -> CommitRecord:
    """Another leader commits each of these logs."""
    record = CommitRecord()
    for number, letters in enumerate(logs, 1):
        record = record.after_commit(f"S{number}", log_of(letters), len(letters))
    return record


def kept_and_lost(record: CommitRecord) -> tuple[str, str]:
    kept_letters = [chr(entry.term) for entry in record.log]
    lost_letters = sorted(chr(entry.term) for _, entry in record.lost)
    return "".join(kept_letters), "".join(lost_letters)


@pytest.mark.parametrize(
    "logs, kept, lost, example",
    [
        ("a abc", "abc", "", None),
        ("abc ab", "abc", "", None),
        ("abc x", "x", "abc", (3, "c")),
        ("abcD ax", "ax", "Dbc", (3, "c")),
        ("aBC ax", "ax", "BC", (2, "B")),
        ("abc ax abc", "abc", "x", (2, "x")),
        ("abc aX ab", "ab", "Xc", (3, "c")),
        ("abcD ax aY ax", "ax", "DYbc", (3, "c")),
    ],
)
def test_the_latest_conflicting_commit_counts(logs, kept, lost, example) -> None:
    record = record_of(*logs.split())
    assert kept_and_lost(record) == (kept, lost)
    assert record.example == (example and (example[0], entry_of(example[1])))


def test_a_lost_entry_comes_back_although_equal_entries_follow_it() -> None:
    assert kept_and_lost(record_of("ab", "axc", "abcd")) == ("abcd", "x")


def test_entries_are_lost_with_their_last_copy_until_they_are_committed_again() -> None:
    record = record_of("abc")
    assert record.after_removal([log_of(""), log_of("abc", 3)]) is record
    record = record.after_removal([log_of("a"), log_of("abx")])
    assert kept_and_lost(record) == ("ab", "c")
    assert record.leader is None
    record = record.after_commit("S2", log_of("abcd"), 3)
    assert kept_and_lost(record) == ("abc", "")
    assert (record.example, record.leader) == (None, "S2")


@pytest.mark.parametrize("snapshot_index", range(4))
def test_entries_are_lost_with_their_last_copy_although_a_later_one_stays(snapshot_index) -> None:
    record = record_of("xy", "abc")
    other_log = log_of("xyc", snapshot_index)
    assert kept_and_lost(record.after_removal([other_log, log_of("abc")])) == ("abc", "xy")
    assert kept_and_lost(record.after_removal([other_log, LogView()])) == ("xyc", "ab")


def test_a_read_is_not_the_example_of_a_lost_write() -> None:
    log = log_of("a").append((Entry(200, Get("a"), "C1"),))
    record = CommitRecord().after_commit("S1", log, 2).after_removal([LogView()])
    assert record.example == (1, entry_of("a"))


@pytest.mark.parametrize(
    "snapshot_index, lost_indexes", [(0, [2, 3]), (1, [2, 3]), (2, [2, 3]), (3, [3])]
)
def test_lost_entries_are_recognised_in_a_log(snapshot_index, lost_indexes) -> None:
    record = record_of("abc", "ax")
    log = log_of("abc", snapshot_index)
    assert [index for index in range(5) if record.is_lost(log, index)] == lost_indexes


@pytest.mark.parametrize("snapshot_index", range(4))
def test_a_snapshot_brings_back_the_entries_that_it_was_made_from(snapshot_index: int) -> None:
    record = record_of("abc", "xy", "z").after_commit("S1", log_of("abcd", snapshot_index), 4)
    assert kept_and_lost(record) == ("abcd", "xyz")
    assert record.leader == "S1"


def test_snapshots_that_end_alike_are_told_apart() -> None:
    logs = []
    record = CommitRecord()
    for letters in ("abc", "def", "gh"):
        entries = tuple(Entry(1, Set(letter, "1"), "C1") for letter in letters)
        logs.append(LogView().append(entries))
        record = record.after_commit("S1", logs[-1], len(entries))
    for log in logs[:2]:
        assert record.after_commit("S2", log.compact(2, 1), 3).log == log


def test_a_snapshot_of_lost_entries_does_not_keep_their_rivals() -> None:
    record = record_of("abcd", "axy").after_removal([log_of("abcd", 4)])
    assert kept_and_lost(record) == ("a", "bcdxy")


@pytest.mark.parametrize("snapshot_index", range(6))
@pytest.mark.parametrize("letters, lost", [("xbcde", "a"), ("axcde", "b"), ("xbyde", "ac")])
def test_logs_that_end_alike_may_begin_differently(letters, lost, snapshot_index) -> None:
    record = record_of("abcd").after_commit("S2", log_of(letters, snapshot_index), 5)
    assert kept_and_lost(record) == (letters, lost)


def test_an_unknown_snapshot_keeps_the_losses_after_its_end() -> None:
    log = LogView().compact(2, ord("y")).append((entry_of("z"),))
    assert kept_and_lost(record_of("abcd").after_commit("S2", log, 3)) == ("z", "cd")


def test_nothing_is_claimed_about_an_unknown_snapshot() -> None:
    record = record_of("ab")
    log = LogView().compact(3, ord("y")).append((entry_of("z"),))
    assert kept_and_lost(record.after_lost_commit(log, 4)) == ("ab", "z")
    record = record.after_commit("S2", log, 4)
    assert kept_and_lost(record) == ("z", "")
    assert kept_and_lost(record.after_removal([LogView()])) == ("", "z")


@pytest.mark.parametrize("compacts", [False, True])
def test_the_commits_of_an_outnumbered_leader_are_lost_and_may_come_back(compacts: bool) -> None:
    record = record_of("abc")
    for index in (2, 3, 4):
        record = record.after_lost_commit(log_of("awxyz", index - 1 if compacts else 0), index)
    assert kept_and_lost(record) == ("abc", "wxy")
    assert record.leader == "S1"
    assert record.after_lost_commit(log_of("awxyz"), 4) is record
    record = record.after_commit("S2", log_of("awxyz", 4), 5)
    assert kept_and_lost(record) == ("awxyz", "bc")


def test_a_snapshot_has_an_entry_only_if_it_ends_in_the_same_log() -> None:
    assert has_identical_entry(log_of("abc", 3), log_of("abcd"), 1)
    assert not has_identical_entry(log_of("xyz", 3), log_of("abcd"), 1)
