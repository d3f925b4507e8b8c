"""Each caption of the two stories is true at its moment, and each task can be done."""

import re
from collections.abc import Callable

import pytest
from helpers.answers import answer_to

from raftcore import Cluster
from raftcore.checks import Fate, entry_fate
from raftcore.cluster.control.scripting import run_until_view
from raftcore.staging import elect
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Completed, VoteCounted
from raftcore.vocabulary.messages import AppendEntries, ClientRequest, RequestVote
from widgets import Story
from widgets.example_stories import figure_8, raft_in_five_minutes


class Moment:
    """What a reader sees at a step. A text has one word for each server, from S1 to S5."""

    def __init__(self, story: Story, at_ms: float) -> None:
        trace = story.run.trace
        position = trace.position_at(at_ms)
        self.view: ClusterView = trace.view_after(position)
        self.servers = servers = self.view.servers
        self.events = [trace[before] for before in range(position)]
        every = servers.values()
        # Leader, Candidate or Follower, with its term
        self.roles = " ".join(
            f"{one.role.name[0]}{one.current_term}" if one.alive else "down" for one in every
        )
        # the terms of the entries
        self.logs = " ".join(
            "".join(str(entry.term) for entry in one.log.window(1, 9)) or "-" for one in every
        )
        self.commits = " ".join(str(one.commit_index) for one in every)
        self.city = " ".join(one.encoded_store.get("city", "-") for one in every)
        self.names = {one.encoded_store.get("name") for one in every}
        self.sent = {type(sent.message) for sent in self.view.messages.values()}
        self.answered = [
            event.command.value for event in self.events if isinstance(event, Completed)
        ]
        self.counted = {event.voter for event in self.events if isinstance(event, VoteCounted)}
        self.cut_from_s1 = {
            target
            for (source, target), link in self.view.links.items()
            if source == "S1" and not link.up
        }

    def voters(self, candidate: str) -> set[str]:
        term = self.servers[candidate].current_term
        return {
            name
            for name, one in self.servers.items()
            if (one.voted_for, one.current_term) == (candidate, term)
        }

    def refused_for_its_log(self, candidate: str) -> set[str]:
        denied = self.servers[candidate].denied
        return {name for name, reason in denied.items() if reason.name == "LOG_BEHIND"}


Claims = dict[str, Callable[[Moment], bool]]
"""For each step in its order, some words of its caption, and whether the caption is true."""

FIVE_MINUTES: Claims = {
    "five in this story": lambda m: m.logs == "- - - - -",
    "isn't one yet": lambda m: m.roles == "F0 F0 F0 F0 F0",
    "S1's time": lambda m: m.roles == "C1 F0 F0 F0 F0" and m.sent == {RequestVote},
    "three votes": lambda m: m.roles == "L1 F1 F1 F1 F1" and len(m.counted) == 3,
    "heartbeats": lambda m: m.roles == "L1 F1 F1 F1 F1" and m.sent == {AppendEntries},
    "no-op": lambda m: m.logs == "1 1 1 1 1" and m.names == {None},
    "SET name alice": lambda m: m.logs == "1 1 1 1 1" and ClientRequest in m.sent,
    "only one server": lambda m: m.logs == "11 1 1 1 1" and not m.answered,
    "committed": lambda m: m.logs == "11 11 11 11 11" and m.commits == "2 1 1 1 1",
    "store": lambda m: m.names == {"alice"} and m.answered == ["alice"] and not m.view.links,
    "SET city Paris": lambda m: m.city == "Paris Paris Paris - -" and m.cut_from_s1 == {"S4", "S5"},
    "S1 crashes": lambda m: m.roles == "down F1 F1 F1 F1" and m.logs == "111 111 111 11 11",
    "refuse": lambda m: (
        m.logs == "111 111 111 11 11" and m.refused_for_its_log("S4") == {"S2", "S3"}
    ),
    "why a write": lambda m: m.logs == "111 111 111 11 11" and not m.view.leaders,
    "survived": lambda m: m.roles == "down L3 F3 F3 F3" and m.city == "- Paris Paris Paris Paris",
    "restarts": lambda m: m.logs.split() == ["1113"] * 5 and m.city.split() == ["Paris"] * 5,
    "splits": lambda m: m.logs == "11133 11133 1113 1113 1113" and m.commits == "4 4 4 4 4",
    "two leaders": lambda m: m.roles == "F3 L3 L4 F4 F4",
    "Rome": lambda m: m.commits == "4 4 6 6 6" and m.city == "Paris Paris Rome Rome Rome",
    "repaired": lambda m: m.roles == "F4 F4 L4 F4 F4" and m.logs.startswith("11133 11133 "),
    "replace": lambda m: (
        m.logs.split() == ["111344"] * 5
        and m.city.split() == ["Rome"] * 5
        and m.answered == ["alice", "Paris", "Rome"]
    ),
    "coloured line": lambda m: m.commits == "6 6 6 6 6",
    "every committed write": lambda m: m.roles == "F4 F4 L4 F4 F4" and m.names == {"alice"},
}

FIGURE_8: Claims = {
    "entry 1": lambda m: m.logs == "2 2 2 2 2" and m.commits == "1 1 1 1 1",
    "(a)": lambda m: m.roles.startswith("L2") and m.logs == "22 22 2 2 2",
    "(b)": lambda m: (
        m.roles == "down F3 F3 F3 L3"
        and m.voters("S5") == {"S3", "S4", "S5"}
        and m.logs == "22 22 2 2 23"
    ),
    "(c)": lambda m: m.roles == "L4 F4 F4 F4 down" and m.logs == "224 22 22 2 23",
    "still open": lambda m: (
        [m.servers["S1"].progress[name].match_index for name in ("S2", "S3")] == [2, 2]
        and m.servers["S1"].commit_index < 2
    ),
    "term 5": lambda m: m.roles == "down F5 F5 F5 L5" and m.voters("S5") >= {"S2", "S3"},
    "(d)": lambda m: m.logs == "224 23 23 23 235" and m.commits == "0 1 1 1 0",
    "own term": lambda m: m.logs == "224 235 235 235 235" and m.commits == "0 3 3 3 3",
    "refuse": lambda m: (
        m.roles == "C6 F6 F6 F6 down" and m.refused_for_its_log("S1") == {"S2", "S3", "S4"}
    ),
}


@pytest.mark.parametrize(
    "make, claims", [(raft_in_five_minutes, FIVE_MINUTES), (figure_8, FIGURE_8)]
)
def test_each_caption_is_true_at_its_moment(make: Callable[[], Story], claims: Claims):
    story = make()
    assert not story.run.violations
    for step, (words, holds) in zip(story.steps, claims.items(), strict=True):
        assert words in step.caption
        assert holds(Moment(story, step.at_ms)), step.caption


@pytest.mark.parametrize(
    "word, explanation",
    [
        ("consensus", "agree"),
        ("leader", "in charge"),
        ("candidate", "asks the others to vote"),
        ("term", "called a term"),
        ("follower", "The other servers"),
        ("client", "program that uses the data"),
        ("majority", "three of the five"),
        ("heartbeat", "called heartbeats"),
        ("log", "list of changes"),
        ("entr", "called entries"),
        ("no-op", "changes nothing"),
        ("commit", "never be lost"),
        ("store", "copy of the data"),
        ("up to date", "term counts first, then the length"),
    ],
)
def test_the_first_story_explains_a_word_where_it_first_uses_it(word: str, explanation: str):
    texts = (f"{step.caption} {step.task}" for step in raft_in_five_minutes().steps)
    assert explanation in next(text for text in texts if re.search(rf"\b{word}", text))


def test_the_summary_of_the_first_story_includes_the_rule_for_votes():
    assert re.search(
        r"majority.*voter.*refuses.*up to date", raft_in_five_minutes().steps[-1].caption
    )


def at_tasks(story: Story) -> list[Cluster]:
    return [story.run.fork(step.at_ms) for step in story.steps if step.task]


def test_the_tasks_of_the_first_story_turn_out_as_it_teaches():
    takeover, behind, crashes, split = at_tasks(raft_in_five_minutes())
    takeover.crash("S1")
    assert takeover.run_until_elected() != "S1"

    behind.time_out("S4")
    assert behind.run_until_elected() in ("S2", "S3")

    crashes.crash("S4")
    crashes.crash("S5")
    assert crashes.client("C1").set("x", 5)
    crashes.crash("S3")
    assert not answer_to(crashes, "SET x 6").ok

    split.crash("S5")
    split.submit("SET y 2", client="C2", through="S2")
    split.submit("SET z 3", client="C3", through="S3")
    split.run_for(1000)
    assert {key for server in split.view.servers.values() for key in server.encoded_store} == {
        "name",
        "city",
    }


def test_figure_8_loses_a_write_that_a_majority_had_and_that_was_never_answered():
    story = figure_8()
    stored, lost = (Moment(story, story.steps[number].at_ms) for number in (4, -1))
    for name in ("S1", "S2", "S3"):
        assert stored.servers[name].log[2].command == Set("city", "Paris")
    assert (lost.city, lost.answered) == ("- - - - -", [])
    fates = [entry_fate(story.run.fork(story.steps[n].at_ms).view, "S1", 2) for n in (4, -1)]
    assert fates == [Fate.OPEN, Fate.WILL_BE_OVERWRITTEN]


def test_s5_cannot_win_once_entry_3_of_figure_8_is_committed():
    [cluster] = at_tasks(figure_8())
    run_until_view(cluster, lambda view: view.servers["S1"].commit_index == 3, 200)
    cluster.crash("S1")
    cluster.restart("S5")
    elect(cluster, "S5")
    assert cluster.leader is None
