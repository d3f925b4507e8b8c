"""Client sessions: how a repeated command is recognised (§8, thesis 6.3)."""

from raftcore.vocabulary.commands import Result
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Session
from raftcore.vocabulary.reasons import Reason


def answer_repeated_command(session: Session | None, entry: Entry) -> Result | None:
    """The result of a command that its session has seen before, or None if it is new.

    A new command must be applied (thesis, Figure 6.1).

    `session` is None if the client's session has expired. Sequence numbers increase within a
    session, and a client waits only for its latest command, so earlier results are not kept.

    >>> session = Session("C1", sequence_num=2, ok=True, value="1", active_at_ms=0.0)
    >>> answer_repeated_command(session, Entry(1, sequence_num=3)) is None
    True
    """
    if session is None:
        return Result(False, reason=Reason.SESSION_EXPIRED)
    if entry.sequence_num > session.sequence_num:
        return None
    if entry.sequence_num < session.sequence_num:
        return Result(False, repeated=True, reason=Reason.OVERTAKEN)
    return Result(session.ok, session.value, repeated=True)
