"""What the ring shows of a step's subject. step.js draws it."""

from raftcore.texts.quorums import voters_text
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from widgets.views.ring.state import CountState
from widgets.views.subject import Count, Subject


def count_state(view: ClusterView, count: Count | None) -> CountState | None:
    """The ticks. A tick on the counting server alone would say nothing."""
    if count is None or set(count.tally.counted_voters) <= {count.server}:
        return None
    return {
        "server": count.server,
        "term": view.servers[count.server].current_term,
        "voters": [name for name in count.tally.counted_voters if name in view.servers],
    }


def step_notes(view: ClusterView, subject: Subject) -> dict[ServerId, list[str]]:
    """For each server, what the step adds to its note, in two parts that may take a line each."""
    notes = {}
    count = subject.count
    # The note explains the ticks. A candidate's own note already says how many votes it needs.
    has_ticks = count_state(view, count) is not None
    is_told = count and (count.purpose == "read" or (count.purpose == "entry" and has_ticks))
    if count and (count.is_decisive or is_told):
        word = "confirmed"
        if count.purpose == "election":  # A joint count ends with the word "voters".
            word = "voted" if len(count.tally.groups) > 1 else "votes"
        notes[count.server] = [voters_text(count.tally), word]
    if vote := subject.vote:
        notes[vote.server] = ["votes", f"for {vote.candidate}"]
    for name, left_ms in subject.leases.items():
        amount = f"{left_ms:,.0f} ms" if left_ms >= 1 else "under 1 ms"
        state = f"{amount} left" if left_ms else "ended"
        has_true_clock = view.servers[name].clock_rate == 1
        notes[name] = ["lease:", state] if has_true_clock else [f"lease: {state}", "by its clock"]
    return notes
