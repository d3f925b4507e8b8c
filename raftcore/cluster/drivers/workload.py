"""Clients that send commands while time passes.

The commands follow from the seed, so a scenario has only the workload's start and stop.
"""

import warnings
from collections import deque
from collections.abc import Callable, Sequence
from functools import partial
from itertools import pairwise
from math import ceil
from statistics import fmean, median_high
from typing import cast

from msgspec.structs import replace

from raftcore._support.portable_math import ln
from raftcore.cluster.clients.sim_client import LeaderHint, SimClient
from raftcore.cluster.state.workload_keys import key_name
from raftcore.cluster.state.world import SimWorld
from raftcore.vocabulary.actions import (
    MAX_WORKLOAD_CLIENTS,
    StartWorkload,
    Submit,
    check_action,
    client_count,
    client_names,
)
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.commands import Command, Get, ReadMode, Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.regions import distance_ms, region_of

STATUSES = ("new", "paid", "packed", "shipped", "arrived")

MIN_DEFAULT_CLIENTS = 10
"""The fewest clients that a workload with a rate gets by default."""

USUAL_BUSY_SHARE = 1 / 3
"""By default at most this share of the clients is busy on average, so commands rarely wait."""

MAX_BUSY_SHARE = 0.8
"""Above this share, bursts of commands may find all clients busy, and queues drain slowly."""

TURNAROUND_MS = 0.01
"""An always busy client's time between commands, so that time passes even without any delays."""


def with_clients(workload: StartWorkload, config: Config, size: int) -> StartWorkload:
    """The checked workload, with as many clients as it needs if it has none. Warns of too few."""
    workload = cast("StartWorkload", check_action(workload))
    workload = with_default_clients(workload, config, size)
    keeps_rate_with_fixed_clients = not workload.always_busy and not workload.open_loop
    if keeps_rate_with_fixed_clients and (warning := why_too_few_clients(workload, config, size)):
        # Level 4 is the user's line, above our public caller and its wrapper.
        warnings.warn(warning, stacklevel=4)
    return workload


def with_default_clients(workload: StartWorkload, config: Config, size: int) -> StartWorkload:
    """The workload with the clients that its rate needs, unless it has a number of its own."""
    if workload.clients is not None:
        return workload
    return replace(workload, clients=clients_needed(workload, config, size))


def clients_needed(workload: StartWorkload, config: Config, size: int) -> int:
    """The default number of clients for the workload's rate."""
    region_count = len(config.regions) or 1
    # The estimate needs a client in every region.
    known_count = workload.clients or MIN_DEFAULT_CLIENTS
    workload = replace(workload, clients=max(known_count, region_count))
    busy_count = max(_busy_clients_by_leader(workload, config, size))
    needed_count = max(ceil(busy_count / USUAL_BUSY_SHARE), MIN_DEFAULT_CLIENTS)
    clients_per_region = ceil(needed_count / region_count)
    return min(clients_per_region * region_count, MAX_WORKLOAD_CLIENTS)


def why_too_few_clients(workload: StartWorkload, config: Config, size: int) -> str | None:
    """A warning if the workload's clients would be its bottleneck."""
    busy_share = min(_busy_clients_by_leader(workload, config, size)) / client_count(workload)
    if busy_share <= MAX_BUSY_SHARE:
        return None
    needed_count = clients_needed(workload, config, size)
    advice = "Lower the rate."
    if needed_count < MAX_WORKLOAD_CLIENTS:
        advice = f"Leave out `clients` to get at least {needed_count}, or lower the rate."
        if config.bandwidth_mbps:
            advice += " If bandwidth_mbps is the limit, more clients won't raise the throughput."
    return (
        f"clients={workload.clients} is too few for {workload.rate:g} commands a second. Each "
        "client sends one command at a time, so together they manage at most about "
        f"{workload.rate / busy_share:.0f} a second, and latencies may mostly be time spent "
        f"waiting in a client. {advice}"
    )


def _busy_clients_by_leader(workload: StartWorkload, config: Config, size: int) -> list[float]:
    """An estimate for each server as the leader. They differ only if there are regions."""
    servers = [f"S{number}" for number in range(1, size + 1)]
    # Regions can't take over each other's commands, so the slowest one decides.
    clients = {region_of(config, name): name for name in client_names(workload)}.values()
    return [
        max(_commands_in_progress(workload, config, servers, leader, client) for client in clients)
        for leader in servers
    ]


def _commands_in_progress(
    workload: StartWorkload,
    config: Config,
    servers: list[ServerId],
    leader: ServerId,
    client: ClientId,
) -> float:
    """Estimate how many clients like this one are busy at a time without faults (Little's law)."""
    shortest_ms, longest_ms = config.delay_ms
    # The quantiles are fractions of the range of delays. Without them, the mean is in the middle.
    request_ms = shortest_ms + (longest_ms - shortest_ms) * _mean(config.delay_quantiles, 0.5)
    reply_ms = _mean(config.reply_delays_ms, request_ms) + _mean(config.late_replies_ms, 0.0)
    round_trip_ms = request_ms + reply_ms
    # An attempt succeeds only if both the request and the reply arrive, and each failed attempt
    # costs a timeout. The 1e-9 avoids a division by zero when all messages are lost.
    delivery_share = 1 - config.loss
    retries = 1 / max(delivery_share * delivery_share, 1e-9) - 1
    local_ms = round_trip_ms + retries * config.client_retry_ms
    to_leader_ms = local_ms + 2 * distance_ms(config, client, leader)
    size = len(servers)
    to_majority_ms = round_trip_ms if size > 1 else 0.0
    if config.regions:
        to_majority_ms += 2 * median_high(distance_ms(config, leader, peer) for peer in servers)
    syncs = 2 if size > 1 else 1  # the leader's, and then a follower's
    write_ms = to_leader_ms + to_majority_ms + syncs * config.sync_ms
    read_ms = to_leader_ms + to_majority_ms
    has_lease = config.reads is ReadMode.LEASE and config.leader_guard
    if config.reads is ReadMode.LOG:
        read_ms = write_ms
    elif config.reads is ReadMode.STALE:
        read_ms = local_ms + 2 * min(distance_ms(config, client, server) for server in servers)
    elif has_lease:
        read_ms = to_leader_ms
    share_of_reads = read_share(workload)
    command_ms = share_of_reads * read_ms + (1 - share_of_reads) * write_ms
    return workload.rate * min(command_ms, config.client_limit_ms) / 1_000


def read_share(workload: StartWorkload) -> float:
    """The fraction of the workload's commands that are GET."""
    if workload.requests:
        return fmean(isinstance(request, Get) for request in workload.requests)
    return workload.read_share


def owns_keys(workload: StartWorkload) -> bool:
    """Whether the workload makes up its writes, and must keep them away from the user's keys."""
    makes_up_commands = not workload.requests and not workload.programs
    return makes_up_commands and workload.read_share < 1 and not workload.shares_keys


def _mean(quantiles: Sequence[float], default: float) -> float:
    """The mean of a distribution that is given as evenly spaced quantiles; `default` if none."""
    return fmean(map(fmean, pairwise(quantiles))) if quantiles else default


class _ClientPool:
    """A workload's clients in one region, or all of them if there are no regions."""

    __slots__ = ("_idle_clients", "_turns", "_world")

    def __init__(self, world: SimWorld, names: Sequence[ClientId]) -> None:
        self._world = world
        self._turns = deque(names)
        """While all clients are busy, they get commands in this order."""
        self._idle_clients = list(reversed(names))
        """A stack that has every idle client. A busy client returns to it when it becomes idle."""

    def take(self) -> ClientId:
        """Take the client that became idle last, or the next in turn if all are busy.

        That idle client is the most likely to have a session and to know the leader.
        """
        while self._idle_clients:
            client = self._world.client(self._idle_clients.pop())
            client.on_idle = self._idle_clients.append
            # A client in the pool may be busy with a command from a person or an earlier workload.
            if client.is_idle:
                return client.id
        name = self._turns.popleft()
        self._turns.append(name)
        return name


class _GrowingPool:
    """An open loop's clients in one region. It adds a client whenever all are busy."""

    __slots__ = ("_idle_clients", "_leader_hint", "_spare_clients", "_turns", "_world")

    def __init__(self, world: SimWorld, names: Sequence[ClientId]) -> None:
        self._world = world
        self._leader_hint = LeaderHint(world.leader or world.server_ids[0])
        self._idle_clients = deque(names)
        """They take turns, which opens their sessions early and keeps them open."""
        region = region_of(world.config, names[0])
        all_names = client_names(StartWorkload(0.0, clients=MAX_WORKLOAD_CLIENTS))
        region_names = [name for name in all_names if region_of(world.config, name) == region]
        self._spare_clients = deque(region_names[len(names) :])
        """The idle clients without a session, and after them those that have not been added."""
        self._turns = deque(region_names)
        """Once no client is left to add, commands queue at the clients in this order."""

    def take(self) -> ClientId:
        """Take the client that has been idle longest, or else a spare one."""
        while self._idle_clients:
            client = self._enlist(self._idle_clients.popleft())
            if not client.is_idle:
                continue
            if client.has_session or not client.submitted:
                return client.id
            # If expired sessions kept their turns, every write might have to open a new one.
            self._spare_clients.appendleft(client.id)
        while self._spare_clients:
            client = self._enlist(self._spare_clients.popleft())
            if client.is_idle:
                return client.id
        self._turns.rotate(-1)
        return self._turns[-1]

    def _enlist(self, name: ClientId) -> SimClient:
        """The client, which shares the pool's hint and returns to it after its next command."""
        client = self._world.client(name)
        client.on_idle = self._idle_clients.append
        client.leader_hint = self._leader_hint
        return client


class Workload:
    """Submits commands at random times (a Poisson process), by calling `apply`.

    Neither the times nor the commands depend on the answers, so overload shows in the latency.
    Only clients that are `always_busy` wait for an answer, and then submit their next command.
    """

    __slots__ = (
        "_apply",
        "_client_regions",
        "_is_stopped",
        "_pools",
        "_random",
        "_settings",
        "_world",
    )

    def __init__(
        self, world: SimWorld, settings: StartWorkload, apply: Callable[[Submit], object]
    ) -> None:
        self._world = world
        self._settings = settings
        self._apply = apply
        self._random = world.stream("workload")
        region_by_client = {name: region_of(world.config, name) for name in client_names(settings)}
        self._client_regions = list(region_by_client.values())
        self._pools: dict[str | None, _ClientPool | _GrowingPool] = {}
        pool_type = _GrowingPool if settings.open_loop else _ClientPool
        for region in dict.fromkeys(self._client_regions):
            names = [name for name, home in region_by_client.items() if home == region]
            self._pools[region] = pool_type(world, names)
        self._is_stopped = False
        world.begin_warm_up()
        if settings.always_busy:
            for name in client_names(settings):
                self._schedule_for(name)
        else:
            self._schedule()

    def stop(self) -> None:
        self._is_stopped = True

    def _schedule(self) -> None:
        rate_per_ms = self._settings.rate / 1_000
        wait_ms = -ln(1 - self._random.random()) / rate_per_ms  # exponentially distributed
        self._world.call_after(wait_ms, self._submit)

    def _submit(self) -> None:
        if self._is_stopped:
            return
        command = self._draw_command()
        client = self._take_client()
        self._apply(Submit(self._world.now_ms, client, command))
        self._schedule()

    def _schedule_for(self, name: ClientId) -> None:
        self._world.call_after(TURNAROUND_MS, partial(self._keep_busy, name))

    def _keep_busy(self, name: ClientId) -> None:
        if self._is_stopped:
            return
        self._world.client(name).on_idle = self._schedule_for
        self._apply(Submit(self._world.now_ms, name, self._draw_command()))

    def _take_client(self) -> ClientId:
        """Each region gets its clients' share of the commands, however long they take there."""
        region = self._client_regions[0]
        # Files and answers hold a workload's seed, not its commands, so they need the same draws.
        if len(self._pools) > 1:
            region = self._random.choice(self._client_regions)
        return self._pools[region].take()

    def _draw_command(self) -> Command:
        world = self._world
        settings = self._settings
        random = self._random
        if settings.requests:
            return random.choice(settings.requests)
        world.workload_commands += 1
        number = world.workload_commands
        key_number = random.randint(1, settings.keys)
        if owns_keys(settings):
            key = world.workload_keys.free_name(key_number)
        elif settings.shares_keys:
            key = key_name(key_number)
        else:
            key = world.workload_keys.name_for_reads(key_number)
        # values are unique, so a read shows which write it saw
        value = f"{STATUSES[number % len(STATUSES)]}-{number}"
        if settings.value_bytes:
            value = value.ljust(settings.value_bytes, ".")
        return Get(key) if random.random() < settings.read_share else Set(key, value)
