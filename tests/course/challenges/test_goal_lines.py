"""What a challenge's goal line says is true at every moment, whatever the student does."""

import re
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from itertools import combinations
from random import Random

import pytest

from raftcore import Cluster
from raftcore.course.challenges import CHALLENGES, ChallengeSpec, verify
from raftcore.course.challenges.attempt import Attempt
from raftcore.course.challenges.challenge import Start
from raftcore.errors import RaftLabError
from raftcore.trace.fold import apply_event
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import actions
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.events import (
    AppendRefused,
    Applied,
    Completed,
    Crashed,
    Event,
    Halted,
    SnapshotInstalled,
)
from raftcore.vocabulary.reasons import Reason
from widgets.course import Challenge

COMMANDS = ("SET x 1", "APPEND x 2", "GET x", Get("x", mode=ReadMode.STALE))
TIMINGS = (
    {"delay_ms": (200.0, 210.0)},
    {"delay_ms": (0.0, 10.0)},
    {"election_timeout_ms": (60.0, 70.0)},
    {"election_timeout_ms": (1_000.0, 1_100.0)},
)


class Moment:
    """The state of a run, and its events since the challenge began."""

    def __init__(self, view: ClusterView, start: Start) -> None:
        self.view = view
        self.first_config = start.view.config
        self.events: list[Event] = []

    def all(self, kind: type[Event]) -> list[Event]:
        return [event for event in self.events if isinstance(event, kind)]

    @property
    def writes(self) -> list[Event]:
        return [end for end in self.all(Completed) if end.ok and not isinstance(end.command, Get)]

    @property
    def cut_count(self) -> int:
        cuts = self.view.cut_ms
        pairs = combinations(self.view.servers, 2)
        return sum((one, other) in cuts and (other, one) in cuts for one, other in pairs)

    def has_committed(self, index: str, term: str | None) -> bool:
        return any(
            server.commit_index >= int(index)
            and (term is None or server.log.term_at(int(index)) == int(term))
            for server in self.view.servers.values()
        )

    def has_repeated_entry(self) -> bool:
        for server in self.view.servers.values():
            entries = server.log.window(1, server.log.last_index)
            counts = Counter((it.client_id, it.sequence_num) for it in entries if it.client_id)
            if any(count > 1 for count in counts.values()):
                return True
        return False


def names(text: str) -> set[str]:
    return set(text.split(", "))


CLAIMS: dict[str, Callable[..., object]] = {
    r"Nobody leads|There is no leader": lambda now: not now.view.leaders,
    r"A server leads": lambda now: now.view.leaders,
    r"(S\d) leads": lambda now, name: name in now.view.leaders,
    r"(S\d) is not the leader": lambda now, name: name not in now.view.leaders,
    r"no majority follows": lambda now: now.view.leader is None,
    r"No more than one leader": lambda now: len(now.view.leaders) <= 1,
    r"More than one server leads": lambda now: len(now.view.leaders) > 1,
    r"(S\d) (?:runs|is still running)": lambda now, name: now.view.servers[name].alive,
    r"(S\d) has halted": lambda now, name: now.view.servers[name].halted,
    r"(S\d) (?:has )?crashed": lambda now, name: name in [it.server for it in now.all(Crashed)],
    r"client is (?:still )?waiting": lambda now: now.view.pending,
    r"[Ss]end a command": lambda now: not now.view.pending,
    r"No client has had an answer": lambda now: now.view.config != now.first_config,
    r"(\d+) of (\d+)": lambda _, count, goal: int(count) <= int(goal),
    r"(\d+) (?:of 8 )?links cut": lambda now, count: now.cut_count == int(count),
    r"Entry (\d)(?: of term (\d))? is not committed": lambda now, *entry: (
        not now.has_committed(*entry)
    ),
    r"Entry (\d) is committed": lambda now, index: now.has_committed(index, None),
    r"(\d+) entr\w+ committed": lambda now, count: now.view.highest_commit == int(count),
    r"(\d+|No) writes? acknowledged": lambda now, count: count == str(len(now.writes) or "No"),
    r"none lost": lambda now: all(
        any(server.log.last_index >= write.index for server in now.view.servers.values())
        for write in now.writes
    ),
    r"configuration is not joint": lambda now: not now.view.configuration.is_joint,
    r"joint configuration holds": lambda now: now.view.configuration.is_joint,
    r"No change is under way": lambda now: (
        not any(server.changes_membership for server in now.view.leaders)
    ),
    r"The voters are (S[S\d, ]+)": lambda now, voters: (
        [names(voters)] == list(map(set, now.view.configuration.voter_groups))
    ),
    r"from (S[S\d, ]+) to (S[S\d, ]+)": lambda now, *groups: (
        list(map(names, groups)) == list(map(set, now.view.configuration.voter_groups))
    ),
    r"The members are (.+)": lambda now, members: (
        names(members) == set(now.view.configuration.members)
    ),
    r"All servers are members": lambda now: (
        set(now.view.servers) == set(now.view.configuration.members)
    ),
    r"No follower has refused entries( after a gap)?": lambda now, gap: all(
        gap and refusal.reason is not Reason.LOG_GAP for refusal in now.all(AppendRefused)
    ),
    r"No client has given up$": lambda now: all(end.ok is not None for end in now.all(Completed)),
    r"in the log once|Each command was applied once": lambda now: not now.has_repeated_entry(),
    r"No server has noticed a duplicate": lambda now: (
        not any(event.repeated for event in now.all(Applied))
    ),
    r"No server has refused to start": lambda now: not now.all(Halted),
    r"No follower has (?:needed|installed)": lambda now: not now.all(SnapshotInstalled),
}
"""For each claim that a goal line may make, whether it is true of a moment."""


def random_action(kind: type, view: ClusterView, random: Random) -> actions.Action:
    servers = random.sample(list(view.servers), len(view.servers))
    some_servers = tuple(servers[: random.randrange(1, len(servers))])
    message = random.choice(sorted(view.messages) or [0])
    arguments = {
        actions.Heal: {},
        actions.SetLink: {"source": servers[0], "target": servers[1], "up": False},
        actions.Partition: {"groups": (some_servers,)},
        actions.SetTimers: {
            "remaining_ms": {it: 150.0 for it in servers if view.servers[it].alive}
        },
        actions.SetConfig: random.choice(TIMINGS),
        actions.Submit: {"command": random.choice(COMMANDS), "client": "C1"},
        actions.ChangeMembership: {"voters": some_servers},
        actions.SetClockRate: {"server": servers[0], "rate": 0.5},
        actions.SetDisk: {"server": view.leader or servers[0]}
        | random.choice([{"sync_ms": 80.0}, {"capacity_bytes": 0}]),
        actions.DelayMessage: {"message": message, "by_ms": 50.0},
    }
    target = {"message": message} if kind.__name__.endswith("Message") else {"server": servers[0]}
    return kind(at_ms=view.at_ms, **arguments.get(kind, target))


def act_at_random(challenge: ChallengeSpec, cluster: Cluster, random: Random) -> None:
    for _ in range(challenge.budget):
        action = random_action(random.choice(challenge.allowed), cluster.view, random)
        with suppress(RaftLabError):  # such as a restart of a running server
            cluster.act(action)
        cluster.run_for(random.choice([0, 15, 40, 150, 400]))
    cluster.run_for(400)


def false_claims(start: Start, cluster: Cluster) -> set[str]:
    """The goal lines that are false at some moment of this run, also before the student's turn."""
    attempt = Attempt(start, cluster)
    events = list(cluster.trace)
    now = Moment(cluster.trace.view_at(0), start)
    false_lines = set()
    for position in range(cluster.trace.position_at(0), len(events)):
        event = events[position]
        now.view = apply_event(now.view, event)
        if position >= start.position:
            now.events.append(event)
        if position + 1 < len(events) and events[position + 1].at_ms == event.at_ms:
            continue
        judgement = attempt.judgement_at(position + 1)
        if judgement.over:
            break
        for pattern, is_true in CLAIMS.items():
            for claim in re.finditer(pattern, judgement.text):
                if not is_true(now, *claim.groups()):
                    false_lines.add(judgement.text)
    return false_lines


@pytest.mark.sample(every=3)
@pytest.mark.parametrize("challenge", CHALLENGES.values(), ids=CHALLENGES)
@pytest.mark.parametrize(
    "seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 6))]
)
def test_the_goal_line_is_true_at_every_moment(challenge: ChallengeSpec, seed: int) -> None:
    for begins_with_solution in (True, False):
        cluster = challenge.start(seed)
        start = Start(challenge, cluster)
        if begins_with_solution:
            challenge.solution(cluster)
        act_at_random(challenge, cluster, Random(seed))
        assert false_claims(start, cluster) == set()


def test_the_goal_line_does_not_say_nobody_leads_while_a_server_leads() -> None:
    cluster = CHALLENGES["Chosen leader"].start(1)
    cluster.crash("S2")
    cluster.run_for(145)
    cluster.time_out("S3")
    cluster.run_until(lambda cluster: "S3" in cluster.view.leaders)
    assert verify(cluster, "Chosen leader").text == "S3 leads, but no majority follows it"


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_figure_8_e_says_when_its_entry_is_lost_for_good(seed: int):
    cluster = Challenge("Figure 8 (e)", seed=seed).cluster
    cluster.time_out("S5")
    cluster.run_for(300)
    assert "this one is lost" in verify(cluster, "Figure 8 (e)", seed=seed).text
