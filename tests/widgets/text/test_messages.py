"""Messages in words."""

from helpers.mentions import Mentions

from raftcore.vocabulary.messages import AppendEntries
from widgets.text.messages import message_text


def test_a_wrong_previous_term_at_index_0_is_shown():
    assert message_text(AppendEntries(3, "S1", 0, 2, (), 0)) == Mentions("entry 0 … term 2")
