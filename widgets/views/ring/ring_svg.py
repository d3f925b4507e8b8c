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
"""The room between two sides of a partition, in seats."""
MEMBER_NOTES = {"voter": (), "learner": ("learner",), "outsider": ("not a member",)}


def ring_svg(view: ClusterView) -> str:
    """Servers, links, messages in flight, and the majorities."""
    groups_apart = sides(view)
    seats = seats_of(groups_apart)
    areas = (
        [area([seats[server] for server in side]) for side in groups_apart]
        if len(groups_apart) > 1
        else []
    )
    lines = [
        half_link(
            view.links.get((source, target)), view.config.healthy_link, seats[source], seats[target]
        )
        for side in groups_apart
        for source, target in permutations(side, 2)
    ]
    flights = [
        arrow(
            seats[one.source],
            seats[one.target],
            flown(one.at_ms, one.deliver_at_ms, view.held_ms.get(one.id, view.at_ms)),
        )
        for one in view.messages.values()
        if one.source in seats and one.target in seats
    ]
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
    """The servers clockwise from the top, with a gap after each side of a partition."""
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
    """The share of the way between two centres that a message has covered; it starts and ends at
    the edges.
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
    """A server. Colour: term. Border: role. Pale: not a voter.

    is_mixed: name its Raft. can_win: None if the picture does not say.
    """
    fill, ink = term_colours(server.current_term)
    votes = place(server.id, configuration) == "voter"
    notes = [*MEMBER_NOTES[place(server.id, configuration)], *groups_of(server.id, configuration)]
    notes += [server.node] if is_mixed and server.node else []
    if can_win is not None:
        notes.append("can win" if can_win else "can't win")
    below = text(
        x,
        y + 46,
        ", ".join([*(["paused"] if server.alive and server.paused else []), *notes]),
        size=11,
        fill=SOFT,
    )
    if not server.alive:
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
    badge = circle(x + 25, y - 27, 10, fill=INK) + text(
        x + 25, y - 23, server.role.value[0].upper(), bold=True, fill=PANEL
    )
    ink = ink if votes else INK
    name = text(x, y - 1, server.id, size=15, bold=True, fill=ink) + text(
        x, y + 14, f"term {server.current_term}", size=11, fill=ink
    )
    body = circle(x, y, 31, fill=PANEL) + circle(
        x, y, 31, fill=fill, fill_opacity=1 if votes else 0.35, **edge
    )
    return body + name + below + ("" if server.role is Role.FOLLOWER else badge)
