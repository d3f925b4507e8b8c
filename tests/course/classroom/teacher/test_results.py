"""The tables and pages of a class, from marks that are made by hand."""

from pathlib import Path

import pytest
from helpers.classes import QUESTION, read_table, write_files
from msgspec.structs import replace

from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.common.homework import answer_grade
from raftcore.course.classroom.common.tasks import ExerciseTask, PartTask, QuestionTask
from raftcore.course.classroom.teacher.class_grading import (
    GradingJob,
    Mark,
    NotGraded,
    check_criteria,
)
from raftcore.course.classroom.teacher.course_file import Course
from raftcore.course.classroom.teacher.gradebook import Gradebook
from raftcore.course.classroom.teacher.results import make_cache, write_results
from raftcore.course.classroom.teacher.teacher_notes import teacher_notes
from raftcore.course.classroom.teacher.uploads import Collected, Submission
from raftcore.course.grading import Grade, Result
from raftcore.course.grading.grade import HALVED, UNSAFE, UNTESTED
from raftcore.course.submissions.outcome import MAX_MESSAGE_LENGTH, GraderError, Outcome
from raftcore.errors import ConfigError

TASK = ExerciseTask("01")
FIRST = TASK.no_points("").criteria[0]


def without_the_first_criterion(student: str) -> Outcome:
    grade = replace(TASK.no_points(f"<i>mistake of {student}"), path=f"<i>path of {student}")
    first, *others = grade.criteria
    criteria = first, *(replace(other, points=other.max_points) for other in others)
    sources = {"01.py": f"<script>code of {student}"}
    return Outcome(replace(grade, criteria=criteria), "01.py", sources, ("<i>a copy",), b"a replay")


@pytest.fixture
def book(tmp_path: Path) -> Gradebook:
    marks: dict[str, Mark] = {
        "ada": without_the_first_criterion("ada"),
        "=bob": without_the_first_criterion("bob"),
        "eve": NotGraded("OSError: /home/teacher"),
        "joe": Outcome(TASK.no_points("Nothing was handed in.")),
    }
    assignments = Assignment("rules", 10, ("01",)), Assignment("quiz", questions=(QUESTION,))
    made = Gradebook(Course(students=tuple(map(Student, marks)), assignments=assignments))
    made.collected["rules"] = Collected(dict.fromkeys(marks.keys() - {"joe"}, Submission()))
    made.collected["quiz"] = Collected(dict.fromkeys(marks, Submission()))
    for student, mark in marks.items():
        made.marks["rules", student, TASK] = mark
        made.marks["quiz", student, QuestionTask(QUESTION)] = Outcome(answer_grade(QUESTION, 1, ""))
    write_results(made, tmp_path)
    return made


@pytest.mark.usefixtures("book")
def test_totals_are_weighted_and_empty_where_the_grader_has_failed() -> None:
    rules = (20 - FIRST.max_points) / 2
    rows = read_table(Path("totals.csv"))
    assert float(rows["ada"]["total"]) == float(rows["'=bob"]["total"]) == rules + 1
    assert list(rows["eve"].values()) == ["eve", "", "", "1", "", "rules: not graded"]
    assert list(rows["joe"].values()) == ["joe", "", "0", "1", "1", "rules: missing"]
    assert read_table(Path("grades.csv"))["eve"]["points"] == ""


@pytest.mark.usefixtures("book")
def test_a_students_folder_has_nothing_of_others_and_no_remarks() -> None:
    page = Path("feedback/ada/index.html").read_text(encoding="utf-8")
    assert "1  &lt;script&gt;code of ada" in page
    assert "&lt;i&gt;path of ada" in page
    assert not any(word in page for word in ("bob", "joe", "a copy", "<i>", "../"))
    assert 'srcdoc="a replay"' in page
    assert Path("feedback/ada/rules-exercise-01.html").read_bytes() == b"a replay"
    assert "/home/teacher" not in Path("feedback/eve/index.html").read_text(encoding="utf-8")


@pytest.mark.usefixtures("book")
@pytest.mark.parametrize("page", ["grades.html", "feedback/ada/index.html"])
def test_a_page_formats_a_listing_as_a_notebook_does(page: str) -> None:
    grade = without_the_first_criterion("ada").grade
    assert grade.path_html() in grade._repr_html_()
    assert grade.path_html() in Path(page).read_text(encoding="utf-8")


def test_a_zero_is_listed_for_code_but_not_for_a_wrong_answer(book: Gradebook) -> None:
    code = Outcome(TASK.no_points("It always refuses."), "01.py", {"01.py": "code"})
    answer = Outcome(answer_grade(QUESTION, 0, ""), "answer.json")
    book.enter(GradingJob("rules", "ada", TASK, {}), code)
    book.enter(GradingJob("quiz", "ada", QuestionTask(QUESTION), {}), answer)
    [note] = (note for note in teacher_notes(book) if "ada" in note)
    assert all(fact in note for fact in ("ada", TASK.title, "always refuses"))


def test_a_copy_is_among_what_the_teacher_should_look_at(book: Gradebook) -> None:
    book.enter(GradingJob("rules", "ada", TASK, {}), without_the_first_criterion("ada"))
    [note] = (note for note in teacher_notes(book) if "ada" in note)
    assert all(fact in note for fact in ("ada", TASK.title, "a copy"))


@pytest.mark.usefixtures("book")
def test_the_teacher_sees_sources_remarks_replays_and_failures() -> None:
    page = Path("grades.html").read_text(encoding="utf-8")
    shown = "&gt;code of bob", "&gt;a copy", "feedback/%3Dbob/rules-exercise-01.html", "OSError"
    assert all(text in page for text in shown)
    assert "&lt;i&gt;path of bob" in page
    assert not any(tag in page for tag in ("<script>", "<i>"))
    assert Path("sources/rules/exercise-01/python/ada/01.py").read_text() == "<script>code of ada"


def test_a_missing_submission_is_no_frequent_mistake(book: Gradebook) -> None:
    assert [(mistake.cause, mistake.students) for mistake in book.mistakes()] == [(FIRST.name, 2)]


@pytest.mark.parametrize("text", [UNSAFE, UNTESTED, HALVED])
def test_the_consequence_of_a_mistake_is_not_another_mistake(book: Gradebook, text: str) -> None:
    grade = without_the_first_criterion("ada").grade
    *others, last = grade.criteria
    criteria = *others, replace(last, points=0, text=text)
    book.marks["rules", "ada", TASK] = Outcome(replace(grade, criteria=criteria))
    assert [mistake.cause for mistake in book.mistakes()] == [FIRST.name]


def test_every_message_of_a_grade_is_limited() -> None:
    text = "x" * 2 * MAX_MESSAGE_LENGTH
    outcome = Outcome(replace(TASK.no_points(text), why_unsafe=text))
    assert text not in str(outcome.with_short_messages().grade)


def test_different_reasons_for_no_points_are_counted_apart(book: Gradebook) -> None:
    told = {"ada": "Line 2 of a.py: typo", "=bob": "Line 7 of b.py: typo", "eve": "It is damaged."}
    for student, why in told.items():
        book.marks["rules", student, TASK] = Outcome(TASK.no_points(why), "a.py")
    counted = [(mistake.students, mistake.example) for mistake in book.mistakes()]
    assert counted == [(2, told["ada"]), (1, told["eve"])]


def test_mistakes_in_the_project_are_counted_once_by_their_cause() -> None:
    causes = {"ada": "forgets", "bob": "votes twice", "eve": "votes twice"}
    task = PartTask("elections")
    assignment = Assignment("one", project=(task.name,))
    book = Gradebook(Course(students=tuple(map(Student, causes)), assignments=(assignment,)))
    book.collected["one"] = Collected(dict.fromkeys(causes, Submission()))
    for student, cause in causes.items():
        grade = task.no_points(f"The run of {student}")
        criteria = tuple(replace(result, cause=cause) for result in grade.criteria)
        book.marks["one", student, task] = Outcome(replace(grade, criteria=criteria), "raft.py")
    counted = [(mistake.cause, mistake.students) for mistake in book.mistakes()]
    assert counted == [("votes twice", 2), ("forgets", 1)]


def test_nothing_stays_of_a_student_who_has_left(book: Gradebook, tmp_path: Path) -> None:
    write_results(replace(book, course=replace(book.course, students=(Student("joe"),))), tmp_path)
    assert not list(tmp_path.rglob("ada"))


def test_results_replace_no_other_files(tmp_path: Path) -> None:
    write_files(tmp_path, {"feedback/of_nbgrader.html": ""})
    with pytest.raises(ConfigError, match="other files"):
        make_cache(tmp_path)


@pytest.mark.parametrize(
    "criteria",
    [
        (Result("Mine", "", 20, 20, ""),),
        tuple(replace(criterion, points=1000) for criterion in TASK.no_points("").criteria),
    ],
)
def test_points_that_do_not_fit_the_task_are_refused(criteria: tuple[Result, ...]) -> None:
    with pytest.raises(GraderError, match=r"not fit.*exercise 01"):
        check_criteria(TASK, Outcome(Grade("answer_request_vote", criteria)))


def test_a_long_name_of_a_source_does_not_stop_the_results(book: Gradebook, tmp_path: Path) -> None:
    book.marks["rules", "ada", TASK] = Outcome(TASK.no_points(""), sources={"é" * 300: "mine"})
    write_results(book, tmp_path)
    assert [file.read_text() for file in tmp_path.glob("sources/*/*/python/ada/*")] == ["mine"]


def test_sources_with_similar_paths_are_all_saved(book: Gradebook, tmp_path: Path) -> None:
    names = ["a/b.py", "a.b.py", "c/b.py", *(f"{start}{'x' * 99}.py" for start in "ab")]
    sources = {name: name for name in names}
    book.marks["rules", "ada", TASK] = Outcome(TASK.no_points(""), sources=sources)
    write_results(book, tmp_path)
    assert {file.read_text() for file in tmp_path.glob("sources/*/*/python/ada/*")} == set(names)


@pytest.mark.parametrize("has_full_points", [True, False])
def test_competing_definitions_matter_only_if_points_are_lost(has_full_points: bool) -> None:
    outcome = Outcome(answer_grade(QUESTION, int(has_full_points), ""), "a.py, and not b.py")
    assert bool(outcome.with_rivals_flagged().remarks) != has_full_points
