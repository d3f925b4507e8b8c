"""Sentences for crashes, restarts, and the actions of a user, a scenario or a random run.

Each function narrates one type of event or action. Its `context` gives the cluster before and after
the event, and the other events of the same simulated time (the "moment"). Most sentences end with
the section or figure of the Raft paper that applies.
"""

from collections.abc import Callable
from typing import Any

from msgspec import UNSET
from msgspec.structs import replace

from raftcore._support.natural_order import sorted_naturally
from raftcore.facts.tallies import COMMIT_RULES, VOTE_COUNT_RULES
from raftcore.narration.moment import EventContext, Moment, Narration
from raftcore.texts.commands import change_text, command_text
from raftcore.texts.faults import CUT, cut_links, disk_fault_texts, link_change, link_fault_texts
from raftcore.texts.format import clip
from raftcore.texts.messages import message_name
from raftcore.texts.quorums import shown_configuration
from raftcore.trace.view import ServerView
from raftcore.vocabulary import actions, events
from raftcore.vocabulary.basic_types import Index, Role, ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.link_state import HOLDING_DELAY_MS, Link
from raftcore.vocabulary.wording import counted, entries_text, join_with_and


def crashed(event: events.Crashed, context: EventContext) -> Narration:
    if names := crashed_together(context.moment):
        aside = " Their disks keep what was synced."
        return Narration(f"{join_with_and(names)} crash.{aside} Figure 2", names, aside=aside)
    server = context.server(event.server)
    text = f"{event.server} crashes"
    if server.role is Role.LEADER:
        text += f" while it leads term {server.current_term}"
    if not event.power_loss:
        text = f"The process of {text}. Its files keep even what is not synced."
        return Narration(f"{text} Figure 2", (event.server,))
    aside = " Its disk keeps what was synced."
    disk_text = aside
    if server.disk and server.disk.loses_writes:
        disk_text = " Its disk may lose even what was synced."
    if _has_partial_snapshot(server) and context.before.uses("answer_install_snapshot"):
        disk_text += " The pieces of the snapshot were only in memory, and are lost."
    return Narration(f"{text}.{disk_text} Figure 2", (event.server,), aside=aside)


def told_together(moment: Moment) -> list[actions.Action]:
    """The earlier actions at this time that the sentence about the latest one covers."""
    if crashed_together(moment):
        return [action for action in moment.other_actions if isinstance(action, actions.Crash)]
    return [*changed_together(moment), *_disturbed_together(moment)]


def _has_partial_snapshot(server: ServerView) -> bool:
    piece = server.offered
    if server.node or not isinstance(piece, InstallSnapshot):
        return False
    return piece.term == server.current_term and piece.last_included_index > server.commit_index


def crashed_together(moment: Moment) -> tuple[ServerId, ...]:
    """The servers that crashed, if the moment's only faults are several ordinary crashes."""
    if not isinstance(moment.action, actions.Crash):
        return ()
    names = []
    for action in (*moment.other_actions, moment.action):
        if isinstance(action, actions.Submit):
            continue
        if not (isinstance(action, actions.Crash) and action.power_loss):
            return ()
        server = moment.after.servers[action.server]
        if server.alive or (server.disk and server.disk.loses_writes):
            return ()
        names.append(server.id)
    return tuple(names) if len(names) > 1 else ()


def halted(event: events.Halted, context: EventContext) -> Narration:
    reason, _, _ = event.reason.partition(":")
    return Narration(f"{event.server} halts: {clip(reason, 80)}. Figure 2", (event.server,))


def restarted(event: events.Restarted, context: EventContext) -> Narration:
    """A server runs again, with what its files have kept."""
    last_index = event.kept_index + len(event.entries)
    server = context.server(event.server)
    if server.wiped:
        text = (
            f"{event.server} restarts with a wiped disk. It has forgotten its term, vote and log, "
            "which Raft assumes never happens. Figure 2"
        )
        return Narration(text, (event.server,))
    # A process that was killed leaves files that may not be on the disk yet.
    keeper = "files" if server.killed else "disk"
    log = f"its log up to entry {last_index}" if last_index else "an empty log"
    risk = _risk_text(server, last_index)
    kept = f" Its {keeper} kept term {event.current_term} and {log}{risk}."
    aside = kept if _follows_its_like(context.moment) and not risk else ""
    text = f"{event.server} is restarted as a follower.{kept} Figure 2"
    return Narration(text, (event.server,), aside=aside)


def _risk_text(server: ServerView, last_index: Index) -> str:
    """A clause on the entries that a restart has lost, or that a power failure still may."""
    old_last_index = server.log.last_index
    if last_index < old_last_index:
        verb = "was" if last_index + 1 == old_last_index else "were"
        synced_clause = f", which {verb} synced," if server.synced_index >= old_last_index else ""
        return f"; {entries_text(last_index + 1, old_last_index)}{synced_clause} {verb} lost"
    if server.killed and server.synced_index < last_index:
        verb = "is" if server.synced_index + 1 == last_index else "are"
        return f"; {entries_text(server.synced_index + 1, last_index)} {verb} not synced yet"
    return ""


def created(event: events.Created, context: EventContext) -> Narration:
    """A server has been added to the run, but not to the cluster."""
    state = " It has an empty disk and belongs to no cluster yet."
    aside = state if _follows_its_like(context.moment) else ""
    return Narration(f"{event.server} is new.{state} §6", (event.server,), aside=aside)


def _follows_its_like(moment: Moment) -> bool:
    """Whether an action of the same kind has come just before. A story explains only the first."""
    return any(type(action) is type(moment.action) for action in moment.other_actions)


# ---- actions


def acted(event: events.Acted, context: EventContext) -> Narration | None:
    """The sentence for an action, used when none of its consequences has a more important one."""
    action = event.action
    if action is not context.moment.action:
        return None
    narrate_action = ACTIONS.get(type(action))
    if narrate_action is not None:
        return narrate_action(action, context)
    if isinstance(action, actions.MessageAction):
        return _message_changed(action, context)
    assert not isinstance(action, actions.Partition | actions.Submit), "they are in ACTIONS"
    names = (getattr(action, field, None) for field in ("server", "source", "target", "client"))
    subjects = tuple(name for name in names if isinstance(name, str))
    return Narration(f"{_capitalised(action.describe())}.", subjects)


def _partitioned(action: actions.Partition, context: EventContext) -> Narration:
    named_endpoints = {name for group in action.groups for name in group}
    servers = context.before.servers
    cut_directions = {ends for ends, link in context.before.links.items() if not link.up}
    affected_endpoints = named_endpoints.union(*cut_directions)
    affects_clients = any(name not in servers for name in affected_endpoints)
    # A group splits the servers if it has some of them, but not all.
    splits_servers = any(
        0 < len(servers.keys() & set(group)) < len(servers) for group in action.groups
    )
    if affects_clients and not splits_servers:
        text = actions.describe_partition(action, servers, cut_directions)
        return Narration(f"{_capitalised(text)}. §8")
    other_servers = tuple(name for name in servers if name not in named_endpoints)
    sides = [" ".join(group) for group in (*action.groups, other_servers) if group]
    if len(sides) == 1:
        return Narration("All servers can reach each other again. §5.3", is_heal=True)
    needs_majority = context.after.uses(*VOTE_COUNT_RULES)
    rule = f" Only {_quorum_text(context)} can elect a leader." if needs_majority else ""
    return Narration(f"The network is split: {' | '.join(sides)}.{rule} §5.2", aside=rule)


def _isolated(action: actions.Isolate, context: EventContext) -> Narration:
    needs_majority = context.after.uses(*VOTE_COUNT_RULES, *COMMIT_RULES)
    rule = f" Only {_quorum_text(context)} can elect and commit." if needs_majority else ""
    return Narration(f"{action.describe()}.{rule} §5.2", (action.server,), aside=rule)


def _quorum_text(context: EventContext) -> str:
    is_joint = shown_configuration(context.after).is_joint
    return "majorities of both the old and the new voters" if is_joint else "a majority"


def _healed(action: actions.Heal, context: EventContext) -> Narration:
    text = _capitalised(action.describe())
    servers = context.after.servers.keys()
    # Only members are sent entries, and only links between servers carry them.
    has_outsiders = bool(servers - shown_configuration(context.after).members)
    if has_outsiders or not any(ends <= servers for ends in cut_links(context.before)):
        return Narration(f"{text}.", is_heal=True)
    aside = ": a leader can send what others have missed. §5.3"
    return Narration(f"{text}{aside}", is_heal=True, aside=aside)


def changed_together(moment: Moment) -> list[actions.SetLink]:
    """The earlier actions that made the latest one's change, or changed the same direction."""
    latest = moment.action
    if not isinstance(latest, actions.SetLink):
        return []
    return [
        action
        for action in moment.other_actions
        if isinstance(action, actions.SetLink)
        and (link_change(action) == link_change(latest) or _ends(action) == _ends(latest))
    ]


def _ends(action: actions.SetLink) -> tuple[str, str]:
    return action.source, action.target


def _link_changed(action: actions.SetLink, context: EventContext) -> Narration:
    directions = {_ends(change) for change in (action, *changed_together(context.moment))}
    if len(directions) > 1:
        return _links_changed(action, directions, context)
    changes = context.later(events.LinkChanged, action.source)
    if not changes:
        return Narration(
            f"The link from {action.source} to {action.target} stays as it is. §5.5",
            (action.source, action.target),
        )
    config = context.after.config
    faults = _faults_text(changes[-1].link, config)
    if faults == CUT:
        state = "is cut"
    elif faults:
        state = f"has changed: {faults}"
    else:
        state = "works like the others again"
    return Narration(
        f"The link from {action.source} to {action.target} {state}. §5.5",
        (action.source, action.target),
    )


def _faults_text(link: Link, config: Config) -> str:
    faults = link_fault_texts(link, config.healthy_link, bool(config.regions))
    if link.delay_ms != config.healthy_link.delay_ms:  # The delay comes last.
        faults[-1] = f"a delay of {faults[-1]}"
    return ", ".join(faults)


def _links_changed(
    action: actions.SetLink, directions: set[tuple[str, str]], context: EventContext
) -> Narration:
    """Narrate one change of several directions: both of one link, or a new shape of the network."""
    ends = _ends(action)
    config = context.after.config
    healthy = config.healthy_link
    changed = replace(healthy, **link_change(action))
    faults = _faults_text(changed, config)
    if directions == {ends, (action.target, action.source)}:
        links = [context.after.links.get(pair, healthy) for pair in directions]
        if faults == CUT:
            state = "is cut in both directions"
        elif any(link_fault_texts(link, healthy) for link in links):
            state = f"has changed in both directions: {faults}".removesuffix(": ")
        else:
            state = "works again in both directions"
        return Narration(f"The link between {min(ends)} and {max(ends)} {state}. §5.5", ends)
    # Delivery by hand works by giving links a very long delay.
    if action.delay_ms == HOLDING_DELAY_MS:
        senders = join_with_and(sorted({source for source, _ in directions}))
        return Narration(f"From now on, messages from {senders} wait until you deliver them.")
    sources, targets = (sorted_naturally(set(names)) for names in zip(*directions, strict=True))
    are_all_cut = all(not context.after.links.get(pair, healthy).up for pair in directions)
    if faults == CUT and are_all_cut and 1 in (len(sources), len(targets)):
        text = f"The links from {join_with_and(sources)} to {join_with_and(targets)} are cut."
        return Narration(f"{text} §5.5", (sources[0] if len(sources) == 1 else targets[0],))
    pairs = {frozenset(direction) for direction in directions}
    if action.up is not UNSET:
        cut_count = len(pairs & cut_links(context.after))
        faults = f"{cut_count or 'none'} {'are' if cut_count > 1 else 'is'} cut now"
    text = f"The network has changed on {counted(len(pairs), 'link')}: {faults}"
    return Narration(f"{text.removesuffix(': ')}. §5.5")


SETTING_SECTIONS = dict.fromkeys(actions.TIMING, "§5.6") | {
    "pre_vote": "Thesis 9.6",
    "check_quorum": "Thesis 6.2",
    "leader_guard": "Thesis 4.2.3",
    "fast_backtracking": "§5.3",
    "snapshot_every": "§7",
}


def _submitted(action: actions.Submit, context: EventContext) -> Narration:
    """Narrate a command that waits because its client is busy."""
    text = f"{action.client} will {command_text(action.command)} after its current command. §8"
    return Narration(text, (action.client,))


def _settings_changed(action: actions.SetConfig, context: EventContext) -> Narration:
    text = f"From now on: {change_text(action)}."
    if any(isinstance(event, events.Acted) for event in context.moment.events[1:]):
        text += " A link with a setting of its own keeps it."
    if action.delay_ms and context.after.config.round_trips_ms:
        text += " Between regions, the distance is added."
    sections = [SETTING_SECTIONS[name] for name in actions.given_fields(action, actions.CHANGEABLE)]
    return Narration(f"{text} {sections[0] if sections else '§5.6'}")


def _timers_set(action: actions.SetTimers, context: EventContext) -> Narration:
    times = ", ".join(f"{server}'s in {ms:,.0f} ms" for server, ms in action.remaining_ms.items())
    text = f"Election timers are set to run out: {times}. §5.2"
    return Narration(text, tuple(action.remaining_ms))


def _timed_out(action: actions.TimeOut, context: EventContext) -> Narration:
    """Narrate a timeout that started no election.

    That happens if the server is waiting for its disk, or is not a voter.
    """
    server = context.server(action.server)
    is_raft = not server.node and context.before.uses(*VOTE_COUNT_RULES)
    has_reacted = bool(context.later(events.TimerSet, server.id))
    waits = is_raft and not has_reacted and server.id in server.configuration.all_voters
    obstacle = f", but {server.id} reacts only after its disk has synced" if waits else ""
    return Narration(f"{action.describe()}{obstacle}. §5.2", (action.server,))


def _paused(action: actions.Pause, context: EventContext) -> Narration:
    return Narration(
        f"{action.describe()}. The others can't tell that from a crash. §5.5",
        (action.server,),
    )


def _resumed(action: actions.Resume, context: EventContext) -> Narration:
    aside = " Another server may lead by now."
    text = f"{action.server} continues with the messages that were waiting.{aside} §5.1"
    return Narration(text, (action.server,), aside=aside)


def _clock_changed(action: actions.SetClockRate, context: EventContext) -> Narration:
    text = f"{action.server}'s clock runs at {action.rate:g}× from now on. §5.6"
    return Narration(text, (action.server,))


def _disk_changed(action: actions.SetDisk, context: EventContext) -> Narration:
    changes = context.later(events.DiskChanged, action.server)
    disk = changes[-1].disk if changes else None
    if disk is None:
        return Narration(f"{action.server}'s disk stays as it is. Figure 2", (action.server,))
    faults = ", ".join(disk_fault_texts(disk, context.after.config.sync_ms))
    state = f"has changed: {faults}" if faults else "works normally"
    return Narration(f"{action.server}'s disk {state}. Figure 2", (action.server,))


def _bit_flipped(action: actions.FlipBit, context: EventContext) -> Narration:
    text = (
        f"{_capitalised(action.describe())}. A checksum reveals it when {action.server} restarts."
    )
    return Narration(f"{text} Figure 2", (action.server,))


def _wiped(action: actions.Wipe, context: EventContext) -> Narration:
    text = f"{_capitalised(action.describe())}: its term, vote and log are gone. Figure 2"
    return Narration(text, (action.server,))


def _membership_requested(action: actions.ChangeMembership, context: EventContext) -> Narration:
    return Narration(f"{_capitalised(action.describe())}. §6", action.voters)


def _disturbed_together(moment: Moment) -> list[actions.Action]:
    """The earlier actions at this time that did the same to other messages as the latest one."""
    latest = moment.action
    if not isinstance(latest, actions.MessageAction) or isinstance(latest, actions.ReleaseMessage):
        return []
    return [
        action
        for action in moment.other_actions
        if isinstance(action, actions.MessageAction)
        and replace(action, message=latest.message) == latest
    ]


def _message_changed(action: actions.MessageAction, context: EventContext) -> Narration | None:
    """Narrate an action on a message, such as dropping or delaying it.

    Returns None if the message was delivered in this moment, because the sentence about the
    delivery matters more.
    """
    if any(
        isinstance(event, events.MessageDelivered) and event.id == action.message
        for event in context.moment.events
    ):
        return None
    section = (
        "§5.5" if isinstance(action, actions.DropMessage | actions.DuplicateMessage) else "§5.6"
    )
    ending = f". {section}"
    if count := len(_disturbed_together(context.moment)):
        ending = f", as {'is' if count == 1 else 'are'} {counted(count, 'more message')}{ending}"
    send_event = context.before.messages.get(action.message)
    if send_event is None:
        return Narration(f"{action.describe('A message')}{ending}", (), action.message)
    text = action.describe(
        f"{send_event.source}'s {message_name(send_event.message)} to {send_event.target}"
    )
    return Narration(f"{text}{ending}", (send_event.source, send_event.target), action.message)


def _capitalised(sentence: str) -> str:
    return sentence[0].upper() + sentence[1:]


ACTIONS: dict[type, Callable[[Any, EventContext], Narration]] = {
    actions.Partition: _partitioned,
    actions.Isolate: _isolated,
    actions.Heal: _healed,
    actions.SetLink: _link_changed,
    actions.SetConfig: _settings_changed,
    actions.SetTimers: _timers_set,
    actions.Submit: _submitted,
    actions.TimeOut: _timed_out,
    actions.Pause: _paused,
    actions.Resume: _resumed,
    actions.SetClockRate: _clock_changed,
    actions.SetDisk: _disk_changed,
    actions.FlipBit: _bit_flipped,
    actions.Wipe: _wiped,
    actions.ChangeMembership: _membership_requested,
}
"""For each type of action, the function that narrates it.

`acted` has a fallback for the actions that are not listed.
"""
