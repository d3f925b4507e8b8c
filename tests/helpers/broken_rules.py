"""Random runs with wrong rules, and their violations."""

from contextlib import suppress

from raftcore import Cluster, Rules
from raftcore.checks.state_invariants import STATE_INVARIANTS
from raftcore.checks.violation import Violation
from raftcore.consensus import election
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.vocabulary.messages import ClientReply, ClientRequest, RequestVote, RequestVoteReply
from raftcore.vocabulary.reasons import Reason


def vote_twice(me: NodeState, request: RequestVote) -> RequestVoteReply:
    me.voted_for = None if me.voted_for != me.id else me.id
    return election.answer_request_vote(me, request)


def deny_every_vote(me: NodeState, request: RequestVote) -> RequestVoteReply:
    return election.refuse_vote(me, Reason.ALREADY_VOTED)


def read_at_once(me: NodeState, request: ClientRequest) -> ClientReply | None:
    """Answer a read at once, whether this server leads or not."""
    me.reads.append(request)
    return None


def first_violation(invariant: str, rules: Rules | None = None, first_seed: int = 0) -> Cluster:
    """The first random run that violates this invariant."""
    for seed in range(first_seed, first_seed + 400):
        run = RandomRun(seed, rules)
        with suppress(RuleError, IndexError, AssertionError):  # a wrong rule may also raise
            run.run_faults()
        if any(violation.property == invariant for violation in run.cluster.violations):
            return run.cluster
    raise AssertionError(f"{invariant} was not violated in 400 runs")


def trace_violations(cluster: Cluster) -> list[Violation]:
    """The violations that the trace shows, without those of state invariants."""
    state_invariants = {invariant.name for invariant in STATE_INVARIANTS}
    return [
        violation for violation in cluster.violations if violation.property not in state_invariants
    ]
