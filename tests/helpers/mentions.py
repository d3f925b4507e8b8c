"""Asserts the facts in a message without pinning its wording."""

import re


class Mentions:
    """Equal to any text that contains these facts in this order, in the manner of pytest.approx.

    "…" separates the facts. They match whole words, so "index 1" does not match "index 12".
    """

    def __init__(self, facts: str) -> None:
        self._facts = facts
        parts = (re.escape(fact.strip()) for fact in facts.split("…"))
        self._pattern = ".*".join(rf"(?:\b|(?=\W)){part}(?:\b|(?<=\W))" for part in parts)

    def __eq__(self, text: object) -> bool:
        return isinstance(text, str) and re.search(self._pattern, text, re.DOTALL) is not None

    __hash__ = None  # type: ignore[assignment]

    def __repr__(self) -> str:
        return f"Mentions({self._facts!r})"
