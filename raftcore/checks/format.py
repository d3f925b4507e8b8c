"""How sentences name servers, entries, values and configurations.

A sentence that compares two things gets both from a `contrast` function, so that they never look
the same.
"""

from collections.abc import Collection, Iterable

from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.commands import Command, KeyCommand
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

MAX_LENGTH = 40

LONGEST_KEY = 80
"""Keys are shown whole. This limit is only for absurd ones, which would fill the screen."""

# Of two long values that look alike, a sentence shows this many characters from the start, and
# this many before their first difference.
_HEAD_LENGTH = 12
_CONTEXT_LENGTH = 8


def join_with_and(names: Iterable[str]) -> str:
    """Names as a list in a sentence.

    >>> join_with_and(["S1"]), join_with_and(["S1", "S2", "S3"]), join_with_and([])
    ('S1', 'S1, S2 and S3', 'nobody')
    """
    *most, last = list(names) or ["nobody"]
    return f"{', '.join(most)} and {last}" if most else last


def counted(count: int, thing: str, plural: str = "") -> str:
    """A number of things. plural: needed if it is not the singular with an "s".

    >>> counted(1, "key"), counted(2_000, "key"), counted(0, "entry", "entries")
    ('1 key', '2,000 keys', '0 entries')
    """
    plural = plural or f"{thing}s"
    return f"{count:,} {thing if count == 1 else plural}"


def shorten(text: str | None, limit: int = MAX_LENGTH) -> str:
    """A value, cut to `limit` characters; "nothing" for None."""
    if text is None:
        return "nothing"
    return text if len(text) <= limit else f"{text[: limit - 1]}…"


def key_text(key: str) -> str:
    """A key in a sentence. Only one of an absurd length is cut."""
    return shorten(key, LONGEST_KEY)


def describe_entry(entry: Entry) -> str:
    command = entry.command
    if command is None:
        return f"the no-op of term {entry.term}"
    if isinstance(command, Configuration):
        return f"the configuration ({describe_configuration(command)})"
    key = key_text(command.key) if isinstance(command, KeyCommand) else ""
    return shorten(format_command(command), MAX_LENGTH + len(key))


def contrast(one: str | None, other: str | None) -> tuple[str, str]:
    """Two values as `shorten` gives them; if these look the same, with the first difference.

    >>> contrast("v" * 99 + "1", "v" * 99 + "2")
    ('vvvvvvvvvvvv…vvvvvvvv1', 'vvvvvvvvvvvv…vvvvvvvv2')
    >>> contrast("nothing", None), contrast("a", "a ")
    (("'nothing'", 'nothing'), ("'a'", "'a '"))
    """
    if one == other or not _look_alike(shorten(one), shorten(other)):
        return shorten(one), shorten(other)
    if one is None or other is None:
        return ("nothing", repr(other)) if one is None else (repr(one), "nothing")
    differing = (at for at, pair in enumerate(zip(one, other, strict=False)) if pair[0] != pair[1])
    first_difference = next(differing, min(len(one), len(other)))
    begin = first_difference - _CONTEXT_LENGTH
    if begin > _HEAD_LENGTH:
        one = f"{one[:_HEAD_LENGTH]}…{one[begin:]}"
        other = f"{other[:_HEAD_LENGTH]}…{other[begin:]}"
    one = shorten(one)
    other = shorten(other)
    return (repr(one), repr(other)) if _look_alike(one, other) else (one, other)


def _look_alike(one: str, other: str) -> bool:
    return one.split() == other.split()  # a browser collapses white space


def contrast_entries(one: Entry, other: Entry) -> tuple[str, str]:
    """Two entries by their commands, and by their terms where the commands are the same."""
    first = describe_entry(one)
    second = describe_entry(other)
    if isinstance(one.command, Command) and isinstance(other.command, Command):
        first, second = contrast(format_command(one.command), format_command(other.command))
    if first == second and one.term != other.term:
        return f"{first} of term {one.term}", f"{second} of term {other.term}"
    return first, second


def contrast_times(*times_ms: float) -> list[str]:
    """Times with three decimals, or with full precision if different ones would look the same.

    >>> contrast_times(1, 2.5), contrast_times(1.0, 1.0001)
    (['1.000 ms', '2.500 ms'], ['1.0 ms', '1.0001 ms'])
    """
    texts = [f"{time_ms:.3f} ms" for time_ms in times_ms]
    if len(set(texts)) == len(set(times_ms)):
        return texts
    return [f"{time_ms!r} ms" for time_ms in times_ms]


def describe_configuration(configuration: Configuration) -> str:
    """The voters and learners; for a joint configuration, also those that come next.

    >>> describe_configuration(Configuration(("S1", "S2"), ("S2", "S3"), ("S4",), ("S1",)))
    'voters S1 S2 and next S2 S3; learners S4; learners next S1'
    """
    groups = (
        ("voters ", configuration.voters),
        (" and next ", configuration.next_voters),
        ("; learners ", configuration.learners),
        ("; learners next ", configuration.learners_next),
    )
    return "".join(name + " ".join(servers) for name, servers in groups if servers) or "no members"


def describe_partition(
    groups: Collection[Collection[Address]],
    servers: Collection[ServerId],
    cut: Collection[tuple[Address, Address]],
) -> str:
    """What a partition does, given the source and target of each link that was cut before it.

    >>> describe_partition([["S1"]], ["S1", "S2", "S3"], [])
    'the network is split into 2 groups: S1 | S2 S3'
    >>> describe_partition([["C2"]], ["S1"], [("C1", "S1"), ("C2", "S1")])
    'C1 can reach the servers again; C2 is still cut off from the servers'
    """
    named = {name for group in groups for name in group}
    sides = [[name for name in group if name in servers] for group in groups]
    sides.append([name for name in servers if name not in named])
    listed = [" ".join(side) for side in sides if side]
    clauses = []
    if len(listed) > 1:
        clauses.append(f"the network is split into {len(listed)} groups: {' | '.join(listed)}")
    elif any(source in servers and target in servers for source, target in cut):
        clauses.append("the cut links between servers are restored")

    reach = {name: side for group, side in zip(groups, sides, strict=False) for name in group}
    were_cut = {name for link in cut for name in link}
    clients_by_state: dict[str, list[Address]] = {}
    for client in sorted((named | were_cut) - set(servers)):
        reached = reach.get(client, servers)
        if not reached:
            still = "still " if all((client, server) in cut for server in servers) else ""
            state = f"is {still}cut off from the servers"
        elif len(reached) < len(servers):
            state = f"can reach only {join_with_and(reached)}"
        elif client in were_cut:
            state = "can reach the servers again"
        else:
            continue
        clients_by_state.setdefault(state, []).append(client)
    for state, clients in clients_by_state.items():
        predicate = state if len(clients) == 1 else state.replace("is ", "are ")
        clauses.append(f"{join_with_and(clients)} {predicate}")
    return "; ".join(clauses) or "no link is cut"
