"""Bugs in durability (Figure 2: "updated on stable storage before responding to RPCs").

Each bug has a wrong server or write-ahead log, in which a comment "wrong:" marks the mistake, and a
trigger: a function that drives a new cluster until the mistake shows.

A correct server passes the outputs of a step (a `Ready`) to `hold`, where they wait for the sync.
"""

from collections.abc import Callable
from typing import ClassVar

from raftcore.bugs.planted_bug import PlantedBug
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.node_io import Ready
from raftcore.errors import CorruptLogError
from raftcore.server import Server
from raftcore.staging import ROUND_TRIP_MS, elect, settle
from raftcore.storage.disk import Disk
from raftcore.storage.wal import WriteAheadLog, describe_damage
from raftcore.storage.wal_format import Recovered, read_records
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.messages import AppendEntriesReply, Message, RequestVoteReply
from raftcore.vocabulary.persistent_state import HardState, LogSuffix

# ---- wrong servers and logs


class RepliesBeforeSync(Server):
    """A server that sends one kind of reply before its disk has synced what the reply promises."""

    early_reply: ClassVar[type[Message]]

    def hold(self, ready: Ready) -> None:
        """Send replies of the type `early_reply` at once, and hold back all other messages."""
        early_replies = [
            (target, message)
            for target, message in ready.send
            if isinstance(message, self.early_reply)
        ]
        self._send(self.id, early_replies)  # wrong: a crash may still undo what the reply promises
        ready.send = [envelope for envelope in ready.send if envelope not in early_replies]
        super().hold(ready)


class VotesBeforeSync(RepliesBeforeSync):
    """Sends its vote before the vote is durable."""

    early_reply = RequestVoteReply


class AcknowledgesBeforeSync(RepliesBeforeSync):
    """Acknowledges entries before they are durable."""

    early_reply = AppendEntriesReply


class WritesTermThenVote(WriteAheadLog):
    """Writes the term first, and the vote after the sync has started."""

    def __init__(self, disk: Disk) -> None:
        super().__init__(disk)
        self._vote: HardState | None = None

    def append(self, record: HardState | LogSuffix) -> None:
        """Write the record, but keep a vote for later."""
        if isinstance(record, HardState) and record.voted_for:
            self._vote = record
            record = HardState(record.current_term)
        super().append(record)

    def sync(self, done: Callable[[bool], None]) -> None:
        """Sync what was written, and then write the vote."""
        super().sync(done)
        vote = self._vote
        self._vote = None
        if vote:
            super().append(vote)  # wrong: the sync that the server waits for does not cover it


class WritesTermThenVoteServer(Server):
    """A server that writes term and vote one after the other."""

    wal_type = WritesTermThenVote


def _generation(file_name: str) -> int:
    """The generation of a log file, which is the number after the last dot in its name."""
    return int(file_name.rpartition(".")[2])


class RefusesTornTail(WriteAheadLog):
    """Refuses every file whose last record is incomplete."""

    def recover(self) -> Recovered:
        """Recover the newest file. Raises CorruptLogError if any file is damaged."""
        for name in self.disk.names():
            damage = read_records(self.disk.read(name), _generation(name)).damage
            if damage:
                # wrong: an incomplete last record was never acknowledged
                raise CorruptLogError(describe_damage(name, damage))
        return super().recover()


class RefusesTornTailServer(Server):
    """A server that does not start after a torn write."""

    wal_type = RefusesTornTail


class SkipsDamage(WriteAheadLog):
    """Uses what can be read before the damage."""

    def recover(self) -> Recovered:
        """Recover the newest file up to the first damage."""
        for name in self.disk.names():
            data = self.disk.read(name)
            damage = read_records(data, _generation(name)).damage
            if damage:
                self.disk.remove(name)
                # wrong: the rest may contain acknowledged entries
                self.disk.append(name, data[: damage.offset])
        return super().recover()


class SkipsDamageServer(Server):
    """A server that starts from a damaged log."""

    wal_type = SkipsDamage


COMMIT = "commit"
"""The commit index is stored in the name of a file, such as "commit.7"."""


class WritesCommitIndexEarly(Server):
    """Stores the commit index as a file name, which may be durable sooner than the log."""

    def hold(self, ready: Ready) -> None:
        """Store the commit index, and hold back what must wait for the sync."""
        if ready.apply:
            commit_index = ready.apply_from + len(ready.apply) - 1
            # wrong: the entries are not on disk yet
            self._wal.disk.append(f"{COMMIT}.{commit_index}", b"\0")
        super().hold(ready)


class ExpectsCommittedEntries(WriteAheadLog):
    """Expects the log to contain every committed entry."""

    def recover(self) -> Recovered:
        """Recover the newest file. Raises CorruptLogError if it ends before the commit index."""
        recovered = super().recover()
        snapshot_index = recovered.snapshot.last_included_index if recovered.snapshot else 0
        last_index = snapshot_index + len(recovered.entries)
        name_parts = (name.split(".") for name in self.disk.names())
        commit_index = max(
            (int(number) for kind, number in name_parts if kind == COMMIT), default=0
        )
        if commit_index > last_index:
            raise CorruptLogError(
                f"{commit_index} entries are committed, but the log ends at {last_index}"
            )
        for name in self.disk.names():
            # Like the log, a commit file is written again, since a failed sync may have lost it.
            if name.startswith(COMMIT):
                self.disk.rewrite(name, 0, self.disk.read(name))
        return recovered


class CommitAheadServer(WritesCommitIndexEarly):
    """A server whose disk may have a commit index beyond the end of its log."""

    wal_type = ExpectsCommittedEntries


class TrustsUnsyncedFiles(Server):
    """A server that treats everything it reads at its start as durable."""

    def start(self) -> None:
        """Start without waiting for a sync."""
        self._unsaved = False  # wrong: what it has read may only be in the page cache
        super().start()


class RetriesFailedSync(WriteAheadLog):
    """Repeats a failed sync until one succeeds."""

    def sync(self, done: Callable[[bool], None]) -> None:
        """Call `done(True)` when a sync succeeds."""

        def finish(succeeded: bool) -> None:
            if succeeded:
                # wrong: the failed sync marked its pages as clean, so this one did not write them
                done(True)
            else:
                self.sync(done)

        super().sync(finish)


class RetriesFailedSyncServer(Server):
    """A server that relies on a repeated sync."""

    wal_type = RetriesFailedSync


# ---- triggers


def crash_before_vote_is_synced(cluster: Cluster) -> None:
    """S3 votes for S1, and crashes before the vote is durable. Then S2 asks in the same term."""
    cluster.set_disk("S3", sync_ms=200)
    cluster.cut("S1", "S2")
    cluster.set_link("S2", "S3", delay_ms=(500, 500))
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(15)
    cluster.crash("S3")
    cluster.run_for(10)
    cluster.cut("S1", "S3")
    cluster.restart("S3")
    cluster.run_for(800)


def crash_before_entry_is_synced(cluster: Cluster) -> None:
    """S2 and S3 acknowledge an entry, and crash before it is durable."""
    elect(cluster, "S1")
    settle(cluster)
    for name in ("S2", "S3"):
        cluster.set_disk(name, sync_ms=500)
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(60)
    for name in cluster.server_ids:
        cluster.crash(name)
    for name in ("S2", "S3"):
        cluster.restart(name)
    cluster.time_out("S2")
    cluster.run_for(2_000)


def crash_between_term_and_vote(cluster: Cluster) -> None:
    """S3 votes for S1, and crashes when only its term is durable. Then S2 asks in that term."""
    cluster.set_disk("S3", sync_ms=50)
    cluster.cut("S1", "S2")
    cluster.set_link("S2", "S3", delay_ms=(500, 500))
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(75)
    cluster.cut("S1", "S3")
    cluster.crash("S3")
    cluster.restart("S3")
    cluster.run_for(800)


def tear_two_logs(cluster: Cluster) -> None:
    """S2 and S3 crash while they write the same entry."""
    elect(cluster, "S1")
    settle(cluster)
    for name in ("S2", "S3"):
        cluster.set_disk(name, sync_ms=50)
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(ROUND_TRIP_MS)
    for name in ("S2", "S3"):
        cluster.crash(name)
        cluster.restart(name)
    cluster.run_for(30_000)


def flip_bit_of_acknowledged_entry(cluster: Cluster) -> None:
    """S2 has acknowledged three entries. It crashes, a bit of its log flips, and S1 crashes too."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.isolate("S3")
    for client in ("C1", "C2", "C3"):
        cluster.submit("SET x 1", client=client, through="S1")
        settle(cluster)
    cluster.crash("S2")
    cluster.flip_bit("S2")
    cluster.restart("S2")
    cluster.crash("S1")
    cluster.heal()
    elect(cluster, "S2")
    settle(cluster)


def crash_while_catching_up(cluster: Cluster) -> None:
    """S4 and S5 receive entries that are already committed, and crash before they are durable."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.partition({"S4", "S5"})
    for client in ("C1", "C2"):
        cluster.submit("SET x 1", client=client, through="S1")
    settle(cluster)
    for name in ("S4", "S5"):
        cluster.set_disk(name, sync_ms=50)
    cluster.heal()
    run_until_view(
        cluster, lambda view: all(view.servers[name].log.last_index > 1 for name in ("S4", "S5"))
    )
    for name in ("S4", "S5"):
        cluster.crash(name)
        cluster.restart(name)
    cluster.crash("S3")
    cluster.submit("SET x 2", client="C3", through="S1")
    cluster.run_for(30_000)


def kill_process_then_lose_power(cluster: Cluster) -> None:
    """S2's process is killed while its disk syncs an entry.

    S2 restarts and acknowledges what it reads; then the power fails.
    """
    elect(cluster, "S1")
    settle(cluster)
    cluster.isolate("S3")
    cluster.set_disk("S2", sync_ms=5_000)
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(ROUND_TRIP_MS)
    cluster.crash("S2", power_loss=False)
    cluster.restart("S2")
    settle(cluster)
    _lose_power_and_continue(cluster)


def fail_one_sync(cluster: Cluster) -> None:
    """S2 fails to sync an entry, syncs again, and acknowledges the entry. Then the power fails."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.isolate("S3")
    cluster.set_disk("S2", sync_fails=True)
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(ROUND_TRIP_MS)
    cluster.set_disk("S2", sync_fails=False)
    settle(cluster)
    _lose_power_and_continue(cluster)


def _lose_power_and_continue(cluster: Cluster) -> None:
    """S1 and S2 lose power. S2 restarts and continues with S3."""
    for name in ("S1", "S2"):
        if cluster.view.servers[name].alive:
            cluster.crash(name)
    cluster.set_disk("S2", sync_ms=cluster.config.sync_ms)
    cluster.heal()
    cluster.restart("S2")
    settle(cluster)
    elect(cluster, "S2")
    settle(cluster)


STORAGE = (
    PlantedBug(
        number="2",
        name="Vote sent before it is durable",
        description="A server grants its vote before its term and vote are on disk.",
        property="Vote Once",
        seen_in="PySyncObj#84",
        rules=Rulebook(server=VotesBeforeSync),
        trigger=crash_before_vote_is_synced,
    ),
    PlantedBug(
        number="13",
        name="Entries acknowledged before they are durable",
        description="A follower acknowledges entries before they are on disk.",
        property="Committed Is Durable",
        seen_in="etcd#8144",
        rules=Rulebook(server=AcknowledgesBeforeSync),
        trigger=crash_before_entry_is_synced,
    ),
    PlantedBug(
        number="4",
        name="Term and vote in two writes",
        description=(
            "A server writes its term and then its vote, and replies when the first "
            "write is durable."
        ),
        property="Vote Once",
        violates_first=("Term And Vote Are Durable", "Saved Index Is Durable"),
        seen_in="hashicorp/raft#661",
        rules=Rulebook(server=WritesTermThenVoteServer),
        trigger=crash_between_term_and_vote,
    ),
    PlantedBug(
        number="14a",
        name="Torn log refused",
        description=(
            "A server does not start if a crash has left the last record of its log incomplete."
        ),
        property="Convergence",
        seen_in="etcd#5230",
        rules=Rulebook(server=RefusesTornTailServer),
        trigger=tear_two_logs,
        seed=13,
    ),
    PlantedBug(
        number="14b",
        name="Damaged log accepted",
        description=(
            "A server starts from a log that is damaged in the middle, "
            "and drops everything after the damage."
        ),
        property="Leader Completeness",
        violates_first=("Committed Is Durable",),
        seen_in="etcd#14093",
        rules=Rulebook(server=SkipsDamageServer),
        trigger=flip_bit_of_acknowledged_entry,
        seed=3,
    ),
    PlantedBug(
        number="15",
        name="Commit index durable before the log",
        description=(
            "A server stores its commit index before the entries, "
            "and does not start if the log is shorter."
        ),
        property="Convergence",
        seen_in="PySyncObj PR#197",
        rules=Rulebook(server=CommitAheadServer),
        trigger=crash_while_catching_up,
        size=5,
        seed=8,
    ),
    PlantedBug(
        number="40",
        name="Recovered log not synced",
        description=(
            "A restarted server acknowledges the entries it has read without syncing them first."
        ),
        property="Committed Is Durable",
        violates_first=("Saved Index Is Durable",),
        seen_in="PostgreSQL's start-up",
        rules=Rulebook(server=TrustsUnsyncedFiles),
        trigger=kill_process_then_lose_power,
    ),
    PlantedBug(
        number="41",
        name="Failed fsync retried",
        description="A server retries a failed fsync, and relies on the second one.",
        property="Committed Is Durable",
        violates_first=("Saved Index Is Durable",),
        seen_in="fsyncgate 2018",
        rules=Rulebook(server=RetriesFailedSyncServer),
        trigger=fail_one_sync,
    ),
)
