"""A custom rule that does not answer the same twice is reported: a run with it can't
be repeated.
"""

import re
from itertools import count

import pytest
from helpers.mentions import Mentions

from raftcore import FIGURE_2, Cluster, Rules
from raftcore.consensus import Reason
from raftcore.consensus.election import answer_request_vote, refuse_vote, start_election
from raftcore.errors import RuleError
from raftcore.fuzz import hunt, silent
from raftcore.modelcheck import Bounds, explore

PLACE = r"\(defined in line \d+ of .*test_determinism.py\)"


def moody():
    turn = count()

    def moody(me, request):
        return (
            refuse_vote(me, Reason.LOG_BEHIND)
            if next(turn) % 5 == 0
            else answer_request_vote(me, request)
        )

    return moody


def test_the_model_checker_reports_a_nondeterministic_rule() -> None:
    told = str(
        explore(Bounds(size=3, terms=1, commands=0, rules=Rules(answer_request_vote=moody())))
    )
    assert told == Mentions("aborted … answer_request_vote (moody) … not deterministic")
    assert re.search(PLACE, told)


def test_a_hunt_reports_a_nondeterministic_rule() -> None:
    turn = count()

    def fickle(me, request):
        if next(turn) % 17 == 16:
            raise ValueError("one of many")
        return answer_request_vote(me, request)

    found = hunt(Rules(answer_request_vote=fickle), seeds=100, cores=1, on_progress=silent)
    assert found is not None
    assert str(found) == Mentions("answer_request_vote (fickle) … not deterministic")
    assert len(found.scenario.actions) <= found.actions, "more actions are left than there were"


def test_a_hunt_names_the_rule_with_a_random_timer_although_each_replay_fails() -> None:
    draws = count()

    def start(me):
        start_election(me)
        me.deadline_ms -= next(draws) * 1e-9

    def vote(me, request):
        raise ValueError("in each replay")

    found = hunt(
        Rules(start_election=start, answer_request_vote=vote),
        seeds=1,
        cores=1,
        on_progress=silent,
        config=FIGURE_2,
    )
    assert re.match(rf"seed 0: .*start_election \(start\).*not deterministic.* {PLACE}", str(found))


def test_a_fork_reports_a_nondeterministic_rule() -> None:
    deadlines = count(200)

    def start(me):
        start_election(me)
        # as a student draws one with the module random
        me.deadline_ms = me.now_ms + next(deadlines)

    cluster = Cluster(size=3, rules=Rules(start_election=start))
    cluster.run_for(1_000)
    assert cluster.fork(at_ms=100).now_ms == 100  # nobody has called the rule by then
    with pytest.raises(RuleError, match=rf"start_election \(start\).*not deterministic.* {PLACE}$"):
        cluster.fork()


def test_a_fork_says_that_a_rule_may_have_been_reloaded() -> None:
    def mine(me, request):
        me.voted_for = None
        return Rules().answer_request_vote(me, request)

    def corrected(me, request):
        return Rules().answer_request_vote(me, request)

    cluster = Cluster(size=3, seed=7, config=FIGURE_2, rules=Rules(answer_request_vote=mine))
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(300)
    mine.__code__ = corrected.__code__  # as %autoreload does
    with pytest.raises(RuleError, match=r"\(mine\).*changed.*autoreload.*new cluster"):
        cluster.fork(at_ms=200)


@pytest.mark.parametrize("server", ["S1", "S2", "S3"])
def test_a_hunt_names_the_nondeterministic_rule_of_one_server(server: str) -> None:
    draws = count()

    def start(me):
        start_election(me)
        me.deadline_ms -= next(draws) * 1e-9

    def vote(me, request):
        if request.candidate_id == server:
            raise ValueError("in each replay")
        return refuse_vote(me, Reason.LOG_BEHIND)

    rules = dict.fromkeys(["S1", "S2", "S3"], Rules(answer_request_vote=vote))
    rules[server] = Rules(start_election=start, answer_request_vote=vote)
    found = hunt(rules, seeds=1, size=3, cores=1, on_progress=silent, config=FIGURE_2)
    assert re.match(rf"seed 0: .*start_election \(start\).*not deterministic.* {PLACE}", str(found))
