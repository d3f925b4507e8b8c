"""Which keys of the stores are shown, in the lab and in every picture.

Keys that differ between running servers come first, then those written last. Only the keys that
changed since the view before are read, except after a crash, a restart or a new filter.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from itertools import chain, islice

from raftcore._support.persistent_map import Map
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Append, Cas, Delete, Set
from widgets.text.commands import value_text
from widgets.text.format import text_width

MAX_KEYS = 12
RECENT_ENTRIES = 100
NARROWEST, WIDEST = 8, 25
WRITES = (Set, Append, Cas, Delete)


def most_advanced(view: ClusterView) -> ServerView:
    """The running server that has applied most. The other stores are compared with its store."""
    return max(view.servers.values(), key=lambda server: (server.alive, server.last_applied))


class StoreKeys:
    """The keys that contain `text`, ignoring case, kept up to date from view to view.

    Attributes:
        all: Those in the store of any running server, sorted.
        differing: Those that don't have the same value in all of these stores, sorted.
    """

    def __init__(self, text: str = "") -> None:
        self.text = text
        self.all: list[str] = []
        self.differing: list[str] = []
        self._recent: list[str] = []
        self._stores: dict[ServerId, Map[str, str]] = {}

    def follow(self, view: ClusterView) -> None:
        """Update the keys for this view, which may be of any moment."""
        before = self._stores
        self._stores = {it.id: it.kv_store for it in view.servers.values() if it.alive}
        stores = list(self._stores.values())
        if before.keys() == self._stores.keys():
            for key in self._matching(*map(Map.differing_keys, stores, before.values())):
                values = {store.get(key) for store in stores}
                _place(self.all, key, belongs=values != {None})
                _place(self.differing, key, belongs=len(values) > 1)
        else:
            self.all = self._matching(*stores)
            self.differing = self._matching(*(it.differing_keys(stores[0]) for it in stores))
        # a snapshot removes entries, but should not change the columns
        written = _unique(chain(_written(most_advanced(view)), self._recent))
        self._recent = list(islice((key for key in written if _has(self.all, key)), MAX_KEYS))

    def _matching(self, *groups: Iterable[str]) -> list[str]:
        text = self.text.casefold()
        return sorted(key for key in set[str]().union(*groups) if text in key.casefold())

    def differs(self, key: str) -> bool:
        return _has(self.differing, key)

    def ranked(self) -> Iterator[str]:
        """All keys, the most important one first."""
        exact = [self.text] if _has(self.all, self.text) else []
        newly_differing = filter(self.differs, self._recent)
        return _unique(chain(exact, newly_differing, self.differing, self._recent, self.all))

    def fit(self, room: int) -> dict[str, int]:
        """The most important keys that fit into `room` characters, with their widths."""
        widths: dict[str, int] = {}
        for key in self.ranked():
            texts = [f"≠ {key}", *(value_text(it.get(key)) for it in self._stores.values())]
            width = min(max(NARROWEST, max(map(text_width, texts)) + 1), WIDEST)
            if sum(widths.values()) + width > room:
                break
            widths[key] = width
        return widths

    def heading(self, key: str) -> str:
        return f"≠ {key}" if self.differs(key) else key

    def rest_text(self, shown: list[str]) -> str:
        """How many keys are not shown, and whether they differ."""
        more = len(self.all) - len(shown)
        differing = len(self.differing) - sum(map(self.differs, shown))
        verdict = f"{differing:,} different" if differing else "all equal"
        return f"{more:,} more, {verdict}" if more else ""


def _written(server: ServerView) -> Iterator[str]:
    applied = server.log.window(server.last_applied - RECENT_ENTRIES, server.last_applied)
    return (it.command.key for it in reversed(applied) if isinstance(it.command, WRITES))


def _unique(keys: Iterator[str]) -> Iterator[str]:
    seen = set()
    for key in keys:
        if key not in seen:
            seen.add(key)
            yield key


def _has(keys: list[str], key: str) -> bool:
    place = bisect_left(keys, key)
    return place < len(keys) and keys[place] == key


def _place(keys: list[str], key: str, *, belongs: bool) -> None:
    place = bisect_left(keys, key)
    keys[place : place + _has(keys, key)] = [key] if belongs else []
