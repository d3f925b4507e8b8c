// A live plotly figure. It draws only the latest update, so none is ever queued.

import { button, html, setAttributes } from "../js/nodes.js";
import { defineView } from "../js/runtime.js";
import { COMMIT_PLOT } from "../text/views.js";

const CONFIG = {
  displaylogo: false,
  doubleClick: "autosize",
  showTips: false,
  showSendToCloud: false,
};

/**
 * After each drawing the plots rest this many times as long as that took, which leaves most of the
 * browser's time to the lab.
 */
const REST_FACTOR = 6;

const page = /** @type {any} */ (window);

/**
 * The kernel puts plotly.js before this script, packed: as code, it may take longer than the two
 * seconds that anywidget waits for a script.
 */
async function loadPlotly() {
  const packed = await fetch(`data:application/gzip;base64,${page.rlPackedPlotly}`).then((answer) =>
    answer.blob(),
  );
  const unpacked = packed.stream().pipeThrough(new DecompressionStream("gzip"));
  const script = await new Response(unpacked, {
    headers: { "Content-Type": "text/javascript" },
  }).blob();
  await import(URL.createObjectURL(script));
  return page.Plotly;
}

/**
 * Tells the kernel which time the person has zoomed in on, so that it sends more moments of it.
 * @param {any} plot @param {import("../js/runtime.js").Send} send
 */
function reportZoom(plot, send) {
  plot.on("plotly_relayout", () => {
    const axis = plot.layout.xaxis;
    send({ type: "ZoomPlot", span: axis?.autorange === false ? axis.range : null });
  });
}

/**
 * The drawings that are due. All plots take turns, and share the rest. A drawing returns whether a
 * rest follows: none does if the plot has appeared or changed its size, since others then wait too.
 * @type {Set<() => boolean>}
 */
const due = new Set();
let [timer, restedAt] = [0, 0];

function drawNextAfterRest() {
  clearTimeout(timer);
  timer = window.setTimeout(() => {
    const [draw] = due;
    if (!draw) return;
    due.delete(draw);
    const began = performance.now();
    try {
      if (draw()) restedAt = performance.now() + REST_FACTOR * (performance.now() - began);
    } finally {
      drawNextAfterRest();
    }
  }, restedAt - performance.now());
}

/**
 * Calls `draw` once in its turn, however often `request` is called or the plot's size changes: but
 * not out of sight, and not while the person drags.
 * @param {HTMLElement} plot @param {() => boolean} draw
 */
function scheduleDrawing(plot, draw) {
  let [isVisible, isDragged] = [false, false];
  const request = () => {
    if (isVisible && !isDragged) due.add(draw);
    else due.delete(draw);
    drawNextAfterRest();
  };
  const noteDrag = (/** @type {Event} */ event) => {
    isDragged = event.type === "pointerdown";
    request();
  };
  const sight = new IntersectionObserver((entries) => {
    isVisible = entries.some((entry) => entry.isIntersecting);
    request();
  });
  const size = new ResizeObserver(request);
  const listening = new AbortController();
  sight.observe(plot);
  size.observe(plot);
  plot.addEventListener("pointerdown", noteDrag);
  for (const name of ["pointerup", "pointercancel"])
    window.addEventListener(name, noteDrag, { signal: listening.signal });
  const stop = () => {
    isVisible = false;
    due.delete(draw);
    sight.disconnect();
    size.disconnect();
    listening.abort();
  };
  return { request, stop };
}

export default defineView("live-plot", (root, send) => {
  const moment = html("div", { class: "rl-live-plot-moment" });
  const plot = html("div", {
    class: "rl-live-plot-figure",
    role: "figure",
    "aria-label": "live plot",
  });
  const problem = html("p", { class: "rl-live-plot-problem", hidden: true });
  const picture = html("img", { class: "rl-live-plot-picture", alt: "a line for each number" });
  const wholeRun = button(COMMIT_PLOT.wholeRun, {
    class: "rl-live-plot-whole",
    hidden: true,
    onclick: () => {
      if (drawn) plotly.relayout(plot, { "xaxis.autorange": true }); // This ends any zoom.
      send({ type: "ShowWholeRun", is_on: wholeRun.getAttribute("aria-pressed") !== "true" });
    },
  });
  root.append(moment, plot, wholeRun, problem);
  let [latest, latestMoment, drawn, drawnSize] = ["", "", "", ""];
  let reportedWidth = 0;
  let layoutWidth = 0;
  /** @type {any} Other figures replace `window.Plotly`, and another copy would end the zoom. */
  let plotly;
  const drawing = scheduleDrawing(plot, () => {
    setAttributes(moment, { text: latestMoment }); // with the figure, which may be drawn late
    if (latest.startsWith("<svg")) {
      picture.setAttribute("src", `data:image/svg+xml,${encodeURIComponent(latest)}`);
      if (!picture.isConnected) plot.replaceChildren(picture);
      return false;
    }
    if (!plot.clientWidth) return false;
    // All windows share one figure, so it must suit the narrowest.
    if (plot.clientWidth !== reportedWidth || plot.clientWidth < layoutWidth) {
      reportedWidth = plot.clientWidth;
      send({ type: "ResizePlot", width_px: reportedWidth }); // the kernel chooses what fits
    }
    const size = () => `${plot.clientWidth} ${plot.clientHeight}`;
    if (!plotly || !latest || (latest === drawn && size() === drawnSize)) return false;
    const isUpdate = size() === drawnSize;
    const { data, layout } = JSON.parse(latest);
    plot.style.height = `${layout.height}px`; // it grows or shrinks if the view has a height
    const [width, height] = [plot.clientWidth, plot.clientHeight];
    layout.font = { family: getComputedStyle(root).fontFamily, ...layout.font };
    plotly.react(plot, data, { width, ...layout, height }, CONFIG);
    if (!drawn) reportZoom(plot, send);
    [drawn, drawnSize] = [latest, size()];
    return isUpdate;
  });
  if (page.rlPackedPlotly) page.rlLoadedPlotly ??= loadPlotly();
  page.rlLoadedPlotly?.then((/** @type {unknown} */ loaded) => {
    plotly = loaded;
    drawing.request();
  });
  return {
    /** @param {LivePlotState} state */
    update(state) {
      setAttributes(problem, { text: state.problem, hidden: !state.problem });
      setAttributes(wholeRun, {
        hidden: state.whole_run === null,
        "aria-pressed": String(state.whole_run === true),
      });
      [latest, latestMoment] = [state.figure, state.moment];
      layoutWidth = state.width_px ?? 0;
      // It is drawn only in sight. Without its height until then, it would move the page.
      if (!drawn && latest.startsWith("{"))
        plot.style.height = `${JSON.parse(latest).layout.height}px`;
      drawing.request();
    },
    stop() {
      drawing.stop();
      plotly?.purge(plot);
    },
  };
});
