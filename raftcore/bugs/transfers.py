"""Bugs in the transfer of leadership (thesis 3.10).

A comment "wrong:" marks the mistake. The trigger drives a new cluster until the mistake shows.
"""

from typing import Any

from raftcore.bugs.planted_bug import PlantedBug
from raftcore.cluster.api.cluster import Cluster
from raftcore.consensus.node_io import Ready, Stimulus
from raftcore.server import Server
from raftcore.staging import elect, settle
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.events import TransferEnded, TransferStarted
from raftcore.vocabulary.messages import ClientReply, ClientRequest
from raftcore.vocabulary.reasons import Reason

# ---- wrong server


class KeepsTransferring(Server):
    """A server that does not end its transfer when it steps down, and keeps refusing commands."""

    def __init__(self, *parts: Any) -> None:
        super().__init__(*parts)
        self.transferring = False

    def _process_ready(self, ready: Ready) -> None:
        for event in ready.events:
            if isinstance(event, TransferStarted):
                self.transferring = True
            elif isinstance(event, TransferEnded) and self.node.state.role is LEADER:
                self.transferring = False  # wrong: a transfer also ends when its leader steps down
        super()._process_ready(ready)

    def receive(self, stimulus: Stimulus) -> None:
        """Handle a stimulus, but refuse client requests during a transfer."""
        if (
            isinstance(stimulus, ClientRequest)
            and self.transferring
            and self.node.state.role is LEADER
        ):
            reply = ClientReply(
                stimulus.client_id,
                stimulus.sequence_num,
                self.id,
                ok=False,
                reason=Reason.TRANSFERRING,
            )
            self._send(self.id, [(stimulus.client_id, reply)])
            return
        super().receive(stimulus)


# ---- trigger


def step_down_during_transfer(cluster: Cluster) -> None:
    """S1 is isolated during a transfer to S3, learns that S2 leads, and is elected again."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.isolate("S1")
    cluster.transfer_leadership("S3")
    elect(cluster, "S2")
    cluster.heal()
    settle(cluster)
    elect(cluster, "S1")
    settle(cluster)
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(2_000)


TRANSFERS = (
    PlantedBug(
        number="32",
        name="Transfer outlives its leadership",
        description=(
            "A leader that steps down during a transfer refuses all commands when it "
            "is elected again."
        ),
        property="Answered",
        seen_in="hashicorp/raft#696",
        rules=Rulebook(server=KeepsTransferring),
        trigger=step_down_during_transfer,
    ),
)
