"""The public class `Client`, whose methods run the cluster until the answer arrives."""

from collections.abc import Callable

from raftcore._support.reprs import summary
from raftcore.cluster.sim_client import SubmittedCommand
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.commands import Append, Call, Cas, Command, Delete, Get, ReadMode, Set
from raftcore.vocabulary.errors import CommandError
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.keywords import checks_keywords
from raftcore.vocabulary.values import encode_value


class Client:
    """A client of the key-value store. Get one from `cluster.client()`.

    Keys and values are strings. Each method runs the cluster until the command ends, and returns an
    answer (`Completed`) with `ok`, `value` and `latency_ms`.

    `ok` is False if the command failed, such as a compare-and-set that found a different value. It
    is None if the outcome is unknown: no server answered in time, or the session had expired.
    `if answer:` tests `ok`, and raises `UnknownOutcomeError` if the outcome is unknown.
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
        """Execute a command, and wait for the answer.

        Args:
            command: A command such as `Set("city", "Oslo")`, or text such as "SET city Oslo".

        Returns:
            The answer. Its `ok` is True, False, or None if the outcome is unknown.

        Raises:
            CommandError: The command is invalid or too large.
        """
        return self._finish(self._submit(self.id, command))

    def call(self, name: str, *arguments: object) -> Completed:
        """Execute one of your own commands, and wait for the answer.

        Args:
            name: The name of a function in `Cluster(commands=[…])`, such as "transfer".
            *arguments: Its arguments after the store. Those that are not text are sent as JSON,
                and the function's annotations convert them back.

        Returns:
            The answer. Its `value` is what the function returned, as text or JSON. If the function
            refused or raised an exception, `ok` is False and `value` says why.

        Raises:
            CommandError: There is no such command, or the arguments do not fit it.
        """
        if function_name := getattr(name, "__name__", None):
            raise CommandError(f"call needs the function's name; write call({function_name!r}, …)")
        return self.run(Call(name, tuple(map(encode_value, arguments))))

    @checks_keywords
    def set(self, key: str, value: str) -> Completed:
        """Set a key to a value, and wait for the answer.

        Returns:
            The answer. Its `ok` is True, or None if the outcome is unknown.

        Raises:
            CommandError: The key or the value is not a string, or is too large.

        Examples:
            >>> from raftcore import Cluster
            >>> Cluster(size=3).client().set("city", "Oslo").ok
            True
        """
        return self.run(Set(key, value))

    @checks_keywords
    def get(self, key: str, mode: ReadMode | None = None) -> Completed:
        """Read a key, and wait for the answer.

        Args:
            key: The key to read.
            mode: How the read is answered. The default is `Config.reads`.

        Returns:
            The answer. Its `value` is None if the key is absent. If the client gave up, both `ok`
            and `value` are None.
        """
        return self.run(Get(key, mode))

    def delete(self, key: str) -> Completed:
        """Remove a key, and wait for the answer. This succeeds even if the key is absent."""
        return self.run(Delete(key))

    def append(self, key: str, value: str) -> Completed:
        """Append text to a key's value, and wait for the answer. An absent key counts as empty.

        Returns:
            The answer, with the new `value`. Its `ok` is False if the value would be too large, and
            None if the outcome is unknown.
        """
        return self.run(Append(key, value))

    def cas(self, key: str, expected: str | None, value: str) -> Completed:
        """Set a key only if it has the expected value (compare-and-set), and wait for the answer.

        Args:
            key: The key to set.
            expected: The value that the key must have, or None if it must be absent.
            value: The new value.

        Returns:
            The answer. Its `ok` says whether the key was set, and `value` is the key's value
            afterwards. Both are None if the outcome is unknown.

        Examples:
            >>> from raftcore import Cluster
            >>> client = Cluster(size=3).client()
            >>> client.cas("lock", None, "Ada").ok, client.cas("lock", None, "Grace").ok
            (True, False)
        """
        return self.run(Cas(key, expected, value))
