// What the ring's two canvases do before each frame.

/** @import { Size } from "./geometry.js" */
/** @typedef {{ size: Size, density: number }} Screen `density` is screen pixels per ring pixel. */

/**
 * Empties a canvas, and gives it this size in the ring's pixels.
 * @param {CanvasRenderingContext2D} context @param {Screen} screen
 * @param {boolean} isEmpty Whether the canvas is empty already. It is not cleared then, because
 *   that costs as much as drawing a frame.
 */
export function beginFrame(context, { size, density }, isEmpty = false) {
  const { canvas } = context;
  const width = Math.round(size.width * density);
  const height = Math.round(size.height * density);
  if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
  else if (!isEmpty) context.clearRect(0, 0, width / density, height / density);
  context.setTransform(density, 0, 0, density, 0, 0);
}
