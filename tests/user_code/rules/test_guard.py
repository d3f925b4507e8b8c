"""A custom rule that returns an invalid value is named in the error."""

from functools import partial

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster, Config, Rules
from raftcore.consensus.state import NodeState
from raftcore.errors import ConfigError, ControlError, RuleError
from raftcore.modelcheck import Bounds, explore
from raftcore.user_code.rulebook import RAFT
from raftcore.user_code.rules.guard import guarded
from raftcore.vocabulary.actions import TimeOut
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply
from raftcore.vocabulary.persistent_state import HardState

MISTAKES = {
    "a reply is forgotten": (
        Rules(answer_request_vote=lambda _me, _ask: None),
        (r"answer_request_vote \(<lambda>\) returned None;.* RequestVoteReply"),
    ),
    "a generator, whose code never runs": (
        Rules(advance_commit_index=lambda me: (yield me.log.last_index)),
        ("advance_commit_index .* returned .*generator.* yield"),
    ),
    "the fields of a reply in the wrong order": (
        Rules(answer_request_vote=lambda me, _ask: RequestVoteReply(me.id, me.current_term, True)),  # type: ignore[arg-type]
        (r"answer_request_vote .* returned RequestVoteReply\(term='S.', .*term is 'S.'.* int"),
    ),
    "a message with such fields": (
        Rules(
            start_election=lambda me: (
                me.become_candidate() or me.send("S2", RequestVote(me.id, me.current_term, 0, 0))
            )
        ),
        (r"start_election .* produced RequestVote\(term='S.', .*term is 'S.'.* int"),
    ),
    "the request in place of the candidate": (
        Rules(
            answer_request_vote=lambda me, request: (
                setattr(me, "voted_for", request) or RequestVoteReply(me.current_term, me.id, True)
            )
        ),
        (r"answer_request_vote .* wrote me.voted_for = RequestVote\(.* str or None"),
    ),
}


@pytest.mark.parametrize("name", MISTAKES)
def test_cluster_names_the_rule_that_returned_an_invalid_value(name: str) -> None:
    rules, sentence = MISTAKES[name]
    with pytest.raises(RuleError, match=sentence):
        Cluster(size=3, rules=rules).run_for(3_000)


@pytest.mark.parametrize("name", MISTAKES)
def test_model_checker_names_the_rule_that_returned_an_invalid_value(name: str) -> None:
    rules, sentence = MISTAKES[name]
    with pytest.raises(RuleError, match=sentence):
        explore(Bounds(rules=rules, terms=1))


def test_rules_with_optional_results_may_return_none() -> None:
    me = NodeState("S1", Configuration(("S1",)), Config(), lambda: 0.0, HardState())
    with pytest.raises(RuleError, match="must return a ClientReply or None"):
        guarded(Rules(answer_client_request=lambda _me, _ask: "ok")).answer_client_request(me, None)  # type: ignore[arg-type]


def test_default_rules_are_not_wrapped() -> None:
    assert guarded(RAFT) is RAFT
    half = guarded(Rules(answer_read=lambda _me, _ask: None))
    assert half.answer_request_vote is RAFT.answer_request_vote
    assert half.answer_read is not RAFT.answer_read


def test_rule_must_be_callable() -> None:
    with pytest.raises(
        ConfigError,
        match=(r"answer_request_vote=42.*Rules\(answer_request_vote=mine\)"),
    ):
        Rules(answer_request_vote=42)  # type: ignore[arg-type]


@pytest.mark.parametrize(
    "name, rule, sentence",
    [
        (
            "answer_request_vote",
            lambda me: me,
            (r"answer_request_vote .*\(NodeState, RequestVote\).*<lambda>\(me\)"),
        ),
        (
            "hears_leader",
            lambda me: me,
            (r"hears_leader .*\(NodeState, a message\).*<lambda>\(me\)"),
        ),
        (
            "start_election",
            lambda me, term: (me, term),
            r"\(NodeState\).*<lambda>\(me, term\)",
        ),
        (
            "start_election",
            partial(hash, 1),
            r"functools.partial\(<built-in function hash>, 1\)\(\)",
        ),
    ],
)
def test_rule_must_accept_its_arguments(name: str, rule: object, sentence: str) -> None:
    with pytest.raises(ConfigError, match=sentence):
        Rules(**{name: rule})  # type: ignore[arg-type]


def test_exception_names_the_rule() -> None:
    def divide(_me: object, _ask: object) -> float:
        return 1 / 0

    with pytest.raises(RuleError) as caught:
        Cluster(size=3, rules=Rules(answer_request_vote=divide)).run_for(3_000)  # type: ignore[arg-type]
    assert str(caught.value) == Mentions(
        "answer_request_vote (divide) … ZeroDivisionError: division by zero … line"
    )


def test_invalid_write_names_the_rule() -> None:
    def count_grants(me: NodeState) -> None:
        me.become_candidate()
        me.votes = 1  # type: ignore[assignment]

    with pytest.raises(RuleError) as caught:
        Cluster(size=3, rules=Rules(start_election=count_grants)).run_for(3_000)
    assert str(caught.value) == Mentions(
        "start_election (count_grants) … me.votes = 1 … set of str"
    )


def test_control_error_from_a_rule_is_a_rule_error() -> None:
    """Otherwise the action that had already changed a server would be missing from the scenario."""

    def refuse(me: NodeState) -> None:
        me.become_candidate()
        raise ControlError("not today")

    cluster = Cluster(
        3, rules=Rules(start_election=refuse), config=Config(check_quorum=True, leader_guard=True)
    )
    with pytest.raises(
        RuleError, match=r"the rule start_election \(.*refuse\) raised ControlError: not today"
    ):
        cluster.time_out("S1")
    assert [type(action) for action in cluster.scenario.actions] == [TimeOut]
