"""Searches for a history that ends with given logs.

Any run can be sorted by term (proofs.py). So a history is a list of leaderships: a server is
elected, appends entries, and gives each follower some prefix of its log.

The search does not decide at once which prefix a follower gets. It keeps the *options* of each
server: the set of all logs that it could have by now. It branches only on who leads and who votes,
since a vote rules out the options that are more up to date than the candidate's log. Servers have
only numbers until the end, when each of the given logs is assigned to one that has it as an option.

Finding nothing proves nothing: the search is bounded, and leaves out some very unusual histories.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import combinations, pairwise
from typing import NamedTuple, TypeAlias

from msgspec.structs import replace

from raftcore.course.exams.problem import LeaderLog, Log, Problem, begins_with
from raftcore.course.exams.proofs import why_impossible
from raftcore.vocabulary.basic_types import ServerId, Term
from raftcore.vocabulary.quorum import majority, recency

Options: TypeAlias = tuple[frozenset[Log], ...]
"""For each server, by its number, the logs that it could have."""

MAX_ELECTIONS = 3_000
"""A search for one final term gives up after it has tried this many elections."""

MAX_LATER_TERMS = 3
"""If the problem names no term, at most this many terms follow the latest one in the logs."""


class Leadership(NamedTuple):
    """A term that had a leader, and all logs when that term ended."""

    term: Term
    leader: ServerId
    logs: dict[ServerId, Log]


class _Election(NamedTuple):
    """A choice of the search: the winner of a term, and the options that its votes have left."""

    term: Term
    winner: int
    options: Options


def find_history(problem: Problem) -> list[Leadership] | None:
    """A history with as few terms as possible that ends as the problem says, or None."""
    first_term = max(problem.latest_log_term, 1 if problem.leader else 0)
    terms = [problem.term] if problem.term else range(first_term, first_term + MAX_LATER_TERMS + 1)
    for loses_entries in (False, True):
        for term in terms:
            bounded_problem = replace(problem, term=term)
            if why_impossible(bounded_problem):
                continue
            history = _Search(bounded_problem, loses_entries=loses_entries).run()
            if history is not None:
                return _with_changing_leaders(history)
    return None


def _with_changing_leaders(history: list[Leadership]) -> list[Leadership]:
    """A leader must restart to win again. So let another server with the same logs lead before."""
    history = list(history)
    for number in reversed(range(len(history) - 1)):
        leadership = history[number]
        leader = leadership.leader
        if leader != history[number + 1].leader:
            continue
        recent_leaderships = history[max(number - 1, 0) : number + 1]
        logs_before_and_after = [leadership.logs for leadership in recent_leaderships]
        for name in leadership.logs:
            if name != leader and all(logs[name] == logs[leader] for logs in logs_before_and_after):
                history[number] = leadership._replace(leader=name)
                break
    return history


class _Search:
    """A depth-first search, with one level for each term up to the problem's.

    With `loses_entries`, the leader of a term that no log shows may append an entry, which must
    later be overwritten everywhere.
    """

    def __init__(self, problem: Problem, *, loses_entries: bool) -> None:
        self._problem = problem
        self._loses_entries = loses_entries
        self._leader_logs = problem.leader_logs()
        self._visited: set[object] = set()
        self._election_count = 0

    def run(self) -> list[Leadership] | None:
        size = len(self._problem.logs)
        # Of a long series of terms that no log shows, only the last few may get a leader.
        terms: set[Term] = set()
        for term in (*self._leader_logs, self._problem.term or 0):
            terms.update(range(max(term - size, 1), term + 1))
        empty_logs: Options = (frozenset([()]),) * size
        return self._extend([], empty_logs, sorted(terms))

    def _extend(
        self, elections: list[_Election], options: Options, terms: list[Term]
    ) -> list[Leadership] | None:
        """Continue after these elections with the remaining terms."""
        if not terms:
            return _history(self._problem, elections, options)
        term, *later_terms = terms
        state = (term, _without_order(options))
        if state in self._visited or self._has_lost_entries(options, term):
            return None
        self._visited.add(state)

        if term not in self._leader_logs:  # The simplest story is that nobody wins this term.
            history = self._extend(elections, options, later_terms)
            if history is not None:
                return history
        for leader_log in self._possible_leader_logs(term, options):
            for election in _elections(term, options, leader_log.start):
                self._election_count += 1
                if self._election_count > MAX_ELECTIONS:
                    return None
                next_options = _after_replication(election, leader_log.end)
                history = self._extend([*elections, election], next_options, later_terms)
                if history is not None:
                    return history
        return None

    def _has_lost_entries(self, options: Options, term: Term) -> bool:
        """Whether no server can still have some entry from before this term that a log shows."""
        all_logs = frozenset[Log]().union(*options)
        needed_logs = [log.end for old_term, log in self._leader_logs.items() if old_term < term]
        return not all(
            any(begins_with(log, needed_log) for log in all_logs) for needed_log in needed_logs
        )

    def _possible_leader_logs(self, term: Term, options: Options) -> Iterator[LeaderLog]:
        if term in self._leader_logs:
            yield self._leader_logs[term]
            return
        # A leader that has left no entry of its own may still have spread older ones.
        for log in sorted(frozenset[Log]().union(*options), key=recency, reverse=True):
            yield LeaderLog(log, log)
            if self._loses_entries:
                yield LeaderLog(log, (*log, term))


def _elections(term: Term, options: Options, start: Log) -> Iterator[_Election]:
    """Each way in which a server with the log `start` can get a majority."""
    voting_options = [
        frozenset(log for log in logs if recency(log) <= recency(start)) for logs in options
    ]
    vote_count = majority(len(options)) - 1  # The winner votes for itself.
    for winner in _likely_winners(options, start):
        has_twin = options[winner] in options[:winner]
        if has_twin:
            continue
        voters = [server for server, logs in enumerate(voting_options) if logs and server != winner]
        # A vote that rules out no option is always worth taking.
        free_voters = [server for server in voters if voting_options[server] == options[server]]
        other_voters = [server for server in voters if server not in free_voters]
        missing_count = max(vote_count - len(free_voters), 0)
        for chosen_voters in combinations(other_voters, missing_count):
            remaining_options = list(options)
            remaining_options[winner] = frozenset([start])
            for voter in chosen_voters:
                remaining_options[voter] = voting_options[voter]
            yield _Election(term, winner, tuple(remaining_options))


def _likely_winners(options: Options, start: Log) -> list[int]:
    """The servers that can have this log. For a plain story, those that keep their entries lead."""

    def kept_length(server: int) -> int:
        oldest_log = min(options[server], key=recency)
        return len(oldest_log) if begins_with(start, oldest_log) else -1

    servers = [server for server, logs in enumerate(options) if start in logs]
    return sorted(servers, key=kept_length, reverse=True)


def _after_replication(election: _Election, leader_log: Log) -> Options:
    """Each follower may keep its log, or get a prefix of the leader's.

    A prefix of its own log changes nothing, since it deletes entries only for a conflict (§5.3).
    """
    prefixes = [leader_log[:length] for length in range(1, len(leader_log) + 1)]
    options = []
    for logs in election.options:
        new_logs = [
            prefix for prefix in prefixes if not all(begins_with(log, prefix) for log in logs)
        ]
        options.append(logs.union(new_logs))
    options[election.winner] = frozenset([leader_log])
    return tuple(options)


def _without_order(options: Options) -> object:
    """The same for two states that differ only in the numbers of their servers."""
    return frozenset(Counter(options).items())


def _history(
    problem: Problem, elections: Sequence[_Election], options: Options
) -> list[Leadership] | None:
    """The history of these elections, if the servers can end with the problem's logs."""
    final_logs = _final_logs(problem, elections, options)
    if _assign_names(final_logs) is None:
        return None
    pasts = {
        name: {server: _past_logs(server, log, elections) for server, log in logs.items()}
        for name, logs in final_logs.items()
    }
    # The story is plainer if servers delete entries as rarely as possible.
    name_by_server = None
    max_deletions = 0
    while name_by_server is None:
        plain_servers = {
            name: [server for server, logs in past.items() if _deletions(logs) <= max_deletions]
            for name, past in pasts.items()
        }
        name_by_server = _assign_names(plain_servers)
        max_deletions += 1

    server_by_name = {name: server for server, name in name_by_server.items()}
    history = []
    for number, election in enumerate(elections):
        logs = {name: past[server_by_name[name]][number] for name, past in pasts.items()}
        history.append(Leadership(election.term, name_by_server[election.winner], logs))
    return history


def _final_logs(
    problem: Problem, elections: Sequence[_Election], options: Options
) -> dict[ServerId, dict[int, Log]]:
    """For each name, the servers that could have it, each with the log that it would end with."""
    last_winners = [election.winner for election in elections if election.term == problem.term]
    final_logs: dict[ServerId, dict[int, Log]] = {name: {} for name in problem.logs}
    for name, log in problem.logs.items():
        servers = last_winners if name == problem.leader else range(len(options))
        for server in servers:
            if log is None:
                final_logs[name][server] = max(options[server], key=recency)
            elif log in options[server]:
                final_logs[name][server] = log
    return final_logs


def _past_logs(server: int, final_log: Log, elections: Sequence[_Election]) -> list[Log]:
    """The server's log after each leadership. It is picked from the options, backwards."""
    logs = [final_log]
    for election in reversed(elections[1:]):
        logs.insert(0, _earlier_log(logs[0], election.options[server]))
    return logs


def _deletions(logs: Sequence[Log]) -> int:
    return sum(not begins_with(later_log, log) for log, later_log in pairwise(logs))


def _assign_names(servers_by_name: Mapping[ServerId, Iterable[int]]) -> dict[int, ServerId] | None:
    """Give each name a different one of its servers, or return None (bipartite matching)."""
    name_by_server: dict[int, ServerId] = {}

    def assign(name: ServerId, tried_servers: set[int]) -> bool:
        """Take a free server, or one whose name can move to another."""
        free_first = sorted(servers_by_name[name], key=lambda server: server in name_by_server)
        for server in free_first:
            if server in tried_servers:
                continue
            tried_servers.add(server)
            if server not in name_by_server or assign(name_by_server[server], tried_servers):
                name_by_server[server] = name
                return True
        return False

    for name in servers_by_name:
        if not assign(name, set()):
            return None
    return name_by_server


def _earlier_log(log: Log, options: frozenset[Log]) -> Log:
    """An option from which a server can have got this log. If possible, it has deleted nothing."""
    if log in options:
        return log
    earlier_logs = [option for option in options if not begins_with(option, log)]
    return max(earlier_logs, key=lambda option: (begins_with(log, option), len(option), option))
