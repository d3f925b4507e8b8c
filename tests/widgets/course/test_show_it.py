"""For every question, "Show it" stops where the answer is decided, and its captions are true.

Each claim in a caption is read back from its words, and compared with the cluster at that step.
"""

import re
from collections.abc import Callable

import pytest

from raftcore import Cluster
from raftcore.course import QUESTIONS, Number
from raftcore.course.predictions import Prediction
from raftcore.course.predictions.question import Question
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.events import MessageDelivered
from raftcore.vocabulary.messages import RequestVoteReply
from widgets.course.prediction.continuation import continuation_story

STUDENTS = ("ada", "bob", "1002")

WITHOUT_A_RUN = {
    "Which of these logs is impossible in Raft?",
    "Which log can't exist beside that of S1?",
    "Is this history linearizable?",
}
"""Nothing happens in these questions, so they have no button "Show it"."""

NAMES = r"(S\d+(?:(?:, | and )S\d+)*)"


def names(text: str) -> list[str]:
    return re.findall(r"S\d+", text)


def has_role(view: ClusterView, name: str, role: Role, term: str) -> bool:
    return (view.servers[name].role, view.servers[name].current_term) == (role, int(term))


CLAIMS: dict[str, Callable[..., bool]] = {
    r"(S\d+) (?:wins|still leads|leads) term (\d+)": lambda view, name, term: has_role(
        view, name, Role.LEADER, term
    ),
    r"(S\d+) becomes a candidate in term (\d+)": lambda view, name, term: has_role(
        view, name, Role.CANDIDATE, term
    ),
    rf"wins term (\d+) with the votes of {NAMES}": lambda view, term, voters: (
        len(names(voters)) > len(view.configuration.voters) / 2
        and all(view.servers[name].current_term >= int(term) for name in names(voters))
    ),
    r"(S\d+) votes for (S\d+)": lambda view, name, other: view.servers[name].voted_for == other,
    r"(S\d+) commits entry (\d+)": lambda view, name, index: (
        view.servers[name].commit_index >= int(index)
    ),
    rf"entry (\d+)\. It counts the copies of {NAMES}": lambda view, index, holders: all(
        view.servers[name].synced_index >= int(index) for name in names(holders)
    ),
    r"(S\d+) has not committed entry (\d+)": lambda view, name, index: (
        view.servers[name].commit_index < int(index) <= view.servers[name].log.last_index
    ),
    r"(S\d+) has entry (\d+) on its disk": lambda view, name, index: (
        view.servers[name].synced_index >= int(index)
    ),
    r"(S\d+)'s log (?:still )?ends at index (\d+)": lambda view, name, index: (
        view.servers[name].log.last_index == int(index)
    ),
    r"(S\d+).*[Ii]ts commit index is (\d+)": lambda view, name, index: (
        view.servers[name].commit_index == int(index)
    ),
    r"(S\d+) (?:steps down|is restarted as a follower)": lambda view, name: (
        view.servers[name].role is Role.FOLLOWER
    ),
    r"(S\d+) crashes": lambda view, name: not view.servers[name].alive,
    r"(S\d+) (?:takes|installs) a snapshot of the entries up to (\d+)": lambda view, name, index: (
        view.servers[name].snapshot.last_included_index == int(index)
    ),
    r"(S\d+) applies .* (\w+) is now “(\w+)”": lambda view, name, key, value: (
        view.servers[name].encoded_store[key] == value
    ),
}


def check_steps(prediction: Prediction) -> None:
    run, story = continuation_story(prediction)
    times = [step.at_ms for step in story.steps]
    assert times == sorted(times)
    assert times[-1] <= run.now_ms
    assert 0 < story.index < len(story.steps) - 1, "it plays at once, and Next is enabled"
    assert prediction.answer.solution in story.steps[-1].caption
    assert len(story.steps) <= 10
    for step in story.steps[1:-1]:
        assert "have passed" not in step.caption
        assert step.caption.startswith(f"At {step.at_ms:,.0f} ms: ")
        view = run.trace.view_at(step.at_ms)
        for pattern, holds in CLAIMS.items():
            for claim in re.finditer(pattern, step.caption):
                assert holds(view, *claim.groups()), step


@pytest.mark.parametrize("text", QUESTIONS)
def test_each_question_marks_what_decides_its_answer(text: str) -> None:
    for student in STUDENTS:
        prediction = Prediction(text, student=student)
        assert bool(prediction.answer.moments) == (text not in WITHOUT_A_RUN), student
        assert bool(prediction.key_moments) == (text not in WITHOUT_A_RUN), student
        if prediction.key_moments:
            check_steps(prediction)


@pytest.mark.parametrize("pre_vote", [False, True])
@pytest.mark.parametrize("seed", range(8))
def test_a_win_names_the_majority_whose_real_votes_arrived_first(seed: int, pre_vote: bool) -> None:
    size = (3, 5, 7, 4)[seed % 4]
    cluster = Cluster(size, seed, pre_vote=pre_vote)
    cluster.crash(cluster.run_until_elected())
    prediction = Prediction("How many votes does the next leader need?", cluster)
    win = prediction.key_moments[-1]
    [(winner, term, voters)] = re.findall(rf"(S\d+) wins term (\d+) .*? of {NAMES}", win.caption)
    arrivals = [
        event.source
        for event in prediction.run.trace
        if isinstance(event, MessageDelivered)
        and isinstance(event.message, RequestVoteReply)
        and (event.target, event.message.term) == (winner, int(term))
        and event.message.vote_granted
    ]
    assert names(voters) == sorted([winner, *arrivals[: size // 2]])


def captions(text: str, seed: int) -> str:
    _, story = continuation_story(Prediction(text, seed=seed))
    return " ".join(step.caption for step in story.steps)


def test_the_delayed_message_is_marked() -> None:
    assert "old message" in captions("Where will the follower's log end after the old message?", 2)


def test_an_entry_that_can_be_lost_is_shown_being_replaced() -> None:
    prediction = Prediction("A majority has this entry. Can it still be lost?", seed=1)
    run, story = continuation_story(prediction)
    step = story.steps[-2]
    log_before = prediction.view.servers[step.servers[0]].log
    log_after = run.trace.view_at(step.at_ms).servers[step.servers[0]].log
    assert step.entry == 2
    assert log_before.term_at(2) != log_after.term_at(2)
    assert all(step.hide_fates for step in story.steps[-2:]), "the entry that replaced it is safe"


@pytest.mark.parametrize("text", [text for text in QUESTIONS if "this mistake" in text])
def test_a_question_about_a_mistake_has_no_picture_and_marks_the_mistake(text: str) -> None:
    assert QUESTIONS[text].in_words
    assert "differently from a correct server" in captions(text, 5)


def test_a_teachers_question_is_played_to_its_end(monkeypatch: pytest.MonkeyPatch) -> None:
    def answer(run: Cluster) -> Number:
        run.run_for(500)
        return Number(right=1, unit="leaders", reason="One server wins.")

    question = Question("How many lead?", 1, "", lambda seed: Cluster(3, seed), answer)
    monkeypatch.setitem(QUESTIONS, question.text, question)
    prediction = Prediction(question.text)
    check_steps(prediction)
    assert continuation_story(prediction)[1].step.caption == "At 500 ms: One server wins."


def test_the_question_about_a_power_failure_does_not_state_its_answer() -> None:
    answer = Prediction("How many leader entries surely survive a power failure?").answer
    assert not re.search(r"\b\d+\b", answer.facts)


@pytest.mark.parametrize("student", STUDENTS)
def test_a_late_commit_is_asked_in_words_without_the_label_cannot_commit(student: str) -> None:
    prediction = Prediction("Can the old leader still commit its newest entry?", student=student)
    assert prediction.question.in_words
    assert "can't commit" not in prediction.answer.facts
    # The answer is yes if the server that the old leader reaches is still in its term.
    old_term, neighbour_term = re.findall(r"(?:leads|is in) term (\d+)", prediction.answer.facts)
    assert (prediction.answer.right == "yes") == (old_term == neighbour_term)
