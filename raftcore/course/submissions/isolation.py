"""Takes rights away from this process, for good, before it runs a student's code.

Everywhere but on Windows: limits on processor time, memory and the size of files. On Linux the
kernel also refuses to open files outside of the Python installation (Landlock), and to open network
connections, start processes or signal others (seccomp). None of this needs root.
"""

import ctypes
import os
import platform
import struct
import sys
from collections.abc import Callable, Iterable
from functools import cache, partial
from pathlib import Path

PROCESSOR_S = 120
"""Processor time for one submission. A correct one takes about 10 s."""

MEMORY_BYTES = 4 << 30
"""Address space; much of it is reserved by libraries and never used."""

FILE_BYTES = 64 << 20
"""Size of the largest file, such as a replay."""

READ = 0b1100
"""Landlock's rights to read files and to list folders."""

WRITE = READ | 0b1_0010_0010
"""Also to write, create and remove files.

A link or a pipe could deceive the process that reads the results.
"""

FOLDERS = 0b1001_0000
"""The rights to create and remove folders."""

ALL_RIGHTS, TRUNCATE = (1 << 13) - 1, 1 << 14
"""Landlock's rights in its first version, and one of its third."""

CREATE_RULESET, ADD_RULE, RESTRICT_SELF = 444, 445, 446
"""Landlock's system calls; the same on all processors."""

NO_NEW_PRIVILEGES, SET_SECCOMP = 38, 22
"""Options of prctl. Without the first, only root may restrict a process."""

EPERM, ENOSYS = 1, 38
ALLOWED, REFUSED = 0x7FFF0000, 0x00050000
"""What a seccomp filter returns."""

LOAD, JUMP_IF_EQUAL, JUMP_IF_AT_LEAST, JUMP_IF_BITS, RETURN = 0x20, 0x15, 0x35, 0x45, 0x06
"""Instructions of a seccomp filter."""

CALL, ARCHITECTURE, FIRST_ARGUMENT = 0, 4, 16
"""Offsets in what it reads."""

CLONE_THREAD = 0x10000

X32_CALLS = 0x40000000
"""From here on, an x86-64 processor has the same system calls again, for 32-bit pointers."""


class Machine:
    """System calls of a processor. refused: socket, connect, execve, execveat, fork, vfork, kill,
    tkill, rt_sigqueueinfo, rt_tgsigqueueinfo, ptrace, process_vm_readv, process_vm_writev, chmod,
    fchmod, fchmodat, pidfd_send_signal, io_uring_setup, fchmodat2, and setxattr in its four forms,
    since an access control list changes the permissions of a file too.
    """

    def __init__(
        self, architecture: int, clone: int, tgkill: int, refused: tuple[int, ...]
    ) -> None:
        self.architecture, self.clone, self.tgkill, self.refused = (
            architecture,
            clone,
            tgkill,
            refused,
        )


MACHINES = {
    "x86_64": Machine(
        0xC000003E,
        56,
        234,
        (
            41,
            42,
            59,
            322,
            57,
            58,
            62,
            200,
            129,
            297,
            101,
            310,
            311,
            90,
            91,
            268,
            424,
            425,
            452,
            188,
            189,
            190,
            463,
        ),
    ),
    "aarch64": Machine(
        0xC00000B7,
        220,
        131,
        (
            198,
            203,
            221,
            281,
            129,
            130,
            138,
            240,
            117,
            270,
            271,
            52,
            53,
            424,
            425,
            452,
            5,
            6,
            7,
            463,
        ),
    ),
}
CLONE3 = 435


@cache
def missing_isolation() -> tuple[str, ...]:
    """What this operating system does not keep from a student's code: some of "files", "network",
    "processes".
    """
    if sys.platform != "linux" or platform.machine() not in MACHINES:
        return ("files", "network", "processes")
    files = () if _is_accepted(partial(_restrict_files, {})) else ("files",)
    return files if _is_accepted(_restrict_calls) else (*files, "network", "processes")


def _is_accepted(restrict: Callable[[], None]) -> bool:
    """Whether the kernel accepts a restriction.

    Some containers refuse it. Tried in a process that ends at once.
    """
    child = os.fork()
    if child == 0:
        try:
            restrict()
        except BaseException:  # noqa: BLE001  this process must not go on
            os._exit(1)
        os._exit(0)
    return os.waitpid(child, 0)[1] == 0


def limit_resources() -> None:
    """Limit the processor time, the memory and the files of this process."""
    if sys.platform == "win32":
        return
    import resource  # noqa: PLC0415  Windows has none

    for limit, value in (
        (resource.RLIMIT_CPU, PROCESSOR_S),
        (resource.RLIMIT_AS, MEMORY_BYTES),
        (resource.RLIMIT_FSIZE, FILE_BYTES),
    ):
        # at the first, a signal tells the reason; the second is enforced
        resource.setrlimit(limit, (value, value + 1))


def isolate(folder: Path, scratch: Path) -> None:
    """Refuse this process what `missing_isolation` does not name. Raises OSError.

    It may still write files in `folder`, and also create folders in `scratch`.
    """
    missing = missing_isolation()
    if "files" not in missing:
        _restrict_files({folder: WRITE, scratch: WRITE | FOLDERS})
    if "network" not in missing:
        _restrict_calls()


def _call(name: str, *arguments: object) -> int:
    """Call a function of the C library. Raises OSError."""
    result: int = getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments)
    if result < 0:
        raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")
    return result


def _restrict_files(writable: dict[Path, int]) -> None:
    version = _call("syscall", CREATE_RULESET, None, 0, 1)
    truncate = TRUNCATE if version >= 3 else 0
    ruleset = _call("syscall", CREATE_RULESET, struct.pack("Q", ALL_RIGHTS | truncate), 8, 0)
    rules = [(path, rights | truncate) for path, rights in writable.items()] + [
        (path, READ) for path in _library_folders()
    ]
    for path, allowed in rules:
        opened = os.open(path, os.O_PATH | os.O_CLOEXEC)
        _call("syscall", ADD_RULE, ruleset, 1, struct.pack("=Qi", allowed, opened), 0)
        os.close(opened)
    _call("prctl", NO_NEW_PRIVILEGES, 1, 0, 0, 0)
    _call("syscall", RESTRICT_SELF, ruleset, 0)
    os.close(ruleset)


def _library_folders() -> Iterable[Path]:
    """Where Python, this project and shared libraries are installed, since some modules are
    imported late.
    """
    packages = Path(sys.modules["raftcore"].__path__[0]).parent
    folders = {
        Path(sys.prefix),
        Path(sys.base_prefix),
        packages / "raftcore",
        packages / "widgets",
        Path("/usr"),
        Path("/lib"),
    }
    return (folder for folder in sorted(folders) if folder.is_dir())


def _restrict_calls() -> None:
    """Install a seccomp filter.

    Threads can still be created, and this process can signal itself.
    """
    machine = MACHINES[platform.machine()]
    refuse, allow = _instruction(RETURN, REFUSED | EPERM), _instruction(RETURN, ALLOWED)
    program = [
        _instruction(LOAD, ARCHITECTURE),
        _instruction(JUMP_IF_EQUAL, machine.architecture, 1, 0),
        refuse,
        _instruction(LOAD, CALL),
        _instruction(JUMP_IF_AT_LEAST, X32_CALLS, 0, 1),
        refuse,
    ]
    for number in machine.refused:
        program += [_instruction(JUMP_IF_EQUAL, number, 0, 1), refuse]
    program += [
        _instruction(JUMP_IF_EQUAL, CLONE3, 0, 1),
        # the C library then uses clone, whose arguments a filter can read
        _instruction(RETURN, REFUSED | ENOSYS),
        _instruction(JUMP_IF_EQUAL, machine.clone, 0, 3),
        _instruction(LOAD, FIRST_ARGUMENT),
        _instruction(JUMP_IF_BITS, CLONE_THREAD, 1, 0),
        refuse,
        _instruction(LOAD, CALL),
        _instruction(JUMP_IF_EQUAL, machine.tgkill, 0, 3),
        _instruction(LOAD, FIRST_ARGUMENT),
        _instruction(JUMP_IF_EQUAL, os.getpid(), 1, 0),
        refuse,
        allow,
    ]
    code = ctypes.create_string_buffer(b"".join(program))
    _call("prctl", NO_NEW_PRIVILEGES, 1, 0, 0, 0)
    _call("prctl", SET_SECCOMP, 2, struct.pack("HP", len(program), ctypes.addressof(code)), 0, 0)


def _instruction(code: int, value: int, jump_if_true: int = 0, jump_if_false: int = 0) -> bytes:
    return struct.pack("HBBI", code, jump_if_true, jump_if_false, value)
