"""The rules of LeaseGuard (Davis, Demirbas and Deng, SIGMOD 2026, https://arxiv.org/abs/2512.15659).

A committed entry gives its leader a lease for LEASE_MS after it was appended. Elections do not wait
for the lease. Instead, a new leader commits nothing until the lease of its predecessor has ended.
Until then it answers reads of all keys that the predecessor can't have changed.

Servers compare the times of entries that others have appended, so real ones need synchronized
clocks. Here all read the simulated time.
"""

from collections.abc import Mapping
from random import Random

from msgspec.structs import replace

from raftcore.arguments.public import public_function, public_module
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.engine.waits import run_until_won
from raftcore.consensus import replication
from raftcore.consensus.extensions import reads
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.study.parameters import Value
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.commands import Get, ReadMode, Set
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import ClientReply, ClientRequest, RequestVote

__all__ = ["LEASE_GUARD", "LEASE_MS", "METHODS", "answered", "lose_leader"]

public_module(__name__)

LEASE_MS = 1_000.0
KEYS = 1_000
CLIENTS = 300


def hears_leader(_me: NodeState, _request: RequestVote | PreVote) -> bool:
    """Never refuse a vote because of a lease."""
    return False


def advance_commit_index(me: NodeState) -> None:
    """Defer the first commit until no earlier leader can answer reads any more."""
    if reads.has_committed_in_its_term(me) or me.now_ms - predecessor_ms(me) > LEASE_MS:
        replication.advance_commit_index(me)


def predecessor_ms(me: NodeState) -> float:
    """When the latest lease of a predecessor began: with its last entry in this leader's log.

    A snapshot may cover that entry, or there may have been no predecessor. The result is then the
    time of the leader's own first entry.
    """
    own_first_offset = own_first_index(me) - me.log.base_index - 1
    return me.log.entries[max(own_first_offset - 1, 0)].at_ms


def own_first_index(me: NodeState) -> Index:
    """The index of the first entry that this leader has appended and not compacted.

    A leader's log always ends with an entry of its own term.
    """
    _, first_of_term = me.log.conflict_at(me.log.last_index)
    return first_of_term


def answer_read(me: NodeState, request: ClientRequest) -> ClientReply | None:
    """Answer at once while the lease holds, and otherwise as with ReadIndex."""
    if (
        me.leader_state
        and isinstance(request.command, Get)
        and has_lease(me)
        and not may_have_changed(me, request.command.key)
    ):
        me.reads.append(request)  # the server answers these reads from its store
        return None
    return reads.answer_read(me, request)


def has_lease(me: NodeState) -> bool:
    """Whether an entry that this leader knows to be committed is not older than a lease.

    A predecessor may have appended it.
    """
    offset = me.commit_index - me.log.base_index - 1
    return offset >= 0 and me.now_ms - me.log.entries[offset].at_ms <= LEASE_MS


def may_have_changed(me: NodeState, key: str) -> bool:
    """Whether a predecessor's entry changes this key, and is not yet known to be committed."""
    undecided_entries = me.log.after(me.commit_index, own_first_index(me) - 1 - me.commit_index)
    return any(getattr(entry.command, "key", None) == key for entry in undecided_entries)


LEASE_GUARD = Rules(
    hears_leader=hears_leader,
    advance_commit_index=advance_commit_index,
    answer_read=answer_read,
)

LONG_TIMEOUTS = replace(
    PRODUCTION, election_timeout_ms=(1.1 * LEASE_MS, 1.2 * LEASE_MS), reads=ReadMode.LEASE
)
"""Timeouts with which the ordinary lease (thesis 6.4.1) lasts about as long as LeaseGuard's.

That lease lasts for the shortest election timeout, less the drift of the clocks.
"""

METHODS: Mapping[str, tuple[Config, Rules]] = {
    "ReadIndex": (replace(PRODUCTION, reads=ReadMode.READ_INDEX), Rules()),
    "lease": (LONG_TIMEOUTS, Rules()),
    "LeaseGuard": (replace(PRODUCTION, reads=ReadMode.LEASE), LEASE_GUARD),
}
"""Ways to answer reads, as the Config and the rules of a cluster.

Both leases last for LEASE_MS.
"""


@public_function
def lose_leader(seed: int, method: tuple[Config, Rules]) -> Cluster:
    """Crash the leader of five servers while clients read and write, and run for LEASE_MS.

    Use it with the measure `answered`. The run is not checked: LeaseGuard may answer a read from a
    store that lacks committed changes of other keys, which Client Integrity forbids.

    Args:
        seed: The seed of the run.
        method: A value of METHODS.
    """
    config, rules = method
    cluster = Cluster(5, seed, config, rules, checks=False)
    leader = run_until_won(simulation_of(cluster))
    cluster.run_for(LEASE_MS)
    random = Random(seed)
    begin_ms = cluster.now_ms
    # One command each millisecond until the run ends, with writes and reads in turn.
    for number in range(int(1.5 * LEASE_MS)):
        key = f"k{random.randint(1, KEYS)}"
        command = Get(key) if number % 2 else Set(key, str(number))
        cluster.act(Submit(begin_ms + number, f"C{random.randint(1, CLIENTS)}", command))
    cluster.run_for(LEASE_MS / 2)
    cluster.crash(leader)
    cluster.run_for(LEASE_MS)
    return cluster


@public_function
def answered(cluster: Cluster) -> dict[str, Value]:
    """Measure the shares of `reads` and `writes` answered since the crash in `lose_leader`.

    A command that is still queued at its client counts as unanswered. Commands that were submitted
    in the last tenth of the time since the crash are left out.

    Args:
        cluster: The result of `lose_leader`.
    """
    operations = cluster.recording.operations
    measured_operations = operations[
        operations["submitted_at_ms"].between(
            cluster.now_ms - LEASE_MS, cluster.now_ms - LEASE_MS / 10
        )
    ]
    is_answered = measured_operations["outcome"] == "ok"
    is_read = measured_operations["operation"] == "get"
    shares = is_answered.groupby(is_read).mean()
    return {"reads": float(shares[True]), "writes": float(shares[False])}
