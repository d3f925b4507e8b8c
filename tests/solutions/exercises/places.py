"""The places of each model solution, the criteria that each serves, and wrong texts for it.

The criteria follow from reading the solution and their titles. Never copy them from a report.
"""

from typing import NamedTuple


class Place(NamedTuple):
    """A part of a solution.

    Attributes:
        text: The code at this place.
        criteria: The first words of each criterion that it serves.
        mistakes: Wrong code to put there.
        occurrence: How often `text` occurs before this place.
    """

    text: str
    criteria: list[str]
    mistakes: list[str]
    occurrence: int = 0

    def source_with(self, source: str, mistake: str) -> str:
        *parts_before, rest = source.split(self.text, self.occurrence + 1)
        assert len(parts_before) > self.occurrence, f"{self.text!r} is not in the solution"
        return self.text.join(parts_before) + mistake + rest


PLACES = {
    "01": [
        Place(
            "request.term < me.current_term",
            ["Refuse a candidate"],
            ["False", "request.term < me.current_term - 1", "request.term < me.log.last_term"],
        ),
        Place(
            "me.current_term, me.id, False",
            ["Refuse a candidate"],
            ["request.term, me.id, False", "me.current_term, me.id, True"],
        ),
        Place(
            "me.voted_for not in (None, request.candidate_id)",
            ["Vote for one", "Repeat"],
            [
                "False",
                "me.voted_for is not None",
                "me.voted_for == me.id",
                "me.voted_for == request.candidate_id",
            ],
        ),
        Place("False", ["Vote for one"], ["True"], occurrence=1),
        Place(
            "(request.last_log_term, request.last_log_index) < "
            "(me.log.last_term, me.log.last_index)",
            ["Refuse a log", "Refuse a shorter", "Vote for a", "Otherwise"],
            [
                "False",
                "request.last_log_index < me.log.last_index",
                "request.last_log_term != me.log.last_term",
            ],
        ),
        Place(
            ") < (",
            ["Refuse a log", "Refuse a shorter", "Vote for a", "Otherwise"],
            [") <= (", ") > (", ") != ("],
        ),
        Place(
            "me.log.last_index",
            ["Refuse a shorter", "Vote for a log", "Otherwise"],
            ["me.commit_index", "me.log.last_index + 1", "me.log.last_index - 1"],
        ),
        Place(
            "me.log.last_term",
            ["Refuse a log", "Refuse a shorter", "Vote for a", "Otherwise"],
            ["me.current_term", "0"],
        ),
        Place(
            "me.voted_for = request.candidate_id",
            ["Remember"],
            ["pass", "me.voted_for = me.id", "me.votedFor = request.candidate_id"],
        ),
        Place("me.reset_election_timer()", ["Restart"], ["pass"]),
        Place(
            "me.current_term, me.id, True",
            ["Vote for a", "Repeat", "Otherwise"],
            [
                "me.current_term, me.id, False",
                "me.log.last_term, me.id, True",
                "me.current_term, request.candidate_id, True",
            ],
        ),
    ],
    "02": [
        Place(
            "me.current_term += 1",
            ["Start"],
            ["pass", "me.current_term += 2", "me.current_term = me.log.last_term + 1"],
        ),
        Place(
            "me.role = CANDIDATE", ["Become"], ["pass", "me.role = FOLLOWER", "me.become_leader()"]
        ),
        Place("me.voted_for = me.id", ["Begin"], ["pass", "me.voted_for = None"]),
        Place("me.votes = {me.id}", ["Begin"], ["pass", "me.votes = set()", "me.votes.add(me.id)"]),
        Place("me.reset_election_timer()", ["Restart"], ["pass"]),
        Place(
            "me.configuration.all_voters",
            ["Request", "Do not ask", "Ask both"],
            ["me.peers", "me.configuration.voters", "me.configuration.all_voters[:5]"],
        ),
        Place("voter != me.id", ["Request", "Ask both"], ["True", "voter > me.id"]),
        Place(
            "me.current_term, me.id",
            ["Request"],
            ["me.current_term - 1, me.id", "me.current_term, voter"],
        ),
        Place("me.log.last_index", ["Request"], ["me.commit_index", "me.log.last_index + 1"]),
        Place("me.log.last_term", ["Request"], ["me.current_term", "0"]),
    ],
    "03": [
        Place(
            "me.role is CANDIDATE",
            ["Change nothing", "Count a"],
            ["me.role is FOLLOWER", "me.role is LEADER"],
        ),
        Place(
            "reply.term == me.current_term",
            ["Ignore a vote"],
            ["True", "reply.term >= me.current_term - 1", "reply.term >= me.log.last_term"],
        ),
        Place("==", ["Ignore a vote", "Count a"], ["!="]),
        Place(
            "reply.vote_granted",
            ["Ignore a refusal", "Count a"],
            ["True", "not reply.vote_granted"],
        ),
        Place(
            "me.votes.add(reply.voter_id)",
            ["Count a", "Count each"],
            [
                "me.votes = {reply.voter_id}",
                "me.votes = {me.id, reply.voter_id}",
                "me.votes ^= {reply.voter_id}",
                "me.votes.update(me.peers)",
                "me.become_leader()",
            ],
        ),
    ],
    "04": [
        Place(
            "request.term < me.current_term",
            ["Refuse a leader"],
            ["False", "request.term < me.current_term - 1", "request.term < me.log.last_term"],
        ),
        Place(
            "me.current_term, me.id, False",
            ["Refuse a leader"],
            ["request.term, me.id, False", "me.current_term, me.id, True"],
        ),
        Place("me.role = FOLLOWER", ["Follow"], ["pass", "me.role = CANDIDATE"]),
        Place(
            "me.leader_id = request.leader_id", ["Follow"], ["pass", "me.leader_id = me.voted_for"]
        ),
        Place("me.reset_election_timer()", ["Follow"], ["pass"]),
        Place(
            "not me.log.has(request.prev_log_index, request.prev_log_term)",
            ["Refuse entries"],
            [
                "False",
                "request.prev_log_index > me.log.last_index",
                "request.prev_log_term > me.log.last_term",
            ],
        ),
        Place(
            "request.prev_log_term",
            ["Refuse entries after an", "Accept", "Replace", "Append", "Keep"],
            ["request.term", "me.log.last_term"],
        ),
        Place("False", ["Refuse entries"], ["True"], occurrence=1),
        Place(
            "request.entries",
            ["Replace", "Append", "Keep"],
            ["request.entries[:1]", "request.entries[:-1]", "request.entries[::-1]"],
        ),
        Place(
            "request.leader_commit > me.commit_index",
            ["Commit"],
            ["False", "request.entries", "request.leader_commit > me.commit_index + 1"],
        ),
        Place("max(me.commit_index,", ["Commit"], ["max(0,", "min(me.commit_index,"]),
        Place(
            "min(request.leader_commit, last_new_index)",
            ["Commit"],
            [
                "request.leader_commit",
                "last_new_index",
                "min(request.leader_commit, me.log.last_index)",
                "max(request.leader_commit, last_new_index)",
                "min(request.leader_commit, request.prev_log_index)",
            ],
        ),
        Place(
            "True, last_new_index",
            ["Accept", "Replace", "Append", "Keep"],
            ["True, me.log.last_index", "True, len(request.entries)", "True, last_new_index + 1"],
        ),
    ],
    "05": [
        Place("follower is None", ["Ignore replies when"], ["False", "me.role is FOLLOWER"]),
        Place(
            "reply.term != me.current_term",
            ["Ignore replies of"],
            ["False", "reply.term < me.current_term - 1"],
        ),
        Place("reply.success", ["After a", "Try", "Raise"], ["True", "False", "not reply.success"]),
        Place(
            "max(follower.match_index, reply.match_index)",
            ["Never", "Raise"],
            [
                "reply.match_index",
                "follower.match_index",
                "min(follower.match_index, reply.match_index)",
                "follower.match_index + 1",
                "me.log.last_index",
                "follower.next_index - 1",
                "max(follower.match_index, reply.match_index + 1)",
                "max(follower.match_index, reply.match_index - 1)",
            ],
        ),
        Place(
            "max(follower.next_index, reply.match_index + 1)",
            ["After a late", "Raise"],
            [
                "follower.next_index",
                "reply.match_index + 1",
                "reply.match_index",
                "max(follower.next_index, reply.match_index)",
            ],
        ),
        Place("follower.match_index + 1", ["After a late"], ["1", "follower.match_index"]),
        Place(
            "follower.next_index - 1", ["Try"], ["follower.next_index", "follower.next_index + 1"]
        ),
        Place(
            "max(follower.match_index + 1, follower.next_index - 1)",
            ["After a late", "Try"],
            ["1", "follower.next_index - 2", "reply.prev_log_index"],
        ),
    ],
    "06": [
        Place(
            "progress.match_index",
            ["Commit", "Wait"],
            [
                "progress.next_index - 1",
                "progress.next_index",
                "progress.match_index - 1",
                "progress.match_index + 1",
            ],
        ),
        Place(
            "me.synced_index",
            ["Leave out", "Commit"],
            ["me.log.last_index", "me.commit_index", "me.synced_index - 1"],
        ),
        Place(
            "me.configuration",
            ["Count the voters"],
            [
                "Configuration(me.configuration.voters)",
                "Configuration(me.configuration.all_voters)",
                "Configuration(tuple(reached))",
            ],
        ),
        Place(
            "quorum_index(me.configuration, reached)",
            ["Count the voters", "Commit", "Wait"],
            [
                "min(reached.values())",
                "max(reached.values())",
                "sorted(reached.values())[len(reached) // 2]",
                "sorted(reached.values())[-3:][0]",
            ],
        ),
        Place(
            "index > me.commit_index",
            ["Commit", "Wait"],
            ["True", "index > me.commit_index + 1", "index == me.commit_index + 1"],
        ),
        Place(
            "me.log.term_at(index) == me.current_term",
            ["Do not count"],
            [
                "True",
                "me.log.last_term == me.current_term",
                "me.log.term_at(index) == me.log.last_term",
            ],
        ),
        Place(
            "term_at(index)",
            ["Do not count", "Commit"],
            ["term_at(index - 1)", "term_at(me.commit_index + 1)"],
        ),
        Place(
            "me.commit_index = index",
            ["Commit"],
            [
                "me.commit_index += 1",
                "me.commit_index = index - 1",
                "me.commit_index = me.log.last_index",
                "me.commit_index += index",
            ],
        ),
    ],
    "07": [
        Place(
            "Result(False, reason=Reason.SESSION_EXPIRED)",
            ["Refuse a command whose"],
            ["None", "Result(True)", "Result(False)"],
        ),
        Place("session is None", ["Refuse a command whose"], ["False"]),
        Place(">", ["Let", "Repeat", "Refuse a command older"], [">=", "!=", "> 1 +"]),
        Place("return None", ["Let"], ["return Result(True)"]),
        Place("==", ["Repeat", "Refuse a command older"], ["<=", "!="]),
        Place("session.ok", ["Repeat the result"], ["True", "False", "session.value is not None"]),
        Place(
            "session.value",
            ["Repeat the value"],
            ["None", "session.sequence_num", "str(session.value)"],
        ),
        Place("repeated=True", ["Repeat the result"], ["repeated=False"]),
        Place(
            "Result(False, repeated=True, reason=Reason.OVERTAKEN)",
            ["Refuse a command older"],
            ["None", "Result(True, repeated=True)"],
        ),
    ],
    "08": [
        Place(
            "me.leader_state is None",
            ["Refuse"],
            ["False", "me.role is FOLLOWER", "me.leader_id is None"],
        ),
        Place("ok=False", ["Refuse"], ["ok=True"]),
        Place("me.leader_id", ["Refuse"], ["None", "me.voted_for"]),
        Place(
            "me.log.term_at(me.commit_index) != me.current_term",
            ["First"],
            ["False", "me.commit_index == 0", "me.log.last_term != me.current_term"],
        ),
        Place("!=", ["First", "Wait"], ["==", "<="]),
        Place(
            "me.leader_state.early_reads.append(request)",
            ["First"],
            ["pass", "me.reads.append(request)"],
        ),
        Place(
            "await_round(me, me.leader_state, request)",
            ["Wait"],
            ["pass", "me.reads.append(request)"],
        ),
    ],
    "09": [
        Place(
            "request.term < me.current_term",
            ["Refuse"],
            ["False", "request.term < me.log.last_term"],
        ),
        Place("me.current_term, me.id, 0", ["Refuse"], ["request.term, me.id, 0"]),
        Place(
            "me.follow(request.leader_id, request.round)",
            ["Follow"],
            ["pass", "me.reset_election_timer()", "me.leader_id = request.leader_id"],
        ),
        Place(
            "index <= me.commit_index",
            ["Answer at once"],
            ["False", "index < me.commit_index", "index <= me.log.base_index"],
        ),
        Place("0, True", ["Answer at once"], ["0, False"]),
        Place(
            "not me.incoming_snapshot.matches(request)",
            ["Start over", "Write only"],
            ["False", "request.offset == 0"],
        ),
        Place(
            "request.offset == len(received)",
            ["Write only"],
            ["True", "request.offset >= len(received)", "request.offset <= len(received)"],
        ),
        Place(
            "received += request.data",
            ["Wait", "Install"],
            ["pass", "received[:] = request.data", "received = received + request.data"],
        ),
        Place("request.done", ["Wait", "Install"], ["True", "False", "not request.done"]),
        Place("request.last_included_term", ["Install"], ["request.term", "me.log.last_term"]),
        Place("request.configuration", ["Install"], ["me.configuration"]),
        Place("bytes(received)", ["Install"], ["request.data"]),
        Place("0, True", ["Install"], ["0, False"], occurrence=1),
        Place(
            "len(received), False",
            ["Write only", "Wait"],
            ["0, False", "request.offset + len(request.data), False", "len(received), True"],
        ),
    ],
}

LOOP_PLACES = [
    Place(
        "me.log.last_index",
        ["Commit"],
        ["me.log.last_index - 1", "min(me.log.last_index, me.commit_index + 2)"],
    ),
    Place("me.commit_index, -1", ["Commit", "Wait"], ["me.commit_index + 1, -1", "0, -1"]),
    Place(
        "match_index >= index",
        ["Commit", "Wait"],
        ["match_index > index", "match_index == index", "next_index > index"],
    ),
    Place(
        "me.synced_index >= index",
        ["Leave out", "Commit"],
        ["True", "False", "me.synced_index == index"],
    ),
    Place(
        "is_quorum(me.configuration, stored)",
        ["Count the voters", "Commit", "Wait"],
        ["len(stored) >= 2", "len(stored) >= 3", "len(stored) > len(me.peers) // 2"],
    ),
    Place("return", ["Commit"], ["pass"]),
]
"""The places of exercise 06 when it is solved with a loop, as its hint suggests."""
