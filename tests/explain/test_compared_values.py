"""Why? gives the terms and indexes that a server compared before it refused."""

import re

import pytest

from raftcore import Cluster
from raftcore.consensus import Reason
from widgets.play.commands import AskAboutEvent
from widgets.play.questions import resolve


def numbers_in_answer(cluster: Cluster, reason: Reason) -> set[int]:
    """The numbers that Why? gives for the first refusal with this reason."""
    reasons = [getattr(event, "reason", None) for event in cluster.trace]
    _, answer = resolve(AskAboutEvent(reasons.index(reason)), cluster, cluster.view)
    return set(map(int, re.findall(r" (\d+)", answer(cluster.view))))


def test_both_terms_are_given():
    cluster = Cluster(size=3)
    for _ in range(3):
        cluster.time_out("S2")
    cluster.isolate("S3")
    cluster.time_out("S1")
    cluster.run_for(100)
    assert numbers_in_answer(cluster, Reason.STALE_TERM) == {1, 3}


@pytest.mark.parametrize(
    "candidate_log, voter_log, reason, numbers",
    [
        ("1 7 7", "1 8", Reason.LOG_BEHIND, {3, 7, 2, 8}),
        ("1 7", "1 7 7", Reason.LOG_BEHIND, {2, 3, 7}),
        ("1 7 7 7", "1 7", Reason.LOG_GAP, {4, 2}),
        ("1 7 7", "1 6 6", Reason.LOG_CONFLICT, {3, 7, 6}),
    ],
)
def test_both_sides_are_given(candidate_log: str, voter_log: str, reason: Reason, numbers: set):
    cluster = Cluster(size=3, logs={"S1": candidate_log, "S2": voter_log, "S3": candidate_log})
    cluster.time_out("S1")
    cluster.run_for(100)
    assert numbers_in_answer(cluster, reason) == numbers
