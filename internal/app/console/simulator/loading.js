// Requests the run and then reloads: the same URL now has the timeline, and keeps its fragment.

const leaving = new AbortController();

/** @returns {Promise<string>} Why there is no timeline, or "" to reload. */
async function simulate() {
  const response = await fetch(`/simulator/wait${location.search}`, { signal: leaving.signal });
  if (response.status === 204 || response.status === 401) return "";
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  return page.querySelector("#failure p")?.textContent ?? "The simulation was interrupted.";
}

document.getElementById("run-again")?.addEventListener("click", () => location.reload());
addEventListener("pagehide", () => leaving.abort());
addEventListener("pageshow", (event) => event.persisted && location.reload());

const failure = await simulate().catch(() => "The console is not responding.");
if (failure) {
  document.getElementById("running")?.remove();
  document.getElementById("stopped")?.removeAttribute("hidden");
  document.getElementById("reason")?.append(failure);
} else {
  location.reload();
}
