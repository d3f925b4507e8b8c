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

from msgspec.structs import replace

from raftcore.formats.scenario import Scenario
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import Config

_IS_FORMER_TASK = ContextVar("is_former_task", default=False)


def situation_as_saved[Situation](
    todays: Situation, make: Callable[[], Situation], fits: Callable[[Situation], bool]
) -> Situation:
    """Today's situation, unless only the one that `make` formerly gave fits the saved work."""
    if fits(todays):
        return todays
    # A task that was written since may fail in the former way. Then it has no former situation.
    with suppress(Exception), _IS_FORMER_TASK.set(True):
        former = make()
        if fits(former):
            return former
    return todays


def is_former_task() -> bool:
    """Whether the caller runs within `situation_as_saved`."""
    return _IS_FORMER_TASK.get()


def config_for_new_cluster(config: Config) -> Config:
    """The config itself, except within `situation_as_saved`."""
    return config.replace(**_former_defaults(config)) if is_former_task() else config


def config_as_saved(config: Config, saved_config: Config) -> Config:
    """The config to compare with a saved one, which the same code may have made formerly."""
    defaults = _former_defaults(config).items()
    return replace(
        config, **{name: value for name, value in defaults if getattr(saved_config, name) == value}
    )


def as_saved(scenario: Scenario, saved_scenario: Scenario) -> Scenario:
    """The scenario to compare with a saved one; see `config_as_saved`."""
    return replace(scenario, config=config_as_saved(scenario.config, saved_scenario.config))


def _former_defaults(config: Config) -> dict[str, bool]:
    """The former values of the settings that the user left out."""
    defaults = {"fast_backtracking": True}
    # A decoded config, or a copy by msgspec, has no notes on its settings, and derives none.
    if vars(config) and config.pre_vote and config.reads is not ReadMode.LEASE:
        defaults["leader_guard"] = False
    given_names = config._given_names  # noqa: SLF001  kept for this
    return {name: value for name, value in defaults.items() if name not in given_names}
