// The command line with its suggestions, and the help. Both describe the parser's own forms.

import { find } from "./dom.js";
import { playStatement } from "./playback.js";
import { dialog, field, onClick, onSubmit, tag, update } from "./render.js";
import { act, enqueue, session } from "./session.js";
import { tabStore } from "./storage.js";

/** @import { Form, Section } from "./protocol.js" */

const SUGGESTIONS_MAX = 8;
const TYPED_MAX = 100;

const input = field("command");
/** @type {Section[]} */
let sections = [];
/** The statements that the reader has typed. @type {string[]} */
let typed = tabStore.get("typed", []);
let recalled = typed.length;

/** Connects the command line, the help and all action buttons. @param {Section[]} help */
export function startCommands(help) {
  sections = help;
  setInput(tabStore.get("command", ""));
  input.oninput = () => setInput(input.value);
  input.onkeydown = handleKey;
  onSubmit("command-form", submit);
  onClick("line", (line) => enqueue(() => runStatement(line)));
  onClick("complete", (word) => complete([word]));
  find("help-filter").oninput = showHelp;
  showHelp();
}

/** Runs a statement within a job or, if the page was playing, plays it. @param {string} line */
export function runStatement(line) {
  const run = session.interrupted ? playStatement : act;
  return run(line, field("keep").checked);
}

function submit() {
  const line = input.value.trim();
  if (!line) return;
  typed = [...typed.filter((other) => other !== line), line].slice(-TYPED_MAX);
  recalled = typed.length;
  tabStore.set("typed", typed);
  setInput("");
  const help = /^(?:help\b|\?)\s*(.*)/.exec(line);
  if (help) {
    field("help-filter").value = help[1];
    showHelp();
    dialog("help").showModal();
    return;
  }
  enqueue(async () => {
    try {
      await runStatement(line);
    } catch (error) {
      setInput(input.value || line);
      throw error;
    }
  });
}

/** @param {KeyboardEvent} event */
function handleKey(event) {
  const direction = { ArrowUp: -1, ArrowDown: 1 }[event.key];
  if (direction) {
    event.preventDefault();
    recalled = Math.max(0, Math.min(recalled + direction, typed.length));
    setInput(typed[recalled] ?? "");
  } else if (event.key === "Escape") {
    find("next").focus();
  } else if (event.key === "Tab" && !event.shiftKey) {
    // With nothing to add, Tab moves the focus as usual.
    if (complete(suggest().words)) event.preventDefault();
  }
}

/** @param {string} text */
function setInput(text) {
  if (input.value !== text) input.value = text;
  tabStore.set("command", text);
  const { form, words } = suggest();
  const buttons = words
    .slice(0, SUGGESTIONS_MAX)
    .map((word) => tag("button", { "data-complete": word, tabindex: -1 }, word));
  update(
    "suggestions",
    form && tag("p", {}, tag("code", {}, form.usage)),
    form && tag("p", { class: "note" }, form.summary),
    ...buttons,
  );
}

/** Returns the form that is being typed, and the completions of the last word. */
function suggest() {
  const words = input.value.trimStart().split(/\s+/);
  const last = words.at(-1) ?? "";
  const isCondition = words.length > 1 && ["wait", "expect", "show"].includes(words[0]);
  const forms = sections.filter((s) => s.conditions === isCondition).flatMap((s) => s.forms);
  const [name, ...rest] = isCondition ? words.slice(1) : words;
  const form = forms.find((f) => f.name === name);
  const options = form?.options.map((option) => `${option.name}=`) ?? [];
  const known = rest.length === 0 ? forms.map((f) => f.name) : [...namesInUse(), ...options];
  return { form, words: known.filter((word) => last && word.startsWith(last)) };
}

function namesInUse() {
  const { nodes = [], clients = [], partitions = [] } = session.view ?? {};
  const topics = partitions.flatMap((p) => [p.topic, p.name, `leader:${p.name}`]);
  return new Set([...[...nodes, ...clients].map((m) => m.name), ...topics, "controller"]);
}

/**
 * Extends the last word to the candidates' common prefix, and reports whether that added anything.
 * @param {string[]} candidates
 */
function complete(candidates) {
  if (candidates.length === 0) return false;
  let prefix = candidates[0].endsWith("=") ? candidates[0] : `${candidates[0]} `;
  for (const other of candidates.slice(1)) {
    while (!other.startsWith(prefix)) prefix = prefix.slice(0, -1);
  }
  const before = input.value;
  input.focus();
  setInput(before.replace(/\S*$/, () => prefix));
  return input.value !== before;
}

function showHelp() {
  const filter = field("help-filter").value.trim().toLowerCase();
  const parts = sections.flatMap(({ title, forms }) => {
    const found = forms.filter((f) => `${f.usage} ${f.summary}`.toLowerCase().includes(filter));
    return found.length > 0 ? [tag("h3", {}, title), ...found.map(formHelp)] : [];
  });
  find("basics").hidden = filter !== "";
  update("forms", ...parts, parts.length === 0 && tag("p", {}, "No statement matches."));
}

/** @param {Form} form */
function formHelp({ usage, summary, example, options }) {
  const items = options.map((option) => {
    const fallback = option.default && ` (default: ${option.default})`;
    return tag("li", {}, tag("code", {}, option.usage), ` ${option.summary}`, fallback);
  });
  return tag(
    "details",
    {},
    tag("summary", {}, tag("code", {}, example), tag("span", { class: "note" }, summary)),
    tag("pre", {}, usage),
    tag("ul", {}, ...items),
  );
}
