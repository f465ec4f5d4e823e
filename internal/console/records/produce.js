// Adds and removes header rows in the produce form.

import { element } from "./table.js";

const add = element("add-header");
const blank = add.previousElementSibling?.cloneNode(true); // the server renders a blank last row

add.addEventListener("click", () => {
  add.before(blank?.cloneNode(true) ?? "");
  add.previousElementSibling?.querySelector("input")?.focus();
});

element("produce").addEventListener("click", ({ target }) => {
  if (!(target instanceof Element) || !target.matches(".remove")) return;
  target.parentElement?.remove();
  add.focus();
});
