// The dialog that changes one step. It has a field for each option, and rewrites the step's line.

import { find } from "./dom.js";
import { dialog, field, onClick, onSubmit, tag, update } from "./render.js";
import { describe, enqueue, isStatement, linesOf, load, removeStep, session } from "./session.js";
import { Problem } from "./transport.js";

/** @import { Form, Option, Section } from "./protocol.js" */

// A word of a statement, or its comment.
const WORD = /#.*|(?:[^\s"=]+=)?"(?:[^"\\]|\\.)*"|\S+/g;

/** @type {Form[]} */
let forms = [];
/** The scenario's lines, with the changes so far. @type {string[]} */
let lines = [];
let step = 0;
/** The index of the line that the fields show. */
let shown = 0;

/** Connects the dialog. @param {Section[]} help */
export function startOptions(help) {
  forms = help.filter((section) => !section.conditions).flatMap((section) => section.forms);
  onClick("options", (line) => enqueue(() => openOptions(Number(line))));
  onClick("statement", (index) => showStatement(Number(index)));
  onSubmit("options-form", () => commit(applyChanges));
  find("remove").onclick = () => commit(() => removeStep(step));
  find("line").oninput = () => {
    lines[shown] = field("line").value;
    showFields();
  };
  find("fields").oninput = (event) => {
    const { name, value } = /** @type {HTMLInputElement} */ (event.target);
    lines[shown] = withOption(lines[shown], name, value.trim());
    field("line").value = lines[shown];
  };
}

/** Opens the dialog at a statement. An empty setup, on line 0, has none. @param {number} line */
export function openOptions(line) {
  if (line === 0) throw new Problem("This scenario has no setup. Press Edit to add one.");
  lines = linesOf(session.work.text);
  step = session.stops.findIndex((stop) => stop >= line);
  find("options-title").textContent = step === 0 ? "Change the setup" : `Change step ${step}`;
  find("options-problem").textContent = "";
  find("remove").hidden = step === 0;
  showStatement(line - 1);
  dialog("options").showModal();
}

const applyChanges = () => load({ ...session.work, text: `${lines.join("\n")}\n` });

/** Closes the dialog, and reopens it if the change is invalid. @param {() => unknown} change */
function commit(change) {
  dialog("options").close();
  enqueue(async () => {
    try {
      await change();
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      find("options-problem").textContent = describe(error);
      dialog("options").showModal();
    }
  });
}

/** @param {string} line @returns {string[]} */
const wordsOf = (line) => line.match(WORD) ?? [];

/** @param {number} index */
function showStatement(index) {
  shown = index;
  const setup = step === 0 ? linesOf(session.work.text).slice(0, session.stops[0]) : [];
  update("statements", ...setup.map((line, i) => isStatement(line) && statementButton(line, i)));
  field("line").value = lines[index].trim();
  showFields();
}

/** @param {string} line @param {number} index */
function statementButton(line, index) {
  const [keyword, subject = ""] = wordsOf(line);
  const label = subject.includes("=") ? keyword : `${keyword} ${subject}`;
  const attributes = { "data-statement": index, "data-key": index };
  return tag("button", { ...attributes, "aria-pressed": index === shown }, label);
}

/** Shows the line's settings, which no form lists, and then the options of its form. */
function showFields() {
  const words = wordsOf(lines[shown]);
  const form = forms.find(({ name }) => name === words[0]);
  const options = form?.options ?? [];
  const pairs = words.map((word) => /^([\w.-]+)=(.*)/.exec(word)).filter((pair) => pair !== null);
  const values = new Map(pairs.map(([, name, value]) => [name, value]));
  const settings = [...values.keys()]
    .filter((name) => !options.some((option) => option.name === name))
    .map((name) => ({ name, usage: "", summary: "", default: "" }));
  const rows = [...settings, ...options].map((o) => optionRow(o, values.get(o.name) ?? ""));
  find("line-summary").textContent = form?.summary ?? "";
  find("fields").replaceChildren(...rows);
}

/** @param {Option} option @param {string} value */
function optionRow(option, value) {
  const { name, usage, summary } = option;
  const type = usage.slice(name.length + 1);
  const placeholder = option.default || type;
  const control = type.includes("|")
    ? choiceList(option, [...type.split("|"), value])
    : tag("input", { name, placeholder, autocomplete: "off", spellcheck: false });
  control.value = value;
  return tag("label", {}, tag("code", {}, name), control, tag("span", { class: "note" }, summary));
}

/** @param {Option} option @param {string[]} choices */
function choiceList(option, choices) {
  const unset = option.default ? `default (${option.default})` : "default";
  const values = [...new Set(["", ...choices])];
  const items = values.map((value) => tag("option", { value }, value || unset));
  return tag("select", { name: option.name }, ...items);
}

/**
 * Sets an option of a statement or, if the value is empty, removes it.
 * @param {string} line
 * @param {string} name
 * @param {string} value
 */
function withOption(line, name, value) {
  const words = wordsOf(line);
  const comment = words.at(-1)?.startsWith("#") && words.pop();
  const isOneWord = /^(?:[^\s"]*|"(?:[^"\\]|\\.)*")$/.test(value);
  const option = value && `${name}=${isOneWord ? value : JSON.stringify(value)}`;
  const index = words.findIndex((word) => word.startsWith(`${name}=`));
  words[index < 0 ? words.length : index] = option;
  return [...words, comment].filter(Boolean).join(" ");
}
