"""The front page and the page of Figure 8. Each is an exported story inside front.html.

The front page opens on cover.html, whose `data-cover` names the step from which the run plays.
Below the story is the text of pages/index.md, as Sphinx has rendered it.
"""

import re
from html import escape
from pathlib import Path
from string import Template

from msgspec.structs import replace

from widgets import Story
from widgets.example_stories import figure_8, raft_in_five_minutes
from widgets.page.html_export import POLICY
from widgets.play.run_adapter import adapt_run

HERE = Path(__file__).parent
LAB = '<a href="lab/">Play in the lab</a>'
TOUR = '<a href="labs/00_tour.html">Take the tour</a>'
STORIES = {
    "index.html": (
        raft_in_five_minutes,
        f'<a href="figure-8.html">Next story: Figure 8</a>{LAB}{TOUR}',
    ),
    "figure-8.html": (figure_8, f'<a href="labs/05_safety.html">More on safety</a>{LAB}{TOUR}'),
}
"""For each page, its story and the links that appear at the last step."""


def write(folder: Path) -> None:
    """Replace the front page that Sphinx has written to this folder."""
    rendered = (folder / "index.html").read_text(encoding="utf-8")
    [text] = re.findall(r"<article[^>]*>(.*)</article>", rendered, re.DOTALL)
    frame = Template((HERE / "front.html").read_text(encoding="utf-8"))
    cover = (HERE / "cover.html").read_text(encoding="utf-8")
    for name, (make_story, onward) in STORIES.items():
        story = make_story()
        file = folder / name
        story.to_html(file, links=lab_links(story))
        page = file.read_text(encoding="utf-8")
        page = page.replace(escape(POLICY), escape(f"{POLICY}; img-src 'self'"), 1)  # the icon
        head, main, scripts = re.split(r"</head>\s*<body>|(?<=</main>)", page, maxsplit=2)
        parts = {"head": head, "main": main, "scripts": scripts}
        parts["cover"] = cover if name == "index.html" else ""
        file.write_text(frame.substitute(parts, onward=onward, text=text), encoding="utf-8")


def lab_links(story: Story) -> list[str]:
    """For each step, the address of its moment in the lab."""
    run = adapt_run(story.run)
    links = []
    for step in story.steps:
        caption = step.task or step.caption
        shared = replace(run.shared_run(step.at_ms), caption=caption, hide_fates=step.hide_fates)
        links.append(f"lab/{shared.fragment()}")
    return links
