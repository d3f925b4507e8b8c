"""Whatever a student clicks or runs, the points for their folder never go down."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.seeds import seeds

from raftcore import Cluster, ConfigError, ControlError, Recording
from raftcore.course import CHALLENGES, ChallengeSpec, cluster_with_leader, verify
from raftcore.course.classroom.common.homework import grade_challenge, grade_question
from raftcore.course.student_seed import student_seed
from widgets.course import Challenge, predict
from widgets.course.prediction.prediction_widget import PredictionWidget
from widgets.play.player_commands import handle_command

NAME = "Two leaders"
FILE = Path("Two-leaders.parquet")
QUESTION = "How many votes does the next leader need?"
ANSWERS = Path("predictions.json")
IDS = ("ada", "adda")


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def lab() -> Iterator[Challenge]:
    with Challenge(NAME, student="ada") as lab:
        yield lab


def panel(lab: Challenge) -> dict[str, object]:
    lab._player.publish()
    return lab._panel.state


def start_again(lab: Challenge) -> None:
    lab._panel._on_message(None, {"type": "RestartChallenge"}, [])


def solve(lab: Challenge, extra_actions: int = 0) -> None:
    """Solve it from the start. One action earns 10 points, and each further one costs a point."""
    start_again(lab)
    for _ in range(extra_actions):
        lab.cluster.heal()
    CHALLENGES[NAME].solution(lab.cluster)


def points(student: str = "ada") -> float:
    return grade_challenge(tuple(Path().iterdir()), NAME, student).grade.points


def answer(widget: PredictionWidget, *, right: bool = True) -> dict[str, object]:
    given = widget.prediction.answer.right + (0 if right else 1)
    widget._view._on_message(None, {"type": "CommitAnswer", "given": given}, None)
    return widget._view.state


@pytest.mark.sample(every=2)
@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_the_folder_earns_the_best_solution_of_each_id_after_every_step(seed: int) -> None:
    random = Random(seed)
    best_points = dict.fromkeys(IDS, 0)
    student = IDS[0]
    lab = Challenge(NAME, student=student)
    steps = ["solve", "solve", "undo", "again", "run all", "other id", "practise", "save cell"]
    history = random.sample(steps, len(steps)) + random.choices(steps, k=6)
    for count, step in enumerate(history, start=1):
        match step:
            case "solve":
                extra_actions = random.randrange(4)
                solve(lab, extra_actions)
                best_points[student] = max(best_points[student], 10 - extra_actions)
            case "undo":
                with suppress(ControlError):
                    lab.undo()
            case "again":
                start_again(lab)
            case "practise":
                with Challenge(NAME, seed=random.randrange(9)) as practice:
                    solve(practice)
                    practice.cluster.recording.save(FILE)
            case "run all" | "other id":
                student = random.choice(IDS) if step == "other id" else student
                lab.close()
                lab = Challenge(NAME, student=student)
                assert verify(lab.cluster, NAME).points == best_points[student]
        if step == "save cell" or random.random() < 0.3:  # the handouts of 1.7.0 have this cell
            lab.cluster.recording.save(str(FILE))
        assert {name: points(name) for name in IDS} == best_points, history[:count]
        if best_points[student]:  # this is the file that is handed in
            assert grade_challenge((FILE,), NAME, student).grade.points == best_points[student]
    lab.close()


@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_a_challenge_reopens_with_the_best_run_under_any_of_its_names(seed: int) -> None:
    """A student who has worked on two computers may copy the files of both into one folder."""
    random = Random(seed)
    files = [FILE, *(FILE.with_stem(f"{FILE.stem}-kept{number}") for number in (1, 2, 3, 10))]
    students = random.sample(IDS, 2) + random.choices(IDS, k=3)
    best_points = dict.fromkeys(IDS, 0)
    for file, student, extra_actions in zip(
        files, students, random.choices(range(4), k=5), strict=True
    ):
        cluster = CHALLENGES[NAME].start(student_seed(student, NAME))
        for _ in range(extra_actions):
            cluster.heal()
        CHALLENGES[NAME].solution(cluster)
        cluster.recording.save(file)
        best_points[student] = max(best_points[student], 10 - extra_actions)
    for student in random.sample(IDS, 2):
        with Challenge(NAME, student=student) as lab:
            assert verify(lab.cluster, NAME).points == best_points[student]
        assert grade_challenge((FILE,), NAME, student).grade.points == best_points[student]
        assert {name: points(name) for name in IDS} == best_points


@pytest.mark.parametrize("seed", seeds(6, weekly=60))
def test_undo_tells_the_setup_from_equal_actions_of_the_student(seed: int) -> None:
    random = Random(seed)
    commands = ("SET x 1", "SET y 2")
    setup_commands = random.choices(commands, k=random.randint(3, 5))
    own_commands = random.choices(commands, k=random.randint(1, 3))

    def start(cluster_seed: int) -> Cluster:
        cluster = cluster_with_leader(cluster_seed)
        for command in setup_commands:
            cluster.submit(command)
        return cluster

    spec = ChallengeSpec(start=start, goal="Crash all servers.", solved=lambda _view: False)
    with Challenge(spec, seed) as lab:
        setup = lab.cluster.scenario.actions
        for command in own_commands:
            lab.cluster.submit(command)
        for count_left in reversed(range(len(own_commands))):
            lab.undo()
            assert len(lab.cluster.scenario.actions) == len(setup) + count_left
        with pytest.raises(ControlError, match="nothing"):
            lab.undo()
        assert lab.cluster.scenario.actions == setup


@pytest.mark.sample(every=3)
@pytest.mark.parametrize("name", CHALLENGES)
def test_undo_takes_back_the_students_actions_and_never_the_setup(name: str) -> None:
    start = CHALLENGES[name].start(student_seed("ada", name))

    def undo_everything(lab: Challenge) -> None:
        with suppress(ControlError):
            for _ in range(50):
                lab.undo()
        handle_command(lab._player, {"type": "Undo"})
        assert lab.notice == Mentions("nothing")
        assert lab._player.lab_state(lab._player.playhead.moments).undo_text == ""
        assert lab.cluster.scenario.actions == start.scenario.actions
        assert lab.cluster.now_ms >= start.now_ms

    with Challenge(name, student="ada") as lab:
        undo_everything(lab)
        CHALLENGES[name].solution(lab.cluster)
        is_linkable = not start.scenario.commands  # a link can't carry a challenge's own commands
        link = lab.cluster.to_url("https://example.org/") if is_linkable else ""
        undo_everything(lab)
    with Challenge(name, student="ada") as lab:
        assert panel(lab)["points"] == "10 of 10 points"
        undo_everything(lab)
    if link:
        with Challenge(name, start.scenario.seed, attempt=Cluster.from_url(link)) as lab:
            undo_everything(lab)


def test_the_panel_shows_the_id_and_what_is_saved(lab: Challenge) -> None:
    assert (panel(lab)["student"], panel(lab)["saved"]) == ("ada", "")
    solve(lab, extra_actions=1)
    assert panel(lab)["saved"] == Mentions("Saved … 9")
    solve(lab, extra_actions=2)
    assert panel(lab)["saved"] == Mentions("Saved … 9")
    assert panel(lab)["saving"] == Mentions(FILE.name)


def test_a_solution_that_is_only_shown_in_the_lab_is_saved(lab: Challenge) -> None:
    fork = lab.cluster.fork()
    CHALLENGES[NAME].solution(fork)
    lab.show(fork, fork.now_ms, playing=False)
    assert panel(lab)["verdict"] == "solved"
    assert points() == 10


def test_practice_writes_no_file() -> None:
    with Challenge(NAME) as lab:
        solve(lab)
        assert panel(lab)["saved"] == ""
    assert not list(Path().iterdir())


def test_the_saving_cell_says_what_it_did(
    lab: Challenge, capsys: pytest.CaptureFixture[str]
) -> None:
    lab.cluster.recording.save(FILE)
    assert capsys.readouterr().out == Mentions("does not solve")
    solve(lab)
    start_again(lab)
    lab.cluster.recording.save(FILE.absolute())
    assert capsys.readouterr().out == Mentions(f"not saved … {FILE.name} … 10 of 10")
    lab.cluster.recording.save("other.parquet")
    assert Recording.load("other.parquet").scenario == lab.cluster.scenario


def test_a_better_run_from_another_kernel_stays(lab: Challenge) -> None:
    with Challenge(NAME, student="ada") as other_lab:
        solve(other_lab)
    solve(lab, extra_actions=2)
    assert points() == 10


def test_a_deleted_solution_is_saved_again_while_its_lab_is_open(lab: Challenge) -> None:
    solve(lab)
    FILE.unlink()
    lab._player._beat(0)
    assert points() == 10


def test_a_damaged_run_is_kept_under_another_name() -> None:
    FILE.write_bytes(b"half a file")
    with Challenge(NAME, student="ada") as lab:
        solve(lab)
        (kept_file,) = set(Path().iterdir()) - {FILE}
        assert panel(lab)["saving"] == Mentions(kept_file.name)
    assert (points(), kept_file.read_bytes()) == (10, b"half a file")


def test_a_failure_to_save_is_shown_until_saving_works(lab: Challenge) -> None:
    solve(lab, extra_actions=1)
    FILE.chmod(0o444)
    solve(lab)
    assert (panel(lab)["saved"], panel(lab)["is_unsaved"]) == (Mentions("Not saved"), True)
    assert panel(lab)["saving"] == Mentions("write-protected")
    with pytest.raises(PermissionError):
        lab.cluster.recording.save(FILE)
    start_again(lab)
    FILE.chmod(0o644)
    lab._player._beat(0)
    assert (points(), panel(lab)["is_unsaved"]) == (10, False)


@pytest.mark.parametrize("student", ["your-id", " Your-ID ", "", " "])
def test_the_placeholder_and_an_empty_id_are_refused(student: str) -> None:
    with pytest.raises(ConfigError, match=r'student = "ada"'):
        Challenge(NAME, student=student)
    with pytest.raises(ConfigError, match=r'student = "ada"'):
        predict(QUESTION, student=student)


def test_an_answer_that_was_saved_with_the_placeholder_is_named_to_the_teacher() -> None:
    answer(predict(QUESTION, student="bob"))
    ANSWERS.write_text(ANSWERS.read_text().replace('"bob"', '"your-id"'))
    assert grade_question((ANSWERS,), QUESTION, "ada").remarks == (Mentions("your-id"),)


def test_a_question_shows_the_id_but_its_practice_does_not() -> None:
    widget = predict(QUESTION, student="ada")
    assert answer(widget)["student"] == "ada"
    widget._view._on_message(None, {"type": "AskAgain"}, None)
    assert answer(widget, right=False)["student"] == ""
    assert grade_question((ANSWERS,), QUESTION, "ada").grade.points == 1


def test_the_first_answer_stays_if_the_question_is_open_twice() -> None:
    first, second = predict(QUESTION, student="ada"), predict(QUESTION, student="ada")
    given = answer(first)["given"]
    assert answer(second, right=False)["given"] == given
    assert grade_question((ANSWERS,), QUESTION, "ada").grade.points == 1


@pytest.mark.parametrize("damage", ["cut", "empty", "other", "newer", "read-only"])
def test_an_answer_that_is_not_saved_says_so_and_the_file_stays(damage: str) -> None:
    answer(predict(QUESTION, student="bob"))
    text = ANSWERS.read_text()
    text = {
        "cut": text[:-40],
        "empty": "",
        "other": "[1]",
        "newer": text.replace('"version": 4', '"version": 99'),
        "read-only": text,
    }[damage]
    ANSWERS.write_text(text)
    ANSWERS.chmod(0o444 if damage == "read-only" else 0o644)
    widget = predict(QUESTION, student="ada")
    assert answer(widget)["notice"] == Mentions("not saved … predictions.json")
    widget._view._on_message(None, {"type": "ShowContinuation"}, None)
    assert widget._view.state["notice"] == Mentions("not saved")
    assert ANSWERS.read_text() == text
    widget.close()


def test_answers_that_an_editor_saved_with_a_byte_order_mark_are_read() -> None:
    answer(predict(QUESTION, student="ada"))
    ANSWERS.write_text(ANSWERS.read_text(), encoding="utf-8-sig")
    assert predict(QUESTION, student="ada").prediction.is_right
