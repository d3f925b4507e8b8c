"""Judge the sentences of fresh random runs: PYTHONPATH=tests python -m wording FIRST_SEED RUNS"""

import sys
from argparse import ArgumentParser

from wording.judge import ALL_KINDS, Findings


def main() -> bool:
    """Print the findings, and return whether any claim is false."""
    parser = ArgumentParser(description="Judge the sentences of random runs.")
    parser.add_argument("first_seed", type=int)
    parser.add_argument("runs", type=int)
    parser.add_argument("--examples", type=int, default=2, help="for each kind of false claim")
    arguments = parser.parse_args()
    findings = Findings()
    for seed in range(arguments.first_seed, arguments.first_seed + arguments.runs):
        findings.add_random_run(seed)
    print(findings.report(arguments.examples))
    for example in findings.unread.values():
        print(f"Not checked: {example}")
    if unmet := ALL_KINDS - findings.met.keys():
        print(f"Claims that were never made: {', '.join(sorted(unmet))}")
    false_runs = {claim.run for claim in findings.false}
    print(
        f"{len(findings.false):,} of {findings.met.total():,} claims are false, "
        f"in {len(false_runs)} of {arguments.runs} runs."
    )
    return bool(findings.false)


if __name__ == "__main__":
    sys.exit(main())
