"""For each kind of fault: only the servers that have it get a lane, and only faults are red."""

import pytest

from raftcore import Cluster
from widgets import CommitPlot
from widgets.play.frame import Frame
from widgets.play.notable_events import NotableEvents

OTHERS = ("S1", "S3", "S4", "S5")


def links_to_s2(**fault):
    return lambda it: [it.set_link(other, "S2", **fault) for other in OTHERS]


def first_message(cluster: Cluster) -> int:
    cluster.run_until(lambda: bool(cluster.view.messages))
    return next(iter(cluster.view.messages))


# Each fault, and the servers that must have a lane.
FAULTS = {
    "crash": (lambda it: it.crash("S2"), "S2"),
    "crashes": (lambda it: it.crash("S2", "S4"), "S2 S4"),
    "pause": (lambda it: it.pause("S2"), "S2"),
    "isolation": (lambda it: it.isolate("S2"), "S2"),
    "partition": (lambda it: it.partition({"S1", "S2"}), "S1 S2"),
    "cut": (lambda it: it.cut("S1", "S2"), "S1 S2"),
    "cuts": (lambda it: [it.cut(other, "S2") for other in OTHERS[:3]], "S2"),
    "deaf": (links_to_s2(up=False), "S2"),
    "mute": (lambda it: [it.set_link("S2", other, up=False) for other in OTHERS], "S2"),
    "loss": (links_to_s2(loss=0.5), "S2"),
    "delay": (links_to_s2(delay_ms=(80, 90)), "S2"),
    "duplication": (links_to_s2(duplication=0.5), "S2"),
    "reordering": (links_to_s2(reordering=0.5), "S2"),
    "clock": (lambda it: it.set_clock_rate("S2", 2), "S2"),
    "disk": (lambda it: it.set_disk("S2", sync_ms=80), "S2"),
    "two kinds": (lambda it: (it.set_clock_rate("S2", 2), it.isolate("S4")), "S2 S4"),
}
HARMLESS = {
    "restart": lambda it: it.restart("S5"),
    "resume": lambda it: it.resume("S4"),
    "heal": Cluster.heal,
    "mend": lambda it: it.mend("S1", "S2"),
    "usual link": lambda it: it.set_link("S1", "S2", loss=0, delay_ms=it.config.delay_ms),
    "usual clock": lambda it: it.set_clock_rate("S1", 1),
    "usual disk": lambda it: it.set_disk("S1", sync_ms=it.config.sync_ms, sync_fails=False),
    "timeout": lambda it: it.time_out("S1"),
    "setting": lambda it: it.set_config(heartbeat_ms=40),
    "hold": lambda it: it.hold_message(first_message(it)),
    "deliver": lambda it: it.release_message(first_message(it)),
}


def red_marks(cluster: Cluster) -> int:
    notable = NotableEvents(cluster.trace)
    notable.update(len(cluster.trace))
    return sum(event.kind == "fault" for event in notable.all())


@pytest.mark.parametrize("kind", FAULTS)
def test_a_fault_is_marked_in_the_lanes_of_its_servers(kind: str):
    cause, servers = FAULTS[kind]
    cluster = Cluster(seed=8)
    cause(cluster)
    cluster.run_for(10)
    plot = CommitPlot()
    plot.show(Frame(view=cluster.view, trace=cluster.trace, end_ms=cluster.now_ms))
    assert [name for lane in plot.drawing["lanes"] for name in lane["servers"]] == servers.split()
    assert red_marks(cluster)


@pytest.mark.parametrize("kind", HARMLESS)
def test_repairs_and_manual_steps_leave_no_red_mark(kind: str):
    cluster = Cluster(seed=8)
    cluster.crash("S5")
    cluster.pause("S4")
    cluster.cut("S1", "S2")
    before = red_marks(cluster)
    HARMLESS[kind](cluster)
    assert red_marks(cluster) == before
