// Behaviour that every page has: live updates, filters and keyboard access.

import { refresh, start } from "./live.js";
import { startTimes } from "./time.js";

const typingMillis = 150;
let filterTimer = 0;

/**
 * Applies a <form data-filter> to the URL and to the live elements.
 * @param {HTMLFormElement} form
 */
function filter(form) {
  const url = new URL(location.href);
  url.searchParams.delete("page");
  for (const field of form.elements) url.searchParams.delete(field.getAttribute("name") ?? "");
  for (const [name, value] of new FormData(form)) {
    if (value !== "") url.searchParams.append(name, String(value));
  }
  history.replaceState(null, "", url);
  refresh(true);
}

/** Lets the keyboard scroll tables that are wider than the window. */
function markScrollingTables() {
  for (const table of document.querySelectorAll(".table")) {
    if (table.scrollWidth > table.clientWidth) table.setAttribute("tabindex", "0");
  }
}

/** Warns if the console did not receive the query, and so ignored its filters. */
function reportLostQuery() {
  if (!location.search || !document.body.hasAttribute("data-no-query")) return;
  const notice = Object.assign(document.createElement("div"), { className: "notice warn" });
  notice.role = "alert";
  notice.textContent =
    "A proxy removed the query from this URL, so searches, filters and paging are ignored. " +
    "In nginx, delete everything after the port in proxy_pass.";
  document.querySelector("main")?.prepend(notice);
}

document.addEventListener("input", ({ target }) => {
  const form = target instanceof Element && target.closest("form[data-filter]");
  if (!(form instanceof HTMLFormElement)) return;
  clearTimeout(filterTimer);
  filterTimer = window.setTimeout(() => filter(form), typingMillis);
});

// A data-preview element shows or applies the submitted input, so any edit invalidates it.
document.addEventListener("input", ({ target }) => {
  if (!(target instanceof Element && target.closest("main form"))) return;
  for (const preview of document.querySelectorAll("[data-preview]")) preview.remove();
});

document.addEventListener("submit", (event) => {
  const form = event.target;
  if (!(form instanceof HTMLFormElement) || !form.matches("[data-filter]")) return;
  event.preventDefault(); // a submission would drop the order from the URL
  filter(form);
});

document.addEventListener("click", ({ target }) => {
  if (target instanceof Element && target.matches("[data-back]")) history.back();
});

document.addEventListener("keydown", (event) => {
  const search = document.querySelector("input[type=search]");
  if (event.key !== "/" || !(search instanceof HTMLInputElement)) return;
  if (document.activeElement?.matches("input, textarea, select")) return;
  event.preventDefault();
  search.focus();
  search.select();
});

window.addEventListener("resize", markScrollingTables);
document.addEventListener("live", markScrollingTables);
reportLostQuery();
startTimes();
markScrollingTables();
start();
