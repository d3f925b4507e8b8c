"""The lab on a recording. Actions are possible only in a fork of it."""

from collections.abc import Iterable

from raftcore import Cluster
from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_class
from raftcore.errors import ConfigError
from raftcore.trace.run import Run
from widgets.jupyter.boxes import LayoutLike
from widgets.lab import Lab


@public_class
class Replay(Lab):
    """A lab that plays a recording from beginning to end.

    Args:
        run: A recording, such as `Recording.load("run.parquet")`, or a cluster, which is replayed
            up to its current time.
        hide_fates: Hide which entries are safe or will be overwritten, and who can win an election,
            until a click on Reveal.
        views: The views to open with: a list of one or more of "ring", "plot", "logs" and "stores".
            The default is all four.
        layout: An ipywidgets layout, or a dict such as `{"width": "50%"}`.

    Raises:
        ConfigError: The run is not a cluster or a recording, or the views are invalid.
    """

    def __init__(
        self,
        run: Run,
        *,
        hide_fates: bool = False,
        views: Iterable[str] | None = None,
        layout: LayoutLike = None,
    ) -> None:
        if not all(hasattr(run, attribute) for attribute in ("trace", "scenario", "now_ms")):
            raise ConfigError(
                f"{short_repr(run)} can't be replayed; give a recording or a cluster: "
                'Replay(Recording.load("run.parquet"))'
            )
        recording = run.recording if isinstance(run, Cluster) else run
        super().__init__(recording, hide_fates=hide_fates, views=views, layout=layout)
