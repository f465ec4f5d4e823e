// Header rows and dependent fields of the produce form.

import { element } from "./table.js";

const add = element("add-header");
// The server renders a blank last row, but the user may already have typed in it.
const blank = /** @type {Element} */ (add.previousElementSibling?.cloneNode(true));
for (const input of blank.querySelectorAll("input")) input.value = "";

add.addEventListener("click", () => {
  add.before(blank.cloneNode(true));
  add.previousElementSibling?.querySelector("input")?.focus();
});

element("produce").addEventListener("click", ({ target }) => {
  if (!(target instanceof Element) || !target.matches(".remove")) return;
  target.parentElement?.remove();
  add.focus();
});

element("produce").addEventListener("input", ({ target }) => {
  if (!(target instanceof Element) || !target.matches(".content")) return;
  // These encodings would discard what the user is typing.
  const encoding = target.closest(".encoded")?.querySelector("select");
  if (encoding && ["null", "empty"].includes(encoding.value)) encoding.value = "";
  // A copy with another key belongs in that key's partition. This keeps a typed partition.
  if (target.matches("[name=key]") && new URLSearchParams(location.search).has("copy")) {
    document.querySelector("[name=partition]")?.removeAttribute("value");
  }
});
