// Ever shorter ways to write the values of a key that differ. Each keeps the differing words and
// the names of a record's fields, and has "…" for whatever it leaves out.
//
// A text is a list of parts, which are alternately shared and differing (differing_words.py).

import { cutEnd } from "../../js/text_fitter.js";
import { sliceOf } from "./squeeze.js";

/** About how many shared characters stay before a difference. */
const CONTEXTS = [30, 18, 10, 3];
/** A context grows by up to this many characters, to begin with a whole word. */
const LONGEST_WORD = 12;
/** Only a record keeps more than this many differing characters. A click shows the others. */
const LONGEST_DIFFERENCE = 100;
/** The numbers of differing characters to try in a narrow column. */
const SHORT_DIFFERENCES = [50, 25];
/** The name of a field in a record's brief, or the mark for its equal fields (differing_fields.py). */
const FIELD_EDGE = /((?:^|, )[^\s:,"]+: |, …$)/;
const FIELD_NAME = /^[^\s:,"]+: $/;
const PUNCTUATION = /^[ ",/:[\]{}]{1,3}/;
const WORD_START = /(?<=[ /:_=&]|\w-)\S|[\u2e80-\ud7ff]/gu;

/**
 * The texts in each of the ways that tell them apart, the longest first.
 * @param {string[][]} texts @returns {string[][][]}
 */
export function excerptsOf(texts) {
  const excerpts = CONTEXTS.map((context) => texts.map((parts) => excerptOf(parts, context)));
  const shortest = excerpts[excerpts.length - 1];
  return [texts, ...[...excerpts, withOneName(shortest)].filter(areDistinct)];
}

/**
 * Still shorter ways, which keep only as much of a long difference as tells the texts apart.
 * @param {string[][]} texts @returns {string[][][]}
 */
export function beginningsOf(texts) {
  const context = CONTEXTS[CONTEXTS.length - 1];
  const ways = SHORT_DIFFERENCES.map((room) =>
    texts.map((parts) => excerptOf(parts, context, room)),
  );
  return ways.filter(areDistinct);
}

/** @param {string[][]} texts */
function areDistinct(texts) {
  return new Set(texts.map((parts) => parts.join(""))).size === texts.length;
}

/** If records differ in one field, only the first needs its name. @param {string[][]} texts */
function withOneName(texts) {
  const records = texts.filter((parts) => parts.length > 1);
  const name = records[0]?.[0] ?? "";
  const hasOnlyThisField = (/** @type {string[]} */ parts) =>
    parts[0] === name && !parts.slice(1).join("").includes(": ");
  if (!FIELD_NAME.test(name) || !records.every(hasOnlyThisField)) return texts;
  return texts.map((parts) => (records.indexOf(parts) > 0 ? parts.with(0, "") : parts));
}

/** @param {string[]} parts @param {number} context */
function excerptOf(parts, context, longestDifference = LONGEST_DIFFERENCE) {
  if (parts.length === 1) return parts;
  const isRecord = parts[0].search(FIELD_EDGE) === 0;
  const excerpt = [];
  let room = isRecord ? Infinity : longestDifference;
  for (const [place, part] of parts.entries()) {
    if (place % 2 === 0) {
      excerpt.push(shortenShared(part, context, place < parts.length - 1));
    } else if (part.length > room) {
      return [...excerpt, sliceOf(part, 0, cutEnd(part, room).length)];
    } else {
      excerpt.push(part);
      room -= part.length;
    }
  }
  return excerpt;
}

/**
 * A number that touched an ellipsis would seem to be cut, so its separator stays.
 * @param {string} text @param {number} context @param {boolean} precedesDifference
 */
function shortenShared(text, context, precedesDifference) {
  const pieces = text.split(FIELD_EDGE);
  const shortPieces = pieces.map((piece, place) => {
    if (place % 2) return piece;
    const starts = [0, ...[...piece.matchAll(WORD_START)].map(({ index }) => index)];
    const punctuation = piece.match(PUNCTUATION)?.[0] ?? "";
    const headEnd = starts.findLast((start) => start <= context / 2) || punctuation.length;
    let tailStart = piece.length;
    if (precedesDifference && place === pieces.length - 1) {
      const latest = Math.max(0, piece.length - context);
      tailStart = starts.findLast((it) => it <= latest && it >= latest - LONGEST_WORD) ?? latest;
      if (/^\D-?\d/.test(piece.slice(tailStart - 1))) tailStart -= 1;
    }
    if (tailStart - headEnd <= 2) return piece; // An ellipsis would be no shorter.
    return piece.slice(0, headEnd) + sliceOf(piece, tailStart, piece.length);
  });
  return shortPieces.join("");
}
