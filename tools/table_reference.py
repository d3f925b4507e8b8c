"""Writes the description and the columns of each table into docs/use/reference/tables.md.

Each table's section has a pair of markers. The text outside them is written by hand.
"""

from pathlib import Path

from raftcore.recording import Recording
from raftcore.recording.table_schemas import TABLES

PAGE = Path(__file__).parents[1] / "docs/use/reference/tables.md"
BEGIN = "<!-- make tidy writes run.{name} from here -->"
END = "<!-- to here -->"


def describe_table(name: str) -> str:
    """The first paragraph of the table's docstring, and its columns as a Markdown table."""
    docstring = getattr(Recording, name).__doc__
    summary, _, _ = docstring.partition("\n\n")
    lines = [summary, "", "| column | dtype | meaning |", "| --- | --- | --- |"]
    for column_name, column in TABLES[name].items():
        meaning = column.meaning.replace("|", r"\|")
        lines.append(f"| `{column_name}` | {column.dtype} | {meaning} |")
    return "\n".join(lines)


def with_current_tables(page: str) -> str:
    """The text of the page, with the current description of each table between its markers."""
    for name in TABLES:
        begin = BEGIN.format(name=name)
        before, _, rest = page.partition(begin)
        old_description, end, after = rest.partition(END)
        # Without its own END, a section would swallow the next one.
        if not end or "<!--" in old_description:
            raise ValueError(f"{PAGE.name} needs a section with the lines {begin} and {END}")
        page = f"{before}{begin}\n\n{describe_table(name)}\n\n{END}{after}"
    return page


def main() -> None:
    page = PAGE.read_text(encoding="utf-8")
    PAGE.write_text(with_current_tables(page), encoding="utf-8", newline="\n")


if __name__ == "__main__":
    main()
