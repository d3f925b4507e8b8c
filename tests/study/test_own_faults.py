"""`under_load` prepares a cluster for the user's fault, and the measures show its elections."""

import pytest

from raftcore import Cluster
from raftcore.study import commit_latency, elections, throughput, under_load


def test_a_run_of_no_time_is_connected_and_warmed_up():
    cluster = under_load(1, size=3, run_ms=0)
    assert cluster.leader is not None
    assert throughput(cluster)["answered_per_s"] is None
    cluster.run_for(300)
    assert throughput(cluster) == pytest.approx(throughput(under_load(1, size=3, run_ms=300)))


@pytest.mark.parametrize("trace", [True, False])
@pytest.mark.parametrize("fault", ["crash", "time_out"])
@pytest.mark.parametrize("after_ms", [0, 50, 600])
def test_new_terms_counts_an_election_in_the_warm_up_or_after_it(trace, fault, after_ms):
    cluster = Cluster(size=3, seed=1, trace=trace)
    cluster.run_until_elected()
    term = cluster.totals.term
    cluster.start_workload(rate=10)
    cluster.run_for(after_ms)
    getattr(cluster, fault)(cluster.leader if fault == "crash" else cluster.followers[0])
    cluster.run_for(800)
    assert throughput(cluster)["new_terms"] == cluster.totals.term - term > 0
    if trace:
        assert commit_latency(cluster.recording) == commit_latency(cluster)


def test_the_first_election_is_not_a_new_term():
    cluster = Cluster(size=3, seed=1)
    cluster.start_workload(rate=10)
    cluster.run_for(800)
    assert throughput(cluster)["new_terms"] == commit_latency(cluster.recording)["new_terms"] == 0


def test_the_time_of_an_election_includes_its_split_votes():
    cluster = Cluster(size=5, seed=1)
    for name in cluster.servers:
        cluster.time_out(name)
    cluster.run_until_elected()
    measures = elections(cluster)
    assert measures["split_votes"] > 0
    assert measures["election_p50_ms"] == cluster.recording.elections["won_at_ms"].max()


@pytest.mark.parametrize("ending", ["crash", "transfer"])
def test_the_time_of_an_election_leaves_out_candidates_while_a_leader_worked(ending):
    cluster = Cluster(size=5, seed=1, pre_vote=False)
    cluster.run_until_converged()
    cut_off, successor, *_ = cluster.followers
    cluster.isolate(cut_off)
    cluster.run_for(2_000)
    ending_ms = cluster.now_ms
    if ending == "crash":
        cluster.crash(cluster.leader)
    else:
        cluster.transfer_leadership(successor)
    cluster.run_for(1_000)
    won_at_ms = cluster.recording.leaderships["from_ms"].max()
    assert 0 < elections(cluster)["election_p99_ms"] <= won_at_ms - ending_ms
