// Draws the figures of a notebook's page. plotly is large, so it loads when the first one comes near.
{
  const script = document.currentScript;
  const NARROW_PX = 560;
  const LEGEND_PX = 90;
  let loading;

  const loadPlotly = () =>
    new Promise((resolve) => {
      const plotly = document.createElement("script");
      plotly.src = new URL(script.dataset.plotly, script.src);
      plotly.addEventListener("load", () => resolve(window.Plotly));
      plotly.addEventListener("error", () => resolve(null));
      document.head.append(plotly);
    });

  const draw = async (plot) => {
    const plotly = await (loading ??= loadPlotly());
    if (!plotly) {
      plot.textContent = `This figure is missing, because ${script.dataset.plotly} did not load. Try reloading the page.`;
      return;
    }
    const { data, layout } = JSON.parse(plot.nextElementSibling.textContent);
    // A finger scrolls the page, and does not zoom.
    if (matchMedia("(pointer: coarse)").matches) layout.dragmode = false;
    // Beside the axes, a legend would take a third of a phone's width.
    if (plot.clientWidth < NARROW_PX) {
      layout.legend = { ...layout.legend, orientation: "h", x: 0, xanchor: "left", y: 0, yanchor: "bottom", yref: "container" };
      layout.legend.title = { ...layout.legend.title, side: "top" };
      layout.height = plot.clientHeight + LEGEND_PX;
      plot.style.height = `${layout.height}px`;
    }
    await plotly.newPlot(plot, data, layout, { responsive: true, displaylogo: false, showSendToCloud: false });
  };

  const observer = new IntersectionObserver(
    async (entries) => {
      const near = entries.filter((entry) => entry.isIntersecting).map((entry) => entry.target);
      for (const plot of near) observer.unobserve(plot);
      await Promise.all(near.map(draw));
    },
    { rootMargin: "200% 0px" },
  );
  for (const plot of document.querySelectorAll(".plot")) observer.observe(plot);
}
