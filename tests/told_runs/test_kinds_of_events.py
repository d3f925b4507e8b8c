"""› and told runs each handle every kind of event, unless it is named here as left out."""

from functools import cache
from math import inf
from typing import get_args

import pytest

from raftcore import Cluster
from raftcore.told_runs import reducer
from raftcore.told_runs.teller import tell_terms
from raftcore.vocabulary import events as ev
from widgets.play.branch import Branch

KINDS = set(get_args(ev.AnyEvent))

ROUTINE = {ev.TimerSet, ev.QuorumHeard, ev.Applied, ev.LeaderRecognized, ev.Started, ev.Queued}

SHOWN_AS_THEIR_ACTION = {
    *(ev.Created, ev.ClockRateChanged, ev.DiskChanged, ev.DiskDamaged, ev.Wiped, ev.Paused),
    *(ev.Resumed, ev.ConfigChanged, ev.MessageRescheduled, ev.TransferStarted),
}

SHOWN_AS_THEIR_VIOLATION = {ev.UnsafeStep, ev.InvariantChecked, ev.ProgramFailed, ev.VoteCleared}

FOR_THE_EVENTS_PANEL = {
    *(ev.NodeStarted, ev.Printed, ev.ClientPrinted, ev.Called, ev.LogSaved, ev.Departed),
    *(ev.RecognitionStarted, ev.RecognitionEnded, ev.PreVoteWithdrawn, ev.SessionExpired),
}

LEFT_OUT = ROUTINE | SHOWN_AS_THEIR_ACTION | SHOWN_AS_THEIR_VIOLATION | FOR_THE_EVENTS_PANEL

# A fault's action stands for its links, and the sending or the arrival of a vote for its count.
NO_STOPS = LEFT_OUT | {ev.LinkChanged, ev.VoteCounted, ev.PreVoteStarted}

# A told run gives the outcome of an election, a command or a copy, and not each step towards it.
STEPS = {ev.VoteGranted, ev.VoteDenied, ev.VoteCounted, ev.PreVoteStarted, ev.Synced, ev.Invoked}
STEPS |= {ev.ReadStarted, ev.ReadServed, ev.SnapshotTaken, ev.ConfigurationChanged}
STEPS |= {ev.ProgressChanged, ev.MessageDelivered}
TOLD_AS_THEIR_ACTION = {ev.Crashed, ev.Restarted, ev.LinkChanged}
NOT_TOLD = LEFT_OUT | STEPS | TOLD_AS_THEIR_ACTION


@cache
def eventful_run() -> Cluster:
    cluster = Cluster(5, seed=1, logs={"S1": "1 2", "S2": "1 1 1", "S3": "1 2", "S4": "1 2"})
    cluster.time_out("S2")
    cluster.run_for(50)
    cluster.time_out("S1")
    cluster.run_for(300)
    cluster.crash("S5")
    cluster.transfer_leadership("S5")
    cluster.run_for(500)
    client = cluster.client()
    client.set("x", 1)
    cluster.take_snapshot(cluster.leader)
    cluster.restart("S5")
    client.get("x")
    cluster.run_for(300)
    cluster.remove_server("S4")
    cluster.run_for(500)
    cluster.partition({"S3"}, {"S1", "S2", "S4", "S5"})
    cluster.set_disk("S2", sync_fails=True)
    cluster.submit("SET x 2")
    cluster.run_for(500)
    return cluster


@cache
def lossy_run(seed: int) -> Cluster:
    cluster = Cluster(3, seed, snapshot_every=3, loss=0.2)
    cluster.run_until_elected()
    for name in cluster.server_ids:
        cluster.isolate(name)
        for number in range(5):
            cluster.submit(f"SET x {number}", client=f"C{number + 1}")
            cluster.run_for(150)
        cluster.heal()
        cluster.run_for(300)
    return cluster


def runs() -> list[Cluster]:
    return [eventful_run(), *map(lossy_run, range(3))]


def test_the_steps_stop_at_every_kind_that_is_not_left_out():
    stops = {
        type(run.trace[stop.position])
        for run in runs()
        for stop in Branch(1, run).notable_events.all()
    }
    assert stops == KINDS - NO_STOPS


def told_text() -> list[str]:
    return [str(chapter) for run in runs() for chapter in tell_terms(run.trace, max_commands=inf)]


@pytest.mark.parametrize("kind", sorted(KINDS - NOT_TOLD, key=str))
def test_a_told_run_differs_without_a_kind_that_is_not_left_out(kind: type, monkeypatch):
    whole_text = told_text()
    take = reducer._Reducer.take
    monkeypatch.setattr(
        reducer._Reducer, "take", lambda self, event: type(event) is kind or take(self, event)
    )
    assert told_text() != whole_text
