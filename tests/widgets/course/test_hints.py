"""A student who follows a challenge's hints to the letter solves it, with the buttons they name.

Each script does what the hints say, in their order. While the lab plays, the student reacts late.
"""

from collections.abc import Callable
from functools import partial

import pytest

from raftcore.course.challenges import CHALLENGES
from raftcore.course.challenges.attempt import Attempt, Judgement
from raftcore.course.challenges.challenge import MAX_POINTS, Start, in_ring_order
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.events import AppendRefused
from raftcore.vocabulary.messages import AppendEntries, ClientReply, ClientRequest
from widgets.play.player import Player
from widgets.play.player_commands import handle_command

REACTION_S = 0.5
MOST_CLICKS = 30
"""Nobody clicks a button more often than this while waiting for something."""
NEW_SERVERS = ["S4", "S5", "S6"]
OLD_SERVERS = ["S1", "S2", "S3"]


class Student:
    """Sends the commands of the lab's controls, but only of those that the hints name."""

    def __init__(self, name: str, seed: int) -> None:
        challenge = CHALLENGES[name]
        self.cluster = challenge.start(seed)
        start = Start(challenge, self.cluster)
        self.hints = " ".join(map(start.text, challenge.hints))
        self.leader, self.other, *self.rest = in_ring_order(start.view)
        self.player = Player.of(self.cluster)
        self._attempt = Attempt(start, self.cluster)

    @property
    def view(self) -> ClusterView:
        return self.cluster.view

    @property
    def judgement(self) -> Judgement:
        return self._attempt.judgement_at(len(self.cluster.trace))

    def click(self, label: str, command: str, **fields: object) -> None:
        assert label.lower() in self.hints.lower()
        handle_command(self.player, {"type": command, **fields})

    def on(self, label: str, *servers: str) -> None:
        """Click a button in the menu of each of these servers."""
        for server in servers:
            self.click(label, label.title().replace(" ", ""), server=server)

    def submit(self, text: str = "SET x 1", client: str = "C1", through: str | None = None) -> None:
        target = through or self.view.leader
        self.click("", "SubmitText", client=client, text=text, through=target)

    def cut(self, source: str, target: str, *, both: bool = False) -> None:
        ends = [(source, target), (target, source)] if both else [(source, target)]
        link = {"type": "SetLink", "at_ms": 0, "up": False}
        actions = [link | {"source": first, "target": second} for first, second in ends]
        self.click("cut", "TakeActions", actions=actions)

    def play(self, until: Callable[[], object], ms_per_s: int = 50) -> None:
        self.cluster.run_until(until, 30_000)
        self.cluster.run_for(REACTION_S * ms_per_s)

    def step(self, until: Callable[[], object]) -> None:
        for _ in range(MOST_CLICKS):
            if until():
                return
            self.click("›", "NextNotable")
        pytest.fail("› does not stop where the hint says")

    def in_flight(self, kind: type) -> list[int]:
        """The messages of this kind, without heartbeats and those that open a session."""
        return [
            number
            for number, send in self.view.messages.items()
            if isinstance(send.message, kind)
            and getattr(send.message, "entries", True)
            and getattr(send.message, "sequence_num", 1) > 0
        ]

    def reads(self, words: str) -> bool:
        return words in self.judgement.text

    def leads(self, server: str) -> bool:
        return self.view.servers[server].role is LEADER

    def has_new_leader(self) -> bool:
        return self.view.leader not in (None, self.leader)

    def write(self, client: str = "C1", through: str | None = None) -> None:
        """Submit a command, and play until it is answered."""
        earlier = self.view.completed[-1:]
        self.submit(client=client, through=through)
        self.play(
            lambda: self.view.completed[-1:] != earlier and self.view.completed[-1].sequence_num
        )


def chosen_leader(me: Student) -> None:
    me.on("Crash", me.leader)
    first_try = me.cluster.fork()
    first_try.run_for(140)
    first_try.time_out(me.other)
    first_try.run_for(300)
    assert "5 ms earlier" in me.hints
    me.cluster.run_for(140 if first_try.leader == me.other else 135)
    me.on("Time out", me.other)


def three_split_votes(me: Student) -> None:
    running = [server.id for server in me.view.servers.values() if server.alive]
    for count in range(3):
        if count:
            me.play(partial(me.reads, f"{count} of 3"))
        me.click("Align", "SetTimers", remaining_ms=dict.fromkeys(running, 150))


def removed_entries(me: Student) -> None:
    me.on("Isolate", me.leader)
    for client in ("C1", "C2", "C3"):
        me.submit(client=client)
    me.play(me.has_new_leader)
    me.click("Heal", "Heal")


def missing_entry(me: Student) -> None:
    assert "10 ms/s" in me.hints
    me.submit()
    me.play(lambda: me.in_flight(AppendEntries), ms_per_s=10)
    me.click("Drop", "DropMessage", message=me.in_flight(AppendEntries)[0])


def drop_answer(me: Student, command: str = "SET x 1") -> None:
    me.submit(command)
    me.step(lambda: me.in_flight(ClientReply))
    me.click("Drop", "DropMessage", message=me.in_flight(ClientReply)[0])


def no_majority(me: Student) -> None:
    me.click("Leader in the minority", "Partition", groups=[[me.leader, me.other], me.rest])
    me.on("Isolate", me.rest[0])


def deaf_leader(me: Student) -> None:
    for follower in me.rest:
        me.cut(follower, me.leader)


def two_links(me: Student) -> None:
    me.on("Isolate", *me.rest[1:])
    me.cut(me.other, me.rest[0], both=True)
    me.submit()


def figure_8(me: Student) -> None:
    me.on("Time out", "S5")
    me.step(lambda: me.leads("S5"))
    me.on("Isolate", "S5")
    me.on("Time out", "S1")
    me.step(lambda: me.view.servers["S3"].log.last_index >= 2)
    me.on("Crash", "S1")
    me.click("Heal", "Heal")
    me.play(lambda: not me.leads("S5"))
    me.on("Time out", "S5")


def commit_by_counting(me: Student) -> None:
    me.on("Time out", "S1")
    me.step(lambda: me.leads("S1"))
    me.cut("S1", "S5")
    me.step(lambda: me.view.servers["S1"].commit_index >= 2)
    me.on("Isolate", "S1")
    me.on("Time out", "S5")


def lose_a_write(me: Student) -> None:
    me.cut(me.leader, me.other)
    me.write()
    me.on("Time out", me.other)


def slow_disk(me: Student) -> None:
    me.click("Disk and Slow", "SetDisk", server=me.leader, sync_ms=80)
    me.submit()


def lossy_disks(me: Student) -> None:
    me.write()
    me.on("Crash", me.leader, me.other, *me.rest)
    me.on("Restart", me.other, *me.rest)


def full_disk(me: Student) -> None:
    me.click("Disk and Full", "SetDisk", server=me.leader, capacity_bytes=0)
    me.submit()


def damaged_disk(me: Student) -> None:
    me.click("Flip a bit", "FlipBit", server=me.other)
    me.on("Crash", me.other)
    me.on("Restart", me.other)


def too_far_behind(me: Student) -> None:
    me.on("Isolate", me.other)
    assert "answer" in me.hints
    me.write()
    me.write()
    me.click("Server and Snapshot", "TakeSnapshot", server=me.leader)
    me.click("Heal", "Heal")


def interrupted_snapshot(me: Student) -> None:
    start = len(me.cluster.trace)
    me.on("Restart", me.other)
    me.step(lambda: any(isinstance(event, AppendRefused) for event in me.cluster.trace[start:]))
    me.step(partial(me.reads, "has received a piece"))
    me.on("Crash", me.other)
    me.on("Restart", me.other)


def halfway(me: Student) -> None:
    me.click("Voter", "SetMembership", servers=NEW_SERVERS, become="voter")
    me.step(lambda: me.view.configuration.is_joint)
    me.click("Partition", "Partition", groups=[NEW_SERVERS, OLD_SERVERS])


def all_replaced(me: Student) -> None:
    me.click("Voter", "SetMembership", servers=NEW_SERVERS, become="voter")
    assert "Play" in me.hints
    me.play(lambda: len(me.view.configuration.voters) == 6 and not me.view.configuration.is_joint)
    me.cluster.run_for(50)  # until the menu offers Members again
    me.click("Remove", "SetMembership", servers=OLD_SERVERS, become="outsider")
    me.play(lambda: me.view.leader in NEW_SERVERS)
    me.on("Crash", *OLD_SERVERS)
    me.submit()


def removed_server(me: Student) -> None:
    me.on("Isolate", me.other)
    me.click("Remove", "SetMembership", servers=[me.other], become="outsider")
    assert "Play" in me.hints
    me.play(
        lambda: me.view.servers[me.other].current_term > me.view.servers[me.leader].current_term
    )
    me.click("Heal", "Heal")


def slow_clock(me: Student) -> None:
    me.click("½×", "SetClockRate", server=me.leader, rate=0.5)
    me.on("Isolate", me.leader)


def old_value(me: Student) -> None:
    slow_clock(me)
    me.play(me.has_new_leader)
    me.write("C2")
    me.submit("GET x", through=me.leader)


def applied_twice(me: Student) -> None:
    me.submit("APPEND x 1")
    me.click("Duplicate", "DuplicateMessage", message=me.in_flight(ClientRequest)[0])


def fast_failover(me: Student) -> None:
    me.click("latency to 0", "SetConfig", delay_ms=[0, 10])
    me.click("timeout to 70", "SetConfig", election_timeout_ms=[70, 220])
    me.click("spread to 50", "SetConfig", election_timeout_ms=[70, 120])
    assert "let 100 ms pass" in me.hints
    me.cluster.run_for(100)
    me.on("Crash", me.view.leader)


def lossy_network(me: Student) -> None:
    me.click("timeout to 1000", "SetConfig", election_timeout_ms=[1_000, 1_150])
    me.submit()


def expired_on_arrival(me: Student) -> None:
    drop_answer(me, "ACQUIRE")
    me.cluster.run_for(500)
    me.submit("ACQUIRE", "C2")


SCRIPTS: dict[str, Callable[[Student], None]] = {
    "Chosen leader": chosen_leader,
    "Three split votes": three_split_votes,
    "Two leaders": lambda me: me.on("Isolate", me.leader),
    "Removed entries": removed_entries,
    "Missing entry": missing_entry,
    "No majority": no_majority,
    "One cut link": lambda me: me.cut(me.leader, me.other, both=True),
    "Deaf leader": deaf_leader,
    "Two links are enough": two_links,
    "Figure 7": lambda me: me.on("Time out", "S2"),
    "Figure 8": figure_8,
    "Figure 8 (e)": lambda me: me.on("Time out", "S1"),
    "Commit by counting": commit_by_counting,
    "Lose a write": lose_a_write,
    "Two leaders in one term": lambda me: me.on("Time out", *me.rest[:2]),
    "Slow disk": slow_disk,
    "Disks that lose writes": lossy_disks,
    "Full disk": full_disk,
    "Damaged disk": damaged_disk,
    "Too far behind": too_far_behind,
    "Interrupted snapshot": interrupted_snapshot,
    "Halfway": halfway,
    "All servers replaced": all_replaced,
    "Removed server": removed_server,
    "Old value": old_value,
    "Sent twice, applied once": drop_answer,
    "Applied twice": applied_twice,
    "Done, but nobody knows": drop_answer,
    "Fast failover": fast_failover,
    "Endless elections": lambda me: me.click("latency to 200", "SetConfig", delay_ms=[200, 210]),
    "Lossy network": lossy_network,
    "Slow clock": slow_clock,
    "Expired on arrival": expired_on_arrival,
}


@pytest.mark.parametrize("name", CHALLENGES)
@pytest.mark.parametrize("seed", [1, 2, 7])  # with 7, the first try at a chosen leader fails
def test_following_the_hints_earns_full_points(name: str, seed: int) -> None:
    me = Student(name, seed)
    try:
        SCRIPTS[name](me)
        end_ms = me.cluster.now_ms + 25_000
        while not (me.judgement.solved or me.judgement.over) and me.cluster.now_ms < end_ms:
            me.cluster.run_for(200)
        assert me.judgement.points == MAX_POINTS, me.judgement.text
    finally:
        me.player.close()
