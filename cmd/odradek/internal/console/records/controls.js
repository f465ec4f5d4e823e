// Applies the form above the records as soon as an option is picked, and keeps its URL short.

const form = /** @type {HTMLFormElement} */ (document.getElementById("controls"));
let pointing = false;

/** The parameters that determine which records a cursor refers to. */
const positional = ["partition", "from", "offset", "time", "tz", "q", "in", "filter", "isolation"];

function query(source = form) {
  const data = new FormData(source);
  for (const name of ["offset", "time"]) {
    if (data.get("from") !== name) data.delete(name);
  }
  if (!data.has("time")) data.delete("tz");
  return new URLSearchParams(
    [...data].flatMap(([name, value]) => (value ? [[name, `${value}`]] : [])),
  );
}

// The user may have changed the form before this module ran.
const rendered = /** @type {HTMLFormElement} */ (form.cloneNode(true));
rendered.reset();
const initial = query(rendered);

form.addEventListener("submit", (event) => {
  event.preventDefault();
  const next = query();
  const onlyDecoders =
    `${next}` !== `${initial}` && positional.every((name) => next.get(name) === initial.get(name));
  for (const [name, value] of new URLSearchParams(location.search)) {
    const cursor = name === "before" || name === "after";
    if ((cursor && onlyDecoders) || (name === "live" && !next.has("from"))) next.set(name, value);
  }
  document.body.classList.add("busy");
  location.assign(location.pathname + (next.size ? `?${next}` : ""));
});

// Arrow keys change a <select> at each step, so keyboard users apply the form themselves.
for (const type of ["pointerdown", "keydown"]) {
  document.addEventListener(type, () => {
    pointing = type === "pointerdown";
  });
}

form.addEventListener("change", ({ target }) => {
  if (!pointing || !(target instanceof HTMLSelectElement)) return;
  const needed = target.name === "in" ? "q" : query().get("from");
  const input = form.elements.namedItem(needed ?? "");
  if (input instanceof HTMLInputElement && !input.value) input.focus();
  else form.requestSubmit();
});

// After "Back", the browser restores the choices that led away from this page.
window.addEventListener("pageshow", ({ persisted }) => persisted && form.reset());
