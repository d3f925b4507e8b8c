"""How long it takes on one core to find and shrink each planted bug by random testing, and to grade
a submission.
"""

import sys
from pathlib import Path

from raftcore.bugs import PLANTED_BUGS
from raftcore.bugs.fuzz_configs import FUZZ_CONFIGS
from raftcore.course.grading import grade
from tools.bench.measurement import Measurement, processor_s, timed

sys.path.append(str(Path(__file__).parents[2] / "tests"))

from helpers.figure_2_rules import FIGURE_2

LIMIT_S = 60.0
GRADE_LIMIT_S = 10.0


def find(number: str) -> Measurement:
    def hunt() -> None:
        assert PLANTED_BUGS[number].hunt(cores=1, on_progress=str), f"bug {number} was not found"

    return timed(f"bug {number}, found and shrunk", processor_s(hunt), LIMIT_S)


def measurements() -> list[Measurement]:
    graded_s = processor_s(lambda: grade(answer_request_vote=FIGURE_2["answer_request_vote"]))
    return [timed("grading a submission", graded_s, GRADE_LIMIT_S), *map(find, FUZZ_CONFIGS)]
