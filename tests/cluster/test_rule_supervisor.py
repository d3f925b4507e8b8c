"""An invalid state is blamed on the user's code, and not on the line that found it."""

import sys

import pytest

from raftcore import Cluster, Rules
from raftcore.cluster.rulebook import Rulebook
from raftcore.consensus.node_io import Stimulus
from raftcore.consensus.state import NodeState
from raftcore.fuzz import hunt
from raftcore.fuzz.progress_line import silent
from raftcore.modelcheck import Bounds, explore
from raftcore.server import Server
from raftcore.vocabulary.errors import RuleError
from raftcore.vocabulary.messages import AppendEntriesReply


def too_far(me: NodeState, reply: AppendEntriesReply) -> None:
    Rules().handle_append_entries_reply(me, reply)
    for progress in me.progress.values():
        progress.match_index = progress.next_index = me.log.last_index + 5


RULES = Rules(handle_append_entries_reply=too_far)
PLACE = f"(defined in line {too_far.__code__.co_firstlineno} of {__file__})"


def test_a_rule_that_was_swapped_in_is_named_with_its_line() -> None:
    cluster = Cluster(size=3)
    cluster.swap_rules(RULES)
    with pytest.raises(RuleError, match="left an invalid state behind") as caught:
        cluster.client("C1").set("x", "1")
    assert str(caught.value).endswith(PLACE)


def test_a_hunt_names_the_seed_and_the_line() -> None:
    found = str(hunt(RULES, seeds=[0], cores=1, on_progress=silent))
    assert found.startswith("seed 0: ")
    assert PLACE in found


def test_a_server_class_is_named_with_the_line_that_the_exception_came_through() -> None:
    class Careless(Server):
        def receive(self, stimulus: Stimulus) -> None:
            self.node.state.log.term_at(99)

    with pytest.raises(RuleError, match="Careless left an invalid state behind") as caught:
        Cluster(size=3, rules=Rulebook(server=Careless)).run_for(1_000)
    assert str(caught.value).endswith(f"(line {Careless.receive.__code__.co_firstlineno + 1} of {__file__})")


class Exits(Server):
    def receive(self, stimulus: Stimulus) -> None:
        sys.exit()


class Endless(Server):
    def receive(self, stimulus: Stimulus) -> None:
        for _ in range(10**9):  # it ends, so that the test fails and does not hang
            pass
        sys.exit()


@pytest.mark.parametrize("run", [lambda book: Cluster(3, rules=book).run_for(1_000), lambda book: explore(Bounds(rules=book))])
@pytest.mark.parametrize("server, timeout_s, what", [(Exits, 60, "raised SystemExit"), (Endless, 0.2, "has not returned")])
def test_a_server_class_that_exits_or_does_not_return_is_named(run, server: type[Server], timeout_s: float, what: str) -> None:
    with pytest.raises(RuleError, match=rf"^the server class {server.__name__} {what}"):
        run(Rulebook(server=server, timeout_s=timeout_s))
