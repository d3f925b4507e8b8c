"""Figure 7 without conflict hints: nextIndex decrements by one for each refusal, as in the body of
§5.3.

tests/transcripts/figure_07.txt shows the same repair with hints.
"""

import pytest
from helpers.raft_network import RULES_WITHOUT_NO_OP, RaftNetwork

from raftcore import FIGURE_2
from raftcore.vocabulary.events import AppendRefused

LEADER_LOG = "1 1 1 4 4 5 5 6 6 6"

# (a) to (f): the log, and how often the follower refuses, both read off the figure.
FOLLOWERS = [
    ("1 1 1 4 4 5 5 6 6", 1),
    ("1 1 1 4", 6),
    ("1 1 1 4 4 5 5 6 6 6 6", 0),
    ("1 1 1 4 4 5 5 6 6 6 7 7", 0),
    ("1 1 1 4 4 4 4", 5),
    ("1 1 1 2 2 2 3 3 3 3 3", 7),
]


@pytest.mark.parametrize("log, refusals", FOLLOWERS)
def test_next_index_decrements_once_for_each_refusal(log: str, refusals: int) -> None:
    logs = {"S1": LEADER_LOG, "S2": log}
    network = RaftNetwork(3, RULES_WITHOUT_NO_OP, logs, term=7, config=FIGURE_2)
    network.elect("S1", heard_by="S3")
    network.propose("S1", "new", heard_by="S2")

    assert len(network.events_of(AppendRefused)) == refusals
    assert network.terms("S2") == LEADER_LOG + " 8"
