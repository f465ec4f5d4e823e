// Connects the buttons of the record list, and expands a row into the record's details.

import "./controls.js";
import { begin, cancel, resume, searching } from "./search.js";
import { element, load, reason } from "./table.js";
import { follow, following, pause } from "./tail.js";

/** @param {Element} row */
async function toggle(row) {
  const button = row.querySelector(".expand");
  const link = row.querySelector("a");
  if (!button || !link) return;
  const open = button.getAttribute("aria-expanded") === "true";
  button.setAttribute("aria-expanded", String(!open));
  if (open) return row.nextElementSibling?.remove();
  pause(); // new rows would push the record out of view
  const details = document.createElement("tr");
  details.className = "expanded";
  const cell = details.insertCell();
  Object.assign(cell, {
    colSpan: row.children.length,
    className: "loading",
    textContent: "Loading",
  });
  row.after(details);
  try {
    const page = await load(link.href);
    cell.replaceChildren(page.querySelector(".record-detail") ?? "");
    cell.className = "";
  } catch (error) {
    Object.assign(cell, { className: "bad", textContent: reason(error) });
  }
}

function toggleTail() {
  cancel();
  element("progress").hidden = true;
  if (following()) pause();
  else follow();
}

function toggleSearch() {
  pause();
  if (searching()) cancel();
  else resume();
}

document.getElementById("rows")?.addEventListener("click", ({ target }) => {
  if (!(target instanceof Element) || target.closest("a")) return;
  const row = target.closest(".record");
  if (row && (target.matches(".expand") || !getSelection()?.toString())) toggle(row);
});

const search = document.getElementById("search");
if (search) {
  search.addEventListener("click", toggleSearch);
  begin();
}

const tail = document.getElementById("tail");
if (tail) {
  tail.hidden = false;
  tail.addEventListener("click", toggleTail);
  if (new URLSearchParams(location.search).has("live")) toggleTail();
}
