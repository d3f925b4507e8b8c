// Draws the figures of a notebook's page. plotly is large, so it loads when the first one comes near.
{
  const script = document.currentScript;
  const plots = [...document.querySelectorAll(".plot")];

  const loadPlotly = () =>
    new Promise((resolve) => {
      const plotly = document.createElement("script");
      plotly.src = new URL(script.dataset.plotly, script.src);
      plotly.addEventListener("load", () => resolve(window.Plotly));
      plotly.addEventListener("error", () => resolve(null));
      document.head.append(plotly);
    });

  const draw = async (plot, plotly) => {
    if (!plotly) {
      plot.textContent = `This figure is missing, because ${script.dataset.plotly} did not load. Try reloading the page.`;
      return;
    }
    const { data, layout } = JSON.parse(plot.nextElementSibling.textContent);
    // A finger scrolls the page, and does not zoom.
    if (matchMedia("(pointer: coarse)").matches) layout.dragmode = false;
    await plotly.newPlot(plot, data, layout, { responsive: true, displaylogo: false, showSendToCloud: false });
  };

  const observer = new IntersectionObserver(
    async (entries) => {
      if (!entries.some((entry) => entry.isIntersecting)) return;
      observer.disconnect();
      const plotly = await loadPlotly();
      await Promise.all(plots.map((plot) => draw(plot, plotly)));
    },
    { rootMargin: "200% 0px" },
  );
  for (const plot of plots) observer.observe(plot);
}
