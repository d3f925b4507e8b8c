"""Runs every transcript of this folder, and fails with a diff where its output has changed."""

from pathlib import Path

import pytest
from helpers.golden import Golden
from helpers.transcript import run_transcript

FOLDER = Path(__file__).parent
TRANSCRIPTS = sorted(FOLDER.glob("*.txt"))


@pytest.mark.parametrize("path", TRANSCRIPTS, ids=lambda path: path.stem)
def test_transcript(path: Path, golden: Golden) -> None:
    golden(run_transcript(path.read_text(encoding="utf-8")), path)


SHOWN_BY = {
    "1": "figure_08_abcd",
    "3": "figure_02_election",
    "5": "late_append_entries",
    "6": "figure_07",
    "7": "uncommitted_entries",
    "8": "late_heartbeat_after_snapshot",
    "9": "votes_count_once",
    "10": "votes_count_once",
    "11": "election_restriction",
    "12": "late_append_entries",
    "16": "late_snapshot",
    "17": "figure_13_install_snapshot",
    "18": "snapshot_configuration",
    "19": "figure_11_abandoned",
    "20": "membership_two_leaders",
    "21": "figure_11_election",
    "22a": "learners",
    "22b": "leader_removes_itself",
    "23": "disruptive_server",
    "24": "pre_vote_later_term",
    "25": "read_after_election",
    "26": "read_index",
    "27a": "transfer_ends_lease",
    "27b": "lease_read",
    "27c": "lease_and_later_term",
    "27d": "lease_read",
    "28": "late_timeout_now",
    "33": "leader_removes_itself",
    "34": "check_quorum",
}
"""Planted bugs, by number, and the transcript whose output each of them changes."""


@pytest.mark.parametrize("bug", SHOWN_BY)
def test_planted_bug_changes_transcript(bug: str) -> None:
    text = (FOLDER / f"{SHOWN_BY[bug]}.txt").read_text(encoding="utf-8")

    assert run_transcript(text, bug) != text


def test_wording_of_violations(golden: Golden) -> None:
    lines = (
        f"bug {bug}: {line.strip()}"
        for bug, name in SHOWN_BY.items()
        for line in run_transcript((FOLDER / f"{name}.txt").read_text("utf-8"), bug).splitlines()
        if line.startswith("  VIOLATION")
    )
    golden("\n".join(dict.fromkeys(lines)))


MISTAKES = [
    ("vote S1", "no such command"),
    ("cluster 3 prevote", "no option prevote"),
    ("cluster 3 bug=999", "no planted bug 999"),
    ("crash S9", "no server 'S9'; there are S1, S2, S3"),
    ("restart S1,S9", "no server 'S9'"),
    ("log S1", "no such command"),
    ("cluster 99999", "'99999' must be a whole number from 1 to 9"),
    ("cluster 3 voters=4", "'4' must be a whole number from 1 to 3"),
    ("wait nan", "'nan' must be a whole number from 0 to 1,000,000"),
    ("wait -1", "'-1' must be a whole number"),
]


def test_a_transcript_begins_with_a_cluster() -> None:
    with pytest.raises(ValueError, match="line 1, timeout S1: no server runs yet"):
        run_transcript("timeout S1\n")


@pytest.mark.parametrize("line, message", MISTAKES)
def test_mistake_is_reported_with_its_line(line: str, message: str) -> None:
    with pytest.raises(ValueError, match=f"line 2, {line}: {message}"):
        run_transcript(f"cluster 3\n{line}\n")
