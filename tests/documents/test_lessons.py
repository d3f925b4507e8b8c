"""The lesson plans fit their time, and the answers of the single lesson are what the lab does."""

import json
import re
from itertools import accumulate
from pathlib import Path

import pytest
from helpers.notebooks import names_after, run_cell
from helpers.paths import ROOT

from raftcore import Cluster, Role
from raftcore._support.lab_files import LABS, is_for_students
from raftcore.checks import Fate, can_win, entry_fate
from raftcore.cluster.control.scripting import run_until_view
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Completed, MessageSent
from raftcore.vocabulary.messages import RequestVoteReply
from widgets import Story
from widgets.example_stories import raft_in_five_minutes

LESSON = (ROOT / "docs/teach/lesson.md").read_text(encoding="utf-8")
COURSES = (ROOT / "docs/teach/courses.md").read_text(encoding="utf-8")
MAX_LAB_MINUTES = 70


def first_table(page: str) -> list[list[str]]:
    """The cells of each row, without the headings."""
    table = re.findall(r"(?:^\|.*\n)+", page, re.MULTILINE)[0]
    return [row.split("|")[1:-1] for row in table.splitlines()[2:]]


def cells_of(lab: str) -> list[tuple[str, str]]:
    """The type and the source of each cell of the lab with this number, such as "01"."""
    [path] = LABS.glob(f"{lab}_*.ipynb")
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    return [(cell["cell_type"], "".join(cell["source"])) for cell in cells]


# ---- the plans for several lessons


def stated_minutes(lab: str) -> int:
    _, introduction = cells_of(lab)[0]
    [minutes] = re.findall(r"takes (?:about )?(\w+) minutes", introduction)
    return 10 if minutes == "ten" else int(minutes)


def test_the_index_has_each_lab_with_its_title_a_question_and_its_minutes():
    rows = first_table((LABS / "README.md").read_text(encoding="utf-8"))
    for (link, question, minutes), file in zip(
        rows, sorted(LABS.glob("[0-9]*.ipynb")), strict=True
    ):
        lab = file.name[:2]
        _, introduction = cells_of(lab)[0]
        title = introduction.splitlines()[0].removeprefix("# ")
        assert link.strip() == f"{lab} [{title}]({file.name})"
        assert question.strip().endswith("?")
        assert int(minutes) == stated_minutes(lab)


def test_each_lesson_of_a_plan_has_the_minutes_of_its_labs_and_time_to_spare():
    lessons = [cell for row in first_table(COURSES) for cell in row[1:] if cell.strip()]
    assert len(lessons) == 2 + 4 + 8
    for lesson in lessons:
        names, _, rest = lesson.replace("tour", "00").partition("(")
        shown = [int(number) for number in re.findall(r"\d+", rest.partition(")")[0])]
        assert shown == [stated_minutes(lab) for lab in re.findall(r"\d\d", names)], lesson
        assert 0 < sum(shown) <= MAX_LAB_MINUTES, lesson


# ---- the single lesson


@pytest.fixture(scope="module")
def story() -> Story:
    return raft_in_five_minutes()


def at_step(story: Story, number: int) -> Cluster:
    return story.run.fork(story.steps[number - 1].at_ms)


def code_of_part(lab: str, part: int) -> str:
    """The first code cell after this part's heading."""
    assert f"lab {lab}, part {part}" in LESSON
    cells = cells_of(lab)
    [heading] = [place for place, (_, source) in enumerate(cells) if f"## {part}. " in source]
    return next(source for kind, source in cells[heading:] if kind == "code")


def values_of(cluster: Cluster, key: str) -> set[str | None]:
    """The values of this key on the running servers."""
    running = [server for server in cluster.view.servers.values() if server.alive]
    return {server.encoded_store.get(key) for server in running}


def test_the_timetable_has_no_gaps_and_ends_after_90_minutes():
    rows = first_table(LESSON)
    clocks = [row[0].split(":") for row in rows]
    starts = [60 * int(hours) + int(minutes) for hours, minutes in clocks]
    assert list(accumulate((int(row[1]) for row in rows), initial=0)) == [*starts, 90]


def test_students_do_not_get_the_answers():
    assert not is_for_students("docs/teach/lesson.md")


def test_the_code_writes_the_story_and_the_timetable_shows_all_its_steps(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.chdir(tmp_path)
    [code] = re.findall(r"```python\n(.*?)```", LESSON, re.DOTALL)
    names = names_after(code)
    assert (tmp_path / "raft.html").is_file()
    spans = re.findall(r"story, steps (\d+) to (\d+)", LESSON)
    shown = [number for first, last in spans for number in range(int(first), int(last) + 1)]
    assert shown == list(range(1, len(names["story"].steps) + 1))


def test_question_1_three_votes_elect_s1(story: Story):
    elections = at_step(story, 4).recording.elections
    assert elections[["winner", "votes"]].to_numpy().tolist() == [["S1", 3]]


def test_question_2_three_servers_elect_a_leader_and_two_do_not():
    cluster = run_cell(code_of_part("01", 3))
    assert sum(server.alive for server in cluster.view.servers.values()) == 3
    assert cluster.run_until_elected() == "S5"
    term = cluster.view.servers["S5"].current_term
    cluster.crash("S5")
    cluster.run_for(1_000)
    assert cluster.leader is None
    assert cluster.view.servers["S1"].current_term > term + 1
    cluster.restart("S2")
    cluster.run_until(lambda cluster: cluster.leader, limit_ms=1_000)


def test_question_3_a_server_without_a_committed_write_loses(story: Story):
    cluster = at_step(story, 12)
    begin = len(cluster.trace)
    cluster.time_out("S4")
    assert cluster.run_until_elected() in ("S2", "S3")
    sent = [event for event in cluster.trace[begin:] if isinstance(event, MessageSent)]
    replies = [one for one in sent if isinstance(one.message, RequestVoteReply)]
    votes = {(one.source, one.message.vote_granted) for one in replies if one.target == "S4"}
    assert votes == {("S2", False), ("S3", False), ("S5", True)}
    cluster.run_for(300)
    assert values_of(cluster, "city") == {"Paris"}


def test_question_4_the_next_leader_decides_on_an_uncommitted_write():
    first = run_cell(code_of_part("02", 4))
    second = first.fork()
    servers = first.view.servers
    assert [name for name in servers if servers[name].log.last_index == 2] == ["S1", "S2"]
    assert servers["S1"].log[2].command == Set("x", "1")

    assert first.run_until_elected() == "S5"
    run_until_view(first, lambda view: view.servers["S1"].log.term_at(2) == 2, limit_ms=100)
    assert values_of(first, "x") == {None}
    first.run_for(1_500)
    assert values_of(first, "x") == {"1"}
    assert not first.violations

    second.time_out("S1")
    second.run_for(200)
    assert (second.leader, values_of(second, "x")) == ("S1", {"1"})
    second.run_for(1_500)
    assert "twice" in second.violations[0].sentence


def test_question_1_comes_before_the_story_shows_its_answer(story: Story):
    asked = dict(re.findall(r"answer question (\d) at step (\d+)", LESSON))
    assert dict(re.findall(r"\*\*(\d)\. At step (\d+)", LESSON)) == asked
    election = int(asked["1"])
    assert not at_step(story, election).view.leaders
    assert not any("majority" in step.caption for step in story.steps[:election])


def test_question_5_hides_who_can_win_and_what_will_be_overwritten(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.chdir(tmp_path)
    [code] = re.findall(r"```python\n(.*?)```", LESSON, re.DOTALL)
    names = names_after(code)
    assert (tmp_path / "partition.html").is_file()
    assert [step.hide_fates for step in names["steps"]] == [True, True, False]
    trace = names["story"].run.trace
    split, diverged, repaired = (trace.view_at(step.at_ms) for step in names["steps"])
    assert [leader.id for leader in split.leaders] == ["S2"]
    assert can_win(split) == ("S3", "S4", "S5")
    assert entry_fate(diverged, "S1", 4) is Fate.COMMITTED
    assert entry_fate(diverged, "S1", 5) is Fate.WILL_BE_OVERWRITTEN
    assert len({server.log.end for server in repaired.servers.values()}) == 1


def test_question_5_only_the_leader_with_a_majority_commits(story: Story):
    split, committed, repaired, agreed = (at_step(story, number) for number in (18, 19, 20, 21))
    assert {one.id: one.current_term for one in split.view.leaders} == {"S2": 3, "S3": 4}
    assert values_of(committed, "city") == {"Paris", "Rome"}
    assert committed.view.servers["S2"].log[5].command == Set("city", "Berlin")
    assert repaired.view.servers["S2"].role is Role.FOLLOWER
    assert agreed.view.servers["S2"].log.term_at(5) == 4
    assert values_of(agreed, "city") == {"Rome"}
    answers = [event for event in agreed.trace if isinstance(event, Completed)]
    assert [one.client for one in answers if one.at_ms > story.steps[15].at_ms] == ["C2"]


def test_question_6_half_of_the_votes_elect_two_leaders_and_a_majority_one():
    code = code_of_part("01", 6)
    half = run_cell(code)
    run_until_view(half, lambda view: len(view.leaders) == 2, limit_ms=100)
    assert {one.id: one.current_term for one in half.view.leaders} == {"S1": 1, "S2": 1}

    majority = run_cell(code.replace(">=", ">"))
    majority.run_for(1_000)
    assert majority.leader
    assert not majority.violations
