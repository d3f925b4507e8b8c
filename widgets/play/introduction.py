"""The introduction: plays a new cluster's first election and one write, with captions.

The steps are found by running a fork ahead (`rehearse`). The lab shows the cluster itself, so the
user can act at any time.
"""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from raftcore import Cluster
from raftcore.cluster.control.run_control import control_of
from raftcore.trace.view import ServerView
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import Set
from widgets.play.commands import SubmitText
from widgets.play.playhead import Playhead
from widgets.play.run_adapter import ClusterAdapter
from widgets.play.speed import DEFAULT_SPEED, clamp_speed
from widgets.play.story_steps import PARTS, Step, StoryProgress

READING_MS_PER_LETTER = 80
"""The real time for each letter of a caption.

This is half the usual reading speed, since the reader watches the servers too.
"""
LONGEST_WAIT_MS = 2_000
"""The maximum simulated time that the rehearsal waits for each step."""
KEY = "mykey"
VALUE = "myvalue"
WRITE = f"SET {KEY} {VALUE}"
WRITE_STEP = 2
"""The step at which there is a leader, and the client submits its write."""


class Introduction:
    """Plays from step to step, at a speed that leaves time to read each caption."""

    def __init__(self, playhead: Playhead, cluster: Cluster, steps: tuple[Step, ...]) -> None:
        self._playhead = playhead
        self._branch = playhead.main.branch
        self._cluster = cluster
        self._action_count = len(control_of(cluster).requested_actions)
        self.story = StoryProgress("Introduction", steps, "introduction")
        self.is_held = False
        """While this is set, no time passes before the last step."""

    @property
    def _next_step(self) -> Step | None:
        remaining = self.story.steps[self.story.index + 1 :]
        return remaining[0] if remaining else None

    @property
    def speed(self) -> float:
        """The playback speed for the current step."""
        step = self.story.step
        next_step = self._next_step
        if next_step is None:
            return DEFAULT_SPEED
        reading_ms = READING_MS_PER_LETTER * len(step.caption)
        return clamp_speed((next_step.at_ms - step.at_ms) / reading_ms)

    @property
    def is_over(self) -> bool:
        """Whether the user has taken over, or the leader that they should crash no longer leads."""
        playhead = self._playhead
        next_step = self._next_step
        if next_step is not None and self._cluster.now_ms > next_step.at_ms:  # a cell ran past it
            return True
        if playhead.main.branch is not self._branch or not playhead.accepts_actions(playhead.main):
            return True
        if len(control_of(self._cluster).requested_actions) != self._action_count:
            return True
        is_last_step = self._next_step is None
        return is_last_step and self._cluster.view.leader not in self.story.step.servers

    def advance(self, span_ms: float) -> None:
        """Let this simulated time pass, but no more than up to the next step."""
        next_step = self._next_step
        if self.is_held and next_step is not None:
            return
        if next_step is None or self._cluster.now_ms + span_ms < next_step.at_ms:
            self._playhead.advance(span_ms)
            return
        with self._playhead.own_clocks() as is_owner:
            if is_owner and not self.is_over:  # a call may have just run past the step
                self._reach(next_step)

    def _reach(self, next_step: Step) -> None:
        self._cluster.run_to(next_step.at_ms)
        self.story = replace(self.story, index=self.story.index + 1)
        if self.story.index == WRITE_STEP:
            self._branch.adapter.execute(_write_command(next_step.servers[0]))
            self._action_count = len(control_of(self._cluster).requested_actions)


def rehearse(cluster: Cluster) -> tuple[Step, ...]:
    """The steps for this new cluster; none if it does not elect a leader and commit the write."""
    try:
        return tuple(_steps(cluster.fork()))
    except Exception:  # noqa: BLE001  the lab reports a rule's error when its own run gets there
        return ()


def _write_command(leader: str) -> SubmitText:
    return SubmitText("C1", WRITE, through=leader)


def _steps(cluster: Cluster) -> Iterator[Step]:
    def wait_for(condition: Callable[[ServerView], object]) -> ServerView:
        """Run the cluster until a server meets the condition, and return that server."""
        for _ in range(LONGEST_WAIT_MS):
            for server in cluster.view.servers.values():
                if condition(server):
                    return server
            cluster.run_for(1)
        raise TimeoutError

    def step(caption: str, *servers: str, entry: int | None = None) -> Step:
        return Step(cluster.now_ms, caption, show=PARTS, servers=servers, entry=entry)

    yield step("Raft keeps the same data on several servers. First they need a leader.")
    name = wait_for(lambda server: server.role in (Role.CANDIDATE, Role.LEADER)).id
    yield step(f"{name}'s timer ran out first, so it asks the others to vote for it.", name)
    leader = wait_for(lambda server: server.role is Role.LEADER)
    name = leader.id
    entry_count = leader.log.last_index
    no_op_sentence = " It begins its log with an empty entry, the no-op." if entry_count else ""
    yield step(
        f"A majority voted for {name}, so it leads.{no_op_sentence}",
        name,
        entry=entry_count or None,
    )
    ClusterAdapter(cluster).execute(_write_command(name))
    index = wait_for(_ends_with_the_write).log.last_index
    yield step(
        f"Client C1 sends {WRITE}. {name} adds it to its log as entry {index}, "
        "and copies it to the others.",
        entry=index,
    )
    # A store is empty until its server applies the write.
    wait_for(lambda server: server.encoded_store)
    yield step(
        f"A majority has confirmed entry {index}, so it is committed: {name} sets {KEY} in its "
        "kvStore, and then tells the others.",
        entry=index,
    )
    wait_for(lambda _: all(server.encoded_store for server in cluster.view.servers.values()))
    yield step(
        f"All servers have {KEY}. Your turn: click Crash below, and choose the leader, {name}.",
        name,
    )


def _ends_with_the_write(server: ServerView) -> bool:
    last_index = server.log.last_index
    return any(
        entry.command == Set(KEY, VALUE) for entry in server.log.window(last_index, last_index)
    )
