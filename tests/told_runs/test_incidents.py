"""In random runs, each incident of a story agrees with the recording's tables and messages."""

import re
from bisect import bisect_right
from contextlib import suppress
from itertools import permutations, product
from math import inf
from random import Random

import pytest
from helpers.recorded_runs import run_of
from helpers.rule_changes import CHANGES
from helpers.samples import sample
from helpers.seeds import seeds
from msgspec.structs import replace

from raftcore import Cluster, RuleError, Rules
from raftcore.course.exams.harm_runs import STAGES, HarmRun, Stage
from raftcore.course.exams.rule_changes import TEXTBOOK
from raftcore.facts.logs import has_entry
from raftcore.told_runs import incidents
from raftcore.told_runs.reducer import reduce_trace
from raftcore.told_runs.teller import tell_terms
from raftcore.told_runs.wording import word
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.messages import AppendEntriesReply, RequestVoteReply
from raftcore.vocabulary.reasons import Reason


class Told:
    """A run with its incidents. Even seeds run correct Raft, and odd ones a changed rule."""

    def __init__(self, seed: int) -> None:
        self.is_correct = seed % 2 == 0
        self.cluster = run_of(seed // 2) if self.is_correct else changed_run(seed // 2)
        self.trace = self.cluster.trace
        self.tables = self.cluster.recording
        self.stretches = reduce_trace(self.trace, len(self.trace), has_details=True)

    def incidents(self, kind):
        """Each incident of this kind, with the first and the last moment of its stretch."""
        return [
            (incident, self.trace[stretch.start].at_ms, self.trace[stretch.end].at_ms)
            for stretch in self.stretches
            for incident in stretch.incidents
            if isinstance(incident, kind)
        ]


def changed_run(seed: int) -> Cluster:
    rules = list(CHANGES.values())[seed % len(CHANGES)].rules
    run = HarmRun(seed, Rulebook.of(rules), STAGES[seed % len(STAGES)], TEXTBOOK)
    run.apply_faults()
    run.cluster.run_for(0)
    return run.cluster


UNDONE_CANDIDACIES = [12_002, 12_190]
"""In these runs, a candidate crashes before its new term is on its disk."""


@pytest.fixture(
    scope="module", params=[*sample(seeds(16, weekly=300), every=3), *UNDONE_CANDIDACIES]
)
def told(request) -> Told:
    return Told(request.param)


def names_in(text: str) -> set[str]:
    return set(re.findall(r"S\d+", text))


class Reader:
    """Knows only the sentences that it has read."""

    def __init__(self) -> None:
        self.cuts: set[tuple[str, str]] = set()
        self.down: set[str] = set()
        self.leaders: set[str] = set()

    def read(self, text: str, servers: set[str]) -> None:
        if re.search("earlier cuts end|all links work|are restored", text):
            self.cuts.clear()
        if match := re.search("reconnects (.*), and cuts", text):
            assert names_in(match[1]) <= {source for source, _ in self.cuts}
            self.cuts.clear()
        groups = []
        if match := re.search("cuts off (.*)", text) or re.match(
            r"(S\d+).* is cut off from all", text
        ):
            groups = [names_in(match[1]), servers - names_in(match[1])]
        elif match := re.search("split into . groups: ([^;]*)", text):
            groups = [names_in(group) for group in match[1].split("|")]
        for group, other_group in permutations(groups, 2):
            self.cuts |= {(source, target) for source in group for target in other_group}
        if match := re.match(r"the link from (S\d+) to (S\d+) is (cut|restored)", text):
            change = self.cuts.add if match[3] == "cut" else self.cuts.discard
            change((match[1], match[2]))
        if match := re.match(r"(S\d+) is created.*can't reach (.*)", text):
            for name in names_in(match[2]):
                self.cuts |= {(match[1], name), (name, match[1])}
        self._read_roles(text)

    def _read_roles(self, text: str) -> None:
        if match := re.match(r"Term \d+: (S\d+) wins", text):
            self.leaders.add(match[1])
        if match := re.search(
            r"(S\d+) (crashes|halts|steps down|(hears|is no|has not).* down)", text
        ):
            self.leaders.discard(match[1])
        if match := re.match(r"(S\d+) (crashes|halts)", text):
            self.down.add(match[1])
        if match := re.match(r"(S\d+) is (restarted|created)", text):
            self.down.discard(match[1])


def test_a_reader_knows_at_each_message_whether_it_can_arrive_and_who_leads(told: Told):
    sentences = []
    for stretch in told.stretches:
        for incident in stretch.incidents:
            text = word(incident, size=0, has_details=True)
            sentences.append((stretch.start, text))
            if text.endswith("crashes and restarts"):
                sentences.append((stretch.end, f"{incident.server} is restarted"))
    reader = Reader()
    read_count = 0
    for position, event in enumerate(told.trace):
        if not isinstance(event, ev.MessageDelivered | ev.MessageDropped):
            continue
        view = told.trace.view_after(position)
        while read_count < len(sentences) and sentences[read_count][0] < position:
            start, text = sentences[read_count]
            reader.read(text, set(told.trace.view_after(start).servers))
            read_count += 1
        link = event.source, event.target
        if isinstance(event, ev.MessageDelivered) and set(link) <= view.servers.keys():
            assert link not in reader.cuts, event
            assert event.target not in reader.down, event
            cuts = {ends for ends, state in view.links.items() if not state.up}
            assert reader.cuts == {ends for ends in cuts if set(ends) <= view.servers.keys()}, event
            assert reader.leaders == {leader.id for leader in view.leaders}, event
        elif isinstance(event, ev.MessageDropped) and event.reason is Reason.SERVER_DOWN:
            assert event.target in reader.down or event.target not in view.servers, event


@pytest.mark.parametrize("has_details", [False, True])
def test_the_story_has_each_fault_in_its_order(told: Told, has_details: bool):
    # An answer between a crash and a restart separates them only if the details are told.
    stretches = reduce_trace(told.trace, len(told.trace), has_details)
    stated = [incident for stretch in stretches for incident in stretch.incidents]
    faults = [incident for incident in stated if isinstance(incident, incidents.Fault)]
    chapters = tell_terms(told.trace, max_commands=inf if has_details else -1)
    story = " ".join(passage.text for chapter in chapters for passage in chapter.passages).lower()
    for fault in faults:
        clause = word(fault, size=0, has_details=has_details).lower()
        assert clause in story
        _, _, story = story.partition(clause)


def test_wins_and_step_downs_are_those_of_the_leaderships(told: Told):
    rows = list(told.tables.leaderships.itertuples())
    wins = [
        (win.outcome.server, win.outcome.term, at_ms)
        for win, _, at_ms in told.incidents(incidents.Won)
    ]
    assert sorted(wins) == sorted((row.leader, row.term, row.from_ms) for row in rows)
    endings = [
        (incident.outcome.server, at_ms, incident.outcome.reason == "later term")
        for incident, _, at_ms in told.incidents(incidents.SteppedDown)
    ]
    ended_rows = [row for row in rows if row.ended_by == "stepped down"]
    assert sorted(endings) == sorted((row.leader, row.to_ms, row.later_term) for row in ended_rows)


def test_an_election_that_is_called_lost_is_never_won_later(told: Told):
    wins = {(row.leader, row.term) for row in told.tables.leaderships.itertuples()}
    counts = [count for count, event in enumerate(told.trace) if type(event) is ev.VoteCounted]
    for end in [*counts[:3], len(told.trace)]:
        for stretch in reduce_trace(told.trace, end, has_details=False):
            for incident in stretch.incidents:
                if isinstance(incident, incidents.Lost):
                    assert not wins & {(loss.server, loss.term) for loss in incident.candidacies}


def test_a_commit_names_a_majority_whose_replies_have_arrived(told: Told):
    replies = [
        event
        for event in told.trace
        if isinstance(event, ev.MessageDelivered) and "Reply" in type(event.message).__name__
    ]
    log = told.tables.log
    for commit, _, to_ms in told.incidents(incidents.Committed):
        index = commit.indexes[-1]
        rows = log[log["index"] == index]
        assert (rows[rows.server == commit.server].committed_at_ms <= to_ms).any()
        senders = {
            reply.source
            for reply in replies[: bisect_right(replies, to_ms, key=lambda reply: reply.at_ms)]
            if reply.target == commit.server and confirmed_index(reply.message) >= index
        }
        assert confirmers_of(commit) <= senders
        if told.is_correct:
            assert commit.is_by_majority
            for group in commit.confirmations.groups if commit.confirmations else ():
                assert len(set(group.counted_voters) & set(group.voters)) > len(group.voters) / 2
        for name in confirmers_of(commit):
            views = [view for view in views_at(told, to_ms) if name in view.servers]
            states = [view.servers[name].alive for view in views]
            assert (name not in commit.down) in states


def confirmers_of(commit: incidents.Committed) -> set[str]:
    if commit.confirmations is None:
        return set()
    return set(commit.confirmations.counted_voters) - {commit.server}


def confirmed_index(reply) -> int:
    if isinstance(reply, AppendEntriesReply):
        return reply.match_index if reply.success else 0
    return reply.last_included_index if getattr(reply, "installed", False) else 0


def views_at(told: Told, at_ms: float):
    positions = range(told.trace.position_before(at_ms), told.trace.position_at(at_ms))
    return map(told.trace.view_after, positions)


def test_copies_and_retries_are_in_the_log_table(told: Told):
    rows = list(told.tables.log.itertuples(index=False))
    first_entries = {}
    for row in sorted(rows, key=lambda row: row.appended_at_ms):
        first_entries.setdefault((row.client, row.sequence_num), (row.index, row.term))
    for incident, from_ms, to_ms in told.incidents(incidents.Replicated):
        new_rows = {(r.server, r.index): r for r in rows if from_ms <= r.appended_at_ms <= to_ms}
        for name, indexes in incident.copied.items():
            assert all((name, index) in new_rows for index in range(min(indexes), max(indexes) + 1))
        for index, entry in incident.appended.items():
            assert (incident.leader, index) in new_rows
            if entry.client_id:
                repeat = incident.repeats.get(index)
                origin = (repeat.index, repeat.term) if repeat else (index, entry.term)
                assert origin == first_entries[entry.client_id, entry.sequence_num]


def test_each_deletion_is_told_and_comes_before_the_copy(told: Told):
    deletions = [
        (incident.outcome.step.server, max(incident.outcome.indexes))
        for incident, _, _ in told.incidents(incidents.Deleted)
    ]
    for incident, _, _ in told.incidents(incidents.Overwritten):
        deletions += [(name, max(indexes)) for name, indexes in incident.deleted.items()]
    removals = told.tables.removals.query("removed_by == 'conflict'")
    assert set(deletions) == set(zip(removals.server, removals.last_index, strict=True))
    for stretch in told.stretches:
        text = " ".join(word(incident, size=0, has_details=False) for incident in stretch.incidents)
        assert not re.search("copies .* delete", text)


def test_an_installed_snapshot_is_one_that_the_leader_has_made(told: Told):
    servers = told.tables.servers
    for incident, _, at_ms in told.incidents(incidents.Installed):
        rows = servers[(servers.server == incident.leader) & (servers.from_ms <= at_ms)]
        assert incident.index in set(rows.snapshot_index)


def test_correct_raft_is_never_told_as_a_departure(told: Told):
    text = " ".join(map(str, tell_terms(told.trace, max_commands=inf)))
    departures = re.findall(r"although|also\s+appends|in\s+place\s+of|already\s+applied", text)
    assert not (told.is_correct and departures)


def test_each_follower_that_is_said_to_miss_an_entry_lacks_it(told: Told):
    for stretch in told.stretches:
        copies = [
            incident.copied
            for incident in stretch.incidents
            if isinstance(incident, incidents.Replicated)
        ]
        for incident in stretch.incidents:
            if not isinstance(incident, incidents.Missed):
                continue
            servers = told.trace.view_after(stretch.end).servers
            leaders_log = servers[incident.leader].log
            for name, index in product(incident.followers, incident.indexes):
                assert all(index not in copied.get(name, ()) for copied in copies)
                log = servers[name].log
                assert index > log.base_index
                if leaders_log.base_index < index <= min(log.last_index, leaders_log.last_index):
                    is_leader = servers[incident.leader].role == "leader"
                    assert not is_leader or log[index] != leaders_log[index]


def test_a_reply_predates_a_crash_exactly_if_its_sender_is_down():
    outcomes = set()
    for seed in seeds(30, weekly=300):
        cluster = Cluster(3, seed)
        leader = cluster.run_until_elected()
        cluster.run_for(100)
        cluster.act(Submit(cluster.now_ms, "C1", Set("x", "1"), through=leader))
        cluster.run_for(Random(seed).uniform(0, 60))
        cluster.crash(*(name for name in cluster.server_ids if name != leader))
        cluster.run_for(100)
        for stretch in reduce_trace(cluster.trace, len(cluster.trace), has_details=True):
            servers = cluster.trace.view_after(stretch.end).servers
            for incident in stretch.incidents:
                if isinstance(incident, incidents.Committed):
                    for name in confirmers_of(incident):
                        assert (name in incident.down) != servers[name].alive
                        outcomes.add(name in incident.down)
    assert outcomes == {True, False}


def confirm_the_whole_log(me, request):
    reply = Rules().answer_append_entries(me, request)
    return replace(reply, match_index=me.log.last_index) if reply.success else reply


def delete_the_rest(me, request):
    reply = Rules().answer_append_entries(me, request)
    last_sent_index = request.prev_log_index + len(request.entries)
    if reply.success and me.log.last_index > last_sent_index:
        me.log.replace_from(last_sent_index + 1, [])
    return reply


def had_entry_when_confirming(trace, follower: str, index: int, term: int) -> bool:
    for position, event in enumerate(trace):
        if isinstance(event, ev.MessageSent) and event.source == follower:
            log = trace.view_after(position).servers[follower].log
            if confirmed_index(event.message) >= index and has_entry(log, index, term):
                return True
    return False


@pytest.mark.parametrize(
    "rule, size, run_seeds",
    [(delete_the_rest, 3, range(12, 30)), (confirm_the_whole_log, 5, range(200, 216))],
)
def test_a_commit_tells_true_confirmations_from_false_ones(rule, size: int, run_seeds: range):
    rulebook = Rulebook.of(Rules(answer_append_entries=rule))
    faulty_count = 0
    for seed in run_seeds:
        run = HarmRun(seed, rulebook, Stage(1, size, "crashes"), TEXTBOOK)
        with suppress(RuleError):
            run.apply_faults()
        trace = run.cluster.trace
        for stretch in reduce_trace(trace, len(trace), has_details=True):
            commit = stretch.incidents[-1]
            if not isinstance(commit, incidents.Committed):
                continue
            servers = trace.view_after(stretch.end).servers
            leader = servers[commit.server]
            if leader.role != "leader":
                continue
            text = word(commit, size, has_details=True)
            counted_names = set(re.findall(r"matchIndex \d+ for (S\d)", text))
            if "although only" in text:
                faulty_count += 1
                assert len({leader.id, *confirmers_of(commit), *counted_names}) > size / 2, text
            index = commit.indexes[-1]
            for name in confirmers_of(commit) if run.cluster.violations else ():
                term = leader.log.term_at(index)
                if f"{name} did not have the leader's entry" in text:
                    assert not has_entry(servers[name].log, index, term), text
                else:
                    assert had_entry_when_confirming(trace, name, index, term), text
    assert faulty_count


def test_a_refusal_of_entries_names_their_sender(told: Told):
    for stretch in told.stretches:
        text = " ".join(word(incident, size=0, has_details=True) for incident in stretch.incidents)
        for incident in stretch.incidents:
            if isinstance(incident, incidents.Missed) and incident.reason is Reason.STALE_TERM:
                assert incident.leader in names_in(text)


def test_a_vote_that_was_granted_is_never_denied_by_the_story(told: Told):
    votes = {
        (event.target, event.message.term)
        for event in told.trace
        if isinstance(event, ev.MessageSent) and isinstance(event.message, RequestVoteReply)
        if event.message.vote_granted
    }
    for incident, _, _ in told.incidents(incidents.Lost):
        text = word(incident, size=0, has_details=True)
        if re.search("None gets (more than its own|the) vote", text):
            assert not votes & {(loss.server, loss.term) for loss in incident.candidacies}
