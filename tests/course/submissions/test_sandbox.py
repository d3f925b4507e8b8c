"""The claims of the guide's section "Running untrusted submissions". All loads are counted."""

import platform
import socket
import subprocess
import sys
from pathlib import Path

import psutil
import pytest
from helpers.needs import needs_posix
from helpers.paths import ROOT
from helpers.sandboxes import real_sandbox

from raftcore.course.submissions import sandbox as module
from raftcore.course.submissions.outcome import GraderError
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.course.submissions.sandbox_process import OVER_LIMIT

LIBC = "import ctypes; libc = ctypes.CDLL(None)\n"


def run(code: str, *readable: Path, **limits: int) -> subprocess.CompletedProcess[str]:
    sandbox = real_sandbox().with_limits(**limits)
    command = sandbox.interpreter(["-c", f"import os\n{code}"], readable)
    return subprocess.run(command.words, capture_output=True, text=True, timeout=120, check=False)


def test_it_sees_no_file_of_the_teacher_the_lab_or_a_classmate(tmp_path):
    own, other = tmp_path / "ada.py", tmp_path / "bob.py"
    own.touch()
    other.touch()
    paths = [*map(str, (own, other, __file__, ROOT / "raftcore", pytest.__file__))]
    paths += ["/etc/passwd", "/proc/self", "/usr/local/share", "/usr/src"]
    seen = run(f"print(*filter(os.path.exists, {paths}))", own)
    assert seen.stdout.split() == [str(own)]


def test_packages_and_the_current_folder_are_hidden_within_a_library_folder(tmp_path, monkeypatch):
    real_sandbox()
    files = [
        tmp_path / name for name in ("libc.so", "python3/site-packages/raft.py", "class/bob.py")
    ]
    for file in files:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch()
    tmp_path.chmod(0o755)  # like a real library folder
    shown = [*module._shown_paths(), tmp_path]
    monkeypatch.setattr(module, "_shown_paths", lambda: shown)
    monkeypatch.chdir(tmp_path / "class")
    seen = run(f"print(*filter(os.path.exists, {[*map(str, files)]}))")
    assert seen.stdout.split() == [str(files[0])]


def test_it_writes_only_to_a_folder_that_ends_with_it(tmp_path):
    code = f"""
print(os.path.exists("log"))
for folder in ".", "/", "/dev", "/dev/shm", "/usr/lib", {str(tmp_path)!r}:
    print(os.access(folder, os.W_OK))
open("log", "w")
"""
    for _ in range(2):
        assert run(code, tmp_path).stdout.split() == ["False", "True", *["False"] * 5]


def test_it_gets_none_of_the_teachers_variables(monkeypatch):
    monkeypatch.setenv("GRADEBOOK", "x")
    names = run("print(*os.environ)").stdout.split()
    assert "HOME" in names
    assert "GRADEBOOK" not in names


def test_it_can_neither_read_nor_leave_a_key():
    real_sandbox()
    add, request, control = {"x86_64": (248, 249, 250), "aarch64": (217, 218, 219)}[
        platform.machine()
    ]
    attack = f"""{LIBC}
key, SESSION, USER, READ = int(input()), -3, -4, 11
print(libc.syscall({control}, READ, key, 0, 0), libc.syscall({request}, b"user", b"decoy", 0, 0))
print(*(libc.syscall({add}, b"user", b"left", b"x", 1, ring) for ring in (SESSION, USER)))
"""
    teacher = f"""{LIBC}
import subprocess, sys
assert libc.syscall({control}, 1, None) > 0  # joins a new, empty keyring
key = libc.syscall({add}, b"user", b"decoy", b"x", 1, -3)
subprocess.run(sys.argv[1:], input=b"%d" % key)
"""
    command = [sys.executable, "-c", teacher, *real_sandbox().interpreter(["-c", attack]).words]
    assert subprocess.check_output(command, text=True).split() == ["-1"] * 4


def test_it_can_neither_lock_nor_watch_a_shared_file(tmp_path):
    fcntl = pytest.importorskip("fcntl")
    (shared := tmp_path / "shared").touch()
    code = f"""
import fcntl, struct
file, lock = os.open({str(shared)!r}, os.O_RDONLY), struct.pack("hhqqi", fcntl.F_RDLCK, 0, 0, 0, 0)
fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)  # it would fail if it met the teacher's lock
print(libc.fcntl(file, fcntl.F_SETLK, lock), libc.fcntl(file, fcntl.F_OFD_SETLK, lock))
print(libc.fcntl(file, fcntl.F_SETLEASE, fcntl.F_RDLCK), libc.inotify_init())
print(libc.utime(b"/dev/null", None))
"""
    with shared.open() as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        assert run(LIBC + code, shared).stdout.split() == ["-1"] * 5


def test_it_has_no_terminal_and_no_other_descriptor_and_leaves_no_shared_memory():
    code = """
print(libc.open(b"/dev/tty", 0), max(libc.dup(number) for number in range(3, 256)))
print(libc.shmget(4711, 1, 0o3600) >= 0)  # IPC_EXCL and IPC_CREAT
"""
    for _ in range(2):
        assert run(LIBC + code).stdout.split() == ["-1", "-1", "True"]


def test_it_has_no_network():
    with socket.create_server(("127.0.0.1", 0)) as server:
        done = run(f"import socket; socket.create_connection({server.getsockname()})")
    assert "PermissionError" in done.stderr


@pytest.mark.parametrize(
    "attack", ["os.kill({}, 9)", "import resource; resource.prlimit({}, 1, (9, 9))"]
)
@needs_posix("the sandbox")
def test_it_can_neither_end_nor_limit_a_process_of_the_teacher(attack):
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as own:
        assert "ProcessLookupError" in run(attack.format(own.pid)).stderr
        assert own.poll() is None


def test_it_has_no_capability_and_can_neither_get_one_nor_trace_its_first_process():
    code = """
capabilities = (ctypes.c_uint * 6)()
libc.capget((ctypes.c_uint * 2)(0x20080522, 0), capabilities)
NEW_USER_NAMESPACE, SEIZE = 0x10000000, 0x4206
print(sum(capabilities), libc.unshare(NEW_USER_NAMESPACE), libc.ptrace(SEIZE, 1, 0, 0))
print(os.getsid(0))
"""
    assert run(LIBC + code).stdout.split() == ["0", "-1", "-1", "1"]


def test_its_processes_end_when_it_is_killed():
    code = "import os, time; os.fork() or (os.setsid(), print(flush=True)); time.sleep(60)"
    command = real_sandbox().interpreter(["-c", code])
    with subprocess.Popen(command.words, stdout=subprocess.PIPE) as process:
        assert process.stdout
        process.stdout.readline()
        assert len(psutil.Process(process.pid).children(recursive=True)) == 3
        process.kill()
        process.communicate(timeout=30)  # until none of them holds the pipe


@pytest.mark.slow
def test_processor_time_is_limited_even_if_the_signal_is_ignored():
    ignore = "import signal, time\nsignal.signal(signal.SIGXCPU, signal.SIG_IGN)"
    done = run(f"{ignore}\nwhile time.process_time() < 5: pass", processor_s=1)
    assert done.returncode == 128 + 9


@pytest.mark.slow
def test_the_exit_code_tells_the_limit_of_processor_time_from_a_kill():
    sandbox = real_sandbox()
    code = "import time\nwhile time.process_time() < 5: pass"
    command = sandbox.with_limits(processor_s=1).interpreter(["-c", code])
    assert subprocess.run(command.words, timeout=120, check=False).returncode in OVER_LIMIT


def test_memory_is_limited_and_the_limit_stays():
    code = """
import resource
try:
    resource.setrlimit(resource.RLIMIT_AS, (-1, -1))
except ValueError:
    bytearray(200 << 20)
"""
    assert "MemoryError" in run(code, memory_bytes=100 << 20).stderr


def test_the_disk_is_limited():
    code = "for n in range(8): os.write(os.open(str(n), os.O_CREAT | os.O_WRONLY), bytes(1 << 19))"
    assert "No space left" in run(code, disk_bytes=1 << 20).stderr


def test_the_number_of_processes_is_limited():
    done = run("for _ in range(12): os.fork() or os._exit(0)", processes=8)
    assert "BlockingIOError" in done.stderr


def test_it_is_not_root_and_still_reads_its_files_in_a_private_folder(tmp_path):
    tmp_path.chmod(0o700)
    (file := tmp_path / "it's $mine.py").write_text("mine")
    file.chmod(0o644)
    code = f"print(open({str(file)!r}).read(), flush=True); input()"
    command = real_sandbox().interpreter(["-c", code], [file])
    with subprocess.Popen(command.words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout
        assert process.stdout.readline() == b"mine\n"
        sandbox = psutil.Process(process.pid)
        for member in (sandbox, *sandbox.children(recursive=True)):
            assert 0 not in (*member.uids(), *member.gids())
        process.communicate(b"\n")


@pytest.mark.skipif(sys.platform == "win32", reason="the forbidden bubblewrap is a shell script")
@pytest.mark.parametrize("problem", ["is not installed", "No permissions"])
def test_without_a_working_bubblewrap_grading_needs_a_flag(problem, tmp_path, monkeypatch):
    bwrap = tmp_path / "bwrap"
    bwrap.write_text("#!/bin/sh\necho No permissions >&2; exit 1")
    bwrap.chmod(0o700)
    monkeypatch.setattr("platform.system", lambda: "Linux")
    monkeypatch.setattr(module, "_is_root", lambda: False)  # only its owner can run the script
    monkeypatch.setattr("shutil.which", lambda _: str(bwrap) if "No" in problem else None)
    with pytest.raises(GraderError, match=f"{problem}.*your files.*apt install.*--no-isolation"):
        Sandbox.find()
    assert Sandbox.find(allow_unisolated=True) == Sandbox(None)


def test_root_is_refused_if_the_sandbox_would_keep_its_powers(monkeypatch):
    real_sandbox()
    monkeypatch.setattr(module, "_is_root", lambda: True)
    monkeypatch.setattr(module, "LEAVE_ROOT", "exit 1")
    with pytest.raises(GraderError, match=r"As root.*ordinary user"):
        Sandbox.find()
    assert Sandbox.find(allow_unisolated=True) == Sandbox(None)


def test_its_interpreter_is_outside_the_virtual_environment():
    assert module._PYTHON.samefile(sys._base_executable)
    code = "import sys; assert sys.prefix == sys.base_prefix"
    subprocess.run([module._PYTHON, "-I", "-c", code], check=True)
