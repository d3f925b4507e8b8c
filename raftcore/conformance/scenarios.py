"""The named scenarios, in the order in which a Raft is usually written.

They form four parts: elections, replication, persistence and snapshots. A part needs nothing from a
later one: elections have no commands, nothing restarts or starts with a log before persistence, and
the store offers snapshots only in the last part.

Each scenario drives a cluster through a `Script`, whose methods raise an error if the Raft under
test misbehaves. `script.leader()` waits for a leader, and `script.commit()` for new commands to be
applied. A held message stays in the network until the scenario releases it; `holding` and `copying`
yield the ids of such messages.

The Raft under test is called a node. It is opaque if the lab can't read its messages and its log.
`script.is_mit` means that it was written in Go for MIT's course.
"""

from collections.abc import Callable, Mapping
from itertools import permutations
from typing import NamedTuple

from raftcore.conformance.premises import Premise, is_snapshot
from raftcore.conformance.script import SLOWEST_RATE, Script
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.initial_logs import FIGURE_7, FIGURE_8_B
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.messages import AppendEntries, Opaque, is_reply

ELECTIONS = "elections"
REPLICATION = "replication"
PERSISTENCE = "persistence"
SNAPSHOTS = "snapshots"

Play = Callable[[Script], None]


class NamedScenario(NamedTuple):
    """One test of a node.

    Attributes:
        size: The number of servers.
        logs: The logs with which the servers start.
        play: The function that drives the cluster.
        without_logs: Replaces `play` for an opaque node, since the lab can't write logs for it.
        premise: The situation that must occur before the scenario counts as passed.
        repeats: How many runs the scenario gets, each with its own seed.
    """

    part: str
    name: str
    description: str
    size: int
    logs: Mapping[ServerId, str]
    play: Play
    without_logs: Play | None
    premise: Premise
    repeats: int


SCENARIOS: dict[str, NamedScenario] = {}
"""All scenarios by name. The decorator `scenario` fills this in."""


def scenario(
    part: str,
    size: int,
    premise: Premise,
    logs: Mapping[ServerId, str] | None = None,
    without_logs: Play | None = None,
    repeats: int = 1,
) -> Callable[[Play], Play]:
    """Add a function to SCENARIOS. Its docstring becomes the description that users see."""

    def add(play: Play) -> Play:
        name = play.__name__.replace("_", "-")
        description = play.__doc__ or ""
        SCENARIOS[name] = NamedScenario(
            part, name, description, size, logs or {}, play, without_logs, premise, repeats
        )
        return play

    return add


# ---- elections


@scenario(ELECTIONS, 3, Premise.ELECTED)
def first_election(script: Script) -> None:
    """A leader is elected, and stays."""
    script.expect_leader_stays(2_000)


@scenario(ELECTIONS, 3, Premise.ELECTED)
def idle_messages(script: Script) -> None:
    """An idle cluster sends at most four times the messages that heartbeats need."""
    script.leader()
    before = script.cluster.totals.messages
    script.run(2_000)
    script.expect_messages(4 * _heartbeats(script, 2_000), before, "in 2,000 ms without commands")


@scenario(ELECTIONS, 3, Premise.REPLACED)
def lost_leader(script: Script) -> None:
    """A leader that is cut off is replaced, and follows when it is back."""

    def asks_for_vote(sent: MessageSent) -> bool:
        view = script.cluster.view
        return view.servers[sent.source] not in view.leaders and not is_reply(sent.message)

    with script.copying(asks_for_vote) as requests:
        for _ in range(3):
            old_leader = script.leader()
            script.cluster.isolate(old_leader)
            script.leader(script.others(old_leader))
            script.cluster.heal()
    script.expect_leader_stays(1_000)
    script.expect_saved_terms()
    # The former leader has not voted in this term, but must still refuse these old vote requests.
    script.release(requests)


@scenario(ELECTIONS, 4, Premise.REPEATED_VOTE)
def no_majority(script: Script) -> None:
    """Two of four elect nobody, even if each vote arrives twice."""
    script.cluster.partition(["S1", "S2"], ["S3", "S4"])
    for source, target in permutations(["S1", "S2"], 2):
        script.cluster.set_link(source, target, duplication=1)
    script.run(2_000)
    script.cluster.partition(*([server] for server in script.servers))
    script.run(600)  # all become candidates, and must try again
    script.cluster.heal()
    script.leader()


@scenario(ELECTIONS, 5, Premise.OLD_LEADER)
def unheard_leader(script: Script) -> None:
    """The heartbeats of an earlier term prevent no election."""
    old_leader = script.leader()
    script.cluster.isolate(old_leader)
    new_leader = script.leader(script.others(old_leader))
    script.cluster.isolate(new_leader)
    for server in script.others(old_leader, new_leader):
        script.cluster.set_link(old_leader, server, up=True)
    script.expect_any_leader(script.others(old_leader, new_leader))


@scenario(ELECTIONS, 5, Premise.LATER_TERM)
def deposed_leader(script: Script) -> None:
    """A leader learns of a later term from a reply, steps down, and later asks for votes."""
    old_leader = script.leader()
    script.cluster.isolate(old_leader)
    new_leader = script.leader(script.others(old_leader))
    script.cluster.mend(old_leader, script.others(old_leader, new_leader)[0])
    script.expect_deposed_by_reply(old_leader)
    script.cluster.heal()
    if script.is_mit:
        # This race needs a heartbeat whose goroutine starts late. The lab delays only some
        # goroutines, so try many times.
        for _ in range(24):
            _depose_during_heartbeat(script)
    script.leader()


def _depose_during_heartbeat(script: Script) -> None:
    """A later term reaches the leader just after its heartbeat is due, maybe before it is sent."""
    cluster = script.cluster
    leader = script.leader()
    first_ms = _await_heartbeat(script, leader)
    second_ms = _await_heartbeat(script, leader)
    due_ms = second_ms + (second_ms - first_ms)
    if cluster.leader != leader:
        return
    rival = script.random.choice(script.others(leader))
    cluster.set_link(leader, rival, up=False)  # a refusal would depose the leader too early
    cluster.time_out(rival)
    with script.holding(lambda sent: sent.source == rival) as requests:
        script.run(10)
    cluster.run_for(max(due_ms + 0.5 - cluster.now_ms, 0))
    cluster.heal()
    script.release(requests, 10)


def _await_heartbeat(script: Script, leader: ServerId) -> float:
    """Run until the leader next sends, and return that time. Gives up after 200 ms."""
    after_ms = script.cluster.now_ms + 5  # the previous heartbeat may have a delayed goroutine

    def send_times(view: ClusterView) -> list[float]:
        messages = view.messages.values()
        return [sent.at_ms for sent in messages if sent.source == leader and sent.at_ms > after_ms]

    script.run(200, send_times)
    return min(send_times(script.cluster.view), default=script.cluster.now_ms)


@scenario(ELECTIONS, 3, Premise.RIVALS, repeats=30)
def rival_candidates(script: Script) -> None:
    """In each of 30 first elections, two candidates ask for votes in the same term."""
    first, second, _ = script.random.sample(script.servers, 3)
    with script.slowing(*script.servers):
        script.cluster.cut(first, second)
        requests = script.nominate(first) + script.nominate(second)
    if script.random.random() < 0.5:
        script.cluster.heal()
    for request in script.random.sample(requests, len(requests)):
        script.release([request], script.random.choice([0, 0, 10, 50]))
    script.run(100)


@scenario(ELECTIONS, 3, Premise.LATE_VOTE)
def late_votes(script: Script) -> None:
    """A candidate gets the votes of its previous election, loses to a rival, and follows it."""
    candidate, rival, voter = script.random.sample(script.servers, 3)
    with script.slowing(*script.servers):
        requests = script.nominate(candidate)
        with script.holding(lambda sent: is_reply(sent.message)) as votes:
            script.release(requests, 30)
        requests = script.nominate(candidate)
        script.release(votes, 0)
        script.cluster.isolate(candidate)
        script.release(script.nominate(rival))
    with script.slowing(candidate):
        leader = script.leader([rival, voter])
        _ask_winner(script, candidate, leader, requests)
    script.expect_candidate_follows(candidate, leader)
    script.cluster.isolate(candidate)
    leader = script.leader([rival, voter])
    if not script.is_opaque:
        for request in requests:
            if script.cluster.view.messages[request].target != leader:
                script.expect_timer_runs(request)
    script.cluster.heal()
    script.leader()


def _ask_winner(script: Script, loser: ServerId, winner: ServerId, requests: list[int]) -> None:
    """An isolated candidate asks the leader for its vote, and hears nothing but the reply."""
    cluster = script.cluster
    cluster.set_link(loser, winner, up=True)
    with script.holding(lambda sent: sent.target == loser and is_reply(sent.message)) as replies:
        script.repeat(requests, 20)
    cluster.isolate(loser)
    script.let_through(replies, winner, loser)


@scenario(ELECTIONS, 7, Premise.REPLACED)
def many_elections(script: Script) -> None:
    """Each of ten changing majorities elects a leader."""
    for _ in range(10):
        majority = sorted(script.random.sample(script.servers, 5))
        script.cluster.partition(majority)
        script.leader(majority)
    script.cluster.heal()
    script.leader()


@scenario(ELECTIONS, 5, Premise.RIVALS)
def unreliable_elections(script: Script) -> None:
    """Votes are lost and repeated, and arrive terms later."""
    for longest_delay_ms in (400, 150):
        script.make_unreliable(longest_delay_ms)
        for _ in range(6):
            script.run(1_000, lambda view: view.leader)
            leader = script.cluster.view.latest_leader
            script.cluster.partition([leader.id] if leader else script.servers)
            script.run(300)
    script.cluster.heal()
    script.leader()


@scenario(ELECTIONS, 3, Premise.REPLACED)
def same_replay(script: Script) -> None:
    """A replay of two elections repeats each step."""
    old_leader = script.leader()
    script.cluster.isolate(old_leader)
    script.leader(script.others(old_leader))
    script.expect_same_replay()


def _heartbeats(script: Script, duration_ms: float) -> float:
    """The number of heartbeats and replies expected in this time."""
    return 2 * (len(script.servers) - 1) * duration_ms / script.cluster.config.heartbeat_ms


# ---- replication


@scenario(REPLICATION, 3, Premise.APPLIED)
def agreement(script: Script) -> None:
    """All servers apply the commands of one client, and then of five at once."""
    script.commit(3)
    script.commit(3, clients=5)


@scenario(REPLICATION, 1, Premise.APPLIED)
def single_server(script: Script) -> None:
    """One server is its own majority."""
    script.commit(3)


@scenario(REPLICATION, 3, Premise.APPLIED)
def messages_for_commands(script: Script) -> None:
    """Beside heartbeats, a command takes at most ten messages for each follower."""
    script.commit()
    before = script.cluster.totals.messages
    start_ms = script.cluster.now_ms
    script.commit(20)
    heartbeats = _heartbeats(script, script.cluster.now_ms - start_ms)
    command_messages = 20 * 10 * 2  # 20 commands, 10 messages each, 2 followers
    script.expect_messages(2 * heartbeats + command_messages, before, "for 20 commands")


@scenario(REPLICATION, 3, Premise.APPLIED)
def bytes_for_commands(script: Script) -> None:
    """A large command is sent at most six times to each follower."""
    script.commit()
    for _ in range(20):
        script.submit(padding=5_000)
        script.expect_applied()
    # An opaque message may contain a command twice: as a field, and encoded for transport.
    encodings = 3 if script.is_opaque else 1
    command_bytes = 20 * 5_000 * 6 * 2  # 20 commands, sent 6 times to each of 2 followers
    script.expect_bytes(command_bytes * encodings, "for 20 commands of 5,000 bytes")


@scenario(REPLICATION, 3, Premise.LAGGING_CANDIDATE)
def lagging_follower(script: Script) -> None:
    """A follower that has missed commands does not become leader, and catches up."""
    script.commit()
    for _ in range(3):
        leader = script.leader()
        lagging = script.random.choice(script.others(leader))
        script.cluster.isolate(lagging)
        script.commit(3, script.others(lagging))
        script.run(600)
        script.cluster.partition([leader, lagging])
        script.commit(1, [leader, lagging])
        script.recover()
    if not script.is_opaque:
        _repeat_refused_entries(script)


def _repeat_refused_entries(script: Script) -> None:
    """A follower hears nothing from a new leader but requests that do not fit its log.

    Its refusal is then delivered 30 times, which is more often than the log has entries.
    """
    old_leader = script.leader()
    lagging, heir = script.others(old_leader)

    def is_request(sent: MessageSent) -> bool:
        return (sent.source, sent.target, type(sent.message)) == (heir, lagging, AppendEntries)

    script.cluster.isolate(lagging)
    script.commit(1, [old_leader, heir])
    script.cluster.partition([old_leader])
    with script.holding(is_request) as requests:
        script.run(2_000, lambda _: requests)
        script.run(100)
    if requests:
        script.expect_timer_is_reset(requests)
        script.cluster.mend(heir, lagging)
        with script.holding(lambda sent: sent.source == lagging) as refusals:
            script.release(requests, 10)
        script.repeat(refusals[:1] * 30)
    script.recover()


@scenario(REPLICATION, 4, Premise.CUT_OFF)
def leader_without_majority(script: Script) -> None:
    """Half of the servers commit nothing."""
    script.commit(clients=3)
    leader = script.leader()
    script.cluster.partition([leader, script.others(leader)[0]])
    script.submit(3, leader)
    script.run(1_500)
    script.recover()


@scenario(REPLICATION, 5, Premise.ABANDONED)
def divergent_logs(script: Script) -> None:
    """Two leaders in turn append 25 entries in a minority, and lose them."""
    script.commit(clients=25)
    for _ in range(2):
        leader = script.leader()
        minority = [leader, script.others(leader)[0]]
        majority = script.others(*minority)
        script.cluster.partition(minority)
        script.submit(25, leader)
        script.commit(1, majority)
        # this election makes a leader whose nextIndex is far beyond the common entries
        group = script.others(script.leader(majority))
        script.cluster.partition(group)
        script.commit(1, group)
        script.recover()


@scenario(REPLICATION, 5, Premise.LATE_REPLY)
def late_replies(script: Script) -> None:
    """A leader is elected again, and gets replies about entries that it has lost meanwhile."""
    _, _, replies = _elect_again(script)
    script.release(replies)
    script.recover()


@scenario(REPLICATION, 5, Premise.LATE_REPLY)
def reused_indexes(script: Script) -> None:
    """Such replies arrive when the leader has new entries at their indexes."""
    leader, follower, replies = _elect_again(script)
    minority = [leader, script.others(leader, follower)[0]]
    script.cluster.partition(minority, [follower])
    script.submit(8, leader)
    script.run(80)
    script.cluster.set_link(follower, leader, up=True)
    script.release(replies)
    if script.is_opaque:  # a wrong commit shows only when the others commit something else
        script.cluster.partition(minority)
        script.commit(1, script.others(*minority))
    script.recover()


def _elect_again(script: Script) -> tuple[ServerId, ServerId, list[int]]:
    """Let a leader lose entries that one follower has acknowledged, and try to re-elect it.

    Returns the leader, the follower, and the follower's last replies, which are held. The follower
    can reach only the leader.
    """
    cluster = script.cluster
    script.commit(clients=8)
    old_leader = script.leader()
    follower, *majority = script.others(old_leader)
    clients = _append_in_minority(script, [old_leader, follower], 6)
    with script.holding(
        lambda sent: (sent.source, sent.target) == (follower, old_leader) and is_reply(sent.message)
    ) as replies:
        clients += script.add_clients(2, old_leader)
        script.run(100)
    # Slow their clocks, so that the leader's calls still wait for their replies.
    with script.slowing(old_leader, follower):
        cluster.partition([old_leader], [follower], clients)
        script.commit(1, majority)
        cluster.partition([follower], clients)
        script.commit(1, majority)
        script.run(200)
    cluster.partition([follower], [script.leader(majority)], clients)
    script.favour(old_leader, majority)
    cluster.set_link(follower, old_leader, up=True)
    return old_leader, follower, replies


def _append_in_minority(script: Script, minority: list[ServerId], count: int) -> list[ClientId]:
    """Cut off the leader's minority, and give it this many entries from new clients.

    Returns these clients. They are cut off too, since their retries would lengthen other logs.
    """
    script.cluster.partition(minority)
    clients = script.add_clients(count, minority[0])
    script.run(130)
    script.cluster.partition(minority, clients)
    return clients


@scenario(REPLICATION, 5, Premise.INHERITED)
def inherited_entries(script: Script) -> None:
    """A majority gets entries of an earlier term from a new leader. That does not commit them."""
    script.commit()
    for has_command in (False, True):
        old_leader = script.leader()
        heir, *voters = script.others(old_leader)
        clients = _append_in_minority(script, [old_leader, heir], 12)
        script.cluster.partition([old_leader], clients)
        script.favour(heir, voters)
        script.cluster.partition([old_leader], clients)
        if has_command:
            script.submit(1, heir)
        script.run(800)
        script.recover()


@scenario(REPLICATION, 3, Premise.OVERTAKEN)
def overtaken_messages(script: Script) -> None:
    """Messages between the leader and a follower are reordered, and arrive again much later."""
    script.commit(clients=2)
    leader = script.leader()
    follower = script.others(leader)[0]
    script.cluster.set_link(follower, leader, delay_ms=(120, 120))
    script.cluster.set_link(leader, follower, reordering=0.5)
    with script.copying(lambda sent: {sent.source, sent.target} == {leader, follower}) as copies:
        script.commit(10, clients=2)
    script.repeat(reversed(copies))
    script.recover()


@scenario(REPLICATION, 5, Premise.OVERTAKEN)
def unreliable_agreement(script: Script) -> None:
    """Five clients work while messages are lost, repeated and reordered."""
    script.commit(clients=5)
    script.make_unreliable()
    for _ in range(12):
        script.submit(5)
        script.run(150)
    script.recover()


@scenario(REPLICATION, 5, Premise.REPLACED)
def unreliable_partitions(script: Script) -> None:
    """Leaders are cut off in the middle of their work, and messages arrive terms later."""
    script.commit(clients=3)
    script.make_unreliable(120)
    for _ in range(12):
        leader = _busy_leader(script)
        script.cluster.partition([leader, script.random.choice(script.others(leader))])
        script.run(script.random.choice([100, 400, 600]))
    script.recover()


def _busy_leader(script: Script) -> ServerId:
    """A leader that has just received commands, or any server if there is no leader."""
    script.run(1_000, lambda view: view.leader)
    leader = script.cluster.leader or script.random.choice(script.servers)
    script.submit(3, leader)
    script.run(script.random.choice([15, 30, 60, 120]))
    return leader


# ---- persistence


@scenario(PERSISTENCE, 3, Premise.RESTARTED)
def restarts(script: Script) -> None:
    """Commands survive a restart of all servers, of the leader, and of its followers."""
    script.commit(2)
    script.reboot(*script.servers)
    script.commit(2)
    script.reboot(script.leader())
    script.commit(2)
    script.reboot(*script.others(script.leader()))
    script.commit(2)
    follower = script.others(script.leader())[0]
    script.cluster.crash(follower)
    script.run(1_000)
    script.expect_message_to(follower)
    script.recover()


@scenario(PERSISTENCE, 5, Premise.RIVAL_AFTER_RESTART)
def crashes_after_votes(script: Script) -> None:
    """Servers restart right after they have voted, while other candidates still ask."""

    def has_voted(server: ServerView, view: ClusterView) -> bool:
        if server.known >= Known.FIGURE_2:
            return server.voted_for not in (None, server.id)
        # An opaque node does not report its vote, so guess from its messages in flight: a
        # candidate sends to all the others, whereas a voter answers only one server.
        return (
            len({sent.target for sent in view.messages.values() if sent.source == server.id}) == 1
        )

    def voters(view: ClusterView) -> list[ServerId]:
        """The servers that have voted in their current term, and were not yet restarted in it."""
        running = (server for server in view.servers.values() if server.alive)
        return [
            server.id
            for server in running
            if has_voted(server, view) and (server.id, server.current_term) not in restarted_voters
        ]

    _ask_restarted_voter(script)
    restarted_voters: set[tuple[ServerId, int]] = set()
    script.make_unreliable(150)
    for _ in range(20):
        if not script.run(300, voters):
            script.reboot(*(server.id for server in script.cluster.view.leaders))
        for voter in voters(script.cluster.view):
            restarted_voters.add((voter, script.cluster.view.servers[voter].current_term))
            script.run(5)
            script.reboot(voter)
    script.recover()


def _ask_restarted_voter(script: Script) -> None:
    """Two candidates of one term each need the vote of a server that restarts in between."""
    voter, *others = script.random.sample(script.servers, 5)
    sides = [[*others[:2], voter], [*others[2:], voter]]
    with script.slowing(*script.servers):
        requests = []
        for side in sides:
            script.cluster.partition(side)
            requests.append(script.nominate(side[0]))
        for side, message_ids in zip(sides, requests, strict=True):
            script.cluster.partition(side)
            script.release(message_ids, 0)
            # Cut the link, since a heartbeat might make a faulty voter save its vote after all.
            script.cluster.set_link(side[0], voter, up=False)
            script.run(100)
            script.reboot(voter)
            script.run(50)
    script.cluster.heal()


@scenario(PERSISTENCE, 7, Premise.INHERITED, FIGURE_7)
def figure_7(script: Script) -> None:
    """The servers start with the logs of Figure 7, and end with the same one."""
    script.commit(2)


def _figure_8_by_faults(script: Script) -> None:
    """Produce the situation of Figure 8 with faults alone, without initial logs.

    Two leaders in turn append entries alone. The first leader's entries reach a majority in a later
    term, and then the second leader overwrites them, unless they have been committed.
    """
    cluster = script.cluster
    script.commit()
    first = script.leader()
    clients = _append_in_minority(script, [first], 12)
    script.expect_any_leader(script.others(first))
    latest_leader = cluster.view.latest_leader
    assert latest_leader
    second = latest_leader.id
    cluster.partition([first], [second], clients)  # before the second leader replicates anything
    clients += script.add_clients(1, second)
    script.run(50)
    holder, other_holder, bystander = script.others(first, second)
    majority = [first, holder, other_holder]
    old_last_applied = cluster.view.servers[first].last_applied
    cluster.partition(majority, [second], clients)
    script.leader(majority)
    script.run(1_000, lambda view: view.servers[first].last_applied > old_last_applied)
    cluster.partition([first, other_holder], clients)
    script.commit(1, [second, holder, bystander])
    script.recover()


@scenario(PERSISTENCE, 5, Premise.INHERITED, FIGURE_8_B, _figure_8_by_faults)
def figure_8(script: Script) -> None:
    """An entry of an earlier term is on a majority, and may still be overwritten."""
    script.cluster.crash("S5")
    leader = script.leader(script.others("S5"))
    script.run(500)
    script.cluster.crash(leader)
    script.cluster.restart("S5")
    script.commit(1, script.others(leader))
    script.recover()


@scenario(PERSISTENCE, 5, Premise.ABANDONED)
def crashing_leaders(script: Script) -> None:
    """One leader after another crashes with entries that only some followers have."""
    script.commit(clients=3)
    script.make_unreliable()
    crashed_servers: list[ServerId] = []
    for _ in range(10):
        if (leader := _busy_leader(script)) not in crashed_servers:
            script.cluster.crash(leader)
            crashed_servers.append(leader)
        if len(crashed_servers) > 1:
            script.cluster.restart(crashed_servers.pop(0))
    script.recover()
    if script.is_mit:  # fast backtracking is optional in the paper, but MIT's part C requires it
        _repair_long_conflict(script)


def _repair_long_conflict(script: Script) -> None:
    """A leader crashes with 30 entries of its own, and the others commit about twice as many."""
    script.reboot(script.leader())  # a new term, of which only the next leader will have entries
    old_leader = script.leader()
    clients = _append_in_minority(script, [old_leader], 30)
    script.cluster.crash(old_leader)
    script.commit(5, script.others(old_leader), clients=10)
    # After one more election, the leader's nextIndex starts beyond all of these entries.
    script.reboot(script.leader(script.others(old_leader)))
    script.leader(script.others(old_leader))
    start_ms = script.cluster.now_ms
    script.cluster.restart(old_leader)
    script.cluster.partition(clients)
    script.commit()
    script.expect_fast_backup(old_leader, 20, start_ms)


@scenario(PERSISTENCE, 5, Premise.RESTARTED)
def churn(script: Script) -> None:
    """Clients work while servers crash, restart and are cut off."""
    script.commit(clients=3)
    _churn(script)


@scenario(PERSISTENCE, 5, Premise.RESTARTED)
def unreliable_churn(script: Script) -> None:
    """The same, while messages are lost, repeated and reordered."""
    script.commit(clients=3)
    script.make_unreliable()
    _churn(script)


def _churn(script: Script) -> None:
    cluster = script.cluster
    random = script.random
    for _ in range(15):
        script.submit(3)
        crashed_servers = [
            server.id for server in cluster.view.servers.values() if not server.alive
        ]
        # With no server down, crash one. With two down, restart one. Otherwise toss a coin.
        if len(crashed_servers) > random.randrange(2):
            cluster.restart(random.choice(crashed_servers))
        else:
            cluster.crash(random.choice(script.others(*crashed_servers)))
        cluster.partition(random.sample(script.servers, random.choice([3, 4, 5, 5])))
        script.run(random.choice([50, 200, 500]))
    script.recover()


# ---- snapshots


@scenario(SNAPSHOTS, 3, Premise.COMPACTED)
def compaction(script: Script) -> None:
    """Logs stay short."""
    script.commit(8, clients=4)
    script.expect_compacted()
    if script.is_opaque:  # it may have saved a snapshot and kept its whole log
        script.expect_disks_shrink()


@scenario(SNAPSHOTS, 3, Premise.RESTARTED_COMPACTED)
def restart_from_snapshot(script: Script) -> None:
    """All servers restart with a snapshot and the entries after it."""
    for _ in range(3):
        script.commit(3, clients=4)
        script.compact_beyond(0, script.leader())
        script.reboot(*script.servers)
    script.commit()
    script.expect_compacted()


@scenario(SNAPSHOTS, 3, Premise.SNAPSHOT)
def install_snapshot(script: Script) -> None:
    """A follower, and then a former leader, needs entries that the others have dropped."""
    script.commit(clients=4)
    for is_leader in (False, True):
        leader = script.leader()
        lagging = leader if is_leader else script.others(leader)[0]
        script.cluster.isolate(lagging)
        script.commit(6, script.others(lagging), clients=4)
        script.expect_compacted(script.others(lagging))
        # Open one direction only, so that the snapshot arrives before any reply reveals a term.
        script.cluster.set_link(script.leader(script.others(lagging)), lagging, up=True)
        script.run(80)
        script.recover()
    if script.is_mit:
        # This race needs a pause while entries are read from the Raft's applyCh. The lab pauses
        # after only some entries, so try several times.
        script.commit(clients=6)
        for _ in range(4):
            _install_while_applying(script)


def _install_while_applying(script: Script) -> None:
    """A follower gets several committed entries at once, and right after them a later snapshot."""
    leader = script.leader()
    follower, other = script.others(leader)

    def is_request(sent: MessageSent) -> bool:
        return (sent.source, sent.target) == (leader, follower)

    script.compact(leader)  # so that it keeps the next entries in its log
    script.cluster.set_link(leader, follower, up=False)
    with script.slowing(follower):
        script.commit(1, [leader, other], clients=6)
        with script.holding(is_request) as entries:
            script.run(60)
        script.commit(1, [leader, other])
        script.compact(leader)
        with script.holding(is_request) as snapshots:
            script.run(60)
        script.cluster.heal()
        # Deliver the last request with entries, then the snapshots, and then the earlier requests.
        script.release(entries[-1:] + snapshots + entries[:-1], 10)
    script.recover()


@scenario(SNAPSHOTS, 3, Premise.COMPACTED_VOTER)
def vote_after_snapshot(script: Script) -> None:
    """A server whose whole log is in its snapshot refuses a candidate that is behind, and wins."""
    script.commit(4, clients=4)
    script.expect_compacted()
    leader = script.leader()
    lagging, voter = script.others(leader)
    common_index = script.cluster.view.servers[leader].last_applied
    script.cluster.crash(lagging)
    script.commit(2, [leader, voter])
    script.compact(voter)
    script.compact_beyond(common_index, voter, [leader, voter])
    script.cluster.crash(leader)
    script.run(50)  # its last messages arrive
    script.reboot(voter)  # with a new timeout, so that the candidate asks first
    script.cluster.restart(lagging)
    script.favour(lagging, [voter])
    script.commit(1, [lagging, voter])
    script.recover()


@scenario(SNAPSHOTS, 3, Premise.SNAPSHOT)
def snapshot_over_conflict(script: Script) -> None:
    """A former leader gets a snapshot that ends among its own, conflicting entries."""
    script.commit(clients=4)
    old_leader = script.leader()
    clients = _append_in_minority(script, [old_leader], 25)
    majority = script.others(old_leader)
    script.commit(10, majority)
    common_index = script.cluster.view.servers[old_leader].last_applied
    script.compact_beyond(common_index, script.leader(majority), majority)
    script.cluster.partition(clients)
    script.expect_applied()
    script.recover()
    script.expect_compacted()


@scenario(SNAPSHOTS, 3, Premise.SNAPSHOT)
def snapshot_within_log(script: Script) -> None:
    """A follower gets a snapshot of entries that it has, and needs those that follow them."""
    script.commit(clients=12)
    for _ in range(3):
        leader = script.leader()
        # the leader compacts its log before it learns what this follower has
        for follower, delay_ms in zip(script.others(leader), (140, 70), strict=True):
            script.cluster.set_link(follower, leader, delay_ms=(delay_ms, delay_ms))
        script.submit(12, leader)
        script.run(40)
        script.add_clients(3, leader)
        script.run(300)
        script.recover()
    # A new leader takes a snapshot that ends just before, or at, the first entry of its term, and
    # has one more entry after that snapshot.
    for rounds in (0, 1):
        old_leader = script.leader()
        script.cluster.isolate(old_leader)
        new_leader = script.leader(script.others(old_leader))
        script.commit(rounds, script.others(old_leader))
        script.cluster.partition([old_leader], [new_leader])
        script.submit(1, new_leader)
        script.run(50)
        script.compact(new_leader)
        script.recover()
    script.expect_compacted()


@scenario(SNAPSHOTS, 3, Premise.OLD_SNAPSHOT)
def late_snapshot_replies(script: Script) -> None:
    """Replies to snapshots get lost. An old snapshot and its reply arrive again much later."""
    script.commit(clients=4)
    lagging = script.others(script.leader())[0]

    def is_snapshot_request(sent: MessageSent) -> bool:
        return sent.target == lagging and isinstance(sent.message, InstallSnapshot | Opaque)

    def is_snapshot_reply(sent: MessageSent) -> bool:
        return sent.source == lagging and isinstance(sent.message, InstallSnapshotReply | Opaque)

    _miss_snapshot(script, lagging, 3)
    with script.copying(
        lambda sent: is_snapshot_request(sent) or is_snapshot_reply(sent)
    ) as copies:
        script.cluster.restart(lagging)
        script.expect_applied()
        script.run(50)
    with script.copying(is_snapshot_request) as missed_snapshots:
        _miss_snapshot(script, lagging, 7)
    script.repeat(copies)  # while the follower lacks the newer snapshot
    script.cluster.restart(lagging)
    for server in script.others(lagging):
        script.cluster.set_link(lagging, server, up=False)
    script.run(120)
    script.repeat(missed_snapshots)  # right after the newest snapshot, before any entries
    script.recover()
    script.repeat(copies)
    script.reboot(script.leader())
    script.repeat(copies)  # while their sender does not lead
    script.commit()
    script.repeat(copies)  # in a later term
    script.expect_compacted()
    if script.is_mit:  # an RPC returns only once, so an MIT Raft never saw the repeated replies
        _delay_snapshot_reply(script)


def _delay_snapshot_reply(script: Script) -> None:
    """A call of InstallSnapshot returns when the leader has a later snapshot."""
    leader = script.leader()
    lagging, other = script.others(leader)
    script.cluster.crash(lagging)
    script.commit(2, [leader, other])
    script.compact(leader)
    script.run(50)  # earlier requests are lost, so the first reply is for the snapshot
    with script.holding(lambda sent: sent.source == lagging and is_reply(sent.message)) as replies:
        script.cluster.restart(lagging)
        script.run(500, lambda _: replies)
    script.cluster.crash(lagging)
    script.commit(2, [leader, other])
    script.compact(leader)
    script.release(replies)
    script.recover()


def _miss_snapshot(script: Script, follower: ServerId, rounds: int) -> None:
    """Crash a follower, and let the leader commit and drop entries that it lacks."""
    others = script.others(follower)
    common_index = script.cluster.view.servers[follower].last_applied
    script.cluster.crash(follower)
    script.commit(rounds, others, clients=4)
    script.compact_beyond(common_index, script.leader(others), others)


@scenario(SNAPSHOTS, 3, Premise.APPLIED_SNAPSHOT)
def overtaken_snapshot(script: Script) -> None:
    """A snapshot arrives when the follower has applied more, but has not compacted its log."""
    script.commit()
    leader = script.leader()
    follower = script.others(leader)[0]

    def is_request(sent: MessageSent) -> bool:
        return (sent.source, sent.target) == (leader, follower)

    with script.slowing(follower, rate=SLOWEST_RATE):
        late_requests, snapshots = _compact_without(script, leader, follower)
        # a leader that pipelines sends its snapshot only after a refusal
        script.cluster.set_link(leader, follower, up=True)
        if not snapshots:
            with script.holding(lambda sent: is_snapshot(sent.message)) as snapshots:
                script.run(300, lambda _: snapshots)
        with script.holding(is_request) as heartbeats:
            script.run(100)
    with script.slowing(follower):
        for requests in late_requests:
            script.let_through(requests, leader, follower)
        script.cluster.set_link(leader, follower, up=True)
        script.run(50)
    index = script.cluster.view.servers[leader].last_applied
    script.submit()
    script.run(1_000, lambda view: view.servers[follower].last_applied > index)
    script.repeat(snapshots + heartbeats)
    if snapshots and not script.is_opaque:
        script.expect_timer_is_reset(snapshots + heartbeats)
    script.recover()


def _compact_without(
    script: Script, leader: ServerId, follower: ServerId
) -> tuple[list[list[int]], list[int]]:
    """Cut the link to a follower, and commit commands until the leader drops one from its log.

    Returns the ids of the leader's messages to the follower, all of which are held: first a list
    of requests for each command, and second the snapshots.
    """

    def may_have_entries(sent: MessageSent) -> bool:
        return (sent.source, sent.target) == (leader, follower) and not is_snapshot(sent.message)

    common_index = script.cluster.view.servers[leader].last_applied
    script.cluster.set_link(leader, follower, up=False)
    late_requests = []
    snapshots: list[int] = []
    for _ in range(2 * script.cluster.config.snapshot_every):
        with script.holding(may_have_entries) as requests:
            script.commit(1, script.others(follower))
        late_requests.append(requests)
        with script.holding(lambda sent: is_snapshot(sent.message)) as message_ids:
            script.compact(leader)
            script.run(25)  # so that no entries are in flight
        snapshots += message_ids
        if script.has_compacted_beyond(common_index, leader):
            break
    return late_requests, snapshots


@scenario(SNAPSHOTS, 3, Premise.COMPACTED_REQUEST)
def compacted_requests(script: Script) -> None:
    """The first AppendEntries arrive again when their entries are in a snapshot."""

    def may_have_entries(sent: MessageSent) -> bool:
        if isinstance(sent.message, Opaque):
            return sent.source == script.cluster.leader
        return isinstance(sent.message, AppendEntries) and bool(sent.message.entries)

    with script.copying(may_have_entries) as copies:
        script.commit(4)
    script.commit(3, clients=4)
    script.expect_compacted()
    script.repeat(copies)
    script.compact(*script.servers)
    script.repeat(copies)
    script.commit(2)


@scenario(SNAPSHOTS, 3, Premise.SNAPSHOT)
def snapshot_for_crashed(script: Script) -> None:
    """A crashed follower needs a snapshot, and the other one still gets its heartbeats."""
    script.commit(clients=4)
    for position in range(2):
        follower = script.others(script.leader())[position]
        script.cluster.crash(follower)
        for _ in range(4):
            script.submit(4)
        script.expect_leader_stays(1_200, script.others(follower))
        script.recover()
    script.expect_compacted()


@scenario(SNAPSHOTS, 3, Premise.SNAPSHOT)
def unreliable_install(script: Script) -> None:
    """Snapshots arrive late and twice, and their receiver crashes."""
    script.commit(clients=4)
    for _ in range(3):
        lagging = script.random.choice(script.servers)
        _miss_snapshot(script, lagging, 4)
        script.make_unreliable(150)
        script.cluster.restart(lagging)
        for _ in range(2):
            for _ in range(3):
                script.submit(4)
                script.run(script.random.choice([50, 200, 400]))
            script.reboot(lagging)
        script.recover()
    script.expect_compacted()


@scenario(SNAPSHOTS, 5, Premise.RESTARTED_COMPACTED)
def snapshot_churn(script: Script) -> None:
    """Servers compact their logs while they crash and are cut off, on an unreliable network."""
    script.commit(clients=3)
    script.make_unreliable()
    _churn(script)
    script.expect_compacted()
