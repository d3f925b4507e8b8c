import assert from "node:assert/strict";
import { test } from "node:test";
import { reconcile } from "../../../widgets/js/nodes.js";

/** As much of a DOM element as `reconcile` needs. */
class FakeElement {
  children = [];

  insertBefore(node, next) {
    node.remove();
    this.children.splice(next ? this.children.indexOf(next) : this.children.length, 0, node);
    node.parent = this;
  }

  remove() {
    if (this.parent) this.parent.children.splice(this.parent.children.indexOf(this), 1);
    this.parent = null;
  }
}

/** @param {any} parent @param {string[]} names */
function draw(parent, names) {
  reconcile(
    parent,
    names,
    (name) => name,
    (name) => /** @type {any} */ (Object.assign(new FakeElement(), { name, updates: 0 })),
    (/** @type {any} */ node) => {
      node.updates += 1;
    },
  );
  return parent.children.map((node) => node.name).join("");
}

test("the children follow the items, in order", () => {
  const parent = new FakeElement();
  for (const names of ["abc", "cab", "bd", "", "dcba"])
    assert.equal(draw(parent, [...names]), names);
});

test("a child is kept while its item is there", () => {
  const parent = new FakeElement();
  draw(parent, ["a", "b"]);
  const [first] = parent.children;
  draw(parent, ["c", "a"]);
  assert.equal(parent.children[1], first);
  assert.equal(first.updates, 2);
});
