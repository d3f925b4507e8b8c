// Shortens a key or a value so that it still looks different from those that are shown with it.
// `shorten` in text/format.py does the same in characters.

/** Without these, a log entry would mean something else. */
const SIGNS = ["+=", "→"];
/** How far the word around a difference is kept, in characters to each side. */
const WORD = 8;
const ALPHANUMERIC = /[\p{L}\p{N}]/u;

/**
 * Where a text first differs from each of the others, from the most similar one to the least.
 * @param {string} text @param {string[]} others
 */
export function differences(text, others) {
  const places = new Set();
  for (const other of others) {
    if (other === text) continue;
    let place = 0;
    while (place < text.length - 1 && text[place] === other[place]) place += 1;
    places.add(place);
  }
  return [...places].sort((one, other) => other - one);
}

/**
 * As much of a text that is too long as fits, with an ellipsis for each part left out.
 * @param {string} text @param {number[]} places From `differences`.
 * @param {(text: string) => boolean} fits
 */
export function shorten(text, places, fits) {
  const letters = [...text];
  const kept = new Set();
  let short = "…";
  for (const place of byImportance(text, letters, places)) {
    if (kept.has(place)) continue;
    kept.add(place);
    const longer = withGaps(letters, kept);
    if (!fits(longer)) break;
    short = longer;
  }
  return short;
}

/** @param {string[]} letters @param {Set<number>} kept */
function withGaps(letters, kept) {
  const parts = letters.map((letter, place) => {
    if (kept.has(place)) return letter;
    return place === 0 || kept.has(place - 1) ? "…" : "";
  });
  return parts.join("");
}

/**
 * The positions of the letters, some of them repeatedly.
 * @param {string} text @param {string[]} letters @param {number[]} places
 */
function* byImportance(text, letters, places) {
  // an emoji takes two positions in the text, but is one letter
  const letterAt = (/** @type {number} */ place) => [...text.slice(0, place + 1)].length - 1;
  for (const sign of SIGNS.filter((it) => text.includes(it))) {
    const start = letterAt(text.indexOf(sign));
    for (let step = 0; step < sign.length; step += 1) yield start + step;
  }
  const firsts = places.map(letterAt);
  yield* firsts;
  for (const first of firsts.filter(Boolean)) {
    yield* restOfWord(letters, first, 1);
    yield* restOfWord(letters, first, -1);
  }
  yield 0;
  const last = letters.length - 1;
  for (let step = 0; 2 * step + 2 <= last; step += 1)
    yield* [last - step, 2 * step + 1, 2 * step + 2];
}

/** @param {string[]} letters @param {number} from @param {number} direction */
function* restOfWord(letters, from, direction) {
  for (let step = 1; step <= WORD; step += 1) {
    const place = from + direction * step;
    if (!ALPHANUMERIC.test(letters[place] ?? "")) return;
    yield place;
  }
}
