"""With only the settings of our experiments, the simulator predicts what real etcd did."""

import pytest
from helpers.samples import sample

from raftcore.study import client_latency, etcd, throughput, under_load


def repeat(row, seed=1, *, trace=True):
    network = {"delay_ms": (row.delay_ms, row.delay_ms), "bandwidth_mbps": row.bandwidth_mbps}
    return under_load(
        seed,
        size=row.size,
        run_ms=row.run_s * 1_000,
        clients=row.clients,
        always_busy=True,
        value_bytes=row.value_bytes,
        read_share=0 if row.operation == "write" else 1,
        reads="stale" if row.operation == "stale" else "read index",
        trace=trace,
        **etcd.SETTINGS | network,
    )


@pytest.mark.slow
def test_nine_tenths_of_the_rows_have_latency_and_throughput_within_a_fifth():
    rows = etcd.measurements().query("experiment in ('latency', 'throughput')")
    assert len(rows) == 51
    chosen_rows = sample(rows.itertuples(), every=5)
    misses = []
    for row in chosen_rows:
        ours = client_latency(repeat(row))
        ratios = [ours[name] / getattr(row, name) for name in ("answered_per_s", "latency_p50_ms")]
        if not all(0.8 <= ratio <= 1.2 for ratio in ratios):
            misses.append((row, ratios))
    assert len(misses) <= len(chosen_rows) / 10, misses


@pytest.mark.parametrize("size", [3, 5, 7])
def test_a_leader_with_a_full_network_stays_and_answers_about_as_many_writes_as_etcd(size):
    rows = etcd.measurements().query("clients == 64 and value_bytes == 4000")
    (row,) = rows[rows["size"] == size].itertuples()
    cluster = repeat(row, trace=False)
    assert cluster.totals.term == 1
    assert throughput(cluster)["answered_per_s"] == pytest.approx(row.answered_per_s, rel=0.2)


@pytest.mark.slow
def test_large_values_cause_no_election_and_are_about_as_fast_as_in_etcd():
    for row in etcd.measurements().query("experiment == 'large'").itertuples():
        cluster = repeat(row, trace=False)
        assert cluster.totals.term == 1
        assert throughput(cluster)["answered_per_s"] == pytest.approx(row.answered_per_s, rel=0.35)
