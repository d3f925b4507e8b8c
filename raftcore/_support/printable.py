"""Makes untrusted text safe for a terminal or a table."""


def printable(text: object) -> str:
    r"""Replace control characters and invalid bytes with spaces.

    >>> printable("Zoë\x1b[2J\n\udcff!")
    'Zoë [2J  !'
    """
    return "".join(char if char.isprintable() else " " for char in str(text))
