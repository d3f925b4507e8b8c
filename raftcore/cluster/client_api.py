"""The public class `Client`: each method submits a command and runs the cluster until the answer
arrives.
"""

from collections.abc import Callable

from raftcore.cluster.sim_client import SubmittedCommand
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.commands import Append, Cas, Command, Delete, Get, ReadMode, Set
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.reprs import summary


class Client:
    """One client of a cluster. Every method returns a Completed.

    Its `ok` is False if the command failed, such as a compare-and-set that found a different value.
    It is None if the outcome is unknown: no server answered in time, or the client's session had
    expired. As a condition, an answer is its `ok`, and raises UnknownOutcomeError if that is None.
    """

    def __init__(
        self,
        client_id: ClientId,
        submit: Callable[[ClientId, Command | str], SubmittedCommand],
        finish: Callable[[SubmittedCommand], Completed],
    ) -> None:
        self.id = client_id
        self._submit = submit
        self._finish = finish

    def __repr__(self) -> str:
        return summary(self, "id")

    def run(self, command: Command | str) -> Completed:
        """Execute a command, given as a value or as text such as "SET x 1".

        Raises CommandError if the text is not a command.
        """
        return self._finish(self._submit(self.id, command))

    def set(self, key: str, value: str) -> Completed:
        """Set the key to this value."""
        return self.run(Set(key, value))

    def get(self, key: str, mode: ReadMode | None = None) -> Completed:
        """Read the key, by default in the mode that `Config.reads` sets. `value` is None if the key
        is absent.
        """
        return self.run(Get(key, mode))

    def delete(self, key: str) -> Completed:
        """Remove the key."""
        return self.run(Delete(key))

    def append(self, key: str, value: str) -> Completed:
        """Append text to the key's value."""
        return self.run(Append(key, value))

    def cas(self, key: str, expected: str | None, value: str) -> Completed:
        """Set the key to a new value if it has the expected one (compare-and-set).

        With `expected=None`, the key must be absent. The answer is true if the key was set.
        """
        return self.run(Cas(key, expected, value))
