"""Talks to a command in a sandbox, and tells the submission's failures from the machine's.

Only processor time and sleep are held against a submission. Real time and memory also depend on
what else the machine does, so running out of them does not count against it.
"""

import os
import shutil
import weakref
from contextlib import suppress
from math import inf
from pathlib import Path
from tempfile import mkdtemp

from raftcore._support.stopwatch import Stopwatch
from raftcore.course.submissions.sandbox import WHOLE_S, Command, Sandbox
from raftcore.errors import RuleError
from raftcore.nodes.errors import timeout_error
from raftcore.nodes.program import ProgramProcess

WAITING = 3.0
"""The real time that one answer may take, as a multiple of the sandbox's processor time limit."""

KILLED = (-9, 128 + 9)
"""The exit codes after SIGKILL: of a process itself, and of a shell that has waited for it."""

OVER_LIMIT = (-24, 128 + 24)
"""The exit codes after SIGXCPU, which Linux sends when the processor time is used up.

Linux samples that time at clock ticks, so on a busy machine the measured time can be well below the
limit. Go ignores the signal, and is killed later.
"""

OUT_OF_TIME = (
    "the wall-clock limit was reached: either this machine was overloaded, or the submission is "
    "blocked or very slow. Grade again; if it happens again, read its source"
)
WAS_KILLED = (
    "the sandbox was killed: either this machine ran out of memory, or the submission did that "
    "itself. Grade again; if it happens again, read its source"
)


class SandboxGroup:
    """State shared by the sandboxes of one task. `processor_s` is each one's time limit.

    `failure` says why the grader itself can't go on, or is "". A simulated run blames every error
    on the submission, so the caller must check `failure` afterwards.
    """

    def __init__(self, sandbox: Sandbox) -> None:
        self.processor_s = sandbox.limits.processor_s
        self.is_isolated = bool(sandbox.bwrap)
        self.failure = ""
        self._watch = Stopwatch()

    def check(self) -> None:
        """Raise RuleError if the grader has failed or is out of time."""
        if not self.failure and self._watch.seconds > WHOLE_S:
            self.failure = OUT_OF_TIME
        if self.failure:
            raise timeout_error(self.failure, "the grader")


class SandboxProcess(ProgramProcess):
    """A process in a sandbox. Creating one raises RuleError unless its first line is empty."""

    def __init__(self, command: Command, title: str, sandboxes: SandboxGroup) -> None:
        sandboxes.check()
        self._sandboxes = sandboxes
        self._has_used_up_time = False
        self._waited_s = 0.0
        """The real time that its earlier answers have taken."""
        self._measure_at_s = inf if sandboxes.is_isolated else sandboxes.processor_s
        """When it may have used up its processor time, in such real time. Isolation has a limit."""
        timeout_s = WAITING * sandboxes.processor_s
        environment = os.environ | command.environment
        # Also without isolation, the files that it writes are neither shared nor left behind.
        folder = Path(mkdtemp(prefix="raft-submission-"))
        self._remove_folder = weakref.finalize(self, shutil.rmtree, folder, ignore_errors=True)
        try:
            super().__init__(command.words, folder, title, timeout_s, environment=environment)
            greeting = super().exchange(b"")
            if greeting != b"\n":
                sandboxes.failure = f"the sandbox began with {greeting[:100]!r}"
        except RuleError as error:
            sandboxes.failure = f"the sandbox did not start: {error}"
        sandboxes.check()

    def exchange(self, line: bytes) -> bytes:
        self._sandboxes.check()
        before_s = _ended_children_s()
        watch = Stopwatch()
        try:
            return super().exchange(line)
        except RuleError as error:
            self._sandboxes.check()  # after WHOLE_S, the process ends by itself
            limit_s = self._sandboxes.processor_s
            used_s = _ended_children_s() - before_s
            # The exit code misses Go, which ignores SIGXCPU. So also look at the time that was
            # used.
            was_stopped = self._process.returncode in OVER_LIMIT or used_s > 0.9 * limit_s
            if was_stopped or self._has_used_up_time:
                raise timeout_error(
                    f"{self.title} has used up its {limit_s} s of processor time",
                    self.title,
                ) from None
            if error.timed_out and _is_asleep(self._process.pid):
                raise timeout_error(
                    f"{self.title} sleeps or waits instead of answering; set a timer and return",
                    self.title,
                ) from None
            if error.timed_out:
                self._sandboxes.failure = OUT_OF_TIME
            elif self._process.returncode in KILLED:
                self._sandboxes.failure = WAS_KILLED
            raise
        finally:
            self._waited_s += watch.seconds

    def close(self) -> None:
        super().close()
        self._remove_folder()

    def _remaining_s(self, waited_s: float) -> float:
        """Without isolation, also stop waiting when the process has used up its processor time."""
        total_s = self._waited_s + waited_s
        if total_s >= self._measure_at_s:
            unused_s = self._sandboxes.processor_s - _processor_s(self._process.pid)
            if unused_s <= 0:
                self._has_used_up_time = True
                return 0
            self._measure_at_s = total_s + max(unused_s, 0.1)
        return min(super()._remaining_s(waited_s), self._measure_at_s - total_s)


def _processor_s(pid: int) -> float:
    """The processor time of a running process and its descendants; 0 if it has ended."""
    import psutil  # noqa: PLC0415  only a very slow submission needs it

    with suppress(psutil.NoSuchProcess):
        process = psutil.Process(pid)  # on Windows, only the launcher of a virtual environment
        times = [member.cpu_times() for member in (process, *process.children(recursive=True))]
        return float(sum(time.user + time.system for time in times))
    return 0


def _is_asleep(pid: int | str) -> bool:
    """Whether no thread of this process or its descendants wants a processor or waits for a disk.

    False where that is unknown, as on macOS and Windows.
    """
    try:
        return all(
            _thread_state(thread) == b"S"  # sleeping
            and all(map(_is_asleep, (thread / "children").read_text("ascii").split()))
            for thread in Path(f"/proc/{pid}/task").iterdir()
        )
    except OSError:
        return False


def _thread_state(thread: Path) -> bytes:
    """The letter for a thread's state. Its `stat` file begins like this: `42 (python) S`."""
    _, _, after_name = (thread / "stat").read_bytes().rpartition(b")")
    return after_name.split()[0]


def _ended_children_s() -> float:
    """The processor time of ended children, which includes sandboxes that exited by themselves."""
    times = os.times()
    return times.children_user + times.children_system
