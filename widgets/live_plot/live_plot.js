// A live plotly figure. It draws only the latest update, so none is ever queued.

import { html, setAttributes } from "../js/nodes.js";
import { defineView } from "../js/runtime.js";

const CONFIG = {
  displaylogo: false,
  doubleClick: "autosize",
  showTips: false,
  showSendToCloud: false,
};

/**
 * After each drawing the plot rests so many times as long as that took, which leaves most of the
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
 * Calls `draw` once after its rest, however often `request` is called: but not out of sight, and
 * not while the person drags.
 * @param {HTMLElement} plot @param {() => void} draw
 */
function scheduleDrawing(plot, draw) {
  let [isVisible, isDragged, timer, restedAt] = [false, false, 0, 0];
  const drawAndRest = () => {
    const began = performance.now();
    draw();
    restedAt = performance.now() + REST_FACTOR * (performance.now() - began);
  };
  const request = () => {
    clearTimeout(timer);
    if (isVisible && !isDragged)
      timer = window.setTimeout(drawAndRest, restedAt - performance.now());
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
    clearTimeout(timer);
    sight.disconnect();
    size.disconnect();
    listening.abort();
  };
  return { request, stop };
}

export default defineView("live-plot", (root, send) => {
  const moment = html("div", { class: "rl-live-plot-moment" });
  const plot = html("div", { role: "figure", "aria-label": "live plot" });
  const problem = html("p", { class: "rl-live-plot-problem", hidden: true });
  const picture = html("img", { class: "rl-live-plot-picture", alt: "a line for each number" });
  root.append(moment, plot, problem);
  let [latest, drawn, drawnWidth] = ["", "", 0];
  /** @type {any} Other figures replace `window.Plotly`, and another copy would end the zoom. */
  let plotly;
  const drawing = scheduleDrawing(plot, () => {
    if (latest.startsWith("<svg")) {
      picture.setAttribute("src", `data:image/svg+xml,${encodeURIComponent(latest)}`);
      if (!picture.isConnected) plot.replaceChildren(picture);
      return;
    }
    const width = plot.clientWidth;
    if (!plotly || !latest || (latest === drawn && width === drawnWidth)) return;
    const { data, layout } = JSON.parse(latest);
    plotly.react(plot, data, { width, ...layout }, CONFIG);
    if (!drawn) reportZoom(plot, send);
    [drawn, drawnWidth] = [latest, width];
  });
  if (page.rlPackedPlotly) page.rlLoadedPlotly ??= loadPlotly();
  page.rlLoadedPlotly?.then((/** @type {unknown} */ loaded) => {
    plotly = loaded;
    drawing.request();
  });
  return {
    /** @param {LivePlotState} state */
    update(state) {
      setAttributes(moment, { text: state.moment });
      setAttributes(problem, { text: state.problem, hidden: !state.problem });
      latest = state.figure;
      drawing.request();
    },
    stop() {
      drawing.stop();
      plotly?.purge(plot);
    },
  };
});
