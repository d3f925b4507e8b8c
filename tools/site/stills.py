"""An IPython extension that gives widgets an output for a page without a kernel.

A cell that opens a lab outputs its still and its run, and a live plot outputs its figure.
"""

from contextlib import suppress

from IPython.core.interactiveshell import InteractiveShell
from IPython.display import display
from msgspec.structs import replace

from raftcore import Cluster, ControlError, RuleError
from widgets import Lab, LivePlot
from widgets.page.html_export import page_html
from widgets.play.player import Player
from widgets.play.run_adapter import adapt_run

STILL = "application/vnd.raft-lab.still+json"
"""Has "picture", an SVG, and either the "fragment" of a link or the HTML of a "replay"."""

CONTINUED_MS = 1_000
"""Most labs open before the interesting part, so a replay goes on for this long."""


def load_ipython_extension(shell: InteractiveShell) -> None:
    shown: list[Lab] = []

    def after_cell(_result: object) -> None:
        lab = shell.user_ns.get("lab")
        if isinstance(lab, Lab) and lab not in shown:
            shown.append(lab)
            lab.pause()
            display({STILL: {"picture": lab.picture().data, **_way_in(lab)}}, raw=True)

    shell.events.register("post_run_cell", after_cell)
    formatter = shell.display_formatter.ipython_display_formatter
    formatter.for_type(LivePlot, lambda plot: display(plot.figure))


def _way_in(lab: Lab) -> dict[str, str]:
    run = lab.run
    try:
        shared = adapt_run(run).shared_run(lab.shown_ms)
        hides_fates = Player.of(run).playhead.view.hides_fates
        return {"fragment": replace(shared, hide_fates=hides_fates).fragment()}
    except ControlError:  # it has the notebook's own code, or real servers
        if not isinstance(run, Cluster) or adapt_run(run).ending_error:
            return {"replay": page_html(run)}
        try:
            continued = run.fork()
        except RuleError:  # a run with a command that is not deterministic can't be repeated
            return {"replay": page_html(run)}
        with continued:
            with suppress(RuleError):  # the replay shows it
                continued.run_for(CONTINUED_MS)
            return {"replay": page_html(continued)}
