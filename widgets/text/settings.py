"""The settings in which a run differs from the paper's Raft, in a few words each."""

from collections.abc import Sequence
from functools import lru_cache

from msgspec.structs import asdict

from raftcore.texts.format import span
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import EXTENSION_NAMES
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import FIGURE_2, SIMULATED_ONLY, Config
from raftcore.vocabulary.known import Known

PAPER_CONFIGS = (FIGURE_2, Config())
"""The paper has Raft without and with snapshots (§7) and sessions (§8)."""

SPELLINGS = EXTENSION_NAMES | {"no_op": "no-op"}
UNITS = {"ms": " ms", "mbps": " Mbit/s"}
TIMING = {"election_timeout_ms", "heartbeat_ms", *SIMULATED_ONLY}


def settings_text(runs: Sequence[tuple[str, ...]]) -> str:
    """The `unusual_settings` of one run, or of the left and the right one; "" for none."""
    if len(set(runs)) == 1:
        return ", ".join(runs[0])
    left, right = runs
    groups = {
        "left": [text for text in left if text not in right],
        "right": [text for text in right if text not in left],
        "both": [text for text in left if text in right],
    }
    return "; ".join(f"{side}: {', '.join(texts)}" for side, texts in groups.items() if texts)


def unusual_settings(
    view: ClusterView, *, is_live: bool = False, compared: Config | None = None
) -> tuple[str, ...]:
    """A text for each setting. The switches come first, and timers, network and disks last.

    A setting that the paper has in two forms is named if the `compared` run has the other form.
    """
    return _unusual_settings(view.config, compared or view.config, view.known, is_live)


@lru_cache(maxsize=8)
def _unusual_settings(
    config: Config, compared: Config, known: Known, is_live: bool
) -> tuple[str, ...]:
    def is_unusual(name: str, value: object) -> bool:
        usual_values = [getattr(paper, name) for paper in PAPER_CONFIGS]
        other = getattr(compared, name)
        return value not in usual_values or (other != value and other in usual_values)

    settings = {
        name: value
        for name, value in asdict(config).items()
        if is_unusual(name, value) and _has_effect(name, known, is_live)
    }
    names = sorted(
        settings, key=lambda name: (not isinstance(settings[name], bool), name in TIMING)
    )
    return tuple(_setting_text(name, settings[name]) for name in names)


def _has_effect(name: str, known: Known, is_live: bool) -> bool:
    """Another Raft may ignore its settings. The lab runs network and disks, unless it is live."""
    if is_live and name in SIMULATED_ONLY:
        return False
    return known is Known.ALL or (name in SIMULATED_ONLY and name != "overload_protection")


def _setting_text(name: str, value: object) -> str:
    stem, _, suffix = name.rpartition("_")
    unit = UNITS.get(suffix, "")
    label = SPELLINGS.get(name) or (stem if unit else name).replace("_", " ")
    match value:
        case bool():
            return label if value else f"{label} off"
        case None if name == "snapshot_every":
            return "no snapshots"
        case ReadMode():
            return f"{value} {label}"
        case int() | float():
            return f"{label} {value:,.15g}{unit}"
        case (float(shortest), *_, float(longest)) if unit:
            return f"{label} {span((shortest, longest))}"
        case _:  # a table, which is too long to show
            return label
