"""The lab on a recording. Actions are possible only in a fork of it."""

from raftcore.trace.run import Run
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import short_repr
from widgets.jupyter.boxes import LayoutLike
from widgets.lab import Lab
from widgets.play.run_adapter import adapt_run


class Replay(Lab):
    """The lab on a recording, or on what a cluster has recorded so far.

    It plays from the beginning to the end.

    Replay(Recording.load("run.parquet"))
    """

    def __init__(self, run: Run, *, layout: LayoutLike = None) -> None:
        """Raises ConfigError if the argument is not a run."""
        if not all(hasattr(run, what) for what in ("trace", "scenario", "now_ms")):
            raise ConfigError(
                f"{short_repr(run)} can't be replayed; give a recording or a cluster: "
                'Replay(Recording.load("run.parquet"))'
            )
        adapter = adapt_run(run)
        super().__init__(adapter.recording if adapter.cluster else run, layout=layout)
