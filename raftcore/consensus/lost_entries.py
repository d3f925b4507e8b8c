"""A log that ends before an index that its server relies on.

Raft rules this out (§5.4.3), but a wipe, a disk that lied or a wrong rule can cause it. The server
runs on, so that the damage can be watched, and halts when it needs an entry that is gone. It halts
at once if its log ends inside its snapshot, since that state can't be saved.
"""

from raftcore.consensus.state import NodeState
from raftcore.vocabulary.events import LOG_TOO_SHORT

ADVICE = "Its store may differ from the others, so remove this server and add a new one"


def describe_loss(me: NodeState) -> str:
    """What the log should reach and does not, as a reason to halt; "" if nothing is missing."""
    last_index = me.log.last_index
    if last_index < me.snapshot_index:
        return (
            f"{LOG_TOO_SHORT}: it was cut back to index {last_index}, but its snapshot has "
            f"committed entries up to {me.snapshot_index}. {ADVICE}"
        )
    commit_index = max(me.commit_index, me.last_applied)  # a wrong rule may lower the first
    if last_index < commit_index:
        return (
            f"{LOG_TOO_SHORT}: it ends at index {last_index}, but its commit index has reached "
            f"{commit_index}. {ADVICE}"
        )
    for follower, progress in me.progress.items():
        # An acknowledgement raises both indexes. If only matchIndex is too high, a rule is wrong.
        if last_index < progress.match_index < progress.next_index:
            return (
                f"{LOG_TOO_SHORT}: it ends at index {last_index}, but its matchIndex for "
                f"{follower} is {progress.match_index}"
            )
    return ""
