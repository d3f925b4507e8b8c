// A live plotly figure. It draws only the latest update, so none is ever queued. The kernel puts plotly.js before this script.

import { html, setAttributes } from "../js/nodes.js";
import { defineView } from "../js/runtime.js";

const CONFIG = { displaylogo: false, doubleClick: "autosize", showTips: false };

/** Tells the kernel which time the person has zoomed in on, so that it sends more moments of it. @param {any} plot @param {import("../js/runtime.js").Send} send */
function reportZoom(plot, send) {
  plot.on("plotly_relayout", () => {
    const axis = plot.layout.xaxis;
    send({ type: "ZoomPlot", span: axis?.autorange === false ? axis.range : null });
  });
}

export default defineView("live-plot", (root, send) => {
  const { Plotly } = /** @type {any} */ (window);
  const moment = html("div", { class: "rl-live-plot-moment" });
  const plot = html("div", { role: "figure", "aria-label": "live plot" });
  const problem = html("p", { class: "rl-live-plot-problem", hidden: true });
  root.append(moment, plot, problem);
  let [latest, drawn, drawnWidth] = ["", "", 0];
  let [isVisible, isDragged, request] = [false, false, 0];

  const draw = () => {
    request = 0;
    const width = plot.clientWidth;
    if (!latest || !isVisible || isDragged || (latest === drawn && width === drawnWidth)) return;
    const { data, layout } = JSON.parse(latest);
    Plotly.react(plot, data, { width, ...layout }, CONFIG);
    if (!drawn) reportZoom(plot, send);
    [drawn, drawnWidth] = [latest, width];
  };
  const drawSoon = () => {
    request ||= requestAnimationFrame(draw);
  };
  const setDragged = (/** @type {Event} */ event) => {
    isDragged = event.type === "pointerdown";
    drawSoon();
  };
  const sight = new IntersectionObserver((entries) => {
    isVisible = entries.some((entry) => entry.isIntersecting);
    drawSoon();
  });
  const size = new ResizeObserver(drawSoon);
  sight.observe(root);
  size.observe(root);
  plot.addEventListener("pointerdown", setDragged);
  for (const name of ["pointerup", "pointercancel"]) window.addEventListener(name, setDragged);

  return {
    /** @param {LivePlotState} state */
    update(state) {
      setAttributes(moment, { text: state.moment });
      setAttributes(problem, { text: state.problem, hidden: !state.problem });
      latest = state.figure;
      drawSoon();
    },
    stop() {
      cancelAnimationFrame(request);
      sight.disconnect();
      size.disconnect();
      for (const name of ["pointerup", "pointercancel"]) window.removeEventListener(name, setDragged);
      Plotly.purge(plot);
    },
  };
});
