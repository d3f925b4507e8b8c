"""A check is used only if the facts that it needs are known."""

import pytest

from raftcore.checks.dispatch import handlers_of, on
from raftcore.checks.invariants import INVARIANTS
from raftcore.checks.vacuity import possibly_hidden, unchecked_invariants
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.facts import Facts


class Check:
    @on(ev.Applied)
    def always(self, position: int, event: ev.Applied) -> None: ...

    @on(ev.Committed, needs=Facts.FIGURE_2)
    def with_log(self, position: int, event: ev.Committed) -> None: ...

    @on(ev.EntriesAppended, unless=Facts.FIGURE_2)
    def without_log(self, position: int, event: ev.EntriesAppended) -> None: ...


@pytest.mark.parametrize(
    "known, handled", [(Facts.FIGURE_2, ev.Committed), (Facts.OUTCOMES, ev.EntriesAppended)]
)
def test_handlers_are_chosen_by_the_known_facts(known: Facts, handled: type) -> None:
    assert [event_type for event_type, _ in handlers_of(Check(), known)] == [ev.Applied, handled]


@pytest.mark.parametrize("known", [Facts.ALL, Facts.FIGURE_2, Facts.OUTCOMES])
def test_the_premise_of_a_checked_invariant_can_be_recognised(known: Facts) -> None:
    assert all(known >= one.premise.needs for one in INVARIANTS if known >= one.needs)


def test_nothing_is_left_out_for_the_built_in_raft() -> None:
    assert not unchecked_invariants(Facts.ALL)
    assert not possibly_hidden(Facts.ALL)


def test_a_mixed_cluster_knows_only_what_all_servers_report() -> None:
    view = Trace(["S1", "S2", "S3"], [ev.NodeStarted(0.0, "S2", "MyRaft")]).view()
    assert view.servers["S1"].known is Facts.ALL
    assert view.known is Facts.FIGURE_2
