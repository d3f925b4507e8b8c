"""Scenarios: files, custom rules and generated code."""

import ast
import builtins
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec
import pytest
from helpers.in_memory_source import InMemorySource
from helpers.schemas import is_published
from msgspec.structs import replace

from raftcore import Cluster, Config, Rules, Scenario
from raftcore._support.atomic_files import save_atomically
from raftcore.cluster.api.codegen import as_code
from raftcore.consensus.extensions import transfer
from raftcore.consensus.state import NodeState
from raftcore.errors import ConfigError, FileError, UnknownRulesError
from raftcore.formats.scenario import MAX_SERVERS, ScenarioFile
from raftcore.recording import Recording
from raftcore.server import Server
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.commands import Cas, Set
from raftcore.vocabulary.custom_rule import CustomRule
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply
from widgets.play import share
from widgets.play.run_adapter import adapt_run

ACTIONS = (
    act.SetLink(0.0, "S1", "S2", loss=0.5),
    act.Crash(100.0, "S1"),
    act.Submit(150.5, "C1", Cas("x", "1", "2"), "S2"),
    act.Partition(200.0, (("S1",), ("S2", "C1"))),
    act.Restart(300.0, "S1"),
    act.Isolate(310.0, "S2"),
    act.TimeOut(320.0, "S1"),
    act.Pause(330.0, "S1"),
    act.Resume(340.0, "S1"),
    act.Heal(350.0),
)


def test_scenario_survives_a_file(tmp_path: Path) -> None:
    scenario = Scenario(size=3, seed=7, config=Config(sync_ms=2), actions=ACTIONS)
    scenario.save(tmp_path / "run.json")
    assert Scenario.load(tmp_path / "run.json") == scenario
    assert [file.name for file in tmp_path.iterdir()] == ["run.json"]


def test_a_file_above_the_size_limit_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "run.json"
    scenario = Scenario(size=3, seed=7)
    scenario.save(path)
    size = path.stat().st_size
    monkeypatch.setattr("raftcore.arguments.file_sizes.SMALL_BYTES", 10)
    monkeypatch.setattr("raftcore.arguments.file_sizes.LARGEST_BYTES", size)
    assert Scenario.load(path) == scenario
    monkeypatch.setattr("raftcore.arguments.file_sizes.LARGEST_BYTES", size - 1)
    with pytest.raises(FileError, match=f"{size:,} bytes"):
        Scenario.load(path)


def test_failed_save_keeps_the_old_file(tmp_path: Path) -> None:
    old = Scenario(size=3, seed=7)
    old.save(tmp_path / "run.json")
    with pytest.raises(RuntimeError):
        save_atomically(tmp_path / "run.json", lambda file: (file.write_text("half"), fail()))
    assert Scenario.load(tmp_path / "run.json") == old
    assert [file.name for file in tmp_path.iterdir()] == ["run.json"]


def fail() -> None:
    raise RuntimeError


TEXT = Scenario(size=3, seed=7, actions=ACTIONS).to_json()


@pytest.mark.parametrize(
    "text, said",
    [
        ("", "incomplete"),
        (TEXT[: len(TEXT) // 2], "incomplete"),
        ("{}", "but not a scenario"),
        (
            TEXT.replace('"raftlab scenario"', '"raftlab recording"'),
            "has the format 'raftlab recording'",
        ),
        (TEXT.replace('"version": 7', '"version": 8'), "version 7"),
        (TEXT.replace('"version": 7', '"version": 1'), "release 0.3.0"),
        (
            TEXT.replace('"seed": 7', '"seed": "x"'),
            "damaged scenario: Expected `int`, got `str` - at `$.scenario.seed`",
        ),
        (TEXT.replace('"Crash"', '"Krash"'), "damaged scenario: Invalid value 'Krash'"),
        (
            TEXT.replace('"seed"', '"seat"'),
            "damaged scenario: Object contains unknown field `seat`",
        ),
        (
            TEXT.replace('"power_loss"', '"powerloss"'),
            "damaged scenario: Object contains unknown field `powerloss`",
        ),
        (TEXT.replace('"size": 3', '"size": 100'), "a cluster can't have 100 servers"),
    ],
)
def test_invalid_file_is_refused_by_name(text: str, said: str) -> None:
    with pytest.raises(FileError, match=re.escape(said)) as caught:
        Scenario.from_json(text, "run.json")
    assert str(caught.value).startswith("run.json ")


def test_published_schema_matches_the_code() -> None:
    assert is_published(msgspec.json.schema(ScenarioFile), "use/reference/scenario.schema.json"), (
        "run make tidy"
    )


def test_integer_and_float_make_the_same_run() -> None:
    cluster = Cluster(3, seed=7)
    cluster.set_link("S1", "S2", delay_ms=(5, 5))
    cluster.set_disk("S1", sync_ms=7)
    cluster.set_clock_rate("S2", 2)
    again = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    again.run_to(0)
    assert again.trace.to_bytes() == cluster.trace.to_bytes()


# ---- rules


def refuse_all(me: NodeState, request: RequestVote) -> RequestVoteReply:
    return RequestVoteReply(me.current_term, me.id, vote_granted=False)


def test_rules_of_raftcore_are_imported_by_name_and_others_must_be_given() -> None:
    cluster = Cluster(
        3, seed=7, rules={"S2": Rules(answer_request_vote=transfer.answer_timeout_now)}
    )
    (rule,) = cluster.scenario.rules
    assert rule == CustomRule(
        "S2",
        "answer_request_vote",
        "raftcore.consensus.extensions.transfer:answer_timeout_now",
        importable=True,
    )

    cluster = Cluster(3, seed=7, rules=Rules(answer_request_vote=refuse_all))
    cluster.run_for(2_000)
    again = Cluster.from_scenario(
        Scenario.from_json(cluster.scenario.to_json()), Rules(answer_request_vote=refuse_all)
    )
    again.run_for(2_000)
    assert again.trace.to_bytes() == cluster.trace.to_bytes()
    assert again.leader is None
    assert (
        cluster.fork(500).trace.to_bytes()
        == cluster.trace.to_bytes()[: len(cluster.fork(500).trace.to_bytes())]
    )


def test_run_with_unnamed_rules_needs_them_to_be_repeated() -> None:
    rules = Rules(
        answer_request_vote=lambda me, _ask: RequestVoteReply(
            me.current_term, me.id, vote_granted=False
        )
    )
    cluster = Cluster(3, seed=7, rules=rules)
    cluster.run_for(1_000)
    with pytest.raises(
        UnknownRulesError,
        match=(r"the rule answer_request_vote was .*<lambda>\. .*trust.*=my_answer_request_vote"),
    ):
        Cluster.from_scenario(cluster.scenario)
    again = Cluster.from_scenario(cluster.scenario, rules=rules)
    again.run_for(1_000)
    assert again.trace.to_bytes() == cluster.trace.to_bytes()


@pytest.mark.parametrize(
    "function, said",
    [
        (
            "no.such.module:f",
            "trust.*from no.such.module import f; ",
        ),
        ("math:gcd", "trust.*from math import gcd; "),
        ("raftcorelike:f", "If you trust"),
        ("raftcore", "trust.*=my_answer_pre_vote"),
        ("raftcore.consensus.nowhere:nobody", "can't be imported here"),
        ("raftcore.consensus.election:nobody", "can't be imported here"),
        ("raftcore._support.atomic_files:os.getpid", "not a function defined there"),
        ("raftcore.user_code.common.rule_code:import_module", "not a function defined there"),
        ("raftcore.formats.scenario:MAX_SERVERS", "not a function defined there"),
    ],
)
def test_missing_rule_is_named(function: str, said: str) -> None:
    scenario = Scenario(
        size=3, seed=7, rules=(CustomRule(None, "answer_pre_vote", function, importable=True),)
    )
    with pytest.raises(UnknownRulesError, match=f"the rule answer_pre_vote was {function}.*{said}"):
        Cluster.from_scenario(scenario)


class PatientServer(Server):
    """A server class that behaves as its base class."""


def test_server_class_is_imported_by_name() -> None:
    cluster = Cluster(3, seed=7, rules=Rulebook(server=PatientServer))
    assert cluster.scenario.rules == (
        CustomRule(None, "server", f"{__name__}:PatientServer", importable=True),
    )
    assert (
        "cluster = Cluster(size=3, seed=7, rules=Rulebook(server=PatientServer))"
        in cluster.as_code()
    )

    again = Cluster.from_scenario(
        Scenario.from_json(cluster.scenario.to_json()), Rulebook(server=PatientServer)
    )
    assert type(again._world.servers["S3"]) is PatientServer


def test_rulebook_survives_a_file() -> None:
    book = Rulebook(
        by_server={"S2": Rules()},
        everywhere=Rules(answer_request_vote=refuse_all),
        server=PatientServer,
    )
    cluster = Cluster(3, seed=7, rules=book)
    with pytest.raises(
        UnknownRulesError,
        match=(
            r"the server class was .*PatientServer, the rule answer_request_vote was .*refuse_all"
        ),
    ):
        Cluster.from_scenario(cluster.scenario)

    names: dict[str, Any] = {}
    exec(cluster.as_code(), names)
    assert names["cluster"]._rules == book


def test_invalid_server_class_is_named() -> None:
    scenario = Scenario(
        size=3,
        seed=7,
        rules=(CustomRule(None, "server", "raftcore.consensus.rule_table:Rules", importable=True),),
    )
    with pytest.raises(
        UnknownRulesError,
        match=r"server class.*\.rule_table:Rules.*subclass of Server",
    ):
        Cluster.from_scenario(scenario)


# ---- files from others

MODULE = """
import builtins
builtins.imported = True
from math import gcd as vote
"""


@pytest.fixture
def strangers(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """A module beside the scenario file that names it, as in a folder from someone else."""
    (tmp_path / "sent_along.py").write_text(MODULE)
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend("")
    yield
    assert not hasattr(builtins, "imported")
    assert "sent_along" not in sys.modules


def sent(function: str, rule: str = "answer_request_vote") -> Scenario:
    scenario = replace(
        Cluster(3, seed=1).scenario, rules=(CustomRule(None, rule, function, importable=True),)
    )
    return Scenario.from_json(scenario.to_json())


@pytest.mark.usefixtures("strangers")
@pytest.mark.parametrize("rule", ["answer_request_vote", "server"])
def test_no_module_is_imported_because_a_file_names_it(
    rule: str, subtests: pytest.Subtests
) -> None:
    scenario = sent("sent_along:vote", rule)
    with pytest.raises(
        UnknownRulesError,
        match=r"from sent_along import vote; Cluster\.from_scenario\(scenario, rules=Rule.*vote\)",
    ):
        Cluster.from_scenario(scenario)
    recording = Recording(InMemorySource(Cluster(3, seed=1).trace, scenario))
    with pytest.raises(UnknownRulesError):
        adapt_run(recording).begin_fork(0.0)
    for what in ("code", "test"):
        with subtests.test(what):
            text = share.run_as_text(recording, 0.0, what)
            assert (
                "# The rule" in text if rule != "server" else "Rulebook(server=my_server)" in text
            )
            with pytest.raises(NameError):
                exec(
                    text
                    + "\n"
                    + text.partition("def ")[2].partition("(")[0]
                    + "()" * (what == "test"),
                    {},
                )


def test_a_function_of_raftcore_that_is_no_rule_is_neither_called_nor_copied() -> None:
    """This one would take over the standard streams, and end the process."""
    scenario = sent("raftcore.course.submissions.project_runner:main")
    with pytest.raises(UnknownRulesError, match="not such a rule"):
        Cluster.from_scenario(scenario)
    assert "from raftcore.course" not in as_code(scenario, 0.0)


@pytest.mark.parametrize(
    "function, rule",
    [
        # inspect.signature raises TypeError for it
        ("raftcore.arguments.keywords:KeywordsOnly", "is_quorum"),
        ("raftcore.consensus.leader_state:ConfChange", "is_quorum"),
        ("raftcore.course.submissions.project_runner:main", "server"),
        ("raftcore.course.submissions.project_runner:main", "no_such_rule"),
    ],
)
def test_copied_code_does_not_import_what_a_cluster_refuses(function: str, rule: str) -> None:
    scenario = sent(function, rule)
    with pytest.raises(UnknownRulesError):
        Cluster.from_scenario(scenario)
    assert f"# The rule {rule} was {function}" in as_code(scenario, 0.0)


def test_a_name_does_not_reach_into_a_library_that_raftcore_imports(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """NumPy imports some of its packages, such as f2py, when they are first asked for."""
    asked: list[str] = []
    monkeypatch.setattr("numpy.__getattr__", asked.append)
    scenario = sent("raftcore.recording.event_columns:np.lazy_package")
    with pytest.raises(UnknownRulesError):
        Cluster.from_scenario(scenario)
    as_code(scenario, 0.0)
    assert not asked


@pytest.mark.usefixtures("strangers")
def test_copied_code_does_not_import_a_swapped_rule_that_the_user_replaced() -> None:
    scenario = Scenario(
        size=3, seed=1, actions=(act.SwapRules(0.0, sent("sent_along:vote").rules),)
    )
    cluster = Cluster.from_scenario(scenario, Rulebook(functions={"sent_along:vote": refuse_all}))
    for text in (
        cluster.as_code(),
        cluster.as_test(),
        share.run_as_text(cluster.recording, 0.0, "code"),
    ):
        assert "from sent_along" not in text


def test_quantiles_are_not_checked_again_for_each_action(monkeypatch: pytest.MonkeyPatch) -> None:
    """A file of one megabyte would take minutes to load."""
    changes = tuple(act.SetConfig(0.0, heartbeat_ms=float(ms)) for ms in range(1, 21))
    text = Scenario(
        size=3, seed=1, config=Config(late_replies_ms=(0.0,) * 100), actions=changes
    ).to_json()
    checked: list[float] = []
    monkeypatch.setattr(
        "raftcore.vocabulary.config._as_quantiles", lambda values: checked.extend(values) or values
    )
    assert Scenario.from_json(text).latest_config.heartbeat_ms == 20
    assert len(checked) <= 200


STATEMENTS = [
    "math import floor\nprint('PWNED')\nfrom math:floor",
    "a:b\nprint('PWNED')",
    "a:b;print('PWNED')",
    "a\r\u2028print('PWNED')\u202e:f",
]


@pytest.mark.parametrize("function", STATEMENTS)
def test_no_line_of_a_file_becomes_a_line_of_the_code(function: str) -> None:
    scenario = sent(function)
    text = as_code(scenario, 500.0)
    assert [
        node
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.Name) and node.id == "print"
    ] == []
    assert text.replace("\n", "").isprintable()
    with pytest.raises(UnknownRulesError) as caught:
        Cluster.from_scenario(scenario)
    assert str(caught.value).isprintable()


@pytest.mark.parametrize("rule", [
    CustomRule(None, "a", "math:gcd", True), CustomRule("S1", "a", "math:gcd", True),
])  # fmt: skip
@pytest.mark.parametrize(
    "field, value",
    [
        ("rule", "a=1)\nprint('PWNED'"),
        ("rule", ""),
        ("rule", "a.b"),
        ("rule", "class"),
        ("server", "S1'"),
    ],
)
def test_invalid_rule_names_are_refused(rule: CustomRule, field: str, value: str) -> None:
    with pytest.raises(ConfigError, match="rule"):
        replace(rule, **{field: value})
    text = replace(Cluster(3).scenario, rules=(rule,)).to_json()
    known = json.dumps(getattr(rule, field))
    with pytest.raises(FileError, match="damaged scenario"):
        Scenario.from_json(text.replace(f'"{field}": {known}', f'"{field}": {json.dumps(value)}'))


# ---- values


def test_integers_give_the_same_bytes_after_a_file() -> None:
    scenario = Scenario(
        size=3,
        seed=7,
        config=Config(delay_ms=(5, 9), election_timeout_ms=(150, 300), heartbeat_ms=50, sync_ms=1),
        actions=(
            act.SetLink(0, "S1", "S2", delay_ms=(1, 2), loss=1),
            act.Crash(400, "S3"),
            act.Heal(500),
        ),
    )
    from_file = msgspec.json.decode(msgspec.json.encode(scenario), type=Scenario)
    traces = []
    for variant in (scenario, from_file):
        cluster = Cluster.from_scenario(variant)
        cluster.run_for(1_000)
        traces.append(cluster.trace.to_bytes())
    assert traces[0] == traces[1]


def test_a_scenario_takes_all_of_its_actions() -> None:
    cluster = Cluster.from_scenario(Scenario(size=3, seed=7, actions=ACTIONS))
    cluster.run_for(1_000)
    assert cluster.scenario.actions == ACTIONS


@pytest.mark.parametrize("size", [*range(1, 11), MAX_SERVERS])
def test_a_cluster_of_any_allowed_size_finds_a_leader(size: int) -> None:
    cluster = Cluster(size)
    assert cluster.client("C1").set("x", 1)


def test_invalid_link_in_a_file_is_refused() -> None:
    with pytest.raises(msgspec.ValidationError, match=r"loss=1\.5 is not a probability"):
        msgspec.json.decode(b'{"delay_ms": [1, 2], "loss": 1.5}', type=Link)


def test_equal_scenarios_are_equal_values() -> None:
    one, other = (
        Scenario(size=3, seed=1, actions=(act.Submit(1.0, "C1", Set("x", "1")),)) for _ in range(2)
    )
    assert one == other


@pytest.mark.parametrize("text", ["\ufeff", b"\xef\xbb\xbf"])
def test_byte_order_mark_is_ignored(text):
    scenario = Scenario(size=3, seed=1)
    json = scenario.to_json()
    assert Scenario.from_json(text + (json if isinstance(text, str) else json.encode())) == scenario
