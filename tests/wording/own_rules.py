"""Rules as students and lecturers write them: wrong ones, and correct ones of one's own."""

from helpers.broken_rules import deny_every_vote, read_at_once, vote_twice
from helpers.rule_changes import CHANGES, commit_if_own_term, copies, vote_if

from raftcore import AppendEntriesReply, RequestVoteReply, Rules
from raftcore.vocabulary.messages import Entry

RAFT = Rules()


def votes_for_any_log(me, request):
    return vote_if(me, request, log_is_good=True)


def grants_without_voting(me, request):
    return RequestVoteReply(me.current_term, me.id, request.term == me.current_term)


def counts_refusals(me, reply):
    RAFT.handle_request_vote_reply(me, reply.replace(vote_granted=True))


def counts_no_votes(me, reply):
    RAFT.handle_request_vote_reply(me, reply.replace(vote_granted=False))


def counts_old_votes(me, reply):
    RAFT.handle_request_vote_reply(me, reply.replace(term=me.current_term))


def counts_refused_pre_votes(me, reply):
    RAFT.handle_pre_vote_reply(me, reply.replace(vote_granted=True))


def half_is_enough(configuration, servers):
    groups = configuration.voter_groups
    return all(len(set(servers) & set(group)) >= max(1, len(group) // 2) for group in groups)


def accepts_old_terms(me, request):
    return RAFT.answer_append_entries(me, request.replace(term=me.current_term))


def never_learns_commits(me, request):
    return RAFT.answer_append_entries(me, request.replace(leader_commit=0))


def commits_before_checking(me, request):
    me.commit_to(min(request.leader_commit, me.log.last_index))
    return RAFT.answer_append_entries(me, request)


def commits_although_it_refuses(me, request):
    reply = RAFT.answer_append_entries(me, request)
    if not reply.success and request.term == me.current_term:
        me.commit_to(min(request.leader_commit, me.log.last_index))
    return reply


def confirms_its_whole_log(me, request):
    reply = RAFT.answer_append_entries(me, request)
    return reply.replace(match_index=me.log.last_index) if reply.success else reply


def deletes_what_follows(me, request):
    reply = RAFT.answer_append_entries(me, request)
    if reply.success and me.commit_index <= reply.match_index < me.log.last_index:
        me.log.replace_from(reply.match_index + 1, ())
    return reply


def matches_own_log(me, reply):
    RAFT.handle_append_entries_reply(me, reply.replace(match_index=me.log.last_index))


def takes_refusals_for_success(me, reply):
    if not reply.success:
        reply = reply.replace(success=True, match_index=reply.prev_log_index, reason=None)
    RAFT.handle_append_entries_reply(me, reply)


def commits_at_once(me):
    if me.synced_index > me.commit_index:
        me.commit_to(me.synced_index)


def commits_at_next_index(me):
    ends = sorted([me.log.last_index + 1, *(peer.next_index for peer in me.progress.values())])
    commit_if_own_term(me, min(ends[(len(ends) - 1) // 2], me.log.last_index))


def anyone_appends(me, request):
    sender = request.client_id, request.sequence_num, request.session_id
    me.log.append(Entry(me.current_term, request.command, *sender, me.now_ms))


def votes_without_reasons(me, request):
    is_behind = me.log.is_ahead_of(request.last_log_index, request.last_log_term)
    return vote_if(me, request, log_is_good=not is_behind)


def refuses_without_hints(me, request):
    reply = RAFT.answer_append_entries(me, request)
    return reply if reply.success else AppendEntriesReply(me.current_term, me.id, False)


def commits_at_the_median(me):
    if me.configuration.is_joint or set(me.configuration.voters) != {me.id, *me.progress}:
        RAFT.advance_commit_index(me)
    else:
        commit_if_own_term(me, copies(me)[len(me.configuration.voters) // 2])


def _by_name(functions_by_rule):
    return {
        function.__name__: Rules(**{rule: function})
        for rule, functions in functions_by_rule.items()
        for function in functions
    }


def _rewritten(rule):
    """Rules that do just what Raft's do, although the lab can't know that."""

    def mine(me, message):
        return getattr(RAFT, rule)(me, message)

    return Rules(**{rule: mine})


# Those that have misled the lab most come first, so that the quick test has them.
WRONG_RULES = _by_name(
    {
        "handle_append_entries_reply": (matches_own_log, takes_refusals_for_success),
        "answer_client_request": (anyone_appends,),
        "handle_request_vote_reply": (counts_refusals, counts_old_votes, counts_no_votes),
        "answer_append_entries": (
            commits_although_it_refuses,
            commits_before_checking,
            accepts_old_terms,
            never_learns_commits,
            confirms_its_whole_log,
            deletes_what_follows,
        ),
        "answer_request_vote": (
            vote_twice,
            deny_every_vote,
            votes_for_any_log,
            grants_without_voting,
        ),
        "handle_pre_vote_reply": (counts_refused_pre_votes,),
        "is_quorum": (half_is_enough,),
        "advance_commit_index": (commits_at_once, commits_at_next_index),
        "answer_read": (read_at_once,),
    }
)

EXAM_RULES = {name: change.rules for name, change in CHANGES.items()}

CORRECT_RULES = _by_name(
    {
        "answer_request_vote": (votes_without_reasons,),
        "answer_append_entries": (refuses_without_hints,),
        "advance_commit_index": (commits_at_the_median,),
    }
) | {
    f"own {rule}": _rewritten(rule)
    for rule in (
        "answer_request_vote",
        "answer_pre_vote",
        "handle_request_vote_reply",
        "answer_append_entries",
        "handle_append_entries_reply",
    )
}
