"""The entry point of `raft-lab`: finds the command, runs it, and reports its errors."""

import argparse
import os
import sys
from collections.abc import Sequence
from difflib import get_close_matches
from importlib import import_module
from importlib.util import find_spec
from io import TextIOWrapper

from raftcore import __version__
from raftcore._support.printable import printable
from raftcore.errors import ConfigError, RaftLabError
from raftcore.vocabulary.commands import VERBS

COMMANDS = {
    "raftcore.cli.open_tour": {
        "open": "update your copy of the notebooks, and open the tour (default)"
    },
    "raftcore.cli.copy_labs": {"labs": "copy the notebooks into a folder, keeping your changes"},
    "raftcore.cli.conformance": {"test": "test your own Raft, a Python class or a program"},
    "raftcore.cli.classroom": {
        "handout": "write the handout for a course",
        "grade": "grade the submissions of a class",
        "assignment": "convert an exercise or project notebook for nbgrader or Otter-Grader",
    },
}
"""The commands of each module, with their lines in the help.

A command imports only its own module, and --help and --version none, so that they start quickly.
"""

LIVE_COMMANDS = (
    "serve",
    "create",
    "server",
    "status",
    *(name.lower() for name in VERBS),
    "watch",
    "bench",
    "members",
)
"""The commands below `raft-lab live`, for the error when "live" is left out."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a command and return its exit code.

    The code is 2 after invalid input or a file that can't be read or written, and 130 after an
    interrupt.
    """
    # On Windows, the encoding of a file or a pipe may lack the letters of a student's name.
    if isinstance(sys.stdout, TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")
    try:
        return _run(sys.argv[1:] if arguments is None else arguments)
    except BrokenPipeError:  # the reader of the output has read enough, as `head` does
        return 0
    except (RaftLabError, OSError) as error:
        sys.stderr.writelines(f"{printable(line)}\n" for line in str(error).split("\n"))
        return 2
    except KeyboardInterrupt:
        return 130


def _run(words: Sequence[str]) -> int:
    # Without a command, `open` is meant, as in `raft-lab --port 9000`.
    if not words or (words[0].startswith("-") and words[0] not in ("-h", "--help", "--version")):
        # JupyterLab would refuse a mistyped option only after the notebooks have been copied.
        if words and (meant := get_close_matches(words[0], ("--help", "--version"), cutoff=0.8)):
            raise ConfigError(f"there is no option {words[0]}; did you mean {meant[0]}?")
        words = ["open", *words]
    if words[0] in LIVE_COMMANDS or words[0] in VERBS:
        raise ConfigError(f"{words[0]} is a command of live mode; use raft-lab live {words[0]}")
    if words[0] == "live":
        parser = _live_parser()
        words = words[1:] or ["--help"]
        if words[0] in VERBS:  # in capitals, as the lab spells it
            words = [words[0].lower(), *words[1:]]
    else:
        parser = _lab_parser(words[0])
    args, unknown_words = parser.parse_known_args(words)
    if "other_arguments" in args:  # `open` passes the options that it does not know to JupyterLab
        args.other_arguments = unknown_words
    elif unknown_words:
        parser.error(
            f"unrecognized arguments: {' '.join(unknown_words)}; "
            f"see {parser.prog} {words[0]} --help"
        )
    exit_code: int = args.run(args)
    return exit_code


def _lab_parser(command: str) -> argparse.ArgumentParser:
    """A parser that lists all commands, and knows the options of this one."""
    parser = argparse.ArgumentParser(
        prog="raft-lab",
        description="A Jupyter lab for the Raft consensus algorithm. Without a command, raft-lab "
        "opens the tour in JupyterLab, which gets options such as --port and --no-browser.",
        epilog="For the options of a command, run raft-lab COMMAND --help.",
        suggest_on_error=True,
    )
    parser.add_argument("--version", action="version", version=f"raft-lab {__version__}")
    commands = parser.add_subparsers(title="commands", required=True, metavar="COMMAND")
    for module, help_by_command in COMMANDS.items():
        if not find_spec(module):  # some are optional
            continue
        if command in help_by_command:
            import_module(module).add_commands(commands)
        else:
            for name, help_line in help_by_command.items():
                commands.add_parser(name, help=help_line)
    commands.add_parser("live", help="run servers as real processes, and send them commands")
    return parser


def _live_parser() -> argparse.ArgumentParser:
    if os.name != "posix":
        raise ConfigError("raft-lab live needs Linux, macOS or WSL")
    parser = argparse.ArgumentParser(
        prog="raft-lab live",
        description="Run Raft servers as real processes, and send them commands.",
        epilog="To start a cluster, run raft-lab live serve.",
        suggest_on_error=True,
    )
    commands = parser.add_subparsers(title="commands", required=True, metavar="COMMAND")
    import_module("raftcore.cli.live").add_commands(commands)
    return parser
