"""The argument `views` of a lab, a replay and a challenge."""

import pytest

from raftcore import Cluster
from raftcore.errors import ConfigError
from widgets import Lab, Replay
from widgets.course import Challenge

MAKERS = {
    "Lab": lambda **options: Lab(Cluster(), playing=False, **options),
    "Replay": lambda **options: Replay(Cluster(), **options),
    "Challenge": lambda **options: Challenge("Three split votes", **options),
}


def left_out(lab: Lab) -> set[str]:
    classes = {name for row in lab.children for name in row._dom_classes}
    return {name for name in ("ring", "plot", "logs", "stores") if f"rl-without-{name}" in classes}


@pytest.mark.parametrize("make", MAKERS.values(), ids=MAKERS)
def test_a_lab_opens_with_all_views_or_with_those_in_any_collection(make):
    with make() as lab:
        assert left_out(lab) == set()
    for views in (["logs", "ring", "logs"], {"ring", "logs"}, iter(("ring", "logs"))):
        with make(views=views) as lab:
            assert left_out(lab) == {"plot", "stores"}


@pytest.mark.parametrize(
    "views, advice",
    [
        ("logs", 'must be a list, such as views=["logs"]'),
        ("kvStore", 'must be a list, such as views=["stores"]'),
        (2, "views=2 must be a list"),
        ([], "views is empty"),
        (["ring", "kvStore"], "'kvStore' is not a view; did you mean \"stores\"?"),
        (["Cluster"], 'did you mean "ring"?'),
        (["Commit index"], 'did you mean "plot"?'),
        (["log"], 'did you mean "logs"?'),
        (["timeline"], "'timeline' is not a view; the views are"),
        ([None], "None is not a view"),
    ],
)
def test_bad_views_are_explained_and_leave_the_open_lab_alone(views, advice):
    cluster = Cluster()
    with Lab(cluster, playing=False) as lab:
        with pytest.raises(ConfigError) as error:
            Lab(cluster, views=views)
        assert not lab.is_closed
    assert advice in str(error.value)
    assert '"ring", "plot", "logs" and "stores"' in str(error.value)
