"""Each arrow of Figure 4, and each timeout of a client, has a sentence and a stop for ‹ and ›."""

import re
from collections.abc import Iterator

import pytest
from helpers.mentions import Mentions
from helpers.recorded_runs import every_run, run_of

from raftcore import FIGURE_2, AppendEntries, Cluster
from raftcore.narration import narrate
from raftcore.trace.trace import Trace
from raftcore.vocabulary.events import Committed, Crashed, Halted, RoleChanged
from raftcore.vocabulary.link_state import HOLDING_DELAY_MS
from widgets.play.notable_events import NotableEvents

ROLE_WORDS = {
    "follower": "(?:a follower|followers|steps down)",
    "candidate": "candidates? in term {term}",
    "leader": "(?:leads|leader of) term {term}",
}


def stops(trace: Trace) -> dict[float, str]:
    """The narration at each time at which ‹ and › stop."""
    notable_events = NotableEvents(trace)
    notable_events.update(len(trace))
    times_ms = sorted({event.at_ms for event in notable_events.all()})
    return {at_ms: narrate(trace, trace.position_at(at_ms)).text for at_ms in times_ms}


def arrows(trace: Trace) -> Iterator[RoleChanged]:
    """The transitions of Figure 4; of a server's simultaneous ones, only the last."""
    roles: dict[str, str] = {}
    changes = {}
    for event in trace:
        if isinstance(event, Crashed | Halted):
            roles[event.server] = "follower"
            changes.pop((event.at_ms, event.server), None)
        elif isinstance(event, RoleChanged):
            if {event.role, roles.get(event.server, "follower")} != {"follower"}:
                changes[event.at_ms, event.server] = event
            roles[event.server] = event.role
    yield from changes.values()


def check_arrows(trace: Trace) -> None:
    texts = stops(trace)
    for change in arrows(trace):
        role = ROLE_WORDS[change.role].format(term=change.term)
        assert re.search(rf"{change.server}\b[^.]* {role}\b", texts[change.at_ms]), change


@pytest.mark.parametrize("seed", range(30, 40))
def test_each_change_of_role_in_a_first_election_is_told(seed: int):
    cluster = Cluster(size=5, seed=seed)
    cluster.run_for(1_000)
    check_arrows(cluster.trace)


@pytest.mark.slow
@every_run
def test_each_change_of_role_in_a_random_run_is_told(seed: int):
    check_arrows(run_of(seed).trace)


def test_changes_of_role_are_told_although_an_action_follows_at_once():
    cluster = Cluster(size=5, seed=34)
    cluster.isolate(cluster.run_until_elected())
    cluster.time_out(cluster.followers[0])
    cluster.run_for(500)
    check_arrows(cluster.trace)


def test_a_role_that_a_crash_has_ended_at_once_is_not_told():
    cluster = Cluster(size=3)
    cluster.time_out("S1")
    cluster.crash("S1")
    cluster.restart("S1")
    assert "candidate" not in narrate(cluster.trace, len(cluster.trace)).text


def test_a_won_election_names_its_voters():
    cluster = Cluster(size=3, seed=1)
    cluster.crash("S2")
    cluster.time_out("S3")
    cluster.run_for(100)
    assert Mentions("S3 leads term 1 … S1 and S3 … 2 of 3") in stops(cluster.trace).values()


def test_a_clients_timeout_is_told_with_both_servers():
    cluster = Cluster(seed=1, config=FIGURE_2)
    cluster.client("C1").set("x", 1)
    cluster.run_for(100)
    cluster.crash("S1")
    retry_ms = cluster.now_ms + cluster.config.client_retry_ms
    cluster.submit("SET x 2").result()
    texts = stops(cluster.trace)
    retries = {at_ms: text for at_ms, text in texts.items() if "no answer" in text}
    assert list(retries) == [pytest.approx(retry_ms)]
    assert list(retries.values()) == [Mentions("C1 … no answer from S1 … S5")]


def test_a_client_that_retries_the_same_server_is_said_to_try_again():
    cluster = Cluster(size=1)
    cluster.client("C1").set("x", 1)
    cluster.crash("S1")
    cluster.submit("SET x 2")
    cluster.run_for(cluster.config.client_retry_ms + 1)
    assert Mentions("C1 … no answer from S1 … again") in stops(cluster.trace).values()


def test_a_sentence_without_a_citation_ends_with_the_other_actions_of_its_moment():
    cluster = Cluster(size=3)
    cluster.crash("S1")
    for target in ("S1", "S3"):
        cluster.set_link("S2", target, delay_ms=HOLDING_DELAY_MS)
    text = narrate(cluster.trace, len(cluster.trace)).text
    assert text == Mentions("messages … wait … S1 crashed")
    assert text.endswith(".")


def test_a_late_append_entries_is_said_to_delete_nothing():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    cluster.run_until_converged()

    def carriers() -> list[int]:
        messages = cluster.view.messages.values()
        return [
            it.id for it in messages if type(it.message) is AppendEntries and it.message.entries
        ]

    cluster.submit("SET city Bergen")
    cluster.run_until(carriers)
    late = carriers()[0]
    follower = cluster.view.messages[late].target
    cluster.hold_message(late)
    cluster.client().set("city", "Rome")
    cluster.run_until_converged()
    cluster.run_for(1)
    released_ms = cluster.now_ms
    cluster.release_message(late)
    cluster.run_for(1)
    text = narrate(cluster.trace, cluster.trace.position_at(released_ms)).text
    assert text == Mentions(f"{follower} already has … deletes nothing")


def test_a_leader_that_commits_several_entries_speaks_of_them_in_the_plural():
    cluster = Cluster(size=3, seed=1, client_sessions=False)
    leader = cluster.run_until_converged()
    for follower in cluster.followers:
        cluster.set_link(leader, follower, up=False)
    for client in ("C1", "C2"):
        cluster.submit("SET x 1", client=client, through=leader)
    cluster.run_for(40)
    cluster.heal()
    cluster.run_until(lambda: cluster.servers[leader].commit_index == 3)
    text = narrate(cluster.trace, len(cluster.trace)).text
    assert text == Mentions(f"entries 2–3 … {leader} commits them")


def test_a_server_that_lowers_its_commit_index_is_highlighted():
    cluster = Cluster(size=3, seed=1)
    cluster.run_until_converged()
    cluster.trace.emit(Committed(cluster.now_ms + 1, "S2", 0))
    narration = narrate(cluster.trace, len(cluster.trace))
    assert narration.text == Mentions("S2 lowers … from 1 to 0")
    assert narration.servers == ("S2",)
