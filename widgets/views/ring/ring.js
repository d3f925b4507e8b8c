// The ring: draws each state, and animates messages and timers in between.

import { html, reconcile, setAttributes, svg } from "../../js/nodes.js";
import { defineView, shareInLab } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { updateClients } from "./clients.js";
import { makeClock } from "./clock.js";
import { ringLayout } from "./layout.js";
import { makeLegend } from "./legend.js";
import { makeLine, makeLinkTarget, pairsOf, updateLine, updateLinkTarget } from "./links.js";
import { updateQuorums, updateTransfers } from "./membership.js";
import { updateNotes } from "./notes.js";
import { Selection } from "./selection.js";
import { SelectionMenu } from "./selection_menu.js";
import { isAvailable } from "./server_controls.js";
import { makeServer, updateServer, updateTimerArc } from "./servers.js";
import { updateSides } from "./sides.js";
import { Tip } from "./tip.js";
import { Traffic } from "./traffic.js";

/** @import { Send } from "../../js/runtime.js" */
/** @import { Layout } from "./layout.js" */

/**
 * What the keyboard reaches with one Tab stop and the arrow keys; messages while time stands still.
 */
const REACHABLE = ".server, .link-target, .still .flight";

/**
 * The arcs of the timers shrink slowly, and drawing one costs as much as drawing the whole ring. So
 * they are drawn with each state, and in between only after this time.
 */
const ARCS_INTERVAL_MS = 150;

/**
 * The script that moves the messages may take this share of the time, and the browser needs about
 * as much again to paint them. A slower browser leaves out animation frames, down to 20 a second.
 */
const ANIMATION_SHARE = 0.2;
const MAX_FRAME_GAP_MS = 45;
const COST_SMOOTHING = 0.1;

const MANY_SERVERS = 6;
const UNSCALED_FONT_PX = 13;

class Ring {
  /** @type {RingState} */
  state;
  /** @type {Layout} */
  ring;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.visible = true;
    this.request = 0;
    this.messagesDrawn = 0;
    this.frameCost = 0; // milliseconds, a moving average
    this.arcsDrawn = 0;
    this.laidOut = ""; // the sides for which the layout was made
    /** @type {string[]} */
    this.highlightedServers = []; // those that the narration is about
    /** @type {number | null} */
    this.ownMessage = null; // the message that was selected here, not in another view
    this.reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
    this.clock = makeClock();
    this.selection = new Selection(() => this.onSelect());
    const layer = (/** @type {string} */ name) => svg("g", { class: name });
    this.sides = layer("sides");
    this.lines = layer("lines");
    this.targets = layer("targets");
    this.transfers = layer("transfers");
    this.clients = layer("clients");
    this.servers = layer("servers");
    this.notes = layer("notes");
    const messages = layer("messages");
    this.traffic = new Traffic(messages, (id) => this.selection.toggleMessage(id));
    const layers = [
      this.sides,
      this.lines,
      this.targets,
      this.transfers,
      messages,
      this.clients,
      this.servers,
      this.notes,
    ];
    this.svg = svg(
      "svg",
      { class: "rl-ring-svg", role: "group", "aria-label": "the cluster" },
      ...layers,
    );
    this.refreshTabStop = shareTabStop(this.svg, REACHABLE);
    this.legend = makeLegend();
    this.quorums = html("div", {
      class: "rl-quorums",
      role: "group",
      "aria-label": "majorities",
      hidden: true,
    });
    const box = html(
      "div",
      { class: "rl-ring-box" },
      this.svg,
      this.traffic.canvas.node,
      html("div", { class: "rl-corners" }, this.legend.opener, this.legend.panel),
    );
    root.append(box, this.quorums);
    this.menu = new SelectionMenu(root, send, this.selection);
    this.tip = new Tip(root);
    this.listen();
    this.observers = [
      new IntersectionObserver(([entry]) => this.setVisible(entry.isIntersecting)),
      new ResizeObserver(() => this.layOut()),
    ];
    for (const observer of this.observers) observer.observe(box);
  }

  /** Follows what other views of the lab select and talk about. */
  listen() {
    this.root.addEventListener("rl-select-message", (/** @type {any} */ { detail }) => {
      this.traffic.selected = detail ?? 0;
      if (this.ownMessage !== null && this.ownMessage !== detail) {
        this.ownMessage = null;
        this.selection.forget();
        this.refresh();
      }
      this.requestFrame();
    });
    this.root.addEventListener("rl-highlight", (/** @type {any} */ { detail }) => {
      this.highlightedServers = detail?.servers ?? [];
      this.traffic.highlighted = detail?.message ?? 0;
      this.refresh();
      this.requestFrame();
    });
  }

  onSelect() {
    const { message } = this.selection;
    const isOther = message !== this.ownMessage;
    this.ownMessage = message;
    this.tip.hide();
    this.refresh();
    if (isOther) shareInLab(this.root, "rl-select-message", message);
    shareInLab(this.root, "rl-select-servers", [...this.selection.servers]);
  }

  /** @param {RingState} state */
  update(state) {
    this.state = state;
    this.root.classList.toggle("rl-many", state.servers.length > MANY_SERVERS);
    this.traffic.absorb(state, this.clock.absorb(state, performance.now()));
    updateQuorums(this.quorums, state.membership);
    this.legend.update(state);
    if (this.isLaidOut) this.refresh();
    else this.layOut();
    if (this.reducedMotion.matches) this.clock.catchUp();
    if (this.isLaidOut) this.drawArcs(performance.now());
    this.requestFrame();
  }

  layOut() {
    const scale = Number.parseFloat(getComputedStyle(this.root).fontSize) / UNSCALED_FONT_PX;
    // not its size on the screen, since a story magnifies it
    const [width, height] = [this.svg.clientWidth / scale, this.svg.clientHeight / scale];
    if (!this.state || !width || !height) return;
    setAttributes(this.svg, { viewBox: `0 0 ${width} ${height}` });
    this.traffic.canvas.scale = scale;
    const ids = this.state.servers.map((server) => server.id);
    this.ring = ringLayout(ids, this.state.sides, width, height);
    this.laidOut = this.state.sides.join(" ");
    updateSides(this.sides, this.state.sides, this.ring);
    this.refresh();
    this.menu.place();
    this.requestFrame();
  }

  /** False while a new state waits for its layout, since a hidden ring has no size. */
  get isLaidOut() {
    return Boolean(this.ring) && this.laidOut === this.state.sides.join(" ");
  }

  refresh() {
    if (!this.isLaidOut) return;
    const { state, ring } = this;
    const leaders = state.servers.filter((server) => server.alive && server.role === "leader");
    this.refreshLinks();
    reconcile(
      this.servers,
      state.servers,
      (server) => server.id,
      (server) => makeServer(server, (id, adding) => this.selection.toggleServer(id, adding)),
      (node, server) => {
        const violated = state.violated?.includes(server.id) ?? false;
        const highlighted = this.highlightedServers.includes(server.id);
        updateServer(node, server, ring, {
          selected: this.selection.servers.has(server.id),
          violated,
          highlighted,
          canWin: state.chances.find(([id]) => id === server.id)?.[1],
        });
      },
    );
    updateClients(this.clients, state, ring);
    updateNotes(this.notes, state.servers, ring);
    updateTransfers(this.transfers, leaders, ring);
    this.menu.update(state, this.traffic);
    this.refreshTabStop();
  }

  refreshLinks() {
    const { state, ring } = this;
    const pairs = pairsOf(state);
    reconcile(
      this.lines,
      pairs,
      (pair) => pair.name,
      makeLine,
      (node, pair) =>
        updateLine(node, pair, ring, { selected: this.selection.link === pair.name, state }),
    );
    reconcile(
      this.targets,
      isAvailable(state, "SetLink") ? pairs : [],
      (pair) => pair.name,
      (pair) => makeLinkTarget(pair, (name) => this.selection.toggleLink(name)),
      (node, pair) => updateLinkTarget(node, pair, ring),
    );
  }

  /** @param {boolean} visible */
  setVisible(visible) {
    this.visible = visible;
    this.requestFrame();
  }

  requestFrame() {
    if (!this.request && this.visible)
      this.request = requestAnimationFrame((now) => this.animate(now));
  }

  /** @param {number} now */
  animate(now) {
    this.request = 0;
    if (!this.isLaidOut) return;
    const gap = Math.min(this.frameCost / ANIMATION_SHARE, MAX_FRAME_GAP_MS);
    if (now - this.messagesDrawn < gap) {
      this.requestFrame();
      return;
    }
    this.messagesDrawn = now;
    const reducedMotion = this.reducedMotion.matches;
    const shown_ms = reducedMotion ? this.state.now_ms : this.clock.tick(now);
    const start = performance.now();
    this.traffic.move(this.ring, shown_ms, now, reducedMotion);
    this.frameCost += (performance.now() - start - this.frameCost) * COST_SMOOTHING;
    const isMoving = !reducedMotion && !this.clock.isSettled();
    if (!isMoving || now - this.arcsDrawn > ARCS_INTERVAL_MS) this.drawArcs(now);
    if (isMoving || this.traffic.busy) this.requestFrame();
  }

  /** @param {number} now */
  drawArcs(now) {
    this.arcsDrawn = now;
    this.state.servers.forEach((server, place) =>
      updateTimerArc(this.servers.children[place], server, this.clock.shown()),
    );
  }

  /** @param {string} name */
  key(name) {
    if (!this.state) return false;
    const server = this.state.servers[Number(name) - 1];
    if (server) this.selection.set([server.id]);
    return Boolean(server) || this.menu.key(name, this.state);
  }

  stop() {
    cancelAnimationFrame(this.request);
    this.visible = false;
    this.menu.stop();
    this.tip.hide();
    for (const observer of this.observers) observer.disconnect();
  }
}

export default defineView("ring", (root, send) => new Ring(root, send));
