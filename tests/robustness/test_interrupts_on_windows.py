"""On Windows, an interrupt wakes no thread that waits for a lock, so no such wait may be long.

`interrupt_main`, which ipykernel calls there, behaves alike on every system.
"""

import subprocess
import sys

import pytest
from helpers.classes import write_files

pytestmark = pytest.mark.slow

SCRIPT = """
import _thread, multiprocessing, os, psutil, threading, time
from pathlib import Path

from raftcore.cli.main import main
from raftcore.course import hand_in
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.fuzz.seeds import map_seeds
from raftcore.study import LocalProcesses, campaign

def blocks(seed):
    Path("started").touch()
    while True:
        time.sleep(0.1)

def interrupt():
    while not Path("started").exists():
        time.sleep(0.1)
    _thread.interrupt_main()
    time.sleep(40)  # each of these calls would go on for at least 60 s
    os._exit(1)

def with_an_executor():
    with LocalProcesses(1) as processes:
        processes.submit(blocks, 0)

def grade():
    Sandbox.find = lambda **_: Sandbox(None)
    if main("grade class --exercise 01 --no-isolation".split()) == 130:
        raise KeyboardInterrupt

if __name__ == "__main__":
    threading.Thread(target=interrupt, daemon=True).start()
    try:
        {call}
    except KeyboardInterrupt:
        children = psutil.Process().children()
        busy_children = [child for child in children if "trial" in str(child.cmdline())]
        print("stopped", *multiprocessing.active_children(), *busy_children)
"""

NEVER_LOADS = """
import io, time

def wait():
    io.open({started!r}, "w").close()
    time.sleep(60)

def answer_request_vote(me, request, unused=wait()):
    return None
"""


@pytest.mark.parametrize(
    "call",
    [
        "campaign(blocks, measure=lambda cluster: {'ms': cluster.now_ms}, seeds=1)",
        "list(map_seeds(blocks, range(2), 2))",
        "with_an_executor()",
        "grade()",
        "hand_in('week', student='ada', exercises=['01'])",
    ],
)
def test_a_call_that_waits_for_another_process_is_interrupted(call, tmp_path):
    solution = NEVER_LOADS.format(started=str(tmp_path / "started"))
    write_files(tmp_path, {"script.py": SCRIPT.format(call=call), "class/ada.py": solution})
    process = subprocess.run(
        [sys.executable, "script.py"], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert process.stdout.split() == ["stopped"], process.stderr
