// Lays out the row of one key in the columns of table_plan.js. A row has one line, and its texts are
// cut to fit. But if its values differ, then its key and their differences wrap in their columns,
// and a long key may take a line of its own.

import { beginningsOf, excerptsOf } from "./excerpts.js";
import { restOf } from "./key_pattern.js";
import { squeezeKey, squeezeValue } from "./squeeze.js";
import { differ, SMALL_PX, valuesOf } from "./table_plan.js";
import { STORES } from "./texts.js";

/** @import { TablePlan } from "./table_plan.js" */

/** The space around the text of a tag. This agrees with kv_table.css. */
const TAG_PADDING_PX = 11;
/** In less room, the beginning of a value says nothing. */
const MIN_BEGINNING_PX = 48;
/** A difference that needs more lines loses its end, so that other keys stay in sight. */
const MOST_LINES = 6;
/** Wrapped text is harder to read, so each wrap counts as this much of a further line. */
const WRAP_WEIGHT = 0.3;

/**
 * @typedef {object} Cell
 * @property {StoreValue} value
 * @property {string[]} parts They are alternately plain and bold.
 * @property {number} span How many columns it takes.
 * @property {string} [tag] What marks a value that runs across all columns.
 */

/** @typedef {{ key: string, hasKeyAbove: boolean, cells: Cell[], wraps: boolean }} RowLayout */

/** @param {KeyRow} row @param {StoresState} state @param {TablePlan} plan @returns {RowLayout} */
export function layoutOf(row, state, plan) {
  const values = valuesOf(row, plan.groups);
  const otherRows = state.keys.filter((other) => other !== row);
  const otherTexts = otherRows.map((other) => plan.textOf(other.values[0]));
  if (differ(values)) return new DifferingRow(row, plan, otherTexts).bestLayout();
  const otherKeys = otherRows.map(({ label }) => restOf(label, plan.pattern));
  const key = squeezeKey(restOf(row.label, plan.pattern), otherKeys, plan.fitsIn(plan.widths[0]));
  return { key, hasKeyAbove: false, cells: equalCells(values[0], otherTexts, plan), wraps: false };
}

/**
 * A value that is too long to be repeated runs across all columns.
 * @param {StoreValue} value @param {string[]} otherTexts @param {TablePlan} plan @returns {Cell[]}
 */
function equalCells(value, otherTexts, plan) {
  const text = plan.textOf(value);
  const widths = plan.widths.slice(1);
  if (plan.fitsIn(Math.min(...widths))(text))
    return widths.map(() => ({ value, parts: [text], span: 1 }));
  const tag = widths.length > 1 ? STORES.equal : "";
  const tagPx = tag ? plan.measureText(tag, SMALL_PX) + TAG_PADDING_PX : 0;
  const fits = plan.fitsIn(plan.widthOf(1) - tagPx);
  return [{ value, parts: [squeezeValue(text, otherTexts, fits)], span: widths.length, tag }];
}

class DifferingRow {
  /** @param {KeyRow} row @param {TablePlan} plan @param {string[]} otherTexts */
  constructor(row, plan, otherTexts) {
    this.label = row.label;
    this.plan = plan;
    this.otherTexts = otherTexts;
    /** The value of each column. */
    this.values = valuesOf(row, plan.groups);
    this.distinctValues = [...new Set(this.values)];
  }

  /** The longest texts that need no more lines than the shortest, or than are free anyway. */
  bestLayout() {
    const texts = this.distinctValues.map((value) => this.plan.partsOf(value));
    const layouts = excerptsOf(texts).map((way) => this.cheapestLayout(way));
    const lines = Math.max(this.plan.freeLines, Math.min(...layouts.map((it) => it.lines)));
    const whole = layouts.find((layout) => layout.lines <= lines) ?? layouts[0];
    if (whole.lines <= MOST_LINES) return whole;
    const cutLayouts = beginningsOf(texts).map((way) => this.cheapestLayout(way));
    return cutLayouts.find((layout) => layout.lines <= MOST_LINES) ?? cutLayouts.at(-1) ?? whole;
  }

  /** @param {string[][]} texts One for each distinct value. */
  cheapestLayout(texts) {
    const cells = this.cellsOf(texts);
    const [beside, above] = [false, true].map((hasKeyAbove) => this.layoutOf(cells, hasKeyAbove));
    return above.cost < beside.cost ? above : beside;
  }

  /** @param {(Cell & { lines: number })[]} cells @param {boolean} hasKeyAbove */
  layoutOf(cells, hasKeyAbove) {
    const { plan, label } = this;
    const keyPx = hasKeyAbove ? plan.widthOf(0) : plan.widths[0];
    const key = hasKeyAbove && plan.fitsIn(keyPx)(label) ? label : restOf(label, plan.pattern);
    const keyLines = plan.linesFor([key], keyPx);
    const valueLines = Math.max(...cells.map((cell) => cell.lines));
    const lines = hasKeyAbove ? keyLines + valueLines : Math.max(keyLines, valueLines);
    // A wrapped key is worse than a wrapped value, since it reads like several keys.
    const wrapCount = 2 * (keyLines - 1) + valueLines - 1;
    return {
      key,
      hasKeyAbove,
      cells,
      wraps: lines > 1,
      lines,
      cost: lines + WRAP_WEIGHT * wrapCount,
    };
  }

  /** Neighbouring columns share a cell if their value is too long for each. @param {string[][]} texts */
  cellsOf(texts) {
    const { plan, values } = this;
    const starts = [...values.keys()].filter((column) => values[column] !== values[column - 1]);
    return starts.flatMap((start, place) => {
      const end = starts[place + 1] ?? values.length;
      const value = values[start];
      const parts = texts[this.distinctValues.indexOf(value)];
      const widths = plan.widths.slice(start + 1, end + 1);
      if (plan.measure(parts) <= Math.min(...widths))
        return widths.map(() => ({ value, parts, span: 1, lines: 1 }));
      const width = plan.widthOf(start + 1, end + 1);
      return { ...this.cellOf(value, parts, width), span: end - start };
    });
  }

  /** @param {StoreValue} value @param {string[]} parts @param {number} width */
  cellOf(value, parts, width) {
    const { plan } = this;
    const text = parts.join("");
    if (plan.measure(parts) <= width) return { value, parts, lines: 1 };
    if (value.detail === null) return { value, parts: [STORES.absentMark], lines: 1 };
    if (this.distinctValues.some((other) => other !== value && other.detail !== null))
      return { value, parts, lines: plan.linesFor(parts, width) };
    // The other stores lack the key, and that is the difference. So a long value may be cut.
    const mayCut = parts.length === 1 && width >= MIN_BEGINNING_PX;
    const fits = plan.fitsIn(width, plan.freeLines);
    const shown = [mayCut ? squeezeValue(text, this.otherTexts, fits) : text];
    return { value, parts: shown, lines: plan.linesFor(shown, width) };
  }
}
