"""A rule may put any reason and any index into its reply. The lab must not repeat them as facts."""

from collections.abc import Iterator

import pytest
from msgspec.structs import replace
from wording.said import about_moments, moment_ends

from raftcore import FIGURE_2, AppendEntriesReply, Cluster, RequestVoteReply, Rules
from raftcore.checks import why_no_leader
from raftcore.errors import RuleError
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.reasons import Reason

REASONS = (
    Reason.STALE_TERM,
    Reason.ALREADY_VOTED,
    Reason.LOG_BEHIND,
    Reason.LEADER_HEARD,
    Reason.LOG_GAP,
    Reason.LOG_CONFLICT,
)


def texts(cluster: Cluster) -> Iterator[str]:
    return (said.text for said in about_moments(cluster.trace, moment_ends(cluster.trace)))


@pytest.mark.parametrize("reason", REASONS)
def test_a_needless_refusal_of_entries_is_not_justified_by_its_reason(reason: Reason):
    def refuse(me, request):
        return AppendEntriesReply(me.current_term, me.id, False, reason=reason)

    cluster = Cluster(3, 1, FIGURE_2, Rules(answer_append_entries=refuse), checks=False)
    cluster.time_out("S1")
    cluster.run_for(60)
    refusals = [text for text in texts(cluster) if " refuses " in text or " refused," in text]
    assert refusals
    assert all("although" in text for text in refusals), refusals


@pytest.mark.parametrize("reason", REASONS)
def test_a_needless_refusal_of_a_vote_is_not_justified_by_its_reason(reason: Reason):
    def refuse(me, request):
        return RequestVoteReply(me.current_term, me.id, False, reason)

    cluster = Cluster(3, 1, FIGURE_2, Rules(answer_request_vote=refuse), checks=False)
    cluster.time_out("S1")
    cluster.run_for(60)
    refusals = [text for text in texts(cluster) if " refuses " in text or " refused," in text]
    assert refusals
    assert all("although" in text for text in refusals), refusals
    answer = why_no_leader(cluster.view)
    assert "S2 and S3 refused" in answer
    assert not any(claim in answer for claim in ("because", "after leading", "without reporting"))


def test_logs_do_not_differ_at_an_entry_that_neither_has():
    def confirm_one_more(me, request):
        reply = Rules().answer_append_entries(me, request)
        return reply.replace(match_index=reply.match_index + 1)

    cluster = Cluster(3, 1, FIGURE_2, Rules(answer_append_entries=confirm_one_more), checks=False)
    cluster.time_out("S1")
    with pytest.raises(RuleError):
        cluster.run_for(200)
    end = cluster.view.servers["S1"].log.last_index
    confirmation = next(text for text in texts(cluster) if " confirms " in text)
    assert f"confirms entry {end + 1} to S1, whose log ends before it" in confirmation


@pytest.mark.parametrize("reason", REASONS)
@pytest.mark.parametrize("pre_vote", [False, True])
def test_a_yes_that_keeps_the_reason_of_a_no_is_not_told_as_a_refusal(reason: Reason, pre_vote):
    def with_reason(rule):
        def answer(me, request):
            return replace(rule(me, request), reason=reason)

        return answer

    names = "answer_request_vote", "answer_pre_vote", "answer_append_entries"
    rules = Rules(**{name: with_reason(getattr(Rules(), name)) for name in names})
    cluster = Cluster(3, 1, replace(FIGURE_2, pre_vote=pre_vote), rules, checks=False)
    cluster.time_out("S1")
    cluster.run_for(120)
    answers = {
        getattr(event.message, "vote_granted", getattr(event.message, "success", None))
        for event in cluster.trace
        if isinstance(event, MessageSent)
    }
    assert answers == {True, None}
    assert [text for text in texts(cluster) if "refus" in text] == []
