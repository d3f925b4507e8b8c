// The latest events, newest first. The kernel sends their text, and the browser filters them by
// kind and by server.

import { addOptions, button, clockText, html, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { EVENTS } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

// While the run plays, drawing the lines that are out of sight would take a fifth of the browser's
// time, so fewer are drawn.
const PLAYING_LINES = 20;
const MAX_LINES = 120;

class EventFeed {
  /** @type {EventFeedState} */
  state;

  /** @param {HTMLElement} root @param {Send} send @param {string[]} hiddenKinds */
  constructor(root, send, hiddenKinds = ["idle heartbeats"]) {
    this.send = send;
    this.isScrolled = false;
    /** @type {Set<string>} */
    this.hiddenKinds = new Set(hiddenKinds);
    this.kinds = html("div", {
      class: "rl-kinds",
      role: "group",
      "aria-label": "kinds of events",
    });
    this.refreshTabStop = shareTabStop(this.kinds, "button");
    const allServersOption = html("option", { value: "" }, "all servers");
    this.servers = html(
      "select",
      {
        "aria-label": "server",
        title: EVENTS.server,
        "data-field": "server",
        onchange: () => this.show(),
      },
      allServersOption,
    );
    this.list = html("ol", {
      class: "rl-list-body",
      tabindex: "0",
      "aria-label": EVENTS.list,
      onscroll: () => {
        this.isScrolled = this.list.scrollTop > 0;
      },
      onkeydown: (/** @type {KeyboardEvent} */ event) => this.moveFocus(event),
    });
    root.classList.add("rl-list-panel");
    root.append(html("div", { class: "rl-list-controls" }, this.kinds, this.servers), this.list);
  }

  /** @param {string} kind */
  makeKind(kind) {
    const node = button(kind, {
      "data-kind": kind,
      "aria-pressed": String(!this.hiddenKinds.has(kind)),
      title: EVENTS.kind,
      onclick: () => this.toggle(kind, node),
    });
    return node;
  }

  /** @param {string} kind @param {Element} node */
  toggle(kind, node) {
    if (this.hiddenKinds.has(kind)) this.hiddenKinds.delete(kind);
    else this.hiddenKinds.add(kind);
    setAttributes(node, { "aria-pressed": String(!this.hiddenKinds.has(kind)) });
    this.show();
  }

  show() {
    const server = this.servers.value;
    const lines = this.state.lines.filter(
      (line) => !this.hiddenKinds.has(line.kind) && (server === "" || line.who.includes(server)),
    );
    reconcile(
      this.list,
      lines.slice(0, this.state.playing && !this.isScrolled ? PLAYING_LINES : MAX_LINES),
      // The key includes the text, because another run has a different event at this position.
      (line) => `${line.position} ${line.text}`,
      (line) => this.makeLine(line),
    );
  }

  /** @param {EventLine} line */
  makeLine({ position, at_ms, kind, text, refused }) {
    const time = html("span", { class: "rl-at" }, Math.round(at_ms).toLocaleString("en"));
    const go = () => this.send({ type: "GoToEvent", position });
    const name = `${clockText(at_ms)}: ${text}`;
    const line = html(
      "li",
      { "data-kind": kind },
      button(
        "",
        {
          class: "rl-list-text",
          tabindex: "-1",
          "aria-label": name,
          title: `Go to this moment: ${text}`,
          onclick: go,
        },
        time,
        html("span", {}, text),
      ),
    );
    const ask = () => this.send({ type: "AskAboutEvent", position });
    const attributes = {
      tabindex: "-1",
      class: "rl-list-text rl-ask",
      "data-do": "why-event",
      "aria-label": `Why? ${text}`,
      title: EVENTS.why,
      onclick: ask,
    };
    if (refused) line.append(button("Why?", attributes));
    return line;
  }

  /** The list is one tab stop; the arrow keys move within it. @param {KeyboardEvent} event */
  moveFocus(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step) return;
    const buttons = [...this.list.querySelectorAll("button")];
    const focusedIndex = buttons.indexOf(/** @type {HTMLButtonElement} */ (document.activeElement));
    buttons[Math.max(0, focusedIndex + step)]?.focus();
    event.preventDefault();
  }

  /** @param {EventFeedState} state */
  update(state) {
    this.state = state;
    reconcile(
      this.kinds,
      state.kinds,
      (kind) => kind,
      (kind) => this.makeKind(kind),
    );
    this.refreshTabStop();
    addOptions(this.servers, state.servers);
    this.show();
  }
}

// Only an exported page sets "hidden_kinds".
export default defineView(
  "events",
  (root, send, model) => new EventFeed(root, send, model.get("hidden_kinds")),
);
