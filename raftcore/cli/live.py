"""The commands of `raft-lab live`, which start real servers and act as their client.

`serve`, `create` and `server` set up or run servers. The other commands are clients. Each command's
function takes the parsed arguments, and returns the exit code.
"""

import argparse
import asyncio
import json
import logging
import shlex
import signal
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, get_type_hints
from warnings import catch_warnings

import msgspec

from raftcore._support.console import unattended
from raftcore._support.reprs import shortened
from raftcore.cli.subcommands import Subcommands
from raftcore.errors import ConfigError, ControlError, UnknownOutcomeError
from raftcore.live.client import LiveClient, execute
from raftcore.live.cluster_file import DEFAULTS, FILE_NAME, create_cluster, open_cluster
from raftcore.live.json_log import JsonLines
from raftcore.live.wire import Status
from raftcore.statemachine.command_text import (
    ABSENT,
    check_absent_spelling,
    format_command,
    parse_shell_value,
)
from raftcore.vocabulary.basic_types import Role, ServerId
from raftcore.vocabulary.commands import (
    VERBS,
    Append,
    Cas,
    Command,
    Get,
    failure_reason,
)
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.values import decode_value, encode_value

if TYPE_CHECKING:
    from raftcore.live.live_cluster import LiveCluster

# Exit codes, besides those of `raftcore.cli.main`.
DONE = 0
FAILED = 1
"""The command was executed, but had no effect or found no value."""
NO_ANSWER = 3
"""The command's outcome is unknown."""

# Limits for times on the command line.
SHORTEST_S = 0.001
LONGEST_S = 1e6

POLL_S = 0.2
"""The time between checks that all servers are running."""


def add_commands(commands: Subcommands) -> None:
    """Add the commands of `raft-lab live` to the parser."""
    command = _add_command(commands, "serve", "start a cluster on this machine", _serve)
    command.add_argument(
        "--servers",
        type=int,
        default=None,
        metavar="N",
        help="number of servers of a new cluster (3)",
    )
    command.add_argument(
        "--voters",
        type=int,
        default=None,
        metavar="N",
        help="how many of them are members initially (all)",
    )
    command.add_argument(
        "--trace",
        action="store_true",
        default=None,
        help="record all events of a new cluster, for recordings",
    )
    _add_settings(command)
    command = _add_command(
        commands, "create", "prepare a cluster on several machines, with certificates", _create
    )
    command.add_argument(
        "addresses", nargs="+", metavar="HOST:PORT", help="the address of each server, S1 first"
    )
    command.add_argument(
        "--voters",
        type=int,
        default=None,
        metavar="N",
        help="how many of them are members initially (all)",
    )
    _add_settings(command)
    command = _add_command(commands, "server", "start one server of a cluster", _server)
    command.add_argument("--id", required=True, metavar="S1", help="its name")
    command.add_argument(
        "--until-eof",
        action="store_true",
        help="stop when standard input closes, as it does when the parent process exits",
    )
    # the open file in which a LiveCluster passes its rules and nodes
    command.add_argument("--rules-from", type=int, help=argparse.SUPPRESS)
    # Each command of the store, such as `set`, takes its fields as positional arguments. A read's
    # `mode` is left out, and `expected` is the value that `cas` compares with.
    for name, kind in VERBS.items():
        command = _add_client_command(commands, name.lower(), kind.verb.summary, _execute)
        for field in kind.__struct_fields__:
            if field == "expected":
                command.add_argument(field, help=f"{ABSENT} for a key without a value")
            elif field != "mode":
                command.add_argument(field)
        command.set_defaults(kind=kind)
    command = _add_client_command(
        commands, "watch", "print the value of a key, and again whenever it changes", _watch
    )
    command.add_argument("key")
    command = _add_client_command(
        commands, "bench", "measure how many commands the cluster executes", _bench
    )
    command.add_argument(
        "--clients",
        type=int,
        default=8,
        metavar="N",
        help="number of clients, each sending one command at a time (8)",
    )
    command.add_argument("--seconds", type=_seconds, default=5.0, metavar="S", help="duration (5)")
    command = _add_client_command(
        commands, "members", "change which servers have a vote", _change_membership
    )
    command.add_argument(
        "voters", nargs="+", metavar="S1", help="all the servers that should have a vote"
    )
    command.add_argument(
        "--learners",
        nargs="+",
        default=[],
        metavar="S4",
        help="servers that should receive the log without a vote",
    )
    command.add_argument(
        "--force",
        action="store_true",
        help=(
            "even if no majority of these voters can be reached; the cluster stops until a "
            "majority can"
        ),
    )
    _add_client_command(commands, "status", "print the state of each server", _status)


def _add_command(
    commands: Subcommands,
    name: str,
    summary: str,
    run: Callable[[argparse.Namespace], int],
) -> argparse.ArgumentParser:
    command = commands.add_parser(
        name, help=summary, description=f"{summary[0].upper()}{summary[1:]}."
    )
    data_help = "the cluster's data directory, or the Unix socket of a server in it (raft-data)"
    command.add_argument(
        "--data", type=_data_directory, default=Path("raft-data"), metavar="DIR", help=data_help
    )
    command.set_defaults(run=run)
    return command


def _add_client_command(
    commands: Subcommands,
    name: str,
    summary: str,
    run: Callable[[argparse.Namespace], int],
) -> argparse.ArgumentParser:
    command = _add_command(commands, name, summary, run)
    command.add_argument(
        "--limit",
        type=_seconds,
        default=10.0,
        metavar="SECONDS",
        help="how long to wait for an answer (10)",
    )
    return command


def _add_settings(command: argparse.ArgumentParser) -> None:
    set_help = (
        "a setting for a new cluster, such as heartbeat_ms=20 or election_timeout_ms=150,300; "
        "help(raftcore.Config) explains them all"
    )
    command.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help=set_help)


def _data_directory(text: str) -> Path:
    path = Path(text)
    host, _, port = text.rpartition(":")
    if host and "/" not in host and port.isdecimal() and not path.exists():
        raise argparse.ArgumentTypeError(
            f"{text} is an address, and its servers accept only clients with a certificate; name "
            "the directory that contains cluster.json, authority.pem and client.pem from "
            "raft-lab live create"
        )
    return path.parent if path.suffix == ".sock" else path


def _config(settings: Sequence[str]) -> Config | None:
    """The Config for these NAME=VALUE settings, or None if there are none. Raises ConfigError."""
    kinds = get_type_hints(Config)
    values = dict[str, Any]()
    for setting in settings:
        name, equals, text = setting.partition("=")
        if not equals:
            raise ConfigError(f"{setting} is not a setting; write it as NAME=VALUE")
        values[name] = text.split(",") if "," in text else text
        with suppress(msgspec.ValidationError):  # Config says what is wrong
            values[name] = msgspec.convert(values[name], kinds.get(name, Any), strict=False)
    return DEFAULTS.replace(**values) if values else None


def _seconds(text: str) -> float:
    seconds = float(text)
    if not SHORTEST_S <= seconds <= LONGEST_S:
        raise argparse.ArgumentTypeError(
            f"{text} is not between {SHORTEST_S:g} and {LONGEST_S:g} seconds"
        )
    return seconds


def _print(line: str) -> None:
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()


def _print_error(sentence: str) -> None:
    sys.stderr.write(f"{sentence}\n")


# ---- servers


def _serve(args: argparse.Namespace) -> int:
    # Imported here, since it loads the checks, which the other commands don't need.
    from raftcore.live.live_cluster import LiveCluster  # noqa: PLC0415

    # Let SIGTERM raise KeyboardInterrupt, so that it stops the servers as Ctrl-C does.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    is_new = not (args.data / FILE_NAME).exists()
    # For an existing cluster, None keeps its setting.
    trace = bool(args.trace) if is_new else args.trace
    with catch_warnings(record=True) as warnings:
        cluster = LiveCluster(
            args.servers,
            data=args.data,
            config=_config(args.set),
            trace=trace,
            voters=args.voters,
        )
    with cluster:
        for warning in warnings:
            _print_error(str(warning.message))
        names = ", ".join(filter(cluster.is_running, cluster.server_ids))
        _print(f"Ready: {names}. Their data is in {cluster.data}. Press Ctrl-C to stop.")
        _print(f"Try: raft-lab live set x 1 --data {shlex.quote(str(args.data))}")
        try:
            _report_exits(cluster)
        except KeyboardInterrupt:
            return DONE
    _print_error("all servers have exited")
    return FAILED


def _report_exits(cluster: "LiveCluster") -> None:
    """Report each server that exits, until none is running."""
    running_servers = [*filter(cluster.is_running, cluster.server_ids)]
    while running_servers:
        time.sleep(POLL_S)
        for server in [server for server in running_servers if not cluster.is_running(server)]:
            running_servers.remove(server)
            _print_error(f"{server} has exited; {cluster.data / server}.log may say why")


def _create(args: argparse.Namespace) -> int:
    if (args.data / FILE_NAME).exists():
        raise ConfigError(f"{args.data} already holds a cluster; choose another directory")
    create_cluster(
        args.data,
        len(args.addresses),
        _config(args.set) or DEFAULTS,
        addresses=args.addresses,
        voters=args.voters,
    )
    _print(f"{args.data} is ready to be copied to each machine.")
    return DONE


def _server(args: argparse.Namespace) -> int:
    from raftcore.live.server_process import serve  # noqa: PLC0415  clients need no server

    output = logging.StreamHandler()
    output.setFormatter(JsonLines(args.id))
    logging.basicConfig(level=logging.INFO, handlers=[output])
    with unattended(), asyncio.Runner(loop_factory=_fastest_loop()) as runner:
        return runner.run(serve(open_cluster(args.data), args.id, args.until_eof, args.rules_from))


def _fastest_loop() -> Callable[[], asyncio.AbstractEventLoop] | None:
    """The event loop of uvloop if it is installed; None for asyncio's own."""
    try:
        import uvloop  # noqa: PLC0415  optional
    except ImportError:
        return None
    return uvloop.new_event_loop


# ---- clients


def _field_text(kind: type, field: str, word: str) -> str | None:
    """Convert a word on the command line to this field of a command. Only values are encoded."""
    if field == "expected" and word.upper() == ABSENT:
        check_absent_spelling(word)
        return None
    return word if field == "key" else parse_shell_value(word, keeps_spelling=kind is Append)


def _execute(args: argparse.Namespace) -> int:
    names = [name for name in args.kind.__struct_fields__ if name != "mode"]
    fields = [_field_text(args.kind, name, getattr(args, name)) for name in names]
    return asyncio.run(_ask(args, args.kind(*fields)))


async def _ask(args: argparse.Namespace, command: Command) -> int:
    async with LiveClient(args.data, limit_ms=args.limit * 1_000) as client:
        try:
            answer = await execute(client, command)
        except OSError as error:  # the client could not write its recording
            _print_error(f"{error}{_unknown_effect(command)}")
            return NO_ANSWER
        servers = await client.status() if answer.ok is None else {}
    if answer.ok is None:
        _print_error(_no_answer(command, servers))
        return NO_ANSWER
    return _print_answer(answer)


def _print_answer(answer: Completed) -> int:
    command = answer.command
    if not answer.ok:
        if isinstance(command, Append):
            reason = "the value would be too long"
        elif not isinstance(command, Cas):
            reason = failure_reason(command) or "it was refused"
        elif answer.value is None:
            reason = "it has no value"
        else:
            reason = f"its value is {json.dumps(decode_value(answer.value), ensure_ascii=False)}"
        _print_error(f"{shortened(format_command(command))} changed nothing: {reason}")
        return FAILED
    if isinstance(command, Get) and answer.value is None:
        _print_error(f"{command.key} has no value")
        return FAILED
    if answer.value is not None:
        _print(answer.value)
    return DONE


def _no_answer(command: Command, servers: Mapping[ServerId, Status | None]) -> str:
    """What is wrong with the cluster, and what that means for the command."""
    why = _why_no_answer(servers)
    return f"no answer to {shortened(format_command(command))}: {why}{_unknown_effect(command)}"


def _unknown_effect(command: Command) -> str:
    if isinstance(command, Get):
        return ""
    return ". It is unknown whether the command was, or will be, executed"


def _why_no_answer(servers: Mapping[ServerId, Status | None]) -> str:
    # Servers may disagree about the voters, so take the longest list. Without any list, assume
    # that all are voters. A server that can't be reached has the status None.
    voter_lists = [status.configuration.all_voters for status in servers.values() if status]
    voters = max(voter_lists, key=len, default=()) or tuple(servers)
    reachable_voters = [server for server in voters if servers.get(server)]
    majority = len(voters) // 2 + 1
    if len(reachable_voters) < majority:
        return (
            f"only {len(reachable_voters)} of {len(voters)} servers can be reached, "
            f"and a leader needs {majority}"
        )
    return "no server answered in time" if _has_leader(servers) else "there is no leader now"


def _has_leader(servers: Mapping[ServerId, Status | None]) -> bool:
    return any(status and status.role is Role.LEADER for status in servers.values())


def _watch(args: argparse.Namespace) -> int:
    return asyncio.run(_print_values(args))


async def _print_values(args: argparse.Namespace) -> int:
    absent = object()
    async with LiveClient(args.data, limit_ms=args.limit * 1_000) as client:
        try:
            async with asyncio.timeout(args.limit) as limit:
                async for value in client.watch(args.key, _print_error, default=absent):
                    limit.reschedule(None)  # the time limit applies only to the first value
                    _print("(no value)" if value is absent else encode_value(value))
        except TimeoutError:
            _print_error(_no_answer(Get(args.key), await client.status()))
            return NO_ANSWER
    return DONE


def _bench(args: argparse.Namespace) -> int:
    if args.clients < 1:
        raise ConfigError(f"a measurement needs at least one client, not {args.clients}")
    from raftcore.live.benchmark import measure  # noqa: PLC0415  statistics take long to import

    measurement = asyncio.run(measure(args.data, args.clients, args.seconds, args.limit * 1_000))
    _print(str(measurement))
    return FAILED if measurement.unanswered else DONE


def _change_membership(args: argparse.Namespace) -> int:
    # A repeated name is probably a typing mistake: "S1 S2 S2" for "S1 S2 S3" would remove S3.
    for names in (args.voters, args.learners):
        if duplicates := [name for name in names if names.count(name) > 1]:
            raise ConfigError(
                f"{duplicates[0]} is named twice, so another server may be missing; name each once"
            )
    try:
        uncertainty = asyncio.run(_request_membership(args))
    except ControlError as refusal:
        _print_error(str(refusal))
        return FAILED
    if uncertainty:
        _print_error(uncertainty)
        return NO_ANSWER
    _status(args)
    return DONE  # even if a leader that removed itself has no successor yet


async def _request_membership(args: argparse.Namespace) -> str:
    """Change the membership. Returns why its outcome is unknown, or ""."""
    # the client's own limit is later, so that the exit code does not depend on which comes first
    async with LiveClient(args.data, limit_ms=(args.limit + 1) * 1_000) as client:
        try:
            await asyncio.wait_for(
                client.change_membership(args.voters, args.learners, force=args.force),
                args.limit,
            )
        except UnknownOutcomeError as error:
            return str(error)
        except TimeoutError:
            servers = await client.status()
            return (
                "it is unknown whether the change was, or will be, made: "
                f"{_why_no_answer(servers)}; raft-lab live status shows its progress"
            )
    return ""


def _status(args: argparse.Namespace) -> int:
    servers = asyncio.run(_ask_status(args.data))
    _print(
        f"{'server':8}{'role':11}{'member':9}{'term':>6}"
        f"{'log':>11}{'committed':>11}{'applied':>11}{'process':>11}"
    )
    for server, status in servers.items():
        _print(f"{server:8}{_status_line(status)}")
    return DONE if _has_leader(servers) else FAILED


async def _ask_status(data: Path) -> dict[ServerId, Status | None]:
    async with LiveClient(data) as client:
        return await client.status()


def _membership_text(status: Status) -> str:
    """The column "member": whether the server's own configuration has it as a voter or learner."""
    if status.server in status.configuration.all_voters:
        return "voter"
    return "learner" if status.server in status.configuration.learners else "no"


def _status_line(status: Status | None) -> str:
    if status is None:
        return "does not answer"
    numbers = (status.last_index, status.commit_index, status.applied_index, status.process_id)
    number_cells = "".join(f"{number:>11}" for number in numbers)
    return f"{status.role.value:11}{_membership_text(status):9}{status.term:>6}{number_cells}"
