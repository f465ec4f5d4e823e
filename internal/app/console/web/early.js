// A page is visible before its modules run. This blocking script holds the user's events until then
// and replays them, so that a chosen filter, a click or a submission is not lost on a slow network.
// A replayed event has only its type and target.

{
  const holding = new AbortController();
  /** @type {Event[]} */
  const held = [];

  /** @param {Event} event */
  const hold = (event) => {
    event.stopImmediatePropagation(); // a module that already runs must not handle it twice
    if (event.type === "submit") event.preventDefault();
    held.push(event);
  };

  const replay = () => {
    holding.abort();
    for (const event of held.splice(0)) {
      if (event instanceof SubmitEvent && event.target instanceof HTMLFormElement) {
        event.target.requestSubmit(event.submitter);
      } else {
        // Unlike a MouseEvent, this does not repeat the default action, such as toggling a checkbox.
        event.target?.dispatchEvent(new Event(event.type, { bubbles: true }));
      }
    }
  };

  for (const type of ["pointerdown", "keydown", "input", "change", "click", "submit"]) {
    window.addEventListener(type, hold, { capture: true, signal: holding.signal });
  }
  document.addEventListener("DOMContentLoaded", replay);
  // DOMContentLoaded does not fire if the user stops loading the page.
  document.addEventListener("readystatechange", () => {
    if (document.readyState === "complete") replay();
  });
}
