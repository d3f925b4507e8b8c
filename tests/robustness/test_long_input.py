"""Long inputs take little memory.

An error names what was wrong with one, and does not repeat all of it.
"""

import tracemalloc
from collections.abc import Callable
from pathlib import Path

import pytest

from raftcore import Cluster, Config, Scenario
from raftcore.errors import ConfigError, FileError, RaftLabError
from raftcore.recording import Recording
from raftcore.vocabulary.custom_rule import CustomRule
from raftcore.vocabulary.initial_logs import LATEST_TERM, LONGEST_LOG

LONG = "x" * 100_000


def changed(old: str, new: str) -> str:
    text = Scenario(size=3, seed=1).to_json()
    assert old in text
    return text.replace(old, new, 1)


INPUTS: dict[str, Callable[[], object]] = {
    "a keyword of a control": lambda: Cluster().set_link("S1", "S2", **{LONG: 1}),
    "a keyword of a configuration": lambda: Config(**{LONG: 1}),
    "a field of a file": lambda: Scenario.from_json(changed('"size"', f'"{LONG}": 1, "size"')),
    "a value in a file": lambda: Scenario.from_json(changed('"reads": "', f'"reads": "{LONG}')),
    "a version": lambda: Scenario.from_json(changed('"version": 7', f'"version": {"1" * 4_000}')),
    "the name of a rule": lambda: Cluster.from_scenario(
        Scenario(
            size=3,
            seed=1,
            rules=(CustomRule(None, "start_election", f"{LONG}:{LONG}", importable=True),),
        )
    ),
}


@pytest.mark.parametrize("name", INPUTS)
def test_an_error_shows_little_of_a_long_input(name: str) -> None:
    with pytest.raises(RaftLabError) as caught:
        INPUTS[name]()
    assert len(str(caught.value)) < 1_500


def test_an_initial_log_of_many_terms_takes_little_memory() -> None:
    text = changed('"logs": {}', f'"logs": {{"S1": "{" ".join(map(str, range(1, 5_000)))}"}}')
    tracemalloc.start()
    try:
        Scenario.from_json(text)
        assert tracemalloc.get_traced_memory()[1] < 200 * len(text)
    finally:
        tracemalloc.stop()


def test_an_initial_log_has_a_limit() -> None:
    Scenario(size=3, seed=1, logs={"S1": "1 " * LONGEST_LOG})
    with pytest.raises(FileError, match=r"S1.*too long.*10,000 entries"):
        Scenario.from_json(changed('"logs": {}', f'"logs": {{"S1": "{"1 " * (LONGEST_LOG + 1)}"}}'))


def test_the_recording_of_a_run_from_the_latest_initial_term_can_be_loaded(
    tmp_path: Path, subtests: pytest.Subtests
) -> None:
    cluster = Cluster(size=1, logs={"S1": str(LATEST_TERM)}, term=LATEST_TERM)
    cluster.run_for(500)
    cluster.recording.save(tmp_path / "run.parquet")
    assert Recording.load(tmp_path / "run.parquet").elections["term"].tolist() == [LATEST_TERM + 1]
    for start in ({"term": LATEST_TERM + 1}, {"logs": {"S1": str(LATEST_TERM + 1)}}):
        with subtests.test(start=start), pytest.raises(ConfigError, match=f"{LATEST_TERM:,}"):
            Cluster(**start)
