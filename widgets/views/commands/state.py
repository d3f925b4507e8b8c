"""What the browser gets to draw the command bar."""

from typing import Literal, TypedDict

from raftcore.vocabulary.basic_types import Address, ClientId, ServerId


class TargetState(TypedDict):
    """A server that a person can crash, restart or send a command to."""

    id: ServerId
    status: Literal["leader", "old leader", "crashed", "halted", ""]


class SplitState(TypedDict):
    """A partition that the menu offers."""

    label: str
    groups: list[list[Address]]


class ExampleState(TypedDict):
    """A command that can be put into the field, and what it does."""

    text: str
    about: str


class RequestState(TypedDict):
    """A client's request.

    Attributes:
        command: The client and its command, such as "C1 SET x 1".
        outcome: Such as "ok from S5".
        shortest_command: The command with its key, but without its values.
        notes: More about the outcome, the most important first. As many are shown as fit.
        details: The full text, with long values shortened less than in `command`.
    """

    client: ClientId
    status: Literal["waiting", "ok", "not-ok"]
    command: str
    shortest_command: str
    outcome: str
    notes: list[str]
    details: str


class CommandBarState(TypedDict):
    """The faults and commands on offer, and the latest request.

    Attributes:
        available_commands: The names of the actions to offer, such as "Crash"; None for all.
        leader: The running leader of the latest term, which gets a command "to leader".
        sides: The groups of servers that can reach each other now.
        reachable_servers: The servers that each of `clients` can reach now.
        verbs: All verbs, those of custom commands first.
        usages: Each custom command with its parameters, such as "INCR key".
        waiting_client: The client that "Why?" asks about. `request` may be another client's.
        mistake: Why the latest invalid text is not a command.
        mistake_count: How many invalid texts have been submitted.
    """

    available_commands: list[str] | None
    servers: list[TargetState]
    leader: ServerId | None
    sides: list[list[ServerId]]
    splits: list[SplitState]
    can_heal: bool
    clients: list[ClientId]
    reachable_servers: dict[ClientId, list[ServerId]]
    verbs: list[str]
    usages: list[str]
    examples: list[ExampleState]
    request: RequestState | None
    waiting_client: ClientId | None
    mistake: str
    mistake_count: int
