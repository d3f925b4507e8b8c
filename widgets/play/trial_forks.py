"""Finds out whether an extension would end a wait, by running forks with and without it.

The forks run in slices, so that the lab stays responsive. Nobody sees them: the user gets an offer,
and a click on that makes the same fork again.
"""

import time
from bisect import bisect_right
from collections.abc import Callable, Generator, Iterator
from math import ceil
from typing import Any

from msgspec import Struct

from raftcore import Cluster
from raftcore.cluster.api.forks import replay_to
from raftcore.facts.reach import can_commit, is_running
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import EXTENSION_NAMES, SetConfig
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.wording import join_with_and
from widgets.play.commands import AskAboutClient, AskAboutEntry, AskAboutLeader, Question
from widgets.play.frame_source import RunMoment

CANDIDATES = (
    ("check_quorum",),
    ("pre_vote",),
    ("leader_guard",),
    ("fast_backtracking",),
    ("check_quorum", "pre_vote"),
    ("check_quorum", "pre_vote", "leader_guard"),
)
"""The extensions to turn on, in the order in which they are tried."""

WAIT_TIMEOUTS = 10
"""For how many of the longest election timeouts a fork waits."""

LASTING_TIMEOUTS = 4
"""For how many of them a leader must last. Every server that disrupts it has campaigned by then."""

SLICES_PER_TIMEOUT = 6
REPLAY_SLICE_MS = 100.0


class Wait(Struct, frozen=True):
    """What a question waits for.

    Attributes:
        goal: What ends the wait, such as "an answer".
        ending: Takes a fork and its events since the previous call. It returns None while the wait
            goes on, and then a value that stays equal for as long as that ending holds.
        lasting_ms: For how long the ending must hold.
    """

    goal: str
    ending: Callable[[Cluster, list[Any]], object]
    lasting_ms: float = 0.0


class Offer(Struct, frozen=True):
    """A change of settings that has ended a wait in a fork at `moment`, with words for the user."""

    moment: RunMoment
    change: SetConfig
    text: str
    label: str


def open_wait(question: Question, asked_view: ClusterView, view: ClusterView) -> Wait | None:
    """What a question that was asked at `asked_view` still waits for at `view`, if anything."""
    match question:
        case AskAboutLeader() if _able_leader(view) is None:
            lasting_ms = LASTING_TIMEOUTS * view.config.election_timeout_ms[1]
            return Wait("a lasting leader", lambda fork, _: _able_leader(fork.view), lasting_ms)
        case AskAboutClient(client) if command_id := _pending_id(view, client):
            if command_id != _pending_id(asked_view, client):
                return None

            def answer(_: Cluster, events: list[Any]) -> object:
                outcomes = (event for event in events if type(event) is Completed)
                answers = (outcome for outcome in outcomes if outcome.ok is not None)
                ids = [(answer.client, answer.sequence_num) for answer in answers]
                return command_id in ids or None

            return Wait(f"an answer to {client}", answer)
        case AskAboutEntry(server, index) if index > view.commit_record.log.last_index:
            entries = (
                view.servers[server].log.window(index, index) if server in view.servers else ()
            )

            def commit(fork: Cluster, _: list[Any]) -> object:
                return fork.view.commit_record.log.window(index, index) == entries or None

            return Wait(f"a commit of entry {index}", commit) if entries else None
        case _:
            return None


def _pending_id(view: ClusterView, client: str) -> tuple[str, int] | None:
    operation = view.pending.get(client)
    return (client, operation.sequence_num) if operation else None


def _able_leader(view: ClusterView) -> tuple[str, int] | None:
    """The name and the term of a leader that can commit."""
    able_leaders = (leader for leader in view.leaders if can_commit(view, leader))
    return next(((leader.id, leader.current_term) for leader in able_leaders), None)


def may_try(moment: RunMoment) -> bool:
    """Whether unseen forks are harmless: they must run none of the user's code, which may print."""
    cluster = moment.branch.cluster
    if cluster is None or moment.hides_fates or moment.view.replaced_rules:
        return False
    scenario = cluster.scenario
    return not (scenario.rules or scenario.application or scenario.programs)


def _circumstances(moment: RunMoment) -> object:
    """A value that changes with each new action, and with scheduled or random faults."""
    requests = moment.branch.adapter.requested_actions
    request_count = bisect_right(requests, moment.at_ms, key=lambda request: request.requested_ms)
    view = moment.view
    return request_count, view.config, view.links, list(map(is_running, view.servers.values()))


class Trial:
    """The search for an extension that ends one wait.

    Attributes:
        offer: The result, once the search is done and has found one.
        end_ms: Up to this time, the forks wait.
    """

    def __init__(self, wait: Wait, moment: RunMoment) -> None:
        self.moment = moment
        self._circumstances = _circumstances(moment)
        self.offer: Offer | None = None
        self.is_done = False
        self._wait = wait
        self._timeout_ms = moment.view.config.election_timeout_ms[1]
        self.end_ms = moment.at_ms + WAIT_TIMEOUTS * self._timeout_ms
        self._slices = self._search()

    def applies_to(self, moment: RunMoment) -> bool:
        """Whether only time has passed since the trial's moment. A failed search also expires."""
        start = self.moment
        if moment.branch is not start.branch or moment.at_ms < start.at_ms or moment.hides_fates:
            return False
        if self.is_done and self.offer is None and moment.at_ms > self.end_ms:
            return False
        return _circumstances(moment) == self._circumstances

    def advance(self, real_s: float) -> None:
        """Continue for this many real seconds."""
        end_s = time.monotonic() + real_s
        for _ in self._slices:
            if time.monotonic() >= end_s:
                return
        self.is_done = True

    def _search(self) -> Iterator[None]:
        candidates = _candidates(self.moment.view.config)
        if not candidates or (yield from self._run_fork(())) is not None:
            return
        for names in candidates:
            waited_ms = yield from self._run_fork(names)
            if waited_ms is not None:
                self.offer = self._offer_of(names, waited_ms)
                return

    def _run_fork(self, names: tuple[str, ...]) -> Generator[None, None, float | None]:
        """Return within which time the wait ends with these extensions, or None if it does not."""
        start_ms = self.moment.at_ms
        with self.moment.branch.adapter.begin_fork(start_ms) as fork:
            while True:
                replay_to(fork, min(fork.now_ms + REPLAY_SLICE_MS, start_ms))
                yield
                if fork.now_ms >= start_ms:
                    break
            if names:
                fork.set_config(**_turned_on(names))
            ending = None
            since_ms = start_ms
            while fork.now_ms < self.end_ms or (ending and since_ms <= self.end_ms):
                position = len(fork.trace)
                replay_to(fork, fork.now_ms + self._timeout_ms / SLICES_PER_TIMEOUT)
                new_ending = self._wait.ending(fork, list(fork.trace[position:]))
                if new_ending != ending:
                    ending = new_ending
                    since_ms = fork.now_ms
                if ending and fork.now_ms - since_ms >= self._wait.lasting_ms:
                    return since_ms - start_ms
                yield
        return None

    def _offer_of(self, names: tuple[str, ...], waited_ms: float) -> Offer:
        start_ms = self.moment.at_ms
        extensions = join_with_and([EXTENSION_NAMES[name] for name in names])
        text = (
            f"Tried in forks at {start_ms:,.0f} ms: with {extensions}, there is {self._wait.goal} "
            f"within {ceil(round(waited_ms, 6)):,} ms. Without, there is none in "
            f"{self.end_ms - start_ms:,.0f} ms."
        )
        change = SetConfig(0.0, **_turned_on(names))
        return Offer(self.moment, change, text, f"What if {extensions}?")


def _turned_on(names: tuple[str, ...]) -> dict[str, Any]:
    return dict.fromkeys(names, True)


def _candidates(config: Config) -> list[tuple[str, ...]]:
    """The candidates without the extensions that are on already, each once."""
    candidates = (
        tuple(name for name in names if not getattr(config, name)) for names in CANDIDATES
    )
    return [names for names in dict.fromkeys(candidates) if names]
