"""Texts that some medium would interpret, a run that is full of them, and a reader for each medium.

Every output that can hold a user's text is tested with AWKWARD_TEXTS.
"""

import csv
import re
from collections.abc import Iterator
from contextlib import suppress
from html.parser import HTMLParser
from io import StringIO

from raftcore import Cluster, Refused

FORMULAS = (
    *("=1+1", "+A1", "-1+A1", "@SUM(A1)", " =1", "＝1+1"),
    *("a;=1+1", "a,=1+1", "a; -A1", 'a;"@A1', "a;-1+A1", "a,-1+A1"),
    *("a\t=1+1", "a\n=1+1", "a\r=1+1", "\t=1+1", "\x1b=1+1"),
)
HTML = (
    *("<zz>a</zz>", "</script><zz>", "<!--", "]]><zz>", '"><zz a="', "' zz='", '" zz="'),
    *("&lt;zz&gt;", "&amp;", "&#36;"),
)
PLOTLY = ("<i>a</i>", "a<br>b", "<a href='#'>a</a>", "<extra></extra>", "%{x}", "%{meta}")
MATHS = ("$x^2$", "$$x$$", r"\(x\)", r"\begin{a}x\end{a}")
MARKDOWN = ("**a** _b_", "[a](#b)", "`a` | b", "# a")
TEMPLATES = ("{0} {a}", "{{ 7 * 7 }}", "%s %(a)s", "${a}")
QUOTES = ("'a", "a;'b", '"a"', "a\\", "“a”")
HIDDEN = ("a\x00b", "\x1b[2J", "a\u2028b", "\u202eabc", "\u2067a", "\ufeffa", "a\uffff")
OTHER_TYPES = ("007", "1e3", "2024-01-02", "NA", "Zoë 👩‍🔬")

AWKWARD_TEXTS = (
    *FORMULAS,
    *HTML,
    *PLOTLY,
    *MATHS,
    *MARKDOWN,
    *TEMPLATES,
    *QUOTES,
    *HIDDEN,
    *OTHER_TYPES,
)
PRINTABLE_TEXTS = tuple(text for text in AWKWARD_TEXTS if text.isprintable())
"""Those that may name a region, or be a caption."""

CONTROLS = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029\u202a-\u202e\u2066-\u2069\uffff]")
"""Characters that have no picture, or that reorder the text after them."""

_VOID_TAGS = ("br", "hr", "img", "input", "meta")


def refuse(store, reason: str):
    store["reason"] = reason
    raise Refused(reason)


def echo(store, text: str):
    store["echo"] = text
    return text


def awkward_run(*texts: str) -> Cluster:
    """A run with these texts as keys, values, arguments, results, printed lines and violations.

    The first one that can name a region does so.
    """

    async def user(client):
        for text in texts:
            print(text)  # the run records it
            await client.set(text, text)
            await client.get(text)
            await client.cas(text, [text], {text: text})
            await client.call("echo", text)
            with suppress(Refused):
                await client.call("refuse", text)

    def has_no_echo(store):
        assert "echo" not in store, store["echo"]

    region = next((text for text in texts if text in PRINTABLE_TEXTS), "us")
    cluster = Cluster(
        seed=1,
        regions={region: ["S1", "S2"], "eu": ["S3"]},
        round_trips_ms={(region, "eu"): 20},
        commands=[echo, refuse],
        invariants=[has_no_echo],
    )
    cluster.run_until_elected()
    cluster.start_workload(user, clients=1)
    cluster.run_until_finished()
    cluster.partition({"S1", "S2"}, {"S3"})
    cluster.run_for(100)
    return cluster


def formulas_in(contents: bytes) -> Iterator[str]:
    """The cells of a CSV file that a spreadsheet would calculate, with any usual separator."""
    for separator in ",;\t":
        lines = StringIO(contents.decode("utf-8-sig"), newline="")
        for row in csv.reader(lines, delimiter=separator):
            for cell in row:
                is_formula = re.match(r"[\x00-\x20]*[=+@＝-]", cell)
                if is_formula and not re.fullmatch(r"[+-][\d.]+", cell):
                    yield cell


def as_plotly_shows(markup: str) -> str:
    """The text that plotly.js draws, without what it takes for a template, TeX or a tag."""
    text = re.sub(r"%\{[^}]*\}|\$[^$]*\$|<[^<>]*>", "", markup)
    characters = {"amp": "&", "lt": "<", "gt": ">"}
    return re.sub(
        r"&(?:#(\d+)|(amp|lt|gt));",
        lambda entity: chr(int(entity[1])) if entity[1] else characters[entity[2]],
        text,
    )


class ParsedHtml(HTMLParser):
    """What a browser makes of a page, or of a cell's output.

    Attributes:
        names: The names of all tags and attributes.
        text: The text outside scripts and styles.
        typeset_text: The part of it in which Jupyter looks for formulas.
    """

    def __init__(self, html: str) -> None:
        super().__init__()
        self.names: set[str] = set()
        self.text = ""
        self.typeset_text = ""
        self._open_tags: list[tuple[str, str]] = []
        self.feed(html)
        self.close()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.names |= {tag, *dict(attrs)}
        if tag not in _VOID_TAGS:
            self._open_tags.append((tag, dict(attrs).get("class") or ""))

    def handle_endtag(self, tag: str) -> None:
        if tag not in _VOID_TAGS:
            open_tag, _ = self._open_tags.pop()
            assert open_tag == tag

    def handle_data(self, data: str) -> None:
        if any(tag in ("script", "style") for tag, _ in self._open_tags):
            return
        self.text += data
        if not any(tag == "code" or "mathjax_ignore" in names for tag, names in self._open_tags):
            self.typeset_text += data
