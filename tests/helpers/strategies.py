"""Hypothesis strategies for commands."""

from hypothesis import strategies as st

from raftcore.vocabulary.commands import Append, Cas, Command, Delete, Get, ReadMode, Set

texts = st.text(st.characters(codec="utf-8"), max_size=30)
# Characters that are special to parsers.
tricky = st.text(st.sampled_from(list("ab'\"\\#<>&;$ \t\n\x00\u2028é😀")), max_size=8)
values = texts | tricky
keys = values.filter(bool)


def commands(
    keys: st.SearchStrategy[str], values: st.SearchStrategy[str]
) -> st.SearchStrategy[Command]:
    return st.one_of(
        st.builds(Set, keys, values),
        st.builds(Get, keys, st.none() | st.sampled_from(ReadMode)),
        st.builds(Delete, keys),
        st.builds(Append, keys, values),
        st.builds(Cas, keys, values | st.sampled_from([None, "ABSENT", "absent"]), values),
    )


lookalikes = st.sampled_from(
    ["", "12", "3.10", "007", "1e3", "-0", "null", "true", "ABSENT", '"a"', '"1"', "[1]", "[1, 2]"]
) | st.text('01.e-"\\[]{}:, ', max_size=6)
"""Strings that could be mistaken for other values."""

json_values = st.recursive(
    st.sampled_from([None, True, False, 1, 1.0, -0.0, 2**64, 19933688932870350000, -(10**30)])
    | st.integers()
    | st.floats(allow_nan=False, allow_infinity=False)
    | lookalikes
    | values,
    lambda inner: st.lists(inner) | st.dictionaries(values, inner),
    max_leaves=5,
)
