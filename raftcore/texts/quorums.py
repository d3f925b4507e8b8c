"""Counts of voters in words, such as "3 of 5 support S1: a majority".

A configuration has one group of voters, or two if it is joint (§6). Each needs its own majority.
"""

from collections.abc import Iterable

from msgspec import Struct

from raftcore.facts.logs import has_same_entry
from raftcore.facts.reach import (
    eventual_followers,
    is_running,
    may_commit_late,
    reachable_voters,
    true_followers,
)
from raftcore.facts.tallies import Quorum, Tally, seeks_pre_votes, tally, votes, wins_as_raft
from raftcore.trace.view import ClusterView, ServerView, confirmed_indexes
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.wording import counted


class QuorumCaption(Struct, frozen=True):
    """A group of voters, with a clause on how many of them count, and a longer one."""

    group: Quorum
    short_text: str
    text: str


def tally_text(groups: Iterable[Quorum]) -> str:
    """The number of counted voters in each group: "3 of 5", or "2 of 3 and 1 of 3"."""
    return " and ".join(f"{len(group.counted_voters)} of {len(group.voters)}" for group in groups)


def voters_text(count: Tally) -> str:
    """A count for a sentence: "3 of 5", or "2 of 3 old and 1 of 3 new voters" (§6)."""
    if len(count.groups) < 2:
        return tally_text(count.groups)
    old, new = count.groups
    return f"{tally_text([old])} old and {tally_text([new])} new voters"


def needs_wordings(needs: list[int]) -> list[str]:
    """How many confirmations each group of voters lacks. A joint configuration has two (§6).

    >>> needs_wordings([1])[0], needs_wordings([0, 2])[0]
    ('needs 1 more confirmation', 'needs 2 more of the new voters to confirm it')
    """
    if not any(needs):
        return ["confirmed, not yet committed", "pending", "…"]
    if len(needs) == 1:
        (count,) = needs
        noun = "confirmation" if count == 1 else "confirmations"
        return [f"needs {count} more {noun}", f"needs {count} more", f"{count} more"]
    lacking = [(count, age) for count, age in zip(needs, ("old", "new"), strict=True) if count]
    sentence = " and ".join(f"{count} more of the {age}" for count, age in lacking)
    brief = ", ".join(f"{count} {age}" for count, age in lacking)
    counts = "+".join(str(count) for count, _ in lacking)
    # The ring counts the leader's supporters in the same two groups, so say what is counted here.
    confirm = [f"{brief} must confirm", f"{counts} to confirm", f"{counts} more"]
    return [f"needs {sentence} voters to confirm it", *confirm]


def shown_configuration(view: ClusterView) -> Configuration:
    """The configuration by which all views label a server as a voter, a learner or not a member.

    Servers can disagree about it. The latest leader decides, since the views show its quorums and
    its followers' progress.
    """
    leader = view.latest_leader
    return leader.configuration if leader else view.configuration


def current_quorums(view: ClusterView) -> list[QuorumCaption]:
    """The groups of voters that matter now.

    Each group counts the supporters of the latest leader. Without a leader, it counts the votes
    that have reached the candidate with the highest term and the most votes. Without a candidate,
    it counts the running servers.
    """
    if leader := view.latest_leader:
        return [_caption(group, f"support {leader.id}") for group in _support(view, leader).groups]
    # A candidate with an outdated configuration counts other voters than the cluster does.
    voter_groups = view.configuration.voter_groups
    candidates = [
        server
        for server in view.servers.values()
        if server.role is Role.CANDIDATE and server.configuration.voter_groups == voter_groups
    ]
    if candidates:
        candidate = max(candidates, key=_rank)
        return [_votes_caption(view, group, candidate) for group in votes(candidate).arrived.groups]
    running_names = {server.id for server in view.servers.values() if is_running(server)}
    return [_caption(group, "run") for group in tally(view.configuration, running_names).groups]


def committed_joint_quorums(view: ClusterView) -> list[QuorumCaption]:
    """Who has confirmed a joint configuration, while only the leader has the one after it.

    A leader leaves the joint configuration at the moment when two majorities have confirmed it, so
    `current_quorums` never has that moment.
    """
    leader = view.latest_leader
    if leader is None or leader.configuration_index <= leader.commit_index:
        return []
    others = [server for server in view.servers.values() if server is not leader]
    follower = max(others, key=lambda server: server.configuration_index, default=leader)
    index = follower.configuration_index
    is_committed = index <= leader.commit_index and has_same_entry(follower.log, leader.log, index)
    if not follower.configuration.is_joint or not is_committed:
        return []
    names = {name for name, last in confirmed_indexes(leader).items() if last >= index}
    confirmed = tally(follower.configuration, names)
    if not confirmed.is_met:  # a wrong rule has committed it
        return []
    captions = []
    for group in confirmed.groups:
        text = f"{tally_text([group])} confirmed entry {index}"
        captions.append(QuorumCaption(group, text, text))
    return captions


def _rank(candidate: ServerView) -> tuple[int, int]:
    return candidate.current_term, len(votes(candidate).arrived.counted_voters)


def _support(view: ClusterView, leader: ServerView) -> Tally:
    """The leader's followers and, until they are a quorum, reachable servers that voted for it."""
    supporters = true_followers(view, leader)
    if may_commit_late(view, leader):
        supporters |= view.followers_of(leader).intersection(eventual_followers(view, leader))
    if not tally(leader.configuration, supporters).is_met:
        for name in reachable_voters(view, leader, leader.configuration):
            voter = view.servers[name]
            if voter.current_term == leader.current_term and voter.voted_for == leader.id:
                supporters.add(name)
    return tally(leader.configuration, supporters)


def _caption(group: Quorum, predicate: str) -> QuorumCaption:
    """Say how many voters do what `predicate` says, and whether they are enough.

    >>> _caption(Quorum(("S1", "S2", "S3"), ("S1", "S2", "S3")), "support S1").text
    'all 3 servers support S1'
    >>> _caption(Quorum(("S1", "S2", "S3"), ("S1",)), "run").text
    '1 of 3 runs: a majority is 2'
    """
    verb, space, rest = predicate.partition(" ")
    ending = "s" if len(group.counted_voters) == 1 else ""
    count = f"{tally_text([group])} {verb}{ending}{space}{rest}"
    if len(group.counted_voters) == len(group.voters) > 1:
        return QuorumCaption(group, count, f"all {len(group.voters)} servers {predicate}")
    verdict = "a majority" if group.is_met else f"a majority is {group.majority}"
    return QuorumCaption(group, count, f"{count}: {verdict}")


def _votes_caption(view: ClusterView, group: Quorum, candidate: ServerView) -> QuorumCaption:
    noun = "pre-vote" if seeks_pre_votes(candidate) else "vote"
    if not wins_as_raft(view, candidate):
        text = f"{candidate.id} got {counted(len(group.counted_voters), noun)}"
    elif group.is_met:
        text = f"{candidate.id} has enough {noun}s"
    else:
        text = f"{candidate.id} needs {counted(group.missing_count, f'more {noun}')}"
    if candidate.configuration.is_joint:  # the still ring has no room for more
        return QuorumCaption(group, text, text)
    return QuorumCaption(group, text, f"{text} (majority: {group.majority} of {len(group.voters)})")
