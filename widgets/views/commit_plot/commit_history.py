"""The commit indexes of a whole run, with its leaders and faults, for live plots and figures.

A band is a period in which a server's state, or the set of faults, stays the same. A step is a time
and the commit index from then on, which is None while the server is down.
"""

from collections.abc import Sequence
from itertools import pairwise
from math import inf, isnan, nan

from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.events import Crashed, Halted
from widgets.view_data.samples import Sample
from widgets.view_data.series import BAND_EVENTS, FULL_BANDS, Retention, Step, TimelineSeries

# Keep the whole run, but hardly any steps: the commit indexes come from samples instead.
ONLY_BANDS = Retention(inf, FULL_BANDS, inf)


class BandReader:
    """Finds the leaders, faults and restarts of a run. Each event is read once."""

    def __init__(self) -> None:
        self._progress: tuple[Trace, int, TimelineSeries] | None = None
        """The trace, the position up to which it was read, and the bands found in it so far."""

    def up_to(self, trace: Trace, at_ms: float) -> TimelineSeries:
        """The bands of the run, at least up to this moment."""
        progress = self._progress
        if progress is None or progress[0] is not trace:
            initial_view = trace.view_after(0)
            progress = (
                trace,
                0,
                TimelineSeries(initial_view.servers, initial_view.config, ONLY_BANDS),
            )
        _, position, series = progress
        end = max(position, trace.position_at(at_ms))
        for event in trace.select(BAND_EVENTS, position, end):
            if isinstance(event, Crashed | Halted):
                # Commit events are not read, so look up the index that the line drops from.
                series.servers[event.server].commits.add(event.at_ms, _commit_before(trace, event))
            series.absorb(event)
        self._progress = trace, end, series
        return series

    def forget(self) -> None:
        """Release the run's events."""
        self._progress = None


def _commit_before(trace: Trace, crash: Crashed | Halted) -> Index | None:
    """The commit index that a server had reached when it stopped."""
    position = trace.position_before(crash.at_ms)
    while trace[position] != crash:
        position += 1
    server = trace.view_after(position).servers[crash.server]
    return server.commit_index if server.alive else None


def sampled_steps(samples: Sequence[Sample], series: TimelineSeries) -> dict[ServerId, list[Step]]:
    """Each server's steps, from samples of `commit_indexes` and from its crashes and restarts."""
    latest_sample = samples[-1]
    lines = {}
    for name in latest_sample.numbers:
        values = ((sample.at_ms, sample.numbers.get(name, nan)) for sample in samples)
        raw_steps = [(at_ms, None if isnan(value) else int(value)) for at_ms, value in values]
        steps = series.servers[name].with_extremes(raw_steps, latest_sample.at_ms)
        changes = [step for previous, step in pairwise(steps) if step[1] != previous[1]]
        lines[name] = [steps[0], *changes]
    return lines
