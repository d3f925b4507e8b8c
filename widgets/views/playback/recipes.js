// Recipes: a menu of situations to start from, and a note that says what to watch in the one that
// is shown.

import { button, html, icon, setAttributes, setHidden } from "../../js/nodes.js";
import { makePopover } from "../../js/popover.js";
import { Sentence } from "../../js/sentence_row.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { RECIPES } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

export class Recipes {
  /** @param {RecipeState[]} recipes @param {Send} send */
  constructor(recipes, send) {
    this.recipes = recipes;
    this.send = send;
    this.name = ""; // The name of the recipe that the current run began with.
    this.opener = button("Recipes", { "data-do": "recipes" });
    const groups = [...new Set(recipes.map(({ group }) => group))];
    const menu = html(
      "div",
      { class: "rl-recipes" },
      ...groups.map((group) => this.makeGroup(group)),
    );
    this.panel = makePopover(this.opener, menu);
    // "autofocus" would not work, because the panel is hidden until it has been positioned.
    this.panel.addEventListener("toggle", (/** @type {any} */ event) => {
      if (event.newState === "open") menu.querySelector("button")?.focus();
    });
    shareTabStop(menu, "button")();
    this.title = html("b", { class: "rl-long-form" });
    this.watch = html("span");
    const closeAttributes = {
      class: "rl-row-button",
      "data-do": "recipe-close",
      "aria-label": RECIPES.close,
      title: RECIPES.close,
    };
    const closeNote = button(
      "",
      { ...closeAttributes, onclick: () => this.showNote(undefined) },
      icon("close"),
    );
    const attributes = {
      class: "rl-view rl-recipe-note",
      role: "note",
      "aria-label": RECIPES.note,
      hidden: true,
    };
    const text = html("p", {}, this.title, " ", this.watch);
    this.note = html("div", attributes, text, closeNote);
    this.noteBox = html("div", {}, this.note);
    this.sentence = new Sentence(this.note, text, "recipe");
    // The first state may arrive before the bar has been placed in its lab.
    this.resizeObserver = new ResizeObserver(() => requestAnimationFrame(() => this.placeNote()));
    this.resizeObserver.observe(this.note);
  }

  /** In a lab, moves the note into the narration's row. */
  placeNote() {
    const row = this.noteBox.closest(".rl-lab")?.querySelector(".rl-lab-narration");
    if (row && !row.contains(this.noteBox)) row.firstElementChild?.after(this.noteBox);
  }

  /** @param {string} group */
  makeGroup(group) {
    const choices = this.recipes.filter((recipe) => recipe.group === group);
    return html(
      "section",
      { role: "group", "aria-label": group },
      html("h4", {}, group),
      ...choices.map((recipe) => this.makeChoice(recipe)),
    );
  }

  /** @param {RecipeState} recipe */
  makeChoice({ name, watch }) {
    const open = () => {
      this.panel.hidePopover();
      this.name = ""; // This shows the note again, even if the same recipe is chosen twice.
      this.send({ type: "OpenRecipe", name });
    };
    return button("", { onclick: open }, html("b", {}, name), html("span", {}, watch));
  }

  /** @param {string} name The recipe or challenge that the run began with, or "". */
  update(name) {
    if (name === this.name) return;
    this.name = name;
    // A challenge is not in the list, so it gets no note.
    this.showNote(this.recipes.find((recipe) => recipe.name === name));
  }

  /** @param {RecipeState | undefined} recipe */
  showNote(recipe) {
    this.placeNote();
    setAttributes(this.title, { text: recipe?.name ?? "" });
    setAttributes(this.watch, { text: recipe?.watch ?? "" });
    setHidden(this.note, recipe === undefined);
    this.sentence.offer(recipe?.watch ?? "");
  }

  stop() {
    this.resizeObserver.disconnect();
    this.sentence.stop();
    this.noteBox.remove();
  }
}
