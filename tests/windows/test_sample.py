"""A sample of every package's tests, run by Windows' Python."""

import pytest
from windows import wine

LAPTOP_TESTS = [
    "tests/course/classroom/teacher/test_file_names.py",
    "tests/course/submissions/test_without_isolation.py",
    "tests/robustness/test_held_files.py",
    "tests/robustness/test_interrupts_on_windows.py",
    "tests/study/test_folder_names.py",
]
PYTEST = wine.PYTHON, "-m", "pytest", "-q", "-n", "auto", "-o", "faulthandler_timeout=0"


@pytest.mark.parametrize(
    "selection",
    [
        pytest.param(
            ["-m", "not (slow or real_time or pysyncobj or go or browser)", "@tests/quick.txt"],
            id="make test",
        ),
        pytest.param(LAPTOP_TESTS, id="laptops"),
    ],
)
def test_the_tests_pass(selection, capsys):
    output = wine.run(*PYTEST, *selection)
    with capsys.disabled():
        print(output.splitlines()[-1])
