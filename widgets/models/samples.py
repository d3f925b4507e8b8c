"""The values of a function of the cluster's view at evenly spaced moments of a run.

The moments are multiples of a power of two. So when the run grows, the earlier moments stay or are
thinned out, and their number has a bound however long the run is.
"""

import traceback
from collections.abc import Callable, Mapping
from math import ceil, floor, isfinite, log2, nan
from typing import SupportsFloat, TypeAlias

from msgspec import Struct

from raftcore.custom_rules.timeout import RULE_TIMEOUT_S, limited
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.errors import ConfigError, RuleError
from raftcore.vocabulary.keywords import short_repr
from widgets.text.format import clip

Measure: TypeAlias = Callable[[ClusterView], Mapping[str, SupportsFloat | None]]
Span: TypeAlias = tuple[float, float]

MAX_MOMENTS = 500
MIN_STEP_MS = 1 / 16


class Sample(Struct, frozen=True):
    """What the function returned at a moment, with NaN for no value; or its error,
    and no numbers.
    """

    at_ms: float
    numbers: dict[str, float]
    error: str = ""


class Sampler:
    """Calls the function, and keeps the samples that it may need again."""

    def __init__(self, measure: Measure) -> None:
        self._measure = measure
        self._limited = limited(self._call, RULE_TIMEOUT_S, "the function")
        self._endless = ""  # the error, once the function has not returned; it is not called again
        self._trace: Trace | None = None
        self._known: dict[float, Sample] = {}

    def up_to(
        self, view: ClusterView, trace: Trace, end_ms: float, zoom: Span | None
    ) -> list[Sample]:
        """Sample the run up to `view`. The span `zoom` gets its own full set of samples."""
        moments = {*spaced(0.0, end_ms), *(spaced(*zoom) if zoom else ())}
        known = self._known if trace is self._trace else {}
        known = {at_ms: sample for at_ms, sample in known.items() if at_ms in moments}
        # at the view's own time more may still happen
        earlier = sorted(at_ms for at_ms in moments if 0 <= at_ms < view.at_ms)
        for at_ms in earlier:
            if at_ms not in known:
                known[at_ms] = self._sample(trace.view_at(at_ms))
        self._trace = trace
        self._known = known
        return [*(known[at_ms] for at_ms in earlier), self._sample(view)]

    def forget(self) -> None:
        self._trace = None
        self._known = {}

    def _sample(self, view: ClusterView) -> Sample:
        if not self._endless:
            try:
                sample: Sample = self._limited(view)
            except RuleError as error:
                self._endless = str(error)
            else:
                return sample
        return Sample(view.at_ms, {}, self._endless)

    def _call(self, view: ClusterView) -> Sample:
        try:
            return Sample(view.at_ms, _numbers(self._measure(view)))
        except Exception as error:  # noqa: BLE001  the user's function may raise anything
            return Sample(view.at_ms, {}, _describe(error))


def commit_indexes(view: ClusterView) -> dict[str, int | None]:
    """Each server's commit index. It is volatile, so a crashed server has none."""
    return {
        server.id: server.commit_index if server.alive else None for server in view.servers.values()
    }


def measure_title(measure: Measure) -> str:
    """The function's name in words; "" if it has none."""
    name: str = getattr(measure, "__name__", "")
    return name.replace("_", " ").strip() if name.isidentifier() else ""


def spaced(from_ms: float, to_ms: float) -> list[float]:
    """Evenly spaced moments in this span: at most MAX_MOMENTS steps.

    >>> spaced(0, 2_000)[:3], spaced(0, 2_001)[:3], spaced(1_001, 2_000)[:3]
    ([0.0, 4.0, 8.0], [0.0, 8.0, 16.0], [1002.0, 1004.0, 1006.0])
    """
    step_ms = 2.0 ** ceil(log2(max((to_ms - from_ms) / MAX_MOMENTS, MIN_STEP_MS)))
    return [
        number * step_ms for number in range(ceil(from_ms / step_ms), floor(to_ms / step_ms) + 1)
    ]


def failure_text(samples: list[Sample]) -> str:
    """The function's latest error, and how often it failed; "" if it never did."""
    failed = [sample for sample in samples if sample.error]
    if not failed:
        return ""
    often = f"{len(failed):,} of {len(samples):,} moments"
    return (
        f"Your function failed at {often}, which are left out. At {failed[-1].at_ms:,.0f} ms: "
        f"{failed[-1].error}"
    )


def _numbers(result: object) -> dict[str, float]:
    if not isinstance(result, Mapping):
        raise ConfigError(
            f"it returned {short_repr(result)}; return a dict of names and numbers, "
            f'such as {{"behind": 3}}'
        )
    numbers = {}
    for name, value in result.items():
        if value is not None and not hasattr(value, "__float__"):
            raise ConfigError(
                f"{short_repr(name)} is {short_repr(value)}; give a number, or None for a gap"
            )
        number = nan if value is None else float(value)
        numbers[str(name)] = number if isfinite(number) else nan
    return numbers


def _describe(error: Exception) -> str:
    """The error, and the line of the user's function that caused it."""
    called = traceback.extract_tb(error.__traceback__)[1:]
    if not called or called[0].filename == __file__:
        return clip(str(error))
    place = [sample for sample in called if sample.filename == called[0].filename][-1]
    return clip(f"{type(error).__name__}: {error}") + (
        f", in line {place.lineno}: {clip(place.line)}" if place.line else ""
    )
