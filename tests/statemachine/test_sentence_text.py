"""How sentences name servers, values and entries."""

from raftcore.statemachine.sentence_text import MAX_LENGTH, describe_value
from raftcore.vocabulary.wording import join_with_and


def test_long_values_are_describe_valueed() -> None:
    assert describe_value("x" * MAX_LENGTH) == "x" * MAX_LENGTH
    assert describe_value("x" * (MAX_LENGTH + 1)) == "x" * (MAX_LENGTH - 1) + "…"
    assert describe_value(None) == "nothing"


def test_names_are_joined() -> None:
    assert [join_with_and(["S1", "S2", "S3"][:count]) for count in range(4)] == [
        "nobody",
        "S1",
        "S1 and S2",
        "S1, S2 and S3",
    ]
