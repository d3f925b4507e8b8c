"""Shows a cluster or a view as a small picture when it ends a notebook cell.

A sentence comes first, as an output of its own: JupyterLab shows the first line of a collapsed
output, and the first line of an SVG would be raw markup.
"""

from contextlib import suppress

from IPython.core.getipython import get_ipython
from IPython.display import display

from raftcore.errors import ControlError
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from widgets.jupyter import cell_outputs
from widgets.text.cluster_status import cluster_status
from widgets.views.lab_svg import moment_svg
from widgets.views.svg import output_data

RUN_CLASSES = [
    ("raftcore.cluster.api.cluster", "Cluster"),
    ("raftcore.live.live_cluster", "LiveCluster"),
]
"""The classes of runs, by name, since live clusters can't be imported on every system."""


def show_view(view: ClusterView) -> None:
    """Display the state of the cluster in a sentence, and its picture."""
    sentence = f"{view.at_ms:,.0f} ms: {cluster_status(view).text}"
    display({"text/plain": sentence}, raw=True)
    display(output_data(moment_svg(view), sentence), raw=True)


def show_run(run: Run) -> None:
    """Display a run's latest moment and first violation; without a trace, only its repr."""
    try:
        view = run.view
    except ControlError:
        display({"text/plain": repr(run)}, raw=True)
    else:
        show_view(view)
    with suppress(ControlError):  # raised if the run's checks are off
        violations = getattr(run, "violations", ())
        if violations:
            display({"text/plain": f"First violation: {violations[0]}"}, raw=True)


def register_pictures() -> None:
    """Register the display of clusters and views with IPython."""
    shell = get_ipython()
    if shell is None or shell.display_formatter is None or not cell_outputs.has_kernel():
        return
    displays = shell.display_formatter.ipython_display_formatter
    displays.for_type(ClusterView, show_view)
    for module, name in RUN_CLASSES:
        displays.for_type_by_name(module, name, show_run)
