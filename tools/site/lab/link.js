// Opens the run in the page's address. Only Python reads the link. If it carries code, the visitor
// sees that code, and it runs only after a click.

/** @typedef {{ number: number, fragment: string, code?: string, problem?: string }} LinkAnswer */

const element = (/** @type {string} */ id) => /** @type {any} */ (document.getElementById(id));

/** @param {(command: { type: string, fragment: string, run_code: boolean }) => void} send */
export function followLinks(send) {
  const open = (/** @type {string} */ fragment, /** @type {boolean} */ run_code) => {
    element("question").close();
    element("problem").textContent = "";
    document.body.classList.add("opening");
    send({ type: "OpenLink", fragment, run_code });
  };
  const openAddress = () => location.hash && open(location.hash, false);
  addEventListener("hashchange", openAddress);
  element("refuse").addEventListener("click", () => element("question").close());
  openAddress();

  /** @param {LinkAnswer} answer */
  return function showAnswer({ fragment, code, problem }) {
    document.body.classList.remove("opening");
    if (problem) element("problem").textContent = `The link was not opened: ${problem}.`;
    else if (code) {
      element("code").textContent = code;
      element("lines").textContent = code.split("\n").length;
      // the link whose code is shown, whatever the address is by then
      element("accept").onclick = () => open(fragment, true);
      element("question").showModal();
    } else element("challenge").value = "";
  };
}
