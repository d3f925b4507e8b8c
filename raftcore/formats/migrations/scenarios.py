"""Migrates the scenario in a scenario file, a recording, a saved answer or a link."""

import re
import warnings
from collections import Counter
from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING

from msgspec import UNSET
from msgspec.structs import replace

from raftcore.vocabulary.actions import (
    Action,
    StartNemesis,
    StartWorkload,
    Submit,
    TakeSnapshot,
    read_modes,
)
from raftcore.vocabulary.commands import Command, ReadMode, value_bytes, written_key
from raftcore.vocabulary.config import Config, with_changes
from raftcore.vocabulary.regions import LOCAL_DELAY_MS

if TYPE_CHECKING:
    from raftcore.formats.scenario import Scenario

OLDEST_FILE_VERSION = 2
"""Scenario files of this version have today's layout, but their workloads chose any client."""

_LAST_FILE_VERSION_OF_1_X = 3
_FILE_VERSION_OF_2_0 = 5
LAST_FILE_VERSION_OF_2_1 = 6
_ANSWERS_VERSION_OF_1_X = 1
_LAST_ANSWERS_VERSION_OF_2_1 = 3

_ENTRIES_PER_ACTION = 3
"""A fault or a forced timeout leads to a few elections at most, and each adds a no-op."""

PINNED_SETTINGS = frozenset({"overload_protection", "shares_keys", "sticky_reads"})
"""The settings that migrations set. The saved events lack them, so only their effects count."""

CLIENTS_IN_1_X = 10
"""The default of `StartWorkload.clients` in 1.x, which the digests in files leave out."""

_SETTINGS_OF_1_1 = frozenset(
    """bandwidth_mbps check_quorum client_limit_ms client_retry_ms client_sessions delay_ms
    delay_quantiles election_timeout_ms heartbeat_ms late_replies_ms leader_guard loss
    max_bytes_per_message max_clock_drift max_entries_per_message max_messages_in_flight pre_vote
    reads reply_delays_ms session_timeout_ms snapshot_chunk_bytes snapshot_every sync_ms""".split()  # noqa: SIM905
)
SETTINGS_OF_1_0 = _SETTINGS_OF_1_1 - {"bandwidth_mbps"}

_MIN_LOG_BYTES_OF_2_1 = 16 << 20

_WORKLOAD_KEY = re.compile(r"order:[1-9][0-9]*")


def is_file_of_1_x(version: int) -> bool:
    """Whether a scenario file of this version is from release 1.7.0 or earlier."""
    return version <= _LAST_FILE_VERSION_OF_1_X


def migrate_scenario_file(
    scenario: "Scenario", listed_settings: Collection[str], version: int, name: str
) -> "Scenario":
    """Migrate the scenario in an older scenario file, which warnings call `name`."""
    if version == OLDEST_FILE_VERSION:
        warn_of_random_clients(scenario, name)
    return migrate_from_1_x(scenario, listed_settings)


def with_former_guard(
    scenario: "Scenario", listed_settings: Collection[str], version: int
) -> "Scenario":
    """Up to 2.0.0, `pre_vote` in a handwritten scenario file did not turn on `leader_guard`."""
    config = scenario.config
    if version > _FILE_VERSION_OF_2_0 or "leader_guard" in listed_settings:
        return scenario
    return replace(scenario, config=replace(config, leader_guard=config.reads is ReadMode.LEASE))


def migrate_answered_scenario(
    scenario: "Scenario", listed_settings: Collection[str], version: int
) -> "Scenario":
    """Migrate the scenario of an answer in a file of this version."""
    if version <= _ANSWERS_VERSION_OF_1_X:
        scenario = migrate_from_1_x(scenario, listed_settings)
    if version <= _LAST_ANSWERS_VERSION_OF_2_1:
        scenario = with_former_snapshots(scenario)
    return scenario


def with_former_snapshots(scenario: "Scenario") -> "Scenario":
    """Make its leaders send snapshots as up to 2.1.0, if the run may have any."""
    if not _may_take_snapshots(scenario):
        return scenario
    return replace(scenario, config=repeating_snapshots(scenario.config))


def repeating_snapshots(config: Config) -> Config:
    """The Config with which every heartbeat repeats a small snapshot, as up to 2.1.0.

    Without a limit on bandwidth, `overload_protection` had no effect then. With one, it is the same
    today.
    """
    if config.bandwidth_mbps:
        return config
    return with_changes(config, {"overload_protection": False}, ())


def _may_take_snapshots(scenario: "Scenario") -> bool:
    config = scenario.config
    kinds = Counter(map(type, scenario.actions))
    if kinds[TakeSnapshot]:
        return True
    if config.snapshot_every == 0:
        return False
    if kinds[StartWorkload] or kinds[StartNemesis]:
        return True
    # Each attempt of a client may add an entry.
    attempts = config.client_limit_ms / config.client_retry_ms + 1
    longest_log = max((len(log.split()) for log in scenario.logs.values()), default=0)
    entries = longest_log + attempts * kinds[Submit] + _ENTRIES_PER_ACTION * len(scenario.actions)
    log_bytes = attempts * sum(map(value_bytes, _user_commands(scenario)))
    is_early = config.snapshot_every < Config().snapshot_every
    return is_early or entries >= config.snapshot_every or log_bytes >= _MIN_LOG_BYTES_OF_2_1


def migrate_from_1_x(scenario: "Scenario", listed_settings: Collection[str]) -> "Scenario":
    """The scenario that repeats a run of 1.7.0 or earlier, whose file lists these settings."""
    config = original_config(scenario.config, listed_settings)
    return with_workloads_of_1_x(replace(scenario, config=config))


def original_config(config: Config, listed_settings: Collection[str]) -> Config:
    """The Config that a run had, given the decoded one and the settings that its file lists."""
    # Release 1.1.0 could limit bandwidth, but had no overload protection.
    if config.bandwidth_mbps and set(listed_settings) == _SETTINGS_OF_1_1:
        return replace(config, overload_protection=False)
    # This was the only default of a handwritten file that depended on another setting.
    if config.regions and "delay_ms" not in listed_settings:
        return replace(config, delay_ms=LOCAL_DELAY_MS)
    return config


def with_workloads_of_1_x(scenario: "Scenario") -> "Scenario":
    """Make its workloads behave as in 1.x. A setting is pinned only if it may affect the run."""
    if not any(isinstance(action, StartWorkload) for action in scenario.actions):
        return scenario
    has_user_keys = _may_write_workload_keys(scenario)
    actions = [
        _workload_of_1_x(action, scenario.config, has_user_keys)
        if isinstance(action, StartWorkload)
        else action
        for action in scenario.actions
    ]
    return replace(scenario, actions=tuple(actions))


def _workload_of_1_x(workload: StartWorkload, config: Config, has_user_keys: bool) -> StartWorkload:
    if workload.clients is None:
        workload = replace(workload, clients=CLIENTS_IN_1_X)
    if has_user_keys and not workload.requests and not workload.programs:
        workload = replace(workload, shares_keys=True)
    if workload.programs or ReadMode.STALE in read_modes(workload, config):
        workload = replace(workload, sticky_reads=True)
    return workload


def _may_write_workload_keys(scenario: "Scenario") -> bool:
    if scenario.commands or scenario.programs:
        return True
    keys = map(written_key, _user_commands(scenario))
    return any(key and _WORKLOAD_KEY.fullmatch(key) for key in keys)


def _user_commands(scenario: "Scenario") -> Iterator[Command]:
    for action in scenario.actions:
        if isinstance(action, Submit):
            yield action.command
        elif isinstance(action, StartWorkload):
            yield from action.requests or ()


def without_pins(action: Action) -> Action:
    """The action without what a migration may have added, to compare it with a saved one."""
    if isinstance(action, StartWorkload):
        return replace(action, shares_keys=UNSET, sticky_reads=UNSET)
    return action


def without_any_pins(scenario: "Scenario") -> "Scenario":
    """The scenario with `without_pins` applied to each action."""
    return replace(scenario, actions=tuple(map(without_pins, scenario.actions)))


def warn_of_random_clients(scenario: "Scenario", name: str) -> None:
    """Warn if this scenario, from a file of 0.5.0 or earlier, has a workload with a rate."""
    workloads = [action for action in scenario.actions if isinstance(action, StartWorkload)]
    if any(not workload.programs for workload in workloads):
        warn_of_other_replay(
            f"{name} is from release 0.5.0 or earlier, whose workloads chose clients at random"
        )


def warn_of_other_replay(cause: str) -> None:
    """Warn of a file that is whole, but whose run depends on a fault that has been corrected."""
    warnings.warn(
        f"{cause}. Recorded events and tables are still right, but repeating or forking the run "
        "gives a different one; to get the original, use the release that saved it",
        stacklevel=1,
    )
