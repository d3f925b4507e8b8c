"""Words an answer: the cause, its consequence, what would end the wait, and the sections.

The cause and the remedy follow from a Diagnosis. Each question supplies its own consequence.
A "predicate" is the part of a sentence that follows a server's name, such as "has crashed".
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence

from msgspec.structs import replace

from raftcore._support.natural_order import sorted_naturally
from raftcore.explain.connectivity import (
    clause,
    clauses_by_server,
    in_time_suffix,
    join_clauses,
    late_leader_text,
    majority_needed,
    names_text,
    why_stopped,
)
from raftcore.explain.diagnosis import (
    Diagnosis,
    Outlook,
    diagnose,
    groups_between,
    heartbeats_prevent_election,
    leaves_no_majority,
)
from raftcore.explain.obstacles import Kind, Need, Obstacle, Wait, distinct, link_problem_of
from raftcore.explain.remedies import delay_advice, remedy_text
from raftcore.explain.short_timers import SHORT_TIMERS_TEXT
from raftcore.facts.reach import is_cut
from raftcore.formats.scenario import SMALL_CLUSTER
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Address
from raftcore.vocabulary.connection import LinkProblem
from raftcore.vocabulary.regions import distance_ms
from raftcore.vocabulary.timing import timing_problem, write_ms
from raftcore.vocabulary.wording import join_with_and

_PREDICATES = {
    Kind.SLOW_DISK: "has a disk that takes {amount:,.0f} ms to sync",
    Kind.SLOW_LINK: "has a link to {peer} with a delay of up to {amount:,.0f} ms",
    Kind.LOSSY_LINK: "has a link to {peer} that loses {percent:g}% of its messages",
    Kind.WRONG_CLOCK: "has a clock that runs at {amount:g}× speed",
    Kind.CATCH_UP: "is catching up",
    Kind.BANDWIDTH: "can send only {mbps:g} Mbit/s",
    Kind.QUEUE: "has a send queue of {amount:,.0f} ms or more at {mbps:g} Mbit/s",
    Kind.DATA_QUEUE: "has a send queue of {amount:,.0f} ms or more at {mbps:g} Mbit/s",
    Kind.REMOVED_CANDIDATE: (
        "is outside the configuration, but can still start elections, which depose the leader"
    ),
    Kind.REMOVED_LEADER: "was the last leader, but has been removed from the voters",
    Kind.LATER_TERM: "started a later term, which made {peer}, the last leader, step down",
    Kind.TRANSFER: "started a later term while {peer} was transferring its leadership to it",
    Kind.DEAF_CANDIDATE: (
        "can't hear {peer} or any other server, and started a later term, which makes a leader "
        "step down and will depose the next leader too"
    ),
    Kind.DISCONNECTED_CANDIDATE: (
        "can't hear {peer}, the last leader, and started a later term, which makes a leader "
        "step down"
    ),
}


class Statement:
    """Sentences, and the sections of the paper or the thesis that they rest on."""

    def __init__(self, text: str, *sections: str) -> None:
        self.text = text
        self.sections = sections

    def __str__(self) -> str:
        sections = sorted(set(self.sections), key=lambda section: (section[0] != "§", section))
        citation = ", ".join(sections)
        return join_sentences(self.text, citation[:1].upper() + citation[1:])


def join_sentences(*sentences: str) -> str:
    return " ".join(filter(None, sentences))


def word_answer(
    view: ClusterView, diagnosis: Diagnosis, consequence: Statement, remedy: str = ""
) -> str:
    """A whole answer. `remedy` replaces the usual one, if the question has a more specific one."""
    remedy = remedy or remedy_text(view, diagnosis)
    text = join_sentences(cause_text(view, diagnosis), consequence.text, remedy)
    return str(Statement(text, *consequence.sections))


def timeout_note(view: ClusterView, servers: Collection[Address]) -> str:
    """What holds up a majority or these servers, for a wait whose condition is unknown; or ""."""
    diagnosis = diagnose(view, Wait(Need.COMMIT, tuple(servers)))
    if diagnosis.outlook is Outlook.LEADER_OUT_OF_REACH:  # The condition may not need that server.
        absent_names = {obstacle.address for obstacle in diagnosis.obstacles}
        other_names = tuple(name for name in servers if name not in absent_names)
        obstacles = [
            *diagnosis.obstacles,
            *diagnose(view, Wait(Need.COMMIT, other_names)).obstacles,
        ]
        diagnosis = replace(diagnosis, obstacles=distinct(obstacles))
    return join_sentences(cause_text(view, diagnosis), delay_advice(view, diagnosis))


def cause_text(view: ClusterView, diagnosis: Diagnosis) -> str:
    """Sentences that name each obstacle once; "" if there is none."""
    sentences = [_faults_text(view, diagnosis)]
    delays = [obstacle for obstacle in diagnosis.obstacles if obstacle.kind in _PREDICATES]
    if delays:
        sentences.append(f"{join_clauses(_clauses(view, delays))}.")
    if Obstacle(Kind.LOSSY_NETWORK) in diagnosis.obstacles:
        sentences.insert(0, f"The network loses {100 * view.config.loss:g}% of all messages.")
    if Obstacle(Kind.ELECTION_TIMING) in diagnosis.obstacles:
        sentences.append(timing_problem(view.config))
    if Obstacle(Kind.REGION_TIMING) in diagnosis.obstacles:
        sentences.append(SHORT_TIMERS_TEXT.format(write_ms(view.config)))
    return join_sentences(*sentences)


def _faults_text(view: ClusterView, diagnosis: Diagnosis) -> str:
    """Name the stopped servers and the broken links, and say if they leave no majority."""
    stops = [obstacle for obstacle in diagnosis.obstacles if obstacle.kind is Kind.STOPPED]
    links = [obstacle for obstacle in diagnosis.obstacles if obstacle.kind is Kind.DISCONNECTED]
    clauses = _clauses(view, stops)
    is_leader_stopped = [stop.address for stop in stops] == [view.last_elected]
    if diagnosis.outlook is Outlook.ELECTION and is_leader_stopped and not view.deposed_by:
        clauses = [f"{view.last_elected}, the last leader, {_predicate(view, stops[0])}"]
    if side := diagnosis.minority:
        text = f"{_minority_clause(view, side)}, and {_too_few(view, side)}."
        return f"{text} Also, {join_clauses(clauses)}." if stops else text
    # A client's link gets a sentence of its own, since it has no bearing on a majority.
    client_links = [link for link in links if link.address not in view.servers]
    if client_links:
        obstacles = [obstacle for obstacle in diagnosis.obstacles if obstacle not in client_links]
        servers_text = _faults_text(view, replace(diagnosis, obstacles=obstacles))
        return join_sentences(servers_text, f"{join_clauses(_link_clauses(view, client_links))}.")
    if diagnosis.outlook is Outlook.LEADER_OUT_OF_REACH and len(diagnosis.leaders) == 1:
        # The leader works, so it is the other servers that are cut off.
        clauses += _clauses(view, links)
    else:
        clauses += _link_clauses(view, links)
    if not clauses:
        return ""
    text = join_clauses(clauses)
    configuration = view.configuration
    stopped_names = {stop.address for stop in stops}
    other_voters = set(configuration.all_voters) - stopped_names
    lacks_majority = diagnosis.outlook is Outlook.NO_MAJORITY and bool(other_voters)
    lacks_majority = lacks_majority and leaves_no_majority(view, stopped_names, links)
    if not lacks_majority or late_leader_text(view):
        return f"{text}."
    if not links and not configuration.is_joint:
        return f"{text}. The remaining {_too_few(view, other_voters)}."
    leader = view.latest_leader
    is_leader_in_the_way = heartbeats_prevent_election(view)
    subject = f"{leader.id} can't" if leader and is_leader_in_the_way else "no leader can"
    in_time = in_time_suffix(view, view.servers.values())
    return f"{text}, so {subject} get a majority ({majority_needed(configuration)}){in_time}."


def _minority_clause(view: ClusterView, side: Sequence[Address]) -> str:
    servers = [name for name in side if name in view.servers]
    if clients := [name for name in side if name not in servers]:
        return f"The partition leaves {names_text(clients)} with only {names_text(servers)}"
    others = view.servers.keys() - servers
    if all(is_cut(view, name, other) for name in servers for other in others):
        return clause(servers, "is cut off from the other servers")
    voters = [name for name in view.configuration.all_voters if name not in servers]
    return clause(servers, f"is cut off from {names_text(voters)}")


def _too_few(view: ClusterView, addresses: Iterable[Address]) -> str:
    configuration = view.configuration
    if configuration.is_joint:
        return f"a majority takes {majority_needed(configuration)}"
    count = len(set(addresses).intersection(configuration.voters))
    verb = "is" if count == 1 else "are"
    return f"{count} of {len(configuration.voters)} {verb} not a majority"


def _clauses(view: ClusterView, obstacles: Iterable[Obstacle]) -> list[str]:
    """One clause for each predicate. A link that is cut one way is named from its sender."""
    subjects: dict[str, list[Address]] = {}
    targets_by_sender: dict[Address, list[Address]] = {}
    for obstacle in obstacles:
        ends = obstacle.address, obstacle.peer
        cuts = [direction for direction in (ends, ends[::-1]) if direction in view.cut_ms]
        if obstacle.kind is Kind.DISCONNECTED and len(cuts) == 1:
            [(sender, target)] = cuts
            targets_by_sender.setdefault(sender, []).append(target)
        else:
            subjects.setdefault(_predicate(view, obstacle), []).append(obstacle.address)
    for sender, targets in targets_by_sender.items():
        links = "link" if len(targets) == 1 else "links"
        subjects.setdefault(f"can't send to {names_text(targets)} (cut {links})", []).append(sender)
    return [clause(names, text) for text, names in subjects.items()]


def _link_clauses(view: ClusterView, links: list[Obstacle]) -> list[str]:
    ends = sorted_naturally({end for link in links for end in (link.address, link.peer)})
    groups = groups_between(ends, links)
    cuts = [link for link in links if is_cut(view, link.address, link.peer)]
    if len(groups) == len(ends) > 2 and cuts == links:
        return [f"{names_text(ends)} are cut off from each other"]
    if len(groups) > 2:
        problems = join_with_and(sorted({link_problem_of(view, link) for link in links}))
        sides = ends if len(groups) == len(ends) else [_group_text(group) for group in groups]
        return [f"{names_text(sides)} are separated by {problems} links"]
    clauses = _clauses(view, [link for link in links if link not in cuts])
    # This clause comes last, or its final name would seem to begin the next subject.
    return [*clauses, _cuts_text(cuts)] if cuts else clauses


def _group_text(names: Sequence[Address]) -> str:
    return f"({names_text(names) if len(names) > SMALL_CLUSTER else ' '.join(names)})"


def _cuts_text(cuts: Sequence[Obstacle]) -> str:
    """Name all cuts in few words, by taking the end with the most cuts as the next subject."""
    pairs = [(cut.address, cut.peer) for cut in cuts]
    predicates = {}
    while pairs:
        [(subject, _)] = Counter(end for pair in pairs for end in pair).most_common(1)
        peers = {end for pair in pairs if subject in pair for end in pair} - {subject}
        predicates[subject] = f"is cut off from {names_text(peers)}"
        pairs = [pair for pair in pairs if subject not in pair]
    return clauses_by_server(predicates, predicates.__getitem__)


def _predicate(view: ClusterView, obstacle: Obstacle) -> str:
    """The obstacle of a server or a client, as a phrase to follow its name."""
    if obstacle.kind is Kind.STOPPED:
        return why_stopped(view.servers[obstacle.address])
    if obstacle.kind is Kind.DISCONNECTED:
        return _link_predicate(view, obstacle)
    return _PREDICATES[obstacle.kind].format(
        peer=obstacle.peer,
        amount=obstacle.amount,
        percent=100 * obstacle.amount,
        mbps=view.config.bandwidth_mbps,
    )


def _link_predicate(view: ClusterView, obstacle: Obstacle) -> str:
    name = obstacle.address
    peer = obstacle.peer
    if is_cut(view, obstacle.address, obstacle.peer):
        return f"is cut off from {peer}"
    config = view.config
    links = [view.links.get(ends, config.healthy_link) for ends in ((name, peer), (peer, name))]
    if link_problem_of(view, obstacle) is not LinkProblem.SLOW:
        loss = max(link.loss for link in links)
        return f"has a link to {peer} that is too lossy ({100 * loss:g}% loss)"
    if config.reply_delays_ms or config.late_replies_ms:  # replies have other delays
        return f"has a link to {peer} that is too slow"
    delay_ms = distance_ms(config, name, peer) + max(link.delay_ms[1] for link in links)
    return f"has a link to {peer} that is too slow (up to {delay_ms:,.0f} ms)"
