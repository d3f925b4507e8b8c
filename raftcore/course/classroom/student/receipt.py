"""Finds the work for each task in a student's folder, and says what the grader will make of it.

What needs the student's attention is in capitals, since a receipt is plain text.
"""

import json
import shutil
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cached_property, partial
from pathlib import Path
from typing import NamedTuple

from raftcore._support.reprs import short_repr
from raftcore.course.classroom.common.assignment import Assignment
from raftcore.course.classroom.common.homework import grade_challenge, grade_question, run_file
from raftcore.course.classroom.common.needed_files import (
    ExerciseFiles,
    code_text,
    exercise_files,
    notebook_name,
    notebook_of,
    packed_contents,
    possible_rafts,
)
from raftcore.course.classroom.student.trial_grading import TrialGrade, trial_grades
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.grade import no_points
from raftcore.course.predictions import QUESTIONS
from raftcore.course.predictions.saved_answers import SavedAnswer, is_meant_as_answers, load_answers
from raftcore.course.project.project_files import NO_RAFT, find_raft, is_starter
from raftcore.course.project.student_file import load_raft
from raftcore.course.student_seed import is_same_id
from raftcore.course.submissions.exercise_grading import MAX_BYTES
from raftcore.course.submissions.outcome import Outcome
from raftcore.errors import FileError, RuleError
from raftcore.nodes.program import why_no_programs
from raftcore.vocabulary.wording import counted, join_with_and

REDO = "If your id is right now, run this task's cell again, and do it once more."

TITLES = {
    "questions": 'Question "{}"',
    "challenges": 'Challenge "{}"',
    "exercises": "Exercise {}",
    "project": "Project ({})",
}


class Work(NamedTuple):
    """What a folder has for one task.

    Attributes:
        state: The receipt's sentences about it.
        amount: Its points. A project has none before the teacher's runs, so there it is its lines.
        max_points: None for the project.
        own_notebook: For an exercise, the name and the code of a notebook with only its solution.
    """

    state: str
    amount: int = 0
    max_points: int | None = None
    own_notebook: tuple[str, str] | None = None

    @property
    def is_full(self) -> bool:
        return self.amount == self.max_points

    def is_better_than(self, other: Work) -> bool:
        """Whether it has more points, or twice the code."""
        return self.amount > other.amount * (2 if self.max_points is None else 1)


def title_of(kind: str, name: str) -> str:
    """A task's title in the receipt. `kind` is a field of `Assignment`."""
    return TITLES[kind].format(name)


class Survey:
    """Looks at the `files` in a folder for one student. `copy` is an empty folder for trials.

    Attributes:
        problems: A line for each file that may hold work, but can't be read.
    """

    def __init__(self, folder: Path, files: Sequence[Path], student: str, copy: Path) -> None:
        self.problems: list[str] = []
        self._folder = folder
        self._files = files
        self._student = student
        self._copy = copy
        self._needed_files: dict[str, set[Path]] = defaultdict(set)
        """The files of each task by its title, and under "" those that are damaged."""
        self._needed_cells: dict[Path, dict[int, str]] = defaultdict(dict)
        """The cells that count, of the notebooks that are not the assigned ones."""

    def works(self, assignment: Assignment) -> Iterator[tuple[str, Work]]:
        """The title and the work of each task."""
        for question in assignment.questions:
            yield title_of("questions", question), self._question_work(question)
        for challenge in assignment.challenges:
            yield title_of("challenges", challenge), self._challenge_work(challenge)
        # The project comes before the exercises, whose graders will see its files too.
        project_title = title_of("project", ", ".join(assignment.project))
        project_work = self._project_work(project_title) if assignment.project else None
        yield from self._exercise_works([EXERCISES[number] for number in assignment.exercises])
        if project_work:
            yield project_title, project_work

    def contents_for(self, titles: Collection[str]) -> dict[str, bytes]:
        """What a ZIP file must hold for these tasks, by path. Call `works` first."""
        contents = self._answers_for(titles)
        for file in set[Path]().union(*(self._needed_files[title] for title in ("", *titles))):
            if cells := self._needed_cells.get(file):
                contents[self._name(file)] = notebook_of(cells)
            else:
                contents[self._name(file)] = packed_contents(file)
        return contents

    def _name(self, file: Path) -> str:
        return file.relative_to(self._folder).as_posix()

    def _read_all[T](self, read: Callable[[Path], T], *suffixes: str) -> dict[Path, T]:
        """What `read` makes of each file with such a suffix, unless it is of another kind."""
        values = {}
        for file in (file for file in self._files if file.suffix in suffixes):
            try:
                values[file] = read(file)
            except OSError as error:
                self.problems.append(
                    f"{self._name(file)}: NOT PACKED, since it can't be read ({error.strerror})."
                )
            except FileError:
                if is_meant_as_answers(file):
                    self._pack_damaged(file)
        return values

    def _pack_damaged(self, file: Path) -> None:
        """With the file, the teacher sees that there was work, and does not give it 0 points."""
        self.problems.append(f"{self._name(file)}: CAN'T BE READ. It is damaged.")
        self._needed_files[""].add(file)

    # ---- questions and challenges

    @cached_property
    def _answers(self) -> dict[Path, tuple[SavedAnswer, ...]]:
        return self._read_all(load_answers, ".json")

    def _question_work(self, question: str) -> Work:
        outcome = grade_question(tuple(self._answers), question, self._student)
        state = self._question_state(question, outcome)
        return Work(state, outcome.grade.points, outcome.grade.max_points)

    def _question_state(self, question: str, outcome: Outcome) -> str:
        points = f"{outcome.grade.points} of {outcome.grade.max_points}"
        if outcome.counted:
            return f"answered, {points}."
        answers = (answer for answers in self._answers.values() for answer in answers)
        ids = {answer.student for answer in answers if answer.question == question}
        if any(is_same_id(name, self._student) for name in ids) or ids == {""}:
            return f"DOES NOT COUNT, {points}. {outcome.grade.first_difference}"
        if other_ids := sorted(ids - {""}):
            names = ", ".join(map(short_repr, other_ids))
            return f"DONE WITH ANOTHER ID ({names}), {points}. {REDO}"
        return f"NOT ANSWERED, {points}."

    def _answers_for(self, titles: Collection[str]) -> dict[str, bytes]:
        """The files with only this student's answers to the questions that have these titles."""
        contents = {}
        has_questions = any(title_of("questions", text) in titles for text in QUESTIONS)
        for file, answers in self._answers.items() if has_questions else ():
            # They are copied as JSON, so that they stay in the format of their file's version.
            document = json.loads(file.read_bytes())
            document["answers"] = [
                entry
                for entry, answer in zip(document.get("answers", ()), answers, strict=True)
                if title_of("questions", answer.question) in titles and answer.is_for(self._student)
            ]
            if document["answers"]:
                contents[self._name(file)] = json.dumps(document, indent=1).encode()
        return contents

    @cached_property
    def _recordings(self) -> list[Path]:
        # This imports pandas, which the other commands of a teacher don't need.
        from raftcore.recording.parquet_file import is_recording  # noqa: PLC0415

        return [
            file for file, is_ours in self._read_all(is_recording, ".parquet").items() if is_ours
        ]

    def _challenge_work(self, challenge: str) -> Work:
        grade = partial(grade_challenge, challenge=challenge, student=self._student)
        own_files = [file for file in self._files if file.name == run_file(challenge)]
        outcomes = {file: grade((file,)) for file in dict.fromkeys(own_files + self._recordings)}
        attempts = [file for file, outcome in outcomes.items() if outcome.counted]
        best_file = max(attempts, key=lambda file: outcomes[file].grade.points, default=None)
        outcome = outcomes[best_file] if best_file else grade(())
        points = f"{outcome.grade.points} of {outcome.grade.max_points}"
        state = f"NOT SOLVED, {points}. No run is saved for this id."
        if best_file:
            self._needed_files[title_of("challenges", challenge)].add(best_file)
            failure = f"NOT SOLVED, {points}. {outcome.grade.first_difference}"
            state = f"solved, {points}." if outcome.grade.points else failure
        elif damaged_files := [file for file in own_files if outcomes[file].unread]:
            self._pack_damaged(damaged_files[0])
        elif own_files:
            state = f"DONE WITH ANOTHER ID, {points}. {REDO}"
        return Work(state, outcome.grade.points, outcome.grade.max_points)

    # ---- code

    @cached_property
    def _texts(self) -> dict[Path, str]:
        return self._read_all(code_text, ".ipynb", ".py", ".go")

    def _exercise_works(self, exercises: list[Exercise]) -> Iterator[tuple[str, Work]]:
        if not exercises:
            return
        texts = {file: text for file, text in self._texts.items() if file.suffix != ".go"}
        choices = [exercise_files(exercise, texts) for exercise in exercises]
        for exercise, choice in zip(exercises, choices, strict=True):
            self._needed_files[title_of("exercises", exercise.number)] |= choice.own_files
            for file, cells in choice.cells.items():
                if not _is_assigned(file, exercises):
                    self._needed_cells[file] |= cells
        copies = self._copy_code({module for choice in choices for module in choice.modules})
        problems = [choice.problem for choice in choices]
        if sum(file.stat().st_size for file in copies) > MAX_BYTES:
            problems = [f"Your code is larger than {MAX_BYTES // 10**6} MB."] * len(choices)
        gradable_exercises = [
            exercise for exercise, problem in zip(exercises, problems, strict=True) if not problem
        ]
        trials = iter(trial_grades(gradable_exercises, copies))
        grades = [TrialGrade(None, problem) if problem else next(trials) for problem in problems]
        for exercise, choice, trial in zip(exercises, choices, grades, strict=True):
            title = title_of("exercises", exercise.number)
            files = self._needed_files[title]
            if trial.imported_files is None:  # the grader needs them to find the same problem
                files |= choice.modules
            for copy in trial.imported_files or ():
                files.add(self._folder / copy.relative_to(self._copy))
            state = self._exercise_state(exercise, choice, trial)
            notebooks = [file for file in files if file.suffix == ".ipynb"]
            others = [file for file in notebooks if not _is_assigned(file, exercises)]
            if others and not trial.points:
                files.difference_update(others)
                names = join_with_and(sorted(map(self._name, others)))
                state += f" NOT PACKED: {names}. Work in {notebook_name(exercise)}."
            max_points = no_points(exercise, "").max_points
            own_notebook = notebook_name(exercise), choice.code
            yield title, Work(state, trial.points or 0, max_points, own_notebook)

    def _copy_code(self, modules: set[Path]) -> list[Path]:
        """Copy the packed notebooks and Python files, and these modules. Returns the copies."""
        contents = self.contents_for(list(self._needed_files))
        contents |= {self._name(file): file.read_bytes() for file in modules}
        names = sorted(name for name in contents if name.endswith((".py", ".ipynb")))
        for name in names:
            (self._copy / name).parent.mkdir(parents=True, exist_ok=True)
            (self._copy / name).write_bytes(contents[name])
        return [self._copy / name for name in names]

    def _exercise_state(self, exercise: Exercise, choice: ExerciseFiles, trial: TrialGrade) -> str:
        if trial.points is None:
            name = notebook_name(exercise)
            texts = [text for file, text in self._texts.items() if file.name == name]
            if choice.own_files:
                return f"CAN'T BE GRADED. {trial.text}"
            if not texts:
                return f"MISSING. There is no {name}, and no other file has {exercise.rule}."
            if any(exercise.given.strip() in text for text in texts):
                return f"UNCHANGED since the handout. If you have solved it, save {name}."
            return f"CAN'T BE GRADED. {trial.text}"
        max_points = no_points(exercise, "").max_points
        state = f"graded, {trial.points} of {max_points}. It is in {trial.place}."
        if trial.points < max_points:
            state += f" POINTS ARE LOST: {trial.text}"
            if choice.rivals:
                state += f" CHECK that you don't mean {' or '.join(choice.rivals)}."
        return state

    def _project_work(self, title: str) -> Work:
        files = possible_rafts(self._texts)
        raft = find_raft(files)
        if raft is None:
            return Work(f"MISSING. {NO_RAFT}")
        main = raft.file
        if is_starter(main, f"raft{main.suffix}"):
            return Work("UNCHANGED since the handout. Save your raft.py or raft.go in this folder.")
        sources = (main.parent / name for name in raft.sources)
        self._needed_files[title].update(filter(Path.is_file, sources))
        rivals = "".join(f", and not in {name}" for name in raft.ignored)
        lines = counted(raft.own_line_count, "line")
        state = f"found, {lines} of your own in {self._name(main)}{rivals}."
        if main.suffix == ".go" and (problem := why_no_programs()):
            return Work(f"{state} It was NOT BUILT. {problem}", raft.own_line_count)
        if main.suffix == ".go" and not shutil.which("go"):
            state += " It was NOT BUILT, since this computer has no Go."
            return Work(state, raft.own_line_count)
        try:
            load_raft(main)
        except RuleError as error:
            return Work(f"CAN'T BE GRADED. {error}")
        state += " It loads, and your teacher's runs decide its points."
        return Work(state, raft.own_line_count)


def _is_assigned(notebook: Path, exercises: list[Exercise]) -> bool:
    """Whether it is an exercise's own notebook, or a copy such as "01_answer_request_vote (1)"."""
    names = (notebook_name(exercise).removesuffix(".ipynb") for exercise in exercises)
    return any(name in notebook.stem for name in names)
