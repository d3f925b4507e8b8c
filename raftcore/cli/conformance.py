"""The command `raft-lab test`, which tests any complete Raft."""

import argparse
import re
import sys
from collections.abc import Iterator, Sequence
from importlib import import_module
from pathlib import Path
from xml.etree import ElementTree as ET

from raftcore._support.atomic_files import save_atomically
from raftcore._support.progress_line import ProgressLine
from raftcore.cli.subcommands import Subcommands
from raftcore.cluster.viewers import viewer
from raftcore.conformance.scenarios import SCENARIOS
from raftcore.conformance.suite import PARTS, RANDOM, RUNS, ScenarioResult, check_node
from raftcore.nodes import MitRaft, Program
from raftcore.user_code.node_plugin import NodeType, is_node_type
from raftcore.vocabulary.errors import ConfigError, RaftLabError

NOT_IN_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
"""A sentence may quote whatever a program wrote."""

MIT_MIN_SIZE = 3
"""The course has no smaller clusters, and most solutions elect nobody in a cluster of one."""


def add_commands(commands: Subcommands) -> None:
    """Describe the command."""
    command = commands.add_parser(
        "test",
        help="test your own Raft, a Python class or a program",
        description="Test your own Raft with named scenarios and random runs, and write pages that "
        "replay its failures.",
        epilog="Example: raft-lab test --node my_raft.py:MyRaft --only elections",
    )
    command.set_defaults(run=run)
    node = command.add_mutually_exclusive_group(required=True)
    add = command.add_argument
    node.add_argument(
        "--node", metavar="MODULE:CLASS", help="a Node subclass; FILE.py:CLASS works too"
    )
    node.add_argument("--program", metavar="COMMAND", help="a program, such as ./raft")
    node.add_argument("--mit", metavar="PATH", help="your Raft of MIT's 6.5840 or 6.824")
    add("--pre-vote", action="store_true", help="the program supports PreVote")
    add("--opaque", action="store_true", help="the program has its own messages and disk format")
    parts = f"parts or scenarios (all: {', '.join(PARTS)}); MIT's 3A to 3D work too"
    add("--only", nargs="+", default=PARTS, metavar="NAME", help=parts)
    add(
        "--seed",
        type=int,
        default=1,
        help="seed from which all runs follow (1)",
    )
    add("--runs", type=int, default=RUNS, metavar="N", help=f"number of random runs ({RUNS})")
    ignore = "properties whose violations do not count"
    add("--ignore", nargs="+", action="extend", default=[], metavar="PROPERTY", help=ignore)
    fewest = f"the fewest servers of any run (1; with --mit, {MIT_MIN_SIZE})"
    add("--min-size", type=int, metavar="N", help=fewest)
    add("--cores", type=int, metavar="N", help="worker processes (all cores)")
    pages = "folder for the pages that replay failures (raft-failures)"
    add("--pages", type=Path, default="raft-failures", metavar="FOLDER", help=pages)
    add("--junit", type=Path, metavar="FILE", help="write the results as JUnit XML")


def run(wanted: argparse.Namespace) -> int:
    """Run the command. Returns 1 if anything failed, and 0 otherwise."""
    node = _chosen_node(wanted)
    progress = ProgressLine(sys.stderr)
    usual_min_size = 1 if wanted.mit is None else MIT_MIN_SIZE

    def show_early(result: ScenarioResult) -> None:
        progress.clear()
        sys.stderr.write(f"first failure, not yet shrunk: {result.title}: {result.sentence}\n\n")

    results = check_node(
        node,
        wanted.only,
        seed=wanted.seed,
        runs=wanted.runs,
        ignore=wanted.ignore,
        min_size=usual_min_size if wanted.min_size is None else wanted.min_size,
        cores=wanted.cores,
        on_progress=progress,
        on_first_failure=show_early,
    )
    progress.clear()
    for line in _table(results):
        _print_line(line)
    if wanted.junit:
        wanted.junit.parent.mkdir(parents=True, exist_ok=True)
        save_atomically(wanted.junit, lambda file: file.write_bytes(junit_xml(results)))
    for result in results:
        if result.failed and not result.like:
            _print_line(f"\n{result.title}: {result.sentence}")
            for line in _details(result, wanted):
                _print_line(f"  {line}")
    _print_line(f"\n{_score(results)}")
    if left_out := str(results[0].left_out):
        _print_line(left_out)
    if isinstance(node, MitRaft):
        _print_line(str(node.recognition))
    return 1 if any(result.failed for result in results) else 0


def _chosen_node(wanted: argparse.Namespace) -> NodeType:
    if wanted.program is not None:
        return Program(wanted.program, has_pre_vote=wanted.pre_vote, is_opaque=wanted.opaque)
    if wanted.pre_vote:
        raise ConfigError("--pre-vote is for a program; in a class, set has_pre_vote = True")
    if wanted.opaque:
        raise ConfigError("--opaque is for a program; in a class, set is_opaque = True")
    return load_node(wanted.node) if wanted.mit is None else MitRaft(wanted.mit)


def _score(results: Sequence[ScenarioResult]) -> str:
    applicable = sum(result.is_applicable for result in results)
    rest = f", {len(results) - applicable} not applicable" if applicable < len(results) else ""
    if not_reached := sum(not (result.is_reached or result.failed) for result in results):
        rest = f", {not_reached} not reached{rest}"
    return f"{sum(result.passed for result in results)} of {applicable} passed{rest}"


def _print_line(line: str) -> None:
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()


def load_node(name: str) -> NodeType:
    """The node `module:Class` or `file.py:Class`. Raises ConfigError."""
    module, _, attribute = name.rpartition(":")
    if not module or not attribute:
        raise ConfigError(f"--node {name} must be module:Class or file.py:Class")
    file = Path(module).resolve() if module.endswith(".py") else None
    if file:
        if not file.is_file():
            raise ConfigError(f"--node {name}: there is no file {file}")
        module = file.stem
        if "." in module:
            raise ConfigError(
                f"--node {name}: rename the file, since a module name can't contain a dot"
            )
        sys.path.insert(0, str(file.parent))  # as for a script, which may import its neighbours
    elif str(Path.cwd()) not in sys.path:
        sys.path.insert(0, str(Path.cwd()))  # `python -m` does this, and `raft-lab` does not
    try:
        node: NodeType = getattr(import_module(module), attribute)
    except RaftLabError:
        raise
    except (Exception, SystemExit) as error:  # noqa: BLE001  sys.exit(0) must not look like a pass
        taken = getattr(sys.modules.get(module), "__file__", None)
        where = f" (in {taken})" if taken else ""
        raise ConfigError(
            f"--node {name} can't be imported: {type(error).__name__}: {error}{where}"
        ) from None
    if not is_node_type(node):
        raise ConfigError(f"--node {name} must be a subclass of raftcore.nodes.Node, or a Program")
    return node


def _table(results: Sequence[ScenarioResult]) -> Iterator[str]:
    """A line for each part, and for each named scenario that was run or is not applicable."""
    for part in dict.fromkeys(result.part for result in results):
        own = [result for result in results if result.part == part]
        not_run = [result for result in own if result.is_applicable and not result.was_run]
        rest = f"; {len(not_run)} {not_run[0].sentence}" if not_run else ""
        yield f"{part}: {_score(own)}{rest}"
        if part == RANDOM:
            yield from _failed_seeds(own)
        for result in own:
            if not (result.failed or (result.is_applicable and result.is_reached)):
                yield f"  {'-':7}{result.name:25}{result.sentence}"
            elif result.was_run and part != RANDOM:
                like = f" (like {result.like})" if result.like else ""
                verdict = "ok" if result.passed else "FAILED"
                yield f"  {verdict:7}{result.name:25}{SCENARIOS[result.name].description}{like}"


def _failed_seeds(results: Sequence[ScenarioResult]) -> Iterator[str]:
    """The seeds of the random runs that failed, grouped by the failure that they are like."""
    seeds: dict[str, list[str]] = {}
    for result in results:
        if result.failed:
            seeds.setdefault(result.like and f" (like {result.like})", []).append(str(result.seed))
    for like, numbers in seeds.items():
        yield f"  FAILED with seed{'s' if numbers[1:] else ''} {', '.join(numbers)}{like}"


def _details(result: ScenarioResult, wanted: argparse.Namespace) -> Iterator[str]:
    """Save the page of a failure, and say how to see it again."""
    if found := result.found:
        page = wanted.pages / f"{result.title}.html"
        wanted.pages.mkdir(parents=True, exist_ok=True)
        with result.cluster() as cluster:
            viewer("html")(cluster, page)
        actions = len(found.scenario.actions)
        shrunk = f", shrunk from {found.actions}" if actions < found.actions else ""
        yield f"watch it: {page} (actions: {actions}{shrunk})"
    runs = " --runs 1" if result.part == RANDOM else ""
    size = "" if wanted.min_size is None else f" --min-size {wanted.min_size}"
    ignored = "".join(f' --ignore "{name}"' for name in wanted.ignore)
    yield f"repeat it: --only {result.name} --seed {result.seed}{runs}{size}{ignored}"


def junit_xml(results: Sequence[ScenarioResult]) -> bytes:
    """One test suite for each part. It has no times, so the same results give the same bytes."""
    root = ET.Element("testsuites")
    for part in dict.fromkeys(result.part for result in results):
        own = [result for result in results if result.part == part]
        suite = ET.SubElement(root, "testsuite", name=part, tests=str(len(own)))
        if left_out := str(own[0].left_out):
            properties = ET.SubElement(suite, "properties")
            ET.SubElement(properties, "property", name="exclusions", value=left_out)
        for result in own:
            case = ET.SubElement(suite, "testcase", classname=part, name=result.title)
            if not result.passed:
                kind = "failure" if result.failed else "skipped"
                message = result.sentence
                ET.SubElement(case, kind, message=NOT_IN_XML.sub("?", message))
        suite.set("failures", str(len(suite.findall("*/failure"))))
        suite.set("skipped", str(len(suite.findall("*/skipped"))))
    ET.indent(root)
    text: bytes = ET.tostring(root, "utf-8", xml_declaration=True)
    return text
