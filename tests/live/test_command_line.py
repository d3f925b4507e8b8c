"""The command line client: what it prints, and its exit codes."""

import os
import re
import signal
import subprocess
import sys
from contextlib import redirect_stdout, suppress
from pathlib import Path

import pytest
from helpers.interrupt_at_line import interrupt
from helpers.paths import ROOT
from msgspec.structs import replace

import raftcore.cli.main
from raftcore.cli.main import main
from raftcore.errors import ControlError
from raftcore.live import LiveCluster, background_clients
from raftcore.live.cluster_file import DEFAULTS, open_cluster


def run(cluster: LiveCluster, *words: str) -> int:
    return main(["live", words[0], "--data", str(cluster.data), *words[1:]])


def test_commands_print_values_and_return_whether_they_had_an_effect(
    cluster: LiveCluster, capfd: pytest.CaptureFixture[str]
):
    plays = [
        (("set", "greeting", "hello"), 0, "", ""),
        (("append", "greeting", " world"), 0, "hello world\n", ""),
        (("get", "greeting"), 0, "hello world\n", ""),
        (
            ("cas", "greeting", "hello", "bye"),
            1,
            "",
            'CAS greeting hello bye changed nothing: its value is "hello world"\n',
        ),
        (("cas", "greeting", "hello world", "bye"), 0, "bye\n", ""),
        (("set", "seat", "12"), 0, "", ""),
        (("cas", "seat", '"12"', "a"), 1, "", 'CAS seat "12" a changed nothing: its value is 12\n'),
        (("set", "room", "12"), 0, "", ""),
        (("append", "room", "3"), 0, '"123"\n', ""),
        (("append", "rate", "5e-05"), 0, "5e-05\n", ""),
        (("delete", "greeting"), 0, "", ""),
        (("get", "greeting"), 1, "", "greeting has no value\n"),
        (("cas", "lock", "", "a"), 1, "", 'CAS lock "" a changed nothing: it has no value\n'),
        (("cas", "lock", "ABSENT", "a"), 0, "a\n", ""),
        (
            ("cas", "lock", "ABSENT", "b"),
            1,
            "",
            'CAS lock ABSENT b changed nothing: its value is "a"\n',
        ),
    ]
    for words, exit_code, printed, complained in plays:
        assert (run(cluster, *words), *capfd.readouterr()) == (exit_code, printed, complained)


def test_status_and_bench_describe_a_healthy_cluster(
    cluster: LiveCluster, capfd: pytest.CaptureFixture[str]
):
    assert run(cluster, "bench", "--clients", "2", "--seconds", "0.001") == 0
    [commands_per_sync] = re.findall(r"(\S+) commands per sync", capfd.readouterr().out)
    assert float(commands_per_sync) > 0
    assert run(cluster, "status") == 0
    rows = [line.split() for line in capfd.readouterr().out.splitlines()[1:]]
    servers, roles, memberships, *_ = zip(*rows, strict=True)
    assert sorted(servers) == ["S1", "S2", "S3"]
    assert set(memberships) == {"voter"}
    assert roles.count("leader") == 1


def test_output_that_nobody_reads_is_no_error(cluster: LiveCluster):
    reader, writer = os.pipe()
    os.close(reader)
    with (
        suppress(BrokenPipeError),
        os.fdopen(writer, "w", encoding="utf-8") as pipe,
        redirect_stdout(pipe),
    ):
        assert main(["live", "status", "--data", str(cluster.data)]) == 0


@pytest.mark.slow
def test_without_a_majority_the_client_says_so(
    cluster: LiveCluster, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(background_clients, "LEADER_LIMIT_MS", 1.0)
    cluster.kill("S1", "S2")
    try:
        assert run(cluster, "bench", "--clients", "1", "--seconds", "0.1", "--limit", "0.1") == 1
        said = capfd.readouterr().out
        assert all(part in said for part in (": 0 a second", "slowest", "; 1 had no answer"))
        assert run(cluster, "set", "x", "2", "--limit", "0.3") == 3
        assert re.search(
            "^no answer to SET x 2: .*1 of 3 .*needs 2.*unknown", capfd.readouterr().err
        )
        assert run(cluster, "status") == 1
        assert "S1      does not answer" in capfd.readouterr().out.splitlines()
        with pytest.raises(ControlError, match="there is no leader now"):
            cluster.transfer_leadership("S3")
    finally:
        cluster.start()


def test_impossible_times_are_refused(cluster: LiveCluster, capfd: pytest.CaptureFixture[str]):
    for limit in ("nan", "-1", "1e300"):
        with pytest.raises(SystemExit):
            run(cluster, "members", "S1", "--limit", limit)
        assert re.search(rf"--limit: {limit} .*0\.001 .*1e\+06 seconds", capfd.readouterr().err)


def test_an_interrupt_during_the_imports_is_no_traceback(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(raftcore.cli.main, "import_module", lambda _module: interrupt())
    assert main(["live", "get", "x"]) == 130


def test_a_missing_cluster_is_no_traceback(tmp_path: Path, capfd: pytest.CaptureFixture[str]):
    assert main(["live", "get", "x", "--data", str(tmp_path)]) == 2
    assert re.search(f"no cluster in {tmp_path}.*serve --data {tmp_path}", capfd.readouterr().err)


@pytest.mark.slow
def test_serve_runs_until_it_is_stopped(tmp_path: Path, capfd: pytest.CaptureFixture[str]):
    data = str(tmp_path / "data")
    line = [
        sys.executable,
        "-m",
        "raftcore",
        "live",
        "serve",
        "--servers",
        "2",
        "--data",
        data,
        "--set",
        "heartbeat_ms=20",
    ]
    with subprocess.Popen(
        line, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, cwd=ROOT
    ) as server:
        try:
            assert server.stdout
            assert server.stderr
            assert server.stdout.readline().startswith("Ready: S1, S2. ")
            assert main(["live", "set", "x", "1", "--data", f"{data}/S1.sock"]) == 0
            assert main(["live", "status", "--data", data]) == 0
            [process_id] = re.findall(r"(?m)^S2 .* (\d+)$", capfd.readouterr().out)
            os.kill(int(process_id), signal.SIGKILL)
            assert server.stderr.readline() == f"S2 has exited; {data}/S2.log may say why\n"
            server.send_signal(signal.SIGINT)
            assert server.wait(10) == 0
        finally:
            server.kill()  # a test that fails here would wait for it
    for words in (["get", "x"], ["watch", "x"], ["set", "x", "1" * 10_000], ["members", "S1"]):
        assert main(["live", *words, "--data", data, "--limit", "0.1"]) == 3
        complaint = capfd.readouterr().err
        assert re.search("0 of 2 servers.*needs 2", complaint)
        assert len(complaint) < 1_000
    cluster = open_cluster(data).cluster
    assert not cluster.traced  # it would fill the disk
    assert cluster.config == replace(DEFAULTS, heartbeat_ms=20)


@pytest.mark.parametrize(
    "setting, sentence",
    [
        ("heartbeat=20", "'heartbeat'.*'heartbeat_ms'"),
        ("heartbeat_ms=fast", "heartbeat_ms='fast' .*number"),
        (
            "election_timeout_ms=20,30",
            "heartbeat_ms=50 .*shorter.*election timeout",
        ),
        ("pre_vote=maybe", "pre_vote='maybe' .*True or False"),
        ("reads", "reads .*NAME=VALUE"),
    ],
)
def test_settings_are_checked(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], setting: str, sentence: str
):
    assert (
        main(
            [
                "live",
                "create",
                "127.0.0.1:1",
                "--data",
                str(tmp_path / "data"),
                "--set",
                "reads=log",
                "--set",
                setting,
            ]
        )
        == 2
    )
    assert re.search(sentence, capfd.readouterr().err)


def test_an_address_needs_certificates(capfd: pytest.CaptureFixture[str]):
    with pytest.raises(SystemExit):
        main(["live", "get", "x", "--data", "127.0.0.1:7001"])
    assert "cluster.json, authority.pem and client.pem" in capfd.readouterr().err
