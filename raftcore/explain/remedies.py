"""Says what would end or shorten a wait."""

from collections.abc import Sequence
from math import comb

from raftcore._support.natural_order import sorted_naturally
from raftcore.explain.connectivity import has_poor_links, names_text
from raftcore.explain.diagnosis import Diagnosis, Outlook, Repair
from raftcore.explain.obstacles import Kind, Obstacle
from raftcore.explain.queues import queue_advice
from raftcore.explain.short_timers import timer_advice
from raftcore.facts.reach import is_running, possible_followers
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.quorum import is_quorum


def is_plain_raft(view: ClusterView) -> bool:
    """Whether all servers follow Raft's own rules, so that an answer may say what they will do."""
    return not view.has_nodes and not view.replaced_rules


def remedy_text(view: ClusterView, diagnosis: Diagnosis) -> str:
    """Sentences on what to repair or to change; "" if there is nothing."""
    if not diagnosis.repairs:
        return delay_advice(view, diagnosis)
    repairs = repairs_text(view, diagnosis.repairs)
    # Otherwise, another leader may be elected that is within reach.
    is_lasting = diagnosis.outlook is Outlook.NO_MAJORITY or diagnosis.minority
    has_one_way_cut = any((target, source) not in view.cut_ms for source, target in view.cut_ms)
    may_change = view.nemesis or has_one_way_cut or has_poor_links(view, view.servers.values())
    if is_lasting and not may_change and is_plain_raft(view):
        return f"Waiting won't help: {repairs}."
    return f"To remove this obstacle, {repairs}."


def delay_advice(view: ClusterView, diagnosis: Diagnosis) -> str:
    """Sentences on the settings that would shorten the wait, or ""."""
    obstacles = {obstacle.kind: obstacle for obstacle in diagnosis.obstacles}
    sentences = []
    if Kind.REMOVED_CANDIDATE in obstacles:  # New leaders resend data, so the load may be fine.
        sentences.append("Crash a removed server, or turn on pre_vote.")
    elif queue := obstacles.get(Kind.QUEUE) or obstacles.get(Kind.DATA_QUEUE):
        sentences.append(queue_advice(view, queue))
    elif Kind.BANDWIDTH in obstacles:
        sentences.append("The wait would be shorter with a higher bandwidth_mbps.")
    if Kind.REGION_TIMING in obstacles:
        sentences.append(timer_advice(view.config))
    if _is_majority_too_slow(view, diagnosis):
        sentences.append(
            "With check_quorum, a leader steps down if no majority answers it within an election "
            "timeout, and such a sync takes longer."
        )
    if _do_syncs_outlast_elections(view, diagnosis):
        sentences.append(
            "A vote needs a sync, but the shortest election timeout is "
            f"{view.config.election_timeout_ms[0]:g} ms, so elections may end without a leader "
            "(§5.6)."
        )
    return " ".join(sentences)


def _do_syncs_outlast_elections(view: ClusterView, diagnosis: Diagnosis) -> bool:
    """Whether each majority has a voter whose sync takes as long as an election timeout."""
    is_said = Obstacle(Kind.ELECTION_TIMING) in diagnosis.obstacles
    if diagnosis.outlook is not Outlook.ELECTION or is_said or view.has_nodes:
        return False
    disks = [obstacle for obstacle in diagnosis.obstacles if obstacle.kind is Kind.SLOW_DISK]
    shortest_ms = view.config.election_timeout_ms[0]
    slow_names = {disk.address for disk in disks if disk.amount >= shortest_ms}
    prompt_names = {name for name, server in view.servers.items() if is_running(server)}
    return bool(slow_names) and not is_quorum(view.configuration, prompt_names - slow_names)


def _is_majority_too_slow(view: ClusterView, diagnosis: Diagnosis) -> bool:
    """Whether the leader needs a follower that syncs for longer than check-quorum waits."""
    has_leader = diagnosis.outlook is Outlook.PROGRESS and diagnosis.leaders
    if not has_leader or not view.config.check_quorum or not is_plain_raft(view):
        return False
    leader = view.servers[diagnosis.leaders[0]]
    disks = [obstacle for obstacle in diagnosis.obstacles if obstacle.kind is Kind.SLOW_DISK]
    longest_wait_ms = view.config.election_timeout_ms[1]
    slow_names = {disk.address for disk in disks if disk.amount > longest_wait_ms} - {leader.id}
    prompt_names = set(possible_followers(view, leader)) - slow_names
    return bool(slow_names) and not is_quorum(leader.configuration, prompt_names)


def repairs_text(view: ClusterView, repairs: Sequence[Repair]) -> str:
    """The repairs as an instruction, such as "heal the network, or restart S3"."""
    choices = []
    restarts = [repair.servers for repair in repairs if repair.heals]
    if restarts == [()]:
        choices.append("heal the network")
    elif restarts:
        choices.append(f"heal the network and {_restarts_text(view, restarts)}")
    if restarts := [repair.servers for repair in repairs if not repair.heals]:
        choices.append(_restarts_text(view, restarts))
    return ", or ".join(choices)


def _restarts_text(view: ClusterView, restarts: list[tuple[ServerId, ...]]) -> str:
    """Offer a choice among equally large sets of servers if that is simple, or else name one."""
    count = len(restarts[0])
    names = sorted_naturally({name for servers in restarts for name in servers})
    is_free_choice = count < len(names) and len(restarts) == comb(len(names), count)
    if is_free_choice and not _halted_count(view, names):
        verbs = " or ".join(sorted({_start_verb(view.servers[name]) for name in names}))
        return f"{verbs} {'one' if count == 1 else count} of {names_text(names)}"
    names_by_verb: dict[str, list[ServerId]] = {}
    for name in min(restarts, key=lambda servers: _halted_count(view, servers)):
        names_by_verb.setdefault(_start_verb(view.servers[name]), []).append(name)
    return " and ".join(f"{verb} {names_text(names)}" for verb, names in names_by_verb.items())


def _halted_count(view: ClusterView, names: Sequence[ServerId]) -> int:
    return sum(bool(view.servers[name].halted) for name in names)


def _start_verb(server: ServerView) -> str:
    if server.halted:
        return "repair and restart"
    return "resume" if server.alive else "restart"
