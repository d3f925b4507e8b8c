"""Runs a transcript: a scenario and its expected output in one text file.

tests/transcripts/README.md documents the format.
"""

from itertools import product

from msgspec.structs import replace

from helpers.checked_network import CheckedNetwork
from helpers.raft_network import start_leading_without_no_op
from helpers.transcript_format import Letter, describe_event, describe_messages, describe_server
from raftcore.bugs import PLANTED_BUGS
from raftcore.consensus.node_io import DeadlineReached, ProposeConfChange, ProposeTransfer
from raftcore.consensus.rule_table import Rules
from raftcore.formats.scenario import SMALL_CLUSTER
from raftcore.statemachine.command_text import parse_command
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.membership import Configuration

OUTPUT = "  "
"""Begins each line of output. Every other line is a command, a comment or empty."""

THESIS_RULES = ("pre_vote", "check_quorum", "leader_guard")
CLUSTER_OPTIONS = ("no_op", *THESIS_RULES, "term", "voters", "bug")

LONGEST_WAIT_MS = LATEST_TERM = 1_000_000

UNKNOWN = "no such command for a server that is up; tests/transcripts/README.md lists the commands"


def run_transcript(text: str, bug: str = "") -> str:
    """The transcript with the output that its commands have now.

    `bug`: the number of a planted bug that all servers have.

    Raises ValueError with the line's number for a command that can't be run.
    """
    player = TranscriptPlayer(bug)
    lines: list[str] = []
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith(OUTPUT):
            continue
        lines.append(line)
        command = line.partition("#")[0].split()
        if command:
            try:
                player.execute(command)
            except ValueError as error:
                raise ValueError(f"line {number}, {line}: {error}") from error
            lines += [OUTPUT + output for output in player.take_output()]
    return "\n".join(lines) + "\n"


def _number(text: str, lowest: int, highest: int) -> int:
    if not text.isdecimal() or not lowest <= int(text) <= highest:
        raise ValueError(f"{text!r} must be a whole number from {lowest:,} to {highest:,}")
    return int(text)


class TranscriptPlayer:
    """Executes commands, and reports what has happened since the last report."""

    def __init__(self, bug: str) -> None:
        self._bug = bug
        self._delivered: list[Letter] = []
        self._notes: list[str] = []
        self._down: set[ServerId] = set()
        self._shown: dict[ServerId, str] = {}
        self._events_shown = self._violations_shown = 0

    def execute(self, command: list[str]) -> None:
        """Run one command, given as its words.

        Raises ValueError for one that does not exist or names no server that is up.
        """
        match command:
            case ["cluster", size, *options]:
                self._start_cluster(_number(size, 1, SMALL_CLUSTER), options)
            case _ if not hasattr(self, "_network"):
                raise ValueError("no server runs yet; begin with cluster 3")
            case ["log", names, first_term, *terms]:
                for name in self._servers(names):
                    self._network.write_log(name, [int(term) for term in (first_term, *terms)])
                    self._shown[name] = self._describe(name)
            case ["deliver" | "drop" | "duplicate" | "delay", *where]:
                self._handle_messages(command[0], where)
            case ["crash", names]:
                self._down.update(self._servers(names))
            case ["restart", names]:
                for name in self._servers(names):
                    self._down.discard(name)
                    self._network.restart(name)
                    self._shown[name] = ""  # show what its disk held, changed or not
            case ["wait", duration_ms]:
                self._network.advance_ms(_number(duration_ms, 0, LONGEST_WAIT_MS))
            case [verb, name, *words] if name in self._network.members and name not in self._down:
                self._step(name, verb, words)
            case _:
                raise ValueError(UNKNOWN)

    def _servers(self, names: str) -> list[ServerId]:
        """The servers in a list such as S1,S2. Raises ValueError for one that does not exist."""
        servers = names.split(",")
        for unknown in set(servers) - set(self._network.members):
            raise ValueError(f"no server {unknown!r}; there are {', '.join(self._network.members)}")
        return servers

    def _step(self, name: ServerId, verb: str, words: list[str]) -> None:
        """Let something other than a message happen to a server."""
        network = self._network
        match verb, words:
            case "timeout" | "heartbeat", []:
                if network.is_leader(name) is (verb == "heartbeat"):
                    network.step(name, DeadlineReached())
                else:
                    self._notes.append(
                        f"nothing happens: {name} is {network.state(name).role.value}"
                    )
            case "elect", voters:
                self._elect(
                    name, voters or [voter for voter in network.members if voter not in self._down]
                )
            case "propose", _:
                network.submit(name, parse_command(" ".join(words)))
            case "read", _:
                network.submit(name, parse_command(" ".join(["GET", *words])))
            case "transfer", [target]:
                network.step(name, ProposeTransfer(target))
            case "membership", [voters, *learners]:
                network.step(
                    name,
                    ProposeConfChange(
                        Configuration(tuple(voters.split(",")), learners=tuple(learners))
                    ),
                )
            case "snapshot", []:
                network.compact(name, network.stores[name].snapshot_data())
            case _:
                raise ValueError(UNKNOWN)

    def _elect(self, name: ServerId, voters: list[ServerId]) -> None:
        """Let a server start elections among these servers, the second one because the first term
        may not be new to them.
        """
        self._network.advance_ms(self._network.config.election_timeout_ms[1])
        for _ in range(2):
            if not self._network.is_leader(name):
                self._network.campaign(name, " ".join(voters))

    def _start_cluster(self, size: int, options: list[str]) -> None:
        """Start servers with Figure 2's rules, those that `options` name besides, and the planted
        bug.
        """
        values = {name: value for name, _, value in (option.partition("=") for option in options)}
        for unknown in values.keys() - CLUSTER_OPTIONS:
            raise ValueError(f"no option {unknown}; there are {', '.join(CLUSTER_OPTIONS)}")
        bug = self._bug or values.get("bug")
        if bug and bug not in PLANTED_BUGS:
            raise ValueError(f"no planted bug {bug}; docs/use/reference/planted_bugs.md lists them")
        rules = Rulebook.of(PLANTED_BUGS[bug].rules).everywhere if bug else Rules()
        if "no_op" not in values:
            rules = replace(rules, start_leading=start_leading_without_no_op)
        config = Config(snapshot_every=0, **{rule: rule in values for rule in THESIS_RULES})
        voters, term = (
            _number(values.get("voters", str(size)), 1, size),
            _number(values.get("term", "0"), 0, LATEST_TERM),
        )
        self._network = CheckedNetwork(size, voters, term, rules, config)
        self._shown = {name: self._describe(name) for name in self._network.members}

    # ---- messages

    def _handle_messages(self, verb: str, where: list[str]) -> None:
        """Deliver, drop, duplicate or delay messages in flight.

        Between named servers, answers are delivered too, until none is left.
        """
        network = self._network
        chosen = self._in_flight(where)
        if not chosen:
            self._notes.append("nothing happens: no such message is in flight")
        while chosen:
            for letter in chosen:
                if verb != "duplicate":
                    network.messages.remove(letter)
                if verb in ("duplicate", "delay"):
                    network.messages.append(letter)
                if verb == "deliver" and letter[1] not in self._down:
                    self._delivered.append(letter)
                    network.step(letter[1], letter[2])
            chosen = (
                self._in_flight(where) if verb == "deliver" and "->" not in "".join(where) else []
            )

    def _in_flight(self, where: list[str]) -> list[Letter]:
        """The messages between these servers or, for "S1->S2,S3", the oldest on each of these
        links.
        """
        messages = self._network.messages
        if "->" not in "".join(where):
            names = where or self._network.members
            return [letter for letter in messages if letter[0] in names and letter[1] in names]
        links = [
            (source, target)
            for link in where
            for source, target in product(*(ends.split(",") for ends in link.split("->")))
        ]
        oldest = [
            next((letter for letter in messages if letter[:2] == link), None) for link in links
        ]
        return [letter for letter in oldest if letter]

    # ---- output

    def take_output(self) -> list[str]:
        """What has happened: messages, events, the new state of each server that changed, broken
        invariants.
        """
        network = self._network
        replies = [letter for letter in network.messages if letter[1] not in network.members]
        network.messages = [letter for letter in network.messages if letter not in replies]
        messages, self._delivered = self._delivered + replies, []
        notes, self._notes = self._notes, []
        events = network.events[self._events_shown :]
        violations = network.monitor.violations[self._violations_shown :]
        self._events_shown += len(events)
        self._violations_shown += len(violations)
        before, self._shown = self._shown, {name: self._describe(name) for name in network.members}
        return [
            *notes,
            *describe_messages(messages),
            *filter(None, map(describe_event, events)),
            *(state for name, state in self._shown.items() if state != before[name]),
            *(
                f"VIOLATION of {violation.property}: {violation.sentence}"
                for violation in violations
            ),
        ]

    def _describe(self, name: ServerId) -> str:
        return (
            f"{name}: down"
            if name in self._down
            else describe_server(self._network.state(name), self._network.configuration)
        )
