"""All scenes by name, and the stage that shows them in the notebook's kernel."""

import json
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any, NamedTuple

from helpers import screen_runs
from helpers.notebooks import code_cells
from helpers.waiting import wait_until
from ipywidgets import Widget

from browser.screen import moments
from browser.screen.lab_cells import build_cluster, lab_cells
from browser.screen.read_back import differences
from raftcore import RECIPES, Cluster
from raftcore.course import CHALLENGES
from widgets import Lab, Step, Story
from widgets.course import Challenge
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.views.base import View

SLICE_MS = 10


class Stage:
    """Shows one scene after the other, in the same lab where possible: a new one takes a second."""

    def __init__(self) -> None:
        self.lab: Any = None
        self._is_reusable = False

    @property
    def _player(self) -> Player:
        return self.lab._player

    def open(self, name: str) -> None:
        SCENES[name].set_up(self)

    def _replace_lab(self, lab: Lab) -> None:
        if self.lab:
            self.lab.remove()
        self.lab = lab.add_class(f"lab-{lab.model_id}")
        self._is_reusable = False

    def _reset(self) -> None:
        if not self._is_reusable:
            self._replace_lab(Lab(Cluster(), playing=False).dock())
            self._is_reusable = True
        for branch in reversed(self._player.playhead.branches[1:]):
            handle_command(self._player, {"type": "DeleteRun", "run": branch.number})

    def show_cluster(self, build: Callable[[], Cluster]) -> None:
        self._reset()
        cluster = build()
        self.lab.show(cluster, cluster.now_ms, playing=False)

    def show_alone(self, build: Callable[[], Cluster], **options: bool) -> None:
        self._replace_lab(Lab(build(), playing=False, **options).dock())

    def show_recipe(self, name: str) -> None:
        self._reset()
        handle_command(self._player, {"type": "OpenRecipe", "name": name})

    def show_challenge(self, name: str) -> None:
        self._replace_lab(Challenge(name).dock())

    def show_story(self) -> None:
        """A step that points at an entry far from the newest."""
        run = moments.twenty_commands_and_a_partition()
        step = Step(run.now_ms, "Entry 6 is committed.", show=["ring", "logs"], entry=6)
        self._replace_lab(Story("A partition", run, [step]).lab().dock())
        handle_command(self._player, {"type": "GoToStep", "index": 0, "play": False})

    def show_introduction(self) -> None:
        """The tour's first cell, paused once the first store has the write."""
        self._run_cells(code_cells("00_tour.ipynb")[:1])
        with self._player.playhead.lock:
            self._player.set_visible(True)
            while not any(it.encoded_store for it in self.lab.cluster.view.servers.values()):
                self._player.advance(SLICE_MS)
            self.lab.pause()

    def show_wrong_answer(self) -> None:
        self._run_cells(code_cells("exercises/04_answer_append_entries.ipynb")[:2])
        self.play(1_000)
        assert self.lab.cluster.rule_difference

    def _run_cells(self, cells: list[str]) -> None:
        names: dict[str, Any] = {}
        exec("\n".join(cells), names)
        self._replace_lab(names["lab"])

    def play(self, span_ms: int) -> None:
        """Play this span at once, or until the lab pauses by itself."""
        self._player.end_introduction()
        with self._player.playhead.lock:  # so that no real time passes
            self.lab.play()
            for _ in range(0, span_ms, SLICE_MS):
                self._player.advance(SLICE_MS)
            self.lab.pause()

    def fork(self) -> None:
        """Continue in a fork in which one server has crashed or restarted."""
        fork = self.lab.cluster
        original = fork.trace
        handle_command(self._player, {"type": "ForkRun"})
        wait_until(lambda: fork.trace is not original or self.lab.notice)
        if fork.trace is original:  # the screen shows the refusal instead
            assert fork.violations, "only a run that is not deterministic can't be forked"
            return
        name = fork.leader or fork.server_ids[0]
        change = fork.crash if fork.view.servers[name].alive else fork.restart
        change(name)
        self.play(200)

    def flush(self) -> dict[str, Any]:
        """Send what the page lacks, and say what it has once it has caught up."""
        self._player.flush()
        widgets = list(_descendants(self.lab))
        panels = [it for it in widgets if "rl-panel" in it._dom_classes]
        return {
            "selector": f".lab-{self.lab.model_id}",
            "views": sum(isinstance(it, View) for it in widgets),
            "panels": [panel.watched for panel in panels],
            "atMs": self.lab.shown_ms,
        }

    def compare(self, runs: list[dict[str, Any]]) -> list[str]:
        """How what was read from the page differs from the views of the runs on display."""
        texts: list[str] = []
        for run, moment in zip(runs, self._player.playhead.moments, strict=True):
            texts += differences(run, moment.view, moment.branch.run.trace)
        return texts

    def answer(self, request: str) -> str:
        """Call a method. Its name and arguments, and the result, are JSON."""
        method, *arguments = json.loads(request)
        return json.dumps(getattr(self, method)(*arguments))


def _descendants(widget: Widget) -> Iterator[Any]:
    yield widget
    for child in getattr(widget, "children", ()):
        yield from _descendants(child)


class Scene(NamedTuple):
    set_up: Callable[[Stage], None]
    panel: str | None = None
    """The title of the tab that is open at first."""


def _cluster(build: Callable[[], Cluster]) -> Scene:
    return Scene(partial(Stage.show_cluster, build=build))


def _alone(build: Callable[[], Cluster], panel: str | None = None, **options: bool) -> Scene:
    return Scene(partial(Stage.show_alone, build=build, **options), panel)


MOMENTS = {
    "1 tour": Scene(Stage.show_introduction),
    "2 majority commits": _alone(moments.majority_commits),
    "2 minority is asked": _alone(moments.minority_is_asked),
    "2 only the minority has Berlin": _cluster(moments.readme_partition),
    "3 figure 7": _alone(moments.figure_7, "Messages", show_match_index=True),
    "3 figure 8": _alone(RECIPES["Figure 8"].cluster, "Messages", show_match_index=True),
    "4 challenge": Scene(partial(Stage.show_challenge, name="All servers replaced")),
    "4 wrong answer": Scene(Stage.show_wrong_answer),
    "5 nine servers": _alone(moments.nine_under_load),
    "6 bank": _alone(moments.bank),
    "6 job queue": _alone(moments.job_queue),
    "7 twenty commands": _cluster(moments.twenty_commands),
    "7 twenty commands and a partition": _cluster(moments.twenty_commands_and_a_partition),
}
STORES = {
    **{f"{size} servers": _cluster(partial(moments.six_keys, size)) for size in range(3, 10)},
    "eight short writes": _cluster(moments.eight_short_writes),
    "twenty keys": _cluster(screen_runs.two_leaders),
    "similar values": _cluster(screen_runs.nine_servers),
    "odd values": _cluster(screen_runs.odd_values),
    "100 keys": _cluster(moments.many_keys),
}
RANDOM_MOMENTS = {
    f"{size} servers, seed {seed}": _cluster(partial(moments.random_faults, size, seed))
    for size in (3, 5, 9)
    for seed in range(9)
}
GROUPS = {
    "stores": STORES,
    "labs": {
        f"{name} cell {position}": _cluster(partial(build_cluster, name, position))
        for name, position in lab_cells()
    },
    "recipes": {f"recipe {it}": Scene(partial(Stage.show_recipe, name=it)) for it in RECIPES},
    "challenges": {
        f"challenge {it}": Scene(partial(Stage.show_challenge, name=it)) for it in CHALLENGES
    },
}
SCENES = (
    {"story": Scene(Stage.show_story), "long conflict": _cluster(moments.long_conflict)}
    | {"stalled commands": _cluster(moments.stalled_commands)}
    | MOMENTS
    | RANDOM_MOMENTS
    | {name: it for group in GROUPS.values() for name, it in group.items()}
)
