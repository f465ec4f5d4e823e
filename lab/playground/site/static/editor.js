// The dialog for editing the scenario's text. Its draft survives closing it and reloading.

import { find } from "./dom.js";
import { dialog, field } from "./render.js";
import { describe, END, enqueue, load, position, session } from "./session.js";
import { tabStore } from "./storage.js";
import { Problem } from "./transport.js";

/** @import { Work } from "./session.js" */

/** An unapplied edit of the text `base`. @type {{base: string, work: Work} | null} */
let draft = tabStore.get("draft", null);

/** Connects the editor's controls. */
export function startEditor() {
  const text = field("text");
  find("edit").onclick = () => enqueue(openEditor);
  find("apply").onclick = apply;
  find("revert").onclick = () => {
    setDraft(null);
    openEditor();
  };
  text.oninput = () => {
    setDraft({ ...edited(), text: text.value });
    showLineNumbers();
  };
  text.onscroll = () => find("numbers").scrollTo(0, text.scrollTop);
  text.onkeydown = (event) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) apply();
  };
}

/** Loads a scenario or, if it is invalid, opens it in the editor. @param {Work} work */
export async function loadOrEdit(work) {
  try {
    await load(work);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    setDraft(work);
    openEditor();
    find("editor-problem").textContent = describe(error);
    if (error.line > 0) selectLine(error.line);
  }
}

/** Returns the draft, unless the scenario has changed since. */
const edited = () => (draft?.base === session.work.text ? draft.work : session.work);

/** Opens the editor. */
export function openEditor() {
  field("text").value = edited().text;
  find("editor-problem").textContent = "";
  showLineNumbers();
  dialog("editor").showModal();
}

function apply() {
  const work = { ...edited() };
  if (work.task || position() === session.stops.length - 1) work.line = END;
  dialog("editor").close();
  enqueue(async () => {
    await loadOrEdit(work);
    if (!dialog("editor").open) setDraft(null);
  });
}

/** @param {Work | null} work */
function setDraft(work) {
  draft = work && { base: session.work.text, work };
  tabStore.set("draft", draft);
}

function showLineNumbers() {
  const lines = field("text").value.split("\n");
  find("numbers").textContent = lines.map((_, i) => i + 1).join("\n");
}

/** @param {number} number */
function selectLine(number) {
  const text = field("text");
  const lines = text.value.split("\n", number);
  const end = lines.join("\n").length;
  text.focus();
  text.setSelectionRange(end - (lines.at(-1)?.length ?? 0), end);
  text.scrollTop = (number - 5) * Number.parseFloat(getComputedStyle(text).lineHeight);
}
