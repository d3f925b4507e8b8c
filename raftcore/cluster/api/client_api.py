"""The public class `Client`, whose methods run the cluster until the answer arrives.

A lab can switch a cluster to another run at any time, as for Undo. So a client asks for the current
simulation in each call, and `require_same_run` raises if a switch happened during the call.
`own_clock` keeps the lab from advancing the time meanwhile.
"""

from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any

from raftcore._support.reprs import summary
from raftcore.arguments.public import public_class
from raftcore.arguments.server_names import Named
from raftcore.cluster.clients.caller_random import CallerRandom
from raftcore.cluster.clients.client_calls import (
    cas_command,
    get_command,
    next_cas,
    require_outcome,
    result_of,
)
from raftcore.cluster.clients.sim_client import SubmittedCommand
from raftcore.cluster.engine.simulation import Simulation
from raftcore.cluster.engine.waits import explain_unknown_outcome, finish
from raftcore.trace.handle import require_same_run
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.commands import Append, Command, Delete, ReadMode, Set
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.validation import check_time
from raftcore.vocabulary.values import encode_value


@public_class
class Client(Named):
    """A client of the key-value store. Get one from `cluster.client()`.

    Keys are strings, and a value is anything that JSON has. Each method runs the cluster until the
    answer arrives, and returns the result. Invalid arguments raise `CommandError`.

    Without a usable answer in `Config.client_limit_ms`, a method raises `UnknownOutcomeError`,
    which is a `TimeoutError`. A write may then have taken effect, or may still. A note on the error
    gives the cause, unless the cluster has `trace=False`.

    Examples:
        >>> from raftcore import Cluster
        >>> client = Cluster(size=3).client()
        >>> client.set("city", "Oslo")
        True
        >>> client.get("city")
        'Oslo'
    """

    __slots__ = ("_current_simulation",)

    def __init__(self, client_id: ClientId, current_simulation: Callable[[], Simulation]) -> None:
        self._id = client_id
        self._current_simulation = current_simulation

    def __repr__(self) -> str:
        return summary(self, "id")

    @property
    def id(self) -> ClientId:
        """The client's name, such as "C1"."""
        return self._id

    @property
    def now_ms(self) -> float:
        """The simulated time, in milliseconds since the start of the run."""
        return self._current_simulation().world.now_ms

    @property
    def random(self) -> Random:
        """This client's own random numbers, which follow from the run's seed.

        A fork continues them from its moment. Write `client.random` for each draw: a generator that
        you keep in a variable stays with its run, and a fork can't tell when you drew from it.
        """
        simulation = self._current_simulation()
        with simulation.lock:
            world = simulation.world
            if self._id not in simulation.caller_randoms:
                random = Random(f"{world.scenario.seed} {self._id} caller")
                simulation.caller_randoms[self._id] = CallerRandom(random)
            return simulation.caller_randoms[self._id].use(world.now_ms)

    def sleep(self, ms: float) -> None:
        """Run the cluster for this many simulated milliseconds."""
        simulation = self._current_simulation()
        with simulation.own_clock():
            duration_ms = check_time("sleep for", ms)
            check_time("sleep until", simulation.world.now_ms + duration_ms)
            simulation.run_for(duration_ms)
        require_same_run(simulation, self._current_simulation())

    def run(self, command: Command | str, *, through: ServerId | None = None) -> Any:
        """Execute a command as you would type it in the lab.

        Args:
            command: Text such as "SET city Oslo".
            through: The server to try first; by default the leader that the client knows.

        Returns:
            What the method for this command returns, such as `get` for "GET city". It also raises
            the same errors.
        """
        return result_of(self._execute(command, through))

    def call(self, name: str, /, *arguments: object, **keywords: object) -> Any:
        """Execute one of your own commands, and return what its function returned.

        Args:
            name: The name of a function in `Cluster(commands=[…])`, such as "transfer".
            *arguments: Its arguments after the store. They must fit its annotations.
            **keywords: Arguments by name, such as `amount=30`.

        Raises:
            Refused: The function refused. The store is unchanged.
            CommandFailedError: The function raised another exception. The store is unchanged.
            CommandError: There is no such command, or the arguments do not fit it.
        """
        return self.run(self._current_simulation().world.commands.bind(name, arguments, keywords))

    def set(self, key: str, value: object) -> bool:
        """Set a key to a value, and return True."""
        return bool(self.run(Set(key, encode_value(value))))

    def get(self, key: str, default: object = None, *, mode: ReadMode | str | None = None) -> Any:
        """Return the value of a key.

        Args:
            key: The key to read.
            default: What to return if the key is absent.
            mode: "log", "read index", "lease" or "stale". The default is `Config.reads`.

        Raises:
            ConfigError: The mode is "lease", but the cluster has no `leader_guard`.
        """
        return result_of(self._execute(get_command(key, default, mode)), default)

    def delete(self, key: str) -> None:
        """Remove a key if it exists. The servers don't report whether it did."""
        self.run(Delete(key))

    def append(self, key: str, value: str) -> str:
        """Append text to a key's value, and return the new value. An absent key counts as empty.

        The new value is always a string, even if the old one was a number or a list.

        Raises:
            CommandError: The value would be too large. It is unchanged.
        """
        return str(self.run(Append(key, encode_value(value))))

    def cas(self, key: str, expected: object, value: object) -> bool:
        """Set a key only if it has the expected value (compare-and-set).

        Args:
            key: The key to set.
            expected: The value that the key must have. As in the result of `get`, None stands
                for an absent key and for one that holds None.
            value: The new value.

        Returns:
            Whether the key was set.

        Examples:
            >>> from raftcore import Cluster
            >>> client = Cluster(size=3).client()
            >>> client.cas("lock", None, "Ada"), client.cas("lock", None, "Grace")
            (True, False)
        """
        command = cas_command(key, expected, value)
        simulation = self._current_simulation()
        with simulation.own_clock():
            # Expecting None may take a retry (see `next_cas`). All tries are one gesture, so that
            # Undo takes them back together.
            with simulation.one_gesture() as gesture:
                operation = simulation.submit(command, client=self._id)
            answer = self._finish(simulation, operation)
            while retry := next_cas(answer):
                with simulation.one_gesture(resume=gesture):
                    operation = simulation.submit(retry, client=self._id)
                answer = self._finish(simulation, operation)
        return bool(result_of(answer))

    def _execute(self, command: Command | str, through: ServerId | None = None) -> Completed:
        simulation = self._current_simulation()
        with simulation.own_clock():
            operation = simulation.submit_for_user(command, self._id, through)
            return self._finish(simulation, operation)

    def _finish(self, simulation: Simulation, operation: SubmittedCommand) -> Completed:
        answer = finish(simulation, operation)
        require_same_run(simulation, self._current_simulation())
        require_outcome(answer, partial(explain_unknown_outcome, simulation))
        return answer
