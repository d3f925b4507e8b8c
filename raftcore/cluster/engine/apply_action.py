"""Applies actions to the simulated cluster.

An action that is not possible now raises an error and changes nothing. `check_action` has already
refused values that are never possible, so here all names are valid and all numbers are floats.

So each function first checks, then records the action with `world.emit_action`, and then makes the
change. `world.emit` is None if the run keeps no trace. `world.require_built_in` refuses an action
if a server runs a user's own Raft.
"""

import itertools
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any

from msgspec.structs import replace

from raftcore.cluster.clients.sim_client import SubmittedCommand
from raftcore.cluster.drivers.nemesis import Nemesis
from raftcore.cluster.drivers.program_runner import ProgramWorkload
from raftcore.cluster.drivers.workload import Workload, owns_keys
from raftcore.cluster.engine.apply_message_action import MESSAGE_HANDLERS
from raftcore.cluster.state.name_reuse import why_name_is_taken
from raftcore.cluster.state.world import SimWorld
from raftcore.consensus.extensions.transfer import why_no_transfer
from raftcore.consensus.node_io import ProposeConfChange, ProposeTransfer
from raftcore.errors import ConfigError, ControlError
from raftcore.formats.scenario import MAX_SERVERS
from raftcore.server import Server
from raftcore.trace.faults import all_groups, largest_group
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.actions import SWITCHES, TIMEOUTS, changed_config, given_fields
from raftcore.vocabulary.basic_types import LEADER, Address, ClientId, ServerId, is_client_name
from raftcore.vocabulary.config import differ_in
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.events import (
    ClockRateChanged,
    ConfigChanged,
    Crashed,
    Created,
    DiskChanged,
    DiskDamaged,
    LinkChanged,
    Paused,
    Resumed,
    Wiped,
)
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.regions import unreachable_from_region

Handler = Callable[[SimWorld, Any], SubmittedCommand | None]

HANDLERS: dict[type, Handler] = {**MESSAGE_HANDLERS}
"""The function that applies each type of action."""

ProcessAction = act.Crash | act.Restart | act.Pause | act.Resume | act.Wipe


def applies(kind: type) -> Callable[[Handler], Handler]:
    """Register the function that applies this kind of action."""

    def register(handler: Handler) -> Handler:
        HANDLERS[kind] = handler
        return handler

    return register


def apply_action(world: SimWorld, action: act.Action) -> SubmittedCommand | None:
    """Apply an action now, and return the operation that a Submit began."""
    return HANDLERS[type(action)](world, action)


# ---- actions on servers and links


def check_process_action(world: SimWorld, action: ProcessAction) -> Server:
    """The action's server. Raises ControlError if its state does not allow the action."""
    if isinstance(action, act.Wipe):
        server = world.server(action.server)
        # The checks of another Raft would take the lost data for a mistake in its code.
        world.require_built_in("have a disk wiped")
        if server.alive:
            raise ControlError(f"{server.id} has not crashed; crash it before you wipe its disk")
        return server
    if isinstance(action, act.Restart):
        server = world.server(action.server)
        if server.alive:
            raise ControlError(f"{server.id} is running; only a crashed server can be restarted")
        return server
    server = world.running_server(action.server)
    if isinstance(action, act.Pause) and server.paused:
        raise ControlError(f"{server.id} is already paused; resume it first")
    if isinstance(action, act.Resume) and not server.paused:
        raise ControlError(f"{server.id} is not paused")
    return server


@applies(act.Crash)
def apply_crash(world: SimWorld, action: act.Crash) -> None:
    server = check_process_action(world, action)
    world.emit_action(action)
    server.stop()
    world.network.join(server.id, None)  # without a receiver, messages to it are dropped
    disk = world.disks[server.id]
    if action.power_loss:
        disk.crash(world.disk_stream(server.id))
    else:
        disk.process_crash()
    if world.emit:
        world.emit(Crashed(world.now_ms, server.id, action.power_loss))
    if action.power_loss and server.id in world.uplinks:
        world.uplinks[server.id].lose_power()


@applies(act.Restart)
def apply_restart(world: SimWorld, action: act.Restart) -> None:
    server = check_process_action(world, action)
    world.emit_action(action)
    world.restart_server(server.id)


@applies(act.Pause)
def apply_pause(world: SimWorld, action: act.Pause) -> None:
    server = check_process_action(world, action)
    world.emit_action(action)
    server.pause()
    if world.emit:
        world.emit(Paused(world.now_ms, server.id))


@applies(act.Resume)
def apply_resume(world: SimWorld, action: act.Resume) -> None:
    server = check_process_action(world, action)
    world.emit_action(action)
    if world.emit:
        world.emit(Resumed(world.now_ms, server.id))
    server.resume()


@applies(act.TimeOut)
def apply_time_out(world: SimWorld, action: act.TimeOut) -> None:
    server = _server_with_timer(world, action.server)
    _check_inbox(server)
    world.emit_action(action)
    server.time_out()


@applies(act.SetTimers)
def apply_set_timers(world: SimWorld, action: act.SetTimers) -> None:
    servers = [_server_with_timer(world, name) for name in action.remaining_ms]
    for server in servers:
        longest_ms = server.node.state.max_timeout_ms
        if action.remaining_ms[server.id] > longest_ms:
            raise ControlError(
                f"the election timer of {server.id} runs for at most {longest_ms:g} ms; "
                "give a shorter time"
            )
    world.emit_action(action)
    for server in servers:
        server.set_election_timer(action.remaining_ms[server.id])


def _server_with_timer(world: SimWorld, name: ServerId) -> Server:
    """The server, if its election timer is running. Raises ControlError if not."""
    server = world.running_server(name)
    if server.paused:
        raise ControlError(f"{server.id} is paused, and so is its timer; resume it first")
    if server.node.state.role is LEADER:
        raise ControlError(
            f"{server.id} is the leader, which has no election timer; "
            "choose a follower or a candidate"
        )
    return server


@applies(act.SetLink)
def apply_set_link(world: SimWorld, action: act.SetLink) -> None:
    for name in (action.source, action.target):
        world.check_address(name)
    if action.source == action.target:
        raise ConfigError(
            f"there is no link from {action.source} to itself; name two different servers"
        )
    if is_client_name(action.source) and is_client_name(action.target):
        raise ConfigError(
            f"there is no link between the clients {action.source} and {action.target}; "
            "one end must be a server"
        )
    for name in filter(is_client_name, (action.source, action.target)):
        world.client(name)  # creates the client if it is new
    link = replace(
        world.network.link(action.source, action.target),
        **given_fields(action, Link.__struct_fields__),
    )
    world.emit_action(action)
    _set_link(world, action.source, action.target, link)
    if link.up:
        world.outsiders.mend(action.source, action.target)


@applies(act.Partition)
def apply_partition(world: SimWorld, action: act.Partition) -> None:
    for name in itertools.chain(*action.groups):
        world.check_address(name)
    for name in filter(is_client_name, itertools.chain(*action.groups)):
        world.client(name)  # creates the client if it is new
    servers = set(world.server_ids)
    groups = all_groups(action, servers)
    group_of = {name: group for group in groups for name in group}
    world.emit_action(action)
    # A client's links change only if this partition names it, or an earlier action changed them.
    ends_of_changed_links = {name for ends in world.network.changed_links() for name in ends}
    clients = sorted(world.clients.keys() & (group_of.keys() | ends_of_changed_links))
    for source, target in _links(world.server_ids, clients):
        has_omitted_client = source not in group_of or target not in group_of
        up = has_omitted_client or target in group_of[source]
        _connect_or_cut(world, source, target, up)
    world.outsiders.clear()
    for outsider in group_of.keys() - largest_group(groups, servers):
        world.outsiders.add(outsider, servers - group_of[outsider])
    world.partition = action
    world.region_cuts = []
    _keep_clients_with_regions(world)


def _keep_clients_with_regions(world: SimWorld) -> None:
    for name in sorted(world.clients):
        if world.clients[name].submitted:  # `apply_submit` places the others
            _keep_with_region(world, name)


def _keep_with_region(world: SimWorld, client: ClientId) -> None:
    """Cut a client that the partition omits off from the servers that its region can't reach."""
    if world.partition is None:
        return
    unreachable_servers = unreachable_from_region(
        world.config, client, world.server_ids, world.partition.groups, world.network.link
    )
    for server in unreachable_servers:
        for ends in ((client, server), (server, client)):
            _connect_or_cut(world, *ends, up=False)
            world.region_cuts.append(ends)


@applies(act.Isolate)
def apply_isolate(world: SimWorld, action: act.Isolate) -> None:
    name = world.server(action.server).id
    world.emit_action(action)
    for source, target in _links(world.server_ids):
        if name in (source, target):
            _connect_or_cut(world, source, target, up=False)
    world.outsiders.add(name, set(world.server_ids) - {name})


@applies(act.Heal)
def apply_heal(world: SimWorld, action: act.Heal) -> None:
    world.emit_action(action)
    for source, target in world.network.changed_links():
        _set_link(world, source, target, world.network.healthy)
    world.outsiders.clear()
    world.partition = None


@applies(act.SetConfig)
def apply_set_config(world: SimWorld, action: act.SetConfig) -> None:
    config = changed_config(world.config, action)
    if differ_in(SWITCHES, config, world.config):
        world.require_built_in("switch its extensions while it runs")
    if differ_in(TIMEOUTS, config, world.config):
        world.require_built_in("change its timeouts while it runs")
    loses_guard = world.config.leader_guard and not config.leader_guard
    if loses_guard and (objection := act.why_guard_stays(config, world.workload)):
        raise ControlError(objection)
    world.emit_action(action)
    if world.emit:
        world.emit(ConfigChanged(world.now_ms, config))
    world.set_config(config)
    changes = given_fields(action, ("delay_ms", "loss"))
    if not changes:
        return
    unhealthy = world.network.set_healthy(config.healthy_link, **changes)
    if world.emit:
        for source, target in unhealthy:
            link = world.network.link(source, target)
            world.emit(LinkChanged(world.now_ms, source, target, link))


# ---- clients and rules


@applies(act.Submit)
def apply_submit(world: SimWorld, action: act.Submit) -> SubmittedCommand:
    return _submit(world, None, action)


def _submit(
    world: SimWorld, workload: act.StartWorkload | None, action: act.Submit
) -> SubmittedCommand:
    """Submit a command of this workload, or else of the user."""
    if action.through is not None:
        world.server(action.through)  # raises if there is no such server
    world.emit_action(action)
    client = world.client(action.client)
    if not client.submitted:
        _keep_with_region(world, client.id)
    operation = client.prepare(action.command, action.through)
    operation.is_spread = workload is not None and not workload.sticky_reads
    if workload is None or workload.requests or workload.programs:  # the user chose the command
        world.workload_keys.reserve(client, operation)
    elif owns_keys(workload):
        operation.on_begin = world.workload_keys.begin_workload_command
    client.enqueue(operation)
    return operation


@applies(act.SwapRules)
def apply_swap_rules(world: SimWorld, action: act.SwapRules) -> None:
    if action.server is not None:
        world.server(action.server)  # raises if there is no such server
    # A user's own Raft (a "node") has no rules to swap. Without a server, all servers are meant.
    if action.server is None or world.rules.node_of(action.server):
        world.require_built_in("use different rules")
    rules = world.rules.table(action.rules)
    world.emit_action(action)
    world.swap_rules(rules, action.server)


# ---- load and faults


@applies(act.StartWorkload)
def apply_start_workload(world: SimWorld, action: act.StartWorkload) -> None:
    world.emit_action(action)
    if world.stop_workload:
        world.stop_workload()
    world.programs = []
    world.workload = action
    workload_type = ProgramWorkload if action.programs else Workload
    submit = partial(_submit, world, action)
    world.stop_workload = workload_type(world, action, submit).stop


@applies(act.StopWorkload)
def apply_stop_workload(world: SimWorld, action: act.StopWorkload) -> None:
    if world.stop_workload is None:
        raise ControlError("no workload is running; start_workload() starts one")
    world.emit_action(action)
    world.stop_workload()
    world.stop_workload = None
    world.workload = None
    world.stop_totals = world.totals


@applies(act.StartNemesis)
def apply_start_nemesis(world: SimWorld, action: act.StartNemesis) -> None:
    world.emit_action(action)
    if world.stop_nemesis:
        world.stop_nemesis()
    world.stop_nemesis = Nemesis(world, action, partial(apply_action, world)).stop


@applies(act.StopNemesis)
def apply_stop_nemesis(world: SimWorld, action: act.StopNemesis) -> None:
    if world.stop_nemesis is None:
        raise ControlError("no nemesis is running; start_nemesis() starts one")
    world.emit_action(action)
    world.stop_nemesis()
    world.stop_nemesis = None


# ---- actions on the cluster's membership


@applies(act.CreateServer)
def apply_create_server(world: SimWorld, action: act.CreateServer) -> None:
    world.require_built_in("change its membership")
    name = action.server
    is_new = name not in world.servers
    if not is_new and (reason := why_name_is_taken(world, name)):
        raise ControlError(
            f"{name} already exists and can't be replaced: {reason}; choose another name, for "
            f"example S{len(world.servers) + 1}"
        )
    if is_new and len(world.servers) == MAX_SERVERS:
        raise ControlError(f"this cluster has {MAX_SERVERS} servers, which is the maximum")
    world.emit_action(action)
    if world.emit:
        world.emit(Created(world.now_ms, name))
    if is_new:
        world.server_ids.append(name)
    world.add_server(name)
    if is_new:  # a reused name keeps its links, and so its side
        for outsider in world.outsiders:
            _connect_or_cut(world, name, outsider, up=False)
            _connect_or_cut(world, outsider, name, up=False)
            world.outsiders.add(outsider, [name])
        _keep_clients_with_regions(world)


@applies(act.ChangeMembership)
def apply_change_membership(world: SimWorld, action: act.ChangeMembership) -> None:
    for name in (*action.voters, *action.learners):
        world.server(name)  # raises if there is no such server
    leader = world.leader_for_change(action.configuration)
    _check_inbox(leader)
    world.emit_action(action)
    world.note_voters(action.configuration)
    leader.receive(ProposeConfChange(action.configuration))


@applies(act.TransferLeadership)
def apply_transfer_leadership(world: SimWorld, action: act.TransferLeadership) -> None:
    target = world.server(action.target).id
    world.require_built_in("transfer its leadership")
    leader = world.leading_server()
    objection = why_no_transfer(leader.node.state, target)
    if objection:
        raise ControlError(objection)
    _check_inbox(leader)
    world.emit_action(action)
    leader.receive(ProposeTransfer(target))


def _check_inbox(server: Server) -> None:
    """Refuse an action that the server would drop because its inbox is full."""
    if server.is_full():
        raise ControlError(
            f"{server.id} is waiting for its disk, and its inbox is full; run the cluster until "
            "the server has processed it"
        )


# ---- actions on one server's storage and clock


@applies(act.TakeSnapshot)
def apply_take_snapshot(world: SimWorld, action: act.TakeSnapshot) -> None:
    server = world.running_server(action.server)
    if server.paused:
        raise ControlError(f"{server.id} is paused; resume it first")
    if server.applied_index <= server.node.state.snapshot_index:
        raise ControlError(
            f"{server.id} has applied nothing since its last snapshot; commit a command first"
        )
    world.emit_action(action)
    server.compact()


@applies(act.SetClockRate)
def apply_set_clock_rate(world: SimWorld, action: act.SetClockRate) -> None:
    server = world.server(action.server)
    world.emit_action(action)
    if world.emit:
        world.emit(ClockRateChanged(world.now_ms, server.id, action.rate))
    server.set_clock_rate(action.rate)


@applies(act.SetDisk)
def apply_set_disk(world: SimWorld, action: act.SetDisk) -> None:
    disk = world.disks[world.server(action.server).id]
    state = replace(disk.state, **given_fields(action, DiskState.__struct_fields__))
    world.emit_action(action)
    disk.set_state(state)
    if world.emit:
        world.emit(DiskChanged(world.now_ms, action.server, state))


@applies(act.FlipBit)
def apply_flip_bit(world: SimWorld, action: act.FlipBit) -> None:
    name = world.server(action.server).id
    description = world.disks[name].flip_bit(world.disk_stream(name))
    world.emit_action(action)
    if world.emit:
        world.emit(DiskDamaged(world.now_ms, name, description))


@applies(act.Wipe)
def apply_wipe(world: SimWorld, action: act.Wipe) -> None:
    server = check_process_action(world, action)
    world.emit_action(action)
    world.disks[server.id].wipe()
    if world.emit:
        world.emit(Wiped(world.now_ms, server.id))


def _connect_or_cut(world: SimWorld, source: Address, target: Address, up: bool) -> None:
    link = world.network.link(source, target)
    if link.up is not up:
        _set_link(world, source, target, replace(link, up=up))


def _set_link(world: SimWorld, source: Address, target: Address, link: Link) -> None:
    has_changed = world.network.set_link(source, target, link)
    if has_changed and world.emit:
        world.emit(LinkChanged(world.now_ms, source, target, link))


def _links(
    servers: Sequence[ServerId], clients: Sequence[ClientId] = ()
) -> Iterator[tuple[Address, Address]]:
    """Both directions of each link. There are none between clients."""
    for source, target in itertools.product(servers, (*servers, *clients)):
        if source != target:
            yield source, target
    yield from itertools.product(clients, servers)
