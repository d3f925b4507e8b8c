"""Says which timers are too short for the distances between regions, and what to raise them to."""

from raftcore.vocabulary.config import Config
from raftcore.vocabulary.timing import longer_timers, write_ms

SHORT_TIMERS_TEXT = (
    "Some timers are too short for these regions, where a write may take {:,.0f} ms."
)


def timer_note(config: Config) -> str:
    """Sentences on timers that are too short for the distances; "" if there are none."""
    if not longer_timers(config):
        return ""
    return f"{SHORT_TIMERS_TEXT.format(write_ms(config))} {timer_advice(config)}"


def timer_advice(config: Config) -> str:
    keywords = ", ".join(f"{name}={value}" for name, value in longer_timers(config).items())
    return f"Start the cluster with {keywords}."
