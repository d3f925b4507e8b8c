// `node pack.mjs FOLDER` runs pack.py in Pyodide, with this folder as /mount.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadPyodide } from "pyodide";

const work = process.argv[2];
// Bytecode without the columns of each instruction is smaller. Tracebacks still have their lines.
const python = await loadPyodide({ env: { PYTHONNODEBUGRANGES: "1" } });
python.mountNodeFS("/mount", work);
python.unpackArchive(new Uint8Array(readFileSync(join(work, "sources.zip"))), "zip");
try {
  await python.runPythonAsync(readFileSync(new URL("pack.py", import.meta.url), "utf-8"));
} catch (error) {
  console.error(error.message); // Node would print a megabyte of Pyodide's code with it
  process.exit(1);
}
process.exit(0); // the lab still plays
