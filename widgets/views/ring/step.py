"""What the ring shows of a step's subject. step.js draws it."""

from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from widgets.text.quorums import voters_text
from widgets.views.ring.state import CountState
from widgets.views.subject import Count, Subject

COUNT_WORDS = {
    "election": ("votes",),
    "entry": ("confirmed",),
    "read": ("confirm that it leads", "confirm"),
}


def count_state(view: ClusterView, count: Count | None) -> CountState | None:
    """The ticks. A tick on the counting server alone would say nothing."""
    if count is None or set(count.tally.counted_voters) <= {count.server}:
        return None
    return {
        "server": count.server,
        "term": view.servers[count.server].current_term,
        "voters": [name for name in count.tally.counted_voters if name in view.servers],
    }


def step_notes(subject: Subject) -> dict[ServerId, list[str]]:
    """For each server, the wordings of what the step adds to its note."""
    notes = {}
    count = subject.count
    # A candidate's own note says how many votes it needs, and the band does so for an entry.
    if count and (count.is_decisive or count.purpose == "read"):
        amount = voters_text(count.tally)
        notes[count.server] = [*(f"{amount} {it}" for it in COUNT_WORDS[count.purpose]), amount]
    if vote := subject.vote:
        notes[vote.server] = [f"votes for {vote.candidate}", f"for {vote.candidate}"]
    for name, left_ms in subject.leases.items():
        amount = f"{left_ms:,.0f} ms" if left_ms >= 1 else "under 1 ms"
        wordings = [f"lease: {amount} left", f"lease: {amount}"]
        notes[name] = wordings if left_ms else ["lease has ended", "no lease"]
    return notes
