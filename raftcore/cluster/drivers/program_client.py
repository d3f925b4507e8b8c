"""The public class `ProgramClient`, whose methods a client program awaits.

A client program is a user's `async def` function, which program_runner.py runs in simulated time.
Each method hands that runner something to wait for, through `wait_for`: a Submit action, or a
number of milliseconds to sleep.
"""

from collections.abc import Awaitable, Callable
from functools import partial
from random import Random
from typing import Any

from raftcore._support.reprs import summary
from raftcore.arguments.public import public_class
from raftcore.cluster.clients.client_calls import cas_command, get_command, next_cas, result_of
from raftcore.cluster.state.world import SimWorld
from raftcore.statemachine.command_text import parse_command
from raftcore.vocabulary.actions import Action, Submit, check_action
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.commands import Append, Command, Delete, ReadMode, Set
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.validation import check_time
from raftcore.vocabulary.values import encode_value

type OnAnswer = Callable[[Completed], object]
"""Turns an answer into the result of a client's call, or into another awaitable for a retry."""


@public_class
class ProgramClient:
    """The argument of a client program, which you pass to `Cluster.start_workload` or `hunt`.

    Its methods take, return and raise the same as those of `Client`, but you must await each call
    before the next one. Other programs run meanwhile. A timeout has no note about its cause.

    Examples:
        >>> from raftcore import Cluster
        >>> async def visitor(client):
        ...     await client.append("visits", "x")
        >>> cluster = Cluster(size=3)
        >>> cluster.start_workload(visitor, clients=2)
        >>> cluster.run_for(2_000)
        >>> cluster.client().get("visits")
        'xx'
    """

    __slots__ = ("_id", "_wait_for", "_world")

    def __init__(
        self,
        client_id: ClientId,
        world: SimWorld,
        wait_for: Callable[[Action | float, OnAnswer], Awaitable[Any]],
    ) -> None:
        self._id = client_id
        self._world = world
        self._wait_for = wait_for

    def __repr__(self) -> str:
        return summary(self, "id")

    @property
    def id(self) -> ClientId:
        """The client's name, such as "C101"."""
        return self._id

    @property
    def now_ms(self) -> float:
        """The simulated time, in milliseconds since the start of the run."""
        return self._world.now_ms

    @property
    def random(self) -> Random:
        """This client's own random numbers, which follow from the run's seed."""
        return self._world.stream(f"{self._id} program")

    def sleep(self, ms: float) -> Awaitable[None]:
        """Wait for this many simulated milliseconds."""
        # A sleep has no answer, so `result_of` is never called.
        return self._wait_for(check_time("sleep for", ms), result_of)

    def run(self, command: Command | str, *, through: ServerId | None = None) -> Awaitable[Any]:
        """Execute a command as you would type it in the lab.

        Args:
            command: Text such as "SET city Oslo".
            through: The server to try first; by default the leader that the client knows.
        """
        if isinstance(command, str):
            command = parse_command(command, self._world.scenario.commands)
        return self._wait_for(self._checked_submit(command, through), result_of)

    def call(self, name: str, /, *arguments: object, **keywords: object) -> Awaitable[Any]:
        """Execute one of your own commands, and return what its function returned.

        Args:
            name: The name of a function in `Cluster(commands=[…])`, such as "transfer".
            *arguments: Its arguments after the store.
            **keywords: Arguments by name, such as `amount=30`.
        """
        return self.run(self._world.commands.bind(name, arguments, keywords))

    def set(self, key: str, value: object) -> Awaitable[bool]:
        """Set a key to a value, and return True."""
        return self.run(Set(key, encode_value(value)))

    def get(
        self, key: str, default: object = None, *, mode: ReadMode | str | None = None
    ) -> Awaitable[Any]:
        """Return the value of a key.

        Args:
            key: The key to read.
            default: What to return if the key is absent.
            mode: "log", "read index", "lease" or "stale". The default is `Config.reads`.
        """
        action = self._checked_submit(get_command(key, default, mode))
        return self._wait_for(action, partial(result_of, default=default))

    def delete(self, key: str) -> Awaitable[None]:
        """Remove a key if it exists."""
        return self.run(Delete(key))

    def append(self, key: str, value: str) -> Awaitable[str]:
        """Append text to a key's value, and return the new value."""
        return self.run(Append(key, encode_value(value)))

    def cas(self, key: str, expected: object, value: object) -> Awaitable[bool]:
        """Set a key only if it has the expected value, and return whether it was set.

        Args:
            key: The key to set.
            expected: The value that the key must have. As in the result of `get`, None stands
                for an absent key and for one that holds None.
            value: The new value.
        """
        return self._send_cas(cas_command(key, expected, value))

    def _send_cas(self, command: Command) -> Awaitable[bool]:
        return self._wait_for(self._checked_submit(command), self._continue_cas)

    def _continue_cas(self, answer: Completed) -> object:
        command = next_cas(answer)
        return self._send_cas(command) if command else result_of(answer)

    def _checked_submit(self, command: Command, through: ServerId | None = None) -> Action:
        """Create a Submit and check it now, so that an error points to the program's own line."""
        action = check_action(Submit(self.now_ms, self._id, command, through))
        self._world.check_names(action)
        if through is not None:
            self._world.server(through)  # raises if there is no such server
        return action
