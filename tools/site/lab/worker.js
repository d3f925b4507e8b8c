// Starts Python, makes its `Page`, and passes on the messages of page.js in their order.

export {}; // a module, whose types page.js imports

/**
 * @typedef {{ model: string, json: string }} Command
 * @typedef {{ type: "RecordedFrame" } | { type: "TakeOver" | "Commands", commands: Command[] }}
 *   ToWorker The commands of TakeOver are carried out before any time passes.
 * @typedef {{ type: "Ready" } | { type: "Changes" | "Failed" | "Error", text: string }} FromWorker
 */

/** @param {FromWorker} message */
const post = (message) => postMessage(message);

/** @param {string} name */
async function unpacked(name) {
  const response = await fetch(name);
  if (!response.ok) throw new Error(`${name}: status ${response.status}`);
  return new Response(response.body?.pipeThrough(new DecompressionStream("gzip"))).blob();
}

/**
 * Synchronous, since an import can't wait for a promise.
 * @param {any} python @param {string} path
 */
function downloadLibrary(python, path) {
  const request = new XMLHttpRequest();
  request.open("GET", "pyodide/python_stdlib.zip", false);
  request.responseType = "arraybuffer";
  request.send();
  if (request.status !== 200) throw new Error(`python_stdlib.zip: status ${request.status}`);
  python.FS.writeFile(path, new Uint8Array(request.response));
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
  const [{ loadPyodide }, library] = await Promise.all([
    import(new URL("pyodide/pyodide.mjs", location.href).href),
    unpacked("library.bin"),
  ]);
  return loadPyodide({ stdLibURL: URL.createObjectURL(library) });
}

async function start() {
  const [python, packages] = await Promise.all([loadPython(), unpacked("packages.bin")]);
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
