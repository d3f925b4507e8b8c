// What the servers remember of each client, the latest reads that bypassed the log, and the
// leader's lease.

import { html, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { SESSIONS } from "../../text/views.js";

class Sessions {
  /** @param {HTMLElement} root */
  constructor(root) {
    this.body = html("tbody");
    const heads = SESSIONS.columns.map((name) => html("th", { scope: "col" }, name));
    this.table = html("table", {}, html("thead", {}, html("tr", {}, ...heads)), this.body);
    this.more = html("p");
    const sessions = html(
      "section",
      {},
      html("h4", {}, "Sessions"),
      html("p", {}, SESSIONS.about),
      this.table,
      this.more,
    );
    this.lease = html("span");
    this.bar = html("progress", { max: "1", "aria-label": SESSIONS.lease });
    this.reads = html("ol");
    const lease = html(
      "div",
      { class: "rl-row", title: SESSIONS.leaseAbout },
      this.lease,
      this.bar,
    );
    root.append(
      sessions,
      html(
        "section",
        {},
        html("h4", {}, "Reads"),
        html("p", {}, SESSIONS.readsAbout),
        lease,
        this.reads,
      ),
    );
  }

  /** @param {SessionsState} state */
  update({ sessions, more, reads, lease }) {
    setAttributes(this.lease, { text: leaseText(lease) });
    setAttributes(this.bar, { value: lease ? lease.share : 0, hidden: !lease?.left_ms });
    reconcile(
      this.body,
      sessions,
      (session) => session.number,
      (session) =>
        html("tr", { "data-session": session.number }, ...SESSIONS.columns.map(() => html("td"))),
      updateSession,
    );
    setAttributes(this.table, { hidden: sessions.length === 0 });
    setAttributes(this.more, {
      text: sessions.length ? (more ? `+ ${more} more` : "") : SESSIONS.none,
    });
    reconcile(
      this.reads,
      reads.length ? reads : [SESSIONS.noReads],
      (line) => line,
      (line) => html("li", {}, line),
    );
  }
}

/** @param {LeaseState | null} lease */
function leaseText(lease) {
  if (!lease) return SESSIONS.noLease;
  const left = Math.ceil(lease.left_ms);
  return left
    ? `${lease.leader}'s lease lasts ${left} ms more.`
    : `${lease.leader}'s lease has ended.`;
}

/** @param {Element} row @param {SessionState} session */
function updateSession(row, { client, number, sequence_num, left_ms, differing }) {
  const texts = [
    client,
    String(number),
    String(sequence_num),
    `${(left_ms / 1000).toFixed(1)} s`,
    differing.join(" ") || "none",
  ];
  texts.forEach((text, place) => setAttributes(row.children[place], { text }));
}

export default defineView("sessions", (root) => new Sessions(root));
