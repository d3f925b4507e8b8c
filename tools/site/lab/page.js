// The page: its header, and the widgets of python/page.py. Until Python has started, their models
// get recorded changes. Python follows the recording frame by frame, and continues where it stops.

import { download, FILES, LoadError } from "./files.js";
import { followLinks } from "./link.js";
import { Models } from "./models.js";

/** @import { FileId } from "./files.js" */
/** @import { Changes } from "./models.js" */
/** @import { Command, FromWorker, ToWorker } from "./worker.js" */
/** @typedef {Record<string, Changes[string][]>} Recording As in pack.py. */

/** FRAME_INTERVAL_S of widgets/play/schedule.py. */
const FRAME_MS = 100;

/** @type {FileId[]} */
const PYTHON_FILES = ["wasm", "packages", "library", "runtime", "loader"];

/** Python's download would delay the first picture, so it waits this long for the recording. */
const HEAD_START_MS = 3000;

/** After this time without a byte, the page says what it is waiting for. */
const STALL_S = 8;

/** What views send without a person's click, such as when they learn their size. */
const AUTOMATIC = ["OpenView", "CloseView", "ConfirmFrame", "ScrollLog", "ShowKeys"];

const TEXT = {
  recorded: "This is a recording, until Python has started.",
  pending: "Your click is kept. Python is starting …",
  loading: (/** @type {number} */ part) =>
    part < 1 ? `Downloading Python: ${Math.floor(100 * part)}%` : "Python is starting …",
  stalled: (/** @type {string[]} */ names) =>
    `Nothing has arrived for ${STALL_S} s: the connection or the server has stalled. ` +
    `The page is still waiting for ${names.join(", ")}. You can wait, or reload it.`,
  noRecording: (/** @type {Error} */ why) =>
    `There is no recording, so the lab opens only once Python has started. ${why.message}`,
  failed: (/** @type {string} */ why) => `Python could not be started (${why}).`,
  error: (/** @type {string} */ why) =>
    `The lab ran into an error (${why}). If it does not continue, reload the page.`,
};

const element = (/** @type {string} */ id) => /** @type {any} */ (document.getElementById(id));
const models = new Models(send);
// @ts-expect-error __init__.py defines it, as the text of worker.js
const script = new Blob([BUILT_WORKER], { type: "text/javascript" });
const worker = new Worker(URL.createObjectURL(script), { type: "module" });
/** @type {Command[]} Those that wait for Python. */
const kept = [];
/** @type {"starting" | "live" | "failed"} */
let phase = "starting";
let isRecordingStopped = false;

/** @param {ToWorker} message @param {Transferable[]} transferred */
function post(message, transferred = []) {
  worker.postMessage(message, transferred);
}

/** @param {string} model @param {{ type: string, [field: string]: unknown }} command */
function send(model, command) {
  const message = { model, json: JSON.stringify(command) };
  if (phase === "live") post({ type: "Commands", commands: [message] });
  if (phase !== "starting") return;
  kept.push(message);
  if (AUTOMATIC.includes(command.type)) return;
  // so that the command is carried out in the situation that the person saw
  isRecordingStopped = true;
  if (command.type !== "OpenLink") element("status").textContent = TEXT.pending;
}

/** @param {Changes} changes */
function show(changes) {
  models.apply(changes);
  if (!element("widgets").firstChild) element("widgets").append(models.show("root").el);
  if (changes.root?.link?.number) showLinkAnswer(changes.root.link);
}

/** @param {typeof phase} next */
function enter(next) {
  phase = next;
  document.body.dataset.phase = next;
  element("status").textContent = element("problem").textContent = "";
}

/** @param {(why: string) => string} sentence @param {string} error with its traceback, if any */
function report(sentence, error) {
  console.error(error);
  element("problem").textContent = sentence(error.trim().split("\n").at(-1) ?? "");
}

/** Only the first failure is reported, since others may follow from it. @param {unknown} error */
function fail(error) {
  if (phase === "failed") return;
  enter("failed");
  if (error instanceof LoadError)
    element("problem").textContent = `Python could not be started. ${error.message}`;
  else report(TEXT.failed, String(error));
}

/** @returns {Promise<Recording>} */
async function loadRecording() {
  const content = await download(FILES.introduction, () => {});
  return JSON.parse(new TextDecoder().decode(content));
}

/** Download its files, and hand them to the worker. */
function loadPython() {
  const arrived = new Map(PYTHON_FILES.map((id) => [FILES[id], 0]));
  const sum = (/** @type {number[]} */ sizes) => sizes.reduce((one, other) => one + other);
  const total = sum(PYTHON_FILES.map((id) => FILES[id].size));
  let quietS = 0;
  const watch = setInterval(() => {
    const names = [...arrived].filter(([file, size]) => size < file.size).map(([{ name }]) => name);
    quietS += 1;
    if (phase !== "starting") clearInterval(watch);
    else if (names.length && quietS === STALL_S)
      element("problem").textContent = TEXT.stalled(names);
  }, 1000);
  for (const id of PYTHON_FILES) {
    const showProgress = (/** @type {number} */ size) => {
      if (phase !== "starting") return;
      if (quietS >= STALL_S) element("problem").textContent = "";
      quietS = 0;
      const part = sum([...arrived.set(FILES[id], size).values()]) / total;
      element("progress-text").textContent = TEXT.loading(part);
      if (part < 1) element("progress").value = part;
      else element("progress").removeAttribute("value");
    };
    download(FILES[id], showProgress)
      .then((content) => post({ type: "File", id, content, page: location.href }, [content.buffer]))
      .catch(fail);
  }
}

/** @param {Recording} recording */
function playRecording(recording) {
  if (phase === "live") return;
  const tracks = Object.entries(recording);
  let frame = 0;
  const showFrame = () => show(Object.fromEntries(tracks.map(([id, all]) => [id, all[frame]])));
  showFrame();
  if (!isRecordingStopped && phase === "starting") element("status").textContent = TEXT.recorded;
  const timer = setInterval(() => {
    frame += 1;
    if (isRecordingStopped || frame === recording.root.length) return clearInterval(timer);
    showFrame();
    post({ type: "RecordedFrame" });
  }, FRAME_MS);
}

/** @param {MessageEvent<FromWorker>} event */
function receive({ data }) {
  if (data.type === "Ready") {
    isRecordingStopped = true;
    post({ type: "TakeOver", commands: kept });
    enter("live");
  } else if (data.type === "Changes") show(JSON.parse(data.text));
  else if (data.type === "Failed") fail(data.text);
  else if (data.type === "Status") element("status").textContent = data.text;
  else if (data.type === "Problem") element("problem").textContent = data.text;
  else report(TEXT.error, data.text);
}

function changeTheme() {
  const { dataset } = document.documentElement;
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  dataset.theme = (dataset.theme ?? system) === "dark" ? "light" : "dark";
}

element("unstarted").remove();
worker.addEventListener("message", receive);
worker.addEventListener("error", ({ message }) =>
  fail(message ?? "the browser refused its worker"),
);
const showLinkAnswer = followLinks((command) => send("root", command));
element("theme").addEventListener("click", changeTheme);
element("challenge").addEventListener("change", () =>
  send("root", { type: "ChooseChallenge", name: element("challenge").value }),
);
if (location.hash) loadPython();
else {
  const playing = loadRecording()
    .then(playRecording)
    .catch((error) => {
      console.error(error);
      if (phase === "starting") element("problem").textContent = TEXT.noRecording(error);
    });
  const waited = new Promise((resolve) => setTimeout(resolve, HEAD_START_MS));
  Promise.race([playing, waited]).then(loadPython);
}
