// One Tab stop for a group of controls: arrow keys go from one to the next.

const STEPS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

/** @typedef {{ x: number, y: number }} Place */

/**
 * The index of the nearest place in a direction, or -1. Places off to the side count as farther
 * away.
 * @param {Place} from @param {Place[]} places @param {number[]} step One of STEPS.
 */
export function nearestInDirection(from, places, [right, down]) {
  const distances = places.map(({ x, y }) => {
    const along = (x - from.x) * right + (y - from.y) * down;
    const aside = Math.abs((x - from.x) * down) + Math.abs((y - from.y) * right);
    return along > 1 ? along + 4 * aside : Infinity;
  });
  const minDistance = Math.min(...distances);
  return minDistance === Infinity ? -1 : distances.indexOf(minDistance);
}

/** @param {Element} node @returns {Place} */
function middleOf(node) {
  const { left, top, width, height } = node.getBoundingClientRect();
  return { x: left + width / 2, y: top + height / 2 };
}

/**
 * Makes the controls in `group` one Tab stop. Returns a function to call whenever controls are
 * added or removed.
 * @param {HTMLElement | SVGElement} group @param {string} selector @returns {() => void}
 */
export function shareTabStop(group, selector) {
  /** @type {Element | null} */
  let tabStop = null;
  const controls = () =>
    [...group.querySelectorAll(selector)].filter(
      (node) => !node.matches(":disabled") && !node.closest("[hidden]"),
    );

  function refresh() {
    const nodes = controls();
    if (!tabStop || !nodes.includes(tabStop)) tabStop = nodes[0] ?? null;
    for (const node of nodes) {
      const tabindex = node === tabStop ? "0" : "-1";
      if (node.getAttribute("tabindex") !== tabindex) node.setAttribute("tabindex", tabindex);
    }
  }

  // Chromium makes an SVG element that listens for focus a Tab stop too.
  if (group instanceof SVGElement) group.setAttribute("tabindex", "-1");
  group.addEventListener("focusin", ({ target }) => {
    if (!(target instanceof Element) || !target.matches(selector)) return;
    tabStop = target;
    refresh();
  });
  group.addEventListener("keydown", (/** @type {any} */ event) => {
    const step = STEPS[/** @type {keyof typeof STEPS} */ (event.key)];
    if (!step || !event.target.matches(selector)) return;
    event.preventDefault();
    const nodes = controls().filter((node) => node.checkVisibility());
    const next = nearestInDirection(middleOf(event.target), nodes.map(middleOf), step);
    if (next >= 0) /** @type {HTMLElement} */ (nodes[next]).focus();
  });
  return refresh;
}
