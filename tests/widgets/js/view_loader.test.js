import assert from "node:assert/strict";
import { test } from "node:test";
import loader from "../../../widgets/js/view_loader.js";

test("the comm of a closed widget, which JupyterLab keeps, leads to nothing", () => {
  /** @type {Map<string, any>} */
  const listeners = new Map();
  loader.initialize({
    model: {
      set: () => ({ _handle_comm_msg: async () => {} }),
      on: (/** @type {string} */ event, /** @type {any} */ listener) =>
        listeners.set(event, listener),
    },
  });
  /** @type {Record<string, any>} */
  const handlers = { close: "the model's", message: "the model's" };
  const comm = {
    on_close: (/** @type {any} */ handler) => Object.assign(handlers, { close: handler }),
    on_msg: (/** @type {any} */ handler) => Object.assign(handlers, { message: handler }),
  };
  listeners.get("destroy")({ comm });
  assert.deepEqual([handlers.close(), handlers.message()], [undefined, undefined]);
  listeners.get("destroy")({ comm: undefined });
});
