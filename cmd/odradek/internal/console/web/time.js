// Shows times in the browser's zone or in UTC. Each time carries its UTC offset, so a copy of it is
// unambiguous. A form submits the zone that its page shows, even if another tab has switched since.

const storageKey = "time zone";
const localZone = Intl.DateTimeFormat().resolvedOptions().timeZone || "Etc/Unknown";

let local = true;
try {
  local = localStorage.getItem(storageKey) !== "utc";
} catch {
  // Storage is disabled.
}

const zone = () => (local ? localZone : "UTC");

/** @type {Intl.DateTimeFormat | undefined} */
let offsets;
try {
  // Unlike a Date, this keeps its zone if that of the system changes while the page is open.
  offsets = new Intl.DateTimeFormat("en-US", { timeZone: localZone, timeZoneName: "longOffset" });
} catch {
  local = false; // the browser does not know its zone
}

/**
 * Returns the date, the time of day and the UTC offset of an instant.
 * @param {number} millis
 */
function parts(millis) {
  const offset = zone() === "UTC" ? "UTC" : localOffset(millis);
  const shift = offset === "UTC" ? 0 : -Date.parse(`1970-01-01T00:00${offset}`);
  const [date = "", clock = ""] = new Date(millis + shift).toISOString().split(/[TZ]/);
  return { date, clock, offset };
}

/** @param {number} millis */
function localOffset(millis) {
  return offsets?.format(millis).match(/GMT([+-]\d\d:\d\d)/)?.[1] ?? "+00:00";
}

/**
 * Formats a time of day, such as "18:00:05 +01:00".
 * @param {number} millis
 */
export function formatClock(millis) {
  const { clock, offset } = parts(millis);
  return `${clock.slice(0, 8)} ${offset}`;
}

/** @param {string} utc A time in RFC 3339 form. A year after 9999 is returned unchanged. */
function format(utc) {
  if (!/^\d{4}-/.test(utc)) return utc;
  const { date, clock, offset } = parts(Date.parse(utc));
  return `${date} ${clock} ${offset}`;
}

/**
 * Converts the times, zone names and time fields of a page. Call it for each page that a script
 * loads, before any of its elements is shown.
 * @param {Document} page
 */
export function localize(page) {
  for (const time of page.querySelectorAll("time")) time.textContent = format(time.dateTime);
  for (const name of page.querySelectorAll(".zone")) name.textContent = zone();
  for (const input of page.querySelectorAll("input")) {
    if (input.name === "time" && input.dataset.zone) localizeInput(input);
  }
}

/** @param {HTMLInputElement} input */
function localizeInput(input) {
  // A submitted time keeps its instant. The default value does not replace what the user has typed.
  const { instant, zone: submittedIn } = input.dataset;
  if (instant && (submittedIn !== zone() || "converted" in input.dataset)) {
    input.defaultValue = format(instant);
    input.dataset.converted = "";
  }
  input.form?.querySelector("[name=tz]")?.setAttribute("value", zone() === "UTC" ? "" : zone());
}

/** Converts the page, and connects the switch in the sidebar. */
export function startTimes() {
  localize(document);
  const select = document.querySelector("#zone select");
  if (!(select instanceof HTMLSelectElement) || !offsets) return;
  select.add(new Option(`${localZone} (local)`, "local", local, local));
  select.addEventListener("change", () => {
    local = select.value === "local";
    localize(document);
    document.dispatchEvent(new Event("zone"));
    try {
      localStorage.setItem(storageKey, select.value);
    } catch {
      // Storage is disabled or full: the choice lasts until the next page load.
    }
  });
  // After "Back", the browser may have reset the switch but not the page.
  window.addEventListener("pageshow", () => {
    select.value = local ? "local" : "utc";
  });
}
