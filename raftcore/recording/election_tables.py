"""The tables of elections, pre-vote rounds and leaderships."""

from bisect import bisect_left
from collections.abc import Iterable
from math import inf
from typing import Any

import pandas as pd
from msgspec import Struct
from msgspec.structs import asdict

from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import ELECTIONS, LEADERSHIPS, PRE_VOTES, intervals_to_frame
from raftcore.trace.leaderships import LEADERSHIP_EVENTS, Leadership, LeadershipTracker
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, Index, ServerId, Term
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.regions import region_of

# ---- elections


class _Election(Struct):
    from_ms: float
    votes: dict[ServerId, int]  # by candidate, in the order of their candidacies
    winner: ServerId | None = None
    won_at_ms: float | None = None


def elections_frame(rows: EventRows) -> pd.DataFrame:
    """One row for each term that had a candidate."""
    elections: dict[Term, _Election] = {}
    for _, event in rows.events(ev.RoleChanged, ev.VoteCounted):
        election = elections.get(event.term)
        if type(event) is ev.VoteCounted:
            # with a wrong rule, a server may count votes without being a candidate
            if election is not None and not event.pre_vote and event.server in election.votes:
                election.votes[event.server] += 1
        elif event.role is CANDIDATE:
            election = elections.setdefault(event.term, _Election(event.at_ms, {}))
            election.votes[event.server] = 0
        elif event.role is LEADER and election is not None and election.winner is None:
            election.winner = event.server
            election.won_at_ms = event.at_ms
    ends_ms = _ends_of_candidacies(rows)
    contested_terms = _contested_terms(rows)
    table_rows = [
        _election_row(term, election, ends_ms.get(term), term in contested_terms)
        for term, election in elections.items()
    ]
    return intervals_to_frame(ELECTIONS, table_rows, "from_ms", "to_ms", rows.now_ms)


def _contested_terms(rows: EventRows) -> set[Term]:
    """The terms in which a server refused a candidate after it had voted for another (§5.2).

    Candidates that only pass through the same term while they are cut off don't compete for votes.
    """
    votes: dict[ServerId, ev.VoteGranted] = {}  # of each server in its current term
    terms = set()
    for _, event in rows.events(ev.VoteGranted, ev.VoteDenied, ev.RoleChanged):
        vote = votes.get(event.server)
        if type(event) is ev.VoteGranted:
            votes[event.server] = event
        elif vote and type(event) is ev.RoleChanged and event.term > vote.term:
            del votes[event.server]
        elif vote and type(event) is ev.VoteDenied and not event.pre_vote:
            is_for_rival = event.term == vote.term and event.candidate != vote.candidate
            if is_for_rival:
                terms.add(event.term)
    return terms


def _ends_of_candidacies(rows: EventRows) -> dict[Term, float]:
    """When each election ended: its last candidate gave up, or a later term got a candidate."""
    ends_ms: dict[Term, float] = {}
    candidates: dict[ServerId, Term] = {}
    for _, event in rows.events(ev.RoleChanged, ev.Crashed, ev.Halted):
        terms_before = set(candidates.values())
        candidates.pop(event.server, None)  # any of these events ends the server's candidacy
        if type(event) is ev.RoleChanged and event.role is CANDIDATE:
            # A new candidacy also ends the elections of all earlier terms.
            candidates = {server: term for server, term in candidates.items() if term >= event.term}
            candidates[event.server] = event.term
        for ended_term in terms_before - set(candidates.values()):
            ends_ms[ended_term] = event.at_ms
    # An election that had ended is open again if a late candidate has joined it.
    return {term: at_ms for term, at_ms in ends_ms.items() if term not in candidates.values()}


def _election_row(
    term: Term, election: _Election, ended_ms: float | None, is_contested: bool
) -> dict[str, Any]:
    return {
        "term": term,
        "from_ms": election.from_ms,
        "candidates": " ".join(election.votes),
        "votes": max(election.votes.values(), default=0),
        "winner": election.winner,
        "won_at_ms": election.won_at_ms,
        "to_ms": election.won_at_ms if election.winner else ended_ms,
        "split": is_contested and election.winner is None and ended_ms is not None,
    }


# ---- pre-vote


_ENDS_OF_PRE_VOTES = (
    ev.PreVoteWithdrawn,
    ev.RoleChanged,
    ev.LeaderRecognized,
    ev.Crashed,
    ev.Halted,
)


def pre_votes_frame(rows: EventRows) -> pd.DataFrame:
    """One row for each round of pre-votes, in chronological order (thesis 9.6)."""
    rounds: list[dict[str, Any]] = []
    open_rounds: dict[ServerId, dict[str, Any]] = {}
    for _, event in rows.events(
        ev.VoteCounted, ev.VoteDenied, ev.PreVoteStarted, *_ENDS_OF_PRE_VOTES
    ):
        if type(event) is ev.VoteCounted:
            _count_pre_vote(open_rounds.get(event.server), event)
            continue
        if type(event) is ev.VoteDenied:
            _count_pre_vote(open_rounds.get(event.candidate), event)
            continue
        ended_round = open_rounds.pop(event.server, None)
        if ended_round is not None:
            ended_round |= {
                "outcome": _outcome(event, ended_round["term"]),
                "to_ms": event.at_ms,
            }
        if type(event) is ev.PreVoteStarted:
            open_rounds[event.server] = {
                "server": event.server,
                "term": event.term,
                "from_ms": event.at_ms,
                "outcome": "running",
                "granted": 0,
                "denied_by": set(),
            }
            rounds.append(open_rounds[event.server])
    table_rows = [round_ | {"denied": len(round_["denied_by"])} for round_ in rounds]
    return intervals_to_frame(PRE_VOTES, table_rows, "from_ms", "to_ms", rows.now_ms)


def _count_pre_vote(round_: dict[str, Any] | None, event: ev.VoteCounted | ev.VoteDenied) -> None:
    """Count a pre-vote that was granted or denied in this round."""
    if round_ is None or not event.pre_vote or event.term != round_["term"]:
        return
    if type(event) is ev.VoteCounted:
        round_["granted"] += 1
    else:
        round_["denied_by"].add(event.server)  # a server refuses each copy of a duplicated request


def _outcome(event: Any, term: Term) -> str:
    """The outcome of a round for this term, by the next event of its server."""
    match event:
        case ev.PreVoteStarted():
            return "asked again"
        case ev.PreVoteWithdrawn():
            return "withdrew"
        case ev.RoleChanged() if event.term < term:
            # The server asked while it was still a candidate, and that earlier election has now
            # been decided.
            return "won the previous election" if event.role is LEADER else "heard a leader"
        case ev.RoleChanged():
            return "stood for election" if event.role is CANDIDATE else "later term"
        case ev.LeaderRecognized():
            return "heard a leader"
    return "crashed" if type(event) is ev.Crashed else "halted"


# ---- leaderships


def leaderships_frame(rows: EventRows, config: Config) -> pd.DataFrame:
    commits = _Commits(rows)
    leaderships = []
    for leadership in _find_leaderships(rows):
        row = asdict(leadership)
        row["to_ms"] = leadership.to_ms if leadership.to_ms < inf else None
        row["commit_index"] = commits.during(leadership)
        row["leader_region"] = region_of(config, leadership.leader)
        leaderships.append(row)
    table = intervals_to_frame(LEADERSHIPS, leaderships, "from_ms", "to_ms", rows.now_ms)
    # A leader is stale from the moment at which any later term has a leader.
    # With the latest term first, that moment is the earliest start in all the rows above.
    newest_first = table.sort_values(["term", "from_ms"], ascending=False)
    replaced_ms = newest_first["from_ms"].cummin().shift()
    stale_ms = (table["to_ms"].fillna(rows.now_ms) - replaced_ms).fillna(0.0)
    return table.assign(stale_ms=stale_ms.clip(0.0, table["duration_ms"]))


def _find_leaderships(rows: EventRows) -> Iterable[Leadership]:
    tracker = LeadershipTracker()
    new_leaderships = [
        tracker.absorb(event, position) for position, event in rows.events(*LEADERSHIP_EVENTS)
    ]
    return filter(None, new_leaderships)


class _Commits:
    """Each server's Committed events, read from the columns since there are too many to decode."""

    def __init__(self, rows: EventRows) -> None:
        self._index = rows.numbers("index")
        positions = rows.where(ev.Committed)
        codes = rows.codes("server")[positions]
        self._positions_by_server = {
            server: positions[codes == code] for code, server in enumerate(rows.words("server"))
        }

    def during(self, leadership: Leadership) -> Index | None:
        """The last index that the leader committed, or None."""
        # Like `positions`, a leadership's `began` and `ended` are positions in the trace.
        positions = self._positions_by_server[leadership.leader]
        last_commit = bisect_left(positions, leadership.ended) - 1
        if last_commit < 0 or positions[last_commit] <= leadership.began:
            return None
        return int(self._index[positions[last_commit]])
