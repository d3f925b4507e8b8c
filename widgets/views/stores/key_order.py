"""The order of the keys in the stores' table. The list may be long, so it is never copied."""

from bisect import bisect_left

from widgets.views.stores.stores import place_of


class KeyOrder:
    """The sorted `keys`, with `top_keys`, a sorted few of them, moved to the top."""

    def __init__(self, keys: list[str], top_keys: list[str]) -> None:
        self._keys = keys
        self._top_keys = top_keys
        self._vacated_places = [place_of(keys, key) for key in top_keys]

    def place_of(self, key: str) -> int:
        """Where the key is, or where it would be inserted."""
        if key in self._top_keys:
            return self._top_keys.index(key)
        place = place_of(self._keys, key)
        return len(self._top_keys) + place - bisect_left(self._vacated_places, place)

    def key_at(self, place: int) -> str:
        if place < len(self._top_keys):
            return self._top_keys[place]
        sorted_place = place - len(self._top_keys)
        for vacated_place in self._vacated_places:
            if vacated_place <= sorted_place:
                sorted_place += 1
        return self._keys[sorted_place]
