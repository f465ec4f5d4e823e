// DOM construction. Text is never parsed as HTML.

/** Returns an element of the page. @param {string} id */
export function find(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`the page has no element with the ID ${id}`);
  return found;
}

/**
 * Creates an element with children.
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {...(string | Node)} children
 */
export function element(name, ...children) {
  const made = document.createElement(name);
  made.append(...children);
  return made;
}

/**
 * Creates a div with classes and children.
 * @param {string} classes
 * @param {...(string | Node)} children
 */
export function div(classes, ...children) {
  return Object.assign(element("div", ...children), { className: classes });
}
