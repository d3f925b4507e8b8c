"""`raft-lab test`: its output, its files and its exit codes."""

import os
import re
import shlex
import sys
from functools import partial
from pathlib import Path

import psutil
import pytest
from helpers.node_mistakes import DoesNotSaveVote, WithoutSnapshots
from helpers.paths import PLAIN_RAFT_PROGRAM, ROOT
from solutions.plain_raft import PlainRaft

from raftcore.cli import conformance
from raftcore.cli.main import main
from raftcore.conformance import script, suite
from raftcore.nodes import Program


class CompactsOnce(PlainRaft):
    def on_snapshot(self, snapshot):
        if not self.base:
            super().on_snapshot(snapshot)


@pytest.fixture
def command(tmp_path, monkeypatch, capsys):
    """Runs the command in an empty folder, and returns its exit code and all that it printed."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", [*sys.path])
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join(map(str, (ROOT, ROOT / "tests"))))

    def run(*words):
        return main(["test", "--cores", "1", *words]), "".join(capsys.readouterr())

    return run


def test_a_correct_node_in_a_file_passes_and_leaves_no_page(command):
    Path("own-raft.py").write_text("from solutions.plain_raft import PlainRaft as Mine\n")
    code, output = command("--node", "own-raft.py:Mine", "--only", "first-election")
    assert code == 0
    assert "\n1 of 1 passed\n" in output
    assert not Path("raft-failures").exists()


@pytest.mark.slow
def test_a_failure_is_explained_once_and_saved_as_a_page(command):
    node, only = "helpers.node_mistakes:DoesNotSaveVote", ("first-election", "agreement", "random")
    code, output = command("--node", node, "--only", *only, "--runs", "2")
    assert code == 1
    assert output.count("no such vote") == 2  # as soon as it is found, and at the end
    assert "(like first-election)" in output
    assert "FAILED with seeds 1, 2 (like first-election)" in output
    assert "repeat it: --only first-election --seed 1" in output
    assert [file.name for file in Path("raft-failures").iterdir()] == ["first-election.html"]


@pytest.mark.parametrize(
    "node, hint_count",
    [(WithoutSnapshots, 1), (CompactsOnce, 0), (DoesNotSaveVote, 0)],
)
def test_only_a_node_without_snapshots_is_told_how_to_skip_them(
    command, monkeypatch, node, hint_count
):
    monkeypatch.setattr(script, "LIMIT_MS", 2_000)
    monkeypatch.setattr(suite, "MAX_SHRUNK", 0)
    only = "--only", "compaction", "install-snapshot"
    code, output = command("--node", f"{node.__module__}:{node.__name__}", *only)
    assert code == 1
    assert output.count("--only elections replication persistence random") == hint_count


@pytest.mark.slow
def test_a_program_is_tested_and_no_process_stays(command):
    before = psutil.Process().children()
    code, _ = command("--program", shlex.join(PLAIN_RAFT_PROGRAM), "--only", "agreement")
    assert code == 0
    assert set(psutil.Process().children()) <= set(before)


@pytest.mark.slow
def test_after_a_program_has_hung_three_times_the_rest_is_not_run(command, monkeypatch):
    state = '"role":"follower","current_term":0,"voted_for":null,"leader_id":null'
    Path("raft.sh").write_text(
        f"""read line
echo '{{"state":{{{state},"commit_index":0,"last_log_index":0}},\
"timers":[{{"name":"election","after_ms":1}}]}}'
sleep 60
"""
    )
    monkeypatch.setattr(conformance, "Program", partial(Program, timeout_s=1))
    code, output = command("--program", "sh raft.sh")
    assert code == 1
    assert "wrote nothing in 1 s" in output
    assert re.search("random: 0 of 30 passed; 30 not run.*3 runs in a row", output)


def test_what_was_left_out_is_reported_and_is_not_a_failure(command):
    options = "--min-size", "3", "--ignore", "Vote Once"
    only = "--only", "agreement", "single-server"
    code, output = command("--node", "solutions.plain_raft:PlainRaft", *only, *options)
    assert code == 0
    assert "1 of 1 passed, 1 not applicable" in output
    assert re.search("left out.*Vote Once.*fewer than 3", output)
    assert re.search(r"single-server.*\s.*not applicable", output)


@pytest.mark.parametrize(
    "words, sentence",
    [
        ("--node raft", "module:Class or file.py:Class"),
        ("--node missing.py:Raft", "there is no file"),
        ("--node missing:Raft", "No module named 'missing'"),
        ("--node solutions.plain_raft:Raft", "has no attribute 'Raft'"),
        ("--node pathlib:Path", "subclass of raftcore.nodes.Node"),
        ("--node solutions.plain_raft:PlainRaft --pre-vote", "set has_pre_vote = True"),
        ("--node solutions.plain_raft:PlainRaft --cores 0", "1 or more"),
        ("--node solutions.plain_raft:PlainRaft --opaque", "set is_opaque = True"),
        ("--program ./missing", "can't be started"),
    ],
)
def test_bad_input_gets_a_sentence_and_the_exit_code_2(command, words, sentence):
    code, output = command(*words.split())
    assert code == 2
    assert sentence in output


@pytest.mark.parametrize(
    "file, sentence", [("exits.py", "can't be imported: SystemExit"), ("raft.v2.py", "a dot")]
)
def test_a_file_that_can_not_be_imported_is_bad_input(command, file, sentence):
    Path(file).write_text("raise SystemExit(0)\n")
    code, output = command("--node", f"{file}:Raft")
    assert code == 2
    assert sentence in output


def test_the_options_that_repeat_a_failure_leave_out_the_same(command):
    node = "--node", "helpers.node_mistakes:DoesNotSaveVote"
    options = "--only", "first-election", "--min-size", "3", "--ignore", "Log Matching"
    _, output = command(*node, *options)
    [repeat] = re.findall("repeat it: (.*)", output)
    assert set(options) <= set(shlex.split(repeat))
