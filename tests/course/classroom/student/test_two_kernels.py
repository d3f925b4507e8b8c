"""Two kernels in one folder never erase each other's work."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Barrier

import pytest
from helpers.classes import QUESTION

from raftcore import Cluster, Recording
from raftcore._support import file_lock
from raftcore.course import CHALLENGES, verify
from raftcore.course.predictions import Prediction
from raftcore.course.predictions.saved_answers import load_answers, save_answer
from raftcore.recording.claimed_files import CLAIMED_FILES
from widgets.course import Challenge

NAME = "Two leaders"
FILE = "Two-leaders.parquet"


def answered(student: str) -> Prediction:
    prediction = Prediction(QUESTION, student=student)
    prediction.commit(prediction.answer.right)
    return prediction


def test_answers_that_are_saved_at_once_all_stay() -> None:
    predictions = [answered(f"s{number}") for number in range(4)]
    barrier = Barrier(len(predictions))

    def save(prediction: Prediction) -> None:
        for number in range(5):
            barrier.wait(120)
            save_answer(f"{number}.json", prediction)

    with ThreadPoolExecutor(len(predictions)) as kernels:
        list(kernels.map(save, predictions))

    assert [len(load_answers(file)) for file in Path().iterdir()] == [len(predictions)] * 5


def test_a_kernel_that_was_killed_while_saving_blocks_no_other(monkeypatch) -> None:
    monkeypatch.setattr(file_lock, "ABANDONED_S", 0.05)
    with file_lock.locked(Path("predictions.json")):
        save_answer("predictions.json", answered("ada"))

    assert load_answers("predictions.json")


@pytest.mark.parametrize("folder", [".", "another computer"])
def test_a_kernel_that_has_not_opened_a_challenge_keeps_its_solution(folder: str) -> None:
    with Challenge(NAME, student="ada") as lab:
        CHALLENGES[NAME].solution(lab.cluster)
        seed = lab.cluster.scenario.seed
    CLAIMED_FILES.clear()  # as in a new kernel
    Path(folder).mkdir(exist_ok=True)
    file = shutil.move(FILE, Path(folder, FILE))

    with pytest.raises(FileExistsError, match="solution"):
        Cluster().recording.save(file)
    assert verify(Recording.load(file), NAME, seed).solved

    for _ in range(2):  # a copy is the user's own file
        Recording.load(file).save("copy.parquet")
