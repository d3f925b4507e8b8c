"""A RaftNetwork with a key-value store on each server, checked against every invariant of
raftcore.checks.
"""

from helpers.raft_network import FIGURE_2_CONFIG, RULES_WITHOUT_NO_OP, RaftNetwork
from raftcore.checks.monitor import Monitor
from raftcore.consensus.node_io import Ready
from raftcore.consensus.rule_table import Rules
from raftcore.statemachine.state_machine import StateMachine
from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.commands import Command, Get
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import (
    Applied,
    Completed,
    Crashed,
    Created,
    Event,
    Invoked,
    MessageSent,
    Restarted,
    Started,
    Synced,
)
from raftcore.vocabulary.initial_logs import log_of
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientReply, ClientRequest
from raftcore.vocabulary.persistent_state import HardState


class CheckedNetwork(RaftNetwork):
    """The first `voters` of `size` servers form the cluster; all start in `term` with an empty log.

    stores: each server's key-value store. monitor: its `violations` grow as the run breaks
    invariants.
    """

    def __init__(
        self,
        size: int,
        voters: int,
        term: Term = 0,
        rules: Rules = RULES_WITHOUT_NO_OP,
        config: Config = FIGURE_2_CONFIG,
    ) -> None:
        self.stores: dict[ServerId, StateMachine] = {}
        self.commands: dict[int, Command] = {}
        configuration = Configuration(tuple(f"S{number}" for number in range(1, voters + 1)))
        self.monitor = Monitor(configuration.voters, config)
        self._report(*(Created(0.0, f"S{number}") for number in range(voters + 1, size + 1)))
        super().__init__(size, rules, term=term, config=config, configuration=configuration)

    def restart(self, name: ServerId) -> None:
        saved, entries = self.disks[name]
        snapshot = self.snapshots[name]
        self.stores[name] = StateMachine(self.config.session_timeout_ms)
        if snapshot:
            self.stores[name].restore(snapshot.data)
        snapshot_index = snapshot.last_included_index if snapshot else 0
        self._report(
            Crashed(self.now_ms, name),
            Restarted(
                self.now_ms,
                name,
                saved.current_term,
                saved.voted_for,
                snapshot_index,
                tuple(entries),
                snapshot_index,
            ),
            Synced(
                self.now_ms,
                name,
                saved.current_term,
                saved.voted_for,
                snapshot_index + len(entries),
            ),
        )
        super().restart(name)

    def handle_ready(self, name: ServerId, ready: Ready) -> Ready:
        """Report what happens in the order of a real server: save, send, apply."""
        self._report(*ready.events)
        if ready.save:
            state = self.state(name)
            self._report(
                Synced(self.now_ms, name, state.current_term, state.voted_for, state.log.last_index)
            )
        self._report(
            *(
                MessageSent(self.now_ms, 0, name, target, message, self.now_ms)
                for target, message in ready.send
            )
        )
        if ready.install:
            self.stores[name].restore(ready.install.data)
        for index, entry in enumerate(ready.apply, ready.apply_from):
            (result,) = self.stores[name].apply_all(index, [entry])
            self._report(
                Applied(
                    self.now_ms, name, index, result.changed_key, result.new_value, result.repeated
                )
            )
            if (
                entry.client_id
                and self.is_leader(name)
                and entry.term == self.state(name).current_term
            ):
                self._reply(name, entry.sequence_num, result.ok, result.value, index)
        for request in ready.reads:
            assert isinstance(request.command, Get)
            self._reply(
                name,
                request.sequence_num,
                True,
                self.stores[name].read(request.command.key),
                self.state(name).last_applied,
            )
        return super().handle_ready(name, ready)

    def write_log(self, name: ServerId, terms: list[Term]) -> None:
        """Restart a server with a log of these terms on its disk."""
        entries, current_term = (
            log_of(" ".join(map(str, terms))),
            max(self.disks[name][0].current_term, *terms),
        )
        self.disks[name] = HardState(current_term), list(entries)
        self._report(Started(self.now_ms, name, current_term, entries))
        self.restart(name)

    def submit(self, name: ServerId, command: Command) -> None:
        """Send a client's request to a server."""
        self.requests += 1
        self.commands[self.requests] = command
        self._report(Invoked(self.now_ms, "C1", self.requests, command))
        self.step(name, ClientRequest("C1", self.requests, command))

    def _reply(
        self, name: ServerId, sequence_num: int, ok: bool, value: str | None, index: Index
    ) -> None:
        self.messages.append((name, "C1", ClientReply("C1", sequence_num, name, ok, value, index)))
        self._report(
            Completed(
                self.now_ms,
                "C1",
                sequence_num,
                self.commands[sequence_num],
                ok,
                value,
                index,
                1,
                0.0,
            )
        )

    def _report(self, *events: Event) -> None:
        self.monitor.absorb(events)
