// Loads further pages and moves their rows into the table. The server renders and escapes them.

import { localize } from "../web/time.js";

/** The number of rows that a search or a live tail keeps. */
export const rowsMax = 500;

const requestMillisMax = 30000;

/** A failure that a retry will not fix. */
export class Rejected extends Error {}

/**
 * Returns an element that list.html always has.
 * @param {string} id
 * @param {Document} [page]
 */
export function element(id, page = document) {
  const found = page.getElementById(id);
  if (!found) throw new Error("The console returned an unexpected page.");
  return found;
}

/**
 * Fetches a page, or throws an error with a message for the user.
 * @param {string} url
 * @param {AbortSignal[]} signals
 */
export async function load(url, ...signals) {
  const signal = AbortSignal.any([...signals, AbortSignal.timeout(requestMillisMax)]);
  const response = await fetch(url, { headers: { "X-Live": "1" }, signal }).catch(() => {
    throw new Error("The console is not responding.");
  });
  if (response.redirected || response.status === 401) {
    throw new Rejected("The session has ended. Reload the page to sign in.");
  }
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  signal.throwIfAborted();
  localize(page);
  if (response.ok) return page;
  const message =
    page.querySelector("#failure p")?.textContent ?? `HTTP status ${response.status}.`;
  // A broker that has just restarted may briefly report a topic as missing.
  throw response.status < 500 && response.status !== 404
    ? new Rejected(message)
    : new Error(message);
}

/**
 * Returns the message of a caught value.
 * @param {unknown} error
 */
export function reason(error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Takes over the rows and notices of a loaded page, and returns the number of rows.
 * @param {Document} page
 * @param {"append" | "prepend"} where
 */
export function adopt(page, where) {
  const rows = [...element("rows", page).children];
  element("rows")[where](...rows);
  element("notices").replaceWith(element("notices", page));
  // This warning is about earlier pages too, so a page without one does not remove it.
  if (element("undecoded").hidden) element("undecoded").replaceWith(element("undecoded", page));
  if (rows.length > 0) {
    element("records").hidden = false;
    element("empty").hidden = true;
    document.getElementById("export-page")?.remove();
  }
  return rows.length;
}

/**
 * Sets the status line.
 * @param {string} text
 * @param {string} [className]
 */
export function report(text, className = "dim") {
  const status = element("status");
  status.className = className;
  if (status.textContent !== text) status.textContent = text;
}
