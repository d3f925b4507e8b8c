"""Claims that only a told run makes: what it leaves out between two moments, and all logs."""

import re

from wording import moment_claims
from wording.account import Account
from wording.claims import Claims, names, need
from wording.client_claims import COMMAND, have_an_entry, need_command
from wording.scene import Scene

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.extension_messages import PreVote

claim = Claims(moment_claims.claim)


class Gap(Scene):
    """The scene of a passage, which knows where the previous told moment ends, and what is told."""

    def __init__(self, account: Account, span: range, previous_end: int, told: set[int]) -> None:
        super().__init__(account, span.start, span.stop)
        self.previous_end = previous_end
        self._told = told

    def is_left_out(self, position: int) -> bool:
        """Whether an event up to the end of this moment has not been told or counted yet."""
        last = self.account.moment(self.begin + 1)[1]
        return self.previous_end < position <= last and position not in self._told

    def left_out(self, kind: type) -> list[ev.Event]:
        events = [it for name in ("", *self.servers) for it in self.account.events(kind, name)]
        return [it for at, it in events if self.is_left_out(at)]

    def between(self, kind: type) -> list[tuple[int, ev.Event]]:
        events = [it for name in ("", *self.servers) for it in self.account.events(kind, name)]
        return [(at, it) for at, it in dict(events).items() if self.previous_end < at <= self.begin]

    def committed_writes(self) -> list:
        """The commands of the entries that a server commits beyond all earlier commits."""
        account = self.account
        commits = sorted(
            (at, it) for name in self.servers for at, it in account.events(ev.Committed, name)
        )
        highest = 0
        commands = []
        for at, commit in commits:
            if self.is_left_out(at):
                log = account.servers[at][commit.server].log
                commands += [entry.command for entry in log[highest : commit.index]]
            highest = max(highest, commit.index)
        kinds = "Set", "Delete", "Append", "Cas", "Call"
        return [command for command in commands if type(command).__name__ in kinds]


def _need_count(said: int, found: list) -> None:
    need(said == len(found), f"there are {len(found)}")


@claim(r"<N> writes are committed")
def counts_writes(gap: Gap, count: int) -> None:
    _need_count(count, gap.committed_writes())


@claim(rf"{COMMAND}(?: and {COMMAND})? <is> committed")
def names_writes(gap: Gap, *texts: str | None) -> None:
    said = list(filter(None, texts))
    _need_count(len(said), gap.committed_writes())
    for command, text in zip(gap.committed_writes(), said, strict=True):
        need_command(command, text)


@claim(r"<N> reads? <is> answered")
def counts_reads(gap: Gap, count: int) -> None:
    answers = [it for it in gap.left_out(ev.Completed) if it.ok]
    _need_count(count, [it for it in answers if type(it.command).__name__ == "Get"])


@claim(r"<N> commands? <is> given up")
def counts_unknown_outcomes(gap: Gap, count: int) -> None:
    _need_count(count, [it for it in gap.left_out(ev.Completed) if it.ok is None])


@claim(r"<N> elections are started")
def counts_elections(gap: Gap, count: int) -> None:
    _need_count(
        count, [it for _, it in gap.between(ev.RoleChanged) if it.role.value == "candidate"]
    )


@claim(r"<N> rounds of pre-votes are started")
def counts_pre_votes(gap: Gap, count: int) -> None:
    flights = [it for name in gap.servers for it in gap.account.flights(None, name, PreVote)]
    times = gap.account.times
    rounds = {(it.source, it.message.asked_ms) for it in flights}
    found = [it for it in rounds if times[gap.previous_end] < it[1] < times[gap.end]]
    # A round leaves no message if its server crashes during a sync, or is the only voter.
    need(len(found) <= count <= len(found) + len(gap.servers), f"there are {len(found)}")


@claim(r"<N> snapshots? <is> taken")
def counts_snapshots(gap: Gap, count: int) -> None:
    _need_count(count, gap.left_out(ev.SnapshotTaken))


@claim(r"<N> messages? <is> disturbed by hand")
def counts_disturbances(gap: Gap, count: int) -> None:
    actions = [it.action for _, it in gap.between(ev.Acted) if hasattr(it.action, "message")]
    _need_count(count, [it for it in actions if type(it).__name__ != "ReleaseMessage"])


@claim(r"In the end, ([^.]*)\.")
def names_all_leaders(gap: Gap, text: str) -> None:
    leaders = {(it.name, str(it.term)) for it in gap.servers.values() if it.role == "leader"}
    need(set(re.findall(r"(S\d+) leads term (\d+)", text)) == leaders, f"these lead: {leaders}")


@claim(r"<S>'s last entry, <N>, is on (?:all servers|<TO>)")
def have_the_last_entry(gap: Gap, name: str, index: int, said: set[str] | None) -> None:
    need(len(gap.about(name).log) == index, "its log ends elsewhere")
    have_an_entry(gap, said, index)
    need((said or gap.servers.keys()) == gap.holders(gap.me, index), "others have it too")


@claim(r"<S> appends <N> more entr(?:y|ies)")
def counts_appends(gap: Gap, name: str, count: int) -> None:
    appends = [(at, it) for at, it in gap.between(ev.EntriesAppended) if it.server == name]
    own = [it for at, it in appends if gap.account.servers[at][it.server].role == "leader"]
    _need_count(count, [entry for append in own for entry in append.entries])


@claim(r"(?:Now|At first,) ((?:all|S\d)[^.]*?(?:\"|log)[^.]*)\.")
def describes_logs(gap: Gap, text: str) -> None:
    for part in text.split("; "):
        subject, _, log = re.split(r" (has|have) ", part, maxsplit=1)
        for name in names(subject) or gap.servers:
            server = gap.servers[name]
            if match := re.match(r"a log that ends with entry ([\d,]+) of term (\d+)", log):
                said = int(match[2]), int(match[1].replace(",", ""))
                need(server.log_end == said, f"{name}'s log ends with {server.log_end}")
            else:
                terms = log.split('"')[1].split() if log.startswith('"') else []
                true_terms = [str(entry.term) for entry in server.log]
                need(terms == true_terms, f"{name} has {true_terms}")
