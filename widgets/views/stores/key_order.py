"""The order of the keys in the stores' table. The list may be long, so it is never copied."""

from bisect import bisect_right

from widgets.views.stores.stores import place_of


class KeyOrder:
    """The sorted `keys`, with `top_keys`, a sorted subset of them, moved to the top."""

    def __init__(self, keys: list[str], top_keys: list[str]) -> None:
        self._keys = keys
        self._top_keys = top_keys
        self._count_by_top_place: dict[int, int] = {}

    def place_of(self, key: str) -> int:
        """Where the key is, or where it would be inserted."""
        top_place = place_of(self._top_keys, key)
        if self._top_keys[top_place : top_place + 1] == [key]:
            return top_place
        return len(self._top_keys) + place_of(self._keys, key) - top_place

    def key_at(self, place: int) -> str:
        top_count = len(self._top_keys)
        if place < top_count:
            return self._top_keys[place]
        other_place = place - top_count
        moved_count = bisect_right(range(top_count), other_place, key=self._other_keys_before)
        return self._keys[other_place + moved_count]

    def _other_keys_before(self, top_place: int) -> int:
        """How many of the keys that have not moved sort before this top key."""
        if top_place not in self._count_by_top_place:
            sorted_place = place_of(self._keys, self._top_keys[top_place])
            self._count_by_top_place[top_place] = sorted_place - top_place
        return self._count_by_top_place[top_place]
