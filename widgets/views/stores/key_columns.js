// The order of the stores' columns.

/**
 * The wanted keys. Those that were shown before keep their columns, as far as these still exist.
 * @param {string[]} before @param {string[]} wanted
 */
export function keepColumns(before, wanted) {
  const kept = before.slice(0, wanted.length);
  const added = wanted.filter((key) => !kept.includes(key));
  return wanted.map((_, place) =>
    wanted.includes(kept[place]) ? kept[place] : String(added.shift()),
  );
}
