"""Files and links that earlier releases wrote keep their meaning. Never regenerate them."""

import pickle
from pathlib import Path

import msgspec
import pandas as pd
import pytest
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config, Recording, Scenario, diff
from raftcore.checks import Violation
from raftcore.checks.monitor import check_trace
from raftcore.errors import FileError
from raftcore.formats.migrations.scenarios import with_former_snapshots
from raftcore.recording.table_schemas import TABLES

FILES = Path(__file__).parent / "written_by_0.3.0"
"""The recording and the scenario are of one run, with a crash, an isolation and a `deposit`."""

WORKLOAD_FILES = FILES.with_name("written_by_0.5.0")


def deposit(store, account: str, amount: int):
    store[account] += amount
    return store[account]


@pytest.fixture(scope="module")
def run() -> Recording:
    return Recording.load(FILES / "run.parquet")


def test_a_recording_keeps_its_values_faults_and_commands(run: Recording):
    store = {"ada": "100", "bo": "130", "code": "007", "city": "Oslo"}
    assert [dict(server.encoded_store) for server in run.view.servers.values()] == [store] * 3
    assert len(run.faults) == 2
    assert list(run.operations["function"].dropna()) == ["DEPOSIT"]


def test_a_recording_has_all_tables(run: Recording, tmp_path: Path):
    run.save_tables(tmp_path)
    stores = pd.read_parquet(tmp_path / "stores.parquet")
    assert set(stores.query("value_number == 130")["server"]) == {"S1", "S2", "S3"}
    assert all(name in repr(run) and name in run._repr_markdown_() for name in TABLES)


def test_a_recording_of_0_4_0_has_its_values_in_the_tables():
    run = Recording.load(FILES.with_name("written_by_0.4.0") / "run.parquet")
    store = dict(run.stores_at()[["key", "value"]].values)
    assert store == {"bo": 130, "pin": "12", "jobs": [1, {"a": None}]}
    call = run.operations.iloc[-1]
    assert list(call[["arguments", "result", "changes"]]) == [["bo", 30], 130, {"bo": 130}]
    assert list(run.faults["kind"]) == ["crash"]


def test_a_violation_of_0_4_0_keeps_its_index():
    in_header = (
        b'{"property":"Leader Completeness","at_ms":9.0,"sentence":"lost","servers":["S1"],'
        b'"evidence":[4],"section":"","index":7}'
    )
    pickled = (
        b"craftcore.checks.violation\nViolation\n"
        b"(VLeader Completeness\nF9.0\nVlost\n(VS1\nt(I4\ntV\nI7\ntR."
    )
    built = Violation("Leader Completeness", 9.0, "lost", ("S1",), (4,), index=7)
    assert built.index == 7
    assert msgspec.json.decode(in_header, type=Violation) == built
    assert pickle.loads(pickled) == built


def test_a_scenario_repeats_its_recording(run: Recording):
    scenario = Scenario.load(FILES / "scenario.json")
    assert scenario == run.scenario
    cluster = Cluster.from_scenario(scenario, commands=[deposit])
    cluster.run_to(run.now_ms)
    assert diff(cluster, run) is None


def test_links_repeat_their_runs():
    links = (FILES / "links.txt").read_text(encoding="utf-8").split()
    # from_url also compares the trace with the link's digest
    assert [Cluster.from_url(link).config for link in links] == [
        Config(),
        PRODUCTION,
        replace(PRODUCTION, check_quorum=False),
    ]


def test_a_link_with_code_is_refused_and_its_reader_is_named(capsys: pytest.CaptureFixture[str]):
    link = (FILES / "link_with_code.txt").read_text(encoding="utf-8")
    with pytest.raises(FileError, match=r"code.*0\.3\.0"):
        Cluster.from_url(link)
    assert capsys.readouterr().out == ""  # its code would print


@pytest.mark.parametrize("name, verb", [("append_number", "APPEND"), ("cas_key_order", "CAS")])
def test_a_recording_whose_commands_changed_their_meaning_loads_and_warns(name: str, verb: str):
    with pytest.warns(UserWarning, match=rf"0\.3\.0.*{verb}.*'x'"):
        run = Recording.load(FILES / f"{name}.parquet")
    assert run.violations.empty


def test_files_with_a_workload_that_now_runs_differently_load_and_warn():
    with pytest.warns(UserWarning, match=r"workload\.parquet.*0\.5\.0"):
        run = Recording.load(WORKLOAD_FILES / "workload.parquet")
    with pytest.warns(UserWarning, match=r"workload\.json.*0\.5\.0"):
        assert Scenario.load(WORKLOAD_FILES / "workload.json") == with_former_snapshots(
            run.scenario
        )
    assert "ok" in set(run.operations["outcome"])


def test_a_link_with_a_workload_that_now_runs_differently_opens_and_warns():
    link = (WORKLOAD_FILES / "workload_link.txt").read_text(encoding="utf-8")
    with pytest.warns(UserWarning, match="may differ"):
        Cluster.from_url(link)


def test_an_earlier_scenario_with_client_programs_loads_without_a_warning():
    contents = msgspec.json.decode((WORKLOAD_FILES / "workload.json").read_bytes())
    contents["scenario"]["actions"] = [{"type": "StartWorkload", "at_ms": 0, "programs": ["buy"]}]
    assert Scenario.from_json(msgspec.json.encode(contents)).programs == ("buy",)


def test_appends_and_comparisons_that_kept_their_meaning_load():
    run = Recording.load(FILES / "append_text.parquet")
    assert check_trace(run.trace) == ()
