"""Makes text from strangers safe for a terminal or a table."""


def printable(text: object) -> str:
    r"""It as one line, with a space for each control character or byte that is not valid text.

    >>> printable("Zoë\x1b[2J\n\udcff!")
    'Zoë [2J  !'
    """
    return "".join(sign if sign.isprintable() else " " for sign in str(text))
