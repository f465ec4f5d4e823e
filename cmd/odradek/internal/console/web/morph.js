/**
 * Makes an element equal to another while keeping unchanged nodes, and with them the focus, the
 * selection, typed input and open <details>. Give a row an ID so that it is never reused for another.
 * @param {Element} current
 * @param {Element} fresh
 */
export function morph(current, fresh) {
  copyAttributes(current, fresh);
  if (customElements.get(current.localName)) return; // it renders its own children
  let next = current.firstChild;
  for (const wanted of [...fresh.childNodes]) {
    const match = find(next, wanted);
    if (!match) {
      current.insertBefore(wanted, next);
      continue;
    }
    removeBetween(next, match);
    if (match instanceof Element && wanted instanceof Element) morph(match, wanted);
    else if (match.nodeValue !== wanted.nodeValue) match.nodeValue = wanted.nodeValue;
    next = match.nextSibling;
  }
  removeBetween(next, null);
}

/**
 * Returns the node to reuse: the next one for text, or the next element of the same kind.
 * @param {ChildNode | null} next
 * @param {Node} wanted
 */
function find(next, wanted) {
  if (!(wanted instanceof Element)) return next?.nodeName === wanted.nodeName ? next : null;
  for (let node = next; node; node = node.nextSibling) {
    if (node instanceof Element && kind(node) === kind(wanted)) return node;
  }
  return null;
}

/** @param {Element} e */
function kind(e) {
  return [e.localName, e.getAttribute("id"), e.getAttribute("action"), e.classList[0]].join(" ");
}

/**
 * @param {ChildNode | null} first
 * @param {ChildNode | null} end Exclusive.
 */
function removeBetween(first, end) {
  if (!first || first === end) return;
  while (first.nextSibling !== end) first.nextSibling?.remove();
  first.remove();
}

/**
 * @param {Element} current
 * @param {Element} fresh
 */
function copyAttributes(current, fresh) {
  for (const name of new Set([...current.getAttributeNames(), ...fresh.getAttributeNames()])) {
    const value = fresh.getAttribute(name);
    if (name === "open" || name === "tabindex" || value === current.getAttribute(name)) continue;
    if (value === null) current.removeAttribute(name);
    else current.setAttribute(name, value);
  }
}
