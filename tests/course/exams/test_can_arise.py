"""`can_arise` agrees with real runs, explains its answers, and refuses mistyped problems."""

import re
from random import Random

import pytest
from helpers.exam_runs import check_run, logs_of, named
from helpers.mentions import Mentions
from helpers.seeds import seeds

from raftcore import FIGURE_2, Cluster, ConfigError, ControlError
from raftcore.actions import Crash, Partition
from raftcore.course import can_arise
from raftcore.vocabulary.initial_logs import FIGURE_7, FIGURE_8_C


@pytest.mark.sample(every=3)
@pytest.mark.parametrize("seed", seeds(6, weekly=100))
def test_no_state_of_a_random_run_gets_a_no(seed: int):
    random = Random(seed)
    size = random.choice([2, 3, 4, 5, 7])
    cluster = Cluster(size, seed, FIGURE_2, no_op=seed % 2 == 0, max_entries_per_message=1)
    cluster.start_workload(rate=3, clients=2)
    cluster.start_nemesis(["crash", "partition"], every_ms=400, duration_ms=390)
    for step in range(60):
        cluster.run_for(70)
        running_names = [name for name, server in cluster.servers.items() if server.alive]
        # A crashed server may yet turn out to have lost what it had not synced.
        logs = {
            name: log if name in running_names and random.random() < 0.9 else None
            for name, log in logs_of(cluster).items()
        }
        term = max(server.current_term for server in cluster.view.servers.values())
        leaders = [it.id for it in cluster.view.leaders if it.current_term == term]
        given = random.choice([{}, {"term": term or None}])
        if leaders and random.random() < 0.7:
            given["leader"] = leaders[0]
        answer = can_arise(logs, **given)
        assert answer.possible is not False, (logs, given)
        if answer.possible and step % 15 == 14:
            check_run(answer, logs, **given)


@pytest.mark.parametrize(
    "logs, given, facts",
    [
        (["1 3 2", None, None], {}, "S1 … term 3 … term 2 … §5.3"),
        (["1 1 3", "1 2 3", None], {}, "S1 and S2 … term 3 … §5.3"),
        (["1 4", "1", "1"], {"term": 3}, "S1 … term 4 … term 3 … §5.1"),
        (
            ["1 1", "1 1", "1 2"],
            {"term": 2},
            'term 2 … "1" … 2 of the 3 … §5.4.1 … "1 1" … to send',
        ),
        (["1 1", "1 2", "1 3"], {}, 'term 3 … "1" … 2 of the 3 … §5.4.1 … "1 1" … "1 2"'),
        (["1 2", "1 2 2", "1"], {"term": 2, "leader": "S1"}, "S1 … term 2 … S2's entry 3 … §5.3"),
        (["1", "1 2", "1 2"], {"term": 3, "leader": "S1"}, 'S1 … "1" … 2 of the 3 … §5.4.1'),
        (["1", "1 2", "1 2"], {"leader": "S1"}, "term 2 … S1 … later term … §5.4.1"),
    ],
)
def test_a_no_comes_with_its_proof(logs: list, given: dict, facts: str):
    answer = can_arise(named(logs), **given)
    assert answer.possible is False
    assert not answer
    assert repr(answer) == Mentions(facts)
    with pytest.raises(ControlError):
        _ = answer.cluster


@pytest.mark.parametrize(
    "logs, given",
    [
        (["1 1", "1 1", "1 2"], {}),
        (["", "", ""], {}),
        (["", "", ""], {"leader": "S2"}),
        (["", None], {"term": 3}),
        (["1 3 3"], {"term": 6}),
        (["2 40", None, "2"], {"term": 45, "leader": "S2"}),
        (["1 2", "1 2", "1"], {"term": 9}),
        (list(FIGURE_7.values()), {"term": 8, "leader": "S1"}),
    ],
)
def test_a_yes_comes_with_a_run(logs: list, given: dict):
    check_run(can_arise(named(logs), **given), named(logs), **given)


def test_figure_8_has_the_leaders_of_the_paper_and_few_faults():
    answer = can_arise(FIGURE_8_C, term=4, leader="S1")
    _, *paragraphs = re.split(r"\n(?=S\d leads)", answer.text)
    assert [" ".join(paragraph.split()) for paragraph in paragraphs] == [
        Mentions('leads term 1 … all have "1"'),
        Mentions('S1 leads term 2 … "1 2"'),
        Mentions('S5 leads term 3 … S5 has "1 3"'),
        Mentions('S1 leads term 4 … "1 2 4"'),
    ]
    faults = [it for it in answer.cluster.scenario.actions if isinstance(it, Crash | Partition)]
    assert len(faults) <= 4
    assert answer.cluster.view.highest_commit == 1


def test_the_run_takes_the_users_commands():
    cluster = can_arise(named(["1", "1", "1"]), term=2, leader="S3").cluster
    cluster.client("C2").set("city", "Oslo")
    assert cluster.client("C2").get("city") == "Oslo"


@pytest.mark.parametrize(
    "logs, given, has_later_leader",
    [
        (["1 1", "1 1", "1 2"], {}, True),
        (["1 1", "1 1", "1 2"], {"term": 3}, False),
        (["1 2", "1 2", "1"], {}, False),
        (["", "", ""], {"leader": "S2"}, False),
    ],
)
def test_a_yes_points_out_a_leader_that_the_problem_does_not_reveal(
    logs: list, given: dict, has_later_leader: bool
):
    first_line, *_ = can_arise(named(logs), **given).text.splitlines()
    assert first_line.startswith("Yes")
    assert ("term" in first_line) == has_later_leader


@pytest.mark.parametrize(
    "logs, has_note",
    [
        (["112", "112", "11"], True),
        (["11", "", None], True),
        (["10", "10", "10"], False),
        (["11 12", "11 12", "11"], False),
    ],
)
def test_only_logs_that_may_lack_their_spaces_get_a_note(logs: list, has_note: bool):
    text = can_arise(named(logs)).text
    assert ("spaces" in text) == has_note
    assert (f"one entry of term {logs[0]}" in text) == has_note


def test_without_a_run_or_a_proof_the_answer_is_unknown():
    # These can arise by term 8, through an entry that is later overwritten everywhere.
    answer = can_arise(named(["1", "1", "2", "3", "5 5", "5 6", "5"]))
    assert answer.possible is None
    with pytest.raises(ControlError, match="unknown"):
        bool(answer)


@pytest.mark.parametrize(
    "logs, given",
    [
        ({"S1": "2 1", "S2": "1 x"}, {}),
        ({"S1": "1", "S3": "1"}, {}),
        ({"S1": "11122"}, {}),
        ({}, {}),
        (["1", "1"], {}),
        ({"S1": "1"}, {"term": "2"}),
        ({"S1": "1"}, {"term": 0}),
        ({"S1": "1"}, {"leader": "S2"}),
    ],
)
def test_a_typing_error_is_not_a_no(logs: dict, given: dict):
    with pytest.raises(ConfigError):
        can_arise(logs, **given)
