"""Whose commits count when the first server, after a wipe, leads a second cluster."""

import pytest
from helpers.view_builders import cluster_view, server

from raftcore.trace.commit_fold import record_after_commit, record_after_repair
from raftcore.trace.commit_record import CommitRecord
from raftcore.trace.view import ServerView
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

OSLO = Entry(1, Set("city", "Oslo"), "C1")
LIMA = Entry(1, Set("city", "Lima"), "C2")


def group(names: str, entry: Entry) -> list[ServerView]:
    """A cluster of these servers, which have all committed the entry. The first one leads."""
    members = tuple(names.split())
    return [
        server(
            name,
            role=LEADER if name == members[0] else FOLLOWER,
            entries=(entry,),
            commit_index=1,
            configuration=Configuration(members),
        )
        for name in members
    ]


def record_of(leader: ServerView) -> CommitRecord:
    return CommitRecord().after_commit(leader.id, leader.log, leader.commit_index)


@pytest.mark.parametrize(
    "later_names, kept, lost", [("S1", OSLO, LIMA), ("S1 S4", LIMA, OSLO), ("S1 S4 S5", LIMA, OSLO)]
)
def test_the_later_commit_counts_unless_more_servers_have_the_earlier_one(
    later_names, kept, lost
) -> None:
    earlier_group = group("S2 S3", OSLO)
    later_group = group(later_names, LIMA)
    view = cluster_view(*earlier_group, *later_group, commit_record=record_of(earlier_group[0]))
    record = record_after_commit(view, later_group[0])
    assert list(record.log) == [kept]
    assert list(record.lost) == [(1, lost)]


def test_more_servers_do_not_keep_the_earlier_commit_if_they_are_a_minority() -> None:
    survivors = group("S2 S3 S4 S5", OSLO)[:2]
    [leader] = group("S1", LIMA)
    view = cluster_view(*survivors, leader, commit_record=record_of(survivors[0]))
    assert list(record_after_commit(view, leader).log) == [LIMA]


@pytest.mark.parametrize(
    "later_names, kept, lost", [("S1", OSLO, LIMA), ("S1 S4", OSLO, LIMA), ("S1 S4 S5", LIMA, OSLO)]
)
def test_a_lost_commit_comes_back_only_when_more_servers_have_it(later_names, kept, lost) -> None:
    earlier_group = group("S2 S3", OSLO)
    later_group = group(later_names, LIMA)
    record = record_of(earlier_group[0]).after_lost_commit(later_group[0].log, 1)
    record = record_after_repair(cluster_view(*earlier_group, *later_group, commit_record=record))
    assert list(record.log) == [kept]
    assert list(record.lost) == [(1, lost)]
