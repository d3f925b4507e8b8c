"""The title of a run when two are shown side by side: its name and the moment shown."""

from widgets.assets import read_assets
from widgets.play.frame import Frame
from widgets.views.base import View
from widgets.views.run_title.state import RunTitleState


class RunTitle(View):
    """Sends SelectRun (play/commands.py)."""

    _esm = read_assets("js/dist/run_title.js")
    _css = read_assets("views/run_title/run_title.css")

    def view_state(self, frame: Frame) -> RunTitleState:
        if frame.lab.compared_run is None:  # constant, so that nothing is sent
            return {"shown": False, "run": frame.run, "name": "", "at": "", "selected": False}
        at = f"{frame.view.at_ms:,.0f} ms"
        if not frame.past:
            at += ", its end so far" if frame.can_continue else ", the recording's end"
        chosen = frame.run == frame.lab.selected_run
        return {
            "shown": True,
            "run": frame.run,
            "name": frame.run_name,
            "at": at,
            "selected": chosen,
        }
