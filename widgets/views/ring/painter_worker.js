// The painter's own thread, in which messages keep moving while the page draws the other views.
// Its first message says that it has started. The page answers with the canvas.

import { Painter } from "./painter.js";

self.onmessage = ({ data: canvas }) => {
  const painter = new Painter(canvas, (request) => self.postMessage(request));
  self.onmessage = ({ data }) => painter.postMessage(data);
};
self.postMessage("started");
