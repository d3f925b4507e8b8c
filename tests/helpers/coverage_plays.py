"""Parts of hand-made runs, of which the runs are made in which a situation occurs or not."""

from collections.abc import Callable

from helpers.trace_builder import TraceBuilder, no_op, put
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import REPLICATE
from raftcore.vocabulary.commands import Cas, Get, ReadMode, Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, Entry
from raftcore.vocabulary.reasons import Reason

Play = Callable[[TraceBuilder], object]

JOINT = Configuration(("S1", "S2"), ("S1", "S2", "S3"))
WITHOUT_S1 = Configuration(("S2", "S3"))
CUT, WHOLE = Link((1.0, 2.0), up=False), Link((1.0, 2.0))
LOSSY = Link((1.0, 2.0), loss=0.5)
HEARTBEAT = AppendEntries(1, "S1", 0, 0, (), 0)
X = Set("x", "1")


def nothing(trace: TraceBuilder) -> None:
    trace.follow(1, "S1", "S2", "S3")


def nothing_more(trace: TraceBuilder) -> None:
    pass


def emits(*events: tuple[object, ...], first: Play = nothing) -> Play:
    """Emit these events after the first part, each given as its type and fields."""

    def play(trace: TraceBuilder) -> None:
        first(trace)
        for kind, *details in events:
            trace.emit(kind, *details)  # type: ignore[arg-type]

    return play


def elected(trace: TraceBuilder) -> None:
    trace.elect("S1", 1, by="S2")


def leading(trace: TraceBuilder) -> None:
    trace.lead()


def leading_alone(trace: TraceBuilder) -> None:
    """S1 leads, and only its own log has the no-op."""
    trace.elect("S1", 1, by="S2")
    trace.append_and_save("S1", no_op(1))


def followed_by_a_split(last: Play) -> Play:
    def play(trace: TraceBuilder) -> None:
        trace.become_candidate("S1", 1)
        trace.become_candidate("S2", 1)
        last(trace)

    return play


def old_entry(*holders: str, own: bool = False) -> Play:
    """S1 leads again in term 3, with an entry of term 1 that these servers have too.

    own: and one of term 3.
    """

    def play(trace: TraceBuilder) -> None:
        leading_alone(trace)
        trace.follow(2, "S1")
        trace.elect("S1", 3, by="S2")
        for name in holders:
            trace.append_and_save(name, no_op(1))
        if own:
            trace.append_and_save(" ".join(("S1", *holders)), no_op(3))
        trace.emit(ev.ProgressChanged, "S1", "S2", 3 if own else 2, 2 if own else 1, REPLICATE)

    return play


def overwritten(*holders: str) -> Play:
    def play(trace: TraceBuilder) -> None:
        old_entry(*holders)(trace)
        trace.follow(4, "S2")
        trace.emit(ev.LogTruncated, "S2", 0)

    return play


def commit_of_both(term_of_the_first: int) -> Play:
    """S1 leads in term 3 and commits two entries at once, the first of the given term."""

    def play(trace: TraceBuilder) -> None:
        leading_alone(trace) if term_of_the_first == 1 else elected(trace)
        trace.follow(2, "S1")
        trace.elect("S1", 3, by="S2")
        trace.append_and_save("S2", *([no_op(1)] if term_of_the_first == 1 else []))
        trace.append_and_save("S1 S2", no_op(3))
        trace.emit(ev.Committed, "S1", trace.server("S1").last.index)

    return play


def chunks(*grows: bool) -> Play:
    """S1 sends a snapshot in chunks.

    grows: whether it appends a command before each later chunk.
    """

    def play(trace: TraceBuilder) -> None:
        leading(trace)
        for number, grown in enumerate((False, *grows)):
            if grown:
                trace.append_and_save("S1", put(1, number))
            trace.send(
                "S1",
                "S3",
                InstallSnapshot(1, "S1", 1, 1, Configuration(), number, b"x", number == len(grows)),
            )

    return play


def configured(configuration: Configuration, last: Play = nothing_more) -> Play:
    def play(trace: TraceBuilder) -> None:
        leading(trace)
        trace.emit(ev.ConfigurationChanged, "S1", 2, configuration)
        trace.append_and_save("S1 S2 S3", Entry(1, configuration))
        last(trace)

    return play


def truncated(last_index: int) -> Play:
    return configured(
        JOINT, lambda trace: (trace.follow(2, "S2"), trace.emit(ev.LogTruncated, "S2", last_index))
    )


def two_writers(second: str, number: int) -> Play:
    """S1 writes the first command of C1; later a leader of term 2 writes that of this number."""

    def play(trace: TraceBuilder) -> None:
        leading(trace)
        trace.append("S1", put(1, 1))
        trace.elect(second, 2, by="S3")
        trace.append(second, put(2, number))

    return play


def read(mode: ReadMode, awaits: bool = False, served: ReadMode | None = None) -> Play:
    """C1 reads in this mode; the read may wait for a majority, and then it is served."""

    def play(trace: TraceBuilder) -> None:
        leading(trace)
        trace.invoke(1, Get("x", mode))
        if awaits:
            trace.emit(ev.ReadStarted, "S1", "C1", 1, 1, 1)
        trace.emit(ev.ReadServed, "S1", "C1", 1, served or mode, 1)

    return play


def answered(command: Get | Cas | Set, ok: bool | None = True) -> Play:
    def play(trace: TraceBuilder) -> None:
        leading(trace)
        trace.invoke(1, command)
        trace.emit(ev.Completed, "C1", 1, command, ok, None, 1, 1, 1.0)

    return play


def applied(entry: Entry, *servers: str, repeated: bool = False) -> Play:
    def play(trace: TraceBuilder) -> None:
        trace.elect("S1", 1, by="S2")
        trace.append_and_save("S1 S2", entry)
        for server in servers:
            trace.emit(ev.Committed, server, 1)
            trace.emit(ev.Applied, server, 1, None, None, repeated)

    return play


def restarted(term: int, kept_index: int, saved: bool = True) -> Play:
    """S2 has an entry, which its disk has kept or not, and comes back like this."""

    def play(trace: TraceBuilder) -> None:
        trace.follow(1, "S2")
        trace.save("S2")
        trace.append("S2", no_op(1))
        if saved:
            trace.save("S2")
        trace.emit(ev.Crashed, "S2")
        trace.emit(ev.Restarted, "S2", term, None, kept_index, (), 0)

    return play


def on_a_lossy_link(*events: tuple[object, ...]) -> Play:
    return emits((ev.LinkChanged, "S1", "S2", LOSSY), *events)


def arrives(number: int) -> tuple[object, ...]:
    return ev.MessageDelivered, number, "S1", "S2", HEARTBEAT


def denied(reason: Reason, pre_vote: bool = False) -> Play:
    return emits((ev.VoteDenied, "S2", "S1", 2, reason, pre_vote))


def role(*changes: tuple[str, object, int], first: Play = nothing) -> Play:
    return emits(*((ev.RoleChanged, *change) for change in changes), first=first)


def halted(**fault: object) -> Play:
    return emits((ev.DiskChanged, "S1", DiskState(**fault)), (ev.Halted, "S1", "its disk"))  # type: ignore[arg-type]


QUORUM = (ev.QuorumHeard, "S1", 1.0, 10_000.0)


def came_to(play: Play) -> dict[str, int]:
    trace = TraceBuilder(config=Config(leader_guard=True))  # some situations need a lease
    play(trace)
    return trace.monitor.coverage.first_seen
