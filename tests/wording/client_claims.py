"""Claims about clients, and about the entries that hold their commands, at one moment."""

from itertools import product

from wording.claims import Claims, need
from wording.scene import Scene

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.messages import ClientReply, ClientRequest, Entry

claim = Claims()

COMMAND = r"“([^”]*)”"


def client_events(scene: Scene, kind: type, client: str) -> list:
    return [event for _, event in scene.events(kind) if event.client == client]


def need_command(command: object, text: str) -> None:
    """The text has the command's verb and key, and its value unless it is cut short."""
    verb, *arguments = text.removesuffix("…").split()
    kind = type(command).__name__.upper()
    need(kind in (verb, "CALL"), f"the command is {command}")
    if hasattr(command, "key") and not text.endswith("…"):
        need(arguments[0] == command.key, f"the command is {command}")
    if kind in ("SET", "APPEND") and not text.endswith("…"):
        need(arguments[1] == command.value, f"the command is {command}")


def _outcome(scene: Scene, client: str, fits: object) -> ev.Completed:
    outcomes = list(filter(fits, client_events(scene, ev.Completed, client)))
    need(outcomes, f"{client} gets no such outcome now")
    return outcomes[-1]


@claim(rf"<A> is told that {COMMAND} (was carried out|failed and changed nothing)")
def learns_an_outcome(scene: Scene, client: str, text: str, outcome: str) -> None:
    is_ok = outcome == "was carried out"
    need_command(_outcome(scene, client, lambda event: event.ok is is_ok).command, text)


@claim(r"<A> is told that (\w+) (?:has no value|is (\S+?))\.")
def reads(scene: Scene, client: str, key: str, value: str | None) -> None:
    answer = _outcome(scene, client, lambda event: getattr(event.command, "key", None) == key)
    need(answer.value == value, f"it reads {answer.value}")


@claim(r"That is stale: <S> had (?:removed it|set it to (\S+)) before <A> asked")
def reads_a_stale_value(scene: Scene, name: str, value: str | None, client: str) -> None:
    answer = _outcome(scene, client, lambda event: event.ok)
    writes = [
        event
        for _, event in scene.account.events(ev.Applied, name)
        if event.changed_key == answer.command.key and event.index > answer.index
    ]
    earlier = [write for write in writes if write.at_ms <= answer.at_ms - answer.latency_ms + 1e-6]
    installs = scene.account.events(ev.SnapshotInstalled, name)
    need(value in {write.new_value for write in earlier} or installs, "it had not")


@claim(r"<A> gives up after <N> ms: (it could not open a session|nobody told it)")
def gives_up(scene: Scene, client: str, waited_ms: int, reason: str) -> None:
    outcome = _outcome(scene, client, lambda event: event.ok is None)
    need(abs(outcome.latency_ms - waited_ms) <= 0.5, f"it has waited {outcome.latency_ms} ms")
    need((outcome.attempts == 0) == ("session" in reason), f"it made {outcome.attempts} attempts")


@claim(r"<A> (?:wants to [^.]*, and first )?asks <S> (?:for a session|to [A-Z]{3})")
def asks(scene: Scene, client: str, name: str) -> None:
    flights = scene.account.flights(client, name, ClientRequest)
    need(any(scene.begin < flight.sent <= scene.end for flight in flights), "it sends nothing")


@claim(r"<A> (?:wants to|will|asks to) [A-Z]{3}")
def is_given_a_command(scene: Scene, client: str) -> None:
    actions = [event.action for _, event in scene.events(ev.Acted)]
    is_submitted = any(getattr(action, "client", None) == client for action in actions)
    need(is_submitted or client_events(scene, ev.Invoked, client), "it has no new command")


@claim("<A> has a session now", "<S> gives <A> no result", "<S>'s reply reaches (C\\d+)")
def gets_a_reply(scene: Scene, *names: str) -> None:
    need(scene.handled(None, names[-1], ClientReply), "no reply arrives")


@claim(r"<S> answers <A>'s read (at once|from its own|after a majority|as of entry)")
def serves_a_read(scene: Scene, name: str, client: str, manner: str) -> None:
    modes = {it.mode.value for _, it in scene.events(ev.ReadServed, name) if it.client == client}
    expected = {"at once": {"lease"}, "from its own": {"stale"}}.get(manner, modes)
    need(modes & expected, f"it serves reads in the modes {modes}")


@claim("Before <S> answers <A>'s read")
def starts_a_read(scene: Scene, name: str, client: str) -> None:
    need(any(it.client == client for _, it in scene.events(ev.ReadStarted, name)), "it has none")


@claim("<S> forgets the session of <A>")
def expires_a_session(scene: Scene, name: str, client: str) -> None:
    need(any(it.client == client for _, it in scene.events(ev.SessionExpired, name)), "it stays")


@claim(r"<S> leads, but tells <A> that it does not")
def denies_leading(scene: Scene, name: str, _client: str) -> None:
    scene.in_role(name, "leader")


def _entry(scene: Scene, index: int) -> Entry:
    entries = [state.entry(index) for state in scene.states(scene.subject) if state.entry(index)]
    need(entries, f"{scene.subject} has no entry {index}")
    return entries[-1]


@claim(rf"Entry <N> is (?:a no-op|a session for <A>|(?:<A>'s )?{COMMAND})\.")
def holds(scene: Scene, index: int, opener: str | None, client: str | None, text: str) -> None:
    _need_content(_entry(scene, index), opener, client, text)


@claim(rf"Entry <N> was (?:a no-op|a session for <A>|(?:<A>'s )?{COMMAND})\.")
def held(scene: Scene, index: int, opener: str | None, client: str | None, text: str) -> None:
    deletions = [it for _, it in scene.events(ev.LogTruncated, scene.deleter)]
    need(any(it.last_index < index for it in deletions), "that entry is not deleted")
    entries = (state.entry(index) for state in scene.states(scene.deleter))
    _need_content(next(filter(None, entries)), opener, client, text)


def _need_content(entry: Entry, opener: str | None, client: str | None, text: str) -> None:
    need(entry.client_id == (opener or client or ""), f"it is {entry}")
    if text:
        need_command(entry.command, text)
    else:
        need((entry.command is None) == (opener is None), f"it is {entry}")


@claim(rf"Entry <N> repeats entry <N>, <A>'s {COMMAND}")
def repeats(scene: Scene, index: int, first_index: int, client: str, text: str) -> None:
    retry, first = _entry(scene, index), _entry(scene, first_index)
    need(first_index < index, "that is not earlier")
    need(retry.client_id == first.client_id == client, "they are from different clients")
    need(retry.sequence_num == first.sequence_num, "they are different requests")
    need_command(retry.command, text)
    scene.index = index


@claim(rf"It is carried out again(?:, and overwrites entry <N>, <A>'s {COMMAND})?")
def is_applied_again(scene: Scene, index: int | None, client: str | None, text: str) -> None:
    applied = [it for _, it in scene.events(ev.Applied, scene.subject) if it.index == scene.index]
    need(applied and not applied[0].repeated and applied[0].changed_key, "it changes nothing")
    if index:
        lost = _entry(scene, index)
        need(lost.client_id == client and index < scene.index, f"that is {lost}")
        need(lost.command.key == applied[0].changed_key, f"that is {lost}")
        need_command(lost.command, text)


@claim(r"Counting copies can't commit <ENTRIES>, from before term <N>")
def is_committed_indirectly(scene: Scene, span: range, term: int) -> None:
    leader = scene.in_role(scene.subject, "leader", term)
    need(leader.term_at(span[-1]) < term == leader.term_at(span[-1] + 1), "it has other terms")


@claim(r"<S>'s log ends in a later term than <S>'s, which makes it more up to date")
def wins_by_its_last_term(scene: Scene, name: str, voter: str) -> None:
    pairs = product(scene.states(name), scene.states(voter))
    need(any(own.log_end[0] > other.log_end[0] for own, other in pairs), "it is not")


@claim(r"It is the same request as entry <N> was")
def appends_a_known_request(scene: Scene, index: int) -> None:
    entry = scene.events(ev.EntriesAppended, scene.subject)[-1][1].entries[0]
    earlier = [
        (event.entries[0].client_id, event.entries[0].sequence_num)
        for name in scene.servers
        for at, event in scene.account.events(ev.EntriesAppended, name)
        if at <= scene.end and event.first_index == index and event.entries
    ]
    need((entry.client_id, entry.sequence_num) in earlier, f"that had {earlier}")


@claim(r"With the copies on <TO>, that has taken <N> ms")
def commits_slowly(scene: Scene, voters: set[str], took_ms: int) -> None:
    leader = scene.in_role(scene.subject, "leader")
    confirmed = scene.account.confirmations(leader, scene.index, scene.end).delivered
    need(voters <= confirmed | {leader.name}, f"these have confirmed it: {confirmed}")
    appends = scene.account.events(ev.EntriesAppended, leader.name)
    starts = [it.at_ms for at, it in appends if at <= scene.end and it.first_index <= scene.index]
    need(abs(scene.account.times[scene.end] - starts[-1] - took_ms) <= 0.5, f"it began {starts}")


@claim(r"(?:All servers|<SS>) <has> the same entry <N>")
def have_an_entry(scene: Scene, said: set[str] | None, index: int) -> None:
    states = [state for state in scene.states(scene.subject) if state.entry(index)]
    need(states, "it has no such entry")
    for name in said or scene.account.servers[scene.begin] or scene.servers:
        scene.state(name, lambda it: it.entry(index) == states[-1].entry(index), "it lacks that")


@claim(rf"(?:<S> appends (?:<A>'s )?{COMMAND} as entry <N>)")
def appends_a_command(scene: Scene, name: str, client: str | None, text: str, index: int) -> None:
    appends = [it for _, it in scene.events(ev.EntriesAppended, name) if it.first_index == index]
    need(appends, "it appends no such entry")
    scene.about(name)
    _need_content(appends[0].entries[0], None, client, text)
