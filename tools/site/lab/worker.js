// Starts Python, makes its `Page`, and passes on the messages of page.js in their order.

import { checkStart, checkStatus, connectionError, damageError, FILES } from "./files.js";

/** @import { FileId } from "./files.js" */
/**
 * @typedef {{ model: string, json: string }} Command
 * @typedef {{ type: "File", id: FileId, content: Uint8Array<ArrayBuffer>, page: string }
 *   | { type: "RecordedFrame" } | { type: "TakeOver" | "Commands", commands: Command[] }}
 *   ToWorker The commands of TakeOver are carried out before any time passes. page: its address.
 * @typedef {{ type: "Ready" }
 *   | { type: "Changes" | "Failed" | "Error" | "Status" | "Problem", text: string }} FromWorker
 */

const STDLIB_LIMIT_S = 25;

/** @param {FromWorker} message */
const post = (message) => postMessage(message);

/** The address of the page. This script has none of its own. */
let pageAddress = "";

/** A file that the page downloads. @param {FileId} id @returns {Promise<Uint8Array<ArrayBuffer>>} */
function arrival(id) {
  return new Promise((resolve) =>
    addEventListener("message", ({ data }) => data.id === id && resolve(data.content)),
  );
}

/** @template T @param {FileId} id @param {(content: Uint8Array<ArrayBuffer>) => Promise<T>} read */
async function opened(id, read) {
  return read(await arrival(id)).catch((error) => {
    throw new Error(
      `${FILES[id].name} is damaged, or this browser can't read it: ${error.message}`,
    );
  });
}

/** @param {Uint8Array<ArrayBuffer>} content */
async function unpack(content) {
  const packed = new Response(content).body;
  return new Response(packed?.pipeThrough(new DecompressionStream("gzip"))).blob();
}

/** @param {Uint8Array<ArrayBuffer>} content */
function importScript(content) {
  return import(URL.createObjectURL(new Blob([content], { type: "text/javascript" })));
}

/**
 * Synchronous, since an import can't wait for a promise.
 * @param {any} python @param {string} path
 */
function downloadLibrary(python, path) {
  const file = FILES.stdlib;
  const request = new XMLHttpRequest();
  request.open("GET", new URL(file.name, pageAddress), false);
  request.responseType = "arraybuffer";
  request.timeout = 1000 * STDLIB_LIMIT_S;
  post({ type: "Problem", text: "" }); // of an earlier try
  post({ type: "Status", text: "Loading more of Python's standard library …" });
  try {
    try {
      request.send();
    } catch (/** @type {any} */ error) {
      const isLate = error.name === "TimeoutError";
      throw connectionError(file, isLate ? `took more than ${STDLIB_LIMIT_S} s` : "failed");
    }
    checkStatus(file, request.status);
    const content = new Uint8Array(request.response);
    checkStart(file, content);
    if (content.length !== file.size) throw damageError(file);
    python.FS.writeFile(path, content);
  } catch (/** @type {any} */ error) {
    post({ type: "Problem", text: `A Python module could not be loaded. ${error.message}` });
    throw error;
  } finally {
    post({ type: "Status", text: "" });
  }
}

/** Into the working directory. @param {any} python @param {Uint8Array} packed as by pack.py */
function writeFiles({ FS }, packed) {
  let place = packed.indexOf("\n".charCodeAt(0)) + 1;
  for (const [name, size] of JSON.parse(new TextDecoder().decode(packed.subarray(0, place)))) {
    const path = `${FS.cwd()}/${name}`;
    FS.mkdirTree(path.slice(0, path.lastIndexOf("/")));
    FS.writeFile(path, packed.subarray(place, place + size));
    place += size;
  }
}

async function loadPython() {
  const [{ loadPyodide }, runtime, wasm, library] = await Promise.all([
    opened("loader", importScript),
    opened("runtime", importScript),
    opened("wasm", (content) => WebAssembly.compile(content)),
    opened("library", unpack),
  ]);
  return new Promise((resolve, reject) => {
    // Pyodide has no option for a compiled module. It fetches its own from indexURL, here an empty
    // one, and would wait for ever if that could not be instantiated (its issue 6296).
    WebAssembly.instantiateStreaming = async (_, imports) => {
      const instance = WebAssembly.instantiate(wasm, imports);
      instance.catch(reject);
      return { module: wasm, instance: await instance };
    };
    loadPyodide({
      indexURL: "data:,/",
      createPyodideModule: runtime.default,
      stdLibURL: URL.createObjectURL(library),
      // @ts-expect-error __init__.py defines it
      lockFileContents: BUILT_LOCK,
    }).then(resolve, reject);
  });
}

async function start() {
  const [python, packages] = await Promise.all([loadPython(), opened("packages", unpack)]);
  writeFiles(python, new Uint8Array(await packages.arrayBuffer()));
  const kernel = python.pyimport("kernel");
  kernel.report_errors((/** @type {string} */ text) => post({ type: "Error", text }));
  const { Page } = python.pyimport("page");
  // only now, since some modules try to import what Pyodide does not have
  kernel.complete_library((/** @type {string} */ path) => downloadLibrary(python, path));
  return { kernel, page: Page() };
}

const started = start();
started.then(
  // after the recorded frames that have been shown meanwhile
  () => setTimeout(() => post({ type: "Ready" })),
  (error) => post({ type: "Failed", text: String(error) }),
);

addEventListener("message", async (/** @type {MessageEvent<ToWorker>} */ { data }) => {
  if (data.type === "File") {
    pageAddress = data.page;
    return;
  }
  const { kernel, page } = await started;
  try {
    if (data.type === "RecordedFrame") return page.follow_recording();
    if (data.type === "TakeOver") {
      page.take_over();
      kernel.connect((/** @type {string} */ text) => post({ type: "Changes", text }));
    }
    for (const { model, json } of data.commands) kernel.receive(model, json);
  } catch (error) {
    post({ type: "Error", text: String(error) });
  }
});
