"""Claims about actions, about what they leave connected, and about messages that change little."""

from itertools import product

from wording.claims import Claims, listed, need
from wording.scene import Scene

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    TimeoutNow,
)
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, RequestVote

claim = Claims()

ACTIONS = {
    r"<S>'s clock runs at": "SetClockRate",
    r"<S>'s disk (?:has changed|works normally|stays as it is)": "SetDisk",
    r"<S>'s election timer is forced": "TimeOut",
    r"A bit on <S>'s disk is damaged": "FlipBit",
    r"The disk of <S> is wiped": "Wipe",
    r"<S> is cut off from (?:all|every)": "Isolate",
    r"<S> (?:is paused|pauses)": "Pause",
    r"<S> continues with the messages": "Resume",
    r"<S> is new\.": "CreateServer",
    r"<S> is asked to take a snapshot": "TakeSnapshot",
    r"<S> (?:restarts with a wiped disk|is restarted)": "Restart",
    r"The process of <S>[^.]* crashes": "Crash",
    r"That timeout is forced": "TimeOut",
    r"Election timers are set": "SetTimers",
    r"From now on: ": "SetConfig",
    r"The leader is asked to change the voters": "ChangeMembership",
    r"The leader is asked to (?:transfer|hand)": "TransferLeadership",
    r"The network has changed on|From now on, messages": "SetLink",
    r"'s [^.]* to [SC]\d+ is delayed by": "DelayMessage",
    r"'s [^.]* to [SC]\d+ is held": "HoldMessage",
    r"'s [^.]* to [SC]\d+ is sent a second time": "DuplicateMessage",
}
"""Sentences that only say that an action of this kind is taken, on the server that they name."""


def _taken(scene: Scene) -> list:
    return [event.action for _, event in scene.events(ev.Acted)]


def _action_claim(kind: str):
    def check(scene: Scene, name: str | None = None) -> None:
        actions = [action for action in _taken(scene) if type(action).__name__ == kind]
        need(any(name in (None, getattr(it, "server", None)) for it in actions), f"no {kind}")

    check.__name__ = "takes_an_action"
    return check


for pattern, kind in ACTIONS.items():
    claim(pattern)(_action_claim(kind))


@claim(r"Just before: [^.]*?(?:, and <N> more actions?)?\.", r", as <is> <N> more messages?")
def takes_several_actions(scene: Scene, count: int | None) -> None:
    need(len(_taken(scene)) > (count or 1), "there are fewer")


@claim(r"The link (from|between) <A> (?:to|and) <A> (is cut|works|has changed|stays)")
def changes_a_link(scene: Scene, form: str, source: str, target: str, state: str) -> None:
    directions = [(source, target)] if form == "from" else [(source, target), (target, source)]
    for ends in directions:
        changes = [it for it in _taken(scene) if type(it).__name__ == "SetLink"]
        need(any((it.source, it.target) == ends for it in changes), "nothing is done to it")
        ups = {scene.account.link(*ends, at).up for at in range(scene.begin, scene.end + 1)}
        need({"is cut": False, "works": True}.get(state, ups.copy().pop()) in ups, "it is not")


@claim("The links from <SS> to <SS> are cut")
def cuts_links(scene: Scene, sources: set[str], targets: set[str]) -> None:
    need(not any(scene.link(*ends).up for ends in product(sources, targets)), "one of them is up")


@claim(r"(?:No other voter|Only <TO>) can answer (?:the leader )?<S>(, which makes no majority)?")
def lacks_a_majority(scene: Scene, said: set[str] | None, name: str, _: str | None) -> None:
    account = scene.account
    found = []
    for position in range(scene.begin, scene.end + 1):
        servers = account.servers[position]
        if name not in servers:
            continue
        answering = {
            peer
            for peer in servers[name].voters - {name}
            if peer in servers
            and servers[peer].runs
            and account.link(name, peer, position).up
            and account.link(peer, name, position).up
        }
        found.append(answering)
        if answering == (said or set()) and not servers[name].is_majority({name, *answering}):
            scene.subject = name
            return
    need(False, f"these can: {listed(found[-1])}")


@claim("It lacks a majority that can confirm the entry")
def cannot_get_confirmations(scene: Scene) -> None:
    need(not scene.me.is_majority(scene.reached_by(scene.subject)), "it reaches a majority")


@claim("<S> has appended this (joint )?configuration as entry <N>, and uses it at once")
def appends_a_configuration(scene: Scene, name: str, joint: str | None, index: int) -> None:
    appends = [it for _, it in scene.events(ev.EntriesAppended, name)]
    entries = {at: entry for it in appends for at, entry in enumerate(it.entries, it.first_index)}
    need(index in entries, "it appends no such entry")
    need(bool(entries[index].command.next_voters) == bool(joint), "it is another kind")


@claim("Without a majority, its term stays at <N>")
def keeps_its_term(scene: Scene, term: int) -> None:
    scene.state(scene.subject, lambda it: it.term == term, "it is in another term")


def _sent_soon(scene: Scene, name: str, kind: type) -> list:
    """The messages that leave at this moment, or later if the server is waiting for its disk."""
    flights = [it for peer in scene.servers for it in scene.account.flights(name, peer, kind)]
    is_held = any(state.is_syncing or not state.runs for state in scene.states(name))
    return [it for it in flights if scene.begin < it.sent and (is_held or it.sent <= scene.end)]


@claim(r"<S>(?:'s election timer runs out: it)? asks who would vote for it in term <N>")
def asks_for_pre_votes(scene: Scene, name: str, term: int) -> None:
    scene.state(name, lambda it: it.term == term - 1, "that is not its next term")
    scene.subject = name
    if len(scene.me.voters) > 1 and scene.me.runs and not scene.me.is_syncing:
        need(_sent_soon(scene, name, PreVote), "it asks nobody")


@claim(r"The election timers of <TO> run out: (?:both|all) (become candidates|ask)[^.]* term <N>")
def time_out_together(scene: Scene, said: set[str], verb: str, term: int) -> None:
    for name in said:
        if verb == "ask":
            asks_for_pre_votes(scene, name, term)
        else:
            scene.in_role(name, "candidate", term)


@claim("<S> has stored its own vote, and asks for votes in term <N>")
def asks_for_votes(scene: Scene, name: str, term: int) -> None:
    need(any(it.message.term == term for it in _sent_soon(scene, name, RequestVote)), "it doesn't")


@claim(r"<S> has stored (?:its snapshot|term <N>(?: and its vote)?) on disk")
def syncs(scene: Scene, name: str, term: int | None) -> None:
    need(any(term in (None, it.current_term) for _, it in scene.events(ev.Synced, name)), "no")


@claim("<S> sends heartbeats, so that")
def sends_heartbeats(scene: Scene, name: str) -> None:
    need(_sent_soon(scene, name, AppendEntries), "it sends none")


@claim(r"<S> sends <S> its (snapshot|TimeoutNow|heartbeat)( again)?")
def sends(scene: Scene, name: str, target: str, what: str, again: str | None) -> None:
    kind = TimeoutNow if what == "TimeoutNow" else InstallSnapshot
    flights = [it for it in _sent_soon(scene, name, kind) if it.target == target]
    if what == "snapshot":
        flights = [it for it in flights if it.message.data]
    need(flights or scene.states(name)[-1].is_syncing or not scene.servers[name].up, "it doesn't")
    if again:
        need(scene.account.flights(name, target, kind)[0].sent <= scene.begin, "it is the first")


@claim(r"<S> sends [^.]*, but (?:<S> is down|the link to <S> is cut)")
def sends_in_vain(scene: Scene, name: str, down: str | None, target: str | None) -> None:
    if down:
        scene.state(down, lambda it: not it.up, "it runs")
    else:
        positions = range(scene.begin, scene.end + 1)
        need(not all(scene.account.link(name, target, at).up for at in positions), "it works")


@claim(
    r"<A>'s (?:AppendEntries|heartbeat|reply|request|refusal|TimeoutNow|PreVote|RequestVote) "
    r"reaches <S>",
    r"piece of <S>'s snapshot reaches <S>",
    r"<S>'s heartbeat asks how much of the snapshot <S> has",
)
def arrives(scene: Scene, source: str, target: str) -> None:
    need(scene.handled(source, target), "nothing arrives")


@claim(r"<S> ignores <S>'s snapshot: it has already committed entry <N>")
def ignores_a_snapshot(scene: Scene, name: str, _leader: str, index: int) -> None:
    scene.state(name, lambda it: it.commit >= index, "it has not")


@claim(r"<S> learns that <S> (?:has \d+ bytes? of|has everything up to|refused its message)")
def hears_from_a_follower(scene: Scene, name: str, follower: str) -> None:
    need(
        scene.handled(follower, name, AppendEntriesReply | InstallSnapshotReply), "it hears nothing"
    )


@claim(r"<S> takes <S> for the leader")
def takes_for_the_leader(scene: Scene, name: str, leader: str) -> None:
    need(scene.handled(leader, name), "it hears nothing")


@claim(r"<A>'s [^.]* to <A> is lost\.")
def is_lost(scene: Scene, source: str, target: str) -> None:
    flights = scene.account.flights(source, target)
    need(any(scene.begin < it.dropped <= scene.end for it in flights), "nothing is lost")


@claim("<S> halts")
def halts(scene: Scene, name: str) -> None:
    need(scene.events(ev.Halted, name), "it does not")


@claim("<S> became a follower in term <N>")
def became_a_follower(scene: Scene, name: str, term: int) -> None:
    scene.in_role(name, "follower", term)


@claim("<S> begins to transfer its leadership to <S>")
def starts_a_transfer(scene: Scene, name: str, target: str) -> None:
    need(any(it.target == target for _, it in scene.events(ev.TransferStarted, name)), "it doesn't")


@claim(
    "<S>'s transfer of leadership has failed: <S> did not become leader"
    "( within an election timeout)?"
)
def fails_to_transfer(scene: Scene, name: str, target: str, too_late: str | None) -> None:
    account = scene.account
    starts = [at for at, _ in account.events(ev.TransferStarted, name) if at <= scene.end]
    need(scene.events(ev.TransferEnded, name), "no transfer ends")
    if too_late:
        rates = [it.rate for _, it in account.events(ev.ClockRateChanged, name)]
        shortest_ms = min(config.election_timeout_ms[0] for config in set(account.configs))
        earlier = [at for at in starts if at <= scene.begin]
        waited_ms = account.times[scene.end] - account.times[earlier[-1]]
        need(waited_ms * max([1, *rates]) >= shortest_ms, f"it has waited only {waited_ms} ms")
        need(target != name, "that is itself")


@claim("<S>'s transfer of leadership is complete: <S> leads now")
def completes_a_transfer(scene: Scene, name: str, target: str) -> None:
    need(any(it.target == target for _, it in scene.events(ev.TransferEnded, name)), "it does not")
    need(scene.handled(target, name), "it hears nothing from it")


@claim(r"<S> now needs two majorities: one of ([^.]*) and one of ([^.]*)")
def is_joint(scene: Scene, name: str, old: str, new: str) -> None:
    groups = [set(old.split()), set(new.split())]
    scene.state(name, lambda it: list(map(set, it.groups)) == groups, "it has other voters")


@claim(r"The membership change is complete: the (?:voters are|only voter is) <TO>")
def completes_a_change(scene: Scene, voters: set[str]) -> None:
    leaders = [name for name in scene.servers if scene.events(ev.MembershipChangeEnded, name)]
    need(leaders, "no change ends")
    scene.state(leaders[0], lambda it: it.voters == voters, "it has other voters")


@claim(r"<S> does not complete the membership change")
def abandons_a_change(scene: Scene, name: str) -> None:
    need(any(it.why for _, it in scene.events(ev.MembershipChangeEnded, name)), "it does")


@claim(r"<S> is now (a voter|a learner|not a member)")
def has_a_new_standing(scene: Scene, name: str, standing: str) -> None:
    ends = [leader for leader in scene.servers if scene.events(ev.MembershipChangeEnded, leader)]
    configuration = scene.account.events(ev.ConfigurationChanged, ends[0])
    latest = [it.configuration for at, it in configuration if at <= scene.end]
    standings = {
        "a voter" if name in it.voters else "a learner" if name in it.learners else "not a member"
        for it in latest[-3:]
    }
    need(standing in standings, f"it is {standings}")


@claim(r"The learners? <SS> <has> caught up, and becomes? (?:a )?voters?")
def promotes(scene: Scene, learners: set[str]) -> None:
    states = [scene.states(name) for name in scene.servers]
    leaders = [it for it in states if any(state.role == "leader" for state in it)]
    need(any(learners <= it[-1].voters - it[0].voters for it in leaders), "it is not promoted")
    for name in learners:
        need(
            scene.account.flights(name, leaders[0][0].name) or len(leaders) > 1, "it never replied"
        )


@claim(
    r"(?:Its disk keeps|Their disks keep) what was synced",
    r"Its files keep even what is not synced",
    r"Its disk may lose even what was synced",
    r"Only (?:a majority|majorities of both [^.]*) can elect",
    r"The others can't tell that from a crash",
    r"Another server may lead by now",
    r"Learners are not part of a majority",
    r"A checksum reveals it when",
    r"It has forgotten its term, vote and log",
    r"It has an empty disk and belongs to no cluster yet",
    r"All servers start as followers",
    r"The first one whose timer runs out asks for votes",
    r"Nothing notable has happened",
)
def is_a_rule_of_raft(_scene: Scene) -> None:
    """These say nothing about the run, beyond the sentence before them."""
