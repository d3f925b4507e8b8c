"""Labs in a real kernel, which knows from which cell each execution comes."""

from collections.abc import Callable, Iterator

import pytest
from jupyter_client import BlockingKernelClient
from jupyter_client.manager import start_new_kernel

LAB = "from raftcore import Cluster\nfrom widgets import Lab\nlab = Lab(Cluster(size=5, seed=7))\n"
LEFT = (
    "(len(__import__('comm').get_comm_manager().comms), [it.name for it in "
    "__import__('threading').enumerate()].count('raft-lab'))"
)

Execute = Callable[..., str]


@pytest.fixture(scope="module")
def client() -> Iterator[BlockingKernelClient]:
    manager, client = start_new_kernel()
    yield client
    client.stop_channels()
    manager.shutdown_kernel(now=True)


@pytest.fixture
def execute(client: BlockingKernelClient) -> Execute:
    """Executes code as a cell with this id, of a notebook in this page, and returns how many comms
    and player threads there are then.
    """

    def execute(code: str, cell: str, page: str = "page") -> str:
        content = {
            "code": code,
            "silent": False,
            "user_expressions": {"left": LEFT},
            "allow_stdin": False,
        }
        message = client.session.msg("execute_request", content, metadata={"cellId": cell})
        message["header"]["session"] = page
        client.shell_channel.send(message)
        while True:
            reply = client.get_shell_msg(timeout=60)
            if reply["parent_header"]["msg_id"] == message["header"]["msg_id"]:
                assert reply["content"]["status"] == "ok", reply["content"]
                return str(reply["content"]["user_expressions"]["left"]["data"]["text/plain"])

    return execute


@pytest.mark.slow
@pytest.mark.parametrize("shown", ["lab", "lab.dock()"])
def test_running_a_cell_again_leaves_no_widgets_and_no_threads(
    execute: Execute, shown: str
) -> None:
    first = execute(LAB + shown, shown)
    assert first.endswith(", 1)")
    assert [execute(LAB + shown, shown) for _ in range(2)] == [first] * 2
    execute("lab.close()", "end")


@pytest.mark.slow
@pytest.mark.parametrize(
    "cell",
    [
        "Ring(Cluster())",
        'Challenge("Two leaders")',
        'predict("Who can win the election?", seed=3)',
        "ModelExplorer(ModelPath(Bounds()))",
    ],
)
def test_running_a_cell_again_releases_the_runs_of_its_result(execute: Execute, cell: str) -> None:
    """IPython keeps the results of all cells."""
    execute(
        (
            "from raftcore.modelcheck import Bounds, ModelPath\n"
            "from widgets.course import Challenge, predict\nfrom widgets import "
            "ModelExplorer, Ring"
        ),
        "imports",
    )
    count = "import gc; gc.collect(); runs = sum(type(one) is Cluster for one in gc.get_objects())"
    first = execute(f"from raftcore import Cluster\n{count}; before = runs\n{cell}", cell)
    assert execute(cell, cell) == execute(cell, cell) == first
    execute(f"{count}; assert runs <= before + 2, (before, runs)", "count")


def test_a_copied_notebook_on_the_same_kernel_has_a_lab_of_its_own(execute: Execute) -> None:
    first = execute(f"{LAB}original = lab; original._watch(True)", "cell")
    execute(LAB, "cell", page="copy")
    execute("assert original.playing and lab.playing", "other")
    # its output is cleared
    execute("original._watch(False); lab.close(); del original, lab", "other")
    assert execute(LAB, "cell", page="copy") == first
    execute("lab.close()", "end")


def test_a_kernel_knows_whether_a_cell_runs(execute: Execute) -> None:
    execute(
        (
            "from threading import Thread\nfrom widgets.jupyter.cell_outputs import "
            "is_cell_running\nsaid = []"
        ),
        "cell",
    )
    execute(
        (
            "asking = Thread(target=lambda: said.append(is_cell_running())); asking.start(); "
            "asking.join()"
        ),
        "cell",
    )
    execute("assert said == [True]", "other")
    execute("get_ipython().run_cell('1'); assert is_cell_running()", "after a nested cell")


@pytest.mark.slow
def test_a_packed_function_still_names_its_cell(execute: Execute) -> None:
    execute("def work(): pass", "cell")
    execute(
        "import pickle\n"
        "from raftcore._support.source_lines import definition_place\n"
        "from raftcore.workers import pack\n"
        "place = definition_place(pickle.loads(pack(work)))\n"
        "assert 'cell In[' in place, place",
        "other",
    )
