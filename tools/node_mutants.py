"""Measures the test of a node: which small changes to the model solution still pass it?

    python -m tools.node_mutants              every mutant, with seed 1
    python -m tools.node_mutants --seeds 5    each mutant must fail with each of five seeds
    python -m tools.node_mutants has follow   only the mutants whose names start like this
    python -m tools.node_mutants --mistakes   what the test says about the hand-made mistakes

Only the named scenarios run. A mutant that passes them all must be listed, with the reason, in
node_survivors.toml. This needs Linux or macOS.
docs/your_raft/reference/test.md names the known gaps.
"""

import argparse
import ast
import multiprocessing
import signal
import sys
import tomllib
from collections import Counter, deque
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from raftcore import RuleError
from raftcore.conformance import ScenarioResult, check_node
from raftcore.conformance.scenarios import SCENARIOS
from raftcore.fuzz import silent
from raftcore.nodes import Node

SOLUTIONS = Path(__file__).parents[1] / "tests" / "solutions"
SOLUTION = SOLUTIONS / "plain_raft.py"
TUTORIAL = SOLUTIONS / "tutorial_raft.py"
REASONS = Path(__file__).with_name("node_survivors.toml")
MISTAKES = Path(__file__).with_name("node_mistakes.toml")

LIMIT_S = 3
"""Processor time for one scenario, since a mutant may loop or flood the network."""

KILLED = "killed"
STOPPED = "stopped"
SURVIVED = "survived"
EXIT_KILLED = 3

COMPARISONS: dict[type[ast.cmpop], list[type[ast.cmpop]]] = {
    ast.Lt: [ast.LtE, ast.NotEq],
    ast.LtE: [ast.Lt, ast.Eq],
    ast.Gt: [ast.GtE, ast.NotEq],
    ast.GtE: [ast.Gt, ast.Eq],
    ast.Eq: [ast.LtE, ast.GtE],
    ast.Is: [ast.IsNot],
    ast.In: [ast.NotIn],
}

# ---- mutants


def mutants() -> Iterator[tuple[str, bytes]]:
    """The source of each mutant, with a name that stays the same when other methods change."""
    source = SOLUTION.read_bytes()
    tree = ast.parse(source)
    names: Counter[str] = Counter()
    for method in [part for part in ast.walk(tree) if isinstance(part, ast.FunctionDef)]:
        for old, new in _changes(method):
            name = f"{method.name}: {_first_line(old)} -> {_first_line(new)}"
            names[name] += 1
            number = f" ({names[name]})" if names[name] > 1 else ""
            yield name + number, _replaced(source, old, new)


def _replaced(source: bytes, old: Any, new: ast.AST) -> bytes:
    lines = source.splitlines(keepends=True)
    start = len(b"".join(lines[: old.lineno - 1])) + old.col_offset
    end = len(b"".join(lines[: old.end_lineno - 1])) + old.end_col_offset
    text = f"({ast.unparse(new)})" if isinstance(new, ast.expr) else ast.unparse(new)
    return source[:start] + text.encode() + source[end:]


def _changes(method: ast.FunctionDef) -> Iterator[tuple[ast.AST, ast.AST]]:
    for node in ast.walk(method):
        for new in (*_wrong_expressions(node), *_dropped_statements(node)):
            yield node, new
        if isinstance(node, ast.If | ast.IfExp):
            yield from ((node.test, ast.Constant(value)) for value in (True, False))
        if isinstance(node, ast.match_case) and node.guard:
            yield node.guard, ast.Constant(True)
        if isinstance(node, ast.Call):
            for argument in filter(_is_number, node.args):
                for operator in (ast.Add(), ast.Sub()):
                    yield argument, ast.BinOp(argument, operator, ast.Constant(1))


def _wrong_expressions(node: ast.AST) -> Iterator[ast.AST]:
    match node:
        case ast.Compare(left, operators, others):
            for place, old in enumerate(operators):
                for new in COMPARISONS[type(old)]:
                    changed = [*operators[:place], new(), *operators[place + 1 :]]
                    yield ast.Compare(left, changed, others)
            if len(operators) == 2:
                yield ast.Compare(left, operators[:1], others[:1])
                yield ast.Compare(others[0], operators[1:], others[1:])
        case ast.BoolOp(operator, values):
            for dropped in values:
                kept = [value for value in values if value is not dropped]
                yield ast.BoolOp(operator, kept) if len(kept) > 1 else kept[0]
        case ast.Constant(bool(value)):
            yield ast.Constant(not value)
        case ast.Constant(int(value)):
            yield from (ast.Constant(value + 1), ast.Constant(value - 1))
        case ast.Call(ast.Name("min" | "max"), arguments):
            yield from arguments


def _dropped_statements(node: ast.AST) -> Iterator[ast.AST]:
    match node:
        case ast.Assign([ast.Name() | ast.Tuple([ast.Name(), *_])]):
            pass  # without a local variable, there is only a NameError
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
            for dropped in targets:
                kept = [
                    pair for pair in zip(targets, values, strict=True) if pair[0] is not dropped
                ]
                left, right = map(list, zip(*kept, strict=True))
                yield ast.Assign([ast.Tuple(left, ast.Store())], ast.Tuple(right, ast.Load()))
        case ast.Assign([_, _] as targets, value):
            yield from (ast.Assign([target], value) for target in targets)
        case ast.Assign() | ast.AugAssign() | ast.Expr() | ast.Break() | ast.Return(None):
            yield ast.Pass()


def _is_number(node: ast.expr) -> bool:
    """Whether this is the name of an index or a term."""
    text = ast.unparse(node)
    is_name = isinstance(node, ast.Name | ast.Attribute)
    return is_name and text.endswith(("index", "term", "before", "base", "commit", "applied"))


def _first_line(node: ast.AST) -> str:
    return ast.unparse(ast.fix_missing_locations(node)).splitlines()[0].replace("self.", "")


def _load(source: bytes) -> type[Node]:
    scope: dict[str, Any] = {"__name__": __name__}
    exec(compile(source, "<mutant>", "exec"), scope)  # noqa: S102  our own
    node: type[Node] = next(value for name, value in scope.items() if name.endswith("Raft"))
    return node


# ---- running them


def run(node: type[Node], scenario: str, seed: int) -> ScenarioResult:
    """The result of one scenario, without shrinking."""
    return check_node(node, scenario, seed=seed, shrink=False, cores=1, on_progress=silent)[0]


def cheapest_first() -> list[str]:
    """The scenarios, by the messages that the model solution sends in them."""
    solution = _load(SOLUTION.read_bytes())
    results = [run(solution, name, 1) for name in SCENARIOS]
    if failed := [result for result in results if result.failed]:
        sys.exit(f"The model solution fails: {failed[0]}")
    return [
        result.name
        for result in sorted(results, key=lambda result: result.cluster().totals.messages)
    ]


def first_failure(node: type[Node], scenarios: list[str], seed: int) -> tuple[str, str]:
    """KILLED or STOPPED, and in which scenario; or SURVIVED."""
    context = multiprocessing.get_context("fork")
    place = context.RawValue("i")

    def work() -> None:
        for place.value, name in enumerate(scenarios):
            signal.setitimer(signal.ITIMER_PROF, LIMIT_S)  # its signal ends the process
            try:
                passed = not run(node, name, seed).failed
            except RuleError:  # the node does not even start
                passed = False
            if not passed:
                sys.exit(EXIT_KILLED)

    child = context.Process(target=work)
    child.start()
    child.join()
    if child.exitcode == 0:
        return SURVIVED, ""
    if child.exitcode not in (EXIT_KILLED, -signal.SIGPROF):
        sys.exit(f"The test itself crashed in {scenarios[place.value]}, with seed {seed}.")
    return KILLED if child.exitcode == EXIT_KILLED else STOPPED, scenarios[place.value]


def measure(prefixes: tuple[str, ...], seeds: int) -> bool:
    """Print a line for each mutant. Returns whether each survivor has a reason."""
    groups = tomllib.loads(REASONS.read_text(encoding="utf-8"))["survivors"]
    explained = {name for group in groups for name in group["mutants"]}
    sources = dict(mutants())
    order = cheapest_first()
    wrong = [f"listed, but not a mutant: {name}" for name in sorted(explained - sources.keys())]
    counts: Counter[str] = Counter()
    killers: deque[str] = deque(maxlen=1)  # the last one often fails the next seed or mutant too
    for name in [name for name in sources if name.startswith(prefixes)]:
        for seed in range(1, seeds + 1):
            scenarios = list(dict.fromkeys([*killers, *order]))
            outcome, scenario = first_failure(_load(sources[name]), scenarios, seed)
            if outcome != KILLED:
                break
            killers.appendleft(scenario)
        print(f"{outcome:8} seed {seed} {scenario:26} {name}", flush=True)
        counts[outcome] += 1
        if outcome == SURVIVED and name not in explained:
            wrong.append(f"survives seed {seed}, and {REASONS.name} has no reason: {name}")
    print(", ".join(f"{count} {outcome}" for outcome, count in counts.items()), *wrong, sep="\n")
    return not wrong


def show_mistakes(prefixes: tuple[str, ...]) -> None:
    """Print each hand-made mistake, and the first failure that its author would read."""
    source = TUTORIAL.read_text(encoding="utf-8")
    for name, texts in tomllib.loads(MISTAKES.read_text(encoding="utf-8")).items():
        if source.count(texts["right"]) != 1:
            sys.exit(f"{texts['right']!r} must occur exactly once in {TUTORIAL.name}.")
        if name.startswith(prefixes):
            node = _load(source.replace(texts["right"], texts["wrong"]).encode())
            failures = (
                result for scenario in SCENARIOS if (result := run(node, scenario, 1)).failed
            )
            print(f"{name}\n    {next(failures, 'passes')}", flush=True)


def main() -> None:
    """Exit with 1 if a survivor has no reason."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("names", nargs="*", default=[""])
    parser.add_argument("--seeds", type=int, default=1)
    parser.add_argument("--mistakes", action="store_true")
    options = parser.parse_args()
    if options.mistakes:
        show_mistakes(tuple(options.names))
    elif not measure(tuple(options.names), options.seeds):
        sys.exit(1)


if __name__ == "__main__":
    main()
