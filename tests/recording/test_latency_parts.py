"""`operations` splits each latency into four parts."""

from pathlib import Path

import pytest
from helpers.latency_parts import PARTS, check_latency_parts
from helpers.mixes import Mix, MixedRun
from helpers.opaque_raft import OpaqueRaft
from helpers.seeds import seeds
from solutions.plain_raft import PlainRaft

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config, Recording
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.messages import ClientReply, ClientRequest

KEPT_RECORDINGS = sorted(Path(__file__).parents[1].glob("formats/written_by_*/*.parquet"))


def test_a_run_with_loss_and_a_crash_has_all_parts_also_in_a_file(tmp_path: Path):
    cluster = Cluster(size=3, seed=1, loss=0.1)
    cluster.start_workload(rate=50)
    cluster.run_for(1_000)
    cluster.crash(cluster.leader or cluster.run_until_elected())
    cluster.run_for(1_500)
    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    check_latency_parts(loaded)
    assert (loaded.operations[PARTS].max() > 0).all()
    assert loaded.operations[PARTS].equals(cluster.recording.operations[PARTS])


def test_a_slow_answer_counts_in_full_although_the_client_retried():
    cluster = Cluster(size=3, seed=1, delay_ms=90, election_timeout_ms=(1_000, 2_000))
    cluster.client().set("x", 1)
    cluster.client().set("x", 2)
    last = cluster.recording.operations.iloc[-1]
    assert last["attempts"] > 1
    assert last["answer_ms"] == pytest.approx(last["latency_ms"])


def test_an_attempt_that_a_crash_destroyed_is_not_the_answered_one():
    cluster = Cluster(size=1, delay_ms=10, sync_ms=20)
    cluster.client().set("x", 1)
    write = cluster.submit("SET x 2")
    cluster.run_for(15)
    cluster.crash("S1")
    cluster.run_for(1_000)
    cluster.restart("S1")
    write.result()
    last = cluster.recording.operations.iloc[-1]
    assert last["answer_ms"] < 100
    assert last["outage_ms"] > 1_000


@pytest.mark.parametrize("seed", range(3))
def test_an_answer_takes_no_longer_than_the_attempts_since_its_servers_crash(seed: int):
    cluster = Cluster(size=3, seed=seed, sync_ms=20, loss=0.1)
    cluster.start_workload(rate=50)
    for _ in range(4):
        cluster.run_for(700)
        leader = cluster.leader or cluster.run_until_elected()
        cluster.crash(*cluster.server_ids)
        cluster.restart(*cluster.server_ids)
        cluster.time_out(leader)  # so that it may be asked again for the same commands
    cluster.run_for(700)

    sent_ms = {}
    received = {server: {} for server in cluster.server_ids}
    earliest_ms = {}
    answerable_ms = {}
    for event in cluster.trace:
        match event:
            case ev.MessageSent(message=ClientRequest()):
                sent_ms[event.id] = event.at_ms
            case ev.MessageDelivered(message=ClientRequest(sequence_num=number)):
                attempts = received[event.target].setdefault((event.source, number), [])
                attempts.append(sent_ms[event.id])
            case ev.Crashed():
                received[event.server].clear()
            case ev.MessageSent(message=ClientReply(sequence_num=number)):
                earliest_ms[event.id] = min(received[event.source][event.target, number])
            case ev.MessageDelivered(message=ClientReply()):
                answerable_ms[event.target, event.at_ms] = earliest_ms[event.id]
    answered = cluster.recording.operations.dropna(subset="latency_ms")
    assert (answered["outage_ms"] > 0).any()
    for command in answered.itertuples():
        longest_ms = command.returned_at_ms - answerable_ms[command.client, command.returned_at_ms]
        assert command.answer_ms <= longest_ms + 1e-9


@pytest.mark.parametrize("config", [Config(), FIGURE_2, PRODUCTION])
@pytest.mark.parametrize("fault", ["crash", "pause", "partition"])
def test_a_wait_for_a_majority_is_outage_whether_or_not_the_leader_stays(config, fault):
    cluster = Cluster(size=3, seed=1, config=config, reads="stale")
    cluster.client("C1").set("city", "Oslo")
    leader, followers = cluster.leader, cluster.followers
    for follower in followers:
        if fault == "partition":
            cluster.isolate(follower)
        else:
            getattr(cluster, fault)(follower)
    cluster.submit("SET city Rome", client="C1")
    cluster.run_for(1_000)
    cluster.submit("GET city", client="C2", through=leader)
    cluster.run_for(1_000)
    if fault == "partition":
        cluster.heal()
    else:
        {"crash": cluster.restart, "pause": cluster.resume}[fault](*followers)
    cluster.run_for(2_000)
    _, write, read = cluster.recording.operations.itertuples()
    assert write.outage_ms > 1_900
    assert write.answer_ms < 200
    assert read.outage_ms == 0
    assert read.answer_ms > 0
    check_latency_parts(cluster.recording)


def test_each_message_of_a_client_names_its_command(tmp_path: Path):
    cluster = Cluster(size=3, seed=1, loss=0.1, client_sessions=False)
    cluster.start_workload(rate=50)
    cluster.run_for(1_500)
    cluster.recording.save(tmp_path / "run.parquet")
    for run in (cluster.recording, Recording.load(tmp_path / "run.parquet")):
        messages = run.messages
        is_of_client = messages["kind"].isin(["ClientRequest", "ClientReply"])
        assert messages["sequence_num"].notna().equals(is_of_client)
        requests = messages.query("kind == 'ClientRequest'")
        counts = requests.groupby(["source", "sequence_num"], observed=True).size()
        for command in run.operations.dropna(subset="latency_ms").itertuples():
            assert counts[command.client, command.sequence_num] == command.attempts


@pytest.mark.parametrize("node", [PlainRaft, OpaqueRaft])
def test_another_raft_has_all_parts(node):
    cluster = Cluster(size=3, seed=1, node=node)
    cluster.start_workload(rate=50)
    cluster.run_for(1_000)
    cluster.crash(cluster.leader)
    cluster.run_for(1_500)
    check_latency_parts(cluster.recording)
    assert (cluster.recording.operations[PARTS].max() > 0).all()


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::UserWarning")
@pytest.mark.parametrize("seed", seeds(12, weekly=200))
def test_the_parts_add_up_in_random_mixes(seed: int):
    check_latency_parts(MixedRun(Mix(seed)).cluster.recording)


@pytest.mark.filterwarnings("ignore::UserWarning")  # some would now replay differently
@pytest.mark.parametrize(
    "path", KEPT_RECORDINGS, ids=lambda path: f"{path.parent.name}/{path.stem}"
)
def test_the_parts_add_up_in_the_recordings_of_earlier_releases(path: Path):
    check_latency_parts(Recording.load(path))
