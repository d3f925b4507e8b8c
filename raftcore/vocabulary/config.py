"""The configuration of a cluster."""

from itertools import pairwise

from msgspec import Struct
from msgspec.structs import force_setattr

from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import KeywordsOnly, short_repr
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.reprs import changed_fields
from raftcore.vocabulary.scalars import (
    LONGEST_MS,
    as_bool,
    as_float,
    as_int,
    check_probability,
    check_range,
)

_TIMES = {
    "heartbeat_ms": 1.0,
    "sync_ms": 0.0,
    "session_timeout_ms": 1.0,
    "client_retry_ms": 1.0,
    "client_limit_ms": 1.0,
}
_COUNTS = {
    "max_entries_per_message": 1,
    "max_bytes_per_message": 1,
    "max_messages_in_flight": 1,
    "snapshot_every": 0,
    "snapshot_chunk_bytes": 1,
}
MAX_COUNT = 1 << 40  # no run reaches it, and integers of this size are exact everywhere
_SWITCHES = ("pre_vote", "check_quorum", "leader_guard", "client_sessions")


class Config(Struct, metaclass=KeywordsOnly, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The configuration of a cluster.

    Times are simulated milliseconds. The defaults suit a production cluster.

    election_timeout_ms: range from which each server draws its election timeout (§9.3).
    heartbeat_ms: interval between a leader's heartbeats.
    delay_ms: shortest and longest transmission time of a message on a healthy link.
    delay_quantiles: how the delays of every link are distributed between its shortest (0) and its
        longest (1), as evenly spaced quantiles; () is uniform. raftcore.study computes them:
        Config(**normal(5, 3)).
    reply_delays_ms: the transmission time of a reply on a link that has `delay_ms`, as evenly
        spaced quantiles; (1, 3) is uniform from 1 to 3 ms, and () is the same as a request.
    late_replies_ms: how much longer a reply takes than a request, as evenly spaced quantiles;
        (0, 50) is uniform up to 50 ms, and () adds nothing. Later messages overtake a late reply.
    loss: the probability that a healthy link loses a message.
    sync_ms: duration of a disk sync.
    max_entries_per_message: maximum entries in one AppendEntries.
    max_bytes_per_message: maximum bytes of values in one AppendEntries; a single command may
        exceed it.
    max_messages_in_flight: maximum unanswered AppendEntries with entries, for each follower.
    pre_vote: a server asks whether it would win before it starts a new term (thesis 9.6).
    check_quorum: a leader steps down if no majority has answered it for an election timeout
        (thesis 6.2).
    leader_guard: leader stickiness: a server that hears a leader grants no vote (thesis 4.2.3) and
        no pre-vote (thesis 9.6).
        Without it, pre-votes depend on logs and votes only, as in etcd without check-quorum, so
        pre_vote alone does not protect a leader. Leases need it as well: without it, ReadMode.LEASE
        works as ReadMode.READ_INDEX.
        Safety needs none of pre_vote, check_quorum and leader_guard. Availability does: with one of
        them off, a leader and answers are guaranteed only while all links work, since a server
        behind a cut link may depose one leader after another, or lead unheard.
        With neither pre_vote nor leader_guard, a removed server that still runs can do the same
        (thesis 4.2.3). The guard alone prevents that only if a heartbeat interval and a round trip
        together are shorter than the shortest election timeout.
    snapshot_every: entries that a server applies between two snapshots (§7); 0: only on request.
        One is taken earlier if their values have 16 MB, and four times the size of the store.
    snapshot_chunk_bytes: size of the snapshot chunk in one InstallSnapshot.
    reads: the mode of reads that do not specify one (thesis ch. 6).
    max_clock_drift: how much faster than the slowest clock the fastest may run; 0.1 is 10 %. Leases
        depend on it.
    client_sessions: servers remember each client's latest result, so that a retry is not applied
        twice (thesis 6.3).
        Without it, the outcome of a retried command that fails is unknown, since the first attempt
        may have taken effect. If the network duplicates a request, its client can't notice: a
        compare-and-set may return MISMATCH although its first copy took effect, and the history of
        such a run need not be linearizable.
    session_timeout_ms: inactivity, in log time, after which a client's session expires.
    client_retry_ms: how long a client waits for an answer before it asks another server.
        With a large value, a live client waits longer, and longer after each attempt.
    client_limit_ms: how long a client retries in total; after that, the outcome of its command is
        unknown.
    """

    election_timeout_ms: tuple[float, float] = (150.0, 300.0)
    heartbeat_ms: float = 50.0
    delay_ms: tuple[float, float] = (10.0, 20.0)
    delay_quantiles: tuple[float, ...] = ()
    reply_delays_ms: tuple[float, ...] = ()
    late_replies_ms: tuple[float, ...] = ()
    loss: float = 0.0
    sync_ms: float = 1.0
    max_entries_per_message: int = 64
    max_bytes_per_message: int = 1 << 20
    max_messages_in_flight: int = 8
    pre_vote: bool = True
    check_quorum: bool = True
    leader_guard: bool = True
    snapshot_every: int = 1_000
    snapshot_chunk_bytes: int = 1 << 16
    reads: ReadMode = ReadMode.READ_INDEX
    max_clock_drift: float = 0.1
    client_sessions: bool = True
    session_timeout_ms: float = 60_000.0
    client_retry_ms: float = 300.0
    client_limit_ms: float = 10_000.0

    def __post_init__(self) -> None:
        # As with Link, a number is kept as a float, however it was typed.
        for name, least in (("election_timeout_ms", 1.0), ("delay_ms", 0.0)):
            force_setattr(self, name, check_range(name, getattr(self, name), minimum=least))
        force_setattr(self, "delay_quantiles", _check_quantiles(self.delay_quantiles))
        for name in ("reply_delays_ms", "late_replies_ms"):
            force_setattr(self, name, _check_delays(name, getattr(self, name)))
        force_setattr(self, "loss", check_probability("loss", self.loss))
        for name, least in _TIMES.items():
            value = as_float(getattr(self, name))
            if value is None or not least <= value <= LONGEST_MS:
                right = (
                    f"a finite number of milliseconds, at least {least:g} and at "
                    f"most {LONGEST_MS:g}"
                )
                raise ConfigError(f"{name}={short_repr(getattr(self, name))} must be {right}")
            force_setattr(self, name, value)
        for name, least in _COUNTS.items():
            count = as_int(getattr(self, name))
            if count is None or not least <= count <= MAX_COUNT:
                raise ConfigError(
                    f"{name}={short_repr(getattr(self, name))} must be a whole number, "
                    f"at least {least} and at most {MAX_COUNT:,}"
                )
            force_setattr(self, name, count)
        for name in _SWITCHES:
            if (switch := as_bool(getattr(self, name))) is None:
                raise ConfigError(f"{name}={short_repr(getattr(self, name))} must be True or False")
            force_setattr(self, name, switch)
        if not isinstance(self.reads, ReadMode):
            raise ConfigError(
                f"reads={short_repr(self.reads)} must be one of {', '.join(map(str, ReadMode))}"
            )
        drift = as_float(self.max_clock_drift)
        if drift is None or not 0.0 <= drift < 1.0:
            raise ConfigError(
                f"max_clock_drift={short_repr(self.max_clock_drift)} must be a number from 0 up "
                "to but not including 1; 0.1 means 10 %"
            )
        force_setattr(self, "max_clock_drift", drift)
        if self.heartbeat_ms >= self.election_timeout_ms[0]:
            raise ConfigError(
                f"heartbeat_ms={self.heartbeat_ms:g} must be shorter than the shortest "
                "election timeout "
                f"({self.election_timeout_ms[0]:g} ms), or followers never stop campaigning (§5.6)"
            )

    def __repr__(self) -> str:
        return changed_fields(self)

    @property
    def healthy_link(self) -> Link:
        """The state of a link without faults."""
        return Link(self.delay_ms, loss=self.loss)

    @property
    def has_extensions(self) -> bool:
        """Whether servers use any extensions beyond Figure 2 of the paper."""
        return (
            self.pre_vote
            or self.check_quorum
            or self.leader_guard
            or self.snapshot_every > 0
            or self.client_sessions
        )


def _check_quantiles(values: object) -> tuple[float, ...]:
    shares = _as_quantiles(values)
    if shares is None or (shares and (shares[0], shares[-1]) != (0.0, 1.0)):
        raise ConfigError(
            f"delay_quantiles={short_repr(values)} must be numbers that increase from 0 to 1, "
            "such as (0, 0.1, 1), or ()"
        )
    return shares


def _check_delays(name: str, values: object) -> tuple[float, ...]:
    delays = _as_quantiles(values)
    if delays is None or (delays and not 0.0 <= delays[0] <= delays[-1] <= LONGEST_MS):
        right = (
            f"two or more increasing numbers of milliseconds, from 0 to {LONGEST_MS:g}, such as "
            "(0, 50), or ()"
        )
        raise ConfigError(f"{name}={short_repr(values)} must be {right}")
    return delays


def _as_quantiles(values: object) -> tuple[float, ...] | None:
    """The values as floats; None unless they are empty, or at least two non-decreasing numbers."""
    given = tuple(map(as_float, values)) if isinstance(values, tuple | list) else (None,)
    numbers = tuple(number for number in given if number is not None)
    rising = all(one <= other for one, other in pairwise(numbers))
    return numbers if len(numbers) == len(given) != 1 and rising else None


FIGURE_2 = Config(
    pre_vote=False, check_quorum=False, leader_guard=False, snapshot_every=0, client_sessions=False
)
"""Raft as in Figure 2 of the paper, without the extensions that production systems use."""

BASIC = Config(pre_vote=False, check_quorum=False, leader_guard=False, snapshot_every=0)
"""FIGURE_2 with client sessions (§8), so that a command that a client sends again is applied only
once.
"""
