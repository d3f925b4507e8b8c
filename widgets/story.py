"""`Story`: a run with captions, shown step by step in a lab or exported as a page."""

from collections.abc import Sequence
from math import inf
from pathlib import Path

from IPython.display import display

from raftcore import Cluster
from raftcore._support.atomic_files import save_atomically
from raftcore._support.reprs import short_repr, summary
from raftcore.arguments.paths import check_export_path
from raftcore.arguments.public import public_class
from raftcore.arguments.scalars import int_argument
from raftcore.checks.monitor import check_trace
from raftcore.cluster.control.run_switching import public_cluster
from raftcore.errors import ConfigError
from raftcore.trace.handle import fixed_run, is_same_run
from raftcore.trace.run import Run, require_run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.times import is_later, precise_time
from raftcore.vocabulary.validation import as_list
from widgets.jupyter import cell_outputs
from widgets.jupyter.boxes import Box
from widgets.lab import Lab
from widgets.page.html_export import page_html
from widgets.play.frame_source import without_fates
from widgets.play.story_steps import Step, StoryProgress, check_text
from widgets.views.caption.caption import Caption, caption_state
from widgets.views.commit_plot.commit_lines import RecentLines
from widgets.views.commit_plot.commit_svg import commit_svg
from widgets.views.log.log_svg import log_svg
from widgets.views.ring.ring_svg import ring_svg
from widgets.views.stores.stores_svg import stores_svg
from widgets.views.svg import column, desk, text_svg


@public_class
class Story:
    """A run with captions, which a reader follows step by step.

    End a cell with the story to show it. The button Next plays the run to the next step. At any
    step, the reader can open the whole lab and continue from that moment. A saved notebook keeps
    each step's caption and picture, for readers without a kernel.

    Args:
        title: The heading, in plain text.
        run: A cluster or a recording that has reached the last step.
        steps: One or more steps, in chronological order. By default, the lab tells the run so far
            by itself, with a step for each fault and each new leader, and for the events that
            matter most. For the cluster of `what_breaks`, it also stops at the departures from Raft
            and at the harm.

    Raises:
        ConfigError: An argument is invalid, or a step does not fit the run.

    Examples:
        >>> from raftcore import Cluster
        >>> cluster = Cluster()
        >>> leader = cluster.run_until_elected()
        >>> steps = [Step(0, "There is no leader yet."), Step(cluster.now_ms, "Now there is one.")]
        >>> story = Story("An election", cluster, steps)
    """

    title: str
    steps: tuple[Step, ...]

    def __init__(self, title: str, run: Run, steps: Sequence[Step] | None = None) -> None:
        self.title = check_text("title", title)
        require_run(run)
        step_list = _told_steps(run) if steps is None else as_list(steps)
        if not step_list or not all(isinstance(step, Step) for step in step_list):
            raise ConfigError(
                f"steps={short_repr(steps)} must be a list of one or more steps, such as "
                '[Step(0, "Five servers start.")]'
            )
        # A lab can switch the user's cluster to another run, but `_run` stays with this one.
        self._user_run = run
        self._run = fixed_run(run)
        self.steps = tuple(step_list)
        for index, step in enumerate(self.steps):
            earliest_ms = self.steps[index - 1].at_ms if index else 0.0
            problem = _step_problem(run, step, earliest_ms)
            if problem:
                raise ConfigError(f"step {index + 1}, at {precise_time(step.at_ms)}, {problem}")

    def __repr__(self) -> str:
        return summary(self, "title", steps=len(self.steps))

    @property
    def run(self) -> Run:
        """The run that the steps describe. It stays the same if a lab switches to another one."""
        if is_same_run(self._user_run, self._run):
            return self._user_run
        return public_cluster(self._run) if isinstance(self._run, Cluster) else self._run

    def lab(self, step: int = 1) -> Lab:
        """Return a lab that tells the story. `story.lab().dock()` shows it beside the notebook.

        Args:
            step: The step to begin with, counted from 1.

        Raises:
            ConfigError: The story has no such step.
        """
        number = int_argument("step", step)
        if number is None or not 1 <= number <= len(self.steps):
            raise ConfigError(
                f"step={short_repr(step)} must be a whole number from 1 to {len(self.steps)}"
            )
        story = StoryProgress(self.title, self.steps, index=number - 1)
        return StoryLab(self.run, story, play=False)

    def to_html(self, path: str | Path, *, links: Sequence[str] | None = None) -> None:
        """Export the story as one HTML page, which needs no kernel, server or network.

        Each step has its own URL, such as "story.html#3". The page can't change the run, so it
        shows the steps' tasks only if `links` lead to a lab in which the reader can do them.

        Args:
            path: The file to write. An existing file is replaced atomically.
            links: For each step, the URL to which "Open the whole lab" leads. Without them, the
                button is "Open the replay", and shows the run with all its views.

        Raises:
            ConfigError: The path is invalid, or there is not exactly one link for each step.
            FileError: The file is a saved recording. Nothing is written.
            OSError: The file can't be written.
        """
        target = check_export_path(path)
        state = caption_state(StoryProgress(self.title, self.steps), arrived=False)
        if links is None:
            for step in state["steps"]:
                step["task"] = ""
        else:
            link_list = as_list(links)
            if link_list is None or len(link_list) != len(self.steps):
                raise ConfigError(
                    f"links={short_repr(links)} must be a list with one address for each of the "
                    f"{len(self.steps)} steps"
                )
            for step, link in zip(state["steps"], link_list, strict=True):
                step["link"] = check_text("link", link)
        page_bytes = page_html(self.run, state).encode()
        save_atomically(target, lambda file: file.write_bytes(page_bytes))

    def _ipython_display_(self) -> None:
        display(self.lab())


def _told_steps(run: Run) -> list[Step]:
    # A lab opens faster without the tools for testing.
    from raftcore.told_runs.teller import (  # noqa: PLC0415
        captions,
        own_captions,
        tell_with_violations,
    )

    trace = run.trace
    first_captions = own_captions.get(trace, [])
    told_ms = first_captions[-1].at_ms if first_captions else -inf  # The run may have gone on.
    passages = tell_with_violations(trace, check_trace(trace, run.scenario.config))
    steps = []
    for caption in [*first_captions, *captions(it for it in passages if it.at_ms > told_ms)]:
        servers = trace.view_at(caption.at_ms).servers
        names = [name for name in caption.servers if name in servers]
        # An entry can be marked only if it is still in the log at the end of the moment.
        has_entry = bool(names) and 0 < caption.entry <= servers[names[0]].log.last_index
        entry = caption.entry if has_entry else None
        steps.append(
            Step(caption.at_ms, caption.text, show=("ring", "logs"), servers=names, entry=entry)
        )
    if not steps:
        raise ConfigError("this run has no election yet, so there is nothing to tell; let it run")
    return steps


def _step_problem(run: Run, step: Step, earliest_ms: float) -> str:
    """Why this step does not fit the run; "" if it does."""
    if is_later(earliest_ms, step.at_ms):
        earliest = precise_time(earliest_ms)
        return f"is earlier than the step before it, at {earliest}; sort the steps by time"
    if is_later(step.at_ms, run.now_ms):
        end = precise_time(run.now_ms)
        return f"is after the end of the run, at {end}; let the cluster run longer"
    servers = run.trace.view_at(step.at_ms).servers
    unknown_names = [name for name in step.servers if name not in servers]
    if unknown_names:
        return f"names the server {short_repr(unknown_names[0])}; choose from {', '.join(servers)}"
    highlighted_names = step.servers or tuple(servers)  # without names, all logs are meant
    last_index = max(servers[name].log.last_index for name in highlighted_names)
    if step.entry and step.entry > last_index:
        return (
            f"highlights entry {step.entry}, but the logs of its servers end at index {last_index}"
        )
    return ""


class StoryLab(Lab):
    """A lab with the story's caption above it. With `play`, it plays up to the current step."""

    def __init__(self, run: Run, story: StoryProgress, *, play: bool) -> None:
        self._steps_svg = _steps_svg(run, story)
        super().__init__(run, playing=False)
        player = self._player
        player.show_step(story, play=play)
        # In a notebook, the story waits until a browser shows it.
        player.set_visible(not cell_outputs.has_kernel())
        row = Box([Caption().follow(player)], "rl-lab-row", "rl-lab-caption")
        self.children: tuple[object, ...] = (row, *self.children)

    def _saved_svg(self, view: ClusterView) -> str:
        """All steps, and below them the whole lab if the reader has opened it."""
        story = self._player.story
        if story is not None and story.mode == "story":
            return self._steps_svg
        heading = text_svg([f"The lab at {view.at_ms:,.0f} ms"])
        return column(self._steps_svg, heading, super()._saved_svg(view))


def _steps_svg(run: Run, story: StoryProgress) -> str:
    """The title, and each step's caption above the parts that the step shows.

    Tasks are left out, since whoever sees this picture has no kernel to do them with.
    """
    rows = [[text_svg([story.title])]]
    for number, step in enumerate(story.steps, start=1):
        heading = f"Step {number} of {len(story.steps)}, at {step.at_ms:,.0f} ms"
        view = run.trace.view_at(step.at_ms)
        if step.hide_fates:
            view = without_fates(view)
        cards = []
        if "ring" in step.show:
            cards.append(ring_svg(view))
        if "logs" in step.show or "match_index" in step.show:
            cards.append(log_svg(view))
        if "stores" in step.show:
            cards.append(stores_svg(view))
        if "plot" in step.show:
            cards.append(commit_svg(RecentLines(run.trace, step.at_ms).lines, view))
        rows += [[text_svg([heading, step.caption])], cards[:2], cards[2:]]
    return desk(*rows)
