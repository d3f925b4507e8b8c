// Draws the messages while they move. In each frame, an SVG node that moves is styled, laid out and
// painted again, and with it the lines that it crosses. So each look of a message is copied from its
// SVG node once, and then only this picture moves, in a canvas.

/** @import { Point, Size } from "./geometry.js" */

const BORDER = 2; // for strokes
const THEME_INTERVAL_MS = 500; // reading a style is too slow for each frame

/**
 * Empties a canvas, and gives it this size in the ring's pixels.
 * @param {CanvasRenderingContext2D} context @param {{ size: Size, density: number }} screen
 * @param {boolean} isEmpty Clearing an empty canvas would cost as much as a frame.
 */
export function beginFrame(context, { size, density }, isEmpty = false) {
  const { canvas } = context;
  const [width, height] = [Math.round(size.width * density), Math.round(size.height * density)];
  if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
  else if (!isEmpty) context.clearRect(0, 0, width / density, height / density);
  context.setTransform(density, 0, 0, density, 0, 0);
}

export class MessageCanvas {
  /** @param {Element} layer Its styles apply to the messages. */
  constructor(layer) {
    this.layer = layer;
    this.node = document.createElement("canvas");
    this.context = /** @type {CanvasRenderingContext2D} */ (this.node.getContext("2d"));
    this.isEmpty = true;
    this.size = { width: 0, height: 0 };
    this.refreshed = -Infinity;
    this.scale = 1; // CSS pixels for each of the ring
    this.density = 1; // pixels of the screen for each of the ring
    this.appearance = ""; // what all pictures depend on
    /** @type {Map<string, { canvas: HTMLCanvasElement, half: number }>} */
    this.pictures = new Map();
  }

  /** @param {Size} size @param {number} scale */
  resize(size, scale) {
    this.size = size;
    this.scale = scale;
    this.refreshed = -Infinity;
  }

  /** Makes new pictures after a change of the theme or of the zoom. */
  refresh() {
    this.density = devicePixelRatio * this.scale * (this.node.currentCSSZoom ?? 1);
    const appearance = `${getComputedStyle(this.layer).color} ${this.density}`;
    if (appearance === this.appearance) return;
    this.appearance = appearance;
    this.pictures.clear();
  }

  /** Begins a frame. @param {number} now @param {boolean} isSmooth Whether to draw between pixels. */
  clear(now, isSmooth) {
    if (now - this.refreshed > THEME_INTERVAL_MS) {
      this.refreshed = now;
      this.refresh();
    }
    beginFrame(this.context, this, this.isEmpty);
    this.context.imageSmoothingEnabled = isSmooth;
    this.isEmpty = true;
  }

  /**
   * Draws what `make` returns.
   * @param {string} look Names the picture.
   * @param {() => SVGGraphicsElement} make
   * @param {Point} point
   */
  draw(look, make, { x, y }, opacity = 1) {
    const picture = this.pictures.get(look) ?? this.copy(make());
    const { canvas, half } = picture;
    if (half === BORDER) return; // while the page is hidden, no node has a size
    this.pictures.set(look, picture);
    this.isEmpty = false;
    this.context.globalAlpha = opacity;
    this.context.drawImage(canvas, x - half, y - half, 2 * half, 2 * half);
  }

  /** @param {SVGGraphicsElement} node */
  copy(node) {
    this.layer.append(node); // its styles are those of this place
    const { x, y, width, height } = node.getBBox();
    const half = BORDER + Math.ceil(Math.max(-x, -y, x + width, y + height));
    const canvas = document.createElement("canvas");
    canvas.width = canvas.height = Math.ceil(2 * half * this.density);
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
    context.scale(canvas.width / (2 * half), canvas.width / (2 * half));
    context.translate(half, half);
    for (const part of node.matches("g") ? node.children : [node])
      copyPart(context, /** @type {SVGGraphicsElement} */ (part));
    node.remove();
    return { canvas, half };
  }
}

/** @param {CanvasRenderingContext2D} context @param {SVGGraphicsElement} part */
function copyPart(context, part) {
  const style = getComputedStyle(part);
  const matrix = part.transform.baseVal.consolidate()?.matrix;
  context.save();
  if (matrix) context.transform(matrix.a, matrix.b, matrix.c, matrix.d, matrix.e, matrix.f);
  context.fillStyle = style.fill === "none" ? "transparent" : style.fill;
  context.strokeStyle = style.stroke === "none" ? "transparent" : style.stroke;
  context.lineWidth = Number.parseFloat(style.strokeWidth);
  context.lineCap = /** @type {CanvasLineCap} */ (style.strokeLinecap);
  if (part.matches("text")) copyText(context, part, style);
  else {
    const outline = outlineOf(part);
    context.fill(outline);
    context.stroke(outline);
  }
  context.restore();
}

/**
 * @param {CanvasRenderingContext2D} context
 * @param {Element} part
 * @param {CSSStyleDeclaration} style
 */
function copyText(context, part, style) {
  const [text, x, y] = [
    part.textContent ?? "",
    Number(part.getAttribute("x")),
    Number(part.getAttribute("y")),
  ];
  context.font = `${style.fontWeight} ${style.fontSize} ${style.fontFamily}`;
  context.textAlign = "center";
  context.fillText(text, x, y);
}

/** The outline of a path, a circle around the origin, or a rectangle. @param {Element} part */
function outlineOf(part) {
  const number = (/** @type {string} */ name) => Number(part.getAttribute(name));
  const outline = new Path2D(part.getAttribute("d") ?? "");
  if (part.matches("circle")) outline.arc(0, 0, number("r"), 0, 2 * Math.PI);
  if (part.matches("rect"))
    outline.roundRect(number("x"), number("y"), number("width"), number("height"), number("rx"));
  return outline;
}
