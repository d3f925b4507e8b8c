"""Clusters of more than nine servers work, and list S10 after S9. The lab says that it can't."""

import re
from collections.abc import Iterator
from itertools import pairwise

import pytest

from raftcore import Cluster, ConditionNotReached, ConfigError, RaftLabError
from raftcore.checks import can_win, why_no_leader, why_not_committed, why_pending
from raftcore.recording.table_schemas import TABLES
from widgets import Lab, LivePlot, Ring, figures, to_html

NAME_LIST = re.compile(r"S\d+(?:['\"]?(?:, | and | )['\"]?S\d+)+")


def servers(first: int, last: int) -> list[str]:
    return [f"S{number}" for number in range(first, last + 1)]


def texts_of(cluster: Cluster) -> Iterator[str]:
    view = cluster.view
    yield why_no_leader(view)
    yield from (why_pending(view, operation) for operation in view.pending.values())
    yield from (why_not_committed(view, it.log.last_index, it.id) for it in view.leaders)
    yield repr((can_win(view), cluster.followers, cluster.server_ids, list(cluster.servers)))
    for server in cluster.servers.values():
        yield repr((list(server.match_index or ()), list(server.next_index or ())))
    with pytest.raises(RaftLabError) as error:
        cluster.crash("S77")
    yield str(error.value)
    try:
        cluster.fork().run_until_converged(limit_ms=1)
    except ConditionNotReached as timeout:
        yield str(timeout)


def test_our_own_lists_put_s10_after_s9():
    cluster = Cluster(size=13, seed=1)
    cluster.client().set("x", 1)
    steps = [
        cluster.add_server,
        lambda: cluster.change_membership(cluster.server_ids[:13], learners=["S14"]),
        lambda: cluster.crash(*servers(6, 12)),
        lambda: cluster.restart(*servers(6, 12)),
        lambda: cluster.partition(servers(1, 4), servers(5, 10), servers(11, 14)),
        lambda: cluster.partition({"S9", "S10", "S2", cluster.view.last_elected}),
        cluster.heal,
        lambda: cluster.crash(cluster.run_until_converged()),
    ]
    texts = []
    for step in steps:
        step()
        cluster.submit("SET x 2")
        for gap_ms in (15, 200, 600):
            cluster.run_for(gap_ms)
            texts += texts_of(cluster)
    for name in TABLES:
        # Candidates are listed in the order in which they began.
        table = getattr(cluster.recording, name).drop(columns="candidates", errors="ignore")
        for column in table.select_dtypes(["str", "category"]):
            texts += [f"{name}.{column}: {value}" for value in table[column].dropna().unique()]
    for table in (cluster.recording.servers_at(), cluster.recording.stores_at()):
        texts.append(" ".join(table["server"].unique()))
    misordered = set()
    for text in texts:
        for names in NAME_LIST.findall(text):
            numbers = list(map(int, re.findall(r"\d+", names)))
            if any(first >= 10 > second for first, second in pairwise(numbers)):
                misordered.add(text)
    assert not misordered, "\n".join(sorted(misordered))


def test_s10_is_not_mistaken_for_s1():
    cluster = Cluster(size=11, seed=1)
    cluster.time_out("S1")
    cluster.run_for(100)
    cluster.crash("S10")
    cluster.run_for(100)
    cluster.crash("S1")
    cluster.run_until_elected()
    outages_ms = cluster.recording.faults.set_index("servers")["outage_ms"]
    assert outages_ms["S10"] == 0 < outages_ms["S1"]


def test_the_advised_restarts_leave_out_wiped_and_unreachable_servers():
    cluster = Cluster(size=25, seed=1)
    cluster.client().set("x", 1)
    cluster.run_until_converged()
    cluster.crash(*servers(1, 20))
    cluster.wipe("S9")
    cluster.partition(servers(1, 8), servers(9, 25))
    advice = why_no_leader(cluster.view).rpartition("restart")[2]
    assert re.findall(r"S\d+", advice) == servers(10, 17)


def test_99_servers_elect_a_leader_and_explain_a_lost_majority():
    cluster = Cluster(size=99, seed=1)
    cluster.client().set("x", 1)
    cluster.crash(*servers(1, 80))
    assert "restart" in why_no_leader(cluster.view)
    assert not cluster.violations
    with pytest.raises(RaftLabError, match="99"):
        cluster.create_server()
    with pytest.raises(ConfigError, match="99"):
        Cluster(size=100)


def test_the_help_of_create_server_states_the_size_at_which_it_is_refused():
    (limit,) = map(int, re.findall(r"(\d+)\s+servers", Cluster.create_server.__doc__ or ""))
    cluster = Cluster(size=limit - 1)
    cluster.create_server()
    with pytest.raises(RaftLabError, match=str(limit)):
        cluster.create_server()


@pytest.mark.parametrize(
    "draw",
    [
        Lab,
        Ring,
        LivePlot,
        figures.log_grid,
        figures.kv_store,
        figures.timeline,
        figures.commit_index,
    ],
)
def test_pictures_of_single_servers_state_their_limit(draw):
    with pytest.raises(ConfigError, match=r"at most 9 .* has 10"):
        draw(Cluster(size=10))


def test_a_page_states_the_limit_too(tmp_path):
    with pytest.raises(ConfigError, match="at most 9"):
        to_html(Cluster(size=10), tmp_path / "run.html")


def test_a_lab_says_so_when_its_cluster_grows_too_large():
    cluster = Cluster(size=9)
    with Lab(cluster, playing=False) as lab:
        views = [view for view in lab._player.playhead.observers if isinstance(view, Ring)]
        cluster.create_server()
        lab._player.flush()
        assert views
        assert all("at most 9" in view.ended for view in views)
    assert cluster.run_until_elected()
