// Opens the run in the page's address. Only Python checks and opens the link; until then the page
// shows what it can read of it. Whatever comes from a link is shown as plain text.

/**
 * @typedef {{ number: number, fragment: string, problem?: string, caption?: string,
 *   challenge?: string, warning?: string }} LinkAnswer
 */

/** MAX_JSON_BYTES and LONGEST_CAPTION of raftcore/cluster/api/shared_run.py. */
const MAX_JSON_BYTES = 1 << 20;
const LONGEST_CAPTION = 500;
const MOST_SERVERS_DRAWN = 15;

const element = (/** @type {string} */ id) => /** @type {any} */ (document.getElementById(id));

/** @param {number} count @param {string} noun */
const counted = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;

/** @param {string} tag @param {string} textContent */
const make = (tag, textContent) => Object.assign(document.createElement(tag), { textContent });

/** @param {string} text "" removes it */
function showCaption(text) {
  element("caption").hidden = !text.trim();
  element("caption-text").textContent = text;
}

/** The JSON in a fragment, as in shared_run.py. Throws if there is none. @param {string} fragment */
async function read(fragment) {
  const base64 = decodeURIComponent(fragment.replaceAll("%20", "")).replace(/[^\w-]/g, "");
  const packed = atob(base64.replaceAll("-", "+").replaceAll("_", "/"));
  const bytes = new Blob([Uint8Array.from(packed, (sign) => sign.charCodeAt(0))]);
  let size = 0;
  const bounded = new TransformStream({
    transform(chunk, output) {
      size += chunk.length;
      if (size > MAX_JSON_BYTES) throw new RangeError("the link is too large");
      output.enqueue(chunk);
    },
  });
  const text = bytes.stream().pipeThrough(new DecompressionStream("deflate")).pipeThrough(bounded);
  return new Response(text).json();
}

/** @param {any} link as `read` gives it; null: nothing is known of it */
function showPreview(link) {
  const isKnown = [...element("challenge").options].some(
    ({ value }) => value && value === link?.challenge,
  );
  element("preview-title").textContent = isKnown
    ? `Opening the challenge “${link.challenge}”`
    : "Opening a run of Raft";
  const size = Number.isInteger(link?.scenario?.size) ? link.scenario.size : 0;
  const servers = Array.from({ length: size <= MOST_SERVERS_DRAWN ? size : 0 }, (_, place) => {
    const server = make("span", `S${place + 1}`);
    server.style.setProperty("--turn", `${place / size}turn`);
    return server;
  });
  element("preview-ring").replaceChildren(...servers);
  const moment = Math.round(link?.at_ms).toLocaleString("en");
  element("preview-facts").textContent = size
    ? `The run starts with ${counted(size, "server")}, and opens paused at ${moment} ms.`
    : "";
  const caption = typeof link?.caption === "string" ? link.caption : "";
  showCaption([...caption].slice(0, LONGEST_CAPTION).join(""));
}

/** @param {(command: { type: string, fragment: string }) => void} send */
export function followLinks(send) {
  let awaited = ""; // the fragment that Python has yet to answer
  const open = (/** @type {string} */ fragment) => {
    awaited = fragment;
    if (document.body.dataset.phase !== "failed") element("problem").textContent = "";
    document.body.classList.add("opening");
    showPreview(null);
    read(fragment).then(
      (link) => awaited === fragment && showPreview(link),
      () => {}, // Python says what is wrong with it
    );
    send({ type: "OpenLink", fragment });
  };
  const openAddress = () => location.hash && open(location.hash);
  const stopOpening = (caption = "") => {
    awaited = "";
    document.body.classList.remove("opening");
    showCaption(caption);
  };
  addEventListener("hashchange", openAddress);
  element("challenge").addEventListener("change", () => stopOpening());
  element("close-caption").addEventListener("click", () => showCaption(""));
  openAddress();

  /** @param {LinkAnswer} answer */
  return function showAnswer({ fragment, problem, caption, challenge = "", warning }) {
    if (fragment !== awaited) return;
    stopOpening(caption);
    if (problem) element("problem").textContent = `The link was not opened: ${problem}.`;
    else element("challenge").value = challenge;
    if (warning) element("problem").textContent = warning;
  };
}
