"""The log of a traced server, compared with a plain list for every index."""

import pytest

from raftcore.checks.entry_tree import EntryNode, EntryTree
from raftcore.checks.traced_server import TracedServer
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

SIZE = 5
BASES = range(SIZE + 1)


def server_with_base(base_index: int) -> tuple[TracedServer, list[EntryNode]]:
    """A server whose log has five synced entries, the first of them in a snapshot, and the nodes of
    all entries from index 0 on.
    """
    tree = EntryTree()
    nodes = [tree.root]
    for index in range(1, SIZE + 1):
        nodes.append(tree.insert(nodes[-1], Entry(index), at=index, server="S1"))
    server = TracedServer("S1", tree.root, Configuration(("S1",)))
    server.append(tree.root, nodes[1:])
    server.synced_index = SIZE
    server.compact(nodes[base_index])
    return server, nodes


def log_of(server: TracedServer) -> tuple[int, list[int], int]:
    """The index of the snapshot, those of the entries after it, and the last one."""
    return server.base.index, [node.index for node in server.entries], server.last.index


@pytest.mark.parametrize("base", BASES)
def test_entries_are_found_by_their_index(base: int) -> None:
    server, nodes = server_with_base(base)
    assert log_of(server) == (base, [*range(base + 1, SIZE + 1)], SIZE)
    assert [server.node_at(index) for index in range(SIZE + 2)] == [
        *[None] * base,
        *nodes[base:],
        None,
    ]


@pytest.mark.parametrize("base", BASES)
def test_truncation_keeps_the_snapshot(base: int) -> None:
    for last_index in range(SIZE + 2):
        server, _ = server_with_base(base)
        server.truncate(last_index)
        kept = [*range(base + 1, min(last_index, SIZE) + 1)]
        assert log_of(server) == (base, kept, kept[-1] if kept else base)
        assert server.synced_index == min(last_index, SIZE)


@pytest.mark.parametrize("base", BASES)
def test_a_later_snapshot_keeps_the_entries_after_it_and_an_earlier_one_replaces_the_log(
    base: int,
) -> None:
    for later in BASES:
        server, nodes = server_with_base(base)
        server.compact(nodes[later])
        assert log_of(server) == (
            (later, [*range(later + 1, SIZE + 1)], SIZE) if later >= base else (later, [], later)
        )
        committed = EntryNode(SIZE, Entry(9), None)
        server.compact(committed)
        assert server.base is server.last is committed


@pytest.mark.parametrize("base", BASES)
def test_new_entries_replace_those_after_their_parent(base: int) -> None:
    for parent in BASES:
        server, nodes = server_with_base(base)
        new = EntryNode(parent + 1, Entry(9), nodes[parent])
        server.append(nodes[parent], [new])
        assert log_of(server) == (
            min(base, parent),
            [*range(min(base, parent) + 1, parent + 2)],
            parent + 1,
        )
        assert server.last is server.entries[-1] is new
        server.append(new, [])
        assert server.last is new
