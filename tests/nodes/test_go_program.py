"""Nodes in Go are built by the lab, and their goroutines run in lock step."""

import pickle
import shutil
import subprocess
from pathlib import Path

import pytest
from helpers.needs import needs, needs_go, needs_posix

from raftcore import Cluster, RuleError
from raftcore.nodes import Etcd, Hashicorp, go_program
from raftcore.nodes.go_program import GoLibrary, GoProgram
from raftcore.vocabulary import events as ev

GOROUTINES = Path(__file__).with_name("goroutines.go")
LIBRARIES = [pytest.param(node, marks=needs(node), id=node.title) for node in (Etcd, Hashicorp)]


class Goroutines(GoProgram):
    def sources(self) -> dict[str, bytes]:
        return {"goroutines/main.go": GOROUTINES.read_bytes()}


@pytest.fixture(scope="module")
def goroutines() -> Goroutines:
    node = Goroutines("Goroutines", "goroutines")
    node.build()
    return node


def printed(cluster: Cluster) -> list[tuple[float, str]]:
    return [(event.at_ms, event.text) for event in cluster.trace if type(event) is ev.Printed]


def new_etcd() -> GoLibrary:
    return GoLibrary("Etcd", Etcd.import_path, Etcd.package, has_pre_vote=True)


@needs_go
def test_goroutines_select_maps_and_random_numbers_follow_the_seed(goroutines):
    def run(seed: int) -> list[tuple[float, str]]:
        with Cluster(size=3, seed=seed, node={"S1": goroutines}) as cluster:
            cluster.run_for(1_200)
            return printed(cluster)

    first = run(1)
    second = run(2)
    assert first == run(1)
    assert first[0][1].startswith("order")
    assert first[0] != second[0]
    assert first[1:] != second[1:]
    lines = [text.split() for _, text in first[1:] if "slept" not in text]
    assert len(lines) > 1_000
    assert all(len(set(column)) > 1 for column in zip(*lines, strict=True))


@needs_go
def test_the_clock_runs_at_its_rate_and_a_time_out_skips_to_the_next_message(goroutines):
    def slept_at(*, time_out: bool) -> list[float]:
        with Cluster(size=3, node={"S1": goroutines}) as cluster:
            cluster.run_for(900)
            if time_out:
                cluster.time_out("S1")
            cluster.run_for(200)
            return [at_ms for at_ms, text in printed(cluster) if text == "slept 2.000000001s"]

    assert slept_at(time_out=False) == pytest.approx([1_000])
    assert slept_at(time_out=True) == pytest.approx([900])


@needs_go
def test_an_endless_loop_is_reported(goroutines, monkeypatch):
    monkeypatch.setattr(goroutines, "timeout_s", 2.0)
    with Cluster(size=3, node={"S1": goroutines}) as cluster:
        with pytest.raises(RuleError, match=r"S1: .* must not wait or loop"):
            cluster.run_for(2_000)
        assert printed(cluster)[-1] == (pytest.approx(1_500), "looping")


@pytest.mark.parametrize("node", [Etcd, Hashicorp], ids=repr)
def test_a_worker_gets_the_same_object(node):
    assert pickle.loads(pickle.dumps(node)) is node


@pytest.mark.parametrize("version", [None, "1.19.8"])
@needs_posix("a shell script as go")
def test_without_a_supported_go_it_says_what_to_install(
    monkeypatch, tmp_path, version, subtests: pytest.Subtests
):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(go_program, "DEBIAN_GO_PATH", tmp_path)
    if version:
        (tmp_path / "go").write_text(f"#!/bin/sh\necho go{version}\n", encoding="utf-8")
        (tmp_path / "go").chmod(0o755)
    missing = new_etcd()
    uses = {"build": missing.build, "Cluster": lambda: Cluster(node=missing)}
    for case, use in uses.items():
        with subtests.test(case):
            with pytest.raises(
                RuleError, match=r"apt install golang-etcd.* go-nocgo=1\.26"
            ) as raised:
                use()
            assert (version or "not on the PATH") in str(raised.value)


@needs_go
def test_a_runtime_that_differs_is_refused(monkeypatch):
    monkeypatch.setattr(go_program, "RUNTIME_CHANGES", [("proc.go", "func ", "")])
    with pytest.raises(RuleError, match=r"'func ' exactly once in .*proc\.go"):
        Goroutines("Goroutines", "goroutines").build()


@needs_go
@needs(Etcd)
def test_a_program_of_another_source_is_not_used(monkeypatch, tmp_path):
    source = shutil.copytree(go_program.SOURCE, tmp_path / "source")
    monkeypatch.setattr(go_program, "SOURCE", source)
    assert not new_etcd().why_missing
    (source / "etcd/main.go").write_text("package main\nbroken", encoding="utf-8")
    assert "make go-nodes" in new_etcd().why_missing
    with pytest.raises(RuleError, match=r"(?s)Go reported:.*main\.go:2"):
        new_etcd().build()


@needs_go
def test_the_go_code_is_formatted():
    command = ["gofmt", "-l", go_program.SOURCE, GOROUTINES]
    done = subprocess.run(command, capture_output=True, check=False)
    assert (done.returncode, done.stdout + done.stderr) == (0, b"")


@needs_go
@pytest.mark.slow
@pytest.mark.parametrize("node", LIBRARIES)
def test_go_vet_finds_nothing(node):
    node.run_go("vet")
