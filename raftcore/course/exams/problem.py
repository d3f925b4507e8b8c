"""The logs of an exam problem, and what they reveal about the leaders that wrote them."""

from collections.abc import Mapping
from typing import NamedTuple, TypeAlias

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore.arguments.scalars import int_argument
from raftcore.errors import ConfigError
from raftcore.vocabulary.basic_types import ServerId, Term
from raftcore.vocabulary.initial_logs import count_servers, parse_log

Log: TypeAlias = tuple[Term, ...]
"""The terms of a log's entries."""

# These limits keep the search and the run short. Exam problems are far smaller.
MAX_SERVERS = 9
MAX_ENTRIES = 50
MAX_TERM = 200


class LeaderLog(NamedTuple):
    """A leader's log when it was elected, and after it had appended its own entries."""

    start: Log
    end: Log


class Problem(Struct, frozen=True):
    """What a problem says about a cluster.

    Attributes:
        logs: Each server's log, from S1 on, or None if the problem does not show it.
        term: The latest term of any server, if that is given.
        leader: The leader of that term, if that is given.
    """

    logs: Mapping[ServerId, Log | None]
    term: Term | None = None
    leader: ServerId | None = None

    @property
    def shown_logs(self) -> dict[ServerId, Log]:
        return {name: log for name, log in self.logs.items() if log is not None}

    @property
    def latest_log_term(self) -> Term:
        return max((max(log) for log in self.shown_logs.values() if log), default=0)

    def leader_logs(self) -> dict[Term, LeaderLog]:
        """What is known about the log of each term's leader, in the order of the terms.

        Only that leader appends entries of the term, and a follower has them only together with
        everything before them (§5.3). The leader may have had more entries than any log shows.
        """
        leader_logs: dict[Term, LeaderLog] = {}
        for log in self.shown_logs.values():
            for term in set(log):
                start = log[: log.index(term)]
                end = log[: len(start) + log.count(term)]
                if term not in leader_logs or len(end) > len(leader_logs[term].end):
                    leader_logs[term] = LeaderLog(start, end)
        current_log = self.logs[self.leader] if self.leader else None
        if self.term and current_log is not None:
            leader_logs.setdefault(self.term, LeaderLog(current_log, current_log))
        return dict(sorted(leader_logs.items()))


def read_problem(logs: Mapping[ServerId, object], term: object, leader: object) -> Problem:
    """Check the arguments of `can_arise`. Raises ConfigError for anything that is mistyped."""
    size = count_servers(logs)
    if not 1 <= size <= MAX_SERVERS:
        raise ConfigError(f"logs has {size} servers, but can_arise takes 1 to {MAX_SERVERS}")
    names = [f"S{number}" for number in range(1, size + 1)]
    parsed_logs = {name: _read_log(name, logs[name], size) for name in names}
    latest_term = None if term is None else int_argument("term", term)
    if term is not None and (latest_term is None or not 1 <= latest_term <= MAX_TERM):
        raise ConfigError(
            f"term={short_repr(term)} must be the latest term of any server, from 1 to {MAX_TERM}, "
            "or None if the problem does not say"
        )
    if leader is not None and leader not in names:
        raise ConfigError(
            f"leader={short_repr(leader)} must be one of {', '.join(names)}, or None if the "
            "problem does not say"
        )
    return Problem(parsed_logs, latest_term, None if leader is None else str(leader))


def _read_log(name: ServerId, text: object, size: int) -> Log | None:
    if text is None:
        return None
    log = tuple(parse_log(name, text, size))
    if len(log) > MAX_ENTRIES or max(log, default=0) > MAX_TERM:
        raise ConfigError(
            f"the log of {name}, {short_repr(text)}, is too large: can_arise takes up to "
            f'{MAX_ENTRIES} entries with terms up to {MAX_TERM}, separated by spaces as in "1 1 4"'
        )
    return log


def begins_with(log: Log, prefix: Log) -> bool:
    return log[: len(prefix)] == prefix
