"""Whether a counterexample depends on pipelining, which Figure 2 lacks.

Our leader advances nextIndex when it sends entries, and only a refusal makes it send them again.
No setting turns that off, so the run is repeated with a leader that treats nextIndex as Figure 2
does.
"""

from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.fuzz.reports.counterexample import Counterexample
from raftcore.fuzz.runner import replay, with_long_timeout
from raftcore.vocabulary.basic_types import REPLICATE, ServerId


def depends_on_pipelining(counterexample: Counterexample, rules: Rules) -> bool:
    """Whether the same faults no longer violate the property with the nextIndex of Figure 2."""
    if _is_violated(counterexample, _without_pipelining(rules)):
        return False
    # A replay sees only what a check reports, and the first harm may be a loss that none does.
    return _is_violated(counterexample, rules)


def _is_violated(counterexample: Counterexample, rules: Rules) -> bool:
    violation = counterexample.violation
    rulebook = with_long_timeout(rules)
    failure = replay(counterexample.scenario, rulebook, violation.property, violation.at_ms)
    return failure is not None


def _without_pipelining(rules: Rules) -> Rules:
    """These rules, but sending leaves nextIndex alone, and a heartbeat repeats what is unanswered.

    All other messages stay the same, since other timing alone could prevent the violation.
    """

    def start_append_entries(me: NodeState, follower: ServerId) -> None:
        progress = me.progress[follower]
        next_index = progress.next_index
        if progress.state is REPLICATE and progress.in_flight:
            progress.next_index = progress.in_flight[-1] + 1
        rules.start_append_entries(me, follower)
        progress.next_index = next_index

    def start_heartbeat(me: NodeState, follower: ServerId) -> None:
        progress = me.progress[follower]
        if progress.state is REPLICATE and progress.in_flight:
            progress.in_flight.clear()
            start_append_entries(me, follower)
        else:
            rules.start_heartbeat(me, follower)

    return rules.replace(start_append_entries=start_append_entries, start_heartbeat=start_heartbeat)
