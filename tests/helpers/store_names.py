"""Reads the names in a heading of kvStore."""

import re


def servers_named(text: str) -> list[str]:
    """The servers in a text such as "S1 S3 stale", with all those of each range."""
    ranges = re.findall(r"S(\d+)(?:\N{EN DASH}S(\d+))?", text)
    return [
        f"S{number}"
        for first, last in ranges
        for number in range(int(first), int(last or first) + 1)
    ]
