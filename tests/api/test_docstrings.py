"""Public docstrings use Google's sections, and their Args agree with the signatures."""

import inspect
import re
from collections.abc import Iterator
from typing import Any

from helpers.needs import needs_posix
from helpers.public_modules import public_definitions


def mistakes(value: Any) -> Iterator[str]:
    text = inspect.cleandoc(value.__doc__ or "")
    if re.search(r"\bRaises\s", text):
        yield "errors belong in a section Raises"
    if section := re.search(r"(?ms)^Args:\n(.*?)(?=^\S|\Z)", text):
        described = re.findall(r"(?m)^    \**(\w+):", section[1])
        has_init = inspect.isclass(value) and inspect.isfunction(value.__init__)
        parameters = inspect.signature(value.__init__ if has_init else value).parameters
        expected = [name for name in parameters if name not in ("self", "cls")]
        if sorted(described) != sorted(expected):
            yield f"Args has {described}, but the signature has {expected}"


@needs_posix("raftcore.live")
def test_args_match_the_signature_and_errors_have_a_section():
    public = public_definitions()
    assert {"raftcore.Cluster.crash", "widgets.Lab.run", "widgets.course.predict"} <= set(public)
    found = [f"{name}: {mistake}" for name, value in public.items() for mistake in mistakes(value)]
    assert not found, "\n".join(found)
