"""Ends a counterexample at its first harm.

The search prefers a harm that a client can see, but that may come long after an entry was lost.
"""

from collections.abc import Iterator
from itertools import islice

from msgspec.structs import replace

from raftcore.checks.invariants.commitment import LeaderCompleteness
from raftcore.checks.invariants.log import LeaderAppendOnly
from raftcore.checks.violation import Violation
from raftcore.course.exams.harm_runs import HARMS
from raftcore.fuzz.reports.counterexample import Counterexample
from raftcore.statemachine.sentence_text import describe_entry
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import LEADER, Index, Term
from raftcore.vocabulary.events import Committed, EntriesAppended, LogTruncated, RoleChanged
from raftcore.vocabulary.messages import Entry


def until_first_harm(counterexample: Counterexample) -> Counterexample | None:
    """The run up to its first harm; None if it only gives a committed command another term."""
    with counterexample.cluster() as cluster:
        harms = [
            violation
            for violation in (counterexample.violation, *cluster.violations)
            if violation.property in HARMS and not _has_same_command(violation, cluster.trace)
        ]
        harms += _losses_by_leaders(cluster.trace)
    if not harms:
        return None
    harm = min(harms, key=lambda violation: violation.evidence[-1])
    scenario = counterexample.scenario.until(harm.at_ms)
    return replace(counterexample, scenario=scenario, violation=harm)


def _has_same_command(violation: Violation, trace: Trace) -> bool:
    """Whether its two entries differ only in their terms, so that no command is lost yet."""
    places = {(entry.log_index, entry.term) for entry in violation.entries}
    commands = {
        replace(entry, term=0)
        for event in trace
        if isinstance(event, EntriesAppended)
        for index, entry in enumerate(event.entries, event.first_index)
        if (index, entry.term) in places
    }
    return len(places) == 2 and len(commands) == 1


def _losses_by_leaders(trace: Trace) -> Iterator[Violation]:
    """The committed commands that a leader lacks when it wins, or deletes later.

    The check of Leader Completeness does not suffice. It looks at a log only at the election, and
    stops at the first entry that has another term.
    """
    commits: dict[Index, tuple[Entry, Term]] = {}
    for position, event in enumerate(trace):
        if not isinstance(event, Committed | LogTruncated | RoleChanged):
            continue
        server = trace.view_after(position + 1).servers[event.server]
        if isinstance(event, Committed):
            for index, entry in enumerate(islice(server.log, event.index), 1):
                commits.setdefault(index, (entry, server.current_term))
            continue
        if server.role is not LEADER:
            continue
        name = LeaderCompleteness.name
        verb = "lacks"
        log = server.log
        if isinstance(event, LogTruncated):  # It may write the same commands again at once.
            name = LeaderAppendOnly.name
            verb = "deletes"
            log = trace.view_at(event.at_ms).servers[event.server].log
        commands = dict(enumerate((entry.command for entry in log), 1))
        for index, (entry, term) in commits.items():
            if term <= server.current_term and commands.get(index) != entry.command:
                sentence = (
                    f"{server.id}, the leader of term {server.current_term}, {verb} "
                    f"{describe_entry(entry)} at index {index}, committed in term {term}"
                )
                yield Violation(name, event.at_ms, sentence, (server.id,), (position,))
