// The live tail. It polls, because a stream per tab would use up the six connections that a browser
// opens to one host. A hidden tab does not poll.

import { adopt, element, load, Rejected, reason, report, rowsMax } from "./table.js";

const pollMillis = 700;

/** @type {AbortController | undefined} */
let running;
// After a rejection the position may be invalid, for example because the topic was recreated.
let rejected = false;

/** Reports whether the tail is running. */
export function following() {
  return running !== undefined;
}

/** Starts the tail, or resumes it where it was paused. */
export async function follow() {
  running = new AbortController();
  const { signal } = running;
  showState();
  if (rejected) return location.reload();
  report("Live", "following");
  while (!signal.aborted) {
    const begin = performance.now();
    if (!document.hidden) await poll(signal);
    const delay = Math.max(pollMillis, performance.now() - begin);
    await new Promise((resolve) => setTimeout(resolve, delay));
  }
}

/** Pauses the tail if it is running. */
export function pause() {
  if (!running) return;
  running.abort();
  running = undefined;
  showState();
  report("Paused");
}

function showState() {
  element("tail").textContent = running ? "Pause" : "Resume";
  const url = new URL(location.href);
  for (const name of ["live", "before", "after"]) url.searchParams.delete(name);
  if (running) url.searchParams.set("live", "1");
  history.replaceState(null, "", url);
}

/** @param {AbortSignal} signal */
async function poll(signal) {
  const state = element("records").dataset;
  try {
    const page = await load(state.tail ?? "", signal);
    const { tail = "", failures } = element("records", page).dataset;
    state.tail = tail;
    adopt(page, "prepend");
    trim();
    if (failures !== "0") report("Live; retrying the unavailable partitions", "warn");
    else if (document.querySelector(".skipped"))
      report("Live; skipping ahead to keep up", "following");
    else report("Live", "following");
  } catch (error) {
    if (signal.aborted) return;
    rejected = error instanceof Rejected;
    if (rejected) pause();
    report(`${running ? "Reconnecting" : "Stopped"}. ${reason(error)}`, "warn");
  }
}

function trim() {
  const excess = [...element("rows").children].slice(rowsMax);
  if (excess.length === 0) return;
  for (const row of excess) row.remove();
  // Continuing below the table would now leave a gap.
  element("pager").textContent =
    `The last ${rowsMax} rows are kept. Pause and reload for older ones.`;
  document.getElementById("search")?.remove();
}
