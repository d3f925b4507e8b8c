"""The reasons why logs can't arise. Each function returns a proof, or "" if it has none.

A server acts only on messages of its own term (§5.1). So any run can be rearranged such that all
steps of one term come before those of the next, and the proofs may speak of "before term 3".
"""

from msgspec.structs import replace

from raftcore.course.exams.problem import Log, Problem, begins_with
from raftcore.vocabulary.basic_types import Term
from raftcore.vocabulary.initial_logs import log_contradiction
from raftcore.vocabulary.quorum import majority, recency
from raftcore.vocabulary.wording import join_with_and, log_text


def why_impossible(problem: Problem) -> str:
    """A proof that no run of Raft ends as the problem says, or ""."""
    if contradiction := log_contradiction(problem.shown_logs):
        return f"{contradiction[0].upper()}{contradiction[1:]}."
    proof = _entry_from_the_future(problem) or _leader_lacks_entry(problem)
    return proof or _lost_election(problem) or _leader_of_no_term(problem)


def _entry_from_the_future(problem: Problem) -> str:
    for name, log in problem.shown_logs.items():
        if problem.term and log and log[-1] > problem.term:
            return (
                f"{name} has an entry of term {log[-1]}, so it has reached that term, which is "
                f"later than term {problem.term} (§5.1)."
            )
    return ""


def _leader_lacks_entry(problem: Problem) -> str:
    leader_log = problem.logs[problem.leader] if problem.leader else None
    if leader_log is None:
        return ""
    for name, log in problem.shown_logs.items():
        if problem.term in log and not begins_with(leader_log, log):
            return (
                f"{problem.leader} can't be the leader of term {problem.term}: it lacks {name}'s "
                f"entry {len(log)}, which is from that term, and a leader never deletes its own "
                "entries (§5.3)."
            )
    return ""


def _lost_election(problem: Problem) -> str:
    """Find a term whose leader was behind too many servers to get a majority."""
    size = len(problem.logs)
    for term, leader_log in problem.leader_logs().items():
        logs_ahead = [
            log for log in _logs_before(term, problem) if recency(log) > recency(leader_log.start)
        ]
        if size - len(logs_ahead) >= majority(size):
            continue
        if problem.leader and term == problem.term:
            opening = f"{problem.leader} can't have won an election with"
        else:
            opening = f"Nobody can have won term {term}, whose leader was elected with"
        logs_text = join_with_and(list(map(log_text, sorted(set(logs_ahead)))))
        return (
            f"{opening} {log_text(leader_log.start)}. {len(logs_ahead)} of the {size} servers "
            f"would have refused, because they had more up-to-date logs (§5.4.1): they must have "
            f"had {logs_text} by then, since {_why_already(logs_ahead, term, problem)}."
        )
    return ""


def _why_already(logs: list[Log], term: Term, problem: Problem) -> str:
    """Why servers had these logs before the term."""
    sent_logs = _logs_of_leaders_from(term, problem)
    can_be_sent = any(begins_with(sent_log, log) for sent_log in sent_logs for log in logs)
    if _knows_leaders_from(term, problem) and not can_be_sent:
        return "no leader from that election on had those entries to send"
    return "entries of earlier terms can't be created later"


def _logs_of_leaders_from(term: Term, problem: Problem) -> list[Log]:
    return [log.end for later_term, log in problem.leader_logs().items() if later_term >= term]


def _knows_leaders_from(term: Term, problem: Problem) -> bool:
    """Whether the logs reveal the leader of each term from this one to the latest."""
    if problem.term is None:
        return False
    return set(range(term, problem.term + 1)).issubset(problem.leader_logs())


def _logs_before(term: Term, problem: Problem) -> list[Log]:
    """Logs that different servers had, or began with, before this term."""
    leader_logs = problem.leader_logs()
    # Nobody can create an entry of an earlier term again. So if it still exists, some server has
    # had it all the time. Logs that contradict each other were on different servers.
    old_logs = [log.end for old_term, log in leader_logs.items() if old_term < term]
    branches = [
        log
        for log in old_logs
        if not any(begins_with(other_log, log) for other_log in old_logs if other_log != log)
    ]
    if not _knows_leaders_from(term, problem):
        return branches
    # A log that none of these leaders can have sent has not changed since.
    sent_logs = _logs_of_leaders_from(term, problem)
    unchanged_logs = [
        log
        for log in problem.shown_logs.values()
        if not any(begins_with(sent_log, log) for sent_log in sent_logs)
    ]
    return unchanged_logs + [log for log in branches if log not in unchanged_logs]


def _leader_of_no_term(problem: Problem) -> str:
    """For a leader without a term, rule out the latest term in the logs, and all later ones."""
    if problem.leader is None or problem.term is not None:
        return ""
    latest_term = problem.latest_log_term
    # After a term of which nothing is known, the proof is the same for every later term.
    proof_for_later = why_impossible(replace(problem, term=latest_term + 2))
    if not proof_for_later:
        return ""
    proof_for_latest = why_impossible(replace(problem, term=latest_term))
    if not proof_for_latest:
        return ""
    return f"For term {latest_term}: {proof_for_latest}\nFor any later term: {proof_for_later}"
