"""The table `progress` and the column `vote`, each compared with a plain walk over the trace."""

from pathlib import Path

from helpers.recorded_runs import every_run, plain, run_of

from raftcore import Cluster, Recording
from raftcore.trace.fold import apply_event, empty_view
from raftcore.vocabulary.events import MessageSent, ProgressChanged


@every_run
def test_progress_has_each_change_of_the_two_indexes(seed: int, tmp_path: Path) -> None:
    cluster = run_of(seed)
    view, latest, expected = empty_view(cluster.server_ids[: cluster.scenario.size]), {}, []
    for event in cluster.trace:
        view = apply_event(view, event)
        if isinstance(event, ProgressChanged):
            key = (event.server, view.servers[event.server].current_term, event.follower)
            indexes = (event.next_index, event.match_index)
            if latest.get(key) != indexes:
                expected.append((event.at_ms, *key, *indexes))
            latest[key] = indexes
    assert plain(cluster.recording.progress) == expected
    assert expected or cluster.scenario.size == 1 or cluster.recording.leaderships.empty
    cluster.recording.save(tmp_path / "run.parquet")
    assert plain(Recording.load(tmp_path / "run.parquet").progress) == expected


@every_run
def test_only_replies_about_votes_have_a_vote(seed: int) -> None:
    cluster = run_of(seed)
    expected = [
        ({True: "granted", False: "refused"}.get(getattr(event.message, "vote_granted", None)),)
        for event in cluster.trace
        if isinstance(event, MessageSent)
    ]
    assert plain(cluster.recording.messages[["vote"]]) == expected


def test_a_server_with_a_longer_log_refuses_its_pre_vote_and_its_vote(tmp_path: Path) -> None:
    cluster = Cluster(logs={"S1": "1", "S2": "1", "S3": "1 1"}, pre_vote=True, leader_guard=False)
    cluster.set_timers({"S1": 1})
    cluster.run_for(100)
    cluster.recording.save(tmp_path / "run.parquet")
    for run in (cluster.recording, Recording.load(tmp_path / "run.parquet")):
        votes = run.messages.dropna(subset="vote")[["kind", "source", "target", "vote"]]
        assert sorted(plain(votes)) == [
            ("PreVoteReply", "S2", "S1", "granted"),
            ("PreVoteReply", "S3", "S1", "refused"),
            ("RequestVoteReply", "S2", "S1", "granted"),
            ("RequestVoteReply", "S3", "S1", "refused"),
        ]
