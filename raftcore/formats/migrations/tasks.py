"""Makes the situation of a question or a challenge again as 2.0.0 and earlier releases made it.

Saved work counts only if the task's code makes its situation from the student's seed. Code can't be
migrated like a file. So if it makes another situation today, it runs once more, in the former way:

- `FIGURE_2` has fast backtracking, and `pre_vote` does not turn on `leader_guard`.
- `followers` leaves out a candidate that has lost.
- `run_for` with a whole number leaves out a heartbeat that misses its end by a rounding error.
"""

from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar

from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import Config

_SAVED_CONFIG = ContextVar[Config | None]("saved_config", default=None)


def situation_as_saved[Situation](
    make: Callable[[], Situation], fits: Callable[[Situation], bool], saved_config: Config
) -> Situation:
    """What `make` gives or raises today, unless only its former result fits the saved work."""

    def former() -> Situation | None:
        # A task that was written since may fail in the former way. Then it has no former result.
        with suppress(Exception), _SAVED_CONFIG.set(saved_config):
            situation = make()
            return situation if fits(situation) else None
        return None

    try:
        todays = make()
    except Exception:
        if situation := former():
            return situation
        raise
    return todays if fits(todays) else former() or todays


def is_former_task() -> bool:
    """Whether the caller runs within `situation_as_saved`, in the former way."""
    return _SAVED_CONFIG.get() is not None


def config_for_new_cluster(config: Config) -> Config:
    """The config itself, except in a former task."""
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
