// Decides which view has which place in the lab's grid. The grid has two columns and two rows, and
// a part that is named in several cells spans them. grid.js applies the result.

/** @typedef {"ring" | "plot" | "logs" | "stores"} ViewName */
/**
 * @typedef {object} Situation
 * @property {ViewName[]} chosen The views that the user wants: at least one, in the order of VIEWS.
 * @property {ViewName[]} preferred The views that stay if there is no room for all chosen ones.
 * @property {string | null} panel The side that the open panel takes: "right", "bottom" or null.
 * @property {boolean} hasAnswer Whether the answer to "Why?" is open.
 * @property {boolean} isComparing Whether a second run has the right column.
 * @property {boolean} isWide Whether two views fit better side by side than above each other.
 * @property {boolean} isTall Whether a compared run has room for three views.
 */

/** @type {ViewName[]} */
export const VIEWS = ["ring", "plot", "logs", "stores"];

/** The views in a column, from the top. Those at the end give way first. @type {ViewName[]} */
const COLUMN_ORDER = ["ring", "logs", "stores", "plot"];

/** The cell of the compared run. Each of its views is in the row of its twin on the left. */
const TWIN = ".";

/**
 * The rows of the grid, each with the names of its left and right part: a view, "title", "panel",
 * "why" or TWIN.
 * @param {Situation} situation @returns {string[][]}
 */
export function arrange(situation) {
  const { chosen, panel, hasAnswer, isComparing, isWide } = situation;
  if (panel === "bottom") {
    const titles = isComparing && !hasAnswer ? [row("title", TWIN)] : [];
    return [rowAbovePanel(situation), ...titles, row("panel")];
  }
  if (panel || hasAnswer || isComparing) return twoColumns(situation);
  if (chosen.length === 4) return [chosen.slice(0, 2), chosen.slice(2)];
  if (chosen.length === 3) return threeViews(chosen);
  const [first, second = first] = chosen;
  return isWide ? [row(first, second), row(first, second)] : [row(first), row(second)];
}

/** @param {string} left @param {string} right */
function row(left, right = left) {
  return [left, right];
}

/**
 * Below the ring, the logs get the whole width. Otherwise the stores do.
 * @param {ViewName[]} chosen
 */
function threeViews(chosen) {
  const bottom = chosen.includes("ring") && chosen.includes("logs") ? "logs" : "stores";
  const top = COLUMN_ORDER.filter((name) => chosen.includes(name) && name !== bottom);
  return [top, row(bottom)];
}

/** @param {Situation} situation */
function rowAbovePanel({ chosen, preferred, hasAnswer, isComparing }) {
  const [first] = keep(1, chosen, isComparing ? [] : preferred);
  if (hasAnswer) return row(first, "why");
  if (isComparing) return row(first, TWIN);
  const [left, right] = keep(2, chosen, preferred);
  return row(left, right);
}

/**
 * The views on the left, and a panel, an answer or the other run on the right.
 * @param {Situation} situation
 */
function twoColumns(situation) {
  const { panel, hasAnswer, isComparing } = situation;
  const views = columnOfViews(situation);
  /** @type {string[]} */
  const left = views.length === 1 ? [views[0], views[0]] : [...views];
  const top = panel ? "panel" : hasAnswer ? "why" : TWIN;
  const rest = hasAnswer ? "why" : top;
  const rows = left.map((name, index) => row(name, index === 0 ? top : rest));
  // A run's title has the switch between its lower views, so it stands above those.
  if (isComparing) rows.splice(views.length === 1 ? 0 : 1, 0, row("title", top));
  return rows;
}

/** @param {Situation} situation @returns {ViewName[]} */
function columnOfViews({ chosen, preferred, isComparing, isTall }) {
  const views = COLUMN_ORDER.filter((name) => chosen.includes(name));
  if (!isComparing) return keep(2, views, preferred);
  // A compared run keeps its first view, and logs and stores come together where they fit.
  const [first, ...others] = views;
  const lower = keep(1, others, preferred);
  const pair = others.filter((name) => name !== "plot");
  return isTall && lower[0] !== "plot" ? [first, ...pair] : [first, ...lower];
}

/**
 * At most `count` of the views, in their order: the preferred ones, and then the first ones.
 * @param {number} count @param {ViewName[]} views @param {ViewName[]} preferred
 */
function keep(count, views, preferred) {
  const ranked = [...new Set([...preferred, ...views])].filter((name) => views.includes(name));
  return views.filter((name) => ranked.indexOf(name) < count);
}

/**
 * The views between which a compared run's title switches: all chosen ones but the first.
 * @param {ViewName[]} chosen
 */
export function switchableViews(chosen) {
  return COLUMN_ORDER.filter((name) => chosen.includes(name)).slice(1);
}
