"""When a liveness property is overdue, on views made by hand: each time limit and each condition
decides alone.
"""

from collections.abc import Callable

import pytest
from helpers.mentions import Mentions
from helpers.view_builders import cluster_view, server
from msgspec.structs import replace

from raftcore import PRODUCTION, Config
from raftcore._support.persistent_map import Map
from raftcore.checks.liveness.convergence import (
    ANSWERED,
    CONVERGENCE,
    NotConverged,
    answer_limit_ms,
    convergence_limit_ms,
)
from raftcore.checks.liveness.overdue import CATCH_UP_TIMEOUTS, overdue
from raftcore.explain.eligible_leaders import with_actual_delays
from raftcore.trace.view import ClusterView, OperationView, ProgressView, ServerView, SnapshotView
from raftcore.vocabulary.basic_types import LEADER, SNAPSHOT
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

CONFIG = PRODUCTION
WAIT_MS, ANSWER_MS = convergence_limit_ms(CONFIG), answer_limit_ms(CONFIG, 3)
NOW_MS = 50_000.0
CUT = Link(CONFIG.delay_ms, up=False)


def member(
    name: str, entries: int = 1, applied: int | None = None, term: int = 1, **more: object
) -> ServerView:
    """A follower of S1, with this many entries, all applied unless `applied` says otherwise."""
    last_applied = entries if applied is None else applied
    role = {"role": LEADER} if name == "S1" else {}
    return server(
        name,
        term,
        entries=(Entry(1),) * entries,
        **{"leader": "S1", "last_applied": last_applied, **role, **more},
    )


def view(*others: ServerView, entries: int = 1, **more: object) -> ClusterView:
    """S1 leads two others, which default to followers that have everything."""
    followers = {name: member(name, entries) for name in ("S2", "S3")} | {
        operation.id: operation for operation in others
    }
    return cluster_view(
        followers.pop("S1", member("S1", entries)), *followers.values(), **{"at_ms": NOW_MS, **more}
    )


def leaderless(**more: object) -> ClusterView:
    return view(*(server(name, 1, entries=(Entry(1),)) for name in ("S1", "S2", "S3")), **more)


def found(
    now: ClusterView,
    past: Callable[[float], ClusterView] | None = None,
    since_ms: float = 0.0,
    config: Config = CONFIG,
) -> NotConverged | None:
    """past: the view at earlier times; by default the same."""
    return overdue(now, since_ms, config, past or (lambda _: now))


def test_converged_cluster_has_nothing_overdue() -> None:
    assert found(view()) is None


@pytest.mark.parametrize(
    "since_ms, is_overdue", [(NOW_MS - WAIT_MS, True), (NOW_MS - WAIT_MS + 1, False)]
)
def test_missing_leader_is_overdue_after_the_time_limit(since_ms: float, is_overdue: bool) -> None:
    sentence = f"{WAIT_MS:,.0f} ms … no fault … no leader … majority"
    assert found(leaderless(), since_ms=since_ms) == (
        NotConverged("no leader", Mentions(sentence), CONVERGENCE) if is_overdue else None
    )


@pytest.mark.parametrize("with_cut_link", [False, True])
def test_leader_at_any_of_eight_earlier_moments_counts(with_cut_link: bool) -> None:
    links = {("S1", "S2"): CUT} if with_cut_link else {}
    now, asked = leaderless(links=links), []

    def past(at_ms: float) -> ClusterView:
        asked.append(at_ms)
        return now

    assert found(now, past) is not None
    assert asked == [NOW_MS - WAIT_MS, *(NOW_MS - WAIT_MS * eighth / 8 for eighth in range(1, 9))]
    for eighth in range(1, 9):
        led_ms = NOW_MS - WAIT_MS * eighth / 8
        assert (
            found(now, lambda at_ms, led_ms=led_ms: view(links=links) if at_ms == led_ms else now)
            is None
        )
    behind = view(member("S2", applied=0), links=links)
    assert found(now, lambda at_ms: behind if at_ms == NOW_MS - WAIT_MS / 2 else now) is None


@pytest.mark.parametrize(
    "now, before, is_overdue",
    [
        (view(member("S2", 5, applied=2), entries=5), view(entries=3), True),
        (view(member("S2", 5, applied=3), entries=5), view(entries=3), False),
        (
            view(member("S2", 5, applied=2), entries=5),
            view(member("S2", 3, applied=1), entries=3),
            False,
        ),
        (
            view(member("S2", 2, applied=0), entries=5),
            view(member("S2", 1, applied=0), entries=3),
            False,
        ),
        (view(member("S2", 5, applied=2, alive=False), entries=5), view(entries=3), False),
        (view(member("S2", 5, applied=2), entries=5), leaderless(), False),
        (
            view(member("S2", 5, applied=2), entries=5),
            view(member("S1", 3, term=0), member("S2", 3, term=0), member("S3", 3, term=0)),
            False,
        ),
    ],
    ids=[
        "behind",
        "caught up with the past",
        "applying",
        "receiving",
        "down",
        "no leader then",
        "another term then",
    ],
)
def test_follower_is_overdue_if_it_lacks_what_its_leader_had(
    now: ClusterView, before: ClusterView, is_overdue: bool
) -> None:
    sentence = f"{WAIT_MS:,.0f} ms … no fault … S2 … not applied index 3 … S1"
    assert found(now, lambda _: before) == (
        NotConverged("behind", Mentions(sentence), CONVERGENCE) if is_overdue else None
    )


@pytest.mark.parametrize("size_bytes, is_overdue", [(1_000_000, False), (1_000, True)])
def test_follower_may_take_time_to_receive_a_large_snapshot(
    size_bytes: int, is_overdue: bool
) -> None:
    latest = SnapshotView(3, 1, 10, Map(), Map())  # S2 still receives an earlier one
    leader = member(
        "S1", 5, progress=Map({"S2": ProgressView(4, 0, SNAPSHOT)}), snapshots=(latest,)
    )
    missing = found(
        view(leader, member("S2", 0), entries=5, largest_snapshot_bytes=size_bytes),
        config=replace(PRODUCTION, snapshot_chunk_bytes=500),
    )
    assert (missing is not None) is is_overdue


def test_connected_quorum_must_have_a_leader() -> None:
    now = leaderless(links={("S1", "S2"): CUT})
    missing = found(now)
    assert missing is not None
    assert missing.sentence == Mentions(f"{WAIT_MS:,.0f} ms S1 … quorum … no leader … majority")
    assert found(now, config=Config(check_quorum=True, leader_guard=True)) is None
    assert found(now, config=replace(PRODUCTION, loss=0.1)) is None
    apart = {("S1", "S2"): CUT, ("S1", "S3"): CUT, ("S2", "S3"): CUT}
    assert found(leaderless(links=apart)) is None
    assert found(now, lambda _: leaderless(links=apart)) is None


# ---- clients

DUE_MS = WAIT_MS  # from then on there must be a leader, if nothing has happened since 0 ms


def waiting(began_ms: float, now_ms: float, **more: object) -> ClusterView:
    return view(
        at_ms=now_ms, pending={"C1": OperationView("C1", 4, Set("x", "1"), began_ms)}, **more
    )


@pytest.mark.parametrize(
    "now, is_overdue",
    [
        (waiting(DUE_MS, DUE_MS + ANSWER_MS + 1), True),
        (waiting(DUE_MS, DUE_MS + ANSWER_MS), False),
        (waiting(DUE_MS - 1, DUE_MS + ANSWER_MS), False),
        (waiting(DUE_MS, DUE_MS + ANSWER_MS + 1, links={("C1", "S2"): CUT}), False),
        (waiting(DUE_MS, DUE_MS + ANSWER_MS + 1, links={("S3", "C1"): CUT}), False),
    ],
    ids=[
        "too long",
        "long enough",
        "too long only with the time before",
        "a cut link to a server",
        "a cut link from a server",
    ],
)
def test_waiting_client_is_overdue_after_its_time_limit(now: ClusterView, is_overdue: bool) -> None:
    sentence = f"{WAIT_MS:,.0f} ms … no fault … C1 … waited … {DUE_MS:,.0f} ms … command 4"
    assert found(now) == (
        NotConverged("unanswered", Mentions(sentence), ANSWERED) if is_overdue else None
    )


TWO_ATTEMPTS_MS = 6 * 2 * CONFIG.delay_ms[1] + 8 * CONFIG.sync_ms
EARLIEST_MS = 2 * CONFIG.election_timeout_ms[1] + CONFIG.client_retry_ms + TWO_ATTEMPTS_MS
GAVE_UP = Completed(
    DUE_MS + CONFIG.client_limit_ms,
    "C1",
    4,
    Set("x", "1"),
    None,
    None,
    0,
    9,
    CONFIG.client_limit_ms,
)


@pytest.mark.parametrize(
    "last, links, is_overdue",
    [
        (GAVE_UP, {}, True),
        (replace(GAVE_UP, ok=True), {}, False),
        (replace(GAVE_UP, at_ms=EARLIEST_MS + 1), {}, True),
        (replace(GAVE_UP, at_ms=EARLIEST_MS), {}, False),
        (replace(GAVE_UP, latency_ms=GAVE_UP.latency_ms - 1), {}, False),
        (GAVE_UP, {("C1", "S2"): CUT}, False),
    ],
    ids=[
        "gave up",
        "answered",
        "just had time under this leader",
        "had too little time",
        "ended early",
        "a cut link",
    ],
)
def test_client_that_gave_up_is_overdue(
    last: Completed, links: dict[tuple[str, str], Link], is_overdue: bool
) -> None:
    missing = found(view(completed=(last, replace(GAVE_UP, client="C2", ok=True)), links=links))
    sentence = f"{WAIT_MS:,.0f} ms … no fault … C1 gave … command 4 … 10,000 ms"
    assert missing == (
        NotConverged("unanswered", Mentions(sentence), ANSWERED) if is_overdue else None
    )


@pytest.mark.parametrize(
    "then",
    [
        leaderless(),
        view(member("S2", leader=None)),
        view(*(member(name, term=0) for name in ("S1", "S2", "S3"))),
    ],
    ids=["no leader", "a server without a leader", "another term"],
)
@pytest.mark.parametrize("early_ms, is_overdue", [(0, True), (1, False)])
def test_command_of_a_cluster_that_had_not_converged_counts_only_after_the_time_limit(
    then: ClusterView, early_ms: float, is_overdue: bool
) -> None:
    now = view(completed=(replace(GAVE_UP, at_ms=GAVE_UP.at_ms - early_ms),))
    assert (
        found(now, lambda at_ms: then if at_ms <= DUE_MS + CONFIG.client_limit_ms / 2 else now)
        is not None
    ) is is_overdue


@pytest.mark.parametrize(
    "retry_ms, is_alive, is_overdue",
    [(1_500, False, True), (1_501, False, False), (9_000, True, True)],
    ids=["it tried every server twice", "it had no time for that", "every server answers"],
)
def test_client_may_give_up_while_it_waits_for_a_crashed_server(
    retry_ms: float, is_alive: bool, is_overdue: bool
) -> None:
    config = replace(PRODUCTION, client_retry_ms=retry_ms, client_limit_ms=9_000)
    missing = found(view(member("S3", alive=is_alive), completed=(GAVE_UP,)), config=config)
    assert (missing is not None) is is_overdue


def test_new_leader_of_a_connected_quorum_need_not_have_all_followers_yet() -> None:
    links = {("S1", "S2"): CUT}
    assert (
        found(view(member("S3", leader=None), links=links), lambda _: leaderless(links=links))
        is None
    )


@pytest.mark.parametrize("waiting_entries, is_overdue", [(3, False), (2, True)])
def test_clients_wait_while_a_leader_works_off_a_backlog(
    waiting_entries: int, is_overdue: bool
) -> None:
    config = replace(PRODUCTION, max_entries_per_message=1, max_messages_in_flight=2)
    then = view(*(member(name, 5, applied=5 - waiting_entries) for name in ("S1", "S2", "S3")))
    missing = found(
        view(completed=(GAVE_UP,)),
        lambda at_ms: then if at_ms <= DUE_MS else view(entries=5),
        config=config,
    )
    assert (missing is not None) is is_overdue


@pytest.mark.parametrize("entries, is_overdue", [(2, False), (3, True)])
def test_clients_wait_while_a_follower_catches_up(entries: int, is_overdue: bool) -> None:
    config = replace(PRODUCTION, max_entries_per_message=1, max_messages_in_flight=2)
    then, at_end = (view(member("S2", count), entries=5) for count in (1, entries))
    missing = found(
        view(entries=5, completed=(GAVE_UP,)),
        lambda at_ms: then if at_ms <= DUE_MS else at_end,
        config=config,
    )
    assert (missing is not None) is is_overdue


def test_impatient_clients_are_never_overdue() -> None:
    config = replace(PRODUCTION, client_limit_ms=100)
    assert found(view(completed=(replace(GAVE_UP, latency_ms=100.0),)), config=config) is None
    assert found(waiting(DUE_MS, NOW_MS), config=config) is None


@pytest.mark.parametrize(
    "link, delay_ms",
    [
        (Link((3.0, 15.0)), (3, 20)),
        (Link((10.0, 20.0), reordering=0.5), (10, 40)),
        (Link((1.0, 20.0), up=False, reordering=0.5), (10, 20)),
    ],
    ids=["a faster link", "reordering", "a cut link"],
)
def test_actual_delays_are_those_of_all_links_that_work(
    link: Link, delay_ms: tuple[float, float]
) -> None:
    assert with_actual_delays(view(links={("S1", "S2"): link}), CONFIG).delay_ms == delay_ms


@pytest.mark.parametrize("quiet_ms, is_overdue", [(WAIT_MS + 419, False), (WAIT_MS + 420, True)])
def test_the_time_for_a_snapshot_counts_from_the_last_fault(
    quiet_ms: float, is_overdue: bool
) -> None:
    """Ten chunks take 42 ms each."""
    leader = member("S1", 5, progress=Map({"S2": ProgressView(1, 0, SNAPSHOT)}))
    now = view(leader, member("S2", 0), entries=5, largest_snapshot_bytes=1_000)
    assert (
        found(now, since_ms=NOW_MS - quiet_ms, config=replace(PRODUCTION, snapshot_chunk_bytes=100))
        is not None
    ) is is_overdue


def test_members_that_did_not_exist_at_the_earlier_moments_have_a_stable_leader() -> None:
    assert found(view(), lambda _: cluster_view(server("S9", 1))) is None


THREE = "S1", "S2", "S3"


def changing(at_ms: float, configuration: Configuration, commit_index: int = 1) -> ClusterView:
    """S1 changes the membership, has appended this configuration at index 1, and appends a command
    every 100 ms, which is applied late.
    """
    entries = int(at_ms // 100) + 1
    same = {"configuration": configuration, "configuration_index": 1, "commit_index": commit_index}
    return view(
        *(
            member(name, entries, entries - 1, changes_membership=name == "S1", **same)
            for name in THREE
        ),
        at_ms=at_ms,
    )


@pytest.mark.parametrize(
    "configuration, limit_ms",
    [
        (Configuration(THREE), WAIT_MS),
        (Configuration(THREE[:2], THREE[:1], learners=("S3",)), WAIT_MS),
        (
            Configuration(THREE[:2], learners=("S3",)),
            WAIT_MS + CATCH_UP_TIMEOUTS * CONFIG.election_timeout_ms[1],
        ),
    ],
)
def test_a_change_without_a_step_is_overdue_later_if_a_learner_may_catch_up(
    configuration: Configuration, limit_ms: float
) -> None:
    def is_overdue(since_ms: float, commit_index: int = 1) -> bool:
        now = changing(NOW_MS, configuration, commit_index)
        return (
            overdue(
                now, since_ms, CONFIG, lambda at_ms: changing(at_ms, configuration, commit_index)
            )
            is not None
        )

    assert is_overdue(NOW_MS - limit_ms)
    assert not is_overdue(NOW_MS - limit_ms + 0.5)
    # the leader must wait until its configuration is committed
    assert not is_overdue(NOW_MS - limit_ms, commit_index=0)


@pytest.mark.parametrize("early_ms, is_overdue", [(0, True), (1, False)])
def test_a_slow_clock_delays_the_time_limit_by_what_two_timeouts_take_longer(
    early_ms: float, is_overdue: bool
) -> None:
    now = view(
        *(
            server(name, 1, entries=(Entry(1),), clock_rate=rate)
            for name, rate in (("S1", 0.25), ("S2", 1), ("S3", 1))
        )
    )
    since_ms = NOW_MS - WAIT_MS - 2 * 3 * CONFIG.election_timeout_ms[1] + early_ms
    assert (found(now, since_ms=since_ms) is not None) is is_overdue


@pytest.mark.parametrize("limit_ms, is_overdue", [(WAIT_MS, True), (WAIT_MS - 1, False)])
def test_a_client_must_outlast_an_election_if_a_server_may_lead_badly(
    limit_ms: float, is_overdue: bool
) -> None:
    last = replace(GAVE_UP, at_ms=NOW_MS, latency_ms=limit_ms)
    missing = found(
        view(member("S3", clock_rate=0.9), completed=(last,)),
        config=replace(PRODUCTION, client_limit_ms=limit_ms),
    )
    assert (missing is not None) is is_overdue
