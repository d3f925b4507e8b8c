"""Judges all that the lab says about runs, and keeps the findings."""

import re
from collections import Counter
from collections.abc import Iterable
from itertools import groupby
from random import Random
from typing import NamedTuple

from wording import moment_claims, said, state_claims, story_claims
from wording.account import Account
from wording.claims import Claims, sentence_at
from wording.runs import random_run, rules_of
from wording.said import Said
from wording.scene import Scene

from raftcore.trace.trace import Trace
from raftcore.vocabulary.events import Acted

ALL_KINDS = {
    kind.name
    for module in (moment_claims, state_claims, story_claims)
    for kind in module.claim.kinds
}

LABEL = re.compile(
    r"(?:: |, )(?:drop|hold|delay|release|duplicate|change|set|start|stop|cut|heal) (?:a|the|all) "
    r"|Action:|\([^)]*\(|link[^.]* changed[^.]*[:,] [\d–]+ ms"
)


def is_printable_on_windows(text: str) -> bool:
    return text.encode("cp1252", "replace").decode("cp1252") == text


class FalseClaim(NamedTuple):
    run: str
    at_ms: float
    speaker: str
    kind: str
    sentence: str
    why: str

    def __str__(self) -> str:
        return f"{self.run}, {self.at_ms:.1f} ms, {self.speaker}: “{self.sentence}” But {self.why}."


class Findings:
    """The verdicts on the texts of some runs.

    Attributes:
        met: How often each kind of claim was checked.
        unread: By its form, an example of each sentence whose reasoning no claim covers, and of
            each sentence about an event that has no claim at all.
        labels: The texts about events that show a button's label or brackets within brackets, or
            that can't be printed to a pipe on Windows.
    """

    def __init__(self) -> None:
        self.false: list[FalseClaim] = []
        self.met: Counter[str] = Counter()
        self.unread: dict[str, str] = {}
        self.labels: list[str] = []

    def add_random_run(self, seed: int) -> None:
        self.add(random_run(seed).trace, f"seed {seed} ({rules_of(seed)[0]})", seed)

    def add(self, trace: Trace, run: str, seed: int = 0) -> None:
        account = Account(trace, trace.view_after(0).config)
        random = Random(seed)
        self._judge_moments(trace, said.moment_ends(trace), account, run)
        for text in said.about_states(trace, random):
            scene = Scene(account, text.position, text.position, text.subject, text.index)
            self._judge(state_claims.claim, scene, text, run)
        for passages in said.stories(trace, random):
            self._judge_story(passages, account, run)

    def _judge_story(self, passages: list[Said], account: Account, run: str) -> None:
        previous_end = 0
        told = {text.position for text in passages if not text.text.startswith(("In ", "Now "))}
        for (begin, end), texts in groupby(passages, lambda text: account.moment(text.position)):
            for text in texts:
                # A later action at the same time has its own sentence, and may undo this one.
                actions = (at - 1 for at, _ in account.events(Acted) if text.position < at <= end)
                span = range(begin, next(actions, end))
                gap = story_claims.Gap(account, span, previous_end, told)
                self._judge(story_claims.claim, gap, text, run)
            previous_end = end

    def add_narration(self, trace: Trace, ends: Iterable[int], run: str) -> None:
        """Judge only the narration, at the moments that end at these positions."""
        self._judge_moments(trace, ends, Account(trace, trace.view_after(0).config), run)

    def _judge_moments(self, trace: Trace, ends: Iterable[int], account: Account, run: str) -> None:
        for text in said.about_moments(trace, ends):
            self._judge(
                moment_claims.claim, Scene(account, *account.moment(text.position)), text, run
            )

    def _judge(self, claims: Claims, scene: Scene, text: Said, run: str) -> None:
        for claim in claims.within(text.text):
            self.met[claim.kind.name] += 1
            if why := claim.why_false(scene):
                at_ms = scene.account.times[text.position]
                sentence = sentence_at(text.text, *claim.match.span())
                self.false.append(
                    FalseClaim(run, at_ms, text.speaker, claim.kind.name, sentence, why)
                )
                return  # The claims that follow may build on this one.
        unread = [*claims.unread_reasoning(text.text)]
        if text.speaker in ("narration", "story"):
            unread += claims.unread_sentences(text.text)
            if LABEL.search(text.text) or not is_printable_on_windows(text.text):
                self.labels.append(f"{run}: {text.text}")
        for sentence in unread:
            form = re.sub(r"S\d+(?:(?:, | and )S\d+)*|\d+", "#", sentence)
            self.unread.setdefault(form, f"{run}, {text.speaker}: {sentence}")

    def report(self, examples: int = 2) -> str:
        """For each kind of claim that is false, the number of such runs and some examples."""
        by_kind: dict[str, dict[str, FalseClaim]] = {}
        for claim in self.false:
            by_kind.setdefault(claim.kind, {}).setdefault(claim.run, claim)
        lines = []
        for kind, by_run in sorted(by_kind.items()):
            lines.append(f"{kind} is false in {len(by_run)} runs:")
            lines += [f"  {claim}" for claim in list(by_run.values())[:examples]]
        return "\n".join(lines)
