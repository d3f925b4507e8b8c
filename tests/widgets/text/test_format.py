"""Shortening keeps what differs."""

import json

from hypothesis import given
from hypothesis import strategies as st

from raftcore import Cluster
from raftcore.vocabulary.commands import Cas, Set
from widgets.text.commands import command_text, entry_text, value_text
from widgets.text.format import shorten

TEXTS = st.text("ab/", max_size=30)


@given(TEXTS, TEXTS, st.integers(3, 20))
def test_texts_that_differ_in_one_character_look_different(before, after, limit):
    texts = [f"{before}{digit}{after}" for digit in "12"]
    one, other = (shorten(text, limit, texts) for text in texts)
    assert "1" in one
    assert "2" in other
    assert len(one) <= limit


def test_the_field_in_which_long_values_differ_stays():
    jobs = [json.dumps({"a": "x" * 300, "state": it, "z": "y" * 300}) for it in ("new", "done")]
    assert "new" in value_text(jobs[0], jobs)
    assert "done" in value_text(jobs[1], jobs)


def test_commands_in_one_sentence_look_different():
    commands = [Set(f"/registry/{kind}/default/status", "1") for kind in ("pods", "jobs")]
    assert len({command_text(it, 12, commands) for it in commands}) == 2
    swap = Cas("job", "the job is waiting for a worker", "the job is running for a worker")
    assert "waiting" in command_text(swap, 12)
    assert "running" in command_text(swap, 12)


def test_a_compare_and_set_keeps_its_arrow():
    assert "→" in shorten("waiting-for-it→running-at-last", 6)


def test_a_registration_names_its_client_without_a_command_number():
    cluster = Cluster()
    cluster.client("C1").set("city", "Oslo")
    _, registration, write = map(entry_text, cluster.view.servers[cluster.leader].log)
    assert registration.endswith("C1")
    assert "command 1" in write
