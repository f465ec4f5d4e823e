// The choice of the protocol, which is the scenario's variant statement.

import { find } from "./dom.js";
import { field, setOptions, tag, update } from "./render.js";
import { enqueue, linesOf, load, onChange, session } from "./session.js";

/** @import { Variant } from "./protocol.js" */

/** It starts with the broker's own protocol. @type {Variant[]} */
let variants = [];

/** Connects the list of variants. @param {Variant[]} all */
export function startVariants(all) {
  variants = all;
  let shown = "";
  onChange(({ variant }) => {
    if (variant !== shown) showVariant(variant);
    shown = variant;
  });
  field("variant").onchange = () => {
    const { value } = field("variant");
    enqueue(() => choose(value).finally(() => showVariant(shown)));
  };
}

/** Returns the name of the broker's own protocol. */
export const defaultVariant = () => variants[0].name;

/** Returns a scenario with another protocol. @param {string} text @param {string} name */
export function withVariant(text, name) {
  const lines = linesOf(text).filter((line) => !/^\s*variant\s/i.test(line));
  const after = lines.findLastIndex((line) => /^\s*(?:version|seed|nodes)\s/i.test(line));
  if (name !== defaultVariant()) lines.splice(after + 1, 0, `variant ${name}`);
  return lines.map((line) => `${line}\n`).join("");
}

/** Runs the same steps under another protocol. @param {string} name */
function choose(name) {
  const { work } = session;
  const text = withVariant(work.text, name);
  const added = linesOf(text).length - linesOf(work.text).length;
  return load({ ...work, text, line: work.line + added });
}

/** @param {string} running One name, or several joined by +. */
function showVariant(running) {
  setOptions("variant", [...new Set([...variants.map(({ name }) => name), running])]);
  field("variant").value = running;
  const summaries = variants
    .filter(({ name }) => running.split("+").includes(name))
    .map(({ summary }) => summary);
  find("variant-note").hidden = running === defaultVariant();
  update("variant-note", tag("b", {}, `Variant ${running}: `), `${summaries.join("; ")}.`);
}
