"""Makes the situation of a question or a challenge again as an earlier release made it.

Saved work counts only if the task's code makes its situation from the student's seed. Code can't be
migrated like a file. So if it makes another situation today, it runs again in the former ways.

Up to 2.1.0, every heartbeat repeated a small snapshot. Up to 2.0.0, these differed too:

- `FIGURE_2` has fast backtracking, and `pre_vote` does not turn on `leader_guard`.
- `followers` leaves out a candidate that has lost.
- `run_for` with a whole number leaves out a heartbeat that misses its end by a rounding error.
"""

from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar

from raftcore.formats.migrations.scenarios import repeating_snapshots
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import Config

_SAVED_CONFIG = ContextVar[Config | None]("saved_config", default=None)
_REPEATS_SNAPSHOTS = ContextVar("repeats_snapshots", default=False)


def situation_as_saved[Situation](
    make: Callable[[], Situation], fits: Callable[[Situation], bool], saved_config: Config
) -> Situation:
    """What `make` gives or raises today, unless only its former result fits the saved work."""

    def former() -> Situation | None:
        for repeats_snapshots, config in (
            (True, None),
            (False, saved_config),
            (True, saved_config),
        ):
            # A task that was written since may fail in a former way. Then it has no such result.
            with (
                suppress(Exception),
                _REPEATS_SNAPSHOTS.set(repeats_snapshots),
                _SAVED_CONFIG.set(config),
            ):
                situation = make()
                if fits(situation):
                    return situation
        return None

    try:
        todays = make()
    except Exception:
        if situation := former():
            return situation
        raise
    return todays if fits(todays) else former() or todays


def is_former_task() -> bool:
    """Whether the caller runs within `situation_as_saved`, in the way of 2.0.0."""
    return _SAVED_CONFIG.get() is not None


def config_for_new_cluster(config: Config) -> Config:
    """The config itself, except in a former task."""
    if _REPEATS_SNAPSHOTS.get():
        config = repeating_snapshots(config)
    saved_config = _SAVED_CONFIG.get()
    return config_as_saved(config, saved_config) if saved_config else config


def config_as_saved(config: Config, saved_config: Config) -> Config:
    """The config with the former defaults that a saved one has, for settings that were left out."""
    former_defaults = {"fast_backtracking": True}
    if config.pre_vote and config.reads is not ReadMode.LEASE:
        former_defaults["leader_guard"] = False
    changes = {
        name: value
        for name, value in former_defaults.items()
        if getattr(saved_config, name) == value and name not in config._given_names  # noqa: SLF001
    }
    return config.replace(**changes)
