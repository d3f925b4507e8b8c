"""A link is a run: it opens at its moment with the same trace, or says why not."""

import json
import re
import sys
import zlib
from base64 import urlsafe_b64decode, urlsafe_b64encode
from urllib.parse import unquote

import pytest

from raftcore import RECIPES, Cluster, Rules
from raftcore.cluster.api.shared_run import MAX_JSON_BYTES, SharedRun
from raftcore.consensus import election, replication
from raftcore.errors import (
    ConfigError,
    ControlError,
    FileError,
    RuleError,
    UnknownRulesError,
)
from raftcore.vocabulary.actions import Crash

SITE = "https://example.org/raft/"


@pytest.fixture
def url() -> str:
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(400)
    cluster.crash("S1")
    cluster.run_for(100)
    return cluster.to_url(SITE)


def packed(text: bytes) -> str:
    return "#" + urlsafe_b64encode(zlib.compress(text)).decode()


def forged(url: str, **scenario: object) -> str:
    data = json.loads(zlib.decompress(urlsafe_b64decode(unquote(url.partition("#")[2]) + "==")))
    data["scenario"] |= scenario
    return packed(json.dumps(data).encode())


@pytest.mark.parametrize("name", RECIPES)
def test_a_recipe_has_a_short_link_that_opens_and_continues_with_the_same_trace(name: str):
    cluster = RECIPES[name].cluster()
    url = cluster.to_url(SITE)
    assert url.startswith(f"{SITE}lab/#")
    assert len(url) < 800
    opened = Cluster.from_url(url)
    for _ in range(2):
        assert opened.now_ms == cluster.now_ms
        assert opened.trace.to_bytes() == cluster.trace.to_bytes()
        opened.run_for(500)
        cluster.run_for(500)


def test_what_was_scheduled_is_still_to_come():
    cluster = Cluster(size=3)
    cluster.act(Crash(300.0, "S2"))
    cluster.run_until_elected()
    opened = Cluster.from_url(cluster.to_url(SITE))
    for run in (cluster, opened):
        run.run_to(400)
    assert opened.scenario.actions == (Crash(300.0, "S2"),)
    assert opened.trace.to_bytes() == cluster.trace.to_bytes()


def test_a_scheduled_action_that_no_link_could_open_is_refused_at_once():
    cluster = Cluster(size=3)
    cluster.act(Crash(300.0, "S4"))
    with pytest.raises(ControlError, match=r"as a link.*Crash at 300 ms.*names 'S4'"):
        cluster.to_url(SITE)


def test_a_link_that_is_cut_or_changed_anywhere_is_called_damaged(url: str):
    for place in range(url.index("#") + 1, len(url) - 4):
        other = "A" if url[place] != "A" else "B"
        for damaged in (url[:place], url[:place] + other + url[place + 1 :], url[:place] + "é"):
            try:
                opened = Cluster.from_url(damaged)
            except FileError as error:
                assert "damaged or incomplete" in str(error)  # noqa: PT017  or it has no effect
            else:
                assert opened.to_url(SITE) == url


def test_a_link_with_an_unknown_field_is_from_another_version(url: str):
    with pytest.raises(FileError, match="from another version"):
        Cluster.from_url(forged(url, new_field=1))


def test_a_link_whose_run_differs_opens_and_says_so(url: str):
    with pytest.warns(UserWarning, match="another version.*may differ") as warnings:
        cluster = Cluster.from_url(forged(url, seed=3))
    assert (cluster.now_ms, cluster.servers["S1"].alive) == (500, False)
    assert warnings[0].filename == __file__


def test_a_link_opens_without_the_actions_that_are_no_longer_possible(url: str):
    actions = [
        {"type": "Restart", "at_ms": 7, "server": "S1"},
        {"type": "DropMessage", "at_ms": 8, "message": 999},
        {"type": "Crash", "at_ms": 8, "server": "S2"},
        {"type": "Resume", "at_ms": 500, "server": "S3"},
    ]
    with pytest.warns(UserWarning, match="3 of its actions.*Restart at 7 ms"):
        cluster = Cluster.from_url(forged(url, actions=actions))
    assert (cluster.now_ms, cluster.scenario.actions) == (500, (Crash(8.0, "S2"),))


def test_a_link_has_nothing_that_mail_or_markdown_takes_for_punctuation():
    cluster = Cluster(size=3)
    for _ in range(200):
        cluster.run_for(0.7)
        url = cluster.to_url(SITE)
        assert re.fullmatch(r"[A-Za-z0-9%]+", url.partition("#")[2])
        # as a browser or a mail may leave it
        for same in (unquote(url), f"{url}).", f"{url[:70]}\r\n {url[70:]}>"):
            assert SharedRun.read(same) == SharedRun.read(url)


def test_a_link_carries_a_caption():
    caption = "Crash <b>S1</b>.\nWer führt dann? 🙂"
    assert SharedRun.read(Cluster().to_url(SITE, caption=caption)).caption == caption


@pytest.mark.parametrize("caption", [None, 3, "x" * 501, "\ud800"])
def test_a_caption_is_a_short_text(caption: str):
    with pytest.raises(ConfigError, match=r"caption=.*500"):
        Cluster().to_url(SITE, caption=caption)


def test_decompression_is_bounded():
    with pytest.raises(FileError, match="holds more than"):
        Cluster.from_url(packed(bytes(10 * MAX_JSON_BYTES)))


def test_an_address_without_a_run_and_a_site_with_one_are_refused(
    url: str, subtests: pytest.Subtests
):
    with pytest.raises(ConfigError, match="not a link"):
        Cluster.from_url(SITE)
    for site in (url, f"{SITE}lite/lab/index.html?path=00_tour.ipynb", f"{SITE} "):
        with subtests.test(site=site), pytest.raises(ConfigError, match="front page"):
            Cluster().to_url(site)


@pytest.mark.parametrize("rule", ["start_election", "server", "node"])
def test_a_link_imports_no_foreign_code(url: str, rule: str):
    named = {"server": None, "rule": rule, "function": "this:s", "importable": True}
    with pytest.raises(UnknownRulesError):
        Cluster.from_url(forged(url, rules=[named]))
    assert "this" not in sys.modules


def test_a_run_with_a_function_of_ones_own_has_no_link(subtests: pytest.Subtests):
    rules = Rules(start_election=lambda me: election.start_election(me))  # noqa: PLW0108
    swapped = Cluster()
    swapped.swap_rules(rules)
    clusters = {"initial rules": Cluster(rules=rules), "swapped rules": swapped}
    for case, cluster in clusters.items():
        with subtests.test(case), pytest.raises(ControlError, match="which a link can't carry"):
            cluster.to_url(SITE)


def test_a_run_that_a_rule_has_ended_opens_at_its_end():
    cluster = Cluster(size=3, rules=Rules(answer_request_vote=replication.answer_append_entries))
    with pytest.raises(RuleError):
        cluster.run_for(500)
    opened = Cluster.from_url(cluster.to_url(SITE))
    assert (opened.now_ms, opened.trace.to_bytes()) == (cluster.now_ms, cluster.trace.to_bytes())
