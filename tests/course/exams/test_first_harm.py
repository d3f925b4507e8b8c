"""In random runs, a leader's loss of a command is found, and named as the run's checks name it."""

from contextlib import suppress

import pytest
from helpers.rule_changes import drop_uncommitted
from helpers.seeds import seeds

from raftcore import RuleError, Rules
from raftcore.course.exams.first_harm import _losses_by_leaders
from raftcore.course.exams.harm_runs import HarmRun, Stage
from raftcore.course.exams.rule_changes import TEXTBOOK
from raftcore.user_code.rulebook import Rulebook


def replace_the_last_entry(me, request):
    if me.role == "leader" and me.log.last_index:
        me.log.replace_from(me.log.last_index, ())
    return Rules().answer_client_request(me, request)


DELETING_RULES = {
    "when it wins": Rules(start_leading=drop_uncommitted),
    "in the term of the commit": Rules(answer_client_request=replace_the_last_entry),
}


def first_loss_ms(trace) -> float | None:
    """When the leader of the latest term first lacks a command that a server has committed."""
    committed_commands = {}
    for count, event in enumerate(trace, 1):
        servers = trace.view_after(count).servers.values()
        latest_term = max(server.current_term for server in servers)
        for server in servers:
            commands = dict(enumerate((entry.command for entry in server.log), 1))
            for index in range(1, min(server.commit_index, len(commands)) + 1):
                committed_commands.setdefault(index, commands[index])
            is_latest_leader = server.role == "leader" and server.current_term == latest_term
            is_settled = count == trace.position_at(event.at_ms)
            lacks_command = not committed_commands.items() <= commands.items()
            if is_latest_leader and is_settled and lacks_command:
                return event.at_ms
    return None


@pytest.mark.parametrize("rules", DELETING_RULES.values(), ids=DELETING_RULES)
def test_the_first_loss_is_found_and_a_check_reports_its_property(rules: Rules):
    loss_count = 0
    for seed in seeds(12, weekly=100):
        run = HarmRun(seed, Rulebook.of(rules), Stage(1, 3, "crashes"), TEXTBOOK)
        with suppress(RuleError):
            run.apply_faults()
        cluster = run.cluster
        if (loss_ms := first_loss_ms(cluster.trace)) is None:
            continue
        loss_count += 1
        loss = next(_losses_by_leaders(cluster.trace))
        assert loss.at_ms == loss_ms
        violations = [violation for violation in cluster.violations if violation.at_ms <= loss_ms]
        assert loss.property in {violation.property for violation in violations}
    assert loss_count
