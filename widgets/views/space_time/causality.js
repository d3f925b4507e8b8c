// Lamport's happened-before relation within the window shown. Events of one server are ordered, and
// sending comes before receiving.
//
// Each server or client has a lane. A position is an event's number in the trace. A message's
// `sent_at` and `ended_at` are positions: `sent_at` is null if it was sent before the window, and
// `ended_at` is null while it is in flight.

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
  // In a lane without a cause, -1 comes before every event.
  const lastCauseIn = (/** @type {string} */ name) => reach.get(name)?.position ?? -1;
  const causes = new Set();
  const arrivals = messages.flatMap((message) =>
    message.ended_at === null || message.lost ? [] : [{ message, position: message.ended_at }],
  );
  // Go backwards in time, so that each lane's reach is known before its arrivals are examined.
  arrivals.sort((a, b) => b.position - a.position);
  for (const { message, position } of arrivals) {
    if (position > lastCauseIn(message.target)) continue;
    causes.add(message.id);
    if (message.sent_at === null || message.sent_at <= lastCauseIn(message.source)) continue;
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
  // In a lane without an effect, Infinity comes after every event.
  const firstEffectIn = (/** @type {string} */ name) => reach.get(name)?.position ?? Infinity;
  const effects = new Set();
  const departures = messages.flatMap((message) =>
    message.sent_at === null ? [] : [{ message, position: message.sent_at }],
  );
  departures.sort((a, b) => a.position - b.position);
  for (const { message, position } of departures) {
    if (position < firstEffectIn(message.source)) continue;
    effects.add(message.id);
    if (message.ended_at === null || message.lost) continue;
    if (message.ended_at >= firstEffectIn(message.target)) continue;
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
