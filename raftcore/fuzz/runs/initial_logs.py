"""Random logs that elections and partitions can produce, for hunts and for questions.

A seed's run and a student's questions depend on the order of the random draws here.
"""

from random import Random
from typing import TypeAlias

from raftcore.vocabulary.basic_types import ServerId, Term
from raftcore.vocabulary.quorum import majority, possible_voters, recency

MOST_TERMS = 7

Logs: TypeAlias = dict[ServerId, list[Term]]
"""The term of each entry, by server."""


def random_logs(random: Random, size: int) -> tuple[dict[ServerId, str], Term]:
    """The logs of S1 … Sn, given by their terms, and the latest term.

    A log is text such as "1 1 3". In each term a random server leads, if it could be elected. It
    appends up to three entries, and copies a part of its log to some followers.
    """
    logs = _empty_logs(size)
    latest_term = random.randint(1, MOST_TERMS)
    for term in range(1, latest_term + 1):
        leader = random.choice(list(logs))
        if leader not in electable(logs):
            continue
        logs[leader] += [term] * random.randrange(4)
        _replicate(random, logs, leader, min_length=0)
    return _as_text(logs), latest_term


def short_logs(random: Random) -> dict[ServerId, str]:
    """Five logs for a question. In each of four terms, a leader adds one or two entries."""
    logs = _empty_logs(5)
    for term in range(1, 5):
        leader = random.choice(electable(logs))
        logs[leader] += [term] * random.randint(1, 2)
        _replicate(random, logs, leader, min_length=1)
    return _as_text(logs)


def electable(logs: Logs) -> list[ServerId]:
    """The servers whose log is at least as up to date as those of a majority (§5.4.1)."""
    ends = {name: recency(log) for name, log in logs.items()}
    return [name for name in logs if len(possible_voters(name, ends)) >= majority(len(logs))]


def _empty_logs(size: int) -> Logs:
    return {f"S{number}": [] for number in range(1, size + 1)}


def _replicate(random: Random, logs: Logs, leader: ServerId, min_length: int) -> None:
    """Copy a prefix of the leader's log, of at least `min_length` entries, to some servers."""
    for follower in random.sample(list(logs), random.randint(0, len(logs))):
        prefix = logs[leader][: random.randint(min_length, len(logs[leader]))]
        # entries that match stay (Figure 2, AppendEntries, step 3)
        if logs[follower][: len(prefix)] != prefix:
            logs[follower] = prefix


def _as_text(logs: Logs) -> dict[ServerId, str]:
    return {name: " ".join(map(str, log)) for name, log in logs.items()}
