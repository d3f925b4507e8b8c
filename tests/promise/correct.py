"""Accepts the changes that the fix of a wrong result has made to recorded facts."""

import argparse
import sys
from contextlib import redirect_stderr, redirect_stdout
from io import StringIO

from helpers.paths import ROOT

from promise import record
from promise.topics import TOPICS, current_facts


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("quotation", help="words from the changelog's entry about the fix")
    parser.add_argument("--topic", action="append", choices=TOPICS, help="by default, all")
    args = parser.parse_args()
    if not record.is_quoted(args.quotation, (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")):
        parser.error(
            f"describe the fix in CHANGELOG.md, and quote at least {record.MIN_QUOTED_WORDS} "
            "words of that entry"
        )
    for topic in args.topic or TOPICS:
        correct(topic, args.quotation)


def correct(topic: str, quotation: str) -> None:
    promised = record.promised_facts(topic)
    with redirect_stdout(StringIO()), redirect_stderr(StringIO()):
        current = current_facts(topic)
    changes = record.changed_facts(promised, current)
    sys.stdout.write(f"{topic}: {len(changes)} changed\n{record.describe(changes, promised)}")
    if record.GONE in changes.values():  # a question with a new title must stay in the record
        changes |= {name: value for name, value in current.items() if name not in promised}
    if changes:
        record.add_correction(quotation, topic, changes)


if __name__ == "__main__":
    main()
