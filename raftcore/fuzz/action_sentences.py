"""A sentence for each kind of action, as the steps of a counterexample show it.

Where the cluster may ignore or refuse an action, the sentence says only that it was asked for.
"""

from collections.abc import Collection, Iterator
from itertools import cycle
from typing import assert_never

from msgspec import UNSET

from raftcore.checks.format import counted, describe_partition, join_with_and
from raftcore.cluster.client_calls import short_command
from raftcore.fuzz.application_runs import client_names
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.basic_types import Address, ServerId

MAX_NAMED_CLIENTS = 5

_MESSAGE_FATES: dict[type, str] = {
    act.DropMessage: "is lost",
    act.DuplicateMessage: "is duplicated",
    act.HoldMessage: "is held back",
    act.ReleaseMessage: "is released",
}


def describe_action(
    action: act.Action,
    servers: Collection[ServerId],
    cut: Collection[tuple[Address, Address]] = (),
    message: str = "a message",
) -> str:
    """What an action does.

    Args:
        action: The action to describe.
        servers: The servers that exist at its time.
        cut: The source and target of each link that is known to be cut before it.
        message: How to name the message, for an action on one.
    """
    match action:
        case act.Crash(power_loss=True):
            return f"{action.server} crashes"
        case act.Crash():
            return f"the process of {action.server} is killed"
        case act.Restart():
            return f"{action.server} is restarted"
        case act.Pause():
            return f"{action.server} is paused"
        case act.Resume():
            return f"{action.server} resumes"
        case act.TimeOut():
            return f"the election timer of {action.server} runs out"
        case act.SetTimers():
            times = (f"{name} in {_number(ms)} ms" for name, ms in action.remaining_ms.items())
            return f"election timers are set to run out: {join_with_and(times)}"
        case act.SetLink():
            return _changed(f"the link from {action.source} to {action.target}", _link(action))
        case act.Partition():
            return describe_partition(action.groups, servers, cut)
        case act.Isolate():
            return f"{action.server} is cut off from the other servers"
        case act.Heal():
            return "all links work normally again"
        case act.SetConfig():
            return _changed("the cluster", _timing(action))
        case act.Submit():
            return f"{action.client} is asked to send {short_command(action.command)}"
        case act.CreateServer():
            return f"{action.server} is created with an empty disk"
        case act.ChangeMembership():
            return _membership(action)
        case act.TransferLeadership():
            return f"the leader is asked to transfer leadership to {action.target}"
        case act.TakeSnapshot():
            return f"{action.server} is asked to take a snapshot"
        case act.SetClockRate():
            return f"the clock of {action.server} now runs at {_percent(action.rate)} speed"
        case act.SetDisk():
            return _changed(f"the disk of {action.server}", _disk(action))
        case act.FlipBit():
            return f"a bit flips on the disk of {action.server}"
        case act.SwapRules():
            return _rules(action)
        case act.DelayMessage():
            return f"{message} is delayed by {_number(action.by_ms)} ms"
        case act.MessageAction():
            return f"{message} {_MESSAGE_FATES[type(action)]}"
        case act.StartWorkload():
            return _workload(action)
        case act.StopWorkload():
            return "the workload stops"
        case act.StartNemesis():
            kinds = ", ".join(action.kinds)
            return f"random faults begin, one every {_number(action.every_ms)} ms ({kinds})"
        case act.StopNemesis():
            return "the random faults end"
        case _:
            assert_never(action)


def _changed(subject: str, changes: Iterator[str]) -> str:
    return f"{subject} {join_with_and(list(changes) or ['stays as it is'])}"


def _link(action: act.SetLink) -> Iterator[str]:
    if action.up is not UNSET:
        yield "is restored" if action.up else "is cut"
    yield from _delay_and_loss(action)
    if action.duplication is not UNSET:
        yield f"duplicates {_share_of_messages(action.duplication)}"
    if action.reordering is not UNSET:
        yield f"reorders {_share_of_messages(action.reordering)}"


def _timing(action: act.SetConfig) -> Iterator[str]:
    if action.election_timeout_ms is not UNSET:
        yield f"gets an election timeout of {_span(action.election_timeout_ms)}"
    if action.heartbeat_ms is not UNSET:
        yield f"gets a heartbeat interval of {_number(action.heartbeat_ms)} ms"
    yield from _delay_and_loss(action)


def _delay_and_loss(action: act.SetLink | act.SetConfig) -> Iterator[str]:
    if action.delay_ms is not UNSET:
        yield f"delays messages by {_span(action.delay_ms)}"
    if action.loss is not UNSET:
        yield f"loses {_share_of_messages(action.loss)}"


def _disk(action: act.SetDisk) -> Iterator[str]:
    if action.sync_ms is not UNSET:
        yield f"takes {_number(action.sync_ms)} ms to sync"
    if action.sync_fails is not UNSET:
        yield "can't sync" if action.sync_fails else "can sync"
    if action.capacity_bytes is None:
        yield "has no size limit"
    elif action.capacity_bytes is not UNSET:
        yield f"is limited to {counted(action.capacity_bytes, 'byte')}"
    if action.loses_writes is not UNSET:
        yield f"{'may lose' if action.loses_writes else 'keeps'} synced writes in a crash"
    if action.reads_fail is not UNSET:
        yield "can't be read" if action.reads_fail else "can be read"


def _membership(action: act.ChangeMembership) -> str:
    text = f"the leader is asked to change the voters to {join_with_and(action.voters)}"
    if action.learners:
        text += f", and the learners to {join_with_and(action.learners)}"
    return text


def _rules(action: act.SwapRules) -> str:
    who = f"{action.server} switches" if action.server else "all servers switch"
    if not action.rules:
        return f"{who} to Raft's own rules"
    return f"{who} to custom code for {join_with_and(rule.rule for rule in action.rules)}"


def _workload(action: act.StartWorkload) -> str:
    clients = client_names(action)
    if not action.programs:
        return f"{_clients_start(clients)} sending commands, {_number(action.rate)} a second in all"
    clients_of: dict[str, list[str]] = {}
    for client, program in zip(clients, cycle(action.programs)):
        clients_of.setdefault(program, []).append(client)
    return "; ".join(
        f"{_clients_start(names)} the program {program}" for program, names in clients_of.items()
    )


def _clients_start(clients: Collection[str]) -> str:
    if len(clients) > MAX_NAMED_CLIENTS:
        return f"{len(clients):,} clients start"
    return f"{join_with_and(clients)} {'starts' if len(clients) == 1 else 'start'}"


def _share_of_messages(share: float) -> str:
    return f"{_percent(share)} of messages" if share else "no messages"


def _percent(share: float) -> str:
    return f"{_number(share * 100)} %"


def _span(range_ms: tuple[float, float]) -> str:
    shortest, longest = map(_number, range_ms)
    return f"{shortest} ms" if shortest == longest else f"{shortest} to {longest} ms"


def _number(value: float) -> str:
    return f"{value:,.2f}".rstrip("0").removesuffix(".")
