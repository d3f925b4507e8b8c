// Lamport's happened-before relation within the window shown. Events of one server are ordered, and
// sending comes before receiving.

/** @typedef {{ position: number, at_ms: number }} Reach An event in one lane. */
/**
 * The causes or the effects of an event: the ids of the messages among them, and for each lane the
 * last cause or the first effect.
 * @typedef {{ messages: Set<number>, reach: Map<string, Reach> }} Cone
 */

/**
 * What may have caused the event at `start` in this lane.
 * @param {SentMessageState[]} messages @param {string} lane @param {Reach} start @returns {Cone}
 */
export function causesOf(messages, lane, start) {
  const reach = new Map([[lane, start]]);
  const causes = new Set();
  const arrivals = messages.flatMap((message) =>
    message.ended_at === null || message.lost ? [] : [{ message, position: message.ended_at }],
  );
  // Go backwards in time, so that each lane's reach is known before its arrivals are examined.
  arrivals.sort((a, b) => b.position - a.position);
  for (const { message, position } of arrivals) {
    if (position > (reach.get(message.target)?.position ?? -1)) continue;
    causes.add(message.id);
    if (message.sent_at === null || message.sent_at <= (reach.get(message.source)?.position ?? -1))
      continue;
    reach.set(message.source, { position: message.sent_at, at_ms: message.sent_ms });
  }
  return { messages: causes, reach };
}

/**
 * What the event at `start` in this lane may have caused.
 * @param {SentMessageState[]} messages @param {string} lane @param {Reach} start @returns {Cone}
 */
export function effectsOf(messages, lane, start) {
  const reach = new Map([[lane, start]]);
  const effects = new Set();
  const departures = messages.flatMap((message) =>
    message.sent_at === null ? [] : [{ message, position: message.sent_at }],
  );
  departures.sort((a, b) => a.position - b.position);
  for (const { message, position } of departures) {
    if (position < (reach.get(message.source)?.position ?? Infinity)) continue;
    effects.add(message.id);
    if (
      message.ended_at === null ||
      message.lost ||
      message.ended_at >= (reach.get(message.target)?.position ?? Infinity)
    )
      continue;
    reach.set(message.target, { position: message.ended_at, at_ms: message.end_ms });
  }
  return { messages: effects, reach };
}

/**
 * The causes of sending a message, and the effects of its arrival.
 * @param {SentMessageState[]} messages @param {SentMessageState} message
 */
export function coneOf(messages, message) {
  const { id, source, target, sent_at, ended_at, sent_ms, end_ms, lost } = message;
  const emptyCone = { messages: new Set(), reach: new Map() };
  const causes =
    sent_at === null
      ? emptyCone
      : causesOf(messages, source, { position: sent_at, at_ms: sent_ms });
  const effects =
    ended_at === null || lost
      ? emptyCone
      : effectsOf(messages, target, { position: ended_at, at_ms: end_ms });
  causes.messages.delete(id);
  return { causes, effects };
}
