"""`operations` has the mode of each read, and how long ago its value was overwritten."""

from random import Random

import pandas as pd
import pytest
from helpers.samples import sample

from raftcore import Cluster, ReadMode
from raftcore.vocabulary.commands import Get

MODES = ["log", "read index", "lease", "stale"]


def put(store, key, value):
    store[key] = value


def test_a_read_from_a_server_that_is_cut_off():
    cluster = Cluster(size=3, seed=1, reads="stale")
    cluster.client().set("city", "Oslo")
    cluster.run_until_converged()
    behind = cluster.followers[0]
    cluster.partition({behind}, set(cluster.servers) - {behind})
    for city in ("Bergen", "Bern"):
        cluster.client().set("city", city)
    cluster.run_for(100)
    called_ms = cluster.now_ms
    cluster.submit("GET city", through=behind).result()
    cluster.submit("GET country", through=behind).result()
    cluster.client().get("city", mode="read index")
    run = cluster.recording
    (committed_ms,) = run.entries.query("value == 'Bergen'")["committed_at_ms"].head(1)
    reads = run.operations.query("operation == 'get'")
    assert list(reads["read_mode"]) == ["stale", "stale", "read index"]
    assert list(reads["outdated_ms"]) == [pytest.approx(called_ms - committed_ms), 0, 0]
    writes = run.operations.query("operation == 'set'")
    assert writes[["read_mode", "outdated_ms"]].isna().all(axis=None)


@pytest.mark.parametrize("seed", sample(range(20), every=5))
def test_it_agrees_with_the_values_that_clients_wrote_and_read(seed):
    """Each value is written once, so it tells which write a read has seen."""
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed, pre_vote=True, commands=[put])
    cluster.start_nemesis(every_ms=300)
    modes = {}
    for number in range(1, 80):
        key = random.choice("xy")
        client = f"C{number}"
        if random.random() < 0.4:
            verb = random.choice(["SET", "PUT"])
            cluster.submit(f"{verb} {key} {number}", client=client)
        else:
            modes[client] = random.choice([*MODES, "stale", "stale"])
            read = Get(key, ReadMode(modes[client]))
            cluster.submit(read, client=client, through=random.choice(cluster.server_ids))
        cluster.run_for(random.uniform(0, 80))
    run = cluster.recording
    writes = {"x": [], "y": []}
    for entry in run.entries.query("took_effect").sort_values("index").itertuples():
        _, key, value = entry.command.split()
        writes[key].append((int(value), entry.committed_at_ms))
    reads = run.operations.query("operation == 'get'")
    assert dict(reads[["client", "read_mode"]].values) == modes
    for read in reads.itertuples():
        if read.outcome != "ok":
            assert pd.isna(read.outdated_ms)
            continue
        values = [value for value, _ in writes[read.key]]
        later_writes = writes[read.key][
            0 if pd.isna(read.result) else values.index(read.result) + 1 :
        ]
        expected_ms = max(read.called_at_ms - later_writes[0][1], 0) if later_writes else 0
        assert read.outdated_ms == pytest.approx(expected_ms)
        assert read.read_mode == "stale" or read.outdated_ms == 0
    assert reads["outdated_ms"].notna().sum() > 10
