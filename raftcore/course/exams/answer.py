"""`can_arise`, and its answer in words."""

from collections.abc import Mapping, Sequence
from functools import cached_property

from raftcore.arguments.public import public_class, public_function
from raftcore.cluster.api.cluster import Cluster
from raftcore.course.exams.performance import perform
from raftcore.course.exams.problem import Problem, read_problem
from raftcore.course.exams.proofs import why_impossible
from raftcore.course.exams.search import Leadership, find_history
from raftcore.errors import ControlError
from raftcore.told_runs.layout import as_html
from raftcore.told_runs.offers import Purpose
from raftcore.told_runs.teller import paragraphs, tell
from raftcore.vocabulary.basic_types import ServerId

UNKNOWN = "Unknown. The lab has found neither a run with these logs nor a proof that none exists."


@public_class
class Possibility:
    """The answer of `can_arise`. End a cell with it to read it.

    Attributes:
        possible: True or False, or None if the lab does not know.
        text: The answer in words: a proof for a no, and a paragraph for each term for a yes.
    """

    __all__ = ("cluster", "possible", "text")

    possible: bool | None
    text: str

    def __init__(self, problem: Problem) -> None:
        self._problem = problem
        proof = why_impossible(problem)
        self._history = None if proof else find_history(problem)
        if proof:
            self.possible = False
            self.text = f"No. {proof}"
        elif self._history is None:
            self.possible = None
            self.text = UNKNOWN
        else:
            self.possible = True
            trace = self._cluster.trace
            story = paragraphs(trace, tell(trace, Purpose.LOGS), len(trace))
            self.text = "\n".join([_opening(problem, self._history), *story])
        self.text += _spacing_note(problem)

    def __repr__(self) -> str:
        return self.text

    def _repr_html_(self) -> str:
        return as_html(self.text)

    def __bool__(self) -> bool:
        if self.possible is None:
            raise ControlError("this answer is unknown, so it is neither true nor false")
        return self.possible

    @property
    def cluster(self) -> Cluster:
        """A run of the built-in Raft that starts with empty logs, and ends with the given ones.

        As in `by_hand`, no timer runs out for minutes, so the logs stay as they are until you act.
        To watch the run from its start, call `Lab(cluster).dock().show(cluster, 0)`.

        Raises:
            ControlError: The answer is not yes.
        """
        return self._cluster

    @cached_property
    def _cluster(self) -> Cluster:
        if self._history is None:
            raise ControlError(f"there is no run to show, because the answer is: {self.text}")
        return perform(self._history, len(self._problem.logs), self._problem.term or 0)


@public_function
def can_arise(
    logs: Mapping[ServerId, str | Sequence[int] | None],
    term: int | None = None,
    leader: ServerId | None = None,
) -> Possibility:
    """Decide whether Raft can produce these logs, and show how.

    It assumes the rules of the paper's Figure 2, a fixed membership, and disks that lose nothing.
    A leader need not append a no-op. The answer is unknown if a bounded search finds no run, and
    the lab has no proof either.

    Args:
        logs: The terms of each server's entries, as for `Cluster`, such as "1 1 4". Name every
            server of the cluster, with None for a log that the problem does not show.
        term: The latest term that any server has reached, if the problem says so.
        leader: The leader of the latest term, if the problem says so.

    Raises:
        ConfigError: An argument is mistyped, or there are more than 9 servers, 50 entries in a log
            or 200 terms.

    Examples:
        >>> can_arise({"S1": "1 2", "S2": "1 2", "S3": "1"})
        Yes. For example:
        S2 leads term 1, with the votes of S1 and S2: 2 of 3. ...
        S1 leads term 2, with the votes of S1 and S2: 2 of 3. ...
            Now S1 and S2 have "1 2"; S3 has "1".
        >>> can_arise({"S1": "1 3 2", "S2": None, "S3": None}).possible
        False
    """
    return Possibility(read_problem(logs, term, leader))


def _spacing_note(problem: Problem) -> str:
    """A further line if the user may have typed "112" for "1 1 2", and otherwise ""."""
    logs = problem.shown_logs.values()
    has_only_single_entries = all(len(log) <= 1 for log in logs)
    if not has_only_single_entries or problem.latest_log_term <= 10:
        return ""
    term = problem.latest_log_term
    return f'\nNote that "{term}" is one entry of term {term}. Separate entries with spaces.'


def _opening(problem: Problem, history: Sequence[Leadership]) -> str:
    """The first line of a yes."""
    last_term = history[-1].term if history else 0
    if not history and not problem.term:
        return "Yes. All logs are empty before the first election."
    if problem.term is None and last_term > problem.latest_log_term > 0:
        return f"Yes. For example, with a leader after term {problem.latest_log_term}:"
    return "Yes. For example:"
