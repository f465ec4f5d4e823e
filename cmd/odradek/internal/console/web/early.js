// A page is visible before its modules run. This blocking script covers that time.

// Holds the user's events and replays them to the modules, with only their type and target.
{
  const holding = new AbortController();
  /** @type {(() => void)[]} */
  const held = [];
  const clicked = new Set();

  /** @param {Event} event */
  const hold = (event) => {
    event.stopImmediatePropagation(); // a module that already runs must not handle it twice
    const { type, target } = event;
    if (type === "click") {
      if (clicked.has(target)) return; // the user tried again because nothing happened
      clicked.add(target);
    }
    if (type === "input" && target instanceof HTMLSelectElement) {
      // The handler of an earlier event must not override this choice.
      const { value } = target;
      held.push(() => Object.assign(target, { value }));
    }
    const copy = new Event(type, { bubbles: true, cancelable: true });
    copy.preventDefault(); // WebKit would follow a link again
    held.push(() => target?.dispatchEvent(copy));
  };

  const replay = () => {
    holding.abort();
    for (const step of held.splice(0)) step();
  };

  // A submission is not held: it would be lost if the user left, or if a module never arrived.
  for (const type of ["pointerdown", "keydown", "input", "change", "click"]) {
    window.addEventListener(type, hold, { capture: true, signal: holding.signal });
  }
  document.addEventListener("DOMContentLoaded", replay);
  // DOMContentLoaded does not fire if the user stops loading the page.
  document.addEventListener("readystatechange", () => {
    if (document.readyState === "complete") replay();
  });
}

// Shows the progress of a POST, and sends it once after a double click.
{
  /** @param {boolean} busy */
  const setBusy = (busy) => document.body.classList.toggle("busy", busy);

  window.addEventListener("submit", (event) => {
    const form = event.target;
    if (event.defaultPrevented || !(form instanceof HTMLFormElement)) return;
    if (form.method !== "post") return;
    if (document.body.classList.contains("busy")) event.preventDefault();
    setBusy(true);
  });
  // The bar's animation also ends if the user has stopped the navigation.
  window.addEventListener("animationend", () => setBusy(false));
  window.addEventListener("pageshow", ({ persisted }) => persisted && setBusy(false));
}
