"""Quorum arithmetic, compared with the test cases of etcd.

The cases are not part of this project. CONTRIBUTING.md says where to get them.
"""

import re
from collections.abc import Iterator
from math import inf

import pytest
from helpers.paths import SHARED

from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.quorum import has_majority, majority_index, quorum_index

FOLDER = SHARED / "quorum"
QUESTION = re.compile(
    r"(?P<verb>committed|vote)(?: cfg=\((?P<voters>[^)]*)\))?(?: "
    r"(?:idx|votes)=\((?P<heard>[^)]*)\))?"
)
EMPTY = "<empty majority quorum>∞"

pytestmark = pytest.mark.skipif(
    not FOLDER.is_dir(), reason="etcd's test data was not found; set RAFT_LAB_DATA"
)


def cases(verb: str) -> Iterator[tuple[tuple[str, ...], list[str], str]]:
    """(voters, reply of each, expected result) of every case of this kind."""
    for path in sorted(FOLDER.glob("*.txt")):
        lines = [
            line
            for line in path.read_text(encoding="utf-8").splitlines()
            if not line.startswith("#")
        ]
        for case in "\n".join(lines).split("\n\n"):
            if "----" in case:
                question, _, drawing = case.strip().partition("\n----\n")
                asked = QUESTION.fullmatch(question.strip())
                assert asked, f"{path.name}: {question!r} is no question that this test knows"
                if asked["verb"] == verb:
                    yield (
                        words(asked["voters"]),
                        list(words(asked["heard"])),
                        drawing.splitlines()[-1].strip(),
                    )


def words(listed: str | None) -> tuple[str, ...]:
    return tuple(re.split(r"\s*,\s*", listed.strip())) if listed else ()


def heard_by(voters: tuple[str, ...], heard: list[str]) -> dict[str, str]:
    """The reply of each voter; `_` is none."""
    return {voter: word for voter, word in zip(voters, heard, strict=True) if word != "_"}


def test_committed_index_equals_etcds() -> None:
    count = 0
    for voters, heard, answer in cases("committed"):
        reached = {voter: int(word) for voter, word in heard_by(voters, heard).items()}
        expected = inf if answer == EMPTY else int(answer)

        assert majority_index(voters, reached) == expected, (voters, heard)
        if voters:
            assert quorum_index(Configuration(voters), reached) == expected
            assert quorum_index(Configuration(voters, voters), reached) == expected
        count += 1
    assert count == 16


def test_vote_result_equals_etcds() -> None:
    count = 0
    for voters, heard, answer in cases("vote"):
        said = heard_by(voters, heard)
        granted = {voter for voter in said if said[voter] == "y"}
        refused = {voter for voter in said if said[voter] != "y"}

        assert has_majority(voters, granted) == (answer == "VoteWon"), (voters, heard)
        assert has_majority(voters, set(voters) - refused) == (answer != "VoteLost"), (
            voters,
            heard,
        )
        count += 1
    assert count == 22
