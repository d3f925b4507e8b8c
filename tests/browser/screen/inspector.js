// Finds what can't be read in a lab, and reads its contents back. Text on a canvas is not seen.

const SMALLEST_FONT_PX = 11;
const TOLERANCE_PX = 1;
const STEP_PX = 3; // Between the points at which an outline is tested.
const OPAQUE = 0.85; // JupyterLab's black has an opacity of 0.87.
const ANSWER_LIMIT_MS = 20_000;
/** The share of the font size that letters fill. The box of a line is higher. */
const INK = 0.85;
/** These lie above the lab on purpose, with a background of their own. */
const OVERLAYS = ":popover-open, .rl-notice";
/** The settings may end in an ellipsis, since the menu More lists them all. */
const SHORTENED = ".rl-playback .rl-settings";
/** A sentence that exceeds its row, and has the button Read all. */
const LONG_SENTENCE = ".rl-row-text[data-overflows]:has(+ .rl-read-all)";
/** The timeline's cursor and its faint shading of faults cross all lanes on purpose. */
const ACROSS_LANES = ".rl-timeline-cursor, .rl-timeline rect[y='0'][fill-opacity]";

function isVisible(node) {
  return node.checkVisibility({ visibilityProperty: true, opacityProperty: true });
}

function visible(root, selector) {
  return [...root.querySelectorAll(selector)].filter(isVisible);
}

function* pairs(items) {
  for (const [place, one] of items.entries()) {
    for (const other of items.slice(place + 1)) yield [one, other];
  }
}

// ---- boxes

function intersect(one, other) {
  return {
    left: Math.max(one.left, other.left),
    right: Math.min(one.right, other.right),
    top: Math.max(one.top, other.top),
    bottom: Math.min(one.bottom, other.bottom),
  };
}

function hasArea({ left, right, top, bottom }) {
  return right - left > TOLERANCE_PX && bottom - top > TOLERANCE_PX;
}

function exceedsWidth(box, frame) {
  return Math.max(frame.left - box.left, box.right - frame.right) > TOLERANCE_PX;
}

function exceedsHeight(box, frame) {
  return Math.max(frame.top - box.top, box.bottom - frame.bottom) > TOLERANCE_PX;
}

// ---- text

/** The size on the screen, which in an SVG depends on its scale. */
function fontPx(element) {
  const { a, b } = element.getScreenCTM?.() ?? { a: 1, b: 0 };
  return Number.parseFloat(getComputedStyle(element).fontSize) * Math.hypot(a, b);
}

/** The boxes that an element's text must stay within, from the inside out. */
function framesOf(element, known) {
  if (known.has(element)) return known.get(element);
  const { overflowY, display } = getComputedStyle(element);
  const isOutermost = element.matches(".rl-lab, :popover-open");
  const frames = isOutermost
    ? [{ box: new DOMRect(0, 0, innerWidth, innerHeight) }]
    : [...framesOf(element.parentElement, known)];
  const confines = overflowY !== "visible" || element.matches("button, td, .rl-lab, .rl-log");
  if (confines && display !== "contents") {
    const mayScroll = element.closest(".rl-panel, .rl-keys, .rl-log ol") !== null;
    const scrolls = mayScroll && ["auto", "scroll"].includes(overflowY);
    frames.unshift({ box: element.getBoundingClientRect(), scrolls });
  }
  known.set(element, frames);
  return frames;
}

/** The part of a line that is in sight, and whether the rest can't be reached by scrolling down. */
function clip(line, frames) {
  let box = line;
  let isClipped = false;
  for (const frame of frames) {
    if (!hasArea(box)) break;
    isClipped ||= exceedsWidth(box, frame.box) || (!frame.scrolls && exceedsHeight(box, frame.box));
    box = intersect(box, frame.box);
  }
  return { box, isClipped };
}

function* inkBoxes(node, size) {
  const range = new Range();
  range.setStart(node, node.data.search(/\S/));
  range.setEnd(node, node.data.trimEnd().length);
  for (const { left, right, top, bottom, height } of range.getClientRects()) {
    const margin = (height - INK * size) / 2;
    yield { left, right, top: top + margin, bottom: bottom - margin };
  }
}

function describe(element, text) {
  return `"${text.trim().slice(0, 50)}" in ${element.closest(".rl-view")?.classList[1]}`;
}

function* linesOf(lab) {
  const known = new Map();
  const walker = document.createTreeWalker(lab, NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    const element = node.parentElement;
    if (!node.data.trim() || !isVisible(element)) continue;
    const frames = framesOf(element, known);
    const isForScreenReaders = frames.some(({ box }) => box.width === 1 && box.height === 1);
    if (isForScreenReaders) continue;
    const size = fontPx(element);
    const text = {
      node,
      size,
      name: describe(element, node.data),
      layer: element.closest(OVERLAYS),
    };
    for (const box of inkBoxes(node, size)) yield { ...text, ...clip(box, frames) };
  }
}

function* textDefects(lab) {
  const lines = [...linesOf(lab)];
  const fields = visible(
    lab,
    "select, input[type=text], input[type=number], input[placeholder]",
  ).map((field) => ({ name: describe(field, field.value), size: fontPx(field) }));
  for (const { node, name, size, isClipped } of [...lines, ...fields]) {
    if (size < SMALLEST_FONT_PX - 0.05) yield `small: ${name} has ${size.toFixed(1)} px`;
    if (!isClipped || node.parentElement.closest(SHORTENED)) continue;
    yield `${node.parentElement.closest(LONG_SENTENCE) ? "long" : "clipped"}: ${name}`;
  }
  for (const [one, other] of pairs(lines.filter(({ box }) => hasArea(box)))) {
    if (one.node === other.node || one.layer !== other.layer) continue;
    if (hasArea(intersect(one.box, other.box))) yield `overlap: ${one.name} and ${other.name}`;
  }
}

// ---- lines, badges and boxes

/** The opacity of a computed colour. */
function alphaOf(colour) {
  if (colour === "none") return 0;
  const [, alpha = 1] = colour.match(/(?:^rgba.*,|\/) ([\d.]+)\)$/) ?? [];
  return Number(alpha);
}

function isInside({ x, y }, { left, right, top, bottom }) {
  return Math.min(x - left, right - x, y - top, bottom - y) > TOLERANCE_PX;
}

function meet(one, other) {
  const { left, right, top, bottom } = intersect(one, other);
  return left <= right && top <= bottom;
}

/** Whether a point of a shape lies outside its nested SVG, which does not paint it. */
function isCutAway(point, { ownerSVGElement: frame }) {
  if (!frame.ownerSVGElement) return false;
  const sides = ["x", "y", "width", "height"].map((name) => frame[name].baseVal.value);
  const fromScreen = frame.parentElement.getScreenCTM().inverse();
  return !isInside(point.matrixTransform(fromScreen), new DOMRect(...sides));
}

/** A line or figure of an SVG. `crossings` gives the points of its outline within a box. */
function svgShape(node) {
  const { fill, fillOpacity, opacity, stroke } = getComputedStyle(node);
  const fillAlpha = node.matches("line") ? 0 : alphaOf(fill) * fillOpacity * opacity;
  const toScreen = node.getScreenCTM();
  const pointAt = (_, step) => node.getPointAtLength(step * STEP_PX).matrixTransform(toScreen);
  let outline;
  return {
    node,
    box: node.getBoundingClientRect(),
    isPainted: fillAlpha > 0 || alphaOf(stroke) > 0,
    hides: (point) =>
      fillAlpha >= OPAQUE && node.isPointInFill(point.matrixTransform(toScreen.inverse())),
    crossings(box) {
      outline ??= Array.from({ length: node.getTotalLength() / STEP_PX + 1 }, pointAt);
      return outline.filter((point) => isInside(point, box) && !isCutAway(point, node));
    },
  };
}

/** The part that is in sight of each HTML element with a background or a border. */
function* paintedBoxes(lab) {
  const known = new Map();
  for (const node of visible(lab, ":not(svg *)")) {
    const { backgroundColor, borderTopColor, borderTopWidth } = getComputedStyle(node);
    const hasBorder = borderTopWidth !== "0px" && alphaOf(borderTopColor) > 0;
    if (!hasBorder && alphaOf(backgroundColor) === 0) continue;
    // An element that wraps paints a box on each line, not its whole bounding box.
    for (const rect of node.getClientRects()) {
      const { box } = clip(rect, framesOf(node, known));
      yield { node, box, layer: node.closest(OVERLAYS) };
    }
  }
}

function shapeName(node) {
  return `${node.localName} of "${node.closest("[class]").getAttribute("class")}"`;
}

/** Text that a line or the edge of a shape runs through, unless a later shape hides that edge. */
function* crossedTexts(lab) {
  const shapes = visible(lab, "line, path, polyline, polygon, circle, rect")
    .filter((node) => !node.closest(`defs, clipPath, ${ACROSS_LANES}`))
    .map(svgShape)
    .filter(({ isPainted }) => isPainted);
  const boxes = [...paintedBoxes(lab)];
  for (const { name, box, layer } of linesOf(lab)) {
    if (!hasArea(box)) continue;
    const nearShapes = shapes.filter(
      (shape) => meet(shape.box, box) && shape.node.closest(OVERLAYS) === layer,
    );
    for (const [place, shape] of nearShapes.entries()) {
      const isSeen = (point) => !nearShapes.slice(place + 1).some((it) => it.hides(point));
      if (shape.crossings(box).some(isSeen)) yield `crossed: ${name} by ${shapeName(shape.node)}`;
    }
    for (const other of boxes) {
      if (other.layer !== layer || !hasArea(intersect(box, other.box))) continue;
      if (exceedsWidth(box, other.box) || exceedsHeight(box, other.box))
        yield `crossed: ${name} by ${shapeName(other.node)}`;
    }
  }
}

// ---- the ring

function* touchingServers(lab) {
  const discs = visible(lab, ".rl-ring [data-server]").map((server) => {
    const { x, y, width } = server.querySelector(".disc").getBoundingClientRect();
    const radius = width / 2;
    return { name: server.dataset.server, x: x + radius, y: y + radius, radius };
  });
  for (const [one, other] of pairs(discs)) {
    const gap = Math.hypot(one.x - other.x, one.y - other.y) - one.radius - other.radius;
    if (gap < 2 * TOLERANCE_PX) yield `touch: ${one.name} and ${other.name}`;
  }
}

/** The box of the ring, which in a fork is the left one. */
function ringBox(lab) {
  const { x, y, width, height } = lab.querySelector(".rl-ring").getBoundingClientRect();
  return [x, y, width, height].map(Math.round);
}

// ---- reading back

/** What `read` finds in each visible element with this data attribute, by the attribute's value. */
function readEach(root, attribute, read) {
  const nodes = visible(root, `[data-${attribute}]`);
  return Object.fromEntries(nodes.map((node) => [node.dataset[attribute], read(node)]));
}

/** The last index of a cell in a log. */
function lastIndex({ dataset, firstChild }) {
  return Number(dataset.index ?? firstChild.dataset.snapshot);
}

/** The indexes of the columns in which a node lies on the screen. */
function columnsOf(node, heads) {
  const { left, right } = node.getBoundingClientRect();
  return heads.filter(({ middle }) => left < middle && middle < right).map(({ index }) => index);
}

/** An entry, a snapshot, or a text on what lies outside the columns. */
function readLogCell(box, heads) {
  const columns = columnsOf(box, heads);
  if (box.dataset.snapshot)
    return { columns, snapshot: Number(box.dataset.snapshot), label: box.textContent };
  if (box.matches(".rl-conflict")) return { columns, conflict: box.textContent };
  if (box.dataset.end) return { columns, end: box.textContent };
  const [term = "", start = "", end = ""] = [...box.childNodes].map((part) => part.textContent);
  const isUnsynced = "unsynced" in box.parentElement.dataset;
  const isUncommitted = box.matches(".rl-open");
  return { columns, term, command: start + end, isUncommitted, isUnsynced };
}

function readLogLine(line) {
  const [index, term] = [...line.children].map((part) => part.textContent);
  const [key, value, note] = [...line.children[2].children].map((part) => part.textContent);
  return {
    index: Number(index),
    indexes: (line.title.split(":")[0] || index).split(", ").map(Number),
    term,
    command: key + value,
    note,
    isDashed: "gap" in line.dataset,
  };
}

/** What is in view, without scrolling. */
function readLogWindow(logs) {
  const heads = visible(logs, "[data-column]").map((head) => {
    const { x, width } = head.getBoundingClientRect();
    const label = head.querySelector("span").textContent;
    return { index: Number(head.dataset.column), label, middle: x + width / 2 };
  });
  const readRow = (row) => ({
    cells: visible(row, "td > [role=button]").map((box) => readLogCell(box, heads)),
    bars: visible(row, "[data-commit]").map(lastIndex),
    note: row.querySelector(".rl-row-note")?.textContent ?? "",
  });
  const lines = visible(logs, "[data-line]:not([data-partial])").map(readLogLine);
  const allLines = visible(logs, "[data-line]").map(readLogLine);
  const hasSnapshotColumn = logs.querySelector("thead").textContent.includes("snapshot");
  const omission = logs.querySelector(".rl-omission").textContent;
  const rows = readEach(logs, "log", readRow);
  return { heads, hasSnapshotColumn, rows, lines, allLines, omission };
}

/** Moves the slider, and waits until the list has that index. */
async function scrollLogs(logs, slider, index) {
  // At the newest entry, unusual entries may cut its line.
  const isAtNewest = () => logs.querySelector("[data-do=follow]").hidden;
  const hasArrived = () =>
    [...logs.querySelectorAll(`[data-line]${isAtNewest() ? "" : ":not([data-partial])"}`)].some(
      (line) => readLogLine(line).indexes.includes(index),
    );
  slider.value = index;
  slider.dispatchEvent(new Event("input"));
  if (!hasArrived()) await paintUntil(hasArrived);
}

/** The window in view, and with `scrolls` all others from the newest to the oldest. */
async function readLogs(logs, scrolls) {
  const windows = [readLogWindow(logs)];
  const slider = logs.querySelector("input:not([hidden])");
  if (!slider || !scrolls) return { windows, isWhole: !slider };
  const start = slider.valueAsNumber;
  let index = Number(slider.max);
  while (index >= Number(slider.min)) {
    await scrollLogs(logs, slider, index);
    windows.push(readLogWindow(logs));
    const read = windows.at(-1).lines.flatMap((line) => line.indexes);
    do index -= 1;
    while (read.includes(index));
  }
  await scrollLogs(logs, slider, start);
  return { windows, isWhole: true };
}

function countLines(node) {
  return Math.round(node.clientHeight / Number.parseFloat(getComputedStyle(node).lineHeight));
}

/** How many of a node's lines of text are wholly within the frame. */
function countLinesWithin(node, frame) {
  const { top, height } = node.getBoundingClientRect();
  const length = countLines(node);
  const edge = (place) => top + (place * height) / length;
  const lines = Array.from({ length }, (_, place) => ({
    top: edge(place),
    bottom: edge(place + 1),
  }));
  return lines.filter((line) => !exceedsHeight(line, frame)).length;
}

function readStoreHeadings(stores) {
  return [...stores.querySelectorAll(".rl-key-columns .rl-values > *")].map((heading) => ({
    text: [...heading.children].map((word) => word.textContent).join(" "),
    box: heading.getBoundingClientRect(),
  }));
}

/** A cell belongs to the headings above it. */
function readStoreCell(cell, headings) {
  const [value] = cell.children;
  const { left, right } = cell.getBoundingClientRect();
  const isAbove = ({ box }) => hasArea(intersect(box, { ...box.toJSON(), left, right }));
  return {
    value: value.textContent,
    boldText: [...value.querySelectorAll("b")].map((part) => part.textContent).join(""),
    left: Math.round(left),
    headings: headings
      .filter(isAbove)
      .map(({ text }) => text)
      .join(" "),
    isCut:
      value.scrollHeight > cell.clientHeight + 4 * TOLERANCE_PX ||
      cell.scrollHeight > cell.clientHeight + 4 * TOLERANCE_PX ||
      cell.scrollWidth > cell.clientWidth + TOLERANCE_PX,
    isShaded: alphaOf(getComputedStyle(cell).backgroundColor) > 0,
  };
}

/** The row at the lower edge is transparent until the user scrolls, and is read too. */
function storeRows(stores) {
  return [...stores.querySelectorAll("[data-key]")].filter((row) => row.checkVisibility());
}

function readKeys(stores) {
  const headings = readStoreHeadings(stores);
  return storeRows(stores).map((row) => ({
    key: row.dataset.key,
    window: storeRows(stores)[0].dataset.key,
    label: row.querySelector("[role=button]").textContent,
    pattern: stores.querySelector(".rl-key-columns > small").title,
    cells: [...row.lastElementChild.children].map((cell) => readStoreCell(cell, headings)),
  }));
}

/** Waits for the kernel's answer, but not for ever: what is then missing is a defect. */
async function paintUntil(condition) {
  const deadline = performance.now() + ANSWER_LIMIT_MS;
  do await nextPaint();
  while (!condition() && performance.now() < deadline);
}

/** Reads all keys. If some are not in the page, it scrolls through them, and then returns. */
async function scrollThroughKeys(stores) {
  const list = stores.querySelector("[role=list]");
  const box = list.parentElement;
  const hasAll = (side) => Number.parseFloat(getComputedStyle(list)[`padding${side}`]) === 0;
  if (hasAll("Top") && hasAll("Bottom")) return readKeys(stores);
  const rows = new Map();
  const readWindow = () => {
    for (const row of readKeys(stores)) rows.set(row.key, row);
  };
  box.scrollTop = 0;
  await paintUntil(() => hasAll("Top"));
  readWindow();
  while (!hasAll("Bottom")) {
    const last = list.lastElementChild;
    box.scrollTop = last.offsetTop;
    await paintUntil(() => list.lastElementChild !== last);
    if (list.lastElementChild === last) break;
    readWindow();
  }
  // A new filter makes the table follow the latest key again.
  const count = list.children.length;
  stores.querySelector("input").dispatchEvent(new Event("input"));
  await paintUntil(() => list.children.length < count);
  return [...rows.values()];
}

async function readStores(stores) {
  const frame = stores.querySelector(".rl-keys").getBoundingClientRect();
  const isInSight = (row) => !exceedsHeight(row.getBoundingClientRect(), frame);
  const rowLines = storeRows(stores).map((row) => countLinesWithin(row, frame));
  const wrappedLines = visible(stores, ".rl-key-columns, footer").map((it) => countLines(it) - 1);
  // The space after the last key stands for the lines of a long row that would lack their key.
  // So does the air around the rows, which is the room that no further row fits into.
  const style = getComputedStyle(stores.querySelector("[role=list]"));
  const keysInSight = visible(stores, "[role=listitem]").filter(isInSight).length;
  const airPx = 2 * keysInSight * Number.parseFloat(style.getPropertyValue("--air"));
  const linePx = Number.parseFloat(style.lineHeight);
  const spareLines = Math.round(Number.parseFloat(style.marginBottom) / linePx);
  const airLines = Math.round(airPx / linePx);
  return {
    headings: readStoreHeadings(stores).map(({ text }) => text),
    keysInSight,
    linesInSight: [...rowLines, ...wrappedLines, spareLines, airLines].reduce(
      (sum, count) => sum + count,
    ),
    hasLongText:
      rowLines.some((count) => count > 1) || wrappedLines.some(Boolean) || spareLines > 0,
    rows: await scrollThroughKeys(stores),
  };
}

async function readRun(run, scrollsLogs) {
  const [ring] = visible(run, ".rl-ring");
  const [logs] = visible(run, "[aria-label=logs]");
  const [plot] = visible(run, "[aria-label='commit index']");
  const [stores] = visible(run, "[aria-label=kvStore]");
  return {
    servers: ring ? visible(ring, "[data-server]").map((it) => it.dataset.server) : null,
    isCompared: visible(run, ".rl-run-title").length > 0,
    logs: logs ? await readLogs(logs, scrollsLogs) : null,
    commits: plot ? readPlot(plot) : null,
    stores: stores ? await readStores(stores) : null,
  };
}

/** A lane of the commit plot. The ends of its bars are shares of the time axis. */
function readLane(lane) {
  const track = lane.querySelector(".rl-lane-track").getBBox();
  const readBar = (bar) => {
    const { x, width } = bar.firstChild.getBBox();
    return {
      kind: bar.dataset.period,
      hasTerm: bar.hasAttribute("class"),
      text: bar.textContent,
      from: x / track.width,
      to: (x + width) / track.width,
    };
  };
  return {
    servers: lane.querySelector(".rl-lane-name").textContent.match(/\w+/g),
    index: lane.querySelector(".rl-lane-index").textContent,
    bars: visible(lane, "[data-period]").map(readBar),
  };
}

function readPlot(plot) {
  const middleOf = (node) => node.getBBox().y + node.getBBox().height / 2;
  const readLabel = (row) => ({
    number: row.firstChild.textContent,
    names: row.lastChild.textContent,
    y: middleOf(row),
  });
  return {
    description: plot.getAttribute("aria-description") ?? "",
    heading: plot.previousSibling.textContent,
    ends: visible(plot, ".rl-line-end").map(middleOf),
    labels: visible(plot, ".rl-labels text").map(readLabel),
    lanes: visible(plot, ".rl-lane").map(readLane),
    hidden: plot.querySelector(".rl-hidden-lanes").textContent,
  };
}

// ---- what screen.py calls

/** Whether the page has what `Stage.flush` has announced. */
function hasCaughtUp(lab, { views, panels, atMs }) {
  if (lab?.querySelectorAll(".lm-Widget > .rl-view").length !== views) return false;
  if (lab.querySelector(".rl-stopped")) return false; // a busy kernel has missed its heartbeats
  const clockMs = Number(lab.querySelector("[data-clock]").textContent.replace(/\D/g, ""));
  const arePanelsDrawn = [...lab.querySelectorAll(".rl-panel")].every(
    (panel, place) => panels[place] || !isVisible(panel),
  );
  return isVisible(lab) && Math.abs(clockMs - atMs) <= 1 && arePanelsDrawn;
}

/** Lets the views draw their new states, and fit them into their boxes. */
async function nextPaint() {
  await new Promise(requestAnimationFrame);
  await new Promise((resolve) => setTimeout(resolve));
}

/** Returns null while the page is behind the kernel. */
async function inspect({ scrollsLogs, ...announced }) {
  await nextPaint();
  const lab = document.querySelector(announced.selector);
  if (!hasCaughtUp(lab, announced)) return null;
  for (const animation of lab.getAnimations({ subtree: true })) animation.finish();
  const runs = [...lab.querySelectorAll(".rl-lab-run")];
  return {
    defects: [...new Set([...textDefects(lab), ...crossedTexts(lab), ...touchingServers(lab)])],
    ring: ringBox(lab),
    runs: await Promise.all(runs.map((run) => readRun(run, scrollsLogs))),
  };
}

/** Clicks the first match, if there is one. Playwright's click takes several frames. */
async function click(selector) {
  const node = document.querySelector(selector);
  if (!node) return;
  node.click();
  await nextPaint();
}

window.inspector = { inspect, click };
