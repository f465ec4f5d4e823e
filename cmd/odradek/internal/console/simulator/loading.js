// Requests the run and then reloads: the same URL now has the timeline, and keeps its fragment.

const leaving = new AbortController();

/** @returns {Promise<string>} Why there is no timeline, or "" to reload. */
async function simulate() {
  const options = { headers: { "X-Live": "1" }, signal: leaving.signal };
  const response = await fetch(`wait${location.search}`, options);
  const text = (await response.text()).trim();
  if (text === "done" || response.status === 401) return "";
  if (response.ok && text) return text;
  const page = new DOMParser().parseFromString(text, "text/html");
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
