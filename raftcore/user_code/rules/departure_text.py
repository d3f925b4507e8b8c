"""Words what a custom rule did in a call, and what Raft does instead (facts/departures.py).

Reports and the lab use the names of the code, in a sentence or in a table. `what_breaks` uses those
of the paper.
"""

from collections import deque
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from msgspec import Struct
from msgspec.structs import asdict

from raftcore.checks.violation import ComparedValue
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.facts.departures import Difference, RuleDeparture
from raftcore.facts.rule_effects import (
    DECREASED,
    EARLY_READS,
    FIELD_OF_EFFECT,
    LOG_TERMS,
    LOWERED,
    MATCH_INDEX,
    NEW_ENTRIES,
    NEXT_ABOVE_MATCH,
    NEXT_INDEX,
    READS,
    REWRITTEN,
    ROLE,
    ROUND_READS,
    TIMER,
    UNREAD_VALUE,
    Effects,
    field_effect,
)
from raftcore.user_code.common.errors import safe_repr
from raftcore.user_code.rules.value_text import (
    as_code,
    in_words,
    indexes_in_words,
    log_in_words,
    message_in_words,
    votes_in_words,
)
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Result
from raftcore.vocabulary.extension_messages import PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVoteReply,
)
from raftcore.vocabulary.wording import counted, join_with_and

UNREAD_NOTE = "The value that it returned is ignored: only what it changes or sends counts"

_NEXT_INDEXES = (NEXT_INDEX, LOWERED, NEXT_ABOVE_MATCH, field_effect("next_index"))


class _ReadWords(NamedTuple):
    """One way to handle a read: as a rule did it, as Raft does it, and with the paper's names."""

    did: str
    does: str
    decision: str


_HEARTBEAT_ROUND = "until a majority has answered a heartbeat, to be sure that it still leads"

_READ_WORDS = {
    READS: _ReadWords(
        "answered the read immediately", "answers it immediately", "answer from its store at once"
    ),
    ROUND_READS: _ReadWords(
        "made the read wait for a heartbeat",
        "makes it wait for a new heartbeat",
        f"wait {_HEARTBEAT_ROUND}",
    ),
    EARLY_READS: _ReadWords(
        "made the read wait for a commit",
        "makes it wait for a commit",
        f"wait until it has committed an entry of its own term, and then {_HEARTBEAT_ROUND}",
    ),
}


def _parts(
    actual: Any, expected: Any, show: Callable[[Any], str], path: str = ""
) -> Iterator[ComparedValue]:
    """The two values, or the parts that differ if they look alike, by a path such as ".term"."""
    if actual == expected:
        return
    is_answer = isinstance(expected, Result | ClientReply)  # their words leave out some fields
    has_same_words = in_words(actual) == in_words(expected)
    look_alike = type(actual) is type(expected) and (is_answer or has_same_words)
    if look_alike and isinstance(expected, Struct):
        for field, value in asdict(expected).items():
            yield from _parts(getattr(actual, field), value, show, f"{path}.{field}")
    elif look_alike and isinstance(expected, list | tuple | deque) and len(actual) == len(expected):
        position = next(number for number, item in enumerate(expected) if actual[number] != item)
        yield from _parts(actual[position], expected[position], show, f"{path}[{position}]")
    elif show(actual) != show(expected):
        yield ComparedValue(path, show(actual), show(expected))
    else:
        yield ComparedValue(path, "another value", show(expected))


# ---- a sentence with the code's names


def call_text(title: str, departure: RuleDeparture, effect: str = "") -> str:
    """A sentence about the rule with this title: the request, and this or the first difference."""
    request, expected, actual = departure
    if "raised" in actual:
        return f"{actual['raised']}; the reference rule raises no error"
    if "raised" in expected:
        error = safe_repr(expected["raised"], show=str)
        sentence = f"{title} raises no error, but the reference rule does: {error}"
    else:
        sentence = f"{title} {in_code_names(departure, effect or departure.effects()[0])}"
    if request is not None:
        sentence += f"; it was given {as_code(request)}"
    return f"{sentence}. {UNREAD_NOTE}" if UNREAD_VALUE in actual else sentence


def in_code_names(departure: RuleDeparture, effect: str) -> str:
    """How this effect differs, such as "left me.commit_index = 5; Raft leaves 3"."""
    difference = departure.differences(effect)[0]
    actual, expected, _ = difference
    if effect == "returned":
        did, does = _answers(departure.request, difference)
    elif effect == "sent":
        did, does = _messages(difference)
    elif effect == NEW_ENTRIES:
        did, does = _new_entries(departure.expected[effect].after_index, difference)
    elif effect == REWRITTEN:
        did, does = f"wrote the log from index {actual} on", f"writes it from index {expected} on"
    elif effect == TIMER:
        did, does = _step("restart", "the election timer", actual)
    elif effect == LOWERED:
        follower = departure.request.follower_id
        did, does = _step("lower", f"me.progress[{follower!r}].next_index", actual)
    elif effect == DECREASED:
        did, does = _step("lower", actual or expected, bool(actual))
    elif effect in _READ_WORDS and departure.handles_read_differently():
        did, does = _read_words(departure).did, _read_words(departure.mirrored()).does
    else:
        did, does = _state(effect, difference)
    return f"{did}; Raft {does}"


def _step(verb: str, target: str, is_taken: bool) -> tuple[str, str]:
    return (f"{verb}ed {target}", "does not") if is_taken else (f"did not {verb} {target}", "does")


def _answers(request: Any, difference: Difference) -> tuple[str, str]:
    actual, expected, _ = difference
    match actual, expected:
        case RequestVoteReply(), RequestVoteReply() if actual.vote_granted != expected.vote_granted:
            did, does = ("granted", "refuses") if actual.vote_granted else ("refused", "grants")
            return f"{did} {request.candidate_id} a vote in term {request.term}", f"{does} it"
        case PreVoteReply(), PreVoteReply() if actual.vote_granted != expected.vote_granted:
            did, does = ("granted", "refuses") if actual.vote_granted else ("refused", "grants")
            pre_vote = f"a pre-vote for term {request.next_term}"
            return f"{did} {request.candidate_id} {pre_vote}", f"{does} it"
        case AppendEntriesReply(), AppendEntriesReply() if actual.success != expected.success:
            did, does = ("accepted", "refuses") if actual.success else ("refused", "accepts")
            if request.entries:
                entries = f"the entries after index {request.prev_log_index}"
                return f"{did} {entries} from {request.leader_id}", f"{does} them"
            return f"{did} a heartbeat from {request.leader_id}", f"{does} it"
    actual_text, expected_text = _keywords(actual, expected)
    return f"answered {actual_text}", f"answers {expected_text}"


def _keywords(actual: Any, expected: Any) -> tuple[str, str]:
    """The fields in which two values differ, or all of them if they are not alike.

    >>> _keywords(RequestVoteReply(2, "S1", True), RequestVoteReply(3, "S1", True))
    ('term=2', 'term=3')
    """
    actual_texts = []
    expected_texts = []
    for part in _parts(actual, expected, as_code):
        keyword = f"{part.name.removeprefix('.')}=" if part.name else ""
        actual_texts.append(keyword + part.actual)
        expected_texts.append(keyword + part.expected)
    return ", ".join(actual_texts), ", ".join(expected_texts)


def _messages(difference: Difference) -> tuple[str, str]:
    actual, expected, receiver = difference
    if not actual:
        return f"sent nothing to {receiver}", f"sends {in_words(expected)}"
    if len(actual) != len(expected):
        messages = "a message" if len(actual) == 1 else counted(len(actual), "message")
        return f"sent {messages} to {receiver}", f"sends {len(expected) or 'none'}"
    pair = next(pair for pair in zip(actual, expected, strict=True) if pair[0] != pair[1])
    actual_text, expected_text = _keywords(*pair)
    return f"sent {receiver} {actual_text}", f"sends {expected_text}"


def _new_entries(after_index: int, difference: Difference) -> tuple[str, str]:
    actual, expected, _ = difference
    actual_text, expected_text = _terms(actual), _terms(expected)
    if actual_text == expected_text:
        actual_text, expected_text = as_code(actual), as_code(expected)
    return f"left {actual_text} after index {after_index} of the log", f"leaves {expected_text}"


def _terms(entries: Sequence[Entry]) -> str:
    """Entries as the paper's figures draw them."""
    terms = " ".join(str(entry.term) for entry in entries)
    return f"entries with terms {terms}" if entries else "nothing"


def _read_words(departure: RuleDeparture) -> _ReadWords:
    if queue := departure.read_queue():
        return _READ_WORDS[queue]
    reply = departure.actual["returned"]
    if reply is not None and reply.is_answer:
        return _READ_WORDS[READS]._replace(decision="answer at once")
    if reply is not None:
        return _ReadWords("refused the read", "refuses it", "refuse the request")
    if departure.actual[NEW_ENTRIES].entries:
        return _ReadWords("put the read in the log", "puts it in the log", "append it to its log")
    return _ReadWords("forgot the read", "gives no answer", "give no answer")


def _state(effect: str, difference: Difference) -> tuple[str, str]:
    actual, expected, peer = difference
    field = FIELD_OF_EFFECT.get(effect, "")
    is_progress = effect in (MATCH_INDEX, *_NEXT_INDEXES)
    if peer and None in (actual, expected):
        place = "me.progress" if is_progress else f"me.{field}"
        return f"left {peer} {'in' if expected is None else 'out of'} {place}", "does not"
    if effect == NEXT_ABOVE_MATCH:
        did, does = ("above", "does not") if actual else ("at or below", "keeps it above")
        return f"left me.progress[{peer!r}].next_index {did} its match_index", does
    if peer:
        field = f"progress[{peer!r}].{field}" if is_progress else f"{field}[{peer!r}]"
    if not field:  # Such an effect's name reads as the start of a sentence: "emitted".
        return f"{effect} {as_code(actual)}", as_code(expected)
    if field == "snapshot" and in_words(actual) != in_words(expected):
        did = f"a snapshot {in_words(actual)}" if actual else "no snapshot"
        does = f"one {in_words(expected)}" if expected else "none"
        return f"left the server with {did}", f"leaves it with {does}"
    if field in ("votes", "pre_votes"):  # The effect is a sorted list, but the field is a set.
        actual, expected = set(actual), set(expected)
    part = next(_parts(actual, expected, as_code))
    return f"left me.{field}{part.name} = {part.actual}", f"leaves {part.expected}"


# ---- a table with the code's names

_ROW_NAMES = {
    **FIELD_OF_EFFECT,
    "returned": "answer",
    "sent": "message",
    "objected:": "objects",
    "emitted": "events",
    REWRITTEN: "writes the log from index",
    NEW_ENTRIES: "entries",
    TIMER: "restarts the election timer",
    LOWERED: "lowers next_index",
    DECREASED: "lowers",
    NEXT_ABOVE_MATCH: "next_index is above match_index",
    READS: "answers at once",
    ROUND_READS: "waits for a heartbeat",
    EARLY_READS: "waits for a commit",
}

_CONSEQUENCES = (DECREASED, "emitted")
"""Effects that usually follow from others. They get a row only if nothing else differs."""


def difference_table(departure: RuleDeparture, main_effect: str = "") -> tuple[ComparedValue, ...]:
    """A row for each difference, the main one first. Peers with the same one share its row."""
    _, expected, actual = departure
    if "raised" in expected or "raised" in actual:
        return (ComparedValue("error", _error_name(actual), _error_name(expected)),)
    effects = departure.effects()
    causes = [effect for effect in effects if effect not in (*_CONSEQUENCES, main_effect)]
    if main_effect:
        causes.insert(0, main_effect)
    return tuple(row for effect in causes or effects for row in _rows(departure, effect))


def _rows(departure: RuleDeparture, effect: str) -> Iterator[ComparedValue]:
    peers_by_part: dict[ComparedValue, list[ServerId]] = {}
    for actual, expected, peer in departure.differences(effect):
        is_one_message = effect == "sent" and len(actual) == len(expected) == 1
        values = (actual[0], expected[0]) if is_one_message else (actual, expected)
        for part in _parts(*values, in_words):
            peers_by_part.setdefault(part, []).append(peer)
    preposition = {"sent": "to", NEXT_ABOVE_MATCH: "for"}.get(effect, "of")
    for part, peers in peers_by_part.items():
        name = _ROW_NAMES[effect] + part.name
        yield part._replace(name=f"{name} {preposition} {', '.join(peers)}" if any(peers) else name)


def _error_name(effects: Effects) -> str:
    error = effects.get("raised")
    if error is None:
        return "none"
    if isinstance(error, RuleError):
        return error.raised or "no valid result"
    return type(error).__name__


def given_values(request: Any) -> Iterator[tuple[str, str]]:
    """The name and value of each field of a rule's request."""
    fields = asdict(request) if isinstance(request, Struct) else {"argument": request}
    if not fields.get("transferred"):  # it belongs to an extension that most rules ignore
        fields.pop("transferred", None)
    for name, value in fields.items():
        if value is not None and name != "at_ms":
            yield name, in_words(value)


# ---- a sentence with the paper's names

_CURRENT_TERM = field_effect("current_term")
_VOTED_FOR = field_effect("voted_for")
_COMMIT_INDEX = field_effect("commit_index")
_VOTES = field_effect("votes")
_VARIABLES = {_CURRENT_TERM: "currentTerm", _VOTED_FOR: "votedFor", _COMMIT_INDEX: "commitIndex"}

_PAPER_EFFECTS = (
    *("returned", ROLE, _CURRENT_TERM, _VOTED_FOR, LOG_TERMS, _COMMIT_INDEX, NEW_ENTRIES, _VOTES),
    *(MATCH_INDEX, *_NEXT_INDEXES, "sent", *_READ_WORDS, TIMER),
)
"""The effects for which the paper has words, the gravest first."""

_MAIN_EFFECTS = ("returned", ROLE, LOG_TERMS, *_READ_WORDS)
"""If one of these differs, the other differences of the call usually follow from it."""

MAX_DECISIONS = 2


def in_paper_names(
    server: ServerId, me: Any, departure: RuleDeparture, effects: Sequence[str]
) -> str:
    """What the rule does, from the verb on, and what Raft would do; "" if the paper has no words.

    `me` is the rule's first argument before the call, and `effects` are those to be told.
    """
    raft_decisions: dict[str, str] = {}
    max_decisions = MAX_DECISIONS
    for effect in filter(effects.__contains__, _PAPER_EFFECTS):
        decision = _decision(me, departure, effect)
        raft_decision = _decision(me, departure.mirrored(), effect)
        if decision != raft_decision:
            raft_decisions[decision] = raft_decision
            if effect in _MAIN_EFFECTS:
                max_decisions = 1
    if not raft_decisions:
        return ""
    decisions = list(raft_decisions)[:max_decisions]
    return (
        f"makes {server} {' and '.join(decisions)}. "
        f"In Raft, it would {' and '.join(raft_decisions[decision] for decision in decisions)}."
    )


def _decision(me: Any, departure: RuleDeparture, effect: str) -> str:
    """A verb phrase for the actual value of an effect."""
    if effect == "returned" or effect in _READ_WORDS:
        return _answer_decision(departure)
    if effect == MATCH_INDEX:
        return _progress_decision(me, "matchIndex", departure, MATCH_INDEX)
    if effect in _NEXT_INDEXES:
        return _progress_decision(me, "nextIndex", departure, NEXT_INDEX)
    value, _, receiver = min(departure.differences(effect), key=lambda difference: difference.peer)
    if effect in _VARIABLES:
        is_unchanged = value == getattr(me, FIELD_OF_EFFECT[effect])
        return _assignment(_VARIABLES[effect], "null" if value is None else value, is_unchanged)
    if effect == ROLE:
        return f"{'remain' if value is me.role else 'become'} {value.value}"
    if effect == LOG_TERMS:
        has_same_log = value == [entry.term for entry in me.log.entries]
        return "leave its log as it is" if has_same_log else f"end up with {log_in_words(value)}"
    if effect == NEW_ENTRIES:
        return f"store {join_with_and(map(in_words, value)) if value else 'nothing'}"
    if effect == _VOTES:
        return f"have {votes_in_words(value)}"
    if effect == TIMER:
        return "reset its election timer" if value else "let its timer run on"
    return f"send {receiver} {join_with_and(map(message_in_words, value)) if value else 'nothing'}"


def _assignment(name: str, value: object, is_unchanged: bool) -> str:
    return f"leave {name} at {value}" if is_unchanged else f"set {name} to {value}"


def _progress_decision(me: NodeState, name: str, departure: RuleDeparture, effect: str) -> str:
    """The matchIndex or nextIndex of the followers on which the two rules disagree."""
    indexes = {
        peer: actual
        for actual, expected, peer in departure.differences(effect)
        if actual is not None and expected is not None
    }
    field = FIELD_OF_EFFECT[effect]
    old_indexes = {peer: getattr(me.progress.get(peer), field, None) for peer in indexes}
    return _assignment(name, indexes_in_words(indexes), indexes == old_indexes)


def _answer_decision(departure: RuleDeparture) -> str:
    answer = departure.actual["returned"]
    match answer, departure.request:
        case RequestVoteReply(), _:
            return "grant the vote" if answer.vote_granted else "refuse the vote"
        case AppendEntriesReply(success=True), _:
            return f"accept the request and confirm its log up to index {answer.match_index}"
        case AppendEntriesReply(), _:
            return "refuse the request"
        case _, ClientRequest():
            return _read_words(departure).decision
        case None, Entry():
            return "apply the command"
        case _, Entry():
            outcome = "succeeded" if answer.ok else "failed"
            value = "" if answer.value is None else f" with the result {answer.value}"
            return f"skip the command and report that it has {outcome}{value}"
    return ""
