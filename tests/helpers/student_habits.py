"""Exercise notebooks as students leave them: with logging, helpers elsewhere and experiments."""

from copy import deepcopy
from typing import Any

from solutions.exercises import IMPORTS, sources, with_lines

from raftcore.course.classroom.teacher.assignment_notebooks import new_cell

RULE = "answer_request_vote"

SOLUTIONS = {
    name: source
    for kind in ("RIGHT", "SLIPS", "CONSTANT", "WRONG")
    for name, source in sources("01", kind)
    if name != "uses random numbers"  # no grader gives it the same points twice
}

NOISE = """import logging, warnings
logging.basicConfig(level=logging.INFO)
logging.info("ready")

def note(me):
    print("asked")
    logging.info("%s is asked", me.id)
    warnings.warn(f"term {me.current_term}")
    return me.current_term is 1  # compiling this warns too
"""

EXPERIMENT = f"def {RULE}(me, request):\n    return RequestVoteReply(me.current_term, me.id, True)"


def with_habits(notebook: dict[str, Any], solution: str) -> dict[str, Any]:
    """Exercise 01 with this solution, which calls a noisy helper from the notebook's last cell.

    One experiment is directly below the solution, and another is near the end.
    """
    notebook = deepcopy(notebook)
    cells = notebook["cells"]
    position = next(n for n, cell in enumerate(cells) if f"def {RULE}" in "".join(cell["source"]))
    helpers, start, rest = solution.partition(f"def {RULE}")
    cells[position]["source"] = with_lines(start + rest, IMPORTS + helpers, "note(me)")
    cells.insert(position + 1, new_cell("code", EXPERIMENT) | {"id": "copy"})
    cells.append(new_cell("code", EXPERIMENT) | {"id": "experiment"})
    cells.append(new_cell("code", NOISE) | {"id": "helper"})
    return notebook
