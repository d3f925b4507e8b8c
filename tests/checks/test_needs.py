"""A check is used only if the facts that it needs are known."""

import pytest

from raftcore.checks.invariants import INVARIANTS
from raftcore.checks.monitor import check_trace
from raftcore.checks.needs import (
    applicable_properties,
    possibly_hidden,
    recognisable_situations,
    unchecked_invariants,
)
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.known import Known


@pytest.mark.parametrize("known", [Known.ALL, Known.FIGURE_2, Known.OUTCOMES])
def test_the_premise_of_a_checked_invariant_can_be_recognised(known: Known) -> None:
    premises = {one.premise for one in applicable_properties(known)}
    assert premises
    assert premises <= recognisable_situations(known)


@pytest.mark.parametrize("known", Known)
def test_an_invariant_that_is_left_out_is_reported_as_unchecked(known: Known) -> None:
    left_out = {one.name for one in INVARIANTS if one not in applicable_properties(known)}
    assert left_out <= set(unchecked_invariants(known))


@pytest.mark.parametrize("is_opaque", [False, True])
def test_a_saved_term_is_judged_only_if_the_disk_is_known(is_opaque: bool) -> None:
    events: list[ev.Event] = [
        ev.NodeStarted(0.0, "S1", "MyRaft", is_opaque),
        ev.RoleChanged(1.0, "S1", LEADER, 2),
        ev.Synced(2.0, "S1", 1, None, 0),
    ]
    violated = {violation.property for violation in check_trace(Trace(["S1"], events))}
    assert ("Monotonic Term" in violated) is not is_opaque


def test_nothing_is_left_out_for_the_built_in_raft() -> None:
    assert not unchecked_invariants(Known.ALL)
    assert not possibly_hidden(Known.ALL)


def test_a_mixed_cluster_knows_only_what_all_servers_report() -> None:
    view = Trace(["S1", "S2", "S3"], [ev.NodeStarted(0.0, "S2", "MyRaft")]).view()
    assert view.servers["S1"].known is Known.ALL
    assert view.known is Known.FIGURE_2
