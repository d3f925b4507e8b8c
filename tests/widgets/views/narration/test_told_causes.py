"""› stops where a run goes wrong or waits, and its sentence names the cause."""

import pytest

from raftcore import FIGURE_2, PRODUCTION, RECIPES, Cluster, Rules, by_hand
from raftcore.bugs import PLANTED_BUGS
from raftcore.consensus import replication
from raftcore.narration import narrate
from raftcore.staging import NO_TIMEOUTS, with_logs
from widgets import Lab
from widgets.play.player import Player
from widgets.views.narration.narration import NarrationLine


def clicks(cluster: Cluster, count: int, compared: Cluster | None = None) -> list[str]:
    """What the lab says after each click on ›."""
    texts = []
    with Lab(cluster, playing=False, views=["logs"]) as lab:
        if compared:
            lab.compare(compared)
        player = Player.of(cluster)
        line = NarrationLine().follow(player)
        for _ in range(count):
            player.next_notable()
            player.publish()
            side = "Right: " if line.state.get("is_compared") else ""
            texts.append(player.confirmation or side + line.state["text"])
            assert not player.playhead.shows_past
    return texts


def has(words: str, texts: list[str]) -> bool:
    return any(words in text for text in texts)


def settled(seed: int, config=PRODUCTION) -> Cluster:
    cluster = Cluster(size=3, seed=seed, config=config)
    cluster.client("C1").set("x", 0)
    cluster.run_for(100)
    return cluster


def test_each_deletion_is_told_and_a_deposed_leader_is_not_called_leader():
    def accept_any_term(server, request):
        return replication.answer_append_entries(server, request.replace(term=server.current_term))

    cluster = RECIPES["Late entries"].cluster()
    cluster.swap_rules(Rules(answer_append_entries=accept_any_term))
    cluster.run_for(20)
    start = len(cluster.trace)
    cluster.run_for(100)
    trace = cluster.trace
    texts = [narrate(trace, trace.position_at(event.at_ms)).text for event in trace[start:]]
    assert has("Also, S5 deleted entries 6–8", texts)
    assert has("S1 deletes entries 6–7: its log conflicts with what S5 sent earlier", texts)
    assert has("S2 deletes entries 6–8, although Figure 2 refuses", texts)


@pytest.mark.parametrize("seed", range(3))
def test_two_runs_have_the_stops_of_each_alone(seed):
    def lost_answer(sessions: bool) -> Cluster:
        cluster = settled(seed, PRODUCTION.replace(client_sessions=sessions))
        cluster.set_link(cluster.leader, "C1", up=False)
        cluster.submit("SET x 1", client="C1")
        cluster.run_for(70)
        cluster.heal()
        cluster.run_for(100)
        return cluster

    both = clicks(lost_answer(True), 22, compared=lost_answer(False))
    assert set(clicks(lost_answer(True), 7)) <= set(both)
    assert {f"Right: {text}" for text in clicks(lost_answer(False), 7)} <= set(both)


@pytest.mark.parametrize("seed", range(3))
def test_a_read_stops_where_the_leader_waits_for_a_majority(seed):
    cluster = settled(seed)
    cluster.submit("GET x", client="C1")
    assert "a majority must confirm that it still leads" in clicks(cluster, 1)[0]


def test_a_vote_for_an_older_log_compares_the_logs():
    cluster = with_logs(1, {"S1": "1 1 1", "S2": "1 2", "S3": "1 2"}, NO_TIMEOUTS)
    cluster.swap_rules(PLANTED_BUGS["11"].rules)
    cluster.time_out("S1")
    cluster.run_for(100)
    trace = cluster.trace
    texts = [narrate(trace, trace.position_at(event.at_ms)).text for event in trace]
    assert has("it ends with entry 2 of term 2, and S1's with entry 3 of term 1", texts)


def test_a_transfer_starts_again_after_a_crash():
    cluster = RECIPES["Snapshot for a follower"].cluster()
    cluster.run_to(952)
    cluster.crash("S3")
    assert "only in memory, and are lost" in narrate(cluster.trace, len(cluster.trace)).text
    cluster.restart("S3")
    assert "The first piece" in clicks(cluster, 1)[0]


def test_a_violation_names_the_late_message():
    def discard_log(server, request):
        server.log.replace_from(0, ())
        return Rules().answer_install_snapshot(server, request)

    cluster = RECIPES["Snapshot for a follower"].cluster()
    cluster.swap_rules(Rules(answer_install_snapshot=discard_log))
    cluster.run_to(965)
    last_piece = max(cluster.view.messages)
    cluster.duplicate_message(last_piece)
    cluster.hold_message(last_piece)
    cluster.client("C1").set("y", 1)
    cluster.run_for(100)
    with Lab(cluster, playing=False, views=["logs"]):
        cluster.release_message(last_piece)
        cluster.run_for(0)
        player = Player.of(cluster)
        line = NarrationLine().follow(player)
        player.publish()
        assert "S3 has just handled S1's snapshot, which took" in line.state["text"]


def test_a_quiet_run_says_what_it_waits_for():
    cluster = by_hand({"S1": "1", "S2": "1", "S3": "1"}, no_op=False, client_sessions=False)
    cluster.isolate("S1")
    cluster.time_out("S1")
    assert "S1 does not ask again before its timer runs out" in clicks(cluster, 2)[-1]
    cluster.heal()
    cluster.time_out("S1")
    cluster.run_for(100)
    cluster.submit("SET x 1", through="S1").result()
    assert "S1's heartbeat is not due until 40" in clicks(cluster, 2)[-1]


@pytest.mark.parametrize("seed", range(3))
def test_the_entry_of_a_learner_is_committed_without_it(seed):
    cluster = settled(seed, FIGURE_2)
    cluster.add_server()
    assert has("Learners are not part of a majority", clicks(cluster, 8))


def test_a_joint_configuration_has_two_labelled_majorities():
    cluster = RECIPES["Partition in a joint change"].cluster()
    assert "both the old and the new voters" in narrate(cluster.trace, len(cluster.trace)).text
    cluster.heal()
    assert has(" old and ", clicks(cluster, 12))


def test_a_second_timeout_waits_for_the_disk():
    cluster = by_hand({"S1": "1", "S2": "1", "S3": "1"})
    cluster.time_out("S1")
    cluster.time_out("S1")
    assert "only after its disk has synced" in narrate(cluster.trace, len(cluster.trace)).text
