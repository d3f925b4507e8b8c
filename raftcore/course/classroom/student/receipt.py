"""Finds the work for each task in a student's folder, and says what the grader will make of it.

What needs the student's attention is in capitals, since a receipt is plain text.
A state that has points or lines begins with them, as in "solved, 8 of 10", for earlier_zip.py.
"""

import json
import shutil
from collections.abc import Callable, Iterator
from functools import cached_property, partial
from pathlib import Path

from raftcore._support.reprs import short_repr
from raftcore.course.classroom.common.assignment import Assignment
from raftcore.course.classroom.common.homework import grade_challenge, grade_question, run_file
from raftcore.course.classroom.common.needed_files import (
    ExerciseFiles,
    code_text,
    exercise_files,
    notebook_name,
    packed_contents,
    possible_rafts,
)
from raftcore.course.classroom.student.trial_grading import TrialGrade, trial_grades
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.grade import no_points
from raftcore.course.predictions.saved_answers import SavedAnswer, is_meant_as_answers, load_answers
from raftcore.course.project.project_files import NO_RAFT, find_raft, is_starter
from raftcore.course.project.student_file import load_raft
from raftcore.course.student_seed import is_same_id
from raftcore.course.submissions.exercise_grading import MAX_BYTES
from raftcore.course.submissions.last_graded import last_graded
from raftcore.errors import ControlError, FileError, RuleError
from raftcore.nodes.program import why_no_programs
from raftcore.vocabulary.wording import counted

REDO = "If your id is right now, run this task's cell again, and do it once more."


class Survey:
    """Looks at the `files` in a folder for one student. `copy` is an empty folder for trials.

    Attributes:
        contents: What the ZIP file must hold for the tasks so far, by path.
        problems: A line for each file that may hold work, but can't be read.
    """

    def __init__(self, folder: Path, files: list[Path], student: str, copy: Path) -> None:
        self.contents: dict[str, bytes] = {}
        self.problems: list[str] = []
        self._folder = folder
        self._files = files
        self._student = student
        self._copy = copy

    def states(self, assignment: Assignment) -> Iterator[tuple[str, str]]:
        """The title and state of each task. Raises ControlError if graded code is not saved."""
        for question in assignment.questions:
            yield f'Question "{question}"', self._question_state(question)
        if assignment.questions:
            self._pack_answers(assignment.questions)
        for challenge in assignment.challenges:
            yield f'Challenge "{challenge}"', self._challenge_state(challenge)
        # The project comes before the exercises, whose graders will see its files too.
        project_state = self._project_state() if assignment.project else ""
        yield from self._exercise_states([EXERCISES[number] for number in assignment.exercises])
        if assignment.project:
            yield f"Project ({', '.join(assignment.project)})", project_state

    def _name(self, file: Path) -> str:
        return file.relative_to(self._folder).as_posix()

    def _pack(self, *files: Path) -> None:
        self.contents |= {self._name(file): packed_contents(file) for file in files}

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
        self._pack(file)

    # ---- questions and challenges

    @cached_property
    def _answers(self) -> dict[Path, tuple[SavedAnswer, ...]]:
        return self._read_all(load_answers, ".json")

    def _question_state(self, question: str) -> str:
        outcome = grade_question(tuple(self._answers), question, self._student)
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

    def _pack_answers(self, questions: tuple[str, ...]) -> None:
        """Pack this student's answers to these questions. A file may have others too."""
        for file, answers in self._answers.items():
            # They are copied as JSON, so that they stay in the format of their file's version.
            document = json.loads(file.read_bytes())
            document["answers"] = [
                entry
                for entry, answer in zip(document.get("answers", ()), answers, strict=True)
                if answer.question in questions and answer.is_for(self._student)
            ]
            if document["answers"]:
                self.contents[self._name(file)] = json.dumps(document, indent=1).encode()

    @cached_property
    def _recordings(self) -> list[Path]:
        # This imports pandas, which the other commands of a teacher don't need.
        from raftcore.recording.parquet_file import is_recording  # noqa: PLC0415

        return [
            file for file, is_ours in self._read_all(is_recording, ".parquet").items() if is_ours
        ]

    def _challenge_state(self, challenge: str) -> str:
        grade = partial(grade_challenge, challenge=challenge, student=self._student)
        own_files = [file for file in self._files if file.name == run_file(challenge)]
        outcomes = {file: grade((file,)) for file in dict.fromkeys(own_files + self._recordings)}
        attempts = [file for file, outcome in outcomes.items() if outcome.counted]
        best_file = max(attempts, key=lambda file: outcomes[file].grade.points, default=None)
        outcome = outcomes[best_file] if best_file else grade(())
        points = f"{outcome.grade.points} of {outcome.grade.max_points}"
        if best_file:
            self._pack(best_file)
            if outcome.grade.points:
                return f"solved, {points}."
            return f"NOT SOLVED, {points}. {outcome.grade.first_difference}"
        if damaged_files := [file for file in own_files if outcomes[file].unread]:
            self._pack_damaged(damaged_files[0])
        elif own_files:
            return f"DONE WITH ANOTHER ID, {points}. {REDO}"
        return f"NOT SOLVED, {points}. No run is saved for this id."

    # ---- code

    @cached_property
    def _texts(self) -> dict[Path, str]:
        return self._read_all(code_text, ".ipynb", ".py", ".go")

    def _exercise_states(self, exercises: list[Exercise]) -> Iterator[tuple[str, str]]:
        if not exercises:
            return
        texts = {file: text for file, text in self._texts.items() if file.suffix != ".go"}
        choices = [exercise_files(exercise, texts) for exercise in exercises]
        for choice in choices:
            self._pack(*choice.own_files)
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
            self._check_is_saved(exercise, trial)
            if trial.imported_files is None:  # the grader needs them to find the same problem
                self._pack(*choice.modules)
            for copy in trial.imported_files or ():
                self._pack(self._folder / copy.relative_to(self._copy))
            yield f"Exercise {exercise.number}", self._exercise_state(exercise, choice, trial)

    def _copy_code(self, modules: set[Path]) -> list[Path]:
        """Copy the packed notebooks and Python files, and these modules. Returns the copies."""
        contents = self.contents | {self._name(file): file.read_bytes() for file in modules}
        names = sorted(name for name in contents if name.endswith((".py", ".ipynb")))
        for name in names:
            (self._copy / name).parent.mkdir(parents=True, exist_ok=True)
            (self._copy / name).write_bytes(contents[name])
        return [self._copy / name for name in names]

    def _check_is_saved(self, exercise: Exercise, trial: TrialGrade) -> None:
        graded = last_graded(exercise, {self._folder, *(file.parent for file in self._texts)})
        points = trial.points or 0
        if graded and graded.points > points and graded.digest != trial.digest:
            saved = f"the saved code ({trial.place})" if trial.place else "what is saved"
            raise ControlError(
                f"nothing was packed: exercise {exercise.number} got {graded.points} points when "
                f"you last graded it, but {saved} gets {points}. Go to that notebook, save it with "
                "Ctrl + S, and run this cell again. If it is saved, restart its kernel and run its "
                "cells, so that the saved code is the last that you have graded"
            )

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

    def _project_state(self) -> str:
        files = possible_rafts(self._texts)
        raft = find_raft(files)
        if raft is None:
            return f"MISSING. {NO_RAFT}"
        main = raft.file
        if is_starter(main, f"raft{main.suffix}"):
            return "UNCHANGED since the handout. Save your raft.py or raft.go in this folder."
        self._pack(*filter(Path.is_file, (main.parent / name for name in raft.sources)))
        rivals = "".join(f", and not in {name}" for name in raft.ignored)
        lines = counted(raft.own_line_count, "line")
        state = f"found, {lines} of your own in {self._name(main)}{rivals}."
        if main.suffix == ".go" and (problem := why_no_programs()):
            return f"{state} It was NOT BUILT. {problem}"
        if main.suffix == ".go" and not shutil.which("go"):
            return f"{state} It was NOT BUILT, since this computer has no Go."
        try:
            load_raft(main)
        except RuleError as error:
            return f"CAN'T BE GRADED. {error}"
        return f"{state} It loads, and your teacher's runs decide its points."
