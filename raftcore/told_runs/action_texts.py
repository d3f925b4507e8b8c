"""Words the actions of a run, for told runs and for the reports of hunts."""

from collections.abc import Collection, Iterator

from raftcore._support.reprs import LONGEST_VALUE, short_repr
from raftcore.statemachine.display_text import short_command
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import (
    Action,
    MessageAction,
    Partition,
    Submit,
    describe_partition,
)
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.events import Acted, Created, LinkChanged, MessageSent
from raftcore.vocabulary.messages import label_of


def action_texts(trace: Trace) -> Iterator[tuple[int, str]]:
    """The position and the sentence of each action, apart from commands."""
    messages: dict[int, MessageSent] = {}
    cut_links: set[tuple[Address, Address]] = set()
    servers = list(trace.server_ids)  # Views would cost one more fold of the whole trace.
    for position, event in enumerate(trace):
        if type(event) is MessageSent:
            messages[event.id] = event
        elif type(event) is Created:
            servers.append(event.server)
        elif type(event) is LinkChanged and event.link.up:
            cut_links.discard((event.source, event.target))
        elif type(event) is LinkChanged:
            cut_links.add((event.source, event.target))
        elif type(event) is Acted and not isinstance(event.action, Submit):
            if isinstance(event.action, MessageAction):
                message = _message_text(messages[event.action.message])
                yield position, event.action.describe(message)
            else:
                yield position, describe_action(event.action, servers, cut_links)


def _message_text(event: MessageSent) -> str:
    kind = one_line(label_of(event.message))
    return f"the {kind} from {event.source} to {event.target}"


def one_line(text: str) -> str:
    return short_repr(text.replace("\n", r"\n"), LONGEST_VALUE, show=str)


def describe_action(
    action: Action, servers: Collection[ServerId], cut_links: Collection[tuple[Address, Address]]
) -> str:
    """The action's sentence, given the servers that exist and the links that are cut before it."""
    match action:
        case Partition():
            return describe_partition(action, servers, cut_links)
        case Submit():
            return action.describe(short_command(action.command))
        case _:
            return action.describe()
