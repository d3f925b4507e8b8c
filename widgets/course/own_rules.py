"""`try_it`: lets the servers of the running lab follow a rule that you have written."""

from collections.abc import Callable
from math import nextafter
from typing import Any

from IPython.display import display

from raftcore import FIGURE_2, Cluster, Rules
from raftcore._support.console import unattended
from raftcore.arguments.public import public_function
from raftcore.cluster.api.forks import begin_fork
from raftcore.cluster.control.run_control import control_of
from raftcore.cluster.control.scripting import run_until_view
from raftcore.course.grading import EXERCISES
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.explaining_rules import ExerciseRules
from raftcore.course.grading.first_difference import run_before_difference
from raftcore.errors import ConfigError, RuleError
from raftcore.vocabulary.actions import SwapRules
from raftcore.vocabulary.basic_types import ServerId
from widgets.jupyter import cell_outputs
from widgets.lab import Lab, switch_lab
from widgets.story import StoryLab

SOON_MS = 1_000.0
"""How far the lab's own run is searched for a difference, in simulated time."""


@public_function
def try_it(server: ServerId | None = None, **rules: Callable[..., Any]) -> None:
    """Run your own rules in the lab, which pauses where they first differ from Raft's.

    Each call forks the run of the open lab, or docks a new lab if none is open. After a difference,
    the fork begins just before it. If the rules of earlier calls can't be replayed, the fork begins
    where the first call did.

    If all servers use an exercise's rule and no difference appears within a simulated second, this
    searches for one: first in runs of three servers with plain writes, and then in larger random
    runs. It shows the moment before the difference. So your rule is called more often than the lab
    shows.

    Args:
        server: The only server that uses your rules. By default, all do.
        **rules: Your functions, by the names of the rules that they replace.

    Raises:
        ConfigError: No rule is given, a name is unknown, or a function does not accept its rule's
            arguments.
        ServerNotFound: The server is not in the lab's cluster.

    Examples:
        In a notebook::

            try_it(answer_request_vote=mine)
            try_it(answer_request_vote=mine, server="S2")
    """
    if not rules:
        raise ConfigError("try_it was given no rule; write try_it(answer_request_vote=mine)")
    rule_table = Rules(**rules)
    lab = _open_lab()
    was_playing = lab.playing
    lab.pause()
    run = _fork_for_try(lab.cluster)
    with control_of(run).one_gesture():  # so that one Undo takes back both swaps
        if server is not None:
            run.swap_rules(Rules())  # the others may still follow rules of an earlier try
        run.swap_rules(rule_table, server)
    needs_search = server is None and _needs_search(run, rule_table)
    other_run = _run_with_difference(rule_table) if needs_search else None
    if other_run is None:
        subject = f"Only {server} follows" if server else "All servers follow"
        text = (
            f"{subject} your {', '.join(rules)} from {run.now_ms:,.0f} ms on, "
            f"in the run with seed {run.scenario.seed}."
        )
        switch_lab(lab, run, run.now_ms, playing=was_playing)
    else:
        text = (
            f"Your {', '.join(rules)} behaved like Raft in the first run, "
            "so the lab now shows another one, in which it does not."
        )
        # Unlike `switch_lab`, `show` leaves the user's cluster on its own run.
        lab.show(other_run, other_run.now_ms, playing=was_playing)
    text = f"{text} The lab pauses at the first difference from Raft."
    if needs_search and other_run is None:
        text = f"{text} A short search found none, but `grade` also tries rarer situations."
    # Markdown wraps between words, unlike plain text.
    display({"text/markdown": text, "text/plain": text}, raw=True)


@unattended()
def _needs_search(run: Cluster, rules: Rules) -> bool:
    """Whether an exercise's rule is among these, and this run won't show a difference soon."""
    return bool(_exercises_of(rules)) and not _differs_soon(run)


@unattended()
def _run_with_difference(rules: Rules) -> Cluster | None:
    """Find a run in which the rules are about to differ from Raft's."""
    # As in grading, a teacher's exercise replaces the built-in one for the same rule.
    return run_before_difference(_exercises_of(rules)[-1], rules)


def _exercises_of(rules: Rules) -> list[Exercise]:
    return [exercise for exercise in EXERCISES.values() if exercise.rule in rules.custom]


def _differs_soon(run: Cluster) -> bool:
    try:
        fork = run.fork()
        run_until_view(
            fork, lambda view: fork.rule_difference or view.at_ms >= run.now_ms + SOON_MS
        )
    except RuleError:  # the lab will show it
        return True
    return fork.rule_difference is not None


def _fork_for_try(cluster: Cluster) -> Cluster:
    """A fork that compares custom rules with Raft's own."""
    difference = cluster.rule_difference
    # Fork at the last moment before an earlier try's difference, if there was one.
    at_ms = nextafter(difference.at_ms, 0.0) if difference else cluster.now_ms
    try:
        # Cluster.fork would round this time up to that of the difference.
        fork = begin_fork(cluster, at_ms, reference=ExerciseRules())
        fork.run_to(at_ms)
    except RuleError:  # an earlier rule depends on a variable or a function that has changed since
        first_try_ms = next(
            (action.at_ms for action in cluster.scenario.actions if isinstance(action, SwapRules)),
            0.0,
        )
        return cluster.fork(first_try_ms, reference=ExerciseRules())
    return fork


def _open_lab() -> Lab:
    """The latest open lab that shows a cluster.

    If no such lab is visible, this docks the latest one again, or a new one if there is none. A lab
    that tells a story is never used, because its captions would be false for another run.
    """
    labs = [
        output
        for output in reversed(cell_outputs.all_outputs())
        if isinstance(output, Lab) and not output.is_closed and isinstance(output.run, Cluster)
    ]
    labs = [lab for lab in labs if not isinstance(lab, StoryLab)]
    if not labs:
        return Lab(Cluster(config=FIGURE_2), playing=False).dock()
    for lab in labs:
        if lab.may_be_visible:
            return lab
    return labs[0].dock()
