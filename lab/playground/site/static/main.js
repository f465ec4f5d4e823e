// Starts the page, and connects its toolbar and keyboard shortcuts.

import { startActions } from "./actions.js";
import { focusSelected, startCluster } from "./cluster.js";
import { runStatement, startCommands } from "./command.js";
import { focusCourse, openLesson, startCourse } from "./course.js";
import { find } from "./dom.js";
import { loadOrEdit, startEditor } from "./editor.js";
import { openOptions, startOptions } from "./options.js";
import { startPanels } from "./panels.js";
import { startPartitions } from "./partitions.js";
import { startPlayback } from "./playback.js";
import { startQuorum } from "./quorum.js";
import { dialog, field, onClick, tag, update } from "./render.js";
import { startReports } from "./reports.js";
import { describe, END, enqueue, load, session } from "./session.js";
import { focusStep, startSteps } from "./steps.js";
import { browserStore, pack, readText, saveFile, unpack } from "./storage.js";
import { call, cancel, Problem } from "./transport.js";
import { startVariants } from "./variants.js";

/** @import { Example } from "./protocol.js" */

async function start() {
  find("loading-text").textContent = "Loading…";
  const { catalog } = await call({ op: "catalog" });
  startCluster();
  startActions();
  startPartitions();
  startPanels();
  startQuorum();
  startSteps();
  startPlayback(catalog.lessons.flatMap((lesson) => lesson.tasks));
  startVariants(catalog.variants);
  startEditor();
  startReports();
  startFiles();
  startShortcuts();
  startCommands(catalog.help);
  startOptions(catalog.help);
  startCourse(catalog.lessons, catalog.examples);
  startExamples(catalog.examples);
  onClick("dialog", (id) => dialog(id).showModal());
  find("cancel").onclick = () => cancel("Cancelled.");
  document.body.classList.remove("loading");
  window.addEventListener("hashchange", () => enqueue(followLink));
  enqueue(async () => {
    const [{ name, text }] = catalog.examples;
    await loadOrEdit(session.work.name ? session.work : { name, text, line: 0 });
    await followLink();
  });
}

/** @param {Example[]} examples */
function startExamples(examples) {
  const items = examples.map(({ title, summary }, i) => {
    const label = [tag("b", {}, title), tag("span", { class: "note" }, summary)];
    return tag("li", {}, tag("button", { "data-example": i }, ...label));
  });
  update("example-list", ...items);
  onClick("example", (i) => {
    const { name, text } = examples[Number(i)];
    dialog("examples").close();
    find("next").focus();
    enqueue(() => load({ name, text, line: 0 }));
  });
}

function startFiles() {
  const chooser = field("file");
  find("open").onclick = () => chooser.click();
  chooser.onchange = () => {
    const file = chooser.files?.[0];
    chooser.value = ""; // so that the same file can be opened again
    if (!file) return;
    const name = file.name.replace(/(\.scenario)?(\.txt)?$/, "") || "untitled";
    enqueue(async () => loadOrEdit({ name, text: await readText(file), line: END }));
  };
  find("save").onclick = () => enqueue(save);
  find("share").onclick = () => enqueue(share);
}

// A rule that is still waiting for its message, or a step that has not run yet, can fail the file.
async function save() {
  const { name, text } = session.work;
  saveFile(`${name}.scenario`, text);
  const { failures } = (await call({ op: "verdict", text, line: END })).verdict;
  if (failures.length === 0) return;
  const reasons = failures.map((failure) => failure.replace(/^Scenario:(?=\d)/, "Line "));
  throw new Problem(`Saved, but odradek sim play will report a failure:\n${reasons.join("\n")}`);
}

// A link's fragment has lesson=ID, or scenario=PACKED_TEXT with line=NUMBER, or both.
async function followLink() {
  const fragment = new URLSearchParams(location.hash.slice(1));
  const lesson = fragment.get("lesson");
  const packed = fragment.get("scenario");
  try {
    if (lesson !== null) await openLesson(lesson);
    if (packed === null) return;
    const line = Number(fragment.get("line") ?? END);
    await loadOrEdit({ name: "shared", text: await unpack(packed), line });
  } finally {
    // A reload must restore the reader's work, not the link's.
    history.replaceState(null, "", location.pathname + location.search);
  }
}

async function share() {
  const { text, line } = session.work;
  const link = new URL(`#line=${line}&scenario=${await pack(text)}`, location.href);
  const note = find("link-note");
  note.textContent = "The link contains the scenario and the current step; nothing is uploaded.";
  if (["127.0.0.1", "localhost", "[::1]"].includes(link.hostname)) {
    note.append(" Its address is local, so the recipient must serve the playground there too.");
  }
  field("link").value = link.href;
  dialog("sharing").showModal();
  field("link").select();
  navigator.clipboard?.writeText(link.href).then(
    () => note.prepend(tag("b", {}, "Copied. ")),
    () => {}, // the link is selected, and the reader can copy it
  );
}

function startShortcuts() {
  /** @type {Record<string, (() => void) | undefined>} */
  const shortcuts = {
    "]": () => find("next").click(),
    "[": () => find("back").click(),
    "/": () => find("command").focus(),
    "?": () => dialog("help").showModal(),
    c: focusSelected,
    e: () => find("edit").click(),
    l: focusCourse,
    m: () => enqueue(() => runStatement("step")),
    o: () => enqueue(() => openOptions(session.work.line)),
    p: () => find("play").click(),
    s: focusStep,
    u: () => find("undo").click(),
    w: () => enqueue(() => runStatement("wait 1s")),
  };
  const enabled = field("shortcuts");
  enabled.checked = browserStore.get("shortcuts", true);
  enabled.onchange = () => browserStore.set("shortcuts", enabled.checked);
  document.addEventListener("keydown", (event) => {
    const shortcut = shortcuts[event.key.toLowerCase()];
    // Letters choose an option in a list, but the speeds have none.
    const typing = document.querySelector(
      "dialog[open], input:not([type]):focus, select:not(#speed):focus",
    );
    // Many layouts need AltGr or Option for brackets.
    const alternative = event.altKey && "[]".includes(event.key);
    const modified = (event.ctrlKey || event.metaKey || event.altKey) && !alternative;
    if (!shortcut || !enabled.checked || typing || modified) return;
    event.preventDefault();
    shortcut();
  });
}

start().catch((error) => {
  find("download").hidden = true;
  const text = `${describe(error)}\nReload the page to retry.`;
  update("loading-text", tag("span", { class: "problem", role: "alert" }, text));
});
