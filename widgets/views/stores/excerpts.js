// Fits a value into a few lines of its column. `texts` are all values of the key.

import { clip } from "../../js/text_fitter.js";

const CONTEXT_LETTERS = 2;

/**
 * Whether a text fits if it wraps only at its spaces.
 * @param {string} text @param {number} count @param {(line: string) => boolean} fitsLine
 */
export function fitsLines(text, count, fitsLine) {
  const [firstWord, ...words] = text.split(" ");
  const lines = [firstWord];
  for (const word of words) {
    const longerLine = `${lines.at(-1)} ${word}`;
    if (fitsLine(longerLine)) lines[lines.length - 1] = longerLine;
    else lines.push(word);
  }
  return lines.length <= count && lines.every(fitsLine);
}

/**
 * The whole text, or else as much as fits from the word in which the texts differ.
 * @param {string} text @param {string[]} texts @param {(text: string) => boolean} fits
 */
export function excerptOf(text, texts, fits) {
  const endings = [text, ...withoutSharedWords(text, texts)];
  return endings.find(fits) ?? clip(endings[endings.length - 1], fits);
}

/**
 * Whether an excerpt of another text ends before it differs from this one.
 * @param {string} excerpt @param {string} text @param {string[]} texts
 */
export function couldStandFor(excerpt, text, texts) {
  const ending = withoutSharedWords(text, texts).at(-1) ?? text;
  return excerpt.endsWith("…") && ending.startsWith(excerpt.slice(0, -1));
}

/** The texts from just before the first letter in which they differ. @param {string[]} texts */
export function withoutSharedLetters(texts) {
  const spellings = texts.map((text) => [...text]); // so that no emoji is split
  const [first] = spellings;
  const place = first.findIndex((letter, at) => spellings.some((other) => other[at] !== letter));
  const start = (place < 0 ? first.length : place) - CONTEXT_LETTERS;
  return start > 0 ? spellings.map((letters) => `…${letters.slice(start).join("")}`) : texts;
}

/** The text without one, two or more shared first words. @param {string} text @param {string[]} texts */
function withoutSharedWords(text, texts) {
  // A hyphen ends a word, but a minus sign belongs to its number.
  return [...text.matchAll(/[ /:_@]|\b-/g)]
    .filter(({ index }) => texts.every((other) => other.startsWith(text.slice(0, index + 1))))
    .map(({ index }) => `…${text.slice(index + 1)}`);
}
