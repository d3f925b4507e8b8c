"""The stories of the site, to show in a notebook or to copy as the start of your own.

    from widgets.stories import raft_in_five_minutes
    raft_in_five_minutes()

Each function first stages a run, and then says what to see at which moment of it.
"""

from collections.abc import Collection

from msgspec.structs import replace

from raftcore import FIGURE_2, Cluster
from raftcore.staging import MANUAL_ELECTIONS, elect
from raftcore.vocabulary.messages import AppendEntries
from widgets import Step, Story

RING = ["ring"]
LOGS = ["ring", "logs"]
STORES = ["ring", "logs", "stores"]
PLOT = ["ring", "logs", "plot"]


def raft_in_five_minutes() -> Story:
    """For a reader who knows no Raft: an election, a write, a crashed leader and a partition."""
    # With this seed, the timers that run out are those of S1, S4, S2 and S3, in that order.
    cluster = Cluster(5, seed=38, config=replace(FIGURE_2, delay_ms=(10, 14), client_retry_ms=9000))
    cluster.run_to(400)
    cluster.cut("S1", "S4")
    cluster.cut("S1", "S5")
    cluster.run_to(405)
    cluster.submit("C1", "SET x 1", through="S1")
    cluster.run_to(470)
    cluster.crash("S1")
    cluster.heal()
    cluster.run_to(900)
    cluster.restart("S1")
    cluster.run_to(1100)
    cluster.partition({"S1", "S2"})
    cluster.run_to(1110)
    cluster.submit("C1", "SET x 2", through="S2")
    cluster.run_to(1400)
    cluster.submit("C2", "SET x 3", through="S3")
    cluster.run_to(1550)
    cluster.heal()
    cluster.run_to(1700)

    steps = [
        Step(
            40,
            "Data that lives on one server is gone when that server fails. So these five servers "
            "will each keep a copy, and the hard part is to keep the copies the same.",
            show=RING,
        ),
        Step(
            150,
            "They need one server to be in charge: a leader. There is none yet, so each server "
            "waits for a random time, shown by the shrinking arc around it.",
            show=RING,
        ),
        Step(
            177,
            "S1's time runs out first, so it starts an election and asks the others for their "
            "votes. Each election begins a new numbered period, called a term.",
            show=RING,
            servers=["S1"],
        ),
        Step(
            195,
            "Each server has one vote per term, so only one can get a majority: three of the "
            "five. S1 has three votes, counting its own, and is now the leader (L).",
            show=RING,
            servers=["S1"],
        ),
        Step(
            352,
            "The leader keeps sending small messages, called heartbeats. Each one restarts a "
            "server's timer, so nobody starts another election.",
            show=RING,
            task="Click S1, crash it, and press Play. Who takes over?",
        ),
        Step(
            390,
            "Each server keeps a log: a numbered list of changes to the data. Every new leader "
            "adds an entry that changes nothing, a “no-op”; t1 means that this one is from term 1.",
            show=LOGS,
            entry=1,
        ),
        Step(
            424,
            "A user's program, C1, asks the leader to write x=1. S1 adds that to its log and sends "
            "it to the others, but its connections to S4 and S5 have just failed.",
            show=LOGS,
            servers=["S1"],
            entry=2,
        ),
        Step(
            448,
            "S2 and S3 confirm that they have the entry, so a majority has it. Only now does S1 "
            "call it committed (a solid box), and promise C1 that the write will never be lost.",
            show=LOGS,
            servers=["S1", "S2", "S3"],
            entry=2,
        ),
        Step(
            465,
            "When a server learns that an entry is committed, it makes the change in its store, "
            "which is its copy of the data. Three stores now say that x is 1.",
            show=STORES,
            servers=["S1", "S2", "S3"],
        ),
        Step(
            560,
            "Now S1 crashes, and the heartbeats stop. S4 and S5 have never heard of x=1: if one of "
            "them became the leader, the write would be lost.",
            show=STORES,
            servers=["S4", "S5"],
            task="Try to make S4 the leader: click it, let it time out, and press Play.",
        ),
        Step(
            640,
            "S4 tries, but no server votes for one whose log is behind its own. S2 and S3 refuse, "
            "which leaves S4 with only two votes.",
            show=STORES,
            servers=["S4"],
        ),
        Step(
            700,
            "This is why a write needs a majority. Three servers have x=1 and a winner needs three "
            "votes, so with only five servers, it always needs a vote from one that has the write.",
            show=STORES,
            servers=["S1", "S2", "S3"],
            entry=2,
        ),
        Step(
            880,
            "S2 has the write, and wins the next election. It adds its no-op and sends S4 and S5 "
            "what they missed, so x=1 has survived the crash.",
            show=STORES,
            servers=["S2"],
            entry=2,
        ),
        Step(
            1000,
            "S1 restarts with the log that it had saved on its disk. It hears from the new leader, "
            "and catches up.",
            show=STORES,
            servers=["S1"],
            task="Crash two servers, submit a write, and press Play. Does it work with three down?",
        ),
        Step(
            1200,
            "Next the network splits, and S1 and S2 can't reach the others. S2 accepts the write "
            "x=2 but can't commit it, because two servers are not a majority.",
            show=STORES,
            servers=["S1", "S2"],
            entry=4,
        ),
        Step(
            1360,
            "The other three hear no heartbeats, so they elect S3. Now there are two leaders: S2 "
            "of term 3, which doesn't know that it has been replaced, and S3 of term 4.",
            show=STORES,
            servers=["S2", "S3"],
            task="Submit a write to S2 and another to S3, and press Play. Which one is committed?",
        ),
        Step(
            1540,
            "Only the side with a majority can commit: S3 commits x=3 for another program, C2. The "
            "plot counts each server's committed entries, and S1 and S2 are stuck at three.",
            show=PLOT,
            servers=["S3", "S4", "S5"],
            entry=5,
        ),
        Step(
            1600,
            "The network is repaired. S2 hears of term 4, which is later than its own, and stops "
            "being a leader.",
            show=STORES,
            servers=["S2"],
            entry=4,
        ),
        Step(
            1680,
            "S1 and S2 replace x=2 with the leader's entries. That breaks no promise, because x=2 "
            "was never committed, and C1 was never told that it was.",
            show=STORES,
            servers=["S1", "S2"],
            entry=4,
        ),
        Step(
            1700,
            "All five copies agree again. That is Raft: it takes a majority to elect a leader and "
            "a majority to commit a write, and any two majorities have a server in common.",
            show=STORES,
        ),
    ]
    return Story("Raft in five minutes", cluster, steps)


def figure_8() -> Story:
    """Figure 8 of the Raft paper: why a leader commits only entries of its own term by counting."""
    config = replace(
        MANUAL_ELECTIONS,
        election_timeout_ms=(2000, 3000),
        heartbeat_ms=50,
        max_entries_per_message=1,
    )
    cluster = Cluster(5, seed=1, config=config)
    elect(cluster, "S2")
    cluster.run_to(120)
    cluster.time_out("S1")  # (a)
    _run_losing_entries(cluster, 180, S3=[2], S4=[2], S5=[2])
    cluster.crash("S1")  # (b)
    cluster.run_to(200)
    cluster.time_out("S5")
    _run_losing_entries(cluster, 260, S2=[3], S3=[3], S4=[3])
    cluster.crash("S5")  # (c)
    cluster.restart("S1")
    cluster.time_out("S1")  # in vain: S3 and S4 have voted in term 3
    cluster.run_to(290)
    cluster.time_out("S1")
    _run_losing_entries(cluster, 450, S2=[4], S3=[4], S4=[2, 4])
    cluster.crash("S1")  # (d)
    cluster.restart("S5")
    cluster.run_to(470)
    cluster.time_out("S5")  # in vain: the others have voted in term 4
    cluster.run_to(500)
    cluster.time_out("S5")
    _run_losing_entries(cluster, 660, S2=[5], S3=[5], S4=[5])
    cluster.run_to(800)
    cluster.crash("S5")
    cluster.restart("S1")
    cluster.run_to(820)
    cluster.time_out("S1")  # in vain: the others have voted in term 5
    cluster.run_to(850)
    cluster.time_out("S1")
    cluster.run_to(900)

    steps = [
        Step(
            110,
            "Is an entry safe as soon as a majority has it? Not always, as Figure 8 of the Raft "
            "paper shows. We begin with five servers that agree on entry 1.",
            show=LOGS,
            entry=1,
        ),
        Step(
            175,
            "(a) S1 is elected in term 2, and adds entry 2: a no-op, as every new leader does. "
            "Messages get lost, and the entry reaches only S2.",
            show=LOGS,
            servers=["S1", "S2"],
            entry=2,
        ),
        Step(
            255,
            "(b) S1 crashes, and S5 wins term 3 with the votes of S3 and S4. It adds a different "
            "entry 2, which reaches nobody else.",
            show=LOGS,
            servers=["S5"],
            entry=2,
        ),
        Step(
            315,
            "S5 crashes too. S1 restarts, wins term 4 on its second try, and adds entry 3.",
            show=LOGS,
            servers=["S1"],
            entry=3,
        ),
        Step(
            445,
            "(c) S1 copies its old entry 2 to S3, and knows that three of the five servers have "
            "it. Yet S1 does not commit it, and the next steps show why.",
            show=LOGS,
            servers=["S1", "S2", "S3"],
            entry=2,
            task="The paper's (e): play until entry 3 is committed. Then crash S1, restart S5, and "
            "let S5 time out. Can it still win?",
        ),
        Step(
            525,
            "S1 crashes, and S5 restarts and wins term 5. Voters compare the terms of the last "
            "entries first, and S5's term 3 beats the term 2 of S2 and S3.",
            show=LOGS,
            servers=["S5"],
            entry=2,
        ),
        Step(
            655,
            "(d) S5 copies its own entry 2 to the others, and overwrites the one that a majority "
            "had. If S1 had committed that one, a committed entry would now be lost.",
            show=LOGS,
            servers=["S2", "S3"],
            entry=2,
        ),
        Step(
            795,
            "So a leader counts copies only of entries from its own term. Once S5's entry 3, of "
            "term 5, is on a majority, it is committed, and with it every entry before it.",
            show=LOGS,
            servers=["S5"],
            entry=3,
        ),
        Step(
            900,
            "Now those entries are safe, as in the paper's (e). S5 crashes and S1 tries again, but "
            "its log ends in term 4 and the voters' logs end in term 5, so they all refuse.",
            show=LOGS,
            servers=["S1"],
            entry=3,
        ),
    ]
    return Story("Figure 8: when a majority is not enough", cluster, steps)


def _run_losing_entries(cluster: Cluster, until_ms: float, **lost: Collection[int]) -> None:
    """Run, and drop the messages that carry entries of these terms: S3=[2] loses term 2 for S3."""
    while cluster.now_ms < until_ms:
        for number, sent in cluster.view.messages.items():
            entries = sent.message.entries if isinstance(sent.message, AppendEntries) else ()
            if any(entry.term in lost.get(sent.target, ()) for entry in entries):
                cluster.drop_message(number)
        cluster.run_for(5)
