"""Reads the clicks of a lab's instruction from its notebook, and makes exactly those.

    reader = Reader(LAB, "until the log of `S1` changes")  # any words of the instruction
    reader.follow("changes")  # the clicks up to these words
    assert reader.sentence == Mentions("S1 deletes entry 2")
    reader.follow()  # the rest

The lab is that of the nearest cell above the instruction. A button or a condition that the tables
below lack is an error, and so is a violated property that no lab has introduced so far.
"""

import json
import re
from collections.abc import Callable
from functools import cache
from typing import Any

from helpers.student import LONGEST_WAIT_MS, MOST_STEPS, Student
from raftcore._support.lab_files import LABS
from raftcore.vocabulary.messages import AppendEntries, RequestVote

REACTION_MS = 50
"""How long a lab that plays goes on before the next click: a second at the default speed."""

CLICK = re.compile(
    r"\*\*(?P<button>[^*]+)\*\*(?P<menu> menu)?"
    r"|(?P<rerun>[Rr]un (?:the cell|it) again)"
    r"|(?P<repeat>do both \*again\*)"
    r"|(?P<wait>Wait)"
    r"|(?P<pause>, pause\b)"
    r"|(?P<submit>submit `[^`]+`)"
    r"|(?P<restart>\*Restart S\d\*|restart `S\d` and `S\d`)"
    r"|[Dd]eliver(?:ing)? [^.]*?(?P<delivery>requests|`AppendEntries`|those)"
)
NO_CLICKS = {
    *("More …", "Server", "Members", "Partition", "Choose the sides …", "Panels", "Messages"),
    *("Checks", "kvStore", "L", "Why?", "Why no leader?", "Undo", "to leader", "client's guess"),
    *("Explain:", "Predict:"),
}
"""Words in bold that only open or name something."""

SERVER_BUTTONS: dict[str, tuple[str, dict[str, Any]]] = {
    "Time out": ("TimeOut", {}),
    "Crash": ("Crash", {}),
    "Kill": ("Crash", {"power_loss": False}),
    "Restart": ("Restart", {}),
    "Snapshot": ("TakeSnapshot", {}),
}

CONDITION = re.compile(
    r"(?:^[^.?]*?\buntil|\. When|\. Pause when) (?!the lab stops)(.+?)(?:[.:]|, (?!but|too)|$)"
)


def _has_changed(reader: Reader, server: str) -> bool:
    return reader.logs[server] != reader.earlier_logs[server]


def _has_replaced(reader: Reader, server: str) -> bool:
    return not reader.logs[server].startswith(reader.earlier_logs[server])


def _are_equal(reader: Reader, *servers: str) -> bool:
    return len({reader.logs[server] for server in servers or reader.logs}) == 1


def _stores_with(reader: Reader, value: str) -> int:
    return sum(value in server.encoded_store.values() for server in reader.view.servers.values())


def _says(pattern: str) -> Callable[..., object]:
    return lambda reader, *words: re.search(pattern.format(*words), reader.sentence)


CONDITIONS: dict[str, Callable[..., object]] = {
    r"there is a leader|(?:one|it) has an L": lambda it: it.leaders,
    r"there is a new leader": lambda it: it.leaders.items() - it.earlier_leaders.items(),
    r"there are two leaders|two servers have an L": lambda it: len(it.leaders) == 2,
    r"only one server has an L": lambda it: len(it.leaders) == 1,
    r"the leader loses its L|it is a follower again": lambda it: not it.leaders,
    r"(S\d) (?:leads|has an L)": lambda it, name: name in it.leaders,
    r"a server leads term (\d)": lambda it, term: int(term) in it.leaders.values(),
    r"(C\d) (?:has its (?:ok|answer)(?:, too)?|is told a value)": lambda it, client: (
        client not in it.view.pending
    ),
    r"two stores (?:in kvStore )?have (?:x = )?(\w+)": lambda it, text: _stores_with(it, text) > 1,
    r"(S\d) has the values": lambda it, name: it.view.servers[name].encoded_store,
    r"the log of (S\d) changes": _has_changed,
    r"(S3) appends it": _has_changed,
    r"(S\d) deletes (?:an entry|entries)": _has_replaced,
    r"a server deletes entries": lambda it: any(_has_replaced(it, name) for name in it.logs),
    r"entry 2 changes there(?: too)?": lambda it: _has_replaced(it, it.receiver),
    r"(?:all|the) logs are equal": _are_equal,
    r"the logs of S2 to S5 are equal": lambda it: _are_equal(it, "S2", "S3", "S4", "S5"),
    r"the two logs match": lambda it: _are_equal(it, it.sender, it.receiver),
    r"it has entry 2, but not entry 3": lambda it: len(it.logs[it.receiver].split()) == 2,
    r"both have its entry of term (\d)": lambda it, term: it.logs[it.receiver].endswith(term),
    r"(S\d) commits": lambda it, name: it.view.servers[name].commit_index > 1,
    r"three have refused": lambda it: sum("refuses" in text for text in it.sentences) == 3,
    r"a check fails": _says("is violated"),
    r"the change is complete": _says("is complete"),
    r"a follower applies it": _says("learns from .* applies"),
    r"(?:an|the) answer is lost": _says("is lost"),
    r"(C\d) tries another server": _says("{} .* tries"),
    r"(S\d) becomes a candidate": _says("{}.* becomes a candidate"),
    r"S1 sends (S\d) something other than entries": _says("{} needs .* snapshot"),
}
"""What an instruction may wait for, without Markdown, and how the screen shows it."""


class Reader(Student):
    """A student who does what an instruction says, and nothing else.

    Args:
        choice: The servers that the student picks where the text leaves that open.
        setup: The code of the earlier cells that the lab's cell needs.
    """

    def __init__(
        self, lab: str, words: str, slice_ms: float = 1.0, choice: str = "", setup: str = ""
    ) -> None:
        self._lab = lab
        code, self._text = _instruction(lab, words)
        self._code = f"{setup}\n{code}"
        self._choice = choice.split()
        self._clicks = [
            click
            for click in CLICK.finditer(self._text)
            if click["button"] not in NO_CLICKS and not click["menu"]
        ]
        self.sentences: list[str] = []
        """What the lab said at each step and stop of the latest `follow`."""
        self.sender = ""
        """The server that was last timed out. It is the one whose messages are delivered."""
        self.receiver = ""
        super().__init__(self._code, slice_ms)

    def follow(self, words: str = "") -> list[str]:
        """Make the clicks up to the next occurrence of these words, or all. Returns `sentences`."""
        end = len(self._text)
        if words:
            end = self._text.index(words, self._clicks[0].start()) + len(words)
        self.sentences = []
        while self._clicks and self._clicks[0].start() < end:
            self._make(self._clicks.pop(0))
        return self.sentences

    def _make(self, click: re.Match[str]) -> None:
        end_ms = self.view.at_ms + REACTION_MS
        if self.is_playing:
            self.play_until(lambda: not self.is_playing or self.view.at_ms >= end_ms)
        self.earlier_logs = self.logs
        self.earlier_leaders = self.leaders
        before = self._text[: click.start()]
        after = self._text[click.end() : self._clicks[0].start() if self._clicks else None]
        button = click["button"]
        if button in ("›", "‹"):
            command = "NextNotable" if button == "›" else "PreviousNotable"
            self._repeat(lambda: self.click(command), after)
        elif button == "Play" or click["wait"]:
            self._play(after)
        elif click["pause"]:
            self.click("PauseRun")
        elif button == "Submit" or click["submit"]:
            self._submit(before + click[0])
        elif button in SERVER_BUTTONS:
            self._click_server_button(button, before)
        elif click["repeat"]:
            self._click_server_button("Time out", before)
        elif click["restart"]:
            for server in re.findall(r"S\d", click[0]):
                self.click("Restart", server=server)
        elif click["delivery"]:
            self._deliver(RequestVote if click["delivery"] == "requests" else AppendEntries, after)
        elif click["rerun"]:
            self._run_again(before)
        else:
            self._click_other(button)

    def _condition(self, after: str) -> Callable[[], object] | None:
        """What the text after a click waits for, if anything."""
        phrase = CONDITION.search(re.sub(r"[*`]", "", after))
        if phrase is None:
            return None
        for pattern, condition in CONDITIONS.items():
            if match := re.fullmatch(pattern, phrase[1].strip()):
                return lambda: condition(self, *match.groups())
        raise AssertionError(f"add “{phrase[1]}” to CONDITIONS")

    def _read_sentence(self) -> None:
        self.sentences.append(self.sentence)
        if violated := re.match(r"([\w ]+) is violated", self.sentences[-1]):
            assert violated[1].lower() in _text_up_to(self._lab), "no lab has introduced it"

    def _repeat(self, act: Callable[[], None], after: str) -> None:
        """Act until the text's condition holds, or once if there is none."""
        is_reached = self._condition(after)
        for _ in range(MOST_STEPS):
            act()
            self._read_sentence()
            if is_reached is None or is_reached():
                return
        raise AssertionError(f"{MOST_STEPS} clicks don't get there: {self.sentences}")

    def _play(self, after: str) -> None:
        """Without a condition, the student watches until the lab stops, or for 20 seconds."""
        is_reached = self._condition(after)
        end_ms = self.view.at_ms + LONGEST_WAIT_MS - self._slice_ms
        if is_reached and re.search(r"whenever|again until", after):
            self._repeat(self.play_to_stop, after)
            return
        if is_reached:
            self.play_until(is_reached)
        else:
            self.click("PlayRun")
            self.play_until(lambda: not self.is_playing or self.view.at_ms >= end_ms)
        self._read_sentence()

    def _submit(self, before: str) -> None:
        text = re.findall(r"`([A-Z]{3,} [^`]+)`", before)[-1]
        through = None if "client's guess" in before else self.view.leader
        if named := re.search(r"\*to (S\d)", before):
            through = named[1]
        self.click("SubmitText", client="C1", text=text, through=through)

    def _click_server_button(self, button: str, before: str) -> None:
        named = re.findall(r"`(S\d)`|click (it|a server),", before)[-1]
        if named[1] == "it":
            [server] = self.leaders
        else:
            server = named[0] or self._choice[0]
        command, fields = SERVER_BUTTONS[button]
        if command == "TimeOut":
            self.sender = server
        self.click(command, server=server, **fields)

    def _deliver(self, kind: type, after: str) -> None:
        """Deliver the newest message of this kind to each server named, in a lab that plays."""

        def deliver() -> None:
            waiting = [
                sent.id
                for sent in self.view.messages.values()
                if (sent.source, sent.target) == (self.sender, self.receiver)
                and isinstance(sent.message, kind)
            ]
            self.click("ReleaseMessage", message=max(waiting))
            self.play_for(REACTION_MS)

        receivers = re.findall(r"S\d", re.split(r"\.|until", after)[0])
        for receiver in receivers or self._choice:
            self.receiver = receiver
            self._repeat(deliver, after)

    def _run_again(self, before: str) -> None:
        """Run the cell again, after the change that the text has asked for."""
        for name, value in re.findall(r"[Ss]et `(\w+ ?= ?)(\w+)`", before):
            self._code = re.sub(rf"\b{name}\w+", name + value, self._code)
        if "remove one character" in before:
            self._code = self._code.replace(">=", ">")
        super().__init__(self._code, self._slice_ms)

    def _click_other(self, button: str) -> None:
        match button:
            case "Heal":
                self.click("Heal")
            case "Reveal":
                self.click("CoverFates", is_covered=False)
            case "Why no majority?":
                self.click("AskAboutLeader")
            case "What if":
                self.take_offer()
            case "Add server":
                self.click("AddServer", voter=True)
            case "Deliver":
                [held] = self.view.held_ms
                self.click("ReleaseMessage", message=held)
            case "Restore both directions":
                for source, target in (self._choice, reversed(self._choice)):
                    self.click("SetLink", source=source, target=target, up=True)
            case "Split":
                others = self.view.servers.keys() - self._choice
                self.click("Partition", groups=[self._choice, sorted(others)])
            case _:
                raise AssertionError(f"what does **{button}** do?")


def _cells(lab: str) -> list[tuple[str, str]]:
    cells = json.loads((LABS / lab).read_text(encoding="utf-8"))["cells"]
    return [(cell["cell_type"], "".join(cell["source"])) for cell in cells]


@cache
def _text_up_to(lab: str) -> str:
    """The text of this lab and of all earlier ones, in lower case."""
    labs = (path.name for path in LABS.glob("[0-9]*.ipynb") if path.name <= lab)
    return " ".join(source for name in labs for _, source in _cells(name)).lower()


def _instruction(lab: str, words: str) -> tuple[str, str]:
    """The code that opens a lab, and its "Do"s from the one with these words on.

    An exercise that has its own code counts as a "Do".
    """
    code = ""
    text = ""
    for kind, source in _cells(lab):
        if kind == "code":
            if text:
                break
            code = source if "lab = " in source else code
            continue
        if exercise := re.search(rf"(.*{re.escape(words)}.*)\s+```python\n([^`]+)", source):
            return re.sub(r"(?m)^   ", "", exercise[2]), exercise[1]
        for instruction in re.findall(r"\*\*Do:\*\*(.*?)(?=<details>|\Z)", source, re.DOTALL):
            if text or words in instruction:
                text += instruction
    assert text, f"no instruction of {lab} says: {words}"
    return code, text
