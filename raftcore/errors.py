"""The errors that this project raises for invalid input.

Each message says what was wrong and what would be right.

A node is a user's own Raft implementation, which a server runs in place of the built-in one.
"""

from msgspec import DecodeError

from raftcore._support.reprs import shortened

UNREADABLE = (DecodeError, UnicodeError, RecursionError)
"""The exceptions that msgspec raises for data that it can't decode.

Invalid text and deeply nested lists do not raise DecodeError.
"""

NO_LIVE_COMMANDS = (
    "your own commands and invariants run only in simulated time; pass them to Cluster"
)


def describe_damage(error: Exception) -> str:
    """Why a stored run can't be read. A new setting or action does not raise a format's version."""
    text = shortened(error)
    if "unknown field" in text or text.endswith(".type`"):
        return f"{text}. If that is no typing error, a newer release wrote it: upgrade the lab"
    return text


class RaftLabError(Exception):
    """The base class of all errors for invalid input."""

    __all__: tuple[str, ...] = ()
    """Only an error's class and message are public. Its attributes are for the lab."""

    is_mid_step = False
    """Whether it was raised in the middle of a step, when it is too late to refuse an action."""


class ServerNotFound(RaftLabError, KeyError):
    """The cluster has no server with this name."""

    def __str__(self) -> str:
        return Exception.__str__(self)  # KeyError would put the message in quotes


class ClientNotFound(RaftLabError, LookupError):
    """This is not a valid client name."""


class EntryNotFound(RaftLabError, IndexError):
    """The log has no entry with this index."""


class LogIndexError(IndexError):
    """A rule needed an entry past the end of the log. A server that has lost entries then halts."""


class WrongTypeError(RaftLabError, TypeError):
    """An operator, such as `[]` or `in`, was given a value of the wrong type."""


class ConfigError(RaftLabError, ValueError):
    """An invalid value in a Config, a link, a scenario or an argument."""


class CommandError(RaftLabError, ValueError):
    """A command that can't be parsed, or is too large for the store."""


class Refused(Exception):
    """Raise this in a command of your own to refuse it: `raise Refused("not enough money")`.

    The store stays unchanged, and the client raises `Refused` with the same message.
    """


class CommandFailedError(RaftLabError, RuntimeError):
    """A command failed at the servers, as when its function raised an exception.

    Unlike `Refused`, this points to a mistake in the code. The store is unchanged.
    """


class ControlError(RaftLabError, RuntimeError):
    """An operation that is not possible in the current state of the server or the run."""


class UnknownOutcomeError(TimeoutError, ControlError):
    """The outcome of a command, of a request to a live cluster or of a check is not known.

    A write or a request may have been carried out, or may still be.
    """


class UnsentError(UnknownOutcomeError):
    """A client gave up before it could send a command, so that will never take effect."""


class NotSendableError(RaftLabError, TypeError):
    """An object that can't be pickled, copied or sent to another process."""


class ConditionNotReached(RaftLabError, TimeoutError):
    """The time limit was reached before the condition became true."""


class CorruptLogError(RaftLabError, RuntimeError):
    """A write-ahead log is damaged, so its contents can't be trusted."""


class DiskFullError(RaftLabError, OSError):
    """The data does not fit on the disk. None of it was written."""


class DiskReadError(RaftLabError, OSError):
    """The disk can't read a file. The file's contents may be intact."""


class CorruptSnapshotError(RaftLabError, RuntimeError):
    """The data is not a valid snapshot of the state machine."""


class FileError(RaftLabError, ValueError):
    """A file is truncated, damaged, of another format, or from a newer version.

    Nothing was loaded from it.
    """


class UnknownRulesError(RaftLabError, LookupError):
    """A run can't be repeated, because its custom rules can't be imported by name."""


class IncompleteStepError(RaftLabError, RuntimeError):
    """A run was interrupted in the middle of a step, by the user or by an error in a rule.

    The run can still be inspected and forked, but not continued.
    """


RUNAWAY = "Endless messages"
"""The fuzzer's label for a run in which the servers never stop sending messages."""

NEVER_RETURNS = "does not return"
"""The last words of the fuzzer's label for a rule or a node that was stopped by its timeout."""


class RuleError(RaftLabError, TypeError):
    """A custom rule or a node gave an invalid value, raised an exception, or did not return."""

    finding = ""
    """The fuzzer's label for an error that occurs only in some runs.

    An example is "ZeroDivisionError in mine". The label is empty if the error must be fixed before
    any run can be checked.
    """
    place = ""
    """The line at which the rule raised or was stopped, or "" if unknown."""
    line = ""
    """Like `place`, but without the chain of calls that led to that line in a node."""
    field = ""
    """The field of the state to which the rule wrote an invalid value, if any."""
    servers: tuple[str, ...] = ()
    """The server whose node made the mistake, if any."""
    problem = ""
    """A description of a node's mistake, if any, that mentions neither the server nor the input."""
    raised = ""
    """The class name of the exception that the code raised, if any."""
    timed_out = False
    """Whether the code was stopped because it did not return in time."""
