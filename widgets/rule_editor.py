"""The rule editor: change a rule of Figure 2, run the lab with it, and hunt for a counterexample.

The browser asks for each run of a hunt. So a hunt needs no thread, and clicks come in between.
"""

import re
from collections.abc import Collection, Generator
from inspect import getsource
from random import Random

import traitlets

from raftcore import FIGURE_2, Cluster, Config, Rules
from raftcore._support.reprs import short_repr
from raftcore.checks.format import counted
from raftcore.checks.violation import RuleFailure
from raftcore.custom_rules.edited_rule import FILE, EditedRule
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.fuzz.fault_mix import FaultMix
from raftcore.fuzz.guided_run import GuidedRun
from raftcore.fuzz.hunt import DEFAULT_RUNS, Counterexample, minimize
from raftcore.fuzz.runner import run_seed
from raftcore.vocabulary.errors import ConfigError, ControlError, RaftLabError, RuleError
from widgets.assets import read_assets
from widgets.jupyter.boxes import LayoutLike, place
from widgets.lab import Lab
from widgets.play.commands import UiCommand
from widgets.play.frame import Frame
from widgets.play.opening import skip_to_first_election
from widgets.play.player import CLOSED, Player
from widgets.play.player_commands import open_run, show_from_start
from widgets.views.base import View
from widgets.views.rule_editor.state import RuleEditorState, RuleText, Suggestion

RULES = (
    "answer_request_vote",
    "start_election",
    "handle_request_vote_reply",
    "answer_append_entries",
    "handle_append_entries_reply",
    "advance_commit_index",
)
"""Their source is read from election.py and replication.py of raftcore/consensus."""

MAX_REPLAYS = 60
"""The maximum number of replays for shrinking. It is low because shrinking blocks the lab."""


def source_of(rule: str) -> str:
    return getsource(getattr(Rules(), rule)).rstrip()


def suggestion() -> Suggestion:
    """Remove the election restriction (§5.4.1), which a hunt shows within a few runs."""
    lines = source_of("answer_request_vote").split("\n")
    place = next(place for place, line in enumerate(lines) if "up_to_date =" in line)
    lines[place] = "    up_to_date = True"
    return {
        "rule": "answer_request_vote",
        "sentence": "Why must a voter check the candidate's log? Write up_to_date = True in line "
        f"{place + 1}, and hunt for a run that goes wrong.",
        "line": place + 1,
        "text": "\n".join(lines),
    }


class RunFromEmptyLogs(GuidedRun):
    """A run without given logs, so that a reader can see where each entry came from."""

    @staticmethod
    def _draw(
        seed: int, random: Random, rules: Rulebook, excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        return GuidedRun._draw(seed, random, rules, {*excluded, "initial_logs"})  # noqa: SLF001  its base


class RuleEditor(View):
    """An editor for the rules of Figure 2: change one, run it, and hunt for a counterexample.

    All servers follow the one rule that is shown, in clusters with the settings of `FIGURE_2`.

    Args:
        lab: The lab in which the runs open.
        edited: An edited rule to start with, instead of Raft's own source.
        layout: An ipywidgets layout, or a dict such as `{"width": "50%"}`.

    Raises:
        ConfigError: The lab is not a `Lab`.
    """

    rules: "traitlets.List[RuleText]" = traitlets.List().tag(sync=True)
    suggestion = traitlets.Dict().tag(sync=True)
    _esm = read_assets("js/dist/rule_editor.js")
    _css = read_assets("views/rule_editor/rule_editor.css")

    def __init__(
        self, lab: Lab, edited: EditedRule | None = None, *, layout: LayoutLike = None
    ) -> None:
        self._status = ""
        self._error = ""
        self._cluster: Cluster | None = None
        """The cluster that the button Run has started."""
        self._hunt: Generator[str, None, str] | None = None
        """The hunt in progress (`_search`). Each request of the browser advances it by one step."""
        self._steps = 0
        given: object = lab
        if not isinstance(given, Lab):
            raise ConfigError(f"{short_repr(lab)} is not a lab; write RuleEditor(Lab(cluster))")
        super().__init__()
        place(self, layout)
        texts = {edited.rule: edited.source} if edited else {}
        names = sorted(RULES, key=lambda name: name not in texts)  # the edited rule comes first
        self.rules = [
            RuleText(name=name, source=source_of(name), text=texts.get(name, source_of(name)))
            for name in names
        ]
        self.suggestion = dict(suggestion())
        self.follow(lab._player)  # noqa: SLF001  it is a part of that lab

    def handle_locally(self, command: UiCommand) -> bool:
        try:
            match command:
                case {"type": "RunRule", "rule": str(rule), "source": str(source)}:
                    self._run_lab(rule, self._begin(rule, source))
                case {"type": "StartHunt", "rule": str(rule), "source": str(source)}:
                    self._hunt = self._search(rule, self._begin(rule, source))
                    self._continue_hunt()
                case {"type": "ContinueHunt"}:
                    self._continue_hunt()
                case {"type": "StopHunt"}:
                    if self._hunt:
                        self._hunt = None
                        self._status = "The hunt was stopped."
                case _:
                    return False
        except RaftLabError as error:
            self._hunt = None
            self._status = ""
            self._error = str(error)
        return True

    def _begin(self, rule: str, source: str) -> Rulebook:
        """Forget the latest outcome, and execute the text. Raises RuleError and ConfigError."""
        self._hunt = None
        self._cluster = None
        self._status = ""
        self._error = ""
        return Rulebook(everywhere=Rules(**{rule: EditedRule(rule, source).define()}))

    def _prepare_player(self) -> Player:
        """Clear the player's notice and end its introduction, as any click does, and return it."""
        player = self._player
        if player is None or player.closed:
            raise ControlError(CLOSED)
        player.notice = ""
        player.confirmation = ""
        player.end_introduction()
        return player

    def _run_lab(self, rule: str, rules: Rulebook) -> None:
        player = self._prepare_player()
        cluster = Cluster(config=FIGURE_2, rules=rules)
        skip_to_first_election(cluster)
        show_from_start(player, cluster, f"Your {rule}")
        player.play()
        self._cluster = cluster
        self._status = f"The lab has a new run, in which all servers follow your {rule}."

    def _continue_hunt(self) -> None:
        if self._hunt is not None:
            self._steps += 1
            try:
                self._status = next(self._hunt)
            except StopIteration as end:
                self._hunt = None
                self._status = end.value

    def _search(self, rule: str, rules: Rulebook) -> Generator[str, None, str]:
        """Yield the status before each step, and return the outcome. Raises RuleError."""
        self._prepare_player().pause()
        for seed in range(DEFAULT_RUNS):
            yield f"Hunting: run {seed + 1:,} of {DEFAULT_RUNS:,}, with random faults …"
            failure = run_seed(seed, rules, config=FIGURE_2, run_type=RunFromEmptyLogs).failure
            if failure is None:
                continue
            if isinstance(failure.violation, RuleFailure):
                raise RuleError(failure.violation.sentence)
            yield f"Run {seed + 1:,} went wrong. Looking for a shorter one …"
            found = minimize(seed, failure, rules, max_replays=MAX_REPLAYS, usual=FIGURE_2)
            return self._show_counterexample(rule, found)
        return f"No violation in {DEFAULT_RUNS:,} runs. That does not prove the rule correct."

    def _show_counterexample(self, rule: str, found: Counterexample) -> str:
        player = self._prepare_player()
        cluster = found.cluster()
        show_from_start(player, cluster, f"Counterexample to your {rule}")
        open_run(player, cluster, playing=False)
        if cluster.violations:
            player.notice = ""  # the narration states the violation
        actions = counted(len(found.scenario.actions), "action")
        return (
            f"The hunt found a run of {actions} that goes wrong. The lab shows the moment when it "
            "does: rewind it to see how it happened."
        )

    def view_state(self, frame: Frame) -> RuleEditorState:
        cluster = self._cluster
        error = self._error
        if cluster and not error:
            error = cluster.simulation.ending_error.removeprefix("RuleError: ")
        place = re.search(rf"line (\d+) of {FILE}", error)
        return {
            "status": "" if error else self._status,
            "error": error,
            "line": int(place[1]) if place else 0,
            "hunt_step": self._steps if self._hunt else 0,
        }

    def release_trace(self) -> None:
        super().release_trace()
        self._cluster = None
        self._hunt = None
