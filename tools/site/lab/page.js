// The page: its header, and the widgets of python/page.py. Until Python has started, their models
// get recorded changes. Python follows the recording frame by frame, and continues where it stops.

import { followLinks } from "./link.js";
import { Models } from "./models.js";

/** @import { Changes } from "./models.js" */
/** @import { Command, FromWorker, ToWorker } from "./worker.js" */
/** @typedef {Record<string, Changes[string][]>} Recording As in pack.py. */

/** FRAME_INTERVAL_S of widgets/play/schedule.py. */
const FRAME_MS = 100;

/** What views send without a person's click. */
const AUTOMATIC = ["OpenView", "CloseView", "ConfirmFrame"];

const TEXT = {
  recorded: "This is a recording, until Python has started.",
  opening: "Python is starting, to open the link …",
  pending: "Your click is kept. Python is starting …",
  failed: (/** @type {string} */ why) =>
    `Python could not be started (${why}). Check the connection, and reload the page.`,
  error: (/** @type {string} */ why) =>
    `The lab ran into an error (${why}). If it does not continue, reload the page.`,
};

const element = (/** @type {string} */ id) => /** @type {any} */ (document.getElementById(id));
const models = new Models(send);
/** @type {Worker} */
let worker;
/** @type {Command[]} Those that wait for Python. */
const kept = [];
/** @type {"starting" | "live" | "failed"} */
let phase = "starting";
let isRecordingStopped = false;

/** @param {ToWorker} message */
function post(message) {
  worker.postMessage(message);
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
  element("status").textContent = TEXT.pending;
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
  element("status").textContent = "";
}

/** @param {(why: string) => string} sentence @param {string} error with its traceback, if any */
function report(sentence, error) {
  console.error(error);
  element("problem").textContent = sentence(error.trim().split("\n").at(-1) ?? "");
}

/** @param {string} error */
function fail(error) {
  enter("failed");
  report(TEXT.failed, error);
}

/** @returns {Promise<Recording>} */
async function loadRecording() {
  const response = await fetch("introduction.json");
  if (!response.ok) throw new Error(`introduction.json: status ${response.status}`);
  return response.json();
}

/** @param {Recording} recording */
function playRecording(recording) {
  const tracks = Object.entries(recording);
  let frame = 0;
  const showFrame = () => show(Object.fromEntries(tracks.map(([id, all]) => [id, all[frame]])));
  showFrame();
  if (!isRecordingStopped) element("status").textContent = TEXT.recorded;
  const timer = setInterval(() => {
    frame += 1;
    if (isRecordingStopped || frame === recording.root.length) return clearInterval(timer);
    showFrame();
    post({ type: "RecordedFrame" });
  }, FRAME_MS);
}

function startPython() {
  worker = new Worker("worker.js", { type: "module" });
  worker.addEventListener("message", receive);
  worker.addEventListener("error", ({ message }) => fail(message ?? "worker.js was not loaded"));
}

/** @param {MessageEvent<FromWorker>} event */
function receive({ data }) {
  if (data.type === "Ready") {
    isRecordingStopped = true;
    post({ type: "TakeOver", commands: kept });
    enter("live");
  } else if (data.type === "Changes") show(JSON.parse(data.text));
  else if (data.type === "Failed") fail(data.text);
  else report(TEXT.error, data.text);
}

function changeTheme() {
  const { dataset } = document.documentElement;
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  dataset.theme = (dataset.theme ?? system) === "dark" ? "light" : "dark";
}

function toggleEditor() {
  element("edit").ariaPressed = String(document.body.classList.toggle("editing"));
}

const showLinkAnswer = followLinks((command) => send("root", command));
element("theme").addEventListener("click", changeTheme);
element("edit").addEventListener("click", toggleEditor);
element("challenge").addEventListener("change", () =>
  send("root", { type: "ChooseChallenge", name: element("challenge").value }),
);
if (location.hash) {
  element("status").textContent = TEXT.opening;
  startPython();
} else
  loadRecording()
    .then(playRecording)
    .catch((error) => report(TEXT.error, String(error)))
    .finally(startPython); // afterwards, or its download would delay the first picture
