"""Labs in a real kernel, whose requests have the metadata of VS Code or Jupyter."""

from collections.abc import Iterator
from typing import Any

import pytest
from jupyter_client import BlockingKernelClient
from jupyter_client.manager import start_new_kernel

Json = dict[str, Any]
WIDGET = "application/vnd.jupyter.widget-view+json"


class Notebook:
    def __init__(self, client: BlockingKernelClient, front_end: str) -> None:
        self._client = client
        self._front_end = front_end

    def run(self, code: str, cell: str = "other") -> list[Json]:
        """Run a cell, and return the contents of the kernel's messages."""
        metadata: dict[str, Json] = {
            "VS Code": {"cellId": f"vscode-notebook-cell:tour.ipynb#{cell}"},
            "Notebook 7": {"cellId": cell},
        }
        content = {"code": code, "silent": False}
        return self._send("execute_request", content, metadata[self._front_end])

    def render(self, contents: list[Json]) -> None:
        """Answer new widgets as a browser without panes does."""
        for comm_id, state in reversed(models(contents).items()):
            if "pane" in state:
                self.tell(comm_id, {"status": "unsupported"})
            elif "heartbeat" in state:
                self.tell(comm_id, {"type": "OpenView"})

    def tell(self, comm_id: str, content: Json) -> list[Json]:
        data = {"method": "custom", "content": content}
        return self._send("comm_msg", {"comm_id": comm_id, "data": data}, {})

    def _send(self, kind: str, content: Json, metadata: Json) -> list[Json]:
        request = self._client.session.msg(kind, content, metadata=metadata)
        self._client.shell_channel.send(request)
        contents = []
        while True:
            message = self._client.get_iopub_msg(timeout=120)
            assert message["msg_type"] != "error", message["content"]
            contents.append(message["content"])
            is_answer = message["parent_header"].get("msg_id") == request["msg_id"]
            if is_answer and message["content"].get("execution_state") == "idle":
                return contents


def models(contents: list[Json]) -> dict[str, Json]:
    """The states of the widgets that these messages create, by id."""
    return {one["comm_id"]: one["data"]["state"] for one in contents if "target_name" in one}


def displayed_widgets(contents: list[Json]) -> list[Json]:
    bundles = [content.get("data", {}) for content in contents]
    return [models(contents)[bundle[WIDGET]["model_id"]] for bundle in bundles if WIDGET in bundle]


@pytest.fixture(scope="module")
def client() -> Iterator[BlockingKernelClient]:
    manager, client = start_new_kernel()
    Notebook(client, "VS Code").run("from widgets import Lab")
    yield client
    client.stop_channels()
    manager.shutdown_kernel(now=True)


@pytest.fixture
def notebook(client: BlockingKernelClient, front_end: str) -> Iterator[Notebook]:
    notebook = Notebook(client, front_end)
    notebook.run("from raftcore import Cluster\nfrom widgets import Lab\nlabs = []")
    yield notebook
    notebook.run("for lab in labs: lab.remove()\nget_ipython().reset()")


@pytest.mark.parametrize("front_end", ["VS Code"])
def test_dock_shows_the_lab_at_once_with_models_that_the_editor_has(notebook: Notebook) -> None:
    contents = notebook.run("labs.append(Lab(Cluster())); labs[0].dock()", "lab")
    [widget] = displayed_widgets(contents)
    assert "rl-lab" in widget["_dom_classes"]
    for state in models(contents).values():
        assert "sidecar" not in state["_model_module"]


@pytest.mark.parametrize("front_end", ["VS Code", "Notebook 7"])
def test_of_the_docked_labs_only_the_latest_plays(notebook: Notebook) -> None:
    cells = [notebook.run("labs.append(Lab(Cluster())); labs[0]", "not docked")]
    cells += [notebook.run("labs.append(Lab(Cluster()).dock())", cell) for cell in "ab"]
    for contents in cells:  # after Run All, the browser answers only now
        notebook.render(contents)
    notebook.run("assert [lab.playing for lab in labs] == [True, False, True]")
    notebook.render(notebook.run("labs[1].dock().play()"))
    notebook.run("assert [lab.playing for lab in labs] == [True, True, False]")


@pytest.mark.parametrize("front_end", ["VS Code"])
def test_running_a_cell_again_closes_its_lab(notebook: Notebook) -> None:
    for cell in "aba":
        notebook.run("labs.append(Lab(Cluster(), playing=False).dock())", cell)
    notebook.run("assert [lab.is_closed for lab in labs] == [True, False, False]")


@pytest.mark.parametrize("front_end", ["VS Code"])
def test_an_update_keeps_the_metadata_of_its_output(notebook: Notebook) -> None:
    """If it changes, VS Code rewrites the cell's outputs from an old list, and loses some."""
    code = "labs.append(Lab(Cluster(), playing=False)); display(*labs); labs[0].run.run_for(300)"
    outputs = [content for content in notebook.run(code, "lab") if content.get("transient")]
    picture, *others = outputs
    updates = [output for output in others if output["transient"] == picture["transient"]]
    assert updates
    assert all(update["metadata"] == picture["metadata"] for update in updates)


@pytest.mark.parametrize("front_end", ["VS Code"])
def test_a_callback_docks_as_a_cell_does(notebook: Notebook) -> None:
    code = """from ipywidgets import Button
button = Button()
button.on_click(lambda _: labs.append(Lab(Cluster(), playing=False).dock()))"""
    states = models(notebook.run(code))
    [button] = (key for key, state in states.items() if state["_model_name"] == "ButtonModel")
    [widget] = displayed_widgets(notebook.tell(button, {"event": "click"}))
    assert "rl-lab" in widget["_dom_classes"]


@pytest.mark.parametrize("front_end", ["Notebook 7"])
def test_running_a_cell_again_closes_the_lab_of_each_interact(notebook: Notebook) -> None:
    code = """from ipywidgets import interactive
def show(size):
    labs.append(Lab(Cluster(size=size), playing=False))
controls = [interactive(show, size=[1, 3]) for _ in range(2)]"""
    notebook.run(code, "interact")
    notebook.run("controls[0].children[0].value = 3")
    notebook.run("assert [lab.is_closed for lab in labs] == [True, False, False]")
    notebook.run(code, "interact")
    notebook.run("assert [lab.is_closed for lab in labs] == [True, True, True, False, False]")


@pytest.mark.parametrize("front_end", ["VS Code", "Notebook 7"])
def test_the_picture_advises_a_restart_in_vs_code(notebook: Notebook, front_end: str) -> None:
    contents = notebook.run("labs.append(Lab(Cluster(), playing=False)); labs[0]", "lab")
    picture = next(content for content in contents if content.get("transient"))
    assert ("restart the kernel" in picture["data"]["text/html"]) == (front_end == "VS Code")
