"""A departure has the values of the recording, and correct rules have none."""

import re
from contextlib import suppress
from functools import cache

import pytest
from helpers.mentions import Mentions
from helpers.rule_changes import CHANGES, all_but_one
from msgspec.structs import replace

from raftcore import Cluster, RuleError, Rules
from raftcore.course.exams.departures import DepartureNote, Departures
from raftcore.course.exams.harm_runs import HarmRun, Stage
from raftcore.course.exams.rule_changes import SETTINGS_BY_RULE, TEXTBOOK
from raftcore.told_runs.layout import NOTE_MARK
from raftcore.told_runs.offers import Purpose
from raftcore.told_runs.teller import Passage, paragraphs, tell
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.events import MessageDelivered
from raftcore.vocabulary.messages import AppendEntries, RequestVote

RAFT = Rules()


def commit_to_the_end(me, request):
    reply = RAFT.answer_append_entries(me, request)
    if request.term == me.current_term:
        me.commit_to(min(request.leader_commit, me.log.last_index))
    return reply


def start_at_the_first_entry(me):
    RAFT.start_leading(me)
    for progress in me.progress.values():
        progress.next_index = 1


def ignore_refusals(me, reply):
    if reply.success:
        RAFT.handle_append_entries_reply(me, reply)


def count_refusals(me, reply):
    RAFT.handle_request_vote_reply(me, replace(reply, vote_granted=True))


def append_twice(me, request):
    RAFT.answer_client_request(me, request)
    return RAFT.answer_client_request(me, request)


def send_nothing(me, follower):
    pass


def apply_again(session, entry):
    return None


def change(name: str) -> Rules:
    return next(change.rules for title, change in CHANGES.items() if name in title)


CASES = {
    "vote": (change("only the last term"), "lastLogIndex … grant the vote … refuse the vote"),
    "check": (change("ignores the term"), "prevLogTerm … accept … would refuse"),
    "leader's log": (change("drops what"), "wins … commitIndex … would leave its log"),
    "votedFor": (change("clears the vote"), "set votedFor to null … would leave votedFor"),
    "read": (change("its own store"), "GET … at once … would wait"),
    "old term": (change("by counting"), "matchIndex … set commitIndex … would leave commitIndex"),
    "all servers": (change("needs all servers"), "matchIndex … would set commitIndex"),
    "term": (change("by two"), "times out … set currentTerm … would set currentTerm"),
    "timer": (change("election timer"), "RequestVote … would reset its election timer"),
    "far back": (change("as far as it can"), "refusal … set nextIndex … would set nextIndex"),
    "follower's commit": (
        Rules(answer_append_entries=commit_to_the_end),
        "prevLogIndex … leaderCommit … set commitIndex … would … commitIndex",
    ),
    "first nextIndex": (
        Rules(start_leading=start_at_the_first_entry),
        "set nextIndex to 1 … would set nextIndex",
    ),
    "refusal": (
        Rules(handle_append_entries_reply=ignore_refusals),
        "refusal … leave nextIndex … would set nextIndex",
    ),
    "counting": (
        Rules(handle_request_vote_reply=count_refusals),
        "refusal … become leader … would remain candidate",
    ),
    "quorum": (Rules(is_quorum=all_but_one), "votes of … remain candidate … would become leader"),
    "request": (Rules(answer_client_request=append_twice), "SET … the log … would … the log"),
    "entries": (Rules(start_append_entries=send_nothing), "nextIndex … nothing … AppendEntries"),
    "heartbeat": (Rules(start_heartbeat=send_nothing), "nothing … would send … no entries"),
    "retry": (Rules(answer_repeated_command=apply_again), "number … apply the … would skip"),
}
"""A change of each rule that can be judged, and the facts of its first departure."""


def random_run(rules: Rules, seed: int) -> Cluster:
    config = TEXTBOOK
    for name in rules.custom:
        config = config.replace(**SETTINGS_BY_RULE[name])
    kinds = "short terms", "crashes", "rival candidates"
    stage = Stage(1, 5 if "is_quorum" in rules.custom else 3, kinds[seed % 3])
    run = HarmRun(seed, Rulebook.of(rules), stage, config)
    with suppress(RuleError):
        run.apply_faults()
    return run.cluster


def departures_in(cluster: Cluster, rules: Rules) -> list[DepartureNote]:
    return Departures(cluster.scenario, rules, cluster.now_ms).all


@cache
def run_with_departures(name: str) -> tuple[Cluster, list[DepartureNote]]:
    rules, _ = CASES[name]
    for seed in range(200):
        cluster = random_run(rules, seed)
        if departures := departures_in(cluster, rules):
            return cluster, departures
    raise AssertionError("no run has a departure")


def test_each_rule_that_can_be_judged_has_a_case():
    assert {name for rules, _ in CASES.values() for name in rules.custom} == set(SETTINGS_BY_RULE)


@pytest.mark.parametrize("name", CASES)
def test_a_departure_names_the_deciding_values_and_what_raft_would_do(name: str):
    _, departures = run_with_departures(name)
    assert departures[0].text == Mentions(CASES[name][1])


def numbers_in(text: str, *names: str) -> tuple[int, ...]:
    return tuple(int(re.findall(rf"{name} (\d+)", text)[0]) for name in names)


@pytest.mark.parametrize("name", [name for name in CASES if name != "retry"])
def test_the_values_of_a_departure_are_those_of_the_recording(name: str):
    cluster, departures = run_with_departures(name)
    trace = cluster.trace
    for at_ms, _, server, _, text, *_ in departures[:10]:
        positions = range(trace.position_before(at_ms), trace.position_at(at_ms) + 1)
        states = [trace.view_after(position).servers[server] for position in positions]
        messages = [
            event.message
            for event in trace[: positions[-1]]
            if isinstance(event, MessageDelivered) and event.target == server
        ]
        situation = text.split("The changed rule")[0]
        assert numbers_in(situation, "term")[0] in {state.current_term for state in states}
        for log in re.findall(r'the log "(.*?)"', situation):
            assert log in {" ".join(str(entry.term) for entry in state.log) for state in states}
        if "commitIndex" in situation:
            assert numbers_in(situation, "commitIndex")[0] in {it.commit_index for it in states}
        for index in re.findall(r"makes S\d set commitIndex to (\d+)", text):
            assert states[-1].commit_index >= int(index)
        for indexes in re.findall(r"nextIndex (\d+) and matchIndex (\d+)", situation):
            next_index, match_index = map(int, indexes)
            assert next_index > match_index
            follower = re.findall(r"matchIndex \d+ for (S\d)", situation)[0]
            progresses = [state.progress.get(follower) for state in states]
            assert match_index in {progress.match_index for progress in progresses if progress}
        if "leaderCommit" in situation:
            assert numbers_in(situation, "prevLogIndex", "prevLogTerm", "leaderCommit") in {
                (message.prev_log_index, message.prev_log_term, message.leader_commit)
                for message in messages
                if isinstance(message, AppendEntries)
            }
        if "lastLogIndex" in situation:
            assert numbers_in(situation, "lastLogIndex", "lastLogTerm") in {
                (message.last_log_index, message.last_log_term)
                for message in messages
                if isinstance(message, RequestVote)
            }


@pytest.mark.parametrize("name", ["old term", "all servers", "far back", "refusal", "entries"])
def test_each_match_index_and_next_index_is_that_of_the_recording(name: str):
    cluster, departures = run_with_departures(name)
    for departure in departures[:10]:
        progress = cluster.trace.view_after(departure.position).servers[departure.server].progress
        situation = departure.text.split("The changed rule")[0]
        if "with nextIndex" in situation:
            follower = progress[re.findall(r"for (S\d)", situation)[0]]
            recorded_indexes = follower.next_index, follower.match_index
            assert numbers_in(situation, "nextIndex", "matchIndex") == recorded_indexes
        else:
            parts = situation.split("Its nextIndex")
            for part, field in zip(parts, ("match_index", "next_index"), strict=True):
                groups = re.findall(r"(\d+) for (\D+(?:\d(?:, | and )S)*\d)", part)
                indexes = {peer: int(index) for index, peers in groups for peer in names_in(peers)}
                assert indexes == {peer: getattr(progress[peer], field) for peer in progress}


def names_in(text: str) -> list[str]:
    return re.findall(r"S\d", text)


def story_before(departure: DepartureNote, cluster: Cluster) -> str:
    trace = cluster.trace
    notes = [Passage(departure.at_ms, departure.position, departure.text)]
    passages = tell(trace, Purpose.COUNTEREXAMPLE, notes=notes)
    story, mark, _ = "\n".join(paragraphs(trace, passages, len(trace))).partition(NOTE_MARK)
    assert mark
    return " ".join(story.split())


def told_log_length(story: str, name: str) -> int:
    """How long the server's log is in the last line that shows the logs."""
    _, word, line = story.rpartition("Now ")
    for part in line.split(".")[0].split("; ") if word else ():
        if re.match(rf"all |[^\"]*{name}", part):
            if match := re.search(r"ends with entry (\d+)", part):
                return int(match[1])
            return len(part.split('"')[1].split()) if '"' in part else 0
    return 0


@pytest.mark.parametrize("name", CASES)
def test_the_log_in_a_note_is_the_one_that_the_story_has_told_so_far(name: str):
    cluster, departures = run_with_departures(name)
    for departure in departures[:5]:
        situation = departure.text.split("The changed rule")[0]
        lengths = [len(log.split()) for log in re.findall(r'the log "(.*?)"', situation)]
        lengths += map(int, re.findall(r"log ends at index (\d+)", situation))
        if "an empty log" in situation:
            lengths.append(0)
        told_length = told_log_length(story_before(departure, cluster), departure.server)
        assert set(lengths) <= {told_length}, departure.text


@pytest.mark.parametrize("name", CASES)
def test_notes_and_the_captions_around_them_are_in_the_order_of_time(name: str):
    cluster, departures = run_with_departures(name)
    notes = [Passage(it.at_ms, it.position, it.text) for it in departures]
    passages = tell(cluster.trace, Purpose.COUNTEREXAMPLE, notes=notes)
    assert sum(passage.kind == "note" for passage in passages) == len(notes)
    times = [passage.at_ms for passage in passages]
    assert times == sorted(times)


@pytest.mark.parametrize("name", ["counting", "old term"])
def test_a_win_or_a_commit_is_told_after_the_departure_that_causes_it(name: str):
    cluster, departures = run_with_departures(name)
    story = story_before(departures[0], cluster)
    term = numbers_in(departures[0].text, "term")[0]
    consequence = f"{departures[0].server} leads term {term}" if name == "counting" else "although"
    assert consequence not in story


@pytest.mark.parametrize("name", SETTINGS_BY_RULE)
def test_a_correct_rule_never_departs(name: str):
    def same_rule(*arguments):
        return getattr(RAFT, name)(*arguments)

    rules = Rules(**{name: same_rule})
    for seed in range(3):
        assert departures_in(random_run(rules, seed), rules) == []


@pytest.mark.parametrize("name", ["vote", "old term", "quorum", "counting"])
def test_a_departure_names_its_rule_if_several_are_changed(name: str):
    cluster, _ = run_with_departures(name)
    rules, _ = CASES[name]
    [rule] = rules.custom

    def same_heartbeat(me, follower):
        RAFT.start_heartbeat(me, follower)

    two_rules = Rules(start_heartbeat=same_heartbeat, **{rule: getattr(rules, rule)})
    assert departures_in(cluster, two_rules)[0].text == Mentions(f"changed {rule} makes")


def test_a_departure_in_the_first_instant_of_a_run_counts():
    rules = change("by two")
    cluster = Cluster(3, config=TEXTBOOK, rules=rules)
    cluster.time_out("S2")
    cluster.run_for(10)
    assert [(note.at_ms, note.server) for note in departures_in(cluster, rules)] == [(0, "S2")]
