// Element construction, and updates that keep the keyboard focus.

import { element, find } from "./dom.js";

/** @typedef {Record<string, string | number | boolean | undefined>} Attributes */
/** What is false or undefined is omitted. @typedef {string | Node | false | undefined} Child */

const present = (/** @type {Child} */ child) => child !== false && child !== undefined;

/** @template {Element} E @param {E} target @param {Attributes} attributes */
export function withAttributes(target, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined) target.setAttribute(name, String(value));
  }
  return target;
}

/**
 * Creates an element.
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Attributes} attributes
 * @param {...Child} children
 */
export function tag(name, attributes, ...children) {
  return withAttributes(element(name, ...children.filter(present)), attributes);
}

/**
 * Creates a button that adds a line to the scenario.
 * @param {string} label
 * @param {string} line
 * @param {Attributes} attributes
 */
export function action(label, line, attributes = {}) {
  const defaults = { type: "button", title: line, "data-line": line, "data-key": line };
  return tag("button", { ...defaults, ...attributes }, label);
}

/** Creates a small label. @param {string} text */
export function badge(text, classes = "") {
  return tag("span", { class: `badge ${classes}` }, text);
}

/**
 * Replaces those of a region's children that have changed. The focus moves to the element with the
 * same data-key or, if that is gone, to the region. Children must not have listeners; see onClick.
 * @param {string} id
 * @param {...Child} children
 */
export function update(id, ...children) {
  const region = find(id);
  const before = [...region.childNodes];
  const after = [...tag("div", {}, ...children).childNodes];
  const focused = document.activeElement;
  for (const [i, child] of after.entries()) {
    if (i >= before.length) region.append(child);
    else if (!child.isEqualNode(before[i])) before[i].replaceWith(child);
  }
  for (const child of before.slice(after.length)) child.remove();
  if (focused && !focused.isConnected) focusKey(id, focused.getAttribute("data-key") ?? "");
}

/** Focuses a region's element, or else the region. @param {string} id @param {string} key */
export function focusKey(id, key) {
  const region = find(id);
  const found = region.querySelector(`[data-key="${CSS.escape(key)}"]`);
  if (!found) region.tabIndex = -1;
  /** @type {HTMLElement} */ (found ?? region).focus({ preventScroll: true });
}

/**
 * Handles clicks on all present and future elements that have the attribute data-NAME.
 * @param {string} name
 * @param {(value: string) => void} handle
 */
export function onClick(name, handle) {
  document.addEventListener("click", ({ target }) => {
    const source = target instanceof Element && target.closest(`[data-${name}]`);
    if (source && source.getAttribute("aria-disabled") !== "true") {
      handle(source.getAttribute(`data-${name}`) ?? "");
    }
  });
}

/** Handles a form in the page. @param {string} id @param {(event: SubmitEvent) => void} handle */
export function onSubmit(id, handle) {
  find(id).onsubmit = (event) => {
    event.preventDefault();
    handle(event);
  };
}

/** Returns an input, a select or a textarea. @param {string} id */
export const field = (id) => /** @type {HTMLInputElement} */ (find(id));

/** Returns a dialog. @param {string} id */
export const dialog = (id) => /** @type {HTMLDialogElement} */ (find(id));

/** Sets a select's options, and keeps its choice. @param {string} id @param {string[]} values */
export function setOptions(id, values) {
  const chosen = field(id).value;
  update(id, ...values.map((value) => new Option(value)));
  field(id).value = values.includes(chosen) ? chosen : values[0];
}

/** Formats simulated time. @param {number} nanoseconds */
export const seconds = (nanoseconds) => `${(nanoseconds / 1e9).toFixed(3)} s`;
