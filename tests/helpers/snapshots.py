"""A follower that needs a snapshot, and the chunks that it receives."""

from helpers.raft_network import RaftNetwork, network_led_by_s1
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.persistent_state import Snapshot

DATA = b"0123456789"
IN_CHUNKS = Config(snapshot_every=0, snapshot_chunk_bytes=4)
REPEATED_CHUNKS = IN_CHUNKS.replace(overload_protection=False)
"""Every heartbeat repeats the current chunk."""
VOTERS = Configuration(("S1", "S2", "S3"))


def s3_lags(config: Config = IN_CHUNKS, compacted: int = 5) -> RaftNetwork:
    """S1 has compacted its log, by default up to index 5, into a snapshot that ends at 10; S3's log
    ends at 1.
    """
    play = network_led_by_s1(config=config)
    for number in range(9):
        play.propose("S1", str(number), heard_by="S2")
    play.heartbeat("S1", heard_by="S2")
    play.compact("S1", DATA)
    assert (play.state("S1").log.base_index, play.snapshots["S1"]) == (
        compacted,
        Snapshot(10, 1, VOTERS, DATA),
    )
    return play


def chunks(play: RaftNetwork) -> list[tuple[int, bytes, bool]]:
    """Removes and returns the chunks that are queued for S3."""
    return [
        (message.offset, message.data, message.done)
        for message in play.take_messages("S3")
        if isinstance(message, InstallSnapshot)
    ]
