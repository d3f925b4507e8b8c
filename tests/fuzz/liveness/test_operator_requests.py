"""After a heal, a cluster with custom rules must still take snapshots, change its membership and
transfer leadership.
"""

import re
from functools import partial
from typing import Any

import pytest
from msgspec.structs import replace

from raftcore import Cluster, Config, Rules
from raftcore.consensus import replication
from raftcore.consensus.extensions import membership, snapshots, transfer
from raftcore.consensus.state import NodeState
from raftcore.fuzz.hunt import hunt
from raftcore.fuzz.liveness.liveness_after_heal import why_not_live_after_heal
from raftcore.vocabulary.actions import ChangeMembership, TakeSnapshot, TransferLeadership
from raftcore.vocabulary.config import FIGURE_2, PRODUCTION
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientReply, ClientRequest
from raftcore.vocabulary.reasons import Reason
from tests.helpers.led_clusters import led

CORRECT = Rules(
    why_no_change=partial(membership.why_no_change),
    answer_timeout_now=partial(transfer.answer_timeout_now),
    take_snapshot=partial(snapshots.take_snapshot),
)


def refuse_joint_changes(me: NodeState, wanted: Configuration) -> str:
    return (
        "too many"
        if len(set(wanted.voters) ^ set(me.configuration.voters)) > 1
        else membership.why_no_change(me, wanted)
    )


def never_promote(me: NodeState) -> None:
    change = me.leader_state.change if me.leader_state else None
    if change and set(change.wanted.voters) - set(me.configuration.all_voters):
        membership.end_change(me, "too slow")
    else:
        membership.advance_change(me)


def ignore_timeout_now(me: NodeState, request: TimeoutNow) -> bool:
    return False


def refuse_after_timeout_now(me: NodeState, request: ClientRequest) -> ClientReply | None:
    if me.leader_state and me.leader_state.transferred:
        return ClientReply(
            request.client_id, request.sequence_num, me.id, ok=False, reason=Reason.TRANSFERRING
        )
    return replication.answer_client_request(me, request)


def wait_for_the_target(me: NodeState) -> None:
    current = me.leader_state.transfer if me.leader_state else None
    if current and me.progress[current.target].match_index == me.log.last_index:
        transfer.advance_transfer(me)


def requests_in(cluster: Cluster) -> list[type]:
    return [
        type(action)
        for action in cluster.scenario.actions
        if isinstance(action, TakeSnapshot | ChangeMembership | TransferLeadership)
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    "rules, expected",
    [
        (Rules(take_snapshot=lambda *_: None), r"take a snapshot on S\d .*no effect"),
        (
            Rules(why_no_change=lambda *_: "never"),
            r".*voters to S\d, S\d .*refused: never",
        ),
        (
            Rules(why_no_change=refuse_joint_changes),
            r".*voters to S\d .*refused: too many",
        ),
        (Rules(advance_change=never_promote), ".*voters to S1, S2, S3 .*no effect"),
        (Rules(answer_timeout_now=ignore_timeout_now), r"transfer .*S\d .*no effect"),
        (
            Rules(advance_transfer=lambda _: None),
            r"transfer .*S\d .*refused: .*already transferring.*",
        ),
    ],
)
def test_a_request_that_is_never_carried_out_is_reported(rules: Rules, expected: str) -> None:
    not_live = why_not_live_after_heal(led(3, rules=rules))
    assert not_live is not None
    assert re.fullmatch(f".*healed.* 3 requests to {expected}", not_live.sentence)


@pytest.mark.parametrize("config", [PRODUCTION, FIGURE_2, replace(FIGURE_2, delay_ms=(20.0, 30.0))])
@pytest.mark.parametrize("size, changes, transfers", [(1, 0, 0), (2, 2, 1), (5, 4, 1)])
def test_correct_rules_carry_out_each_request_at_once(
    config: Config, size: int, changes: int, transfers: int
) -> None:
    cluster = led(size, config=config, rules=CORRECT)
    assert why_not_live_after_heal(cluster) is None
    assert (
        requests_in(cluster)
        == [TakeSnapshot] + [ChangeMembership] * changes + [TransferLeadership] * transfers
    )
    assert len(cluster.view.configuration.voters) == size


@pytest.mark.parametrize(
    "rules",
    [
        Rules(answer_client_request=refuse_after_timeout_now),
        Rules(advance_transfer=wait_for_the_target),
    ],
)
def test_a_leader_that_refuses_commands_after_a_failed_transfer_is_reported(rules: Rules) -> None:
    not_live = why_not_live_after_heal(led(3, rules=rules))
    assert not_live is not None
    assert re.search(
        r"no answer to SET .*transfer to S\d.*down",
        not_live.sentence,
    )


@pytest.mark.parametrize("config", [PRODUCTION, FIGURE_2])
@pytest.mark.parametrize("size, transfers", [(1, 0), (2, 0), (3, 2)])
def test_correct_rules_answer_after_a_failed_transfer(
    config: Config, size: int, transfers: int
) -> None:
    cluster = led(
        size,
        config=config,
        rules=Rules(answer_client_request=partial(replication.answer_client_request)),
    )
    assert why_not_live_after_heal(cluster) is None
    assert requests_in(cluster) == [TransferLeadership] * transfers


def test_only_requests_with_a_custom_rule_are_made() -> None:
    cluster = led(3, rules=Rules(take_snapshot=CORRECT.take_snapshot))
    assert why_not_live_after_heal(cluster) is None
    assert requests_in(cluster) == [TakeSnapshot]


@pytest.mark.slow
def test_counterexample_of_an_ignored_timeout_now_fails_until_the_rule_is_corrected() -> None:
    found = hunt(
        Rules(answer_timeout_now=ignore_timeout_now), faults="commands", seeds=1, cores=1, size=3
    )
    assert found is not None
    assert found.violation.property == "Answered"
    assert "transfer leadership" in found.violation.sentence
    names: dict[str, Any] = {}
    exec(found.as_test(), names)
    with pytest.raises(AssertionError):
        names["test_the_run_with_seed_0"]()
    names["ignore_timeout_now"] = CORRECT.answer_timeout_now
    names["test_the_run_with_seed_0"]()
