"""What the text of a submission shows about its function. Nothing is run, so nothing is forged."""

import ast
import inspect

from raftcore.course.grading.exercise import Exercise
from raftcore.course.submissions.definitions import Definition, Statement
from raftcore.course.submissions.resemblance import function_fingerprint, published
from raftcore.course.submissions.source_text import SourceCell
from raftcore.user_code.rulebook import RAFT

MAX_OTHERS = 5


def counted(found: Definition) -> str:
    """Which definition was graded, such as "line 1 of b.py, and not line 4 of a.py"."""
    others = [_place_and_error(rival) for rival in found.rivals]
    named = " or ".join(others[-MAX_OTHERS:])
    more = f" or {len(others) - MAX_OTHERS} more" * (len(others) > MAX_OTHERS)
    return f"{found.statement.place}{f', and not {named}{more}' * bool(others)}"


def _place_and_error(rival: Statement | SourceCell) -> str:
    return f"{rival.place} ({rival.error})" if rival.error else rival.place


def sources(found: Definition, exercise: Exercise) -> dict[str, str]:
    """The statements that were executed, and the submitted files that they can import."""
    # Statements that share a line are shown once.
    passages = dict.fromkeys((statement.place, _text(statement)) for statement in found.needed)
    texts = {f"{exercise.rule}.py": "\n\n".join(text for _, text in passages) + "\n"}
    for cell in found.imported_files:
        name = cell.place
        while name in texts:
            name = f"_{name}"
        texts[name] = cell.text
    # a notebook may have half of a surrogate pair, which no file can hold
    return {name: text.encode(errors="replace").decode() for name, text in texts.items()}


def _text(statement: Statement) -> str:
    node = statement.node
    first = min(part.lineno for part in (node, *getattr(node, "decorator_list", ())))
    lines = statement.cell.text.split("\n")
    return "\n".join(lines[first - 1 : node.end_lineno])


def remarks(found: Definition, exercise: Exercise) -> tuple[str, ...]:
    """Flags Raft's own rule and the model answers, apart from names, comments and type hints."""
    [own] = ast.parse(inspect.getsource(getattr(RAFT, exercise.rule))).body
    trees = [statement.node for statement in found.needed] + [
        file.tree for file in found.imported_files
    ]
    functions = (
        node
        for tree in trees
        if tree
        for node in ast.walk(tree)
        if isinstance(node, ast.FunctionDef)
    )
    assert isinstance(own, ast.FunctionDef)
    submitted = set(map(function_fingerprint, functions))
    if function_fingerprint(own) in submitted:
        return ("copy of the lab's own rule",)
    is_published = submitted.intersection(published("answers").get(exercise.rule, ()))
    remark = "resembles a model answer: has the same statements, possibly by chance"
    return (remark,) if is_published else ()
