"""A text that is too long is cut at its end, and a key is not cut."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftcore import Cluster
from raftcore.narration import narrate
from raftcore.statemachine.display_text import LONGEST_KEY
from raftcore.statemachine.sentence_text import describe_entry
from raftcore.texts.commands import command_text, entry_text
from raftcore.texts.events import event_text
from raftcore.texts.format import clip
from raftcore.vocabulary.commands import Call, Set
from raftcore.vocabulary.messages import Entry
from widgets.views.commands.command_bar import request_state

KEY = "/registry/pods/default/nginx-deployment-66b6c48dd5-4jw2p"


@given(st.text("ab/", max_size=30), st.integers(1, 20))
def test_only_the_end_of_a_text_is_cut(text, limit):
    short = clip(text, limit)
    assert len(short) <= limit
    assert text.startswith(short.removesuffix("…"))
    assert (short == text) == (len(text) <= limit)


@pytest.mark.parametrize("command", ["SET {} {}", "APPEND {} {}", "CAS {} a {}", "GET {}"])
def test_no_sentence_cuts_a_key(command, subtests: pytest.Subtests):
    cluster = Cluster(size=3, seed=1)
    cluster.run_until_elected()
    cluster.client("C1").run(command.format(KEY, "v" * 500))
    trace, view = cluster.trace, cluster.view
    request = request_state(view, view.completed[-1])
    events = [event_text(event) for event in trace]
    narrations = [narrate(trace, position).text for position in range(len(trace) + 1)]
    texts_by_place = {
        "events": events,
        "narration": narrations,
        "command": [request["command"]],
        "shortest command": [request["shortest_command"]],
    }
    for case, texts in texts_by_place.items():
        with subtests.test(case):
            naming = [text for text in texts if KEY[:3] in text]
            assert naming
            assert all(KEY in text for text in naming)


def test_a_violation_names_the_whole_key_of_an_entry():
    assert KEY in describe_entry(Entry(1, Set(KEY, "v" * 500)))


def test_an_argument_that_may_be_a_key_is_whole():
    text = command_text(Call("MOVE", (KEY, "a long remark on it")), 5)
    assert KEY in text
    assert "remark" not in text


def test_an_absurd_key_is_cut():
    assert len(command_text(Set("k" * 10_000, "1"))) < 2 * LONGEST_KEY


def test_a_registration_names_its_client_without_a_command_number():
    cluster = Cluster()
    cluster.client("C1").set("city", "Oslo")
    _, registration, write = map(entry_text, cluster.view.servers[cluster.leader].log)
    assert registration.endswith("C1")
    assert "command 1" in write
