"""Runs a Node as a program: `python -m helpers.node_program helpers.plain_raft:PlainRaft`."""

import pkgutil
import sys

import msgspec

from raftcore.nodes.node import step_node
from raftcore.nodes.protocol import Input

if __name__ == "__main__":
    node, answers = pkgutil.resolve_name(sys.argv[1])(), sys.stdout.buffer
    sys.stdout = sys.stderr
    for line in sys.stdin.buffer:
        output = step_node(node, msgspec.json.decode(line, type=Input))
        answers.write(msgspec.json.encode(output) + b"\n")
        answers.flush()
