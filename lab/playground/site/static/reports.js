// Shows the timeline and Porcupine's page. They are the self-contained files that the command line
// writes, so they run in a sandboxed frame.

import { find } from "./dom.js";
import { dialog, onClick, tag } from "./render.js";
import { enqueue, position, session } from "./session.js";
import { saveFile } from "./storage.js";
import { call } from "./transport.js";

/** Connects the buttons that open a report. */
export function startReports() {
  onClick("report", (op) => enqueue(() => showReport(op)));
  window.addEventListener("message", ({ source, data }) => {
    if (source === frames[0] && data === "close") dialog("report").close();
  });
}

/** @param {string} op */
async function showReport(op) {
  const { name, text, line } = session.work;
  const { title, html, history = "" } = (await call({ op, text, line })).report;
  const frame = tag("iframe", { src: "report.html", sandbox: "allow-scripts", title });
  frame.addEventListener("load", () => frame.contentWindow?.postMessage(html, "*"), { once: true });
  find("report-title").textContent = `${title} (up to step ${position()})`;
  find("save-report").onclick = () => saveFile(`${name}-${op}.html`, html);
  find("history-file").hidden = !history;
  find("save-history").onclick = () => saveFile(`${name}.jsonl`, history);
  dialog("report").showModal();
  find("report-frame").replaceChildren(frame);
}
