"""The timing requirement of §5.6 in words."""

from raftcore.explain.short_timers import timer_note
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.timing import round_trip_ms

MIN_RATIO = 3.0
"""An election timeout shorter than this many round trips leaves little time for an election."""


def timing_requirement_text(config: Config) -> tuple[str, bool]:
    """How broadcast time and election timeout compare, and whether elections are in danger.

    The broadcast time is taken as the longest round trip, with one disk sync.

    >>> text, is_warning = timing_requirement_text(Config())
    >>> print(text)  # doctest: +NORMALIZE_WHITESPACE
    Round trip: up to 41 ms, much less than the shortest election timeout, 150 ms,
    as §5.6 requires.
    >>> is_warning
    False
    >>> slow = Config(reply_delays_ms=(5, 50), late_replies_ms=(0, 100))
    >>> timing_requirement_text(slow)[0].partition(",")[0]
    'Elections may fail again and again: a round trip takes up to 171 ms'
    """
    if note := timer_note(config):
        return note, True
    reply_ms = round_trip_ms(config) + config.sync_ms
    timeout_ms = config.election_timeout_ms[0]
    comparison = (
        f"a round trip takes up to {reply_ms:,.0f} ms, and the shortest election timeout is "
        f"{timeout_ms:,.0f} ms"
    )
    if reply_ms >= timeout_ms:
        text = f"Elections may fail again and again: {comparison}, so votes can arrive too late"
        return f"{text} (§5.6).", True
    if reply_ms * MIN_RATIO > timeout_ms:
        text = f"Expect unnecessary elections: {comparison}, which should be much longer"
        return f"{text} (§5.6).", True
    if config.bandwidth_mbps:
        text = f"Not counting the time to send at {config.bandwidth_mbps:g} Mbit/s, {comparison}."
        if not config.overload_protection:
            text += " A long send queue can cause elections (§5.6)."
        return text, False
    text = (
        f"Round trip: up to {reply_ms:,.0f} ms, much less than the shortest election "
        f"timeout, {timeout_ms:,.0f} ms, as §5.6 requires."
    )
    return text, False
