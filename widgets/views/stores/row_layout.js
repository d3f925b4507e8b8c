// Lays out the row of one key in the columns of table_plan.js. A row has one line, and its texts are
// cut to fit. But if its values differ, then its key and their differences are never cut: the row
// takes the shape that shows them in the fewest lines.

import { sum } from "../../js/numbers.js";
import { excerptsOf } from "./excerpts.js";
import { labelOf } from "./headings.js";
import { restOf } from "./key_pattern.js";
import { squeezeKey, squeezeValue } from "./squeeze.js";
import { differ, PADDING_PX, SMALL_PX, valuesOf } from "./table_plan.js";
import { STORES } from "./texts.js";

/** @import { TablePlan } from "./table_plan.js" */

/** The space around the text of a tag. This agrees with kv_table.css. */
const TAG_PADDING_PX = 11;
/** In less room, the beginning of a value says nothing. */
const MIN_BEGINNING_PX = 48;
/** A word of up to this many characters is split only if the values are stacked. */
const WORD = /[\p{Script=Latin}\d.]{1,14}/gu;
/** The names before stacked values wrap if they need more than this share of the room. */
const HOLDERS_SHARE = 0.4;
/** Wrapped text is harder to read, so each wrap counts as this much of a further line. */
const WRAP_WEIGHT = 0.3;

/**
 * @typedef {object} Shape
 * @property {boolean} isStacked Whether each value has a line, after its servers' names.
 * @property {boolean} hasKeyAbove Whether the key has a line to itself.
 */

/** Of two shapes that are equally good, the earlier is chosen. @type {Shape[]} */
const SHAPES = [
  { isStacked: false, hasKeyAbove: false },
  { isStacked: false, hasKeyAbove: true },
  { isStacked: true, hasKeyAbove: false },
  { isStacked: true, hasKeyAbove: true },
];

/**
 * @typedef {object} Cell
 * @property {StoreValue} value
 * @property {string[]} parts They are alternately plain and bold.
 * @property {number} span How many columns it takes.
 * @property {string} [holders] The servers that are named before a stacked value.
 * @property {string} [tag] What marks a value that runs across all columns.
 */

/** @typedef {Shape & { key: string, cells: Cell[], wraps: boolean }} RowLayout */

/** @param {KeyRow} row @param {StoresState} state @param {TablePlan} plan @returns {RowLayout} */
export function layoutOf(row, state, plan) {
  const values = valuesOf(row, plan.groups);
  const otherRows = state.keys.filter((other) => other !== row);
  const otherTexts = otherRows.map((other) => plan.textOf(other.values[0]));
  if (differ(values)) return new DifferingRow(row, state, plan, otherTexts).bestLayout();
  const otherKeys = otherRows.map(({ label }) => restOf(label, plan.pattern));
  const key = squeezeKey(restOf(row.label, plan.pattern), otherKeys, plan.fitsIn(plan.widths[0]));
  return { ...SHAPES[0], key, cells: equalCells(values[0], otherTexts, plan), wraps: false };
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
  /** @param {KeyRow} row @param {StoresState} state @param {TablePlan} plan @param {string[]} otherTexts */
  constructor(row, state, plan, otherTexts) {
    this.label = row.label;
    this.state = state;
    this.plan = plan;
    this.otherTexts = otherTexts;
    /** The value of each column. */
    this.values = valuesOf(row, plan.groups);
    this.distinctValues = [...new Set(this.values)];
  }

  /** The longest texts that need no more lines than the shortest, or than are free anyway. */
  bestLayout() {
    const ways = excerptsOf(this.distinctValues.map((value) => this.plan.partsOf(value)));
    const layouts = ways.map((texts) =>
      SHAPES.map((shape) => this.layoutIn(shape, texts)).reduce((best, other) =>
        other.cost < best.cost ? other : best,
      ),
    );
    const lines = Math.max(this.plan.freeLines, Math.min(...layouts.map((it) => it.lines)));
    return layouts.find((layout) => layout.lines <= lines) ?? layouts[0];
  }

  /** @param {Shape} shape @param {string[][]} texts One for each distinct value. */
  layoutIn(shape, texts) {
    const { plan, label } = this;
    const { isStacked, hasKeyAbove } = shape;
    const keyPx = hasKeyAbove ? plan.widthOf(0) : plan.widths[0];
    const key = hasKeyAbove && plan.fitsIn(keyPx)(label) ? label : restOf(label, plan.pattern);
    const keyLines = plan.linesFor([key], keyPx);
    const cells = isStacked ? this.stackedCells(texts, hasKeyAbove) : this.columnCells(texts);
    const counts = cells.map((cell) => cell.lines);
    const valueLines = isStacked ? sum(counts) : Math.max(...counts);
    const lines = hasKeyAbove ? keyLines + valueLines : Math.max(keyLines, valueLines);
    // A wrapped key is worse than a wrapped value, since it reads like several keys.
    const wrapCount = 2 * (keyLines - 1) + Math.max(...counts) - 1;
    return { ...shape, key, cells, wraps: lines > 1, lines, cost: lines + WRAP_WEIGHT * wrapCount };
  }

  /** Neighbouring columns share a cell if their value is too long for each. @param {string[][]} texts */
  columnCells(texts) {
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
      const cell = { ...this.cellOf(value, parts, width), span: end - start };
      const words = cell.parts.join("").match(WORD) ?? [];
      const isTooWide = (/** @type {string} */ word) =>
        plan.measure(cell.parts.length > 1 ? ["", word] : [word]) > width;
      const splitsWord = cell.lines > 1 && words.some(isTooWide);
      return splitsWord ? { ...cell, lines: Infinity } : cell;
    });
  }

  /** @param {string[][]} texts @param {boolean} hasKeyAbove */
  stackedCells(texts, hasKeyAbove) {
    const { plan, values, distinctValues } = this;
    const labels = distinctValues.map((value) => {
      const groups = plan.groups.filter((_, column) => values[column] === value);
      return labelOf(groups[0].length ? groups.flat() : [], this.state);
    });
    const room = plan.widthOf(hasKeyAbove ? 0 : 1);
    const labelWidths = labels.map((label) => plan.measureText(label, SMALL_PX));
    const labelPx = Math.min(Math.max(...labelWidths), HOLDERS_SHARE * room);
    return distinctValues.map((value, place) => {
      const cell = this.cellOf(value, texts[place], room - labelPx - PADDING_PX);
      const lines = Math.max(cell.lines, Math.ceil(labelWidths[place] / labelPx));
      return { ...cell, span: 1, holders: labels[place], lines };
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
