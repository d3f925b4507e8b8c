"""The fault in which a command takes effect, but its client times out.

A client retries, so dropping one answer is not enough. The links from all servers to the client
stay cut until it gives up. Links are cut rather than single messages dropped, because the ids of
messages change when a run is shrunk.
"""

from collections import Counter
from random import Random

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached
from raftcore.statemachine.command_text import format_command
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.events import Completed, MessageSent
from raftcore.vocabulary.messages import ClientReply


class LostAnswers:
    """Loses all answers to some commands.

    `chance` is the probability of losing the first answer to a verb, such as SET. It falls with
    each loss for that verb, so that a frequent command does not keep the programs from getting to
    their other commands.
    """

    def __init__(self, cluster: Cluster, random: Random, chance: float) -> None:
        self._cluster = cluster
        self._random = random
        self._chance = chance
        self._losses = Counter[str]()
        """How many commands have lost their answers, by verb."""
        self._latest_decided: dict[ClientId, int] = {}
        """The number of each client's latest command whose answer was lost or let through."""
        self._cut_off_clients: list[ClientId] = []
        """The clients that receive nothing until they give up their current command."""
        self._held_back_client: ClientId | None = None

    def hold_back(self, client: ClientId) -> None:
        """Let one client receive nothing until `finish`, so that it falls behind the others."""
        self._held_back_client = client
        self._set_links_to(client, up=False)

    def lose_or_deliver_next(self, idle_ms: float) -> bool:
        """Run until an answer is sent, and decide whether it is lost.

        Returns False if no answer is sent within `idle_ms`. While clients are cut off, the wait is
        longer by the time that they need to give up.
        """
        cluster = self._cluster
        while not (clients := self._newly_answered_clients(cluster.view)):
            limit_ms = idle_ms + (cluster.config.client_limit_ms if self._cut_off_clients else 0)
            try:
                run_until_view(cluster, self._needs_attention, limit_ms, {MessageSent, Completed})
            except ConditionNotReached:
                return False
            self._reconnect()
        self._decide(clients[0])
        return True

    def finish(self) -> None:
        """Run until the clients that lost an answer have given up, and repair all links."""
        while self._cut_off_clients:
            limit_ms = 2 * self._cluster.config.client_limit_ms
            run_until_view(self._cluster, self._clients_that_gave_up, limit_ms, {Completed})
            self._reconnect()
        if self._held_back_client:
            self._set_links_to(self._held_back_client, up=True)

    def _needs_attention(self, view: ClusterView) -> bool:
        return bool(self._newly_answered_clients(view) or self._clients_that_gave_up(view))

    def _reconnect(self) -> None:
        for client in self._clients_that_gave_up(self._cluster.view):
            self._cut_off_clients.remove(client)
            self._set_links_to(client, up=True)

    def _decide(self, client: ClientId) -> None:
        operation = self._cluster.view.pending[client]
        self._latest_decided[client] = operation.sequence_num
        verb, _, _ = format_command(operation.command).partition(" ")
        if self._random.random() < self._chance / (1 + self._losses[verb]):
            self._losses[verb] += 1
            self._cut_off_clients.append(client)
            self._set_links_to(client, up=False)

    def _newly_answered_clients(self, view: ClusterView) -> list[ClientId]:
        """The clients to which the first answer to their current command is on its way."""
        clients = set[ClientId]()
        for event in view.messages.values():
            reply = event.message
            if type(reply) is ClientReply and reply.is_answer:
                is_new = reply.sequence_num != self._latest_decided.get(reply.client_id)
                if is_new and _waits_for(view, reply.client_id, reply.sequence_num):
                    clients.add(reply.client_id)
        return sorted(client for client in clients if client != self._held_back_client)

    def _clients_that_gave_up(self, view: ClusterView) -> list[ClientId]:
        return [
            client
            for client in self._cut_off_clients
            if not _waits_for(view, client, self._latest_decided[client])
        ]

    def _set_links_to(self, client: ClientId, up: bool) -> None:
        for server in self._cluster.server_ids:
            self._cluster.set_link(server, client, up=up)


def _waits_for(view: ClusterView, client: ClientId, sequence_num: int) -> bool:
    operation = view.pending.get(client)
    return operation is not None and operation.sequence_num == sequence_num
