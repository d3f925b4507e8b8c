// Draws one figure on a page that has no plotly of its own, such as a notebook exported by
// nbconvert. Plotly is on the page once, packed, in the output of the first figure. Nothing is
// fetched.

(() => {
  const id = "FIGURE_ID"; // html_renderer.py puts it here
  const page = /** @type {any} */ (window);
  const place = /** @type {HTMLElement} */ (document.getElementById(id));
  const load = async () => {
    if (page.Plotly) return page.Plotly;
    const packed = document.querySelector("script.rl-plotly");
    if (!packed)
      throw new Error(
        "the notebook's first figure, which contains plotly, is missing. Restart the kernel, " +
          "run all cells, and export again",
      );
    const bytes = Uint8Array.from(atob(packed.textContent), (letter) => letter.charCodeAt(0));
    const unpacked = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
    document.head.append(
      Object.assign(document.createElement("script"), {
        textContent: await new Response(unpacked).text(),
      }),
    );
    return page.Plotly;
  };
  const draw = async () => {
    try {
      page.rlPlotly ??= load();
      const Plotly = await page.rlPlotly;
      const { data, layout, config } = JSON.parse(
        /** @type {HTMLElement} */ (document.getElementById(`${id}-data`)).textContent,
      );
      place.textContent = "";
      await Plotly.newPlot(place, data, layout, { responsive: true, ...config });
    } catch (error) {
      place.textContent = `This figure can't be drawn: ${/** @type {Error} */ (error).message}.`;
    }
  };
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", draw);
  else draw();
})();
