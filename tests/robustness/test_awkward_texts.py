"""A user's text stays text in every CSV file, figure, picture and page."""

import json
import re
from collections.abc import Iterator
from functools import cache
from xml.etree import ElementTree as ET

import pandas as pd
import pytest
from helpers.awkward_texts import (
    AWKWARD_TEXTS,
    CONTROLS,
    HTML,
    MATHS,
    PLOTLY,
    PRINTABLE_TEXTS,
    ParsedHtml,
    as_plotly_shows,
    awkward_run,
    formulas_in,
)
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace
from nbconvert.filters import markdown2html

from raftcore import Cluster, ConfigError, RaftLabError
from raftcore._support.spreadsheet import escape_formulas
from raftcore.course import CHALLENGES, EXERCISES
from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.common.tasks import ExerciseTask
from raftcore.course.classroom.teacher import handout
from raftcore.course.classroom.teacher.course_file import Course
from raftcore.course.classroom.teacher.gradebook import Gradebook
from raftcore.course.classroom.teacher.results import write_results
from raftcore.course.classroom.teacher.uploads import Collected, Submission
from raftcore.course.grading import Grade, Result
from raftcore.course.submissions.outcome import Outcome
from widgets import Lab, LivePlot, Step, Story, figures, to_html
from widgets.views.lab_svg import moment_svg

every_text = pytest.mark.parametrize("text", AWKWARD_TEXTS, ids=ascii)
every_markup = pytest.mark.parametrize("text", [*HTML, *PLOTLY, *MATHS], ids=ascii)
run_with = cache(awkward_run)


def assert_no_markup(html: str) -> ParsedHtml:
    page = ParsedHtml(html)
    assert not page.names & {"zz", "extra"}
    assert "<i>a</i>" not in re.sub(r"(?s)<script.*?</script>", "", html)
    return page


def assert_shown(text: str, shown_text: str) -> None:
    """The text is there as it was written, apart from characters that can't be shown."""
    for part in CONTROLS.split(text):
        assert part.strip() in shown_text


def test_servers_and_clients_have_no_awkward_names(subtests: pytest.Subtests):
    cluster = Cluster(size=1)
    for text in AWKWARD_TEXTS:
        with subtests.test(ascii(text)):
            with pytest.raises(RaftLabError):
                cluster.client(text).set("x", 1)
            with pytest.raises(RaftLabError):
                cluster.add_server(text)


# ---- CSV

GUIDES_PATTERN = r"(^|[,;\t\r\n])'"


def test_no_table_has_a_formula(tmp_path):
    run_with(*AWKWARD_TEXTS).recording.to_csv(tmp_path)
    for file in tmp_path.iterdir():
        assert list(formulas_in(file.read_bytes())) == [], file.name


def test_the_guides_recipe_restores_each_text_of_a_csv_file(tmp_path):
    run_with(*AWKWARD_TEXTS).recording.to_csv(tmp_path)
    operations = pd.read_csv(
        tmp_path / "operations.csv", dtype=str, keep_default_na=False, engine="python"
    )
    keys = operations.query("operation == 'set'")["key"]
    assert tuple(keys.str.replace(GUIDES_PATTERN, r"\1", regex=True)) == AWKWARD_TEXTS


@given(st.lists(st.text("=+-@,;\t\r\n\"' 1a]\x1b", max_size=6), min_size=1, max_size=4))
def test_no_mix_of_separators_and_signs_is_a_formula_and_each_can_be_restored(cells):
    escaped_cells = list(map(escape_formulas, cells))
    table = pd.DataFrame([["C1", *escaped_cells, "ok"]])
    contents = table.to_csv(index=False, lineterminator="\r\n").encode()
    assert list(formulas_in(contents)) == []
    assert [re.sub(GUIDES_PATTERN, r"\1", cell) for cell in escaped_cells] == cells


def test_negative_numbers_in_a_csv_file_are_unchanged(tmp_path):
    cluster = Cluster(size=1)
    for value in (-1, -2.5e-07, [-1, -2.5, -3]):
        cluster.client().set("x", value)
    cluster.recording.to_csv(tmp_path)
    assert b"'" not in (tmp_path / "operations.csv").read_bytes()


# ---- figures


def labels_of(properties: object, name: str = "") -> Iterator[str]:
    """All that plotly would draw as text, from a figure's dict."""
    if isinstance(properties, dict):
        for key, value in properties.items():
            yield from labels_of(value, key)
    elif isinstance(properties, list | tuple):
        for value in properties:
            yield from labels_of(value, name)
    elif isinstance(properties, str) and name in ("text", "hovertext", "ticktext", "name", "x"):
        yield properties


def shown_labels(figure) -> list[str]:
    labels = list(labels_of(figure.to_dict()))
    for label in labels:
        assert not re.search(r"<(zz|i|a|extra|/script)\b|%\{|\$", label)
        assert not CONTROLS.search(label)
    return list(map(as_plotly_shows, labels))


@pytest.mark.sample(every=3)
@every_markup
def test_figures_of_a_run_show_keys_and_values_as_written(text):
    run = run_with(text)
    word = max(re.split(r"""["'\\ ]""", text), key=len)  # a view may put the text in quotes
    for draw in (figures.kv_store, figures.log_grid, figures.timeline, figures.history_figure):
        assert word in "".join(shown_labels(draw(run))), draw.__name__
    shown_labels(figures.commit_index(run))


def test_figures_of_a_run_with_all_texts_have_no_markup():
    run = run_with(*AWKWARD_TEXTS)
    for draw in (figures.log_grid, figures.timeline, figures.history_figure, figures.commit_index):
        shown_labels(draw(run))
    for text in AWKWARD_TEXTS:
        shown_labels(figures.kv_store(run, keys=[text]))
    shown_labels(LivePlot(run).figure)


@pytest.mark.sample(every=3)
@every_text
def test_figures_of_a_campaign_show_columns_and_parameters_as_written(text):
    x, y, by = f"x {text}", f"y {text}", f"by {text}"
    table = pd.DataFrame({x: [text, text], y: [1.0, 2.0], by: [text, text]})

    sweep = figures.sweep(table, x, y, by)
    distributions = figures.distributions(table, y, by)
    for figure in (sweep, distributions):
        shown_labels(figure)
        layout = figure.layout
        for title in (layout.title, layout.xaxis.title, layout.legend.title):
            assert_shown(text, as_plotly_shows(title.text))
        assert_shown(text, as_plotly_shows(figure.data[0].name))
    assert_shown(text, as_plotly_shows(sweep.layout.yaxis.title.text))
    assert_shown(text, as_plotly_shows(sweep.data[0].x[0]))
    assert sweep.layout.xaxis.type == "category"  # plotly would take 007 for 7

    table[y] = float("nan")
    assert_shown(text, "".join(shown_labels(figures.sweep(table, x, y))))


@pytest.mark.sample(every=4)
@pytest.mark.parametrize(
    "text", [*AWKWARD_TEXTS, "extent", "names at the ends", "at_ms"], ids=ascii
)
def test_a_live_plot_has_a_line_for_any_name(text):
    cluster = Cluster(size=1)
    cluster.run_for(10)
    plot = LivePlot(cluster, lambda _cluster: {text: 7})
    shown_labels(plot.figure)
    [line] = [trace for trace in plot.figure.data if trace.mode == "lines"]
    assert_shown(text, as_plotly_shows(line.name))
    assert set(line.y) == {7}
    assert plot.data.iloc[-1].tolist() == [10, 7]
    assert_shown(text, picture_text(plot.static_svg(cluster.view)))


# ---- still pictures and outputs of cells


def picture_text(svg: str) -> str:
    assert_no_markup(svg)
    return "".join(ET.fromstring(svg).itertext())


@pytest.mark.sample(every=3)
@every_text
def test_still_pictures_are_valid_and_have_no_markup(text):
    run = run_with(text)
    for svg in (moment_svg(run.view), Lab(run, playing=False)._saved_svg(run.view)):
        assert not CONTROLS.search(picture_text(svg))


@every_markup
def test_no_output_of_a_cell_has_markup_or_maths(text):
    run = run_with(text)
    for shown in (run, run.servers, run.servers["S1"].log, run.config, awkward_grade(text)):
        page = assert_no_markup(shown._repr_html_())
        assert not re.search(r"[$\\]", page.typeset_text), type(shown)
    assert text not in run.recording._repr_markdown_()


# ---- pages


def test_an_exported_page_has_no_markup(tmp_path):
    for run in (run_with(*AWKWARD_TEXTS), *map(run_with, HTML)):
        to_html(run, tmp_path / "run.html")
        html = (tmp_path / "run.html").read_text(encoding="utf-8")
        assert_no_markup(html)
        assert "<zz" not in html


@pytest.mark.sample(every=3)
@every_text
def test_a_story_shows_its_title_and_captions_as_written_or_refuses_them(text, tmp_path):
    try:
        story = Story(text, run_with("a"), [Step(0, text)])
    except ConfigError:
        assert text not in PRINTABLE_TEXTS
        return
    story.to_html(tmp_path / "story.html")
    assert_shown(text, assert_no_markup((tmp_path / "story.html").read_text("utf-8")).text)
    lab = story.lab()
    assert_shown(text, picture_text(lab._saved_svg(story.run.view)))


def awkward_grade(text: str) -> Grade:
    criteria = (Result(text, text, 0, 1, text), Result("b", "", 1, 1, text))
    return Grade(text, criteria, text, (text,), text, path=text)


@every_text
def test_the_results_of_a_class_show_names_and_code_as_written(text, tmp_path):
    task = ExerciseTask("01")
    course = Course(
        title=text,
        students=(Student("ada", text, text),),
        assignments=(Assignment("rules", 10, ("01",)),),
    )
    book = Gradebook(course, notes=[text])
    book.collected["rules"] = Collected({"ada": Submission()})
    book.marks["rules", "ada", task] = Outcome(
        task.no_points(text), text, {"01.py": text}, remarks=(text,)
    )
    write_results(book, tmp_path)

    pages = list(tmp_path.rglob("*.html"))
    tables = list(tmp_path.glob("*.csv"))
    assert len(pages) == len(tables) == 2
    for page in pages:
        assert_shown(text, assert_no_markup(page.read_text(encoding="utf-8")).text)
    for table in tables:
        assert list(formulas_in(table.read_bytes())) == []


@pytest.mark.sample(every=3)
@every_text
def test_a_handout_shows_a_teachers_titles_as_written(text, tmp_path, monkeypatch):
    title = f"{text} title"
    criteria = tuple(
        replace(criterion, name=f"{text} criterion", section=f"{text} section")
        for criterion in EXERCISES["01"].criteria
    )
    exercise = replace(EXERCISES["01"], number="99", title=title, section=text, criteria=criteria)
    monkeypatch.setitem(EXERCISES, "99", exercise)
    monkeypatch.setitem(CHALLENGES, title, CHALLENGES["Two leaders"])
    monkeypatch.setattr(handout, "try_own_tasks", lambda *_arguments: [])  # both are slow
    monkeypatch.setattr(handout, "lab_archive", lambda **_options: ("lab.zip", b""))
    assignment = Assignment("_week_1_", exercises=("99",), challenges=(title,))
    handout.write_handout(Course(title=title, assignments=(assignment,)), tmp_path / "new")

    documents = [(tmp_path / "new/README.md").read_text(encoding="utf-8")]
    for notebook in sorted(tmp_path.rglob("*.ipynb")):
        cells = json.loads(notebook.read_bytes())["cells"]
        prose = [cell["source"] for cell in cells if cell["cell_type"] == "markdown"]
        documents.append("\n\n".join(prose))
    readme, exercise_page, homework = (assert_no_markup(markdown2html(text)) for text in documents)
    for page in (readme, exercise_page, homework):
        assert_shown(title, page.text)
        assert not re.search(r"[$\\]", page.typeset_text)
    assert "_week_1_" in readme.text
    assert_shown(f"{text} criterion", exercise_page.text)
    assert_shown(f"{text} section", exercise_page.text)
