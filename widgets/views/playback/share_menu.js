// The Share menu, which copies the run as a link, as code or as a test.

import { LONGEST_CAPTION } from "../../js/constants.js";
import { button, html, setAttributes } from "../../js/nodes.js";
import { makePopover } from "../../js/popover.js";
import { SHARE } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

/** The relative address of the page that opens shared links. It is null outside a site. */
const PAGE = document.documentElement.getAttribute("data-rl-page");

/** @type {{ label: string, what: "link" | "code" | "test", title: string }[]} */
const COPIES = [
  { label: "Copy link", what: "link", title: PAGE ? SHARE.link : SHARE.fragment },
  { label: "Copy as code", what: "code", title: SHARE.code },
  { label: "Copy as test", what: "test", title: SHARE.test },
];

export class ShareMenu {
  /** @param {Send} send */
  constructor(send) {
    this.opener = button("Share", { "data-do": "share", title: SHARE.title });
    this.text = html("textarea", {
      class: "rl-mono",
      readonly: true,
      rows: "9",
      "aria-label": "the run as text",
      hidden: true,
    });
    this.status = html("span", { class: "rl-soft", role: "status" });
    const caption = html("input", {
      maxlength: String(LONGEST_CAPTION),
      placeholder: SHARE.caption,
      "aria-label": SHARE.caption,
    });
    const copies = COPIES.map(({ label, what, title }) =>
      button(label, {
        "data-do": `copy-${what}`,
        title,
        onclick: () => {
          this.reserveClipboard();
          send({ type: "CopyRun", what, caption: caption.value });
        },
      }),
    );
    const row = html("div", { class: "rl-row" }, ...copies, this.status);
    this.panel = makePopover(
      this.opener,
      html("div", { class: "rl-share" }, caption, row, this.text),
    );
    // The run may have changed by the time that the menu opens again.
    this.panel.addEventListener("beforetoggle", () => {
      setAttributes(this.text, { hidden: true });
      setAttributes(this.status, { text: "" });
    });
    this.copyNumber = 0; // The number of the text that was copied last.
    /** @type {((text: string) => Promise<void>) | undefined} Completes the latest click's copy. */
    this.write = undefined;
  }

  /**
   * Starts a copy whose text follows later from Python, because Safari allows copying only during
   * the click itself.
   */
  reserveClipboard() {
    setAttributes(this.status, { text: "" });
    if (!navigator.clipboard?.write || !globalThis.ClipboardItem) return;
    /** @type {(content: Blob) => void} */
    let deliver;
    const content = new Promise((resolve) => {
      deliver = resolve;
    });
    const pendingWrite = navigator.clipboard.write([new ClipboardItem({ "text/plain": content })]);
    pendingWrite.catch(() => {}); // `copy` handles a failure once the text arrives.
    this.write = (text) => {
      deliver(new Blob([text], { type: "text/plain" }));
      return pendingWrite.catch(() => navigator.clipboard.writeText(text));
    };
  }

  /**
   * The text stays visible, since a browser may refuse to copy it.
   * @param {ClipboardState} clipboard
   */
  update({ text, number }) {
    if (number === this.copyNumber) return;
    this.copyNumber = number;
    setAttributes(this.text, { hidden: text === "" });
    // For a link, the kernel sends only the part that begins with "#".
    const isFragment = /^#\S+$/.test(text);
    const isLink = isFragment && PAGE;
    this.text.value = isLink ? new URL(PAGE + text, location.href).href : text;
    let confirmation = SHARE.copied;
    if (isLink) confirmation = SHARE.copiedLink;
    else if (isFragment) confirmation = SHARE.copiedFragment;
    if (text && this.panel.matches(":popover-open")) this.copy(confirmation);
  }

  /** @param {string} confirmation The message to show after copying. */
  async copy(confirmation) {
    this.text.select();
    const { write } = this;
    this.write = undefined;
    try {
      if (write) await write(this.text.value);
      else await navigator.clipboard.writeText(this.text.value);
      setAttributes(this.status, { text: confirmation });
    } catch {
      setAttributes(this.status, { text: SHARE.refused });
    }
  }
}
