"""Challenges about safety (§5.4): Figures 7 and 8, and wrong rules that lose data.

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached. The `solve_` functions are the
model solutions, and `par` is the number of actions that they need.
"""

from msgspec.structs import replace

from raftcore.bugs.replication import count_any_term
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock, run_until_view
from raftcore.consensus.rule_table import Rules
from raftcore.course.challenges.challenge import ChallengeSpec, GoalMissed, Judge, in_ring_order
from raftcore.course.challenges.judges import StepViews, judge_lost_write, removed_entries
from raftcore.course.challenges.wrong_rules import vote_for_all, vote_for_any_log
from raftcore.facts.logs import has_entry
from raftcore.staging import NO_TIMEOUTS, cluster_with_leader, with_logs
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    Crash,
    Heal,
    Isolate,
    Partition,
    Restart,
    SetLink,
    Submit,
    TimeOut,
)
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.events import Committed, EntriesAppended, LogTruncated, RoleChanged
from raftcore.vocabulary.initial_logs import FIGURE_7, FIGURE_8_A, FIGURE_8_B, FIGURE_8_C
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.wording import counted

ONE_BY_ONE = replace(NO_TIMEOUTS, max_entries_per_message=1, delay_ms=(10.0, 10.0))
"""Each message has one entry, so that a student has time to act between two entries."""


# ---- Figure 7


def judge_figure_7(start: ClusterView) -> Judge:
    while True:
        event, _ = yield "No leader with fewer than ten entries yet"
        if (
            isinstance(event, RoleChanged)
            and event.role is LEADER
            and start.servers[event.server].log.last_index < 10
        ):
            entries = counted(start.servers[event.server].log.last_index, "entry", "entries")
            return f"{event.server}, which began with {entries}, has won term {event.term}"


@owns_clock
def solve_figure_7(cluster: Cluster) -> None:
    cluster.time_out("S2")
    cluster.run_for(100)


# ---- Figure 8


def judge_figure_8(start: ClusterView) -> Judge:
    """Solved when a server removes an entry that was once on a majority of the servers."""
    views = StepViews(start)
    entries_on_majority = set[tuple[Index, Term]]()
    status = "No entry has been copied to a majority yet"
    while True:
        event, view = yield status
        views.absorb(view)
        if isinstance(event, EntriesAppended):
            for index, entry in enumerate(event.entries, event.first_index):
                holders = {
                    server.id
                    for server in view.servers.values()
                    if has_entry(server.log, index, entry.term)
                }
                if is_quorum(view.configuration, holders):
                    entries_on_majority.add((index, entry.term))
                    status = f"Entry {index} of term {entry.term} has reached a majority"
        if isinstance(event, LogTruncated):
            for index, entry in removed_entries(views.before, event):
                if (index, entry.term) in entries_on_majority:
                    return (
                        f"{event.server} has replaced entry {index} of term {entry.term}, which "
                        "was on a majority of servers but not committed"
                    )


@owns_clock
def solve_figure_8(cluster: Cluster) -> None:
    cluster.time_out("S5")
    run_until_view(cluster, lambda view: view.servers["S5"].role is LEADER)
    cluster.isolate("S5")
    cluster.run_for(20)
    cluster.time_out("S1")
    run_until_view(cluster, lambda view: view.servers["S3"].log.last_index == 2)
    cluster.crash("S1")
    cluster.heal()
    cluster.run_for(100)  # S5 learns that its term is over
    cluster.time_out("S5")
    cluster.run_for(100)


# ---- Figure 8 (e)


def judge_figure_8_e(start: ClusterView) -> Judge:
    """Solved when index 2 is committed with its entry from term 2, rather than S5's entry."""
    while True:
        event, view = yield "Entry 2 of term 2 is not committed"
        if isinstance(event, Committed) and event.index > 1:
            if view.servers[event.server].log.term_at(2) != 2:
                raise GoalMissed("Another entry is committed at index 2, so this one is lost.")
            return f"Entry 2 is committed, since entry {event.index} of a new term follows it"


@owns_clock
def solve_figure_8_e(cluster: Cluster) -> None:
    cluster.time_out("S1")
    cluster.run_for(200)


# ---- wrong rules


def judge_two_commits(start: ClusterView) -> Judge:
    """Solved when two servers commit entries of different terms at the same index."""
    # For each index, the term of the entry that was committed there first, and by which server.
    first_commits: dict[Index, tuple[Term, ServerId]] = {}
    views = StepViews(start)
    while True:
        entries = counted(len(first_commits), "entry", "entries")
        event, view = yield f"{entries} committed, without a conflict"
        views.absorb(view)
        if isinstance(event, Committed):
            server = view.servers[event.server]
            for index in range(views.before.servers[server.id].commit_index + 1, event.index + 1):
                term, first_id = first_commits.setdefault(
                    index, (server.log.term_at(index), server.id)
                )
                if term != server.log.term_at(index):
                    return (
                        f"{first_id} and {server.id} have committed different entries at index "
                        f"{index}"
                    )


@owns_clock
def solve_two_commits(cluster: Cluster) -> None:
    cluster.time_out("S1")
    cluster.run_until(lambda cluster: cluster.leader == "S1")
    cluster.set_link("S1", "S5", up=False)
    run_until_view(cluster, lambda view: view.servers["S1"].commit_index == 2)
    cluster.isolate("S1")
    cluster.time_out("S5")
    cluster.run_for(300)


@owns_clock
def solve_vote_for_any_log(cluster: Cluster) -> None:
    leader, other, *_ = in_ring_order(cluster.view)
    cluster.set_link(leader, other, up=False)
    cluster.submit("SET x 1")
    cluster.run_for(100)
    cluster.time_out(other)
    cluster.run_for(100)


def judge_vote_for_all(start: ClusterView) -> Judge:
    """Solved when two servers are elected in the same term."""
    leader_by_term: dict[Term, ServerId] = {}
    while True:
        event, _ = yield "No term has two leaders"
        if isinstance(event, RoleChanged) and event.role is LEADER:
            first_leader = leader_by_term.setdefault(event.term, event.server)
            if first_leader != event.server:
                return f"{first_leader} and {event.server} were both elected in term {event.term}"


@owns_clock
def solve_vote_for_all(cluster: Cluster) -> None:
    _, first_follower, second_follower, *_ = in_ring_order(cluster.view)
    cluster.time_out(first_follower)
    cluster.time_out(second_follower)
    cluster.run_for(100)


SAFETY = (
    ChallengeSpec(
        name="Figure 7",
        goal="These are the logs of Figure 7. Elect a leader whose log has fewer than ten entries.",
        start=lambda seed: with_logs(seed, FIGURE_7, NO_TIMEOUTS),
        allowed=(TimeOut,),
        budget=2,
        par=1,
        judge=judge_figure_7,
        hints=(
            "A server votes only for a candidate whose log is at least as up-to-date as its own.",
            (
                "The last term decides; the length counts only if the terms are equal. A "
                "candidate needs four of seven votes."
            ),
            (
                "S2 has nine entries, and the last one is of term 6. Click S2, then Time out: "
                "S3, S6 and S7 vote for it."
            ),
        ),
        solution=solve_figure_7,
        section="§5.4.1",
        teaches=(
            "Up-to-date does not mean longest: an entry of a later term counts for more than "
            "many old ones."
        ),
    ),
    ChallengeSpec(
        name="Figure 8",
        goal=(
            "S1 and S2 have an entry of term 2. Copy it to a third server, and then get it "
            "replaced, as in Figure 8."
        ),
        start=lambda seed: with_logs(seed, FIGURE_8_A, ONE_BY_ONE),
        allowed=(TimeOut, Crash, Restart, Isolate, Partition, SetLink, Heal),
        budget=14,
        par=6,
        judge=judge_figure_8,
        hints=(
            (
                "Figure 8 (b): S5 gets an entry that no other server has. Let it time out, "
                "click › until it leads, and isolate it."
            ),
            (
                "Figure 8 (c): let S1 time out, and click › until S3 has entry 2. "
                "Crash S1 before it sends the next one."
            ),
            (
                "Figure 8 (d): click Heal and Play. When S5 has stepped down, let it time out. "
                "It wins, since its last entry is of a later term than entry 2."
            ),
        ),
        solution=solve_figure_8,
        section="§5.4.2",
        teaches="An entry of an earlier term is not committed just because a majority has it.",
    ),
    ChallengeSpec(
        name="Figure 8 (e)",
        goal=(
            "Three servers have entry 2 of term 2, and S5 could still replace it. Get it committed."
        ),
        start=lambda seed: with_logs(seed, FIGURE_8_C, NO_TIMEOUTS),
        allowed=(TimeOut, Crash, Isolate),
        budget=3,
        par=1,
        judge=judge_figure_8_e,
        hints=(
            "No server can commit it directly: its term is over.",
            "A leader commits an entry of its own term, and with it all earlier entries.",
            "Click S1, then Time out. It wins, and adds an entry of its new term.",
        ),
        solution=solve_figure_8_e,
        section="§5.4.2",
        teaches=(
            "Every new leader begins with an entry of its own term, "
            "so that older ones can be committed."
        ),
    ),
    ChallengeSpec(
        name="Commit by counting",
        goal=(
            "These leaders commit whatever a majority has, even entries of earlier terms. Get "
            "two different entries committed at the same index."
        ),
        start=lambda seed: with_logs(
            seed, FIGURE_8_B, ONE_BY_ONE, Rules(advance_commit_index=count_any_term)
        ),
        allowed=(TimeOut, Crash, Restart, Isolate, Partition, SetLink, Heal),
        budget=8,
        par=4,
        judge=judge_two_commits,
        hints=(
            (
                "Let S1 time out, and click › until it leads. Cut what S1 sends to S5, "
                "or S5 would replace its own entry 2."
            ),
            "Click › until S1 commits entry 2 by the wrong rule, because a majority has it.",
            (
                "Isolate S1 just then, before S3 and S4 get an entry of the new term. "
                "Then let S5 time out: they vote for it."
            ),
        ),
        solution=solve_two_commits,
        section="§5.4.2",
        teaches="This is why a leader counts only entries of its own term.",
    ),
    ChallengeSpec(
        name="Lose a write",
        goal=(
            "These servers vote without comparing logs. Lose a write that a client was told had "
            "succeeded."
        ),
        start=lambda seed: cluster_with_leader(
            seed, config=NO_TIMEOUTS, rules=Rules(answer_request_vote=vote_for_any_log)
        ),
        allowed=(Submit, TimeOut, Crash, Restart, Isolate, Partition, SetLink, Heal),
        budget=7,
        par=3,
        judge=judge_lost_write,
        hints=(
            "A write is committed when three of five servers have it.",
            (
                "Keep it from one follower: click the line between {leader} and {other}, "
                "and cut what {leader} sends. Then let C1 write."
            ),
            (
                "When C1 has its answer, click {other}, then Time out. The others vote for it, "
                "though it lacks the write."
            ),
        ),
        solution=solve_vote_for_any_log,
        section="§5.4.1",
        teaches="The comparison of logs in RequestVote is what protects committed entries.",
    ),
    ChallengeSpec(
        name="Two leaders in one term",
        goal="These servers forget who they voted for. Elect two leaders in the same term.",
        start=lambda seed: cluster_with_leader(
            seed,
            config=replace(NO_TIMEOUTS, delay_ms=(10.0, 10.0)),
            rules=Rules(answer_request_vote=vote_for_all),
        ),
        allowed=(TimeOut, Crash, Restart),
        budget=4,
        par=2,
        judge=judge_vote_for_all,
        hints=(
            "Two candidates are in the same term if they start before they hear of each other.",
            "Every server votes for both.",
            "Pause, let two followers time out, and continue.",
        ),
        solution=solve_vote_for_all,
        section="§5.2",
        teaches="Each server votes only once per term, so a term has at most one leader.",
    ),
)
