// When two compared runs first differ, and a menu that says how, with the tree of runs. They share
// a time axis, and each fork branches off its parent's row. Clicking a name shows that run.

import {
  arrow,
  button,
  clockText,
  html,
  reconcile,
  setAttributes,
  setAvailability,
  setHidden,
} from "../../js/nodes.js";
import { makePopover } from "../../js/popover.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { FORKS } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

class ForkTree {
  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.send = send;
    /** @type {RunDifferenceState | null} */
    this.difference = null;
    this.rows = html("div", { class: "rl-fork-rows", role: "group", "aria-label": "runs" });
    this.text = html("p", { class: "rl-difference", role: "status" });
    const goThere = () => send({ type: "GoToTime", at_ms: this.difference?.at_ms ?? 0 });
    this.goThereButton = button("", {
      class: "rl-row-button rl-difference-summary",
      "data-do": "go-parted",
      onclick: goThere,
    });
    this.opener = button("", { class: "rl-row-button", "data-do": "runs", title: FORKS.about });
    this.count = html("span");
    this.opener.append(this.count, arrow());
    this.menu = makePopover(this.opener, this.text, this.rows);
    root.append(this.goThereButton, this.opener, this.menu);
    this.refreshTabStop = shareTabStop(this.rows, "[data-run], [data-do]");
  }

  /** @param {ForkTreeState} state */
  update(state) {
    if (state.branches.length === 0 && this.menu.matches(":popover-open")) this.menu.hidePopover();
    setHidden(this.root, state.branches.length === 0);
    setAttributes(this.count, { text: `${state.branches.length} runs` });
    reconcile(
      this.rows,
      state.branches,
      (branch) => branch.number,
      (branch) => this.makeRow(branch),
      (row, branch) => updateRow(row, branch, state),
    );
    this.difference = state.first_difference;
    const { summary = "", text = "", at_ms = null } = this.difference ?? {};
    setAttributes(this.text, { text });
    setAttributes(this.goThereButton, { text: summary });
    setHidden(this.goThereButton, summary === "");
    setAvailability(this.goThereButton, at_ms === null ? text : "", FORKS.goThere);
    this.refreshTabStop();
  }

  /** @param {BranchState} branch */
  makeRow({ number }) {
    const select = button("", {
      "data-run": number,
      onclick: () => {
        this.menu.hidePopover();
        this.send({ type: "SelectRun", run: number });
      },
    });
    const mark = html("span", { class: "rl-fork-mark", title: FORKS.difference });
    const lines = ["stem", "line", "now"].map((part) => html("i", { class: `rl-fork-${part}` }));
    const track = html("div", { class: "rl-fork-track" }, ...lines, mark);
    const remove = button(FORKS.remove, {
      "data-do": "delete-run",
      onclick: () => {
        this.menu.hidePopover();
        this.send({ type: "AskToDelete", run: number });
      },
    });
    return html("div", {}, select, track, remove);
  }
}

/** @param {Element} row @param {BranchState} branch @param {ForkTreeState} state */
function updateRow(row, branch, { branches, selected, compared_run, first_difference, now_ms }) {
  const [select, track, remove] = row.children;
  const end = Math.max(1, ...branches.map((run) => run.end_ms));
  const share = (/** @type {number} */ ms) => `${(100 * ms) / end}%`;
  const isShown = branch.number === selected || branch.number === compared_run;
  const order = branches.map((run) => run.number);
  const rowsToParent =
    branch.parent === null ? 0 : order.indexOf(branch.number) - order.indexOf(branch.parent);
  const differs_ms = isShown ? (first_difference?.at_ms ?? null) : null;
  const now = share(Math.min(now_ms, branch.end_ms));
  const classes = ["rl-fork-row"];
  if (isShown) classes.push("rl-fork-shown");
  if (branch.number === selected) classes.push("rl-fork-selected");
  // fork_tree.css draws the row from these: where the run begins and ends, the moment shown, how
  // many rows up its parent is, and where the compared runs first differ.
  const variables = [
    `--begin: ${share(branch.at_ms)}`,
    `--end: ${share(branch.end_ms)}`,
    `--now: ${now}`,
    `--up: ${rowsToParent}`,
    `--parted: ${share(differs_ms ?? 0)}`,
  ];
  setAttributes(row, { class: classes.join(" "), style: variables.join("; ") });
  const isOriginalRun = branch.number === 1;
  setAttributes(remove, { hidden: isOriginalRun, "aria-label": `Delete ${branch.name}` });
  setAttributes(select, {
    text: branch.name,
    "aria-pressed": String(branch.number === selected),
    title: branchText(branch, isShown),
  });
  const [, , , differenceMark] = track.children;
  setAttributes(differenceMark, { hidden: differs_ms === null });
}

/** @param {BranchState} branch @param {boolean} isShown */
function branchText({ name, parent, at_ms, end_ms }, isShown) {
  const origin = parent === null ? "from the beginning" : `forked at ${clockText(at_ms)}`;
  const hint = isShown ? "it is shown" : "click to show it";
  return `${name}: ${origin}, reaches ${clockText(end_ms)}; ${hint}`;
}

export default defineView("forks", (root, send) => new ForkTree(root, send));
