"""Random logs that elections and partitions can produce."""

from random import Random

from raftcore.vocabulary.basic_types import ServerId, Term
from raftcore.vocabulary.quorum import majority

MOST_TERMS = 7


def random_logs(random: Random, size: int) -> tuple[dict[ServerId, str], Term]:
    """The logs of S1 … Sn, given by their terms, and the latest term.

    In each term the leader, if there is one, reaches some followers.
    """
    logs: dict[ServerId, list[Term]] = {f"S{number}": [] for number in range(1, size + 1)}
    latest = random.randint(1, MOST_TERMS)
    for term in range(1, latest + 1):
        leader = random.choice(list(logs))
        voters = [name for name, log in logs.items() if _end(log) <= _end(logs[leader])]
        if len(voters) < majority(size):  # it loses the election (§5.4.1)
            continue
        logs[leader] += [term] * random.randrange(4)
        for follower in random.sample(list(logs), random.randrange(size + 1)):
            received = logs[leader][: random.randint(0, len(logs[leader]))]
            # entries that match stay (Figure 2, AppendEntries, step 3)
            if logs[follower][: len(received)] != received:
                logs[follower] = received
    return {name: " ".join(map(str, log)) for name, log in logs.items()}, latest


def _end(log: list[Term]) -> tuple[Term, int]:
    """The last term and index of a log. The greater pair is more up to date (§5.4.1)."""
    last_term = log[-1] if log else 0
    return last_term, len(log)
