"""The state of a player as traits, which users observe and link like those of any widget.

A trait stores nothing: it reads from the player, and setting it controls the player. Observers are
called by a pacer (a background loop) of their own, so a slow callback skips values and never delays
the lab.
"""

from collections.abc import Callable
from copy import copy
from functools import partial
from threading import Lock, get_ident
from typing import Any

from traitlets import All, Bunch, HasTraits, TraitType

from raftcore import Cluster
from raftcore._support.reprs import short_repr
from raftcore.cluster.api.servers import Servers
from raftcore.errors import ConfigError, ControlError
from widgets.play.pacer import Pacer, start_pacer
from widgets.play.player import CLOSED, Player
from widgets.play.schedule import FRAME_INTERVAL_S


class PlayerTrait[T](TraitType[T, T]):
    """A trait of a `PlayerTraits`. Without `write`, it is read-only."""

    def __init__(
        self, read: Callable[[Player], T], write: Callable[[Player, Any], None] | None = None
    ) -> None:
        super().__init__(read_only=write is None)
        self.read = read
        self._write = write

    def get(self, obj: Any, cls: type[Any] | None = None) -> T:
        """The player's value; for an observer of this trait, the value that it was called with.

        `traitlets.link` raises an error if the value changes while it is being copied. The run
        keeps playing meanwhile, so an observer must see a fixed value.
        """
        change = obj._changes.get((get_ident(), self.name))  # noqa: SLF001  obj is a PlayerTraits
        value: T = change.new if change else self.read(obj._require_player())  # noqa: SLF001
        return value

    def set(self, obj: Any, value: T) -> None:
        """Control the player, unless an observer only passes back the value that it was given."""
        assert self._write
        change = obj._changes.get((get_ident(), self.name))  # noqa: SLF001
        if not change or change.new != value:
            obj._changes.pop((get_ident(), self.name), None)  # noqa: SLF001
            self._write(obj._require_player(), value)  # noqa: SLF001
            obj._report_changes()  # noqa: SLF001


def _set_playing(player: Player, playing: object) -> None:
    if not isinstance(playing, bool):
        raise ConfigError(f"playing={short_repr(playing)} must be True or False")
    if playing:
        player.play()
    else:
        player.pause()


def _go_to(player: Player, at_ms: float) -> None:
    player.playhead.main.branch.run.trace.position_at(at_ms)  # validate before pausing
    player.seek(partial(player.playhead.go_to, at_ms))


class PlayerTraits(HasTraits):
    """Traits that follow a run, and control how it plays.

    The traits that describe the moment on display raise ControlError once the widget is closed.
    """

    # a click on Play may come while the player closes
    playing = PlayerTrait(lambda player: player.playing and not player.closed, _set_playing)
    """Whether time passes."""
    speed = PlayerTrait(lambda player: player.speed, Player.set_speed)
    """Simulated milliseconds per real millisecond, from 1/1000 to 10."""
    shown_ms = PlayerTrait(lambda player: player.playhead.shown_ms, _go_to)
    """The moment on display, in simulated milliseconds. Setting it pauses, as the scrubber does."""
    servers = PlayerTrait(lambda player: Servers(player.playhead))
    """The servers, as in `cluster.servers`, but always at the moment on display. Read-only."""
    leader = PlayerTrait(lambda player: player.playhead.view.leader)
    """The leader that a majority follows at the moment on display, or None. Read-only.

    The column `leader` of `recording.servers_at()` needs no majority, so the two can differ.
    """
    commit_index = PlayerTrait(lambda player: player.playhead.view.highest_commit)
    """The highest commit index of any server at the moment on display. Read-only."""

    _player: Player | None
    _observer_pacer: Pacer | None = None

    @property
    def cluster(self) -> Cluster:
        """The cluster that this controls. Undo, forks and recipes change it, but don't replace it.

        Raises:
            ControlError: The selected run is a recording, or the widget is closed.
        """
        return self._require_player().cluster

    def setup_instance(self, *args: Any, **kwargs: Any) -> None:
        """Traitlets calls this before `__init__`, and before it adds any observer.

        :meta private:
        """
        self._known_values: dict[str, object] = {}
        """For each observed trait, the latest value that its observers know."""
        self._changes: dict[tuple[int, str], Bunch] = {}
        """The change that is being reported right now, by thread id and trait name."""
        self._notifying = Lock()
        super().setup_instance(*args, **kwargs)

    def observe(self, handler: Any, names: Any = All, type: Any = "change") -> None:  # noqa: A002
        """Call `handler(change)` when a trait changes, as for any widget.

        Changes that come from the run are reported up to ten times a second, from another thread.
        An error in the handler is shown in the status line, and logged.

        Args:
            handler: Receives the change, which has the attributes `name`, `old` and `new`.
            names: A trait's name, such as "leader", or a list of names. By default, all traits.
            type: The type of notification, as in traitlets.
        """
        super().observe(handler, names, type)
        if names is All:
            names = self.trait_names()
        elif isinstance(names, str):
            names = [names]
        for name in names:
            is_player_trait = isinstance(vars(PlayerTraits).get(name), PlayerTrait)
            if is_player_trait and name not in self._known_values:
                self._known_values[name] = copy(getattr(self, name))
        self._start_notifying()

    def _require_player(self) -> Player:
        player: Player | None = self._player
        if player is None:
            raise ControlError(CLOSED)
        return player

    def _start_notifying(self) -> None:
        if self._known_values and not (self._observer_pacer and self._observer_pacer.is_running):
            self._observer_pacer = start_pacer(self._notify_until_closed)

    def _notify_until_closed(self, _woken: bool) -> float | None:
        player = self._player
        is_last_call = player is None or player.closed
        self._report_changes()
        return None if is_last_call else FRAME_INTERVAL_S

    def _report_changes(self) -> None:
        """Notify observers of changes. If that is already under way, leave it to the next tick."""
        player = self._player
        if player is None or not self._notifying.acquire(blocking=False):
            return
        try:
            for name in list(self._known_values):
                player.guard(partial(self._notify_change_of, player, name))
        finally:
            self._notifying.release()

    def _notify_change_of(self, player: Player, name: str) -> None:
        old = self._known_values[name]
        # `servers` follows the playhead, but a copy stays at its moment, and so can be compared.
        new = copy(vars(PlayerTraits)[name].read(player))
        if new == old:
            return
        self._known_values[name] = new
        change = Bunch(name=name, old=old, new=new, owner=self, type="change")
        self._changes = {(get_ident(), name): change}
        try:
            self.notify_change(change)
        finally:
            self._changes = {}
