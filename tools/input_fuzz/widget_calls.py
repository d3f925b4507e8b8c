"""Widgets and figures with random arguments, and random commands from the browser."""

import logging
from collections.abc import Callable, Iterator
from contextlib import chdir, contextmanager
from functools import cache
from random import Random
from tempfile import TemporaryDirectory
from typing import Any, get_args

from raftcore import Cluster, diff
from raftcore.checks.linearizability import KEY_VALUE
from raftcore.modelcheck import Bounds, ModelPath
from raftcore.recording import Recording
from tools.input_fuzz.api_calls import is_accepted, valid_cluster
from tools.input_fuzz.junk import FOLDER, junk, plain_json
from widgets import (
    CommandBar,
    EventFeed,
    KvTable,
    Lab,
    LivePlot,
    LogGrid,
    ModelExplorer,
    Replay,
    Ring,
    StatusLine,
    Timeline,
    TransportBar,
)
from widgets import figures as fig
from widgets.play.commands import ClusterCommand, PlayerCommand
from widgets.play.player import Player
from widgets.play.player_commands import _dispatch
from widgets.text import error_text

SCREENS: tuple[Callable[[Any], Any], ...] = (
    CommandBar,
    EventFeed,
    KvTable,
    Lab,
    LivePlot,
    lambda what: LivePlot(_run(), what),
    LogGrid,
    TransportBar,
    Replay,
    Ring,
    StatusLine,
    Timeline,
    ModelExplorer,
)


@cache
def _run() -> Cluster:
    return valid_cluster()


@cache
def _recording() -> Recording:
    return _run().recording


def _any_run(random: Random) -> Any:
    return random.choice((_run(), _recording(), _run(), _recording(), junk(random)))


FIGURES: tuple[Callable[[Random], object], ...] = (
    *(
        lambda random, draw=draw: draw(junk(random))
        for draw in (fig.latency, fig.message_matrix, fig.throughput, fig.timeline)
    ),
    lambda random: fig.log_grid(
        _any_run(random), junk(random), random.choice((None, junk(random)))
    ),
    lambda random: fig.log_grid(_any_run(random), random.choice((None, 300)), junk(random)),
    lambda random: fig.space_time(_any_run(random), junk(random), junk(random)),
    lambda random: fig.space_time(_any_run(random), 0, 300, junk(random)),
    lambda random: fig.history_figure(
        random.choice((_run(), junk(random), [junk(random)])),
        random.choice((KEY_VALUE, junk(random))),
    ),
    lambda random: fig.history_figure(_recording(), KEY_VALUE, junk(random)),
)


def figures(random: Random) -> None:
    """Create a figure with random arguments."""
    draw = random.choice(FIGURES)
    is_accepted(lambda: draw(random))


def widgets_and_player(random: Random) -> None:
    """Create a widget for a value that is no run, or call a method of the player."""
    if random.random() < 0.5:
        make, value = random.choice(SCREENS), junk(random)
        is_accepted(lambda: make(value).close())
        return
    player = Player.of(_run())
    ask = random.choice(
        (
            player.set_speed,
            player.compare,
            player.playhead.go_to,
            player.playhead.go_to_event,
            player.playhead.select,
        )
    )
    is_accepted(lambda: ask(junk(random)))


# ---- commands of the browser

VIEW_COMMANDS = {
    "ChooseNext": ("index",),
    "ScrollLog": ("from",),
    "FilterKeys": ("text",),
    "OpenView": (),
    "CloseView": (),
    "ConfirmFrame": (),
    "Nonsense": (),
}
COMMANDS = VIEW_COMMANDS | {
    kind.__name__: kind.__struct_fields__ for kind in get_args(ClusterCommand | PlayerCommand)
}
"""What a browser sends: the name of each command, and its fields."""

COMMANDS_PER_CALL = 100
"""Making the widgets takes as long as 20 commands."""

SERVERS = ("S1", "S2", "S3", "C1")
TYPICAL: dict[str, tuple[Any, ...]] = {
    **dict.fromkeys(("server", "source", "target", "through", "client"), SERVERS),
    **dict.fromkeys(("servers", "voters", "learners"), (["S1"], ["S1", "S2"], [])),
    **dict.fromkeys(
        ("up", "power_loss", "voter", "sync_fails", "loses_writes", "reads_fail"), (True, False)
    ),
    **dict.fromkeys(
        ("loss", "duplication", "reordering", "rate", "speed", "sync_ms"), (0, 0.5, 1, 5)
    ),
    **dict.fromkeys(
        ("at_ms", "position", "index", "run", "from", "capacity_bytes"), (0, 1, 5, 300)
    ),
    "groups": ([["S1"], ["S2", "S3"]],),
    "delay_ms": ([1, 5],),
    "command": (["set", "x", "1"], ["get", "x", None], ["cas", "x", "1", "2"]),
    "text": ("SET x 1", "GET x", "x"),
    "become": ("voter", "learner", "outsider"),
    "what": ("code", "test"),
    "name": ("Figure 8", "Flapping link"),
}


def _ui_command(random: Random) -> dict[str, Any]:
    """A command of which some fields are missing or junk."""
    name = random.choice(list(COMMANDS))
    values = {
        field: random.choice(TYPICAL[field])
        if field in TYPICAL and random.random() < 0.9
        else plain_json(random)
        for field in COMMANDS[name]
        if field != "at_ms" or name == "GoToTime" or random.random() < 0.1
        if random.random() < 0.95
    }
    return {"type": name if random.random() < 0.95 else plain_json(random), **values}


def ui_commands(random: Random) -> None:
    """Send what a browser may send to a lab, its views and a ModelExplorer: it is done or refused,
    and the run can be repeated.
    """
    cluster, explorer = valid_cluster(), ModelExplorer(ModelPath(Bounds(terms=1)))
    player, others = Player.of(cluster), (LogGrid(), KvTable())
    ring, logs, choices = explorer._views
    # labs save their runs there
    with TemporaryDirectory(dir=FOLDER.name) as folder, chdir(folder), _mistakes() as mistakes:
        for _ in range(COMMANDS_PER_CALL):
            command = _ui_command(random)
            if isinstance(command["type"], str):  # views drop all other messages
                is_accepted(lambda command=command: _dispatch(player, command, compared=False))
            # ring and choices share their handler
            for view in (random.choice((ring, choices)), logs, *others):
                view._on_message(view, command, [])
        player.close()
        for widget in (explorer, *others):
            widget.close()
    assert not mistakes, f"the lab logged {mistakes[0]}"
    cluster.run_to(cluster.now_ms)  # the lab may have stopped between two events of the same time
    again = Cluster.from_scenario(cluster.scenario)
    again.run_to(cluster.now_ms)
    assert diff(again, cluster) is None, "the repeated run is different"


@contextmanager
def _mistakes() -> Iterator[list[str]]:
    """The undocumented errors that the lab logged."""
    found: list[str] = []
    handler = logging.Handler()
    handler.emit = lambda record: found.append(record.getMessage() + str(record.exc_info))  # type: ignore[method-assign]
    error_text.LOG.addHandler(handler)
    try:
        yield found
    finally:
        error_text.LOG.removeHandler(handler)


SCREENS_AND_FIGURES: dict[str, Callable[[Random], None]] = {
    "figures": figures,
    "screens": widgets_and_player,
    "ui_commands": ui_commands,
}
