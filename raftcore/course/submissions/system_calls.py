"""A seccomp filter for bubblewrap, which blocks access to state that namespaces don't isolate.

libseccomp knows the numbers of the system calls on each architecture. Its filter also kills a
program that uses another architecture's calls, such as the 32-bit calls of x86_64.
"""

import ctypes
import errno
import os
from functools import cache
from tempfile import TemporaryFile

REFUSED_CALLS = (
    *("add_key", "keyctl", "request_key"),  # these reach the teacher's keyrings
    *("inotify_init", "inotify_init1", "fanotify_init"),  # these reveal who reads a shared file
    *("utime", "utimes", "futimesat", "utimensat"),  # these could change /dev/null's times
    *("socket", "io_uring_setup"),  # some kinds of sockets ignore network namespaces
    *("syslog", "bpf", "perf_event_open"),  # these observe the whole machine
)

REFUSED_FCNTL = (5, 6, 7, 36, 37, 38, 1024, 1026)
"""The commands of `fcntl` that lock or watch a file, which other sandboxes could notice.

They are F_GETLK, F_SETLK, F_SETLKW, F_OFD_GETLK, F_OFD_SETLK, F_OFD_SETLKW, F_SETLEASE and
F_NOTIFY.
"""

# The values of SCMP_ACT_ALLOW, SCMP_ACT_ERRNO and SCMP_CMP_MASKED_EQ in seccomp.h.
ALLOW = 0x7FFF0000
RETURN_ERRNO = 0x50000
MASKED_EQUAL = 7


class _Comparison(ctypes.Structure):
    _fields_ = (
        ("argument", ctypes.c_uint),
        ("operator", ctypes.c_int),
        ("mask", ctypes.c_uint64),
        ("value", ctypes.c_uint64),
    )


@cache
def filter_descriptor() -> int:
    """A file with the compiled filter, open as long as this process lives. Raises OSError."""
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(library.seccomp_init(ALLOW))

    def intercept(call: str, error: int, *conditions: _Comparison) -> None:
        """Make a system call return this errno without running, if all conditions hold."""
        number = library.seccomp_syscall_resolve_name(call.encode())
        array = (_Comparison * len(conditions))(*conditions)
        if library.seccomp_rule_add_array(rules, RETURN_ERRNO | error, number, len(array), array):
            raise OSError(f"libseccomp can't filter {call}")

    for call in REFUSED_CALLS:
        intercept(call, errno.EPERM)
    for command in REFUSED_FCNTL:
        # Compare only the lower 32 bits of argument 1, the command, since Linux ignores the others.
        intercept("fcntl", errno.EPERM, _Comparison(1, MASKED_EQUAL, 0xFFFFFFFF, command))
    # flock reports success but locks nothing, since Go's compiler would stop at an error.
    intercept("flock", 0)
    with TemporaryFile() as file:
        if library.seccomp_export_bpf(rules, file.fileno()):
            raise OSError("libseccomp can't write its filter")
        return os.dup(file.fileno())
