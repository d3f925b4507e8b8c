"""Says what a hunt without a failure has not tested, so that it does not pass for a success.

A property is "exercised" if a run got into a state in which it could have been violated.
"""

from collections.abc import Collection, Iterator, Mapping

from raftcore._support.reprs import short_repr
from raftcore.fuzz.application import TERMINATION
from raftcore.fuzz.reports.run_statistics import RunStatistics
from raftcore.user_code.applications.bytecode import can_return
from raftcore.user_code.applications.functions import Function


def untested_properties(
    statistics: RunStatistics, wanted: str | None, invariants: Collection[str]
) -> Iterator[str]:
    """Yield a sentence for the wanted property and each of these invariants, if never checked."""
    for name in invariants:
        if wanted in (None, name) and not statistics.properties[name]:
            yield (
                f"the invariant {name} was never checked: it reads a key that is missing, it lacks "
                "its `return`, or the store never changed. Check the spelling of its keys, and the "
                "hunt's setup"
            )
    if wanted is None or wanted in invariants or wanted in statistics.observed_rules:
        return
    if statistics.is_hidden(wanted):
        yield (
            f"{wanted} was not checked, because the nodes do not report the data it needs. Choose "
            "another property, or leave out `wanted`"
        )
    elif statistics.properties.get(wanted) == 0:  # the rules of a node's steps are not counted
        yield (
            f"no run exercised {wanted}. Pass more seeds, or a config and faults with which it "
            "can be violated"
        )


def vain_reads_remark(statistics: RunStatistics) -> str:
    """A line for each invariant that has read only missing keys, which a correct one may do too."""
    return "\n".join(
        f"the invariant {name} has read only keys that never existed, such as "
        f"{short_repr(min(keys, key=str))}; check their spelling"
        for name, keys in statistics.keys_read_in_vain.items()
        if keys and statistics.properties[name]
    )


def unjudged_programs(
    statistics: RunStatistics, programs: Mapping[str, Function], endless_in_trial: set[str]
) -> Iterator[str]:
    """Yield a sentence for unfinished programs that seem stuck, or that few runs could judge.

    `endless_in_trial` are those that did not finish in the run without faults before the hunt. A
    program without a way out of its `while True` is not meant to finish, so it is left out.
    """
    unfinished_names = {
        name for name in statistics.commands.unfinished if can_return(programs[name])
    }
    endless_names = endless_in_trial | statistics.endless
    for name in sorted(unfinished_names & endless_names):
        yield (
            f"{name} did not finish even without faults, so it may have a deadlock. At the end of "
            f'one run, {statistics.commands.waits[name]}. Pass ignore="{TERMINATION}" if it is '
            "meant to run for ever or for very long"
        )
    names = sorted(unfinished_names - endless_names)
    checked_runs = statistics.properties[TERMINATION]
    if names and 2 * checked_runs < statistics.runs:
        yield (
            f"{', '.join(names)} did not always finish, and {TERMINATION} could be checked in only "
            f"{checked_runs:,} of {statistics.runs:,} runs. Pass on_progress=print to see where "
            f'programs wait, or ignore="{TERMINATION}" if they may rightly wait'
        )
