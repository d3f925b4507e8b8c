"""Why? answers about the sentence that it stands beside, and its title stays true."""

import pytest
from helpers.mentions import Mentions

from raftcore import FIGURE_2, AppendEntriesReply, Cluster, RequestVoteReply, Rules
from widgets import Lab, StatusLine
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.narration.narration import NarrationLine


def refuse_vote(me, request):
    return RequestVoteReply(me.current_term, me.id, False)


def refuse_entries(me, request):
    return AppendEntriesReply(me.current_term, me.id, False)


def election(logs: dict[str, str], rules: Rules) -> Cluster:
    cluster = Cluster(logs=logs, config=FIGURE_2, rules=rules)
    cluster.time_out("S1")
    return cluster


BEHIND = {"S1": "1", "S2": "1 1", "S3": "1 1"}
AHEAD = {"S1": "1 1 1", "S2": "1", "S3": "1"}


@pytest.mark.parametrize(
    "logs, rules",
    [
        (BEHIND, Rules()),
        (AHEAD, Rules()),
        (AHEAD, Rules(answer_request_vote=refuse_vote)),
        (AHEAD, Rules(answer_append_entries=refuse_entries)),
    ],
)
def test_a_refusal_is_notable_and_stays_with_a_why_about_it(logs, rules):
    cluster = election(logs, rules)
    with Lab(cluster, playing=False):
        player = Player.of(cluster)
        line = NarrationLine().follow(player)
        refusals = 0
        for _ in range(6):
            handle_command(player, {"type": "NextNotable"})
            player.publish()
            sentence = line.state["text"]
            assert (line.state["refusal"] is not None) == ("refuse" in sentence), sentence
            if line.state["refusal"] is None:
                continue
            refusals += 1
            handle_command(player, {"type": "AskAboutEvent", "position": line.state["refusal"]})
            assert sentence[:2] in player.why.answer
            assert "not a refusal" not in player.why.answer
    assert refusals > 0


@pytest.mark.parametrize("rules", [Rules(), Rules(answer_request_vote=refuse_vote)])
def test_the_sentence_of_a_refusal_stays_until_the_next_notable_event(rules):
    cluster = election(BEHIND, rules)
    for name in cluster.server_ids:
        cluster.set_clock_rate(name, 0.1)
    cluster.run_for(400)
    with Lab(cluster, playing=False):
        assert NarrationLine().follow(Player.of(cluster)).state["text"] == Mentions("refuses … S1")


@pytest.mark.parametrize("seed", range(4))
def test_a_refusal_does_not_hide_that_there_is_no_quorum(seed: int):
    logs = {**BEHIND, "S4": "1", "S5": "1"}
    cluster = Cluster(seed=seed, logs=logs, config=FIGURE_2)
    for name in ("S3", "S4", "S5"):
        cluster.crash(name)
    cluster.time_out("S1")
    cluster.run_for(60)
    assert cluster.view.servers["S1"].denied
    with Lab(cluster, playing=False):
        assert not NarrationLine().follow(Player.of(cluster)).state["text"]


def test_a_rule_that_differs_is_explained_by_the_call_that_differs():
    cluster = Cluster(3, config=FIGURE_2).fork(reference=Rules())
    cluster.swap_rules(Rules(answer_request_vote=refuse_vote))
    cluster.run_until(lambda: cluster.rule_difference is not None)
    with Lab(cluster, playing=False):
        player = Player.of(cluster)
        status = StatusLine(cluster).state
        assert "differs" in status["text"]
        assert status["differs"]
        handle_command(player, {"type": "AskAboutRule"})
        assert player.why.question == Mentions("answer_request_vote … differ")
        assert player.why.answer == Mentions("refused … vote … Raft grants")


def test_no_title_outlasts_the_wait_that_it_asks_about():
    for question in (
        {"type": "AskAboutLeader"},
        {"type": "AskAboutClient", "client": "C1"},
        {"type": "AskAboutEntry", "server": "S1", "index": 1},
    ):
        cluster = election(BEHIND, Rules())
        cluster.submit("SET x 1")
        with Lab(cluster, playing=False):
            player = Player.of(cluster)
            handle_command(player, question)
            cluster.run_for(2_000)
            assert not cluster.view.pending
            assert not player.why.question.startswith("Why")


def test_the_harm_that_a_differing_rule_does_is_said_in_the_status_line():
    cluster = Cluster(seed=2).fork(reference=Rules())
    cluster.client("C1").set("x", "a")
    cluster.set_link(cluster.leader, "C1", up=False)
    cluster.submit("APPEND x b", client="C1")
    cluster.swap_rules(Rules(answer_repeated_command=lambda _session, _entry: None))
    cluster.run_until(lambda: cluster.rule_difference is not None)
    with Lab(cluster, playing=False):
        assert StatusLine(cluster).state["text"] == Mentions("applied APPEND x b … twice")
