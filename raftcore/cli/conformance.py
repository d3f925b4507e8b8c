"""The command `raft-lab test`, which tests any complete Raft.

The Raft under test is called a "node": a Python class, a program, or a solution to MIT's lab. There
is one result for each named scenario and each random run. If a result failed with the same evidence
as an earlier one, `result.like` is the title of that one, and its details are not repeated.
"""

import argparse
import sys
from collections.abc import Iterator, Sequence
from importlib import import_module
from pathlib import Path

from raftcore._support.progress_line import ProgressLine
from raftcore.cli.subcommands import Subcommands
from raftcore.cluster.api.viewers import viewer
from raftcore.conformance.premises import Premise, premises_in
from raftcore.conformance.scenarios import SCENARIOS, SNAPSHOTS
from raftcore.conformance.script import NOT_COMPACTED
from raftcore.conformance.suite import PARTS, RANDOM, RUNS, ScenarioResult, check_node
from raftcore.errors import ConfigError, RaftLabError
from raftcore.nodes import MitRaft, Program
from raftcore.user_code.common.node_plugin import NodeType, is_node_type

MIT_MIN_SIZE = 3
"""MIT's course has no smaller clusters, and most solutions elect nobody in a cluster of one."""


def add_commands(commands: Subcommands) -> None:
    """Add `test` to the parser."""
    command = commands.add_parser(
        "test",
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
    only_help = f"parts or scenarios (all: {', '.join(PARTS)}); MIT's 3A to 3D work too"
    add("--only", nargs="+", default=PARTS, metavar="NAME", help=only_help)
    add(
        "--seed",
        type=int,
        default=1,
        help="seed from which all runs follow (1)",
    )
    add("--runs", type=int, default=RUNS, metavar="N", help=f"number of random runs ({RUNS})")
    ignore_help = "properties whose violations do not count"
    add("--ignore", nargs="+", action="extend", default=[], metavar="PROPERTY", help=ignore_help)
    min_size_help = f"the fewest servers of any run (1; with --mit, {MIT_MIN_SIZE})"
    add("--min-size", type=int, metavar="N", help=min_size_help)
    add("--cores", type=int, metavar="N", help="worker processes (all cores)")
    pages_help = "folder for the pages that replay failures (raft-failures)"
    add("--pages", type=Path, default="raft-failures", metavar="FOLDER", help=pages_help)


def run(args: argparse.Namespace) -> int:
    """Run the command. Returns 1 if anything failed, and 0 otherwise."""
    node = _chosen_node(args)
    progress = ProgressLine(sys.stderr)
    usual_min_size = 1 if args.mit is None else MIT_MIN_SIZE

    def show_early(result: ScenarioResult) -> None:
        progress.clear()
        sys.stderr.write(f"first failure, not yet shrunk: {result.title}: {result.sentence}\n\n")

    results = check_node(
        node,
        args.only,
        seed=args.seed,
        runs=args.runs,
        ignore=args.ignore,
        min_size=usual_min_size if args.min_size is None else args.min_size,
        cores=args.cores,
        on_progress=progress,
        on_first_failure=show_early,
    )
    progress.clear()
    for line in _table(results):
        _print_line(line)
    for result in results:
        if result.failed and not result.like:
            _print_line(f"\n{result.title}: {result.sentence}")
            for line in _details(result, args):
                _print_line(f"  {line}")
    _print_line(f"\n{_score(results)}")
    exclusions = str(results[0].left_out)  # every result has the same ones
    if exclusions:
        _print_line(exclusions)
    if isinstance(node, MitRaft):
        _print_line(str(node.recognition))
    return 1 if any(result.failed for result in results) else 0


def _chosen_node(args: argparse.Namespace) -> NodeType:
    if args.program is not None:
        return Program(args.program, has_pre_vote=args.pre_vote, is_opaque=args.opaque)
    if args.pre_vote:
        raise ConfigError("--pre-vote is for a program; in a class, set has_pre_vote = True")
    if args.opaque:
        raise ConfigError("--opaque is for a program; in a class, set is_opaque = True")
    return load_node(args.node) if args.mit is None else MitRaft(args.mit)


def _score(results: Sequence[ScenarioResult]) -> str:
    """A summary such as "7 of 9 passed, 1 not reached, 2 not applicable".

    "Not reached" means that no attempt got to the situation that the scenario tests.
    """
    passed_count = sum(result.passed for result in results)
    applicable_count = sum(result.is_applicable for result in results)
    unreached_count = sum(not (result.is_reached or result.failed) for result in results)
    score = f"{passed_count} of {applicable_count} passed"
    if unreached_count:
        score += f", {unreached_count} not reached"
    if applicable_count < len(results):
        score += f", {len(results) - applicable_count} not applicable"
    return score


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
        module_file = getattr(sys.modules.get(module), "__file__", None)
        location = f" (in {module_file})" if module_file else ""
        raise ConfigError(
            f"--node {name} can't be imported: {type(error).__name__}: {error}{location}"
        ) from None
    if not is_node_type(node):
        raise ConfigError(f"--node {name} must be a subclass of raftcore.nodes.Node, or a Program")
    return node


def _table(results: Sequence[ScenarioResult]) -> Iterator[str]:
    """A line for each part, and for each named scenario that was run or is not applicable."""
    for part in dict.fromkeys(result.part for result in results):
        part_results = [result for result in results if result.part == part]
        skipped_results = [
            result for result in part_results if result.is_applicable and not result.was_run
        ]
        remark = (
            f"; {len(skipped_results)} {skipped_results[0].sentence}" if skipped_results else ""
        )
        yield f"{part}: {_score(part_results)}{remark}"
        if part == RANDOM:
            yield from _failed_seeds(part_results)
        for result in part_results:
            has_verdict = result.failed or (result.is_applicable and result.is_reached)
            if not has_verdict:
                yield f"  {'-':7}{result.name:25}{result.sentence}"
            elif result.was_run and part != RANDOM:
                similarity = f" (like {result.like})" if result.like else ""
                verdict = "ok" if result.passed else "FAILED"
                description = SCENARIOS[result.name].description
                yield f"  {verdict:7}{result.name:25}{description}{similarity}"


def _failed_seeds(results: Sequence[ScenarioResult]) -> Iterator[str]:
    """The seeds of the random runs that failed, grouped by the failure that they are like."""
    seeds: dict[str, list[str]] = {}
    for result in results:
        if result.failed:
            similarity = f" (like {result.like})" if result.like else ""
            seeds.setdefault(similarity, []).append(str(result.seed))
    for similarity, numbers in seeds.items():
        plural = "s" if len(numbers) > 1 else ""
        yield f"  FAILED with seed{plural} {', '.join(numbers)}{similarity}"


def _details(result: ScenarioResult, args: argparse.Namespace) -> Iterator[str]:
    """Save the page of a failure, and say how to see it again."""
    if finding := result.found:
        page = args.pages / f"{result.title}.html"
        args.pages.mkdir(parents=True, exist_ok=True)
        with result.cluster() as cluster:
            viewer("html")(cluster, page)
        action_count = len(finding.scenario.actions)
        shrink_note = f", shrunk from {finding.actions}" if action_count < finding.actions else ""
        yield f"watch it: {page} (actions: {action_count}{shrink_note})"
    runs_option = " --runs 1" if result.part == RANDOM else ""
    size_option = "" if args.min_size is None else f" --min-size {args.min_size}"
    ignore_options = "".join(f' --ignore "{name}"' for name in args.ignore)
    options = f"{runs_option}{size_option}{ignore_options}"
    yield f"repeat it: --only {result.name} --seed {result.seed}{options}"
    if _lacks_snapshots(result):
        other_parts = " ".join(part for part in PARTS if part != SNAPSHOTS)
        yield f"if your Raft has no snapshots, leave that part out: --only {other_parts}"


def _lacks_snapshots(result: ScenarioResult) -> bool:
    """Whether the scenario failed because no server ever took a snapshot."""
    if not result.found or result.found.violation.property != NOT_COMPACTED:
        return False
    with result.cluster() as cluster:
        return Premise.COMPACTED not in premises_in(cluster.trace)
