"""The disk fills in the middle of a node's step."""

from solutions.plain_raft import PlainRaft

from raftcore import Cluster


class OneByOne(PlainRaft):
    def save_entries(self, first_index, entries):
        for index, entry in enumerate(entries, first_index):
            super().save_entries(index, [entry])


def test_a_restart_reports_the_entries_that_still_fitted_on_the_disk():
    cluster = Cluster(size=3, node=OneByOne)
    cluster.run_until_elected()
    follower = "S2" if cluster.leader == "S1" else "S1"
    cluster.submit("SET x 0")
    cluster.run_for(300)
    cluster.crash(follower)
    for number in range(8):
        cluster.submit(f"SET x {number}")
    cluster.run_for(1_000)
    cluster.restart(follower)
    cluster.run_for(2)
    cluster.set_disk(follower, capacity_bytes=300)
    cluster.run_for(120)
    cluster.set_disk(follower, capacity_bytes=None)
    cluster.restart(follower)
    assert not cluster.violations
