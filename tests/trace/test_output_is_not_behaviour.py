"""Whatever compares two runs ignores what their code prints."""

from random import Random

import pytest

from raftcore import Cluster, Rules, diff
from raftcore.vocabulary.events import Acted, Printed
from widgets.play.playhead import Playhead


def noisy_cluster(share: float) -> Cluster:
    """A run whose rule, command and program print in other calls each time that it is repeated."""
    random = Random(1)

    def make_noise():
        if random.random() < share:
            print("noise")

    def answer(me, request):
        make_noise()
        return Rules().answer_append_entries(me, request)

    def visit(store):
        make_noise()
        store["visits"] = store.get("visits", 0) + 1

    async def visitor(client):
        while True:
            make_noise()
            await client.call("visit")
            await client.sleep(50)

    cluster = Cluster(size=3, rules=Rules(answer_append_entries=answer), commands=[visit])
    cluster.start_workload(visitor, clients=1)
    cluster.run_to(600)
    return cluster


@pytest.mark.parametrize("share", [0.3, 1])
@pytest.mark.parametrize("is_fork", [False, True])
def test_runs_first_differ_where_they_behave_differently(share: float, is_fork: bool):
    noisy = noisy_cluster(share)
    other = noisy.fork() if is_fork else noisy_cluster(0)
    head = Playhead(noisy)
    head.compare(other)
    for at_ms in (700, 800):
        for run in (noisy, other):
            run.run_to(at_ms)
            assert head.first_difference(head.moments) is None
        assert diff(noisy, other) is None
    other.crash("S1")
    noisy.run_to(900)

    difference = diff(noisy, other)
    assert difference.at_ms == diff(other, noisy).at_ms == 800
    assert isinstance(difference.event_b, Acted)
    assert noisy.trace[difference.position] is difference.event_a
    assert diff(noisy.recording, other.recording) == difference
    assert head.first_difference(head.moments) == difference


def test_a_link_opens_although_a_warning_was_recorded():
    cluster = Cluster(size=3)
    cluster.run_to(300)
    cluster.trace.emit(Printed(300.0, "S1", "ResourceWarning: unclosed file"))
    assert diff(cluster, Cluster.from_url(cluster.to_url("https://example.org"))) is None
