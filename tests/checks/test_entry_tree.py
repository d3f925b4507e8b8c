"""The entry tree: logs share their common prefix, and nothing else."""

import subprocess
import sys
from itertools import takewhile

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftcore.checks.entry_tree import EntryNode, EntryTree
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

terms = st.lists(st.integers(1, 3), max_size=6)


def insert(entry_tree: EntryTree, log: list[int]) -> list[EntryNode]:
    nodes = [entry_tree.root]
    for term in log:
        nodes.append(entry_tree.insert(nodes[-1], Entry(term), at=0, server="S1"))
    return nodes


@given(st.lists(terms, min_size=2, max_size=5))
def test_two_logs_have_the_same_node_if_and_only_if_they_agree_up_to_there(
    logs: list[list[int]],
) -> None:
    entry_tree = EntryTree()
    kept = [insert(entry_tree, log) for log in logs]
    for log, nodes in zip(logs, kept, strict=True):
        for other, theirs in zip(logs, kept, strict=True):
            alike = len(
                list(takewhile(lambda pair: pair[0] == pair[1], zip(log, other, strict=False)))
            )
            assert [one is two for one, two in zip(nodes, theirs, strict=False)] == [
                index <= alike for index in range(min(len(nodes), len(theirs)))
            ]
            assert all(
                nodes[-1].may_contain(node) == (node.index <= alike)
                for node in theirs
                if node.index < len(nodes)
            )


def test_conflicting_nodes_have_the_same_index_and_term() -> None:
    entry_tree = EntryTree()
    first, second, third = (insert(entry_tree, log)[-1] for log in ([1, 2], [2, 2], [1, 3]))
    assert entry_tree.conflicting(first) is second
    assert entry_tree.conflicting(second) is first
    assert entry_tree.conflicting(third) is None


def test_a_removed_node_is_gone() -> None:
    entry_tree = EntryTree()
    nodes = [insert(entry_tree, log)[-1] for log in ([1], [2], [3])]
    left: list[EntryNode | None] = list(nodes)
    for number in (1, 2, 0, 0):
        entry_tree.remove(nodes[number])
        left[number] = None
        assert [entry_tree.find(entry_tree.root, node.entry) for node in nodes] == left
    assert insert(entry_tree, [2])[-1] is not nodes[1]


def test_each_node_has_the_latest_configuration() -> None:
    entry_tree, configuration = EntryTree(), Configuration(("S1",))
    before = insert(entry_tree, [1])[-1]
    changed = entry_tree.insert(before, Entry(1, configuration), at=0, server="S1")
    after = entry_tree.insert(changed, Entry(1), at=0, server="S1")
    assert [node.latest_configuration for node in (before, changed, after)] == [
        None,
        (2, configuration),
        (2, configuration),
    ]


@pytest.mark.slow
def test_long_log_is_released_without_a_crash() -> None:
    """In a process of its own, since the crash would end the tests."""
    program = """
from raftcore.checks.entry_tree import EntryTree
from raftcore.vocabulary.messages import Entry
entry_tree = EntryTree()
last = entry_tree.root
for _ in range(300_000):
    last = entry_tree.insert(last, Entry(1), at=0, server="S1")
del entry_tree, last
"""
    assert subprocess.run([sys.executable, "-c", program], check=False).returncode == 0
