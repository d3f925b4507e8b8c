"""Places servers and clients in regions, and gives the distances between them.

Distance is not a fault, so a `Link` does not hold it. The transport adds it to the delay.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from itertools import combinations, product
from math import isclose, isnan
from typing import Any, Protocol, TypeAlias

from raftcore._support.natural_order import natural_sort_key
from raftcore._support.reprs import short_repr
from raftcore.arguments.advice import similar_names
from raftcore.arguments.scalars import as_float
from raftcore.arguments.server_names import plain_name
from raftcore.errors import ConfigError
from raftcore.vocabulary.basic_types import (
    FIRST_WORKLOAD_CLIENT,
    Address,
    ClientId,
    ServerId,
    is_client_name,
    is_server_name,
)
from raftcore.vocabulary.link_state import Link

Regions: TypeAlias = tuple[tuple[str, tuple[Address, ...]], ...]
RoundTrips: TypeAlias = tuple[tuple[tuple[str, str], float], ...]

MAX_NAME_LENGTH = 30
LONGEST_ROUND_TRIP_MS = 60_000

LOCAL_DELAY_MS = (0.1, 0.5)
"""The default `delay_ms` with regions: that of a network within a data centre."""


class Placement(Protocol):
    """The two settings of a `Config`. Each holds the items of a dict, so that it can be hashed."""

    @property
    def regions(self) -> Regions: ...

    @property
    def round_trips_ms(self) -> RoundTrips: ...


def region_of(config: Placement, name: Address) -> str | None:
    """The region that lists a server or client, or None without regions.

    A workload's unlisted clients are spread over all regions in turn. Any other unlisted client is
    in the first region, and an unlisted server in the first that has servers.
    """
    if not config.regions:
        return None
    for region, names in config.regions:
        if name in names:
            return region
    first_region, _ = config.regions[0]
    if is_server_name(name):
        return next(iter(_server_regions(config)), first_region)
    turn = max(int(name[1:]) - FIRST_WORKLOAD_CLIENT, 0) if is_client_name(name) else 0
    region, _ = config.regions[turn % len(config.regions)]
    return region


def unreachable_from_region(
    config: Placement,
    client: ClientId,
    servers: Collection[ServerId],
    groups: Iterable[Iterable[Address]],
    link: Callable[[Address, Address], Link],
) -> list[ServerId]:
    """The servers that a client's region can't reach, if the partition `groups` omits it."""
    if not config.regions:
        return []
    placed_names = set(servers).union(*groups)
    region = region_of(config, client)
    neighbours = {name for name in placed_names if region_of(config, name) == region}
    if client in placed_names or not neighbours:
        return []
    return [
        server
        for server in servers
        if not any(name == server or link(name, server).up for name in neighbours)
    ]


def distance_ms(config: Placement, source: Address, target: Address) -> float:
    """The one-way delay between the regions of two servers or clients."""
    if not config.regions:
        return 0.0
    ends = {region_of(config, source), region_of(config, target)}
    for pair, round_trip_ms in config.round_trips_ms:
        if ends.issuperset(pair):
            return round_trip_ms / 2
    return 0.0


def farthest_server_ms(config: Placement) -> float:
    """The longest one-way distance between two servers."""
    if not config.regions:
        return 0.0
    return _farthest_ms(config, _server_regions(config))


def farthest_client_ms(config: Placement) -> float:
    """The longest one-way distance from a client, listed or not, to a server."""
    if not config.regions:
        return 0.0
    return _farthest_ms(config, [region for region, _ in config.regions])


def _farthest_ms(config: Placement, source_regions: list[str]) -> float:
    routes = set(product(source_regions, _server_regions(config)))
    distances_ms = [
        round_trip_ms / 2
        for (one, other), round_trip_ms in config.round_trips_ms
        if (one, other) in routes or (other, one) in routes
    ]
    return max(distances_ms, default=0.0)


def _server_regions(config: Placement) -> list[str]:
    return [region for region, names in config.regions if any(map(is_server_name, names))]


def placed_servers(config: Placement) -> list[ServerId]:
    """The servers that the regions list."""
    return [name for _, names in config.regions for name in names if is_server_name(name)]


def check_regions(value: object) -> Regions:
    """The setting `regions` as it is stored. Raises ConfigError."""
    regions: dict[str, tuple[Address, ...]] = {}
    region_by_name: dict[Address, str] = {}
    for key, members in _items("regions", value, "{'us': ['S1', 'S2'], 'eu': ['S3', 'C1']}"):
        region = _check_region_name(key)
        if region in regions:
            raise ConfigError(f"regions has {region!r} twice; list each region once")
        regions[region] = _check_members(region, members)
        for name in regions[region]:
            if name in region_by_name:
                raise ConfigError(
                    f"regions has {name} in {region_by_name[name]!r} and again in {region!r}; "
                    "list it once, in one region"
                )
            region_by_name[name] = region
    return tuple(regions.items())


def check_round_trips(value: object, regions: Regions) -> RoundTrips:
    """The setting `round_trips_ms` as it is stored, ordered like `regions`. Raises ConfigError."""
    names = [region for region, _ in regions]
    cells = _table_cells(value)
    if cells and not regions:
        raise ConfigError(
            "round_trips_ms needs regions, such as regions={'us': ['S1', 'S2'], 'eu': ['S3']}"
        )
    return tuple((pair, _round_trip_ms(cells, pair, names)) for pair in combinations(names, 2))


def check_placement(config: Placement, size: int) -> None:
    """Raise ConfigError unless the regions list S1 to S`size`, and at most the next servers."""
    if not config.regions:
        return
    servers = placed_servers(config)
    expected_servers = [f"S{number}" for number in range(1, max(size, len(servers)) + 1)]
    for name in servers:
        if name not in expected_servers:
            raise ConfigError(
                f"regions lists {name}, but the servers are {', '.join(expected_servers[:size])}; "
                "list each of them, and continue without a gap for any that you will add later"
            )
    missing_servers = [name for name in expected_servers if name not in servers]
    if missing_servers:
        raise ConfigError(
            f"the cluster has size={size}, but regions does not list "
            f"{', '.join(missing_servers)}; put each server in a region, or change the size"
        )


def _items(setting: str, value: object, example: str) -> list[tuple[Any, Any]]:
    if isinstance(value, Mapping):
        return list(value.items())
    if isinstance(value, tuple | list) and all(map(_is_pair, value)):
        return list(value)
    raise ConfigError(f"{setting}={short_repr(value)} must be a dict, such as {example}")


def _is_pair(value: object) -> bool:
    return isinstance(value, tuple | list) and len(value) == 2


def _check_region_name(value: object) -> str:
    name = plain_name(value)
    if is_server_name(name) or is_client_name(name):
        raise ConfigError(
            f"the keys of regions must be regions, not {name}; write {{'us': [{name!r}]}}"
        )
    if (
        isinstance(name, str)
        and name.strip()
        and name.isprintable()
        and len(name) <= MAX_NAME_LENGTH
    ):
        return name
    raise ConfigError(
        f"{short_repr(value)} can't name a region; use 1 to {MAX_NAME_LENGTH} printable "
        "characters, such as 'eu'"
    )


def _check_members(region: str, members: object) -> tuple[Address, ...]:
    if not isinstance(members, list | tuple | set | frozenset):
        raise ConfigError(
            f"regions has {short_repr(members)} for {region!r}; give a list, such as ['S1', 'C1']"
        )
    names = [plain_name(member) for member in members]
    for name in names:
        if not is_server_name(name) and not is_client_name(name):
            raise ConfigError(
                f"regions has {short_repr(name)} in {region!r}, but servers are named S1, S2 … "
                "and clients C1, C2 …"
            )
    if isinstance(members, set | frozenset):  # the order of a set differs between processes
        names.sort(key=natural_sort_key)
    return tuple(names)


def _table_cells(table: Any) -> dict[tuple[str, str], object]:
    """The filled cells of a dict by pair, a nested dict, or a DataFrame or Series of pandas."""
    if hasattr(table, "to_dict"):
        table = table.to_dict()
    cells: dict[tuple[str, str], object] = {}
    for key, value in _items("round_trips_ms", table, "{('us', 'eu'): 70}"):
        if isinstance(value, Mapping):
            cells |= {(str(key), str(other)): time for other, time in value.items()}
        elif _is_pair(key):
            cells[str(key[0]), str(key[1])] = value
        else:
            raise ConfigError(
                f"round_trips_ms has the key {short_repr(key)}; give two regions, as in "
                "('us', 'eu')"
            )
    return {pair: time for pair, time in cells.items() if not _is_blank(time)}


def _is_blank(cell: object) -> bool:
    return cell is None or (isinstance(cell, float) and isnan(cell))


def _round_trip_ms(
    cells: Mapping[tuple[str, str], object], pair: tuple[str, str], regions: list[str]
) -> float:
    """The mean of the pair's directions, which differ a little in a table of measurements."""
    times_ms = [_check_time(cells[key], key) for key in (pair, pair[::-1]) if key in cells]
    if not times_ms:
        raise ConfigError(
            f"round_trips_ms needs a time for each pair of regions; add one for {pair}, "
            f"as in round_trips_ms={{{pair}: 70}}{_unused_cells_note(cells, regions)}"
        )
    if not isclose(min(times_ms), max(times_ms), rel_tol=0.1, abs_tol=5):
        raise ConfigError(
            f"round_trips_ms has {min(times_ms):g} and {max(times_ms):g} for {pair}, which differ "
            "by over 10 %; give one time for both directions, such as their mean"
        )
    return sum(times_ms) / len(times_ms)


def _unused_cells_note(cells: Mapping[tuple[str, str], object], regions: list[str]) -> str:
    """A sentence to append about cells that may have been meant for a missing pair, or ""."""
    table_names = {name for pair in cells for name in pair}
    for name in sorted(table_names.difference(regions)):
        if similar_regions := similar_names(name, regions):
            return f". It names {name!r}, which is not in regions, unlike {similar_regions[0]!r}"
    if any(one == other for one, other in cells):
        return ". The delay within a region is delay_ms"
    return ""


def _check_time(time: object, pair: tuple[str, str]) -> float:
    time_ms = as_float(time)
    if time_ms is None or not 0 <= time_ms <= LONGEST_ROUND_TRIP_MS:
        raise ConfigError(
            f"round_trips_ms has {short_repr(time)} for {pair}; give a number of "
            f"milliseconds from 0 to {LONGEST_ROUND_TRIP_MS:,}"
        )
    return time_ms
