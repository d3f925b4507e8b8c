// Network shapes, such as a ring or a star. Each is a list of ordinary actions that begins by
// healing all links.
//
// `chosen` is the server that a shape is built around, such as the centre of the star.

/** @typedef {{ servers: string[], chosen: string, healthy_delay_ms: number[] }} Network */
/**
 * @typedef {{ type: string, at_ms?: number, [field: string]: unknown }} TimedAction `at_ms` counts
 *   from now.
 */

const SLOWDOWN_FACTOR = 10;
const FLAP_MS = 100;
const FLAPS = 5;
const HEAL = { type: "Heal" };

/** All directions between two servers. @param {string[]} servers */
export function directions(servers) {
  return servers.flatMap((source) =>
    servers.filter((target) => target !== source).map((target) => ({ source, target })),
  );
}

/**
 * Cuts the directions that do not belong to a shape.
 * @param {string[]} servers @param {(source: string, target: string) => boolean} belongs
 */
function keepOnly(servers, belongs) {
  const linksToCut = directions(servers).filter(({ source, target }) => !belongs(source, target));
  return [HEAL, ...linksToCut.map((ends) => ({ type: "SetLink", ...ends, up: false }))];
}

/** The servers after the chosen one, in the order of the ring. @param {Network} network */
function othersOf({ servers, chosen }) {
  const place = servers.indexOf(chosen);
  return [...servers.slice(place + 1), ...servers.slice(0, place)];
}

/**
 * @type {Record<keyof typeof import("./texts.js").SHAPES, (network: Network) =>
 *   TimedAction[]>}
 */
export const SHAPE_ACTIONS = {
  healed: () => [HEAL],
  isolated: ({ chosen }) => [HEAL, { type: "Isolate", server: chosen }],
  minority: (network) => {
    const others = othersOf(network);
    // The chosen server and its companions form the largest possible minority.
    const companionCount = Math.max(0, Math.floor((network.servers.length - 1) / 2) - 1);
    return [
      HEAL,
      {
        type: "Partition",
        groups: [
          [network.chosen, ...others.slice(0, companionCount)],
          others.slice(companionCount),
        ],
      },
    ];
  },
  // The chosen server can send, but receives nothing.
  one_way: ({ servers, chosen }) => keepOnly(servers, (_source, target) => target !== chosen),
  ring: ({ servers }) =>
    keepOnly(servers, (source, target) => {
      const distance = Math.abs(servers.indexOf(source) - servers.indexOf(target));
      return distance === 1 || distance === servers.length - 1;
    }),
  star: ({ servers, chosen }) =>
    keepOnly(servers, (source, target) => source === chosen || target === chosen),
  // Two halves reach each other only through the chosen server.
  bridge: (network) => {
    const others = othersOf(network);
    const half = new Set(others.slice(0, Math.floor(others.length / 2)));
    const { chosen } = network;
    return keepOnly(
      network.servers,
      (source, target) =>
        source === chosen || target === chosen || half.has(source) === half.has(target),
    );
  },
  slow: ({ servers, chosen, healthy_delay_ms }) => {
    const delay_ms = healthy_delay_ms.map((delay) => delay * SLOWDOWN_FACTOR);
    const chosenLinks = directions(servers).filter(
      (ends) => ends.source === chosen || ends.target === chosen,
    );
    return [HEAL, ...chosenLinks.map((ends) => ({ type: "SetLink", ...ends, delay_ms }))];
  },
  // The link from the chosen server to its neighbour is cut and restored, FLAPS times.
  flapping: (network) => {
    const [next] = othersOf(network);
    const bothDirections = directions([network.chosen, next]);
    const changes = Array.from({ length: 2 * FLAPS }, (_, number) => ({
      at_ms: number * FLAP_MS,
      up: number % 2 === 1,
    }));
    return [
      HEAL,
      ...changes.flatMap((change) =>
        bothDirections.map((ends) => ({ type: "SetLink", ...ends, ...change })),
      ),
    ];
  },
};
