// The sessions panel: the clients' sessions, the latest reads that bypassed the log, and the
// leaders' leases.

import { html, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { SESSIONS } from "./texts.js";

class Sessions {
  /** @param {HTMLElement} root */
  constructor(root) {
    this.sessions = html("ul");
    this.more = html("p");
    this.leases = html("ul", { title: SESSIONS.leaseAbout });
    this.reads = html("ol");
    const body = html(
      "div",
      { class: "rl-list-body", tabindex: "0" },
      this.sessions,
      this.more,
      html("p", { class: "rl-list-note" }, SESSIONS.about),
      html("h4", {}, "Reads"),
      this.leases,
      this.reads,
      html("p", { class: "rl-list-note" }, SESSIONS.readsAbout),
    );
    root.classList.add("rl-list-panel");
    root.append(body);
  }

  /** @param {SessionsState} state */
  update({ sessions, more, reads, leases }) {
    reconcile(
      this.leases,
      // Without a lease, a single row for null says that there is none.
      leases.length ? leases : [null],
      (lease) => lease?.leader ?? "",
      makeLease,
      updateLease,
    );
    reconcile(
      this.sessions,
      sessions,
      (session) => session.number,
      (session) =>
        html("li", { "data-session": session.number }, html("b"), html("span"), html("small")),
      updateSession,
    );
    const moreText = more ? `+ ${more} more` : "";
    setAttributes(this.more, { text: sessions.length ? moreText : SESSIONS.none });
    reconcile(
      this.reads,
      reads.length ? reads : [SESSIONS.noReads],
      (line) => line,
      (line) => html("li", {}, line),
    );
  }
}

function makeLease() {
  const bar = html("progress", { max: "1", "aria-label": SESSIONS.lease });
  return html("li", {}, html("span"), bar);
}

/** @param {Element} row @param {LeaseState | null} lease */
function updateLease(row, lease) {
  const [text, bar] = row.children;
  setAttributes(text, { text: leaseText(lease) });
  setAttributes(bar, { value: lease?.share ?? 0, hidden: !lease?.left_ms });
}

/** @param {LeaseState | null} lease */
function leaseText(lease) {
  if (!lease) return SESSIONS.noLease;
  const remaining_ms = Math.ceil(lease.left_ms);
  return remaining_ms
    ? `${lease.leader}'s lease lasts ${remaining_ms} ms more.`
    : `${lease.leader}'s lease has ended.`;
}

/** @param {Element} row @param {SessionState} session */
function updateSession(row, session) {
  const texts = [session.client, SESSIONS.session(session), SESSIONS.details(session)];
  texts.forEach((text, place) => setAttributes(row.children[place], { text }));
}

export default defineView("sessions", (root) => new Sessions(root));
