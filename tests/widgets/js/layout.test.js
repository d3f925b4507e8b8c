import assert from "node:assert/strict";
import { test } from "node:test";
import { noteWordings } from "../../../widgets/text/ring.js";
import { apart, distanceTo, overlap } from "../../../widgets/views/ring/geometry.js";
import { cornerBoxes, ringLayout } from "../../../widgets/views/ring/layout.js";
import { placeNotes } from "../../../widgets/views/ring/notes.js";
import { termLabel } from "../../../widgets/views/ring/servers.js";

const ROOMS = [
  [274, 224],
  [274, 194],
  [224, 169],
  [224, 137], // above the groups of a joint configuration
  [384, 204],
  [474, 374],
];
const names = (count) => Array.from({ length: count }, (_, place) => `S${place + 1}`);
const whole = (count, width, height) => ringLayout(names(count), [names(count)], width, height);

/** No partition, each split in two, and every server alone. */
function partitions(ids) {
  return [
    [ids],
    ...ids.slice(1).map((_, place) => [ids.slice(0, place + 1), ids.slice(place + 1)]),
    ids.map((id) => [id]),
  ];
}

test("servers stand clockwise, the first one at the top", () => {
  const [top, right, bottom, left] = whole(4, 520, 380).positions.values();
  assert.ok(top.y < right.y && right.y < bottom.y && left.x < top.x && top.x < right.x);
});

test("a single server stands in the middle", () => {
  assert.deepEqual(whole(1, 500, 300).positions.get("S1"), { x: 250, y: 150 });
});

for (const [width, height] of ROOMS) {
  test(`in ${width} x ${height} px, no partition puts a server on another or a corner`, () => {
    for (const ids of [1, 2, 3, 4, 5, 6, 7, 8, 9].map(names)) {
      for (const sides of partitions(ids)) {
        const { positions, edge, clients } = ringLayout(ids, sides, width, height);
        const all = [...positions.values()];
        for (const [place, one] of all.entries()) {
          assert.ok(
            one.x >= edge && one.x <= width - edge && one.y >= edge && one.y <= height - edge,
            sides.join(" "),
          );
          for (const other of all.slice(place + 1))
            assert.ok(apart(one, other) >= 2 * edge, sides.join(" "));
          for (const box of cornerBoxes({ width, height }))
            assert.ok(distanceTo(one, box) >= edge, sides.join(" "));
        }
        for (const { x, y } of clients.values())
          assert.ok(x > 0 && x < width && y > 0 && y < height);
      }
    }
  });
}

test("a partition moves its sides apart, also if their servers were not neighbours", () => {
  const sides = [
    ["S1", "S3"],
    ["S2", "S4", "S5"],
  ];
  const { positions, edge, gaps } = ringLayout(names(5), sides, 274, 224);
  const [one, other] = sides
    .map((side) => side.map((id) => positions.get(id).x))
    .sort((a, b) => a[0] - b[0]);
  for (const { x } of gaps) assert.ok(Math.max(...one) + edge < x && x < Math.min(...other) - edge);
});

test("'term 15' fits its disc among nine servers, in letters of 11 px", () => {
  const { disc } = whole(9, 274, 194);
  const label = termLabel({ alive: true, halted: "", term: 15 }, disc);
  assert.deepEqual([label.text, label["font-size"]], ["term 15", 11]);
  assert.ok(Math.hypot(label.textLength / 2, label.y) < disc);
});

/** @returns {any} */
const candidate = (id) => ({
  id,
  tally: "2 of 3",
  groups: [],
  place: "voter",
  clock_rate: 1,
  disk: { faults: [] },
});

test("each of five servers has room for its votes", () => {
  for (const id of names(5)) {
    const [note] = placeNotes(whole(5, 274, 224), [{ id, wordings: noteWordings(candidate(id)) }]);
    assert.match(note.lines.join(" "), /^2 of 3 votes/);
  }
});

test("where there is room, no client covers the name of a node", () => {
  const ring = whole(3, 240, 230);
  const notes = names(3).map((id) => ({ id, wordings: [["MyRaft"]] }));
  const boxes = placeNotes(ring, notes).flatMap(({ box }) => box ?? []);
  assert.equal(boxes.length, 3);
  for (const box of boxes)
    for (const client of cornerBoxes(ring)) assert.equal(overlap(box, client), 0);
});

test("notes cover neither servers nor each other", () => {
  for (const [width, height] of ROOMS) {
    const ring = whole(9, width, height);
    const notes = names(9).map((id) => ({ id, wordings: noteWordings(candidate(id)) }));
    const boxes = placeNotes(ring, notes).flatMap(({ box }) => box ?? []);
    assert.ok(boxes.length > 0);
    for (const [place, box] of boxes.entries()) {
      for (const server of ring.positions.values()) assert.ok(distanceTo(server, box) >= ring.edge);
      for (const other of boxes.slice(place + 1)) assert.equal(overlap(box, other), 0);
    }
  }
});
