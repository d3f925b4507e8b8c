"""Judges that several challenges share."""

from raftcore.course.challenges.challenge import Judge
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import LEADER, Index
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.events import Completed, LogTruncated, RoleChanged
from raftcore.vocabulary.messages import Entry


def judge_lost_write(start: ClusterView) -> Judge:
    """Solved when a leader lacks an acknowledged write from an earlier term."""
    acknowledged: dict[Index, Entry] = {}
    while True:
        (
            event,
            view,
        ) = yield (
            f"{len(acknowledged) or 'No'} write{'s' * (len(acknowledged) != 1)} acknowledged, "
            "none lost"
        )
        if isinstance(event, Completed) and event.ok and not isinstance(event.command, Get):
            logs = [server.log for server in view.servers.values()]
            same = (
                log[event.index] for log in logs if log.base_index < event.index <= log.last_index
            )
            entry = next(
                (
                    entry
                    for entry in same
                    if (entry.client_id, entry.command) == (event.client, event.command)
                ),
                None,
            )
            if entry:
                acknowledged[event.index] = entry
        if isinstance(event, RoleChanged) and event.role is LEADER:
            log = view.servers[event.server].log
            for index, entry in acknowledged.items():
                if (
                    entry.term < event.term
                    and log.base_index < index
                    and entry not in log.window(index, index)
                ):
                    return (
                        f"{event.server} leads term {event.term} without a write that "
                        f"{entry.client_id} was told had succeeded"
                    )


def removed_entries(before: ClusterView, event: LogTruncated) -> tuple[tuple[Index, Entry], ...]:
    """What the server removed from its log, with the indexes."""
    log = before.servers[event.server].log
    return tuple(enumerate(log.window(event.last_index + 1, log.last_index), event.last_index + 1))
