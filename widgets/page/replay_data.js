// A recorded run, as replay_data.py packs it, and its state at any moment. Times are whole
// microseconds here; views get milliseconds.

/**
 * @typedef {{ log: Omit<LogState, "entries"> & { entries: number[] }, ring: ClusterState, kv:
 *   StoresState, status: StatusState }} ViewStates
 */
/** @import { Drawing } from "../views/timeline/shapes.js" */
/** @typedef {{ n: number[], at: number[], kind: number[] }} Track Positions, times and kinds. */
/** @typedef {Pick<FlightState, "kind" | "reply" | "ok" | "hollow" | "term">} Mark */
/**
 * @typedef {{
 *   max_flights: number, max_lines_per_kind: number, first: ViewStates, at: number[], patches:
 *   any[], entries: EntryState[],
 *   start: number, end: number, story: CaptionState | null, hidden_kinds: string[],
 *   narrations: {
 *     at_ms: number, until_ms: number, text: string, servers: string[], entry: number,
 *   }[],
 *   names: string[], texts: string[], marks: Mark[], kinds: string[], timeline: Drawing, overview:
 *   OverviewState,
 *   commit_lines: CommitLinesState,
 *   messages: Track & { durations: number[], source: number[], target: number[], mark: number[],
 *   text: number[] },
 *   drops: Track & { message: number[], reason: number[] },
 *   lines: Track & { who: number[][], text: number[] },
 * }} PackedRun
 */

/** The running sums of differences. @param {number[]} steps */
export function sums(steps) {
  let sum = 0;
  return steps.map((step) => {
    sum += step;
    return sum;
  });
}

/**
 * How many of these ascending numbers are at most `limit`.
 * @param {number[]} numbers @param {number} limit
 */
export function countUpTo(numbers, limit) {
  let [low, high] = [0, numbers.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (numbers[middle] <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Applies a patch of patches.py. The result shares what did not change.
 * @param {any} old @param {any} patch @returns {any}
 */
export function patched(old, patch) {
  if (Array.isArray(patch)) return patch[0];
  const copy = Array.isArray(old) ? [...old] : { ...old };
  for (const [key, change] of Object.entries(patch)) copy[key] = patched(copy[key], change);
  return copy;
}

/**
 * For each kind, its places in a track and their times.
 * @param {Track} track @param {string[]} kinds
 */
function splitByKind(track, kinds) {
  return kinds.map((_, kind) => {
    const places = track.kind.flatMap((one, place) => (one === kind ? [place] : []));
    return { places, times: places.map((place) => track.at[place]) };
  });
}

/** @param {string} base64 */
export async function unpack(base64) {
  const bytes = Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
  return new ReplayData(JSON.parse(await new Response(stream).text()));
}

export class ReplayData {
  /** @param {PackedRun} run */
  constructor(run) {
    this.run = run;
    this.end = run.end;
    this.times = sums(run.at);
    // computed up to the latest moment that was shown, and kept: they share their parts
    this.states = [run.first];
    for (const track of [run.messages, run.drops, run.lines])
      Object.assign(track, { n: sums(track.n), at: sums(track.at) });
    this.narrationTimes = run.narrations.map(({ at_ms }) => Math.round(at_ms * 1000));
    this.longest = run.messages.durations.reduce(
      (longest, duration) => Math.max(longest, duration),
      0,
    );
    this.dropOf = new Map(run.drops.message.map((message, place) => [message, place]));
    this.byKind = {
      lines: splitByKind(run.lines, run.kinds),
      messages: splitByKind(run.messages, run.kinds),
      drops: splitByKind(run.drops, run.kinds),
    };
    this.moments = [
      ...new Set([...run.messages.at, ...run.drops.at, ...run.lines.at, run.end]),
    ].sort((one, other) => one - other);
  }

  /** @param {number} now */
  stateAt(now) {
    const wanted = countUpTo(this.times, now);
    while (this.states.length <= wanted) {
      const latest = this.states.length - 1;
      this.states.push(patched(this.states[latest], this.run.patches[latest]));
    }
    return this.states[wanted];
  }

  /**
   * The next or the previous moment with an event in the feed; the end or the beginning if there is
   * none.
   * @param {number} now @param {boolean} forward
   */
  nextMoment(now, forward) {
    if (forward) return this.moments[countUpTo(this.moments, now)] ?? this.end;
    return this.moments[countUpTo(this.moments, now - 1) - 1] ?? 0;
  }

  /** The latest narration, while it is recent. @param {number} now @returns {NarrationState} */
  narrationAt(now) {
    const { narrations } = this.run;
    const place = countUpTo(this.narrationTimes, now) - 1;
    const isOld = now > Math.round(narrations[place].until_ms * 1000);
    const { text, servers, entry } = isOld
      ? { text: "", servers: [], entry: 0 }
      : narrations[place];
    return {
      text,
      servers,
      entry,
      message: 0,
      playing: false,
      has_previous: now > 0,
      has_next: place + 1 < narrations.length,
    };
  }

  /**
   * The next or the previous narration; this moment if there is none.
   * @param {number} now @param {boolean} forward
   */
  nextNarration(now, forward) {
    const place = forward
      ? countUpTo(this.narrationTimes, now)
      : countUpTo(this.narrationTimes, now - 1) - 1;
    return this.narrationTimes[place] ?? now;
  }

  /** The time of the event at this position of the trace. @param {number} n */
  timeOf(n) {
    const tracks = [this.run.messages, this.run.drops, this.run.lines];
    const places = tracks.map((track) => countUpTo(track.n, n) - 1);
    const track = tracks.findIndex((one, place) => one.n[places[place]] === n);
    return tracks[track].at[places[track]];
  }

  // ---- messages

  /** @param {number} number @returns {FlightState} */
  flight(number) {
    const { names, texts, marks, messages } = this.run;
    const [source, target] = [names[messages.source[number]], names[messages.target[number]]];
    const sent = messages.at[number];
    const times = { sent_ms: sent / 1000, deliver_ms: (sent + messages.durations[number]) / 1000 };
    return {
      ...marks[messages.mark[number]],
      id: number,
      source,
      target,
      label: `${source} → ${target}: ${texts[messages.text[number]]}`,
      ...times,
    };
  }

  /**
   * The latest messages that were in flight at some time between `before` and `now`.
   * @param {number} before @param {number} now
   */
  flights(before, now) {
    const { messages, drops } = this.run;
    const found = [];
    for (
      let number = countUpTo(messages.at, now) - 1;
      number >= 0 && found.length < this.run.max_flights;
      number -= 1
    ) {
      const sent = messages.at[number];
      if (sent + this.longest <= before) break;
      const drop = this.dropOf.get(number);
      const end = drop === undefined ? sent + messages.durations[number] : drops.at[drop];
      if (end > before) found.push(this.flight(number));
    }
    return found.reverse();
  }

  /**
   * The messages that were dropped between `before` and `now`.
   * @param {number} before @param {number} now @returns {DropState[]}
   */
  drops(before, now) {
    const { at, message, reason } = this.run.drops;
    const found = [];
    for (let place = countUpTo(at, now) - 1; place >= 0 && at[place] > before; place -= 1) {
      found.push({
        ...this.flight(message[place]),
        at_ms: at[place] / 1000,
        reason: this.run.texts[reason[place]],
      });
    }
    return found.reverse();
  }

  // ---- the event feed

  /** @param {number} place @returns {EventLine} */
  line(place) {
    const { names, texts, kinds, lines } = this.run;
    const who = lines.who[place].map((name) => names[name]);
    const [kind, text] = [kinds[lines.kind[place]], texts[lines.text[place]]];
    return { position: lines.n[place], at_ms: lines.at[place] / 1000, kind, who, text };
  }

  /**
   * @param {Track} track
   * @param {number} place
   * @param {number} number
   * @param {string} prefix
   * @returns {EventLine}
   */
  messageLine(track, place, number, prefix) {
    const { names, texts, kinds, messages } = this.run;
    const [source, target] = [names[messages.source[number]], names[messages.target[number]]];
    const text = `${source} → ${target} ${prefix}${texts[messages.text[number]]}`;
    return {
      position: track.n[place],
      at_ms: track.at[place] / 1000,
      kind: kinds[track.kind[place]],
      who: [source, target],
      text,
    };
  }

  /** The latest lines of each kind, newest first. @param {number} now */
  linesAt(now) {
    const latest = (/** @type {"lines" | "messages" | "drops"} */ track) =>
      this.byKind[track].flatMap(({ places, times }) => {
        const end = countUpTo(times, now);
        return places.slice(Math.max(0, end - this.run.max_lines_per_kind), end);
      });
    const { messages, drops, texts } = this.run;
    return [
      ...latest("lines").map((one) => this.line(one)),
      ...latest("messages").map((one) => this.messageLine(messages, one, one, "")),
      ...latest("drops").map((one) =>
        this.messageLine(drops, one, drops.message[one], `dropped (${texts[drops.reason[one]]}): `),
      ),
    ].sort((one, other) => other.position - one.position);
  }
}
