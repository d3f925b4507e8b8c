"""Everyday calls on a short and a long run, which show whether a cost grows faster than the run."""

import gc
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from raftcore import Recording
from raftcore.checks import check, history
from raftcore.recording.table_schemas import TABLES
from tools.bench.core import MINUTE_MS, busy_cluster
from tools.bench.figures import Figure, processor_s
from widgets import Lab, LivePlot, Story, figures, to_html

WARM_UP_MS = 500
SHORT_MS = MINUTE_MS // 10


def calls() -> Iterator[Figure]:
    """Each call on a busy minute, beside its time on the first tenth of that run."""
    with TemporaryDirectory() as folder:
        _times_s(WARM_UP_MS, Path(folder))  # Otherwise the short run would pay for the imports.
        short_times_s = _times_s(SHORT_MS, Path(folder))
        long_times_s = _times_s(MINUTE_MS, Path(folder))
    for call, long_s in long_times_s.items():
        yield Figure(f"busy minute: {call}", 1_000 * long_s, "ms", 1_000 * short_times_s[call])


def _times_s(duration_ms: int, folder: Path) -> dict[str, float]:
    """The processor time of each call. A loaded run has no views that an earlier call has built."""
    cluster = busy_cluster()
    file = folder / f"{duration_ms}.parquet"

    def loaded_run() -> Recording:
        return Recording.load(file)

    work_by_call = {
        "simulating": lambda: cluster.run_for(duration_ms),
        "`fork` in the middle": lambda: cluster.fork(duration_ms / 2),
        "`check(history(…))`": lambda: check(history(cluster)),
        "all tables": lambda: [getattr(cluster.recording, name) for name in TABLES],
        "`save`": lambda: cluster.recording.save(file),
        "`load`": loaded_run,
        "`to_csv` of the file": lambda: loaded_run().to_csv(folder / f"{duration_ms}"),
        "`Lab` of the file": lambda: Lab(loaded_run(), playing=False).close(),
        "`Story` of the file": lambda: Story("A busy run", loaded_run()).lab().close(),
        "`LivePlot` of the file": lambda: LivePlot(loaded_run()).close(),
        "five figures of the file": lambda: _draw_figures(loaded_run()),
        "`to_html` of the file": lambda: to_html(loaded_run(), folder / "run.html"),
    }
    times_s = {}
    for call, work in work_by_call.items():
        gc.collect()  # No call pays for the garbage of an earlier one.
        times_s[call] = processor_s(work)
    return times_s


def _draw_figures(run: Recording) -> None:
    figures.timeline(run)
    figures.commit_index(run)
    figures.log_grid(run)
    figures.kv_store(run)
    figures.history_figure(run)
