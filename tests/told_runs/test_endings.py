"""Whatever a told run begins, it tells to its end, and in the order of the messages."""

import re
from contextlib import suppress
from functools import cache
from math import inf
from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster, Config, ControlError
from raftcore.bugs import PLANTED_BUGS
from raftcore.staging import led_by_s1
from raftcore.told_runs.teller import tell_terms
from raftcore.vocabulary import events as ev
from widgets import Story
from widgets.play.branch import Branch

every_run = pytest.mark.parametrize("seed", seeds(25, weekly=500))


@cache
def told_run(seed: int) -> tuple[Cluster, list[str]]:
    random = Random(seed)
    cluster = Cluster(random.choice([3, 5]), seed, client_limit_ms=500, checks=False)
    cluster.run_until_converged()
    for number in range(random.randint(2, 6)):
        server = random.choice(cluster.server_ids)
        cluster.submit(f"SET x {number}", client=f"C{number % 2 + 1}")
        cluster.run_for(random.uniform(20, 130))
        actions = [
            cluster.transfer_leadership,
            lambda name: (cluster.transfer_leadership(name), cluster.crash(name)),
            cluster.time_out,
            cluster.crash,
            cluster.remove_server,
        ]
        with suppress(ControlError):
            random.choice([*actions, cluster.time_out, lambda _: cluster.add_server()])(server)
        cluster.run_for(random.choice([5, 60, 400]))
    cluster.run_for(random.choice([0, 1_500]))
    chapters = tell_terms(cluster.trace, max_commands=inf)
    return cluster, [passage.text for chapter in chapters for passage in chapter.passages]


def events_of(cluster: Cluster, kind: type) -> list:
    return [event for event in cluster.trace if type(event) is kind]


def test_the_runs_include_failed_transfers():
    runs = [told_run(seed)[0] for seed in range(25)]
    assert sum(not end.done for run in runs for end in events_of(run, ev.TransferEnded)) >= 3


@every_run
def test_only_a_leader_tells_a_client_of_its_write(seed: int):
    leaders = set()
    for text in told_run(seed)[1]:
        leaders |= set(re.findall(r"Term \d+: (S\d+) wins", text))
        leaders -= set(re.findall(r"(S\d+)[^.]* steps down", text))
        for name in re.findall(r"(S\d+) tells C\d+ that", text):
            assert name in leaders, text


@every_run
def test_transfers_changes_and_commands_are_told_to_their_ends(seed: int):
    cluster, passages = told_run(seed)
    text = " ".join(passages)
    failed_transfers = [event for event in events_of(cluster, ev.TransferEnded) if not event.done]
    assert len(re.findall("transfer of leadership to S\\d+ has failed", text)) == len(
        failed_transfers
    )
    changes = events_of(cluster, ev.MembershipChangeEnded)
    assert text.count("change is complete") == sum(not change.why for change in changes)
    assert len(re.findall("membership change (is complete|ends)", text)) == len(changes)
    for answer in events_of(cluster, ev.Completed):
        ending = "has succeeded" if answer.ok else "has failed" if answer.ok is False else ""
        command = f"SET x {answer.command.value}"
        assert (f"{command} {ending}" if ending else f"gives up on {command}") in text


@every_run
def test_a_lost_election_says_why(seed: int):
    for text in told_run(seed)[1]:
        assert not re.search(r"(does not win it|none of them)\.$", text), text


@pytest.mark.parametrize("seed", seeds(3, weekly=30))
def test_a_majority_of_only_the_old_voters_is_named(seed: int):
    cluster = Cluster(3, seed)
    leader = cluster.servers[cluster.run_until_converged()]
    new_servers = [cluster.create_server(), cluster.create_server()]
    cluster.change_membership([cluster.followers[0], *new_servers])
    cluster.run_until(lambda: cluster.view.servers[leader.id].configuration.is_joint)
    cluster.crash(new_servers)
    cluster.run_for(200)
    cluster.crash(leader)
    cluster.run_for(1_000)
    assert re.search(r"2 of 3 old and 1 of 3 new.*both", Story("Joint", cluster).steps[-1].caption)


@pytest.mark.parametrize("number", ["1", "2", "9"])
def test_the_story_of_a_staged_run_names_what_it_violates(number: str):
    bug = PLANTED_BUGS[number]
    cluster = bug.reproduce()
    text = " ".join(step.caption for step in Story("A bug", cluster).steps)
    assert cluster.violations
    assert all(violation.property in text for violation in cluster.violations)


@every_run
def test_the_steps_stop_at_a_failed_transfer(seed: int):
    cluster = told_run(seed)[0]
    stops = {stop.position for stop in Branch(1, cluster).notable_events.all()}
    for position, event in enumerate(cluster.trace):
        if type(event) is ev.TransferEnded and not event.done:
            assert position in stops


@pytest.mark.parametrize("seed", seeds(4, weekly=50))
def test_a_new_server_gets_its_entries_before_it_becomes_a_voter(seed: int):
    cluster = Cluster(3, seed)
    cluster.client().set("x", 1)
    cluster.add_server()
    cluster.run_for(600)
    text = " ".join(step.caption for step in Story("Add", cluster).steps)
    assert re.search(r"entries 1–\d+ to S4", text).end() < text.index("(voters S1 S2 S3 S4)")


@pytest.mark.parametrize("seed", seeds(6, weekly=50))
def test_a_candidate_is_told_to_be_behind_only_if_it_is(seed: int):
    is_behind = bool(seed % 2)
    cluster = Cluster(3, seed, logs={"S1": "1" if is_behind else "1 1", "S2": "1 1", "S3": "1 1"})
    cluster.set_link("S1", delay_ms=10)
    if not is_behind:  # Then the others have already voted.
        cluster.time_out("S2")
        cluster.time_out("S3")
    cluster.time_out("S1")
    cluster.run_for(600)
    text = " ".join(step.caption for step in Story("Lost", cluster).steps)
    assert ("Its log is less up to date" in text) == is_behind, text


@pytest.mark.parametrize("seed", seeds(4, weekly=50))
def test_a_minority_is_told_with_the_most_votes_that_it_gets(seed: int):
    random = Random(seed)
    cluster = Cluster(7, seed, delay_ms=10, election_timeout_ms=(5_000, 6_000))
    names = random.sample(cluster.server_ids, 7)
    size = random.choice([2, 3])
    cluster.partition(names[:size], names[size : size + 1])
    for name in random.sample([names[0], names[size]], 2):
        cluster.time_out(name)
    cluster.run_for(100)
    for name in names[0], names[size]:
        cluster.crash(name)
    text = " ".join(step.caption for step in Story("No majority", cluster).steps)
    assert f"None gets more than {size} votes" in text


@pytest.mark.parametrize("number", ["1", "2", "9"])
def test_a_story_names_a_property_when_it_is_first_violated(number: str):
    cluster = PLANTED_BUGS[number].reproduce()
    cluster.run_for(1_000)
    first = cluster.violations[0]
    step = next(step for step in Story("A bug", cluster).steps if first.property in step.caption)
    assert first.sentence.removesuffix(".") in step.caption


@pytest.mark.parametrize("delay_ms", [0, 3, 8])
def test_a_transfer_ends_if_its_leader_crashes(delay_ms: float):
    cluster = led_by_s1(3)
    cluster.transfer_leadership("S2")
    cluster.run_for(delay_ms)
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.crash("S1")
    cluster.run_for(200)
    text = story_of(cluster)
    assert "S1 crashes. That ends S1's part in the transfer of leadership to S2." in text
    assert text.count("That ends") == 1


@pytest.mark.parametrize("delay_ms", [0, 3, 8])
@pytest.mark.parametrize("fault", ["isolate", "crash"])
def test_an_election_is_not_lost_before_the_fault_that_decides_it(fault: str, delay_ms: float):
    cluster = led_by_s1(3, Config())
    cluster.run_for(100)
    cluster.crash("S1")
    cluster.time_out("S2")
    cluster.run_for(delay_ms)
    getattr(cluster, fault)("S3")
    cluster.run_for(100)
    cluster.time_out("S2")
    cluster.run_for(10)
    assert "S2 starts an election for term 2. S3 " in story_of(cluster)


@pytest.mark.parametrize("seed", range(4))
def test_a_partition_is_told_with_the_servers_that_exist_by_then(seed: int):
    random = Random(seed)
    cluster = led_by_s1(3)
    for newcomer in "S4", "S5", "S6":
        first, second = random.sample(cluster.server_ids, 2)
        others = [name for name in cluster.server_ids if name not in (first, second)]
        cluster.partition([first], [second])
        cluster.heal()
        cluster.add_server(newcomer)
        cluster.run_for(300)
        assert f"3 groups: {first} | {second} | {' '.join(others)}." in story_of(cluster)


def story_of(cluster: Cluster) -> str:
    chapters = tell_terms(cluster.trace)
    return " ".join(passage.text for chapter in chapters for passage in chapter.passages)
