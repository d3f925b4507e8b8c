"""Counts what a told run leaves out between two of its moments."""

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence

from raftcore.texts.commands import command_text
from raftcore.told_runs.offers import Purpose
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import MessageAction, ReleaseMessage
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import Command, Get
from raftcore.vocabulary.wording import counted, join_with_and

MAX_NAMED_WRITES = 2


def left_out_text(
    trace: Trace,
    gap: range,
    untold: Sequence[int],
    writes: Sequence[tuple[int, Command]],
    purpose: Purpose,
) -> str:
    """A sentence on what is left out before a moment; "" if nothing is worth counting.

    `gap` has the positions since the previous moment, and `untold` those of the moment itself that
    are not selected.
    """
    if purpose is Purpose.STORY:
        ends = gap.start, max(untold, default=gap.stop - 1) + 1
        first, end = (bisect_left(writes, position, key=_position) for position in ends)
        commands = [command for at, command in writes[first:end] if at in gap or at in untold]
        # The moment's elections and actions are in the sentences of others, if they have none.
        results = [
            trace[at] for at in untold if isinstance(trace[at], ev.Completed | ev.SnapshotTaken)
        ]
        clauses = [
            *_write_clauses(commands),
            *_count_clauses([*trace[gap.start : gap.stop], *results]),
        ]
    else:
        clauses = [*_append_clauses(trace, gap)]
    return f"In between, {join_with_and(clauses)}." if clauses else ""


def _position(write: tuple[int, Command]) -> int:
    return write[0]


def _passive(count: int, thing: str, participle: str, plural: str = "") -> str:
    return f"{counted(count, thing, plural)} {'is' if count == 1 else 'are'} {participle}"


def _write_clauses(commands: Sequence[Command]) -> Iterator[str]:
    if len(commands) > MAX_NAMED_WRITES or len(set(commands)) < len(commands):
        yield _passive(len(commands), "write", "committed")
    elif commands:
        names = join_with_and(f"“{command_text(command, 18)}”" for command in commands)
        yield f"{names} {'is' if len(commands) == 1 else 'are'} committed"


def _count_clauses(events: Sequence[ev.Event]) -> Iterator[str]:
    counts = Counter(map(type, events))
    reads = failures = elections = disturbances = 0
    for event in events:
        if type(event) is ev.Completed:
            reads += bool(event.ok) and isinstance(event.command, Get)
            failures += event.ok is None
        elif type(event) is ev.RoleChanged:
            elections += event.role is Role.CANDIDATE
        elif type(event) is ev.Acted and isinstance(event.action, MessageAction):
            disturbances += not isinstance(event.action, ReleaseMessage)
    if reads:
        yield _passive(reads, "read", "answered")
    if failures:
        yield _passive(failures, "command", "given up")
    # A win needs one election and a round or two of pre-votes, so only more say something.
    if elections > 1:
        yield _passive(elections, "election", "started")
    if counts[ev.PreVoteStarted] > 2:
        yield _passive(counts[ev.PreVoteStarted], "", "started", "rounds of pre-votes")
    if counts[ev.SnapshotTaken]:
        yield _passive(counts[ev.SnapshotTaken], "snapshot", "taken")
    if disturbances:
        yield _passive(disturbances, "message", "disturbed by hand")


def _append_clauses(trace: Trace, gap: range) -> Iterator[str]:
    counts: Counter[str] = Counter()
    for position in gap:
        event = trace[position]
        if type(event) is not ev.EntriesAppended:
            continue
        if trace.view_after(position).servers[event.server].role is Role.LEADER:
            counts[event.server] += len(event.entries)
    for name, count in counts.items():
        yield f"{name} appends {counted(count, 'more entry', 'more entries')}"
