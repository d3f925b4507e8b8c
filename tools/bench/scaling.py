"""Costs that must not grow with a run: views, parts of a log, and the table of key-value stores."""

from collections.abc import Callable
from itertools import count

from msgspec.structs import replace

from raftcore._support.persistent_map import Map
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.messages import Entry
from tools.bench.growth import cost_us, with_entries
from tools.bench.measurement import Measurement
from widgets.play.frame import Frame
from widgets.views.stores.kv_table import KvTable

SHORT, LONG = 1_000, 100_000
NAMES = ("S1", "S2", "S3", "S4", "S5")


def compared(
    name: str, short: Callable[[], object], long: Callable[[], object], times: int
) -> Measurement:
    little, much = cost_us(short, times), cost_us(long, times)
    return Measurement(
        name,
        f"{much:.2f} µs at {LONG:,}",
        f"{little:.2f} µs at {SHORT:,}",
        much / little,
        is_cost=True,
    )


def log_of(entries: int) -> LogView:
    return LogView().append(tuple(Entry(1) for _ in range(entries)))


def changing_table(keys: int) -> Callable[[], object]:
    """Render the table of five stores with this many keys, where each frame changes a value and
    adds or removes a key.
    """
    table, numbers = KvTable(), count()
    base = Map({f"k{number:06}": "v" for number in range(keys)})
    stores = [base.set("k000500", "w"), base.set("k000500", "w").delete("k000700")]
    frames = [
        Frame(
            view=ClusterView(
                at_ms=0.0,
                servers={name: ServerView(id=name, kv_store=store) for name in NAMES},
                links={},
                pending={},
            )
        )
        for store in stores
    ]

    def draw() -> object:
        number = next(numbers)
        changed = frozenset({"k000500", "k000700"})
        return table.view_state(
            replace(frames[number % 2], number=number, changed_keys=changed if number else None)
        )

    draw()
    return draw


def measurements() -> list[Measurement]:
    short, long = with_entries(SHORT), with_entries(LONG)
    few, many = log_of(SHORT), log_of(LONG)
    return [
        compared("the latest view", lambda: short.view, lambda: long.view, 1_000),
        compared(
            "internal: 60 entries of a log",
            lambda: few.window(SHORT - 59, SHORT),
            lambda: many.window(LONG - 59, LONG),
            200,
        ),
        compared(
            "internal: a changed frame of the key-value table",
            changing_table(SHORT),
            changing_table(LONG),
            20,
        ),
        compared(
            "internal: a truncation of a log",
            lambda: few.truncate(SHORT - 3),
            lambda: many.truncate(LONG - 3),
            1_000,
        ),
    ]
