"""› stops at every kind of event, unless it is named here as left out."""

from functools import cache
from typing import get_args

from raftcore import Cluster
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
