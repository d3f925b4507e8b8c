"""Code that changes a run which is no longer on display is told so once.

Any warning that a test does not expect is an error.
"""

from collections.abc import Callable, Iterator

import pytest

from raftcore import Cluster
from raftcore.vocabulary.actions import Crash
from widgets import Lab
from widgets.play.player_commands import handle_command

pytestmark = pytest.mark.filterwarnings("error::UserWarning")

CHANGES: dict[str, Callable[[Cluster], object]] = {
    "crash": lambda cluster: cluster.crash("S1"),
    "cut": lambda cluster: cluster.cut("S1", "S4"),
    "schedule": lambda cluster: cluster.act(Crash(5_000.0, "S1")),
    "client": lambda cluster: cluster.client("C1").set("x", 1),
    "run_for": lambda cluster: cluster.run_for(10),
    "step": lambda cluster: cluster.step(),
}


@pytest.fixture
def lab() -> Iterator[Lab]:
    cluster = Cluster(size=5, seed=7)
    cluster.run_for(1_000)
    cluster.crash("S2")
    cluster.crash("S3")
    with Lab(cluster, playing=False) as lab:
        yield lab


@pytest.mark.parametrize("change", CHANGES)
def test_a_change_after_undo_warns_once_at_the_line_of_the_user(lab: Lab, change: str):
    cluster = lab.cluster
    lab.undo()
    with pytest.warns(UserWarning, match=r"lab\.cluster") as said:
        CHANGES[change](cluster)
    assert [warning.filename for warning in said] == [__file__]
    assert "lab.cluster" in lab.notice
    cluster.crash("S5")
    assert not cluster.view.servers["S5"].alive


def test_a_run_that_a_second_undo_has_replaced_warns_too(lab: Lab):
    lab.undo()
    cluster = lab.cluster
    lab.undo()
    with pytest.warns(UserWarning, match=r"lab\.cluster"):
        cluster.crash("S1")


def test_runs_on_display_and_those_of_a_closed_lab_do_not_warn(lab: Lab):
    cluster = lab.cluster
    lab.undo()
    fork = lab.cluster
    handle_command(lab._player, {"type": "SelectRun", "run": 1})
    cluster.crash("S1")
    fork.crash("S1")
    handle_command(lab._player, {"type": "StopComparing"})
    lab.close()
    fork.crash("S4")
