"""Messages in words."""

import pytest
from helpers.mentions import Mentions

from raftcore.texts.events import event_text
from raftcore.texts.messages import message_text
from raftcore.vocabulary.events import LeaderRecognized
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply
from raftcore.vocabulary.reasons import Reason


def test_a_wrong_previous_term_at_index_0_is_shown():
    assert message_text(AppendEntries(3, "S1", 0, 2, (), 0)) == Mentions("entry 0 … term 2")


@pytest.mark.parametrize("reason", [None, Reason.STALE_TERM, Reason.LOG_GAP])
@pytest.mark.parametrize("index", [0, 5])
def test_a_refusal_of_entries_has_its_term_and_an_index_only_if_it_names_one(reason, index):
    text = message_text(AppendEntriesReply(3, "S1", False, prev_log_index=index, reason=reason))
    assert "term 3" in text
    assert "0" not in text
    assert ("index 5" in text) == bool(index)


def test_a_leader_is_not_said_to_recognize_another_server_with_its_name():
    assert (
        event_text(LeaderRecognized(at_ms=1.0, server="S2", leader="S2", term=1)).count("S2") == 1
    )
