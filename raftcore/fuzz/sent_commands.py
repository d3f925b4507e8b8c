"""What became of each command that a client sent, according to the trace.

The servers may apply a command whose client never gets the answer, so both sides are recorded.
"""

from msgspec import Struct

from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ClientId, Index, ServerId
from raftcore.vocabulary.commands import Changes
from raftcore.vocabulary.messages import ClientReply, Entry


class Execution(Struct, frozen=True):
    """The first time that any server applied a command's entry, or served it as a read.

    Attributes:
        position: The position of that event in the trace.
        changes: What the command changed in the store.
        call: The result of a custom command's function, if that ran.
    """

    position: int
    changes: Changes = ()
    call: ev.Called | None = None


class SentCommand(Struct):
    """A client's command.

    Attributes:
        position: The position of `invoked` in the trace.
        executions: Its executions, by log index. A retry adds one if the command is a read, or if
            there are no sessions.
        answer: The event that completed the command, or None while the client waits.
        lost_answer: Whether the network has dropped an answer while the client waited.
    """

    position: int
    invoked: ev.Invoked
    executions: dict[Index, Execution] = {}
    answer: ev.Completed | None = None
    lost_answer: bool = False

    @property
    def execution(self) -> Execution | None:
        """The execution that the answer refers to, or else the first."""
        if self.answer and self.answer.index in self.executions:
            return self.executions[self.answer.index]
        return next(iter(self.executions.values()), None)

    @property
    def result(self) -> ev.Completed | ev.Called | None:
        """What the client was told, or else what the function returned; None if unknown."""
        if self.answer and self.answer.ok is not None:
            return self.answer
        return self.execution.call if self.execution else None

    @property
    def has_raised(self) -> bool:
        execution = self.execution
        return bool(execution and execution.call and execution.call.raised)


def sent_commands(trace: Trace) -> list[SentCommand]:
    """The commands in the order in which their clients started them."""
    # Commands are keyed by client and sequence number. An Applied event has only an index, so
    # `entries` follows every server's log to tell which command that is.
    commands: dict[tuple[ClientId, int], SentCommand] = {}
    entries: dict[tuple[ServerId, Index], Entry] = {}
    for position, event in enumerate(trace):
        if type(event) is ev.Invoked:
            commands[event.client, event.sequence_num] = SentCommand(position, event)
        elif type(event) is ev.EntriesAppended:
            for index, appended_entry in enumerate(event.entries, event.first_index):
                entries[event.server, index] = appended_entry
        elif type(event) is ev.Restarted:
            for index, restored_entry in enumerate(event.entries, event.kept_index + 1):
                entries[event.server, index] = restored_entry
        elif type(event) is ev.Called or (type(event) is ev.Applied and not event.repeated):
            entry = entries.get((event.server, event.index))
            command = commands.get((entry.client_id, entry.sequence_num)) if entry else None
            if entry and command and type(entry.command) is type(command.invoked.command):
                command.executions.setdefault(event.index, _execution(position, event))
        elif type(event) is ev.ReadServed and (event.client, event.sequence_num) in commands:
            read = commands[event.client, event.sequence_num]
            read.executions.setdefault(event.index, Execution(position))
        elif type(event) is ev.Completed and (event.client, event.sequence_num) in commands:
            commands[event.client, event.sequence_num].answer = event
        elif type(event) is ev.MessageDropped and type(reply := event.message) is ClientReply:
            unanswered_command = commands.get((reply.client_id, reply.sequence_num))
            if unanswered_command and unanswered_command.answer is None and reply.is_answer:
                unanswered_command.lost_answer = True
    return list(commands.values())


def _execution(position: int, event: ev.Called | ev.Applied) -> Execution:
    if isinstance(event, ev.Called):
        return Execution(position, event.changes, event)
    if event.changed_key is None:
        return Execution(position)
    return Execution(position, ((event.changed_key, event.new_value),))
