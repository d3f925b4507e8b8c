"""Executes the commands that the browser sends (commands.py)."""

from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from raftcore import Cluster
from raftcore._support.reprs import short_repr
from raftcore.errors import ControlError
from raftcore.recipes import RECIPES
from raftcore.trace.run import Run
from raftcore.vocabulary.wording import counted
from widgets.play import commands, share
from widgets.play.failure_moment import opening_ms
from widgets.play.frame import ClipboardText
from widgets.play.opening import skip_to_first_election
from widgets.play.player import Player
from widgets.play.running_cell import Click, acting_for
from widgets.play.speed import DEFAULT_SPEED
from widgets.play.story_steps import StoryProgress
from widgets.size_limit import require_drawable
from widgets.text.error_text import violation_text


def handle_command(
    player: Player, ui_command: commands.UiCommand, *, compared: bool = False
) -> None:
    """Execute a command for the selected run, or for the compared one."""
    handle_request(player, ui_command, lambda: _dispatch(player, ui_command, compared))


def handle_request(player: Player, ui_command: commands.UiCommand, act: Callable[[], None]) -> None:
    """Carry out a request of the user, unless the player is closed. Errors become the notice."""
    if player.closed:
        return
    click = Click(ui_command)
    player.notice = ""
    player.confirmation = ""
    player.run_to_delete = None
    player.end_introduction()
    player.guard(lambda: player.playhead.follow_handle())  # noqa: PLW0108  `playhead` may raise
    with acting_for(click):
        player.guard(act)
    player.wake()


def _dispatch(player: Player, ui_command: commands.UiCommand, compared: bool) -> None:
    source = player.playhead.compared if compared else player.playhead.main
    command = commands.parse_command(ui_command)
    has_no_effect_yet = isinstance(command, commands.SetSpeed) and not player.playing
    if (
        isinstance(command, commands.ClusterCommand | commands.TimeCommand)
        and not has_no_effect_yet
    ):
        player.slow_motion.note_click()  # first, so that a cell does not rush past the effect
    if isinstance(command, commands.Question):
        player.ask(command, source)
    elif isinstance(command, commands.ClusterCommand):
        player.execute(command, source)
    else:
        PLAYER_HANDLERS[type(command)](player, command)


def copy_run(player: Player, text_format: str, caption: str) -> None:
    """Offer the selected run up to the moment shown as text: "link", "code" or "test"."""
    moment = player.playhead.moments[0]
    text = share.run_as_text(
        moment.branch.run,
        moment.at_ms,
        text_format,
        caption,
        player.challenge_of,
        hide_fates=bool(player.fates_covered),
    )
    player.clipboard = ClipboardText(text, player.clipboard.number + 1)


def save_run(player: Player) -> None:
    """Write the selected run to files in the folder of the notebook."""
    scenario, recording = share.save_run(player.playhead.main.branch.run, Path.cwd())
    if recording:
        player.confirmation = (
            f"Saved {scenario.name}, which repeats the run, and {recording.name}, its data, "
            f"in {scenario.parent}."
        )
    else:
        player.confirmation = (
            f"Saved {scenario.name}, which repeats the run, in {scenario.parent}. "
            "To save its data too, the lab needs pandas and pyarrow."
        )


def go_to_end(player: Player) -> None:
    player.dismiss()
    player.playhead.go_to_end()


def run_at_full_speed(player: Player) -> None:
    """Let the code continue at once. The lab then plays, so that Pause can hold the code again."""
    player.slow_motion.choose_full_speed()
    go_to_end(player)
    player.play()


def open_recipe(player: Player, name: str) -> None:
    """Select a new run of this recipe. Raises ControlError."""
    recipe = RECIPES.get(name)
    if recipe is None:
        raise ControlError(
            f"there is no recipe {short_repr(name)}; choose from {', '.join(RECIPES)}"
        )
    show_from_start(player, recipe.cluster(), recipe.name)


def start_new_run(player: Player, size: int) -> None:
    """Play a new run with the settings at the moment shown. Raises RaftLabError."""
    moment = player.playhead.moments[0]
    cluster = moment.branch.adapter.start_again(size, moment.view.config)
    require_drawable(cluster)
    skip_to_first_election(cluster)
    show_from_start(player, cluster, counted(size, "server"))
    player.play()


def show_from_start(player: Player, cluster: Cluster, name: str) -> None:
    """Pause, and select this new run. A fork that is being made is cancelled."""
    player.switch(lambda: player.playhead.add_recipe(cluster, name))


def show_run(player: Player, run: Run, at_ms: float, *, playing: bool = True) -> None:
    """Control this cluster or recording from now on, at this moment. Raises ConfigError."""
    _select(player, player.playhead.show, run, at_ms, playing)


def switch_to_run(player: Player, run: Run, at_ms: float, *, playing: bool = True) -> None:
    """Point the user's cluster at this run, at this moment. Raises ConfigError."""
    _select(player, player.playhead.switch_to, run, at_ms, playing)


def _select(
    player: Player, select: Callable[[Run, float], None], run: Run, at_ms: float, playing: bool
) -> None:
    """Select a run, and play it if `playing`. A fork that is being made is cancelled."""
    require_drawable(run)
    # Raise for an invalid time, or a cluster without a trace, before anything changes.
    run.trace.position_at(at_ms)
    player.switch(lambda: select(run, at_ms))
    if playing:
        player.play()


def open_run(player: Player, run: Run, *, playing: bool) -> None:
    """Show the run with which a lab opens, and play it if `playing`.

    A run with a violation or a failure opens paused, at the likely cause if one is known.
    """
    playhead = player.playhead
    with playhead.lock:
        # The player is shared, and an earlier view may have selected another run.
        if playhead.run is not run:
            playhead.show(run, run.now_ms)
        moment = playhead.moments[0]
        violations = moment.branch.checker.report_at(moment.position, paused=True).violations
        failure = moment.branch.adapter.failure
        if failure and run.now_ms > failure.violation.at_ms:  # somebody has continued the run
            failure = None
        cause = failure.cause if failure else None
        if failure and cause:
            playhead.go_to(opening_ms(run.trace, failure))
        elif violations and moment.branch.adapter.is_reproduced_bug:
            playhead.go_to(violations[0].violation.at_ms)
    if violations and not cause:
        player.notice = violation_text(violations[0].violation)
    elif failure:
        player.notice = player.notice or str(failure)  # an error that has ended the run stays
    if playing and not violations and not failure:
        player.play()
    else:
        player.pause()


def story_of(player: Player) -> StoryProgress:
    """The story that this player tells. Raises ControlError."""
    if player.story is None:
        raise ControlError("this lab has no story")
    return player.story


def leave_story(player: Player) -> None:
    """Show the whole lab at the step's moment, paused.

    A cluster continues in a fork, which takes actions at once and leaves the story as it is.
    """
    story = story_of(player)
    cluster = player.story_branch.cluster if player.story_branch else None
    fork = cluster.fork(story.step.at_ms) if cluster else None
    player.show_step(replace(story, mode="lab"), play=False, fork=fork)
    player.set_speed(DEFAULT_SPEED)


def cover_fates(player: Player, is_covered: bool) -> None:
    """Do what a click on Reveal or Hide asks for. What a quiz or a challenge hides stays hidden."""
    if player.fates_covered is None:  # The story may have gone on to a step without the button.
        return
    player.cover_fates(is_covered)
    if not is_covered and player.playhead.moments[0].hides_fates:
        player.confirmation = "What will happen stays hidden until you have answered the question."


PLAYER_HANDLERS: Mapping[type, Callable[[Player, Any], None]] = {
    commands.PlayRun: lambda player, _: player.play(),
    commands.PauseRun: lambda player, _: player.pause(),
    commands.SetSpeed: lambda player, command: player.set_speed(command.speed),
    commands.RunAtFullSpeed: lambda player, _: run_at_full_speed(player),
    commands.StepBack: lambda player, _: player.seek(player.playhead.step_back),
    commands.StepForward: lambda player, _: player.seek(player.step_forward),
    commands.PreviousNotable: lambda player, _: player.seek(player.playhead.previous_notable),
    commands.NextNotable: lambda player, _: player.seek(player.next_notable),
    commands.GoToTime: lambda player, command: player.seek(
        partial(player.playhead.go_to, command.at_ms)
    ),
    commands.GoToEvent: lambda player, command: player.seek(
        partial(player.playhead.go_to_event, command.position)
    ),
    commands.GoToEnd: lambda player, _: go_to_end(player),
    commands.CopyRun: lambda player, command: copy_run(player, command.what, command.caption),
    commands.SaveRun: lambda player, _: save_run(player),
    commands.SelectRun: lambda player, command: player.playhead.select(command.run),
    commands.OpenRecipe: lambda player, command: open_recipe(player, command.name),
    commands.StopComparing: lambda player, _: player.playhead.stop_comparing(),
    commands.ForkRun: lambda player, _: player.fork(),
    commands.WhatIf: lambda player, command: player.what_if(command.change),
    commands.TakeOffer: lambda player, _: player.take_offer(),
    commands.NewRun: lambda player, command: start_new_run(player, command.size),
    commands.Undo: lambda player, _: player.undo(),
    commands.AskToDelete: lambda player, command: player.ask_to_delete(command.run),
    commands.DeleteRun: lambda player, command: player.delete_run(command.run),
    commands.CancelFork: lambda player, _: player.cancel_fork(),
    commands.Dismiss: lambda player, _: player.dismiss(),
    commands.GoToStep: lambda player, command: player.show_step(
        story_of(player).at(command.index), play=command.play
    ),
    commands.LeaveStory: lambda player, _: leave_story(player),
    commands.CoverFates: lambda player, command: cover_fates(player, command.is_covered),
    commands.CloseAnswer: lambda player, _: player.close_answer(),
}
