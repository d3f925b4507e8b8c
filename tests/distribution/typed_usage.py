"""What a type checker must know about the stable core.

These functions are never called. test_type_hints.py gives them to mypy.
"""

from typing import Any, assert_type

import pandas as pd

from raftcore import (
    Client,
    ClientOperation,
    Cluster,
    Config,
    Difference,
    LogEntry,
    Recording,
    Rules,
    Scenario,
    ServerLog,
    Servers,
    ServerState,
    diff,
)
from raftcore.checks import Violation
from raftcore.consensus import election
from raftcore.course import Report, grade
from widgets import Lab, LivePlot, Ring


def clusters() -> None:
    cluster = Cluster(size=3, loss=0.1, election_timeout_ms=(300, 600))
    assert_type(cluster, Cluster)
    assert_type(cluster.fork(), Cluster)
    assert_type(cluster.config, Config)
    assert_type(Config(loss=0.1).replace(loss=0.2), Config)
    assert_type(cluster.scenario, Scenario)
    assert_type(cluster.leader, str | None)
    assert_type(cluster.run_until_elected(), str)
    assert_type(cluster.violations[0], Violation)
    assert_type(diff(cluster, cluster.recording), Difference | None)


def argument_forms(names: list[str], terms: dict[str, list[int]]) -> None:
    Cluster(logs=terms)
    cluster = Cluster(delay_ms=5, logs={"S1": "1, 1, 2", "S2": [1, 1], "S3": []})
    cluster.set_config(delay_ms=5)
    cluster.set_link("S1", "S2", delay_ms=2.5)
    cluster.crash(names)
    cluster.restart([cluster.leader, cluster.servers["S2"], "S3"])


def clients(cluster: Cluster) -> None:
    assert_type(cluster.client(), Client)
    assert_type(cluster.client().cas("city", None, "Oslo"), bool)
    assert_type(cluster.submit("GET city"), ClientOperation)
    assert_type(cluster.submit("GET city").latency_ms, float | None)


def servers(cluster: Cluster) -> None:
    server = cluster.servers[cluster.leader]
    assert_type(cluster.servers, Servers)
    assert_type(server, ServerState)
    assert_type(server.kv_store, dict[str, Any])
    assert_type(server.log, ServerLog | Any)  # Any is the None of another Raft
    cluster.crash(server)
    cluster.isolate(cluster.leader)
    cluster.partition({server}, {cluster.leader, "S1"})


def logs(log: ServerLog) -> None:
    assert_type(log[1], LogEntry)
    assert_type(log[1:], list[LogEntry])
    assert_type([entry.term for entry in log], list[int])
    assert_type(log.to_pandas(), pd.DataFrame)


def recordings(cluster: Cluster) -> None:
    assert_type(cluster.recording, Recording)
    assert_type(Recording.load("run.parquet").elections, pd.DataFrame)
    assert_type(cluster.recording.servers_at(), pd.DataFrame)


def labs(cluster: Cluster) -> None:
    lab = Lab(cluster).dock()
    assert_type(lab, Lab)
    assert_type(lab.cluster, Cluster)
    assert_type(lab.speed, float)
    assert_type(lab.playing, bool)
    assert_type(lab.shown_ms, float)
    assert_type(lab.servers, Servers)
    assert_type(lab.leader, str | None)
    assert_type(lab.commit_index, int)
    lab.speed = 2
    lab.playing = False
    lab.shown_ms = 100
    assert_type(Ring(cluster), Ring)
    assert_type(LivePlot(cluster), LivePlot)
    assert_type(LivePlot(cluster).data, pd.DataFrame)


def exercises() -> None:
    assert_type(Rules(answer_request_vote=election.answer_request_vote), Rules)
    assert_type(grade(answer_request_vote=election.answer_request_vote), Report)


def mistakes(cluster: Cluster, lab: Lab) -> None:
    """Each must be reported, or else mypy reports its comment as unused."""
    cluster.crash(1)  # type: ignore[arg-type]
    cluster.run_four(100)  # type: ignore[attr-defined]
    cluster.servers["S1"].log.to_panda()  # type: ignore[union-attr]
    Config(los=0.1)  # type: ignore[call-arg]
    lab.speed = "fast"  # type: ignore[assignment]
