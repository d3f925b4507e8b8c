"""Every sentence of Why?, the fates and the narration that promises the future comes true.

A run has random faults, goes on untouched, and ends with a repair and a write. The lab is asked at
moments just after the last fault, and PROMISES compares its answers with the rest of the run.
A sentence about the future that is not in that table fails the test.

test_fate_promises.py puts the rules behind these sentences through the harsher runs of a hunt.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from itertools import accumulate
from random import Random

import pytest
from helpers.random_faults import act_at_random, repair
from helpers.reason_claims import compile_pattern, names, values_of
from helpers.seeds import FIRST_SEED, seeds

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config
from raftcore.checks import why_no_leader, why_not_committed, why_pending
from raftcore.errors import ConditionNotReached, ControlError
from raftcore.explain.fates import fate_wordings
from raftcore.narration import narrate
from raftcore.trace.fold import apply_event
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId
from raftcore.vocabulary.messages import AppendEntriesReply, ClientReply
from raftcore.vocabulary.quorum import is_quorum

CONFIGS = [
    config.replace(no_op=no_op)
    for config in (Config(), PRODUCTION, FIGURE_2)
    for no_op in (True, False)
]
ASKING_MS = 500
UNTOUCHED_MS = 2_500
MOMENTS_PER_RUN = 30
BATCH = 60

FUTURE = re.compile(
    r"\b(will|won't|shall|once(?<!at once)|until|next|soon|eventually|about to|going to|"
    r"can (get|win|elect|learn)|would overwrite|only when|waits for|runs out first|"
    r"to end the wait|tries again|gives up|(is|not) safe)\b",
    re.IGNORECASE,
)


@dataclass
class Said:
    """A text, what it is about, and the run from then on."""

    text: str
    views: list[ClusterView]
    """The view that the text describes, then that after each event while nobody interferes."""
    events: list[ev.Event]
    """All later events, including those after the repair."""
    repaired: ClusterView
    server: ServerId = ""
    index: Index = 0
    client: str = ""

    @property
    def now(self) -> ClusterView:
        return self.views[0]

    def has_entry(self, server: ServerView) -> bool:
        """Whether a server's log has the entry that the text is about."""
        term = self.now.servers[self.server].log.term_at(self.index)
        return self.index <= server.log.last_index and server.log.term_at(self.index) == term

    def is_compacted(self, server: ServerView) -> bool:
        return self.index <= server.log.base_index

    def while_leading(self, name: ServerId) -> Iterator[ServerView]:
        """A leader at the end of each moment, for as long as its term lasts."""
        term = self.now.servers[name].current_term
        for view, next_view in zip(self.views, self.views[1:], strict=False):
            leader = view.servers[name]
            if not leader.alive or (leader.role, leader.current_term) != (LEADER, term):
                return
            if next_view.at_ms > view.at_ms:
                yield leader

    def next_elected(self) -> ClusterView | None:
        """The view just after the next election, if there is one before the repair."""
        term = self.now.last_elected_term
        return next((view for view in self.views if view.last_elected_term > term), None)


# ---- what it means for a promise to come true


def is_overwritten(said: Said) -> bool:
    servers = [said.repaired.servers[name] for name in said.repaired.configuration.members]
    if said.repaired.leader is None:
        return True
    return not any(said.has_entry(server) for server in servers if not said.is_compacted(server))


def later_leaders_have_it(said: Said) -> bool:
    term = said.now.last_elected_term
    views = [view for view in (*said.views, said.repaired) if view.last_elected_term > term]
    leaders = [view.latest_leader for view in views]
    return all(
        said.is_compacted(leader) or said.has_entry(leader)
        for leader in leaders
        if leader and leader.current_term > term
    )


def some_server_lacks_it(said: Said) -> bool:
    """Whether a server without the entry would find a quorum whose logs are not ahead of its."""
    servers = said.now.servers.values()
    for rival in servers:
        voters = {voter.id for voter in servers if voter.log.end <= rival.log.end}
        lacks_it = said.is_compacted(rival) or not said.has_entry(rival)
        if lacks_it and is_quorum(rival.configuration, voters):
            return True
    return False


def commits_when_confirmed(said: Said, name: ServerId, index: Index) -> bool:
    for leader in said.while_leading(name):
        voters = {peer for peer, known in leader.progress.items() if known.match_index >= index}
        if leader.synced_index >= index:
            voters.add(name)
        if is_quorum(leader.configuration, voters) and leader.commit_index < index:
            return False
    return True


def commits_at_once(said: Said, index: Index, name: ServerId) -> bool:
    views = [view for view in said.views if view.at_ms == said.now.at_ms]
    return views[-1].servers[name].commit_index >= index


def commits_own_term_first(said: Said, name: ServerId) -> bool:
    known_index = said.now.servers[name].commit_index
    return all(
        leader.log.term_at(leader.commit_index) == leader.current_term
        for leader in said.while_leading(name)
        if leader.commit_index > known_index
    )


def no_other_wins(said: Said, winners: str) -> bool:
    view = said.next_elected()
    return view is None or view.last_elected in names(winners)


def deposes_next_leader(said: Said) -> bool:
    view = said.next_elected()
    if view is None or said.views[-1].at_ms - view.at_ms < 1_500:
        return True
    leader = said.views[-1].servers[view.last_elected or ""]
    return leader.current_term > view.last_elected_term


def wait_goes_on(said: Said) -> bool:
    """Whether the client gets no answer, the entry no decision, or the cluster no new leader."""
    if said.client:
        waiting = said.now.pending[said.client]
        results = [
            event
            for event in said.events[: len(said.views) - 1]
            if isinstance(event, ev.Completed) and event.client == waiting.client
        ]
        return not results or not results[0].ok
    if said.index:
        return all(view.servers[said.server].commit_index < said.index for view in said.views)
    last_view = said.views[-1]
    return last_view.leader is None or last_view.last_elected_term == said.now.last_elected_term


def client_goes_on(said: Said, client: str) -> bool:
    return any(isinstance(event, ev.Invoked) and event.client == client for event in said.events)


def stops_waiting_on_time(said: Said, client: str, action: str, at_ms: int) -> bool:
    for event in said.events:
        match event:
            case ev.MessageDelivered() if event.target == client:
                return event.at_ms < at_ms + 1
            case ev.MessageSent(copy_of=0) if event.source == client:
                return (action, at_ms) == ("tries again", round(event.at_ms))
            case ev.Completed() if event.client == client:
                return (action, at_ms) == ("gives up", round(event.at_ms))
    return said.repaired.at_ms < at_ms + 1


def view_of_answer(said: Said, name: ServerId) -> ClusterView | None:
    """The view in which a leader first answers the client's request, within its current term."""
    number = said.now.pending[said.client].request_num
    for event, view in zip(said.events, said.views[1:], strict=False):
        if view.servers[name].current_term != said.now.servers[name].current_term:
            return None
        if isinstance(event, ev.MessageSent) and (event.source, event.target) == (
            name,
            said.client,
        ):
            reply = event.message
            if isinstance(reply, ClientReply) and reply.is_answer and reply.sequence_num == number:
                return view
    return None


def commits_before_answering(said: Said, name: ServerId, index: Index) -> bool:
    view = view_of_answer(said, name)
    return view is None or view.servers[name].commit_index >= index


def commits_own_term_before_reading(said: Said, name: ServerId, term: int) -> bool:
    view = view_of_answer(said, name)
    return view is None or view.servers[name].log.term_at(view.servers[name].commit_index) == term


def hears_majority_before_reading(said: Said, name: ServerId, round_number: int) -> bool:
    view = view_of_answer(said, name)
    if view is None:
        return True
    voters = {name}
    for event in said.events:
        if isinstance(event, ev.MessageDelivered) and event.at_ms <= view.at_ms:
            reply = event.message
            is_confirmation = isinstance(reply, AppendEntriesReply) and reply.round >= round_number
            if is_confirmation and event.target == name:
                voters.add(event.source)
    earlier_rounds = said.now.servers[name].answered.items()
    voters.update(voter for voter, number in earlier_rounds if number >= round_number)
    return is_quorum(view.servers[name].configuration, voters)


PROMISES: dict[str, Callable[..., bool]] = {
    # ---- fates
    "will be overwritten|will lose entry|will never be committed": is_overwritten,
    "is safe(?:, since every later leader will have it)?": later_leaders_have_it,
    "[Oo]nly a server (?:with this entry|that has it) can win": later_leaders_have_it,
    "is not safe yet": some_server_lacks_it,
    # ---- commits
    "<S> commits entry <N> once it knows": commits_when_confirmed,
    r"<S> leads term [^.]*. It commits entry \d+ together with entry <N>, once": (
        commits_when_confirmed
    ),
    "A majority has confirmed entry <N>, and <S> is about to": commits_at_once,
    r"<S>, the leader of term \d+, learns it only when": commits_own_term_first,
    r"<S> leads term [^.]*. It has none yet, so entry \d+ waits for[^.]*": commits_own_term_first,
    # ---- elections and remedies
    "<SS> can win": no_other_wins,
    "will depose the next leader too": deposes_next_leader,
    "Waiting won't help": wait_goes_on,
    # ---- clients
    "Unless it hears more, <C> (tries again|gives up) at <N>": stops_waiting_on_time,
    "<S> has received [^.]*. It has [^.]* at index <N>, and must commit": commits_before_answering,
    "<S> has received [^.]*. It can't answer reads until [^.]* own term <N>": (
        commits_own_term_before_reading
    ),
    "<S> has received [^.]*. It can't answer the read until [^.]* round <N>": (
        hears_majority_before_reading
    ),
    # ---- the narration
    "<C> will [^§]* after its current command": client_goes_on,
}
"""By the words of a promise: whether it came true. A check gets the groups of its pattern."""

NO_PROMISES = (
    "could overwrite it if elected once the faults end",
    "wait until you deliver them",
    "reads must wait until a majority confirms",
    "A vote counts once it arrives",
    "Its own copy counts only once it is on disk",
    "which no longer waits for it",
    "Only a majority can elect",
    "Only majorities of both the old and the new voters can elect",
    "no leader can get a majority",
)
"""Words that look like a promise, but state a rule, a condition or what is so now."""


# ---- runs


def crash_all(cluster: Cluster, random: Random) -> None:
    repair(cluster)
    cluster.crash(*cluster.server_ids)
    cluster.restart(*cluster.server_ids)


def replace_leader(cluster: Cluster, random: Random) -> None:
    """Cut off or crash the leader while it replicates a write."""
    leader = cluster.leader or "S1"
    cluster.submit("SET x 4", through=leader)
    cluster.submit("SET x 5", through=leader)
    cluster.run_for(random.uniform(10, 60))
    random.choice([cluster.isolate, cluster.crash])(leader)


def deafen(cluster: Cluster, random: Random) -> None:
    deaf = random.choice(cluster.server_ids)
    for name in cluster.server_ids:
        if name != deaf:
            cluster.set_link(name, deaf, up=False)


def stop_two(cluster: Cluster, random: Random) -> None:
    for name in random.sample(cluster.server_ids, 2):
        random.choice([cluster.crash, cluster.pause, cluster.isolate])(name)


def slow_down_needed_disk(cluster: Cluster, random: Random) -> None:
    down, slow = random.sample(cluster.server_ids, 2)
    cluster.crash(down)
    cluster.set_disk(slow, sync_ms=2_000)
    cluster.submit("SET x 6")


def queue_commands(cluster: Cluster, random: Random) -> None:
    cluster.submit("SET x 7")
    cluster.run_for(1)
    cluster.submit("GET x")


def read_from_new_leader(cluster: Cluster, random: Random) -> None:
    repair(cluster)
    cluster.crash(cluster.leader or "S1")
    with suppress(ConditionNotReached):
        cluster.submit("GET x", client="C2", through=cluster.run_until_elected(limit_ms=1_000))


TROUBLES = [
    *[act_at_random] * 5,
    *[replace_leader] * 3,
    crash_all,
    deafen,
    stop_two,
    slow_down_needed_disk,
    queue_commands,
    read_from_new_leader,
]


def troubled_cluster(seed: int, random: Random) -> Cluster:
    config = CONFIGS[seed % len(CONFIGS)]
    cluster = Cluster(size=random.choice([3, 3, 4, 5]), seed=seed, config=config, checks=False)
    cluster.client().set("x", 1)
    for trouble in random.choices(TROUBLES, k=random.randint(1, 3)):
        cluster.run_for(random.choice([3, 40, 400]))
        with suppress(ControlError):  # such as crashing a server that is down
            trouble(cluster, random)
    return cluster


def answers(view: ClusterView) -> Iterator[tuple[str, ServerId, Index, str]]:
    """What Why? and the fates say, each with the server, index and client that it is about."""
    yield why_no_leader(view), "", 0, ""
    for operation in view.waiting:
        yield why_pending(view, operation), "", 0, operation.client
    for server in view.servers.values():
        log = server.log
        for index in {server.commit_index + 1, log.last_index}:
            if max(log.base_index, server.commit_index) < index <= log.last_index:
                yield why_not_committed(view, index, server.id), server.id, index, ""
                for text in fate_wordings(view, server.id, index):
                    yield text, server.id, index, ""


def all_that_is_said(seed: int) -> Iterator[Said]:
    random = Random(seed)
    cluster = troubled_cluster(seed, random)
    start = len(cluster.trace)
    cluster.run_for(ASKING_MS)
    asked_count = len(cluster.trace) - start + 1
    cluster.run_for(UNTOUCHED_MS)
    untouched_events = cluster.trace[start:]
    repair(cluster)
    cluster.submit("SET x 9", client="C4")
    cluster.run_for(2_000)

    trace = cluster.trace
    views = list(accumulate(untouched_events, apply_event, initial=trace.view_after(start)))
    events = list(trace[start:])
    steps = {0, *random.sample(range(asked_count), min(asked_count, MOMENTS_PER_RUN))}
    for step in sorted(steps):
        future = views[step:], events[step:], cluster.view
        yield Said(narrate(trace, start + step).text, *future)
        for text, server, index, client in answers(views[step]):
            if client and (entry := re.search(r"(S\d+) (?:still|can't).*?entry (\d+)", text)):
                yield Said(text, *future, entry[1], int(entry[2]), client)
            else:
                yield Said(text, *future, server, index, client)


@cache
def unlisted_promise(text: str) -> re.Match[str] | None:
    known_words = "|".join([*PROMISES, *NO_PROMISES])
    return FUTURE.search(compile_pattern(known_words).sub("", text))


def check_run(seed: int, counts: Counter[str], mistakes: dict[str, str]) -> None:
    """Check each promise from the first time that it is made after an election."""
    checked: set[object] = set()
    for said in all_that_is_said(seed):
        example = f"seed {seed}, {said.now.at_ms} ms: {said.text}"
        if words := unlisted_promise(said.text):
            mistakes.setdefault(f"not listed: {words[0]}", example)
        for pattern, comes_true in PROMISES.items():
            for match in compile_pattern(pattern).finditer(said.text):
                key = match[0], said.server, said.index, said.client, said.now.last_elected_term
                if key not in checked:
                    checked.add(key)
                    counts[pattern] += 1
                    if not comes_true(said, *values_of(match)):
                        mistakes.setdefault(f"false in seed {seed}: {pattern}", example)


@pytest.mark.slow
@pytest.mark.parametrize("first_seed", seeds(BATCH, weekly=300)[::BATCH])
def test_every_promise_is_listed_and_comes_true(first_seed: int) -> None:
    counts: Counter[str] = Counter()
    mistakes: dict[str, str] = {}
    for seed in range(first_seed, first_seed + BATCH):
        check_run(seed, counts, mistakes)
    print(counts.total(), "promises:", dict(counts))
    assert not mistakes, "\n".join(f"{kind}\n    {text}" for kind, text in mistakes.items())
    if FIRST_SEED is None:  # Other seeds may miss a rare sentence.
        assert set(counts) == set(PROMISES)


def test_a_new_promise_is_noticed() -> None:
    assert unlisted_promise("S1's entry 2 will be overwritten. The next leader will restore it.")
    assert not unlisted_promise("S1's entry 2 will be overwritten.")


def test_without_a_no_op_no_leader_is_promised_to_restore_the_commit_index() -> None:
    cluster = Cluster(size=3, seed=3, no_op=False)
    cluster.client().set("x", 0)
    cluster.run_for(200)
    cluster.crash(*cluster.server_ids)
    cluster.restart(*cluster.server_ids)
    cluster.run_for(20)
    assert not FUTURE.search(why_not_committed(cluster.view, 2))


def test_an_entry_that_every_possible_leader_has_is_not_called_unsafe() -> None:
    cluster = Cluster(size=4, seed=1)
    cluster.client().set("x", 0)
    leader = cluster.run_until_converged()
    holder, *others = cluster.followers
    cluster.partition({leader, holder}, others)
    cluster.submit("SET x 1", through=leader)
    cluster.run_for(60)
    texts = fate_wordings(cluster.view, leader, cluster.servers[leader].last_index)
    assert not any("not safe" in text for text in texts)
