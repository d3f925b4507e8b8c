"""Keeps a workload's writes away from the keys that the user writes.

A workload's keys are named order:1, order:2 and so on. Once the user has written one of them, the
workload uses another name for that number, also for its writes that are still queued at a client.
One that is already on its way can't be taken back, so the user's write waits for it, which takes at
most `client_limit_ms`. All of this follows from the scenario.
"""

from collections.abc import Callable
from functools import partial
from itertools import count

from raftcore.cluster.clients.sim_client import SimClient, SubmittedCommand
from raftcore.vocabulary.commands import Set, written_key
from raftcore.vocabulary.events import Completed

FIRST_PREFIX = "order"
SPARE_PREFIX = "workload"


def key_name(number: int) -> str:
    """The usual name of a workload's key."""
    return f"{FIRST_PREFIX}:{number}"


class WorkloadKeys:
    """The names that workloads must avoid in one run, and their writes that have not ended.

    Args:
        has_commands: Whether the run has custom commands. Their keys are known only once they are
            applied, which is too late, so its workloads never use the usual names.
    """

    __slots__ = ("_has_commands", "_releases", "_spare_names", "_user_keys", "_write_counts")

    def __init__(self, has_commands: bool) -> None:
        self._has_commands = has_commands
        self._user_keys: set[str] = set()
        """The keys that the user has written, among those that a workload might choose."""
        self._spare_names: dict[int, str] = {}
        """The name that workloads have last used for each number whose usual name is not free."""
        self._write_counts: dict[str, int] = {}
        """How many of the workloads' writes to each key are on their way. It holds no zeros."""
        self._releases: dict[str, list[Callable[[], None]]] = {}
        """For each key, the calls that let the user's waiting writes begin."""

    def free_name(self, number: int) -> str:
        """The first of order:7, workload:7, workload2:7 … that is not the user's."""
        name = key_name(number)
        if not self._has_commands and name not in self._user_keys:
            return name
        spare_names = (f"{SPARE_PREFIX}{turn if turn > 1 else ''}:{number}" for turn in count(1))
        name = next(name for name in spare_names if name not in self._user_keys)
        self._spare_names[number] = name
        return name

    def name_for_reads(self, number: int) -> str:
        """The key for a workload that only reads: that of earlier ones, or else the usual key."""
        return self._spare_names.get(number) or key_name(number)

    def begin_workload_command(self, operation: SubmittedCommand) -> None:
        """Give a workload's write a key that is still free, and count it until it has ended."""
        command = operation.command
        if not isinstance(command, Set):
            return
        if command.key in self._user_keys:
            _, number = command.key.split(":")
            command = operation.command = Set(self.free_name(int(number)), command.value)
        self._write_counts[command.key] = self._write_counts.get(command.key, 0) + 1
        operation.on_answer = partial(self._end_write, command.key)

    def _end_write(self, key: str, _answer: Completed) -> None:
        self._write_counts[key] -= 1
        if self._write_counts[key] == 0:
            del self._write_counts[key]
            for release in self._releases.pop(key, ()):
                release()

    def reserve(self, client: SimClient, operation: SubmittedCommand) -> None:
        """Make a write's key the user's, and hold the write until the workloads' have ended."""
        key = written_key(operation.command)
        if key is None or not key.startswith((FIRST_PREFIX, SPARE_PREFIX)):
            return
        self._user_keys.add(key)
        if key in self._write_counts:
            operation.is_held = True
            self._releases.setdefault(key, []).append(partial(client.release, operation))
