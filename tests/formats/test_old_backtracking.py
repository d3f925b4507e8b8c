"""What was saved while FIGURE_2 had fast backtracking keeps its runs and its points.

Never regenerate these files. In each run, a leader skips five conflicting entries at once.
"""

from pathlib import Path

import pytest
from helpers.needs import needs_posix
from helpers.teachers_tasks import NO_LEADER, REFUSALS, after_repair, before_repair
from msgspec.structs import replace

from raftcore import FIGURE_2, Cluster, ConfigError, Recording, Scenario, diff
from raftcore.course import EXERCISES, QUESTIONS, score
from raftcore.course.challenges import verify
from raftcore.course.predictions.prediction import Prediction
from raftcore.course.predictions.saved_answers import load_answers

HERE = Path(__file__).parent
every_release = pytest.mark.parametrize(
    "files",
    [HERE / "written_by_1.7.0" / "figure_2", HERE / "written_by_2.0.0.dev"],
    ids=["1.7.0", "2.0.0.dev"],
)


@every_release
def test_a_scenario_file_and_a_link_repeat_their_run(files: Path):
    run = Recording.load(files / "run.parquet")
    assert list(run.progress.query("follower == 'S1'")["next_index"]) == [7, 2, 8]
    assert set(run.messages["vote"].dropna()) == {"granted"}
    for scenario in (run.scenario, Scenario.load(files / "scenario.json")):
        cluster = Cluster.from_scenario(scenario)
        cluster.run_to(run.now_ms)
        assert diff(cluster, run) is None
    assert diff(Cluster.from_url((files / "link.txt").read_text(encoding="utf-8")), run) is None


@every_release
def test_answers_keep_their_points(files: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setitem(QUESTIONS, REFUSALS.text, REFUSALS)
    assert score(files / "answers.json").right == 3
    # A notebook that asks again about the student's own cluster finds the answer.
    _, about_own_cluster, _ = load_answers(files / "answers.json")
    assert about_own_cluster.answers(Prediction(REFUSALS.text, before_repair(4)), "")


@every_release
def test_a_challenge_keeps_its_points(files: Path):
    judgement = verify(Recording.load(files / "challenge.parquet"), NO_LEADER)
    assert (judgement.solved, judgement.points, bool(judgement.differs)) == (True, 10, False)


def test_new_files_repeat_a_run_that_goes_back_one_entry_at_a_time(tmp_path: Path):
    cluster = after_repair(3)
    cluster.run_for(100)
    cluster.recording.save(tmp_path / "run.parquet")
    run = Recording.load(tmp_path / "run.parquet")
    assert list(run.progress.query("follower == 'S1'")["next_index"]) == [7, 6, 5, 4, 3, 2, 8]
    for scenario in (run.scenario, Scenario.from_json(cluster.scenario.to_json())):
        copy = Cluster.from_scenario(scenario)
        copy.run_to(run.now_ms)
        assert diff(copy, run) is None
    assert diff(Cluster.from_url(cluster.to_url("https://example.org")), run) is None


def test_an_exercise_has_the_config_that_it_is_given():
    for exercise in EXERCISES.values():
        assert exercise.config.fast_backtracking
        assert not replace(exercise, config=FIGURE_2).config.fast_backtracking


@needs_posix("live servers")
def test_the_same_program_opens_its_live_cluster_again(tmp_path: Path):
    from raftcore.live.cluster_file import create_cluster, open_or_create  # noqa: PLC0415

    data = tmp_path / "data"
    saved_config = FIGURE_2.replace(fast_backtracking=True)  # what a file without the setting means
    create_cluster(data, 3, saved_config)
    assert open_or_create(data, 3, FIGURE_2, None, None).cluster.config.fast_backtracking
    with pytest.raises(ConfigError, match="a different configuration"):
        open_or_create(data, 3, FIGURE_2.replace(fast_backtracking=False), None, None)
