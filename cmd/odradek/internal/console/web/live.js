// Keeps parts of a page current. While the tab is visible, the page's URL is fetched again and each
// <div id="..." data-live="MILLISECONDS"> is updated from the element with the same ID. An empty
// data-live is updated only on demand, and data-pending requests the first update at once.

import { morph } from "./morph.js";
import { formatClock, localize } from "./time.js";

const requestMillisMax = 60000;
const retryMillis = 3000;
// A page is marked as stale while its update takes longer than this.
const overdueMillis = 8000;
// The same for a page whose content is older than requestMillisMax, as after a tab was hidden.
const outdatedMillis = 1000;

let timer = 0;
let inFlight = new AbortController();
let updated = Date.now();

const regions = () => [...document.querySelectorAll("[data-live][id]")];

/** Starts the periodic updates. */
export function start() {
  if (document.querySelector("[data-pending]")) refresh();
  else schedule(interval());
  document.addEventListener("visibilitychange", () => schedule(interval() < Infinity ? 0 : NaN));
}

function interval() {
  return Math.min(...regions().map((r) => Number(r.getAttribute("data-live")) || Infinity));
}

/** @param {number} millis The delay, or a number that is not finite for no update. */
function schedule(millis) {
  clearTimeout(timer);
  if (Number.isFinite(millis) && !document.hidden) timer = window.setTimeout(refresh, millis);
}

/**
 * Updates the live elements now. After a failure they keep their figures, marked as stale.
 * @param {boolean} [quick] Whether to get the page without its slow data first.
 */
export async function refresh(quick = false) {
  clearTimeout(timer);
  inFlight.abort();
  inFlight = new AbortController();
  const { signal } = inFlight;
  const begin = performance.now();
  const grace = Date.now() - updated > requestMillisMax ? outdatedMillis : overdueMillis;
  const overdue = window.setTimeout(() => {
    const isReported = document.body.classList.contains("stale");
    if (interval() < Infinity && !isReported) report("The update is taking long.");
  }, grace);
  const failure = await update(signal, quick).catch(() => "The console is not responding.");
  clearTimeout(overdue);
  if (signal.aborted) return;
  report(failure);
  const elapsed = performance.now() - begin;
  if (failure) schedule(retryMillis);
  else if (quick && document.querySelector("[data-pending]")) schedule(0);
  else schedule(Math.max(interval(), elapsed)); // a slow cluster is polled less often
}

/**
 * @param {AbortSignal} signal
 * @param {boolean} quick
 * @returns {Promise<string>} The reason for a failure, or "".
 */
async function update(signal, quick) {
  const response = await fetch(location.href, {
    headers: quick ? {} : { "X-Live": "1" },
    signal: AbortSignal.any([signal, AbortSignal.timeout(requestMillisMax)]),
  });
  const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
  const recovered = document.getElementById("retry") && !fresh.getElementById("retry");
  if (response.redirected || response.status === 401 || recovered) {
    location.reload();
    return "";
  }
  if (!response.ok) {
    return fresh.querySelector("#failure p")?.textContent ?? `HTTP status ${response.status}.`;
  }
  localize(fresh);
  for (const region of regions()) {
    const replacement = fresh.getElementById(region.id);
    if (replacement) morph(region, replacement);
  }
  updated = Date.now();
  document.dispatchEvent(new Event("live"));
  return "";
}

/** @param {string} failure */
function report(failure) {
  const notice = document.getElementById("stale");
  if (!notice || document.getElementById("retry")) return;
  const text = failure && `Not updated since ${formatClock(updated)}; retrying. ${failure}`;
  notice.hidden = !failure;
  if (notice.textContent !== text) notice.textContent = text;
  document.body.classList.toggle("stale", failure !== "");
  if (!failure) return;
  // Withdraw every claim that something is well. The next update restores those that still hold.
  for (const claim of document.querySelectorAll("[data-live] :is(.good, [data-claim])")) {
    if (claim.matches(".notice, [data-fact]")) continue;
    claim.classList.remove("good");
    claim.textContent = claim.matches("small") ? "" : "Unknown";
  }
}
