"""Makes untrusted text safe for a terminal, a table or a picture."""

import re

_UNPRINTABLE = re.compile(
    r"[\x00-\x1f\x7f-\x9f\u2028\u2029"  # control characters and line breaks
    r"\u202a-\u202e\u2066-\u2069"  # these reorder the text that follows them
    r"\ud800-\udfff\ufffe\uffff]"  # these are invalid in UTF-8 or in XML
)


def printable(text: object) -> str:
    r"""Replace control characters and invalid bytes with spaces.

    Joiners and other invisible characters stay, since some names and emoji need them.

    >>> printable("Zoë\x1b[2J\n\udcff!")
    'Zoë [2J  !'
    """
    return _UNPRINTABLE.sub(" ", str(text))
