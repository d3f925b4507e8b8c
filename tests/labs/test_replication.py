"""What lab 02 says about its clusters."""

from helpers.notebooks import cluster_of

from raftcore import Cluster
from raftcore._support.lab_files import LABS
from raftcore.vocabulary.events import Applied, Completed, EntriesAppended

LAB = "02_replication.ipynb"


def stores(cluster: Cluster) -> list[dict[str, str]]:
    """What each running server stores."""
    return [dict(server.encoded_store) for server in cluster.view.servers.values() if server.alive]


def test_the_client_is_answered_after_the_leader_applies_and_before_its_followers():
    cluster = cluster_of(LAB, 1)
    cluster.submit("SET x 1")
    begin = len(cluster.trace)
    cluster.run_for(200)
    assert stores(cluster) == [{"x": "1"}] * 5

    steps = [
        it for it in cluster.trace[begin:] if isinstance(it, EntriesAppended | Applied | Completed)
    ]
    assert [type(it) for it in steps] == [
        *[EntriesAppended] * 5,
        Applied,
        Completed,
        *[Applied] * 4,
    ]
    assert [it.server for it in steps if isinstance(it, EntriesAppended | Applied)][::5] == [
        "S2",
        "S2",
    ]


def test_the_client_is_redirected_with_the_target_that_the_text_names():
    cluster = cluster_of(LAB, 1)
    guesses = "**client's guess**" in (LABS / LAB).read_text(encoding="utf-8")
    cluster.submit("SET x 1", through=None if guesses else cluster.leader)
    cluster.run_for(300)
    assert list(cluster.recording.messages.query("source == 'C1'")["target"]) == ["S1", "S2"]


def test_only_the_third_fault_makes_the_client_wait(capsys):
    cluster_of(LAB, 2)
    healthy, *slow, last = [
        float(line.split(": ")[1].split()[0]) for line in capsys.readouterr().out.splitlines()
    ]
    assert max(slow) < 1.5 * healthy < 200 < last


def test_the_leader_overwrites_what_differs_and_keeps_its_own_log():
    cluster = cluster_of(LAB, 4)
    cluster.run_for(200)
    assert cluster.leader == "S1"
    logs = [
        [server.log.term_at(index) for index in range(1, 6)]
        for server in cluster.view.servers.values()
    ]
    assert logs == [[1, 1, 2, 3, 4]] * 3


def test_the_next_leader_decides_on_an_uncommitted_entry():
    cluster = cluster_of(LAB, 5)
    other = cluster.fork()
    cluster.run_for(240)
    assert (cluster.leader, stores(cluster)) == ("S5", [{}] * 4)
    other.time_out("S1")
    other.run_for(200)
    assert (other.leader, stores(other)) == ("S1", [{"x": "1"}] * 4)


def test_a_leader_that_waits_for_nobody_breaks_its_promise():
    cluster = cluster_of(LAB, 6)
    assert not cluster.violations, "the lab would stop before anything has happened"
    cluster.run_until(lambda cluster: cluster.leader not in ("S2", None))
    assert [it.ok for it in cluster.trace if isinstance(it, Completed)] == [True]
    cluster.heal()
    cluster.run_for(300)
    assert cluster.leader == "S5"
    assert stores(cluster) == [{}, {"x": "1"}, {}, {}, {}]
    assert cluster.view.servers["S2"].log.term_at(2) == 2
