"""why_no_leader: each sentence in a run in which it is true."""

import pytest
from helpers.explained_runs import PLAIN, led_by_s1, time_out_s1
from helpers.mentions import Mentions
from helpers.view_builders import cluster_view, server
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config, Role, Rules
from raftcore.cluster.control.scripting import run_until_view
from raftcore.explain import why_no_leader
from raftcore.explain.election import first_election_timeout
from raftcore.trace.view import ClusterView


def test_the_leader_is_named() -> None:
    assert why_no_leader(led_by_s1().view) == Mentions(
        "leader … S1 leads term 1 … majority follows … §5.2"
    )


def test_a_paused_leader_is_followed_until_an_election_timeout() -> None:
    cluster = led_by_s1()
    cluster.pause("S1")
    cluster.run_for(100)
    first = first_election_timeout(cluster.view)
    assert first
    assert why_no_leader(cluster.view) == Mentions(
        "S1 … leader … paused … S5's … timer … 442 ms … §5.2"
    )
    run_until_view(
        cluster, lambda view: any(other.leader is None for other in view.servers.values())
    )
    assert (cluster.view.servers[first[1]].leader, cluster.now_ms) == (None, first[0])


def test_followers_notice_a_cut_off_leader_later() -> None:
    cluster = led_by_s1(3)
    cluster.isolate("S1")
    cluster.run_for(30)
    assert cluster.view.leader == "S1"
    assert why_no_leader(cluster.view) == Mentions(
        "S1 … cut off … S2 and S3 … S1 … believes … S3's … timer … §5.2"
    )
    cluster.heal()
    cluster.isolate("S3")
    assert why_no_leader(cluster.view) == Mentions(
        "leader … S1 leads term 1 … majority follows … §5.2"
    )


def test_timers_still_run() -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(50)
    ends_ms, first = min((ends_ms, name) for name, ends_ms in deadlines(cluster.view).items())
    assert why_no_leader(cluster.view) == Mentions(
        f"No … candidate … {first}'s … timer … {ends_ms:,.0f} ms … §5.2"
    )


def test_the_election_timer_of_a_learner_is_ignored() -> None:
    cluster = led_by_s1(3, PRODUCTION)  # with pre-vote, a timeout does not make a candidate
    cluster.create_server("S4")
    cluster.change_membership(["S1", "S2", "S3"], learners=["S4"])
    cluster.run_for(200)
    cluster.crash("S1")
    run_until_view(
        cluster, lambda view: min(deadlines(view), key=deadlines(view).__getitem__) == "S4"
    )
    voter = min(("S2", "S3"), key=deadlines(cluster.view).__getitem__)
    assert why_no_leader(cluster.view) == Mentions(f"{voter}'s … timer")


def deadlines(view: ClusterView) -> dict[str, float]:
    return {name: server.timer_ms[1] for name, server in view.servers.items() if server.timer_ms}


def test_too_few_run() -> None:
    cluster = led_by_s1()
    cluster.crash("S1")
    cluster.crash("S3")
    cluster.pause("S4")
    assert why_no_leader(cluster.view) == Mentions(
        "S1 and S3 … crashed … S4 … paused … votes … 3 of 5 … §5.2"
    )


def test_in_a_joint_configuration_only_the_group_without_a_majority_is_named() -> None:
    cluster = led_by_s1(3)
    for _ in range(2):
        cluster.create_server()
    cluster.change_membership(["S3", "S4", "S5"])
    run_until_view(
        cluster,
        lambda view: all(view.servers[name].configuration.is_joint for name in ("S2", "S3")),
    )
    for name in ("S1", "S4", "S5"):
        cluster.crash(name)
    assert why_no_leader(cluster.view) == Mentions(
        "S4 and S5 … crashed … 2 of 3 old and 2 of 3 new voters … §5.2"
    )


def test_several_halted_servers_take_a_plural_verb() -> None:
    halted = [server(name, alive=False, halted="its log is torn") for name in ("S2", "S3")]
    assert why_no_leader(cluster_view(server("S1"), *halted)) == Mentions(
        "S2 and S3 … halted … disk … §5.2"
    )


def test_the_links_leave_no_majority() -> None:
    cluster = led_by_s1()
    cluster.partition(["S1", "S2"], ["S3", "S4"], ["S5"])
    cluster.run_for(700)
    assert why_no_leader(cluster.view) == Mentions(
        "(S1 S2), (S3 S4) and (S5) … cut … 3 of 5 … heal … §5.2"
    )
    cluster.crash("S4")
    assert "(S1 S2), (S3 S4) and (S5)" in why_no_leader(cluster.view)


def test_a_split_vote() -> None:
    cluster = Cluster(size=4, seed=1, config=Config(check_quorum=True, leader_guard=True))
    cluster.run_for(150)
    for name in ("S1", "S2"):
        cluster.time_out(name)
    cluster.set_link("S1", "S4", delay_ms=(30, 30))
    cluster.set_link("S2", "S3", delay_ms=(30, 30))
    run_until_view(
        cluster, lambda view: all(len(view.servers[name].votes) == 2 for name in ("S1", "S2"))
    )
    cluster.run_for(30)
    assert why_no_leader(cluster.view) == Mentions(
        "vote … term 1 … split … S1 … 2 votes … S2 … 2 votes … leader … 3 of 4"
    )


def test_each_candidate_votes_for_itself() -> None:
    cluster = Cluster(size=3, seed=1, config=Config(check_quorum=True, leader_guard=True))
    for name in ("S1", "S2", "S3"):
        cluster.time_out(name)
    assert why_no_leader(cluster.view) == Mentions(
        "vote … term 1 … split … S1 … 1 vote, S2 … 1 vote … S3 … 1 vote"
    )


def test_a_vote_is_not_split_while_a_candidate_can_still_win() -> None:
    cluster = Cluster(size=4, seed=1, config=Config(check_quorum=True, leader_guard=True))
    for name in ("S1", "S2"):
        cluster.time_out(name)
    assert why_no_leader(cluster.view) == Mentions(
        "S1 … term 1 … 1 vote … 3 of 4 … S3 and S4 … not answered … S2 … campaigning"
    )
    cluster.run_for(40)
    assert why_no_leader(cluster.view) == Mentions(
        "S1 … term 1 … 1 vote … 3 of 4 … S2, S3 and S4 refused … starting … thesis 4.2.3"
    )


def test_a_vote_in_flight_counts_as_given() -> None:
    voting = [
        server(name, role=Role.CANDIDATE, voted_for=name, votes=(name,), timer_ms=(0, 2_000))
        for name in ("S1", "S2")
    ]
    for_s1 = [server(name, voted_for="S1") for name in ("S3", "S4")]
    assert "is split" not in why_no_leader(cluster_view(*voting, *for_s1)), "S1 is about to win"
    one_each = [server("S3", voted_for="S1"), server("S4", voted_for="S2")]
    assert "is split" in why_no_leader(cluster_view(*voting, *one_each))


def test_a_candidate_whose_log_is_behind() -> None:
    cluster = led_by_s1(3, Config(client_sessions=False, check_quorum=True))
    cluster.isolate("S3")
    cluster.client("C1").set("x", 1)
    cluster.crash("S1")
    cluster.heal()
    cluster.set_link("S2", "S3", delay_ms=(100, 100))
    cluster.time_out("S3")
    cluster.run_for(30)
    assert why_no_leader(cluster.view) == Mentions("S3 … 2 of 3 … S2 has a more up-to-date log")
    run_until_view(cluster, lambda view: "S2" in view.servers["S3"].replies)
    assert why_no_leader(cluster.view) == Mentions(
        "S1 … crashed … S3 … term 2 … 1 vote … 2 of 3 … S2 refused … up-to-date … §5.4.1"
    )


def test_a_server_lacks_pre_votes() -> None:
    cluster = led_by_s1(3, replace(PLAIN, pre_vote=True))
    cluster.isolate("S3")
    cluster.client("C1").set("x", 1)
    cluster.crash("S1")
    cluster.heal()
    cluster.time_out("S3")
    cluster.run_for(5)
    assert why_no_leader(cluster.view) == Mentions(
        "S1 … crashed … S3 … pre-votes … term 2 … 1 … 2 of 3 … S2 … up-to-date … thesis 9.6"
    )


def test_a_new_leader_has_no_followers_yet() -> None:
    cluster = Cluster(size=3, seed=1)
    time_out_s1(cluster)
    run_until_view(cluster, lambda view: bool(view.leaders))
    assert why_no_leader(cluster.view) == Mentions(
        "S1 … won term 1 … 2 of 3 … S2 and S3 … not … §5.2"
    )


def test_a_removed_server_in_a_later_term_does_not_determine_the_configuration() -> None:
    cluster = led_by_s1(4, Config(client_sessions=False, check_quorum=True, leader_guard=True))
    cluster.isolate("S2")
    cluster.remove_server("S2")
    cluster.run_for(1_500)
    cluster.crash("S1")
    cluster.run_for(1)
    view = cluster.view
    assert view.servers["S2"].role is Role.CANDIDATE
    assert view.servers["S2"].current_term > view.servers["S3"].current_term
    assert view.configuration == view.servers["S3"].configuration
    first = min(("S2", "S3", "S4"), key=lambda name: view.servers[name].timer_ms or ())
    assert why_no_leader(view) == Mentions(f"campaigning … can't … majority … {first}'s … timer")
    cluster.run_until(lambda cluster: cluster.leader is not None)


def test_refusals_and_missing_answers_differ() -> None:
    refused = "S2 and S3 refused … leader or starting … 4.2.3"
    for config, asks, section in (
        (PRODUCTION, "S1 … pre-votes … term 1 … has 1 … 2 of 3", "Thesis 9.6"),
        (
            Config(check_quorum=True, leader_guard=True),
            "S1 … candidate … term 1 … 1 vote … 2 of 3",
            "§5.2",
        ),
    ):
        cluster = Cluster(size=3, seed=7, config=config)
        cluster.time_out("S1")
        assert why_no_leader(cluster.view) == Mentions(
            f"{asks} … S2 and S3 … not answered … {section}"
        )
        cluster.run_for(40)
        assert why_no_leader(cluster.view) == Mentions(f"{asks} … {refused}")


def test_a_server_that_has_just_heard_from_the_leader_refuses() -> None:
    cluster = led_by_s1(3, PRODUCTION)
    cluster.crash("S1")
    cluster.time_out("S2")
    cluster.run_for(60)
    assert why_no_leader(cluster.view) == Mentions(
        "S3 refused … hearing … leader … shortest … 4.2.3"
    )
    run_until_view(cluster, lambda view: view.servers["S3"].leader is None)
    cluster.time_out("S2")
    assert not cluster.view.servers["S2"].denied, "a new request clears the refusals"


def test_a_new_server_outside_the_configuration_does_not_count() -> None:
    cluster = led_by_s1(3)
    cluster.create_server("S4")
    for name in ("S1", "S2", "S3"):
        cluster.crash(name)
    assert why_no_leader(cluster.view) == Mentions(
        "S1, S2 and S3 … crashed … votes … 2 of 3 … §5.2"
    )


@pytest.mark.parametrize("pre_vote", [False, True])
def test_a_custom_rule_may_not_act_on_an_answer(pre_vote: bool) -> None:
    def ignore(me: object, reply: object) -> None:
        pass

    rule = "handle_pre_vote_reply" if pre_vote else "handle_request_vote_reply"
    cluster = Cluster(size=3, pre_vote=pre_vote, rules=Rules(**{rule: ignore}))
    cluster.run_until(lambda: cluster.totals.messages)
    cluster.run_for(60)  # the answers have arrived
    reason = why_no_leader(cluster.view)
    assert reason == Mentions("votes of a majority … but")
    assert "not answered" not in reason


@pytest.mark.parametrize("size", [3, 5])
def test_a_server_that_cannot_receive_is_named_when_it_has_deposed_the_leader(size: int) -> None:
    cluster = led_by_s1(size, Config())
    for sender in cluster.server_ids:
        if sender != "S2":
            cluster.set_link(sender, "S2", up=False)
    run_until_view(cluster, lambda view: not view.leaders)
    cluster.run_for(40)
    assert why_no_leader(cluster.view) == Mentions("S2 can't hear S1 … later term … step down")


@pytest.mark.slow
@pytest.mark.parametrize("count", [1, 30])
def test_an_answer_about_51_servers_names_only_a_few(count: int) -> None:
    cluster = Cluster(size=51, seed=1, checks=False)
    leader = cluster.run_until_converged()
    for name in [leader, *cluster.followers][:count]:
        cluster.crash(name)
    for _ in range(4):
        cluster.run_for(50)
        answer = why_no_leader(cluster.view)
        assert sum(name in answer.replace(",", "").split() for name in cluster.server_ids) <= 25
