// Runs a search as a sequence of bounded requests. Cancel aborts the current one, which stops the
// server's work, and Continue repeats it.

import { adopt, element, load, reason, report, rowsMax } from "./table.js";

// One run ends at the first of these limits.
const matchesMax = 50;
const bytesMax = 2 ** 30;
const millisMax = 30000;

/** @type {AbortController | undefined} */
let running;
const state = { next: "", scanned: 0, remaining: 0, bytes: 0, failures: 0 };

/** Reports whether a search is running. */
export function searching() {
  return running !== undefined;
}

/** Takes over from the server-rendered first step. */
export function begin() {
  advance(document);
  run(element("rows").childElementCount);
}

/** Continues the search, on a new page if the table is full. */
export function resume() {
  if (element("rows").childElementCount >= rowsMax) location.assign(state.next);
  else run(0);
}

/** Cancels the search if it is running. */
export function cancel() {
  if (running) stop("Search cancelled");
}

/** @param {number} found The matches that already count towards this run. */
async function run(found) {
  running = new AbortController();
  const { signal } = running;
  const deadline = performance.now() + millisMax;
  const bytesEnd = state.bytes + bytesMax;
  try {
    for (let matches = found; state.next;) {
      if (matches >= matchesMax) return stop("Search paused");
      if (state.bytes >= bytesEnd) return stop("Search paused at its size limit");
      if (performance.now() >= deadline) return stop("Search paused at its time limit");
      show("Searching");
      const page = await load(state.next, signal);
      advance(page);
      matches += adopt(page, "append");
    }
    const complete = !state.failures && element("undecoded").hidden;
    stop(complete ? "Search complete" : "Search incomplete");
  } catch (error) {
    if (signal.aborted) return;
    stop("Search failed");
    report(`Search failed. ${reason(error)}`, "bad");
  }
}

/** @param {Document} page */
function advance(page) {
  const step = element("records", page).dataset;
  state.next = step.next ?? "";
  state.scanned += Number(step.scanned);
  state.bytes += Number(step.bytes);
  state.remaining = Number(step.remaining);
  state.failures = Number(step.failures);
  const link = document.querySelector("#pager [rel=next]");
  if (state.next) link?.setAttribute("href", state.next);
  else link?.remove();
}

/** @param {string} outcome */
function stop(outcome) {
  running?.abort();
  running = undefined;
  show(outcome);
}

/** @param {string} phase */
function show(phase) {
  const total = state.scanned + state.remaining;
  const matches = document.querySelectorAll(".record .expand").length;
  const unreadable = document.querySelectorAll(".record").length > matches;
  const [done, all] = [state.scanned, total].map((n) => n.toLocaleString("en-US"));
  const result = `${matches} ${matches === 1 ? "match" : "matches"} in ${done} of ${all} offsets`;
  report(`${phase}: ${result}${unreadable ? ", except unreadable batches" : ""}`);
  element("progress").setAttribute("value", String(state.scanned / (total || 1)));
  element("progress").hidden = !state.next;
  element("search").hidden = !state.next;
  element("search").textContent = running ? "Cancel" : "Continue";
}
