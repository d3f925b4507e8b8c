"""The output of a cell that docks a widget says where that widget is, and closes with it."""

from contextlib import closing

from helpers.mentions import Mentions
from ipywidgets import HTML

from widgets.jupyter.dock_output import DOCKED_TEXT, REPLACED_TEXT, DockOutput


def dock(widget: HTML) -> DockOutput:
    return DockOutput(widget, {}, on_no_pane=lambda: None)


def report_open_pane(output: DockOutput) -> None:
    _, probe = output._box.children
    probe._handle_custom_msg({"status": "open"}, [])


def text_of(output: DockOutput) -> str:
    return output._output._data["text/plain"]


def test_the_output_says_what_to_install_until_the_browser_answers():
    with closing(HTML()) as widget:
        output = dock(widget)
        assert text_of(output) == Mentions("install … anywidget … sidecar")
        report_open_pane(output)
        assert text_of(output) == DOCKED_TEXT


def test_the_output_says_when_another_widget_has_taken_the_pane():
    with closing(HTML()) as first, closing(HTML()) as second:
        output = dock(first)
        report_open_pane(output)
        dock(second)
        assert text_of(output) == REPLACED_TEXT
        dock(first)
        assert text_of(output) == DOCKED_TEXT


def test_the_output_closes_with_its_widget_although_no_browser_has_answered():
    with closing(HTML()) as widget:
        box = dock(widget)._box
        parts = [box, *box.children]
    assert [part.comm for part in parts] == [None, None, None]
