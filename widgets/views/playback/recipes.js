// Recipes: a menu of situations to start from, and a note that says what to watch in the one that
// is shown.

import { button, html, icon, setAttributes, setHidden } from "../../js/nodes.js";
import { makePopover } from "../../js/popover.js";
import { Sentence } from "../../js/sentence_row.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { RECIPES } from "../../text/views.js";

/** @import { Send } from "../../js/runtime.js" */

export class Recipes {
  /** @param {RecipeState[]} recipes @param {Send} send */
  constructor(recipes, send) {
    this.recipes = recipes;
    this.send = send;
    this.name = "";
    this.opener = button("Recipes", { "data-do": "recipes", title: RECIPES.title });
    const groups = [...new Set(recipes.map(({ group }) => group))];
    const menu = html(
      "div",
      { class: "rl-recipes" },
      ...groups.map((group) => this.makeGroup(group)),
    );
    this.panel = makePopover(this.opener, menu);
    // Not by "autofocus": the panel is hidden until it has its place.
    this.panel.addEventListener("toggle", (/** @type {any} */ event) => {
      if (event.newState === "open") menu.querySelector("button")?.focus();
    });
    shareTabStop(menu, "button")();
    this.title = html("b", { class: "rl-long-form" });
    this.watch = html("span");
    const close = {
      class: "rl-row-button",
      "data-do": "recipe-close",
      "aria-label": RECIPES.close,
      title: RECIPES.close,
    };
    const closeNote = button(
      "",
      { ...close, onclick: () => this.showNote(undefined) },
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
    // The first state may come before the bar is in its lab.
    this.resizes = new ResizeObserver(() => requestAnimationFrame(() => this.placeNote()));
    this.resizes.observe(this.note);
  }

  /** In a lab, the note is in the sentence's row. */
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
      this.name = ""; // the note returns, even if the same recipe is chosen again
      this.send({ type: "OpenRecipe", name });
    };
    return button(
      "",
      { "data-recipe": name, onclick: open },
      html("b", {}, name),
      html("span", {}, watch),
    );
  }

  /** @param {string} name That of the recipe or the challenge with which the run began, or "". */
  update(name) {
    if (name === this.name) return;
    this.name = name;
    this.showNote(this.recipes.find((one) => one.name === name)); // none of a challenge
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
    this.resizes.disconnect();
    this.sentence.stop();
    this.noteBox.remove();
  }
}
