"""The static picture of the ring."""

from itertools import permutations
from math import atan2, cos, degrees, pi, sin

from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Role, ServerId
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from widgets.palette import term_colours
from widgets.text.cluster_status import chances
from widgets.text.faults import CUT, link_fault_texts
from widgets.text.quorums import current_quorums
from widgets.views.ring.servers import groups_of, place, sides
from widgets.views.svg import BAD, INK, PANEL, SOFT, Point, circle, picture, stroke, text

RING_HEIGHT = 395
GAP = 0.8
"""The extra space between two sides of a partition, as a share of that between two servers."""
MEMBER_NOTES = {"voter": (), "learner": ("learner",), "outsider": ("not a member",)}


def ring_svg(view: ClusterView) -> str:
    """Servers, links, messages in flight, and the majorities."""
    groups_apart = sides(view)
    seats = seats_of(groups_apart)
    areas = []
    lines = []
    healthy = view.config.healthy_link
    for side in groups_apart:
        if len(groups_apart) > 1:
            areas.append(area([seats[server] for server in side]))
        for source, target in permutations(side, 2):
            link = view.links.get((source, target))
            lines.append(half_link(link, healthy, seats[source], seats[target]))
    flights = []
    for sent in view.messages.values():
        if sent.source in seats and sent.target in seats:
            share = flown(sent.at_ms, sent.deliver_at_ms, view.held_ms.get(sent.id, view.at_ms))
            flights.append(arrow(seats[sent.source], seats[sent.target], share))
    configuration, verb, groups = current_quorums(view)
    is_mixed = len({server.node for server in view.servers.values()}) > 1
    can_win = chances(view)
    discs = [
        disc(server, *seats[server.id], configuration, is_mixed, can_win.get(server.id))
        for server in view.servers.values()
    ]
    names = ("Old configuration: ", "New configuration: ") if configuration.is_joint else ("",)
    quorums = [f"{name}{group.text(verb)}" for name, group in zip(names, groups, strict=False)]
    captions = [
        text(392, RING_HEIGHT - 7 - 15 * row, line, fill=SOFT, anchor="end")
        for row, line in enumerate(reversed(quorums))
    ]
    moment = text(8, RING_HEIGHT - 7, f"{view.at_ms:,.0f} ms", fill=SOFT, anchor="start")
    return picture(400, RING_HEIGHT, *areas, *lines, *discs, *flights, *captions, moment)


def seats_of(groups: list[list[ServerId]]) -> dict[ServerId, Point]:
    """Each server's position: clockwise from the top, with a gap after each side of a partition."""
    gap = GAP if len(groups) > 1 else 0
    in_order = [(server, number) for number, side in enumerate(groups) for server in side]
    step = 2 * pi / (len(in_order) + gap * len(groups))
    angles = {server: step * (seat + gap * side) for seat, (server, side) in enumerate(in_order)}
    return {
        server: (200 + 130 * sin(angle), 185 - 130 * cos(angle)) for server, angle in angles.items()
    }


def area(seats: list[Point]) -> str:
    """The shade behind one side of a partition."""
    corners = "L".join(f"{x:.1f} {y:.1f}" for x, y in seats)
    return (
        f'<path d="M{corners}Z" fill="#f1f3f5" stroke="#f1f3f5" stroke-width="80" '
        'stroke-linejoin="round" stroke-linecap="round"/>'
    )


def arrow(start: Point, end: Point, share: float) -> str:
    """A message, which points to its receiver."""
    x, y = between(start, end, share)
    heading = degrees(atan2(end[1] - start[1], end[0] - start[0]))
    return (
        f'<path d="M-5 -5 8 0 -5 5z" transform="translate({x:.1f},{y:.1f}) rotate({heading:.0f})" '
        f'fill="{INK}" stroke="{PANEL}"/>'
    )


def flown(sent_ms: float, deliver_ms: float, now_ms: float) -> float:
    """Where a message is, as a share of the distance between the centres of two servers.

    It goes from 0.25 to 0.75, so that the message stays outside their discs.
    """
    share = min(1.0, max(0.0, (now_ms - sent_ms) / (deliver_ms - sent_ms or 1.0)))
    return 0.25 + 0.5 * share


def between(start: Point, end: Point, share: float) -> Point:
    return start[0] + (end[0] - start[0]) * share, start[1] + (end[1] - start[1]) * share


def half_link(link: Link | None, healthy: Link, start: Point, end: Point) -> str:
    """The half of a link's line at `start`: the direction that leaves it."""
    if link is None:
        return stroke(start, between(start, end, 0.5), stroke="#c9d0d8")
    faults = [fault for fault in link_fault_texts(link, healthy) if fault != CUT]
    label = (
        text(*between(start, end, 0.35), ", ".join(faults), size=11, fill=SOFT) if faults else ""
    )
    if link.up:
        return stroke(start, between(start, end, 0.5), stroke="#c9d0d8") + label
    return stroke(start, between(start, end, 0.46), stroke=BAD, stroke_dasharray="3 5") + label


def disc(
    server: ServerView,
    x: float,
    y: float,
    configuration: Configuration,
    is_mixed: bool,
    can_win: bool | None,
) -> str:
    """A server. Its colour shows the term and its border the role; it is pale unless it votes.

    If the cluster `is_mixed` from several Rafts, a note names this server's. Another says whether
    it `can_win` an election, unless that is None.
    """
    fill, ink = term_colours(server.current_term)
    is_voter = place(server.id, configuration) == "voter"
    notes = ["paused"] if server.alive and server.paused else []
    notes += MEMBER_NOTES[place(server.id, configuration)]
    notes += groups_of(server.id, configuration)
    if is_mixed and server.node:
        notes.append(server.node)
    if can_win is not None:
        notes.append("can win" if can_win else "can't win")
    below = text(x, y + 46, ", ".join(notes), size=11, fill=SOFT)
    if server.role is None:
        body = circle(x, y, 31, fill="#f1f3f5", stroke="#a9b2bb", stroke_dasharray="2 4")
        return (
            body
            + text(x, y - 1, server.id, size=15, bold=True, fill=SOFT)
            + text(x, y + 14, "crashed", size=11, fill=SOFT)
            + below
        )
    edge = {
        Role.LEADER: {"stroke": INK, "stroke_width": 4},
        Role.CANDIDATE: {"stroke": INK, "stroke_width": 2.5, "stroke_dasharray": "6 4"},
        Role.FOLLOWER: {"stroke": PANEL, "stroke_width": 2},
    }[server.role]
    if not is_voter:
        ink = INK
    shapes = [
        circle(x, y, 31, fill=PANEL),
        circle(x, y, 31, fill=fill, fill_opacity=1 if is_voter else 0.35, **edge),
        text(x, y - 1, server.id, size=15, bold=True, fill=ink),
        text(x, y + 14, f"term {server.current_term}", size=11, fill=ink),
        below,
    ]
    if server.role is not Role.FOLLOWER:
        initial = server.role.value[0].upper()
        shapes.append(circle(x + 25, y - 27, 10, fill=INK))
        shapes.append(text(x + 25, y - 23, initial, bold=True, fill=PANEL))
    return "".join(shapes)
