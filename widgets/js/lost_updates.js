// Notices gaps in the numbers of the kernel's updates (lost_updates.py).

/** Call the result's `noteMessage` with each message from the kernel. */
export function watchUpdates() {
  /** @type {number | undefined} */
  let nextNumber;
  /** @type {number | undefined} */
  let firstLostNumber;
  return {
    noteMessage: (/** @type {any} */ { content }) => {
      const number = content.data?.raft_lab_update;
      if (number === undefined) return;
      if (number !== nextNumber) firstLostNumber ??= nextNumber;
      nextNumber = number + 1;
    },
    /** The number of the first update that was lost since the previous call, if there is one. */
    takeFirstLost: () => {
      const number = firstLostNumber;
      firstLostNumber = undefined;
      return number;
    },
  };
}
