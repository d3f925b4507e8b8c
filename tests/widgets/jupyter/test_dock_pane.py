"""One pane beside the notebook shows one lab at a time, and ends with it."""

import pytest

from raftcore import Cluster
from raftcore.errors import ControlError
from widgets import Lab
from widgets.jupyter.dock_pane import dock_pane


def shown_model() -> str:
    sidecar = dock_pane._sidecar
    assert sidecar is not None
    [output] = sidecar.outputs
    return str(output["data"]["application/vnd.jupyter.widget-view+json"]["model_id"])


def test_a_second_lab_takes_the_place_of_the_first_in_the_same_pane():
    with Lab(Cluster(size=3)).dock() as first:
        pane = dock_pane._sidecar
        assert shown_model() == first.model_id
        with Lab(Cluster(size=3)).dock() as second:
            assert shown_model() == second.model_id
            assert dock_pane._sidecar is pane


def test_a_pane_that_a_person_closed_stops_time_and_opens_again():
    with Lab(Cluster(size=3)).dock() as lab:
        pane = dock_pane._sidecar
        lab._watch(watched=True)
        lab._watch(watched=False)
        assert not lab.playing
        lab.dock()
        assert dock_pane._sidecar is not pane
        assert pane.comm is None


def test_the_pane_closes_after_the_cell_that_has_ended_its_lab():
    lab = Lab(Cluster(size=3)).dock()
    dock_pane._close_if_unused(None)
    assert shown_model() == lab.model_id
    lab._cells = {"cell"}
    lab._leave_cell("cell")
    dock_pane._close_if_unused(None)
    assert dock_pane._sidecar is None


def test_a_closed_lab_can_not_be_docked():
    lab = Lab(Cluster(size=3))
    lab.close()
    with pytest.raises(ControlError, match="closed"):
        lab.dock()
    assert dock_pane._sidecar is None
