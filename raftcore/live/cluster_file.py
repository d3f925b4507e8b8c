"""Creates and opens a data directory, whose `cluster.json` lists the servers and their settings.

The directory also has a folder for each server on this machine, and its socket or its certificate.
They are protected by the directory's permissions: only its owner has access.
"""

import json
import os
import time
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from secrets import token_hex
from typing import Any

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.atomic_files import save_together, sync_directory
from raftcore._support.reprs import short_repr
from raftcore.arguments.file_sizes import check_file_size
from raftcore.arguments.paths import check_path
from raftcore.arguments.scalars import int_argument
from raftcore.errors import UNREADABLE, ConfigError, FileError, ServerNotFound, describe_damage
from raftcore.formats.migrations.tasks import config_as_saved
from raftcore.formats.scenario import SMALL_CLUSTER, Scenario
from raftcore.live.addresses import CLIENT, ServerAddress, TlsAddress, UnixAddress, parse_address
from raftcore.live.link_faults import refuse_simulated, with_real_links
from raftcore.live.real_clock import CLOCK, RealClock
from raftcore.live.trace_writer import VERSION as TRACE_VERSION
from raftcore.live.trace_writer import TraceWriter, latest_event
from raftcore.live.wire import MAX_FRAME_BYTES
from raftcore.vocabulary.basic_types import ClientId, ServerId, is_server_name
from raftcore.vocabulary.config import PRODUCTION, Config, check_config
from raftcore.vocabulary.events import Crashed, Halted

FILE_NAME = "cluster.json"
VERSION = 2
LONGEST_HEAD_BYTES = 1_000
"""An upper bound on the size of a message or entry without its values and its snapshot."""

LONGEST_HEADER_BYTES = 100
"""An upper bound on the size of a trace file's first line."""

NEW = ".new"
"""The extension of a marker file that says a server is new. It is deleted after the first save.

Without this file, a server that has no log has lost it.
"""

LONGEST_SOCKET_PATH = 103
"""The longest path of a Unix socket, in bytes, that every operating system accepts."""

STARTED_S = time.time() - time.clock_gettime(CLOCK)
"""When this machine was booted, in seconds since 1970.

It is computed only once. If the date is corrected later, as in a virtual machine that was
suspended, the files that this process has written still count as written after the boot.
"""

DATES_AGREE_MS = 3_000.0
"""By how much the system date and the time in a trace may differ and still count as agreeing.

A trace is less exact: a slow disk may delay the writing of an event.
"""

ONLY_WHOLE_RUNS = "and only a whole run can be recorded; create another cluster"
"""The ending of the sentences that say why a damaged trace is not continued."""

DEFAULTS = replace(PRODUCTION, max_entries_per_message=1_000, snapshot_every=10_000)
"""The Config of a new cluster.

Its messages and files are larger than in a simulation, where a person looks at each of them.
"""


class ClusterFile(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The contents of cluster.json.

    Attributes:
        cluster_id: Distinguishes this cluster from others. It ends with two settings that must
            never change. With another number of first voters, servers could elect a leader that
            lacks acknowledged writes. With another session_timeout_ms, servers that replay their
            logs would treat acknowledged commands as those of expired sessions.
        created_at_s: When the cluster was created, in seconds since 1970.
        servers: The address of each server: the name of its socket in the data directory, or
            HOST:PORT for TCP with mutual TLS.
        voters: How many servers, from S1 on, are members at first. Later changes are in the log.
        traced: Whether all processes record their events from the beginning.
    """

    version: int = VERSION
    cluster_id: str
    created_at_s: float
    servers: dict[ServerId, str]
    voters: int
    traced: bool = False
    config: Config = DEFAULTS

    @property
    def first_voters(self) -> tuple[ServerId, ...]:
        # These do not depend on `servers`, from which somebody may have removed one.
        return tuple(f"S{number}" for number in range(1, self.voters + 1))

    @property
    def lease_settings(self) -> str:
        """The settings that must be equal on all servers for leases to be safe (thesis 6.4.1)."""
        config = self.config
        timeout = f"election_timeout_ms={config.election_timeout_ms}"
        return (
            f"{timeout}, max_clock_drift={config.max_clock_drift}, "
            f"leader_guard={config.leader_guard}"
        )

    @property
    def trace_header(self) -> bytes:
        """The first line of each trace file."""
        return f"{self.cluster_id} {TRACE_VERSION}\n".encode()


class DataDirectory(Struct, frozen=True):
    """A data directory and the contents of its cluster file."""

    path: Path
    cluster: ClusterFile

    def check_server(self, server: ServerId) -> None:
        if server not in [*self.cluster.servers]:  # a list, since `server` may be unhashable
            raise ServerNotFound(
                f"no server {short_repr(server)}; {self.path} has {', '.join(self.cluster.servers)}"
            )

    def address(self, server: ServerId, own_name: str = CLIENT) -> ServerAddress:
        """The address of a server. Raises ServerNotFound and ConfigError.

        `own_name` is who will connect: the name of a server, or CLIENT.
        """
        self.check_server(server)
        address = parse_address(self.cluster.servers[server], server, own_name, self.path)
        if isinstance(address, TlsAddress):
            address.check_files()
        return address

    @property
    def why_untraced(self) -> str:
        """Why this run is not recorded, or "".

        A run that has lost events would seem to break invariants, so it is no longer recorded.
        """
        if not self.cluster.traced:
            return "this cluster keeps no trace; create one with LiveCluster(trace=True)"
        for file in trace_files(self.path, self.cluster.servers):
            header = _first_line(file)
            if header == self.cluster.trace_header:
                continue
            if header.startswith(self.cluster.cluster_id.encode()):
                fault = "was written by a different version"
            else:
                fault = "is missing its beginning"
            return f"{file.name} {fault}, {ONLY_WHOLE_RUNS}"
        for server in self.cluster.servers:
            if _may_lack_its_end(self.path / f"{server}.trace"):
                return (
                    f"this computer was switched off while {server} was running, so "
                    f"{server}.trace may be missing its end, {ONLY_WHOLE_RUNS}"
                )
        return ""

    def has_events(self, server: ServerId) -> bool:
        return (self.path / f"{server}.trace").stat().st_size > len(self.cluster.trace_header)


def _may_lack_its_end(trace: Path) -> bool:
    """Whether a reboot may have cut this trace short. Traces are not synced."""
    if trace.stat().st_mtime >= STARTED_S:  # it was written after the boot
        return False
    was_stopped = isinstance(latest_event(trace), Crashed | Halted | None)
    return not was_stopped


def _first_line(trace: Path) -> bytes:
    """The header of a trace file; b"" if the file was removed."""
    try:
        with trace.open("rb") as file:
            return file.readline(LONGEST_HEADER_BYTES)
    except FileNotFoundError:
        return b""


def trace_files(folder: Path, servers: Iterable[ServerId]) -> list[Path]:
    """The trace file of each server, and the one of all clients."""
    return [folder / f"{name}.trace" for name in (*servers, "clients")]


def trace_file(data: DataDirectory, name: str) -> TraceWriter | None:
    """The trace file of a server, or that of the "clients"; None if this run is not recorded."""
    return None if data.why_untraced else TraceWriter(data.path / f"{name}.trace")


def start_clock(data: DataDirectory) -> RealClock:
    """The clock of a process that begins to use this directory.

    It shows the time since the cluster was created, by the system date. If the date has been
    corrected, it follows the latest trace instead, so that new events fit the recorded ones.
    """
    written_s, file = max(
        ((file.stat().st_mtime, file) for file in data.path.glob("*.trace")), default=(0.0, None)
    )
    last_event = latest_event(file) if file else None
    # Read the date last, or the clock would stay behind by the time that reading the files took.
    now_s = time.time()
    by_date_ms = max(now_s - data.cluster.created_at_s, 0.0) * 1_000
    if last_event is None:
        return RealClock(by_date_ms)
    by_trace_ms = last_event.at_ms + max(now_s - written_s, 0.0) * 1_000
    dates_agree = abs(by_trace_ms - by_date_ms) < DATES_AGREE_MS
    return RealClock(by_date_ms if dates_agree else by_trace_ms)


def new_client_name(data: DataDirectory) -> ClientId:
    """Choose a name that no other client has now.

    A recording needs names from C1 to C9999. So a traced cluster counts its clients in a file that
    grows by one byte for each. C1 to C9 are reserved for named clients, such as those of a lab.
    """
    if data.why_untraced:
        return f"C-{token_hex(8)}"
    with (data.path / "clients").open("ab", buffering=0) as file:
        file.write(b".")
        earlier_client_count = file.tell() - 1
    number = 10 + earlier_client_count % 9_990  # from 10 to 9999, and then from 10 again
    return f"C{number}"


def create_cluster(
    path: str | Path,
    size: int,
    config: Config = DEFAULTS,
    traced: bool = False,
    addresses: Sequence[str] = (),
    voters: int | None = None,
) -> DataDirectory:
    """Make a data directory for a new cluster. Raises ConfigError or OSError.

    `addresses` has HOST:PORT for each server; without it, they use Unix sockets. `voters` is the
    number of initial members, by default all servers.
    """
    folder = check_path(path).absolute()
    if check_config(config).regions:
        refuse_simulated(["regions"])
    size = Scenario(size=size, seed=0, config=config).size  # raises ConfigError
    if size > SMALL_CLUSTER:
        raise ConfigError(f"a live cluster can't have {size} servers; choose 1 to {SMALL_CLUSTER}")
    members = size if voters is None else int_argument("voters", voters)
    if members is None or not 1 <= members <= size:
        raise ConfigError(
            f"{short_repr(voters)} of {size} servers can't be voters; "
            f"give a number from 1 to {size}"
        )
    _check_message_size(config)
    names = [f"S{number}" for number in range(1, size + 1)]
    servers = dict(zip(names, addresses or [f"{name}.sock" for name in names], strict=True))
    _check_addresses(addresses)
    _check_socket_paths(folder, servers.values())
    _make_directory(folder)
    _refuse_earlier_cluster(folder, names)
    files = {f"{name}{NEW}": b"" for name in names}
    if addresses:
        files |= _certificates(names)
    cluster_id = f"{token_hex(8)}-{members}-{config.session_timeout_ms}"
    cluster = ClusterFile(
        cluster_id=cluster_id,
        created_at_s=time.time(),
        servers=servers,
        voters=members,
        traced=traced,
        config=config,
    )
    if traced:
        files |= {trace.name: cluster.trace_header for trace in trace_files(folder, names)}
    text = json.dumps(msgspec.to_builtins(cluster), indent=2)
    files[FILE_NAME] = f"{text}\n".encode()
    save_together(folder, files.items(), mode=0o600)
    return DataDirectory(folder, cluster)


def _check_addresses(addresses: Sequence[str]) -> None:
    for address in addresses:
        if isinstance(parse_address(address, "", CLIENT, Path()), UnixAddress):
            raise ConfigError(f"{short_repr(address)} is not an address; write it as HOST:PORT")
    if len({*addresses}) < len(addresses):
        raise ConfigError("two servers can't have the same address")


def _check_socket_paths(folder: Path, addresses: Iterable[str]) -> None:
    """Raise ConfigError if no server could listen in this folder."""
    if any(
        ":" not in address and len(os.fsencode(folder / address)) > LONGEST_SOCKET_PATH
        for address in addresses
    ):
        raise ConfigError(
            f"{folder} is too long for the path of a Unix socket; "
            "choose a directory with a shorter path"
        )


def _refuse_earlier_cluster(folder: Path, names: Sequence[ServerId]) -> None:
    for path in (*(folder / name for name in names), *trace_files(folder, names)):
        if path.exists():
            raise ConfigError(
                f"{path} contains the log of an earlier cluster; choose another directory, or "
                "remove it"
            )


def _make_directory(folder: Path) -> None:
    new_folders = [directory for directory in (folder, *folder.parents) if not directory.exists()]
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    for directory in new_folders:
        sync_directory(directory.parent)  # otherwise a power failure could remove the whole cluster
    _check_access(folder)


def _certificates(names: Sequence[ServerId]) -> dict[str, bytes]:
    try:
        # Imported here because it needs trustme, which only clusters with TCP require.
        from raftcore.live.certificates import certificate_files  # noqa: PLC0415
    except ModuleNotFoundError as error:
        raise ConfigError(
            f"certificates need the package {error.name}; pip install trustme"
        ) from None
    return certificate_files(names)


def open_cluster(path: str | Path) -> DataDirectory:
    """Read the cluster file of a data directory.

    Raises ConfigError if there is none, FileError if it is invalid, and OSError.
    """
    folder = check_path(path).absolute()
    try:
        check_file_size(folder / FILE_NAME, "a cluster file")
        text = (folder / FILE_NAME).read_bytes()
    except FileNotFoundError:
        raise ConfigError(
            f"there is no cluster in {folder}; raft-lab live serve --data {path} creates one"
        ) from None
    _check_access(folder)
    cluster = _parse(text, folder / FILE_NAME)
    _check_message_size(cluster.config)
    _check_socket_paths(folder, cluster.servers.values())
    return DataDirectory(folder, cluster)


def open_or_create(
    path: Path,
    size: int | None,
    config: Config | None,
    traced: bool | None,
    voters: int | None,
    adjust_config: Callable[[Config], Config] = lambda config: config,
) -> DataDirectory:
    """Open the cluster in this directory, or create one.

    `adjust_config` applies the caller's settings to a Config, and adapts it to the cluster's nodes.

    Raises ConfigError if an argument conflicts with the existing cluster, FileError and OSError.
    """
    if not (path / FILE_NAME).exists():
        return create_cluster(
            path,
            3 if size is None else size,
            adjust_config(config or DEFAULTS),
            traced=traced is not False,  # None means the default, which is to trace
            voters=voters,
        )
    data = open_cluster(path)
    if size not in (None, len(data.cluster.servers)):
        raise ConfigError(
            f"{path} holds a cluster of {len(data.cluster.servers)} servers, not {size}; choose "
            "another directory for a new one"
        )
    if voters not in (None, data.cluster.voters):
        raise ConfigError(
            f"{path} holds a cluster that began with {data.cluster.voters} voters; use "
            "change_membership"
        )
    saved_config = data.cluster.config
    requested_config = config_as_saved(adjust_config(config or saved_config), saved_config)
    if with_real_links(requested_config) != with_real_links(saved_config):
        raise ConfigError(
            f"{path} holds a cluster with a different configuration; stop all servers before you "
            f"change it in {path / FILE_NAME}"
        )
    is_traced = not data.why_untraced
    if traced not in (None, is_traced):
        raise ConfigError(
            f"{path} holds a cluster that is {'' if is_traced else 'not '}traced, and this can't "
            "change"
        )
    return data


def _parse(text: bytes, name: Path) -> ClusterFile:
    try:
        contents: Any = msgspec.json.decode(text)
        version = contents.get("version") if isinstance(contents, dict) else None
        if version != VERSION:
            raise FileError(
                f"{name} has version {short_repr(version)}, but this program reads version "
                f"{VERSION}"
            )
        cluster = msgspec.convert(contents, ClusterFile)
    except UNREADABLE as error:
        raise FileError(f"{name} is not a cluster file: {describe_damage(error)}") from None
    invalid_names = [server for server in cluster.servers if not is_server_name(server)]
    if invalid_names or not cluster.servers:
        raise FileError(
            f"{name} must name the servers S1, S2 …, but has {short_repr(invalid_names)}"
        )
    if not 1 <= cluster.voters <= len(cluster.servers):
        raise FileError(
            f"{name} must have a number of voters from 1 to {len(cluster.servers)}, but has "
            f"{cluster.voters}"
        )
    # The id is "RANDOM-VOTERS-SESSION_TIMEOUT", with the two settings that must not change. Empty
    # strings stand in for the missing parts of a damaged id.
    id_parts = [*cluster.cluster_id.split("-"), "", ""]
    voters = id_parts[1]
    timeout_ms = id_parts[2]
    if voters != str(cluster.voters):
        raise FileError(
            f"{name} must keep voters={voters}; once the servers have started, use "
            "raft-lab live members to change the membership"
        )
    if timeout_ms != str(cluster.config.session_timeout_ms):
        raise FileError(
            f"{name} must keep session_timeout_ms={timeout_ms}: "
            "what the servers have applied depends on it"
        )
    return cluster


def _check_message_size(config: Config) -> None:
    """Raise ConfigError if servers could send each other messages that are too long."""
    entries_bytes = (
        config.max_bytes_per_message + config.max_entries_per_message * LONGEST_HEAD_BYTES
    )
    longest_bytes = max(entries_bytes, config.snapshot_chunk_bytes) + LONGEST_HEAD_BYTES
    if longest_bytes > MAX_FRAME_BYTES:
        raise ConfigError(
            f"messages could be up to {longest_bytes:,} bytes, but live servers accept at most "
            f"{MAX_FRAME_BYTES:,}; lower max_entries_per_message, max_bytes_per_message or "
            "snapshot_chunk_bytes"
        )


def _check_access(folder: Path) -> None:
    if folder.stat().st_mode & 0o077:
        advice = f"choose another directory, or make this one private: chmod 700 {folder}"
        raise ConfigError(
            f"other users have access to {folder}, so they could use the cluster; {advice}"
        )
