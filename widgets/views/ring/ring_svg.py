"""The static picture of the ring.

The servers stand on a circle. A side is a group of servers that can reach each other, so there are
several only during a partition. A share is a fraction of a distance, from 0 to 1.
"""

from collections import Counter
from collections.abc import Iterator
from itertools import pairwise, permutations
from math import atan2, cos, degrees, dist, pi, sin

from raftcore.facts.reach import sides
from raftcore.facts.tallies import seeks_pre_votes, wins_as_raft
from raftcore.texts.quorums import current_quorums, shown_configuration
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Role, ServerId
from raftcore.vocabulary.link_state import HOLDING_DELAY_MS, Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.regions import region_of
from widgets.palette import LIGHT, ON_DEEP, term_colour, term_deep, term_line_colour
from widgets.text.cluster_status import chances, lacks_majority
from widgets.views.ring.constants import CAN_WIN, CANNOT_WIN, MEMBER_NOTES, PAUSED_NOTE
from widgets.views.ring.servers import groups_of, membership_state, missing_votes, place
from widgets.views.ring.words import term_of
from widgets.views.svg import (
    ALARM,
    BAD,
    INK,
    LINE,
    PANEL,
    QUIET,
    SHADE,
    SOFT,
    Point,
    box,
    card,
    circle,
    stroke,
    text,
)

RING_HEIGHT = 395
"""The height below the card's title."""
DISC_RADIUS = 31
RADIUS = 130
INNER_RADIUS = 85
OUTER_RADIUS = 172
"""Servers stand at RADIUS. A partition's line passes inside and outside them, at these radii."""
HELD_RADIUS = 12
GAP = 0.8
"""The extra gap between two sides of a partition, as a share of the gap between two servers."""


def ring_svg(view: ClusterView, scale: float = 1) -> str:
    """Servers, links, messages in flight, and the majorities. The title is not scaled."""
    partition_sides = sides(view)
    angles = angles_of(partition_sides)
    seats = {server: on_circle(angle, RADIUS) for server, angle in angles.items()}
    borders = list(partition_lines(partition_sides, angles))
    lines = []
    healthy_link = view.config.healthy_link
    for side in partition_sides:
        for source, target in permutations(side, 2):
            link = view.links.get((source, target), healthy_link)
            colour = link_colour(view.servers[source], view.servers[target])
            lines.append(half_link(link, healthy_link, seats[source], seats[target], colour))
    flights = message_marks(view, seats, borders)
    groups = current_quorums(view)
    membership = shown_configuration(view)
    is_mixed = len({server.node for server in view.servers.values()}) > 1
    can_win = chances(view)
    discs = [
        disc(view, server, seats[server.id], membership, is_mixed, can_win.get(server.id))
        for server in view.servers.values()
    ]
    tags = [region_tag(region_of(view.config, name), seat) for name, seat in seats.items()]
    # A joint configuration has two groups of voters, and any other has one.
    names = ("Old configuration", "New configuration") if len(groups) == 2 else ("Voters",)
    quorums = [f"{name}: {group.text}" for name, group in zip(names, groups, strict=False)]
    captions = [
        text(392, RING_HEIGHT - 7 - 15 * row, line, fill=SOFT, anchor="end")
        for row, line in enumerate(reversed(quorums))
    ]
    moment = text(8, RING_HEIGHT - 7, f"{view.at_ms:,.0f} ms", fill=SOFT, anchor="start")
    majority = membership_state(view)["majority"]
    shapes = [*lines, *dividers(borders), *discs, *tags, *flights, *captions, moment]
    drawing = f'<g transform="scale({scale:g})">{"".join(shapes)}</g>'
    note = majority and f"majority: {majority}"
    return card("Cluster", 400 * scale, RING_HEIGHT * scale, drawing, note=note)


def angles_of(groups: list[list[ServerId]]) -> dict[ServerId, float]:
    """Each server's angle: clockwise from the top, with a gap after each side of a partition."""
    gap = GAP if len(groups) > 1 else 0
    in_order = [(server, number) for number, side in enumerate(groups) for server in side]
    step = 2 * pi / (len(in_order) + gap * len(groups))
    return {server: step * (seat + gap * side) for seat, (server, side) in enumerate(in_order)}


def on_circle(angle: float, radius: float) -> Point:
    return 200 + radius * sin(angle), 185 - radius * cos(angle)


def partition_lines(
    groups: list[list[ServerId]], angles: dict[ServerId, float]
) -> Iterator[tuple[Point, Point]]:
    """The segments of a line around each side except the largest."""
    # The line passes halfway between the last server of one side and the first of the next.
    margin = pi * (1 + GAP) / (len(angles) + GAP * len(groups))
    for side in sorted(groups, key=len)[:-1]:
        first = angles[side[0]] - margin
        last = angles[side[-1]] + margin
        # Choose the radius of the inner corners so that the segment between them comes as close to
        # the centre as INNER_RADIUS. The corners never lie further out than the servers.
        bend = INNER_RADIUS / max(cos((last - first) / 2), INNER_RADIUS / RADIUS)
        corners = [(first, OUTER_RADIUS), (first, bend), (last, bend), (last, OUTER_RADIUS)]
        yield from pairwise(on_circle(*corner) for corner in corners)


def dividers(borders: list[tuple[Point, Point]]) -> list[str]:
    """A dashed line on a pale band, and the word "partition" at its first end."""
    if not borders:
        return []
    bands = [stroke(*ends, stroke=BAD, stroke_width=13, stroke_linecap="round") for ends in borders]
    lines = [
        stroke(*ends, stroke=BAD, stroke_width=1.5, stroke_dasharray="4 5") for ends in borders
    ]
    x, y = borders[0][0]
    return [
        f'<g opacity="0.09">{"".join(bands)}</g>',
        *lines,
        box(x - 27, y - 8, 54, 16, rx=8, fill=PANEL, stroke=BAD),
        text(x, y + 4, "partition", size=11, fill=ALARM),
    ]


def share_before(start: Point, end: Point, border: tuple[Point, Point]) -> float:
    """The share of the path from `start` to `end` before it crosses `border`; 1 if it doesn't."""

    def offset(point: Point, line_start: Point, line_end: Point) -> float:
        """A cross product, whose sign says on which side of the line the point is."""
        dx = line_end[0] - line_start[0]
        dy = line_end[1] - line_start[1]
        return dx * (point[1] - line_start[1]) - dy * (point[0] - line_start[0])

    start_offset = offset(start, *border)
    end_offset = offset(end, *border)
    stays_on_one_side = start_offset * end_offset >= 0
    misses_border = offset(border[0], start, end) * offset(border[1], start, end) > 0
    if stays_on_one_side or misses_border:
        return 1
    return start_offset / (start_offset - end_offset)


def message_marks(
    view: ClusterView, seats: dict[ServerId, Point], borders: list[tuple[Point, Point]]
) -> list[str]:
    """An arrow for each moving message, and counts of held ones. Arrows stop at a partition."""
    arrows = []
    held_counts: Counter[tuple[Point, Point]] = Counter()
    for event in sorted(view.messages.values(), key=lambda event: event.id):
        if event.source not in seats or event.target not in seats:
            continue
        start = seats[event.source]
        end = seats[event.target]
        # Delivery by hand gives a message a very long delay, so it is drawn like a held one.
        awaits_delivery = event.deliver_at_ms - event.at_ms > HOLDING_DELAY_MS[0] / 2
        if event.id in view.held_ms or awaits_delivery:
            held_counts[min(start, end), max(start, end)] += 1
            continue
        # Stop before a partition's line, so that the arrow's tip does not touch it.
        stops = [share_before(start, end, border) - 14 / dist(start, end) for border in borders]
        share = min([flight_share(event.at_ms, event.deliver_at_ms, view.at_ms), *stops])
        arrows.append(arrow(start, end, share, term_line_colour(term_of(event.message))))
    return [*arrows, *held_marks(held_counts)]


def held_marks(held_counts: Counter[tuple[Point, Point]]) -> Iterator[str]:
    """A count on each link, near its middle and clear of the other counts."""
    used_places: list[Point] = []
    for ends, count in held_counts.items():
        places = [between(*ends, share) for share in (0.5, 0.4, 0.6, 0.3, 0.7)]
        free_places = (
            point
            for point in places
            if all(dist(point, used_place) > 2 * HELD_RADIUS for used_place in used_places)
        )
        x, y = next(free_places, places[0])
        used_places.append((x, y))
        yield box(x - HELD_RADIUS, y - 8, 2 * HELD_RADIUS, 16, rx=8, fill=SOFT)
        # A pause sign keeps the number from looking like a term.
        yield from (box(x - left, y - 3.5, 1.7, 7, fill=PANEL) for left in (8, 5))
        yield text(x + 4, y + 4, str(count), size=11, bold=True, fill=PANEL)


def arrow(start: Point, end: Point, share: float, colour: str) -> str:
    """A message, which points to its receiver."""
    x, y = between(start, end, share)
    heading = degrees(atan2(end[1] - start[1], end[0] - start[0]))
    return (
        f'<path d="M-5 -5 8 0 -5 5z" transform="translate({x:.1f},{y:.1f}) rotate({heading:.0f})" '
        f'fill="{colour}" stroke="{PANEL}"/>'
    )


def flight_share(sent_ms: float, deliver_ms: float, now_ms: float) -> float:
    """Where a message is, as a share of the distance between the centres of two servers.

    It goes from 0.25 to 0.75, so that the message stays outside their discs.
    """
    share = min(1.0, max(0.0, (now_ms - sent_ms) / (deliver_ms - sent_ms or 1.0)))
    return 0.25 + 0.5 * share


def between(start: Point, end: Point, share: float) -> Point:
    return start[0] + (end[0] - start[0]) * share, start[1] + (end[1] - start[1]) * share


def link_colour(*ends: ServerView) -> str:
    """A leader's links have the colour of its term, and the others recede."""
    leaders = [server for server in ends if server.role is Role.LEADER]
    is_led = leaders and all(server.alive for server in ends)
    return term_colour(leaders[0].current_term) if is_led else LINE


def half_link(link: Link, healthy_link: Link, start: Point, end: Point, colour: str) -> str:
    """The half of a link's line at `start`: the direction that leaves it.

    As in the lab, it is red if it loses messages, heavy if it is slow, and dotted if it is cut.
    """
    if not link.up:
        return stroke(start, between(start, end, 0.46), stroke=BAD, stroke_dasharray="3 5")
    is_lossy = link.loss > healthy_link.loss or link.duplication + link.reordering > 0
    width = 2.5 if link.delay_ms[1] > healthy_link.delay_ms[1] else 1
    return stroke(
        start, between(start, end, 0.5), stroke=BAD if is_lossy else colour, stroke_width=width
    )


def region_tag(region: str | None, seat: Point) -> str:
    """A server's region, across the lower edge of its disc."""
    if region is None:
        return ""
    x, y = seat
    half_width = 2.6 * len(region)
    ends = (x - half_width, y + 27), (x + half_width, y + 27)
    background = stroke(*ends, stroke=PANEL, stroke_width=14, stroke_linecap="round")
    return background + text(x, y + 31, region, size=11)


def disc(
    view: ClusterView,
    server: ServerView,
    seat: Point,
    configuration: Configuration,
    is_mixed: bool,
    can_win: bool | None,
) -> str:
    """A server. Its colour shows the term, and is deep for a leader; only a voter is filled.

    If the servers run different Rafts (`is_mixed`), a note names this server's. Another note says
    whether it can win an election, unless `can_win` is None.
    """
    x, y = seat
    is_voter = place(server.id, configuration) == "voter"
    notes = [PAUSED_NOTE] if server.alive and server.paused else []
    match missing_votes(server):
        # The captions count the votes of a joint configuration, and those under other rules.
        case [count] if count and wins_as_raft(view, server):
            notes.append(f"needs {count} more")
    if not is_voter:
        notes.append(MEMBER_NOTES[place(server.id, configuration)])
    notes += groups_of(server.id, configuration)
    if is_mixed and server.node:
        notes.append(server.node)
    if can_win is not None:
        notes.append(CAN_WIN if can_win else CANNOT_WIN)
    note = text(x, y + 46, ", ".join(notes), size=11, fill=SOFT)
    return (
        running_disc(view, server, seat, is_voter) if server.alive else down_disc(server, seat)
    ) + note


def down_disc(server: ServerView, seat: Point) -> str:
    x, y = seat
    return (
        circle(x, y, DISC_RADIUS, fill=SHADE, stroke=QUIET, stroke_dasharray="3 3")
        + text(x, y - 1, server.id, size=13, bold=True, fill=SOFT)
        + text(x, y + 14, "halted" if server.halted else "down", size=11, fill=SOFT)
        + circle(x - 25, y - 25, 10, fill=BAD, stroke=PANEL, stroke_width=2)
        + text(x - 25, y - 21, "×", bold=True, fill=ON_DEEP)
    )


def running_disc(view: ClusterView, server: ServerView, seat: Point, is_voter: bool) -> str:
    """A disc with a badge for its role. Both are hollow for a leader that can't commit."""
    x, y = seat
    term = server.current_term
    deep = term_deep(term)
    is_leader = server.role is Role.LEADER
    is_hollow = is_leader and lacks_majority(view, server)
    is_deep = is_leader and not is_hollow
    tint = LIGHT.term_tint(term) if is_voter else PANEL
    rim = deep if is_leader else term_line_colour(term)
    ink = ON_DEEP if is_deep else INK
    role = server.role.value if server.role and server.reports_role and is_voter else ""
    shapes = [
        circle(
            x,
            y,
            DISC_RADIUS,
            fill=deep if is_deep else tint,
            stroke=rim,
            stroke_width=3.5 if is_leader else 1.5,
        ),
        text(x, y - (11 if role else 1), server.id, size=13, bold=True, fill=ink),
        text(x, y + 3, role, size=11, fill=ink),
        text(x, y + (17 if role else 14), f"term {term}", size=11, fill=ink),
    ]
    if server.role in (Role.LEADER, Role.CANDIDATE) or seeks_pre_votes(server):
        initial = "?" if seeks_pre_votes(server) else "L" if is_leader else "C"
        ground, edge, letter = (PANEL, deep, INK) if is_hollow else (deep, PANEL, ON_DEEP)
        shapes.append(circle(x + 25, y - 25, 10, fill=ground, stroke=edge, stroke_width=2))
        shapes.append(text(x + 25, y - 21, initial, bold=True, fill=letter))
    return "".join(shapes)
