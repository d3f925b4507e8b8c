"""Encodes a run in the fragment of a URL: as JSON, compressed by zlib, in base64url.

"-" and "_" are percent-encoded, since mail programs and Markdown take them for punctuation.
zlib's checksum detects damage, and a digest shows whether replaying a link gives the same run.
A link omits the settings that equal those of `PRODUCTION`. It never contains code.
"""

import re
import zlib
from base64 import urlsafe_b64decode, urlsafe_b64encode
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import Any
from urllib.parse import unquote

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.reprs import short_repr, shortened
from raftcore.cluster.api.handle import ClusterHandle, simulation_of
from raftcore.cluster.api.state_properties import StateProperties
from raftcore.cluster.engine.gestures import Gesture
from raftcore.cluster.engine.requests import RequestedAction
from raftcore.errors import CommandError, ConfigError, ControlError, FileError
from raftcore.formats.migrations.links import (
    CODE_FIELD,
    VERSION_OF_1_X,
    digest_of_1_0,
    migrate_linked_scenario,
)
from raftcore.formats.scenario import (
    Scenario,
    as_in_file,
    check_scenario,
    gesture_numbers,
    number_gestures,
)
from raftcore.trace.identity import is_behaviour, run_digest
from raftcore.trace.run import Run
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import SwapRules
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.custom_rule import NODE
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.validation import check_time

VERSION = 4

MAX_JSON_BYTES = 1 << 20
"""The maximum size of a link's JSON in bytes, which is about 10,000 actions."""

LONGEST_CAPTION = 500
"""The maximum length of a caption, in characters."""

DAMAGED = "this link is damaged or incomplete; copy all of it again"
OTHER_VERSION = "this link is from another version of the lab"
HAS_CODE = "this link contains code, which this lab never runs; release 0.3.0 opens it"


class SharedRun(Struct, frozen=True, omit_defaults=True, forbid_unknown_fields=True):
    """What a URL carries: a run up to one moment.

    Attributes:
        scenario: The run. Any actions after `at_ms` had already been scheduled at that time.
        digest: The `run_digest` of the events up to `at_ms`.
        full_checks: Whether the run was made with `checks="full"`.
        challenge: The name of the challenge that the run attempts.
        hide_fates: Whether the lab opens with its fates hidden, since they answer a question.
    """

    scenario: Scenario
    at_ms: float
    digest: str
    full_checks: bool = False
    caption: str = ""
    challenge: str = ""
    hide_fates: bool = False

    def __post_init__(self) -> None:
        caption: object = self.caption
        # The pattern finds lone surrogates, which can't be encoded as UTF-8.
        is_text = isinstance(caption, str) and not re.search("[\ud800-\udfff]", caption)
        if not is_text or len(self.caption) > LONGEST_CAPTION:
            raise ConfigError(
                f"caption={short_repr(caption)} must be a text of at most {LONGEST_CAPTION} "
                "characters"
            )

    @classmethod
    def of(
        cls,
        run: Run,
        at_ms: float,
        requests: Iterable[RequestedAction],
        full_checks: bool,
        taken_gestures: Sequence[Gesture] = (),
    ) -> SharedRun:
        """Describe the run up to `at_ms`. Raises ControlError if it can't be shared.

        `requests` supply the actions that were already scheduled for a later time.
        `taken_gestures` has the gesture (the call or click) of each action taken so far. Without
        it, the gestures are read from the run's scenario.
        """
        past_count = sum(action.at_ms <= at_ms for action in run.scenario.actions)
        past = run.scenario.until(at_ms, past_count)
        later_requests = _scheduled_requests(requests, at_ms)
        actions = (*past.actions, *(request.action for request in later_requests))
        # A scheduled action may belong to the gesture of a past one, as when a link flaps.
        past_gestures = taken_gestures[:past_count] or gesture_numbers(past)
        gestures = [*past_gestures, *(request.gesture for request in later_requests)]
        scenario = replace(past, actions=actions, gestures=number_gestures(gestures))
        if scenario.application or scenario.programs:
            raise ControlError(
                "this run uses your own commands, invariants or client programs, which a link "
                "can't carry; copy the run as code instead"
            )
        swapped_rules = (
            name for action in actions if isinstance(action, SwapRules) for name in action.rules
        )
        for name in (*scenario.rules, *swapped_rules):
            is_other_raft = name.rule == NODE
            if is_other_raft or not name.is_builtin:
                raise ControlError(
                    f"this run uses {name.display_name}, which a link can't carry; "
                    "copy the run as code instead"
                )
        try:
            check_scenario(scenario)  # a scheduled action may name a server that will not exist
        except ConfigError as error:
            raise ControlError(f"this run can't be shared as a link, because {error}") from None
        return cls(scenario, at_ms, run_digest(_events_until(run.trace, at_ms)), full_checks)

    def matches(self, trace: Trace) -> bool:
        """Whether this trace is known to hold the run that was shared."""
        if run_digest(_events_until(trace, self.at_ms)) == self.digest:
            return True
        return digest_of_1_0(filter(is_behaviour, _events_until(trace, self.at_ms))) == self.digest

    def fragment(self) -> str:
        """The end of an address, from "#" on. Raises ControlError if the run is too large."""
        fields = {"version": VERSION, **msgspec.to_builtins(self)}
        defaults = msgspec.to_builtins(PRODUCTION)
        config = fields["scenario"]["config"]
        fields["scenario"]["config"] = {
            key: value for key, value in config.items() if value != defaults[key]
        }
        text = msgspec.json.encode(fields)
        if len(text) > MAX_JSON_BYTES:
            raise ControlError(
                f"this run's actions take {len(text):,} bytes, but a link holds at most "
                f"{MAX_JSON_BYTES:,}; save its scenario as a file instead"
            )
        base64_text = urlsafe_b64encode(zlib.compress(text, 9)).decode().rstrip("=")
        return "#" + base64_text.replace("-", "%2D").replace("_", "%5F")

    @classmethod
    def read(cls, url: str) -> SharedRun:
        """The run in a URL or its fragment. No code runs. Raises FileError, ConfigError."""
        unchecked_url: object = url
        if not isinstance(unchecked_url, str) or "#" not in unchecked_url:
            raise ConfigError(
                f"{short_repr(url)} is not a link to a run; give the whole address, including the "
                "part after #"
            )
        _, _, fragment = url.partition("#")
        fragment = re.sub(r"\s|%20", "", fragment)  # a mail may have broken it into lines
        text = _decompress(unquote(fragment))
        try:
            fields = msgspec.json.decode(text, type=dict[str, Any])
            if CODE_FIELD in fields:
                raise FileError(HAS_CODE)
            version = _check_version(fields.pop("version", VERSION_OF_1_X))
            shared_run = msgspec.json.decode(msgspec.json.encode(fields), type=cls)
            check_time("open a link at", shared_run.at_ms)
            # Decoding gave the omitted settings Config's defaults, but they mean PRODUCTION's.
            config_in_link = fields["scenario"].get("config", {})
            settings = {name: getattr(shared_run.scenario.config, name) for name in config_in_link}
            config = as_in_file(replace(PRODUCTION, **settings))
            scenario = replace(shared_run.scenario, config=config)
            scenario = migrate_linked_scenario(scenario, settings, version)
            scenario = replace(scenario, actions=check_scenario(scenario))
        except (
            msgspec.DecodeError,
            ConfigError,
            CommandError,
            RecursionError,
            UnicodeError,
        ) as error:
            raise FileError(
                f"{OTHER_VERSION}, and this one can't read it: {shortened(error)}"
            ) from None
        if scenario.application or scenario.programs:
            raise FileError(f"{OTHER_VERSION}: it names custom commands, invariants or programs")
        return replace(shared_run, scenario=scenario)


def shared_run_of(run: StateProperties, at_ms: float | None = None) -> SharedRun:
    """The run up to a moment, for a URL; by default the present. Raises ControlError."""
    simulation = simulation_of(run)
    with simulation.lock:
        if at_ms is None or at_ms >= run.now_ms:
            simulation.complete_moment()  # a link can't stop between two events of one moment
            at_ms = run.now_ms
        return SharedRun.of(
            run,
            at_ms,
            simulation.requested_actions,
            simulation.requested_checks == "full",
            simulation.taken_gestures,
        )


def changed_run_warning(source: str, replay: ClusterHandle) -> str:
    """The warning for a replay that does not match its source, such as "link" or "recording"."""
    warning = (
        f"This {source} is from another version of the lab, and the run that you get here may "
        "differ from the original. The changelog lists the runs that were corrected."
    )
    refused_actions = simulation_of(replay).refused_actions
    if refused_actions:
        first = refused_actions[0]
        warning += (
            f" The lab could not repeat {len(refused_actions)} of its actions, starting with "
            f"{type(first).__name__} at {first.at_ms:,.0f} ms."
        )
    return warning


def _check_version(version: object) -> int:
    if type(version) is not int or not VERSION_OF_1_X <= version <= VERSION:
        raise FileError(
            f"{OTHER_VERSION}: its format has version {short_repr(version)}, but this lab reads "
            f"only up to version {VERSION}; open it with a newer lab"
        )
    return version


def _events_until(trace: Trace, at_ms: float) -> Iterator[Event]:
    return islice(trace, trace.position_at(at_ms))


def _scheduled_requests(requests: Iterable[RequestedAction], at_ms: float) -> list[RequestedAction]:
    """The actions that were requested by `at_ms` for a later time, earliest first."""
    scheduled = [
        request
        for request in requests
        if request.requested_ms <= at_ms < request.action.at_ms and not request.is_undone
    ]
    return sorted(scheduled, key=lambda request: request.action.at_ms)


def _decompress(fragment: str) -> bytes:
    stream = zlib.decompressobj()
    try:
        # "==" restores base64's padding. One byte beyond the limit reveals an oversized link.
        text = stream.decompress(urlsafe_b64decode(fragment + "=="), MAX_JSON_BYTES + 1)
    except ValueError, zlib.error:
        raise FileError(DAMAGED) from None
    if len(text) > MAX_JSON_BYTES:
        raise FileError(
            f"this link holds more than {MAX_JSON_BYTES:,} bytes, which is too much for a link to "
            "a run"
        )
    if not stream.eof:
        raise FileError(DAMAGED)
    return text
