"""A sample of every package's tests, run by Windows' Python. All of them would take hours."""

import pytest
from helpers.paths import ROOT
from windows import wine

SAMPLE = """
_support/test_atomic_files.py _support/test_interrupts.py
arguments/test_keywords.py
bugs/test_planted_bugs.py
checks/test_leases.py
cli/test_copy_labs.py cli/test_main.py
cluster/api/test_cluster.py
conformance/test_warnings.py
consensus/test_election.py
course/classroom/teacher/test_uploads.py course/predictions/test_saved_answers.py
explain/test_commit.py
facts/test_steps_by_spying.py
formats/test_released_files.py
fuzz/reports/test_story.py
modelcheck/test_bfs.py
narration/test_narration.py
nodes/test_node.py
recording/test_parquet_file.py
server/test_server.py
statemachine/test_store.py
storage/test_wal_format.py
study/test_folder_names.py
texts/test_format.py
told_runs/test_points.py
trace/test_identity.py
user_code/common/test_timeout.py
vocabulary/test_dependent_defaults.py
widgets/play/test_player.py
workers/test_cores.py
"""
WRITTEN_FOR_WINDOWS = """
course/classroom/teacher/test_file_names.py course/submissions/test_without_isolation.py
robustness/test_held_files.py robustness/test_interrupts_on_windows.py
"""


def test_the_sample_has_every_package_that_runs_on_windows():
    packages = {path.parent.name for path in ROOT.glob("raftcore/*/__init__.py")} | {"widgets"}
    assert packages - {name.partition("/")[0] for name in SAMPLE.split()} == {"live"}


@pytest.mark.parametrize(
    "names, marks",
    [(SAMPLE, "not (slow or real_time or pysyncobj or go)"), (WRITTEN_FOR_WINDOWS, "")],
    ids=["of every package", "written for Windows"],
)
def test_the_tests_pass(names, marks, capsys):
    files = [f"tests/{name}" for name in names.split()]
    options = "-q", "--tb=short", "-o", "faulthandler_timeout=0", "-m", marks
    # Asked for the processor time of another process, Wine 8 returns the caller's own.
    selection = "-k", "not (test_without_isolation and processor_time)"
    output = wine.run(wine.PYTHON, "-m", "pytest", *options, *selection, *files)
    with capsys.disabled():
        print(output.splitlines()[-1])
