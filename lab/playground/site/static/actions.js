// The actions of the selected node or client. Buttons that replace each other share a data-key, and
// so the keyboard focus.

import { runStatement } from "./command.js";
import { find } from "./dom.js";
import { action, field, onSubmit, setOptions, tag, update } from "./render.js";
import { enqueue, linesOf, session } from "./session.js";

/** @import { Client, ClusterNode, View } from "./protocol.js" */

// A consumer has buttons for this many of its partitions.
const PARTITIONS_MAX = 4;

/** Returns the producers, the nodes and the consumers. @param {View} view */
export function machinesOf({ nodes, clients }) {
  const ofKind = (/** @type {string} */ kind) => clients.filter((client) => client.kind === kind);
  return [...ofKind("producer"), ...nodes, ...ofKind("consumer")];
}

/** Returns the kinds of a machine's faults. @param {View} view @param {string} name */
export function faultsOf(view, name) {
  return [...new Set(view.faults.filter(({ target }) => target === name).map(({ kind }) => kind))];
}

/**
 * Returns the cuts or messages between two machines, in either direction.
 * @template {{from: string, to: string}} T
 * @param {T[]} items @param {string} a @param {string} b
 */
export function between(items, a, b) {
  return items.filter(({ from, to }) => (from === a && to === b) || (from === b && to === a));
}

/** Reports whether a link is blocked. @param {View} view @param {string} a @param {string} b */
export const isCut = (view, a, b) => between(view.cuts, a, b).length > 0;

/**
 * Returns a machine's name for a statement. A name from `let` also holds with other seeds.
 * @param {View} view
 * @param {string} name
 */
export function targetOf({ aliases }, name) {
  return Object.keys(aliases).find((alias) => aliases[alias] === name) ?? name;
}

/** Returns the line that toggles a link. @param {View} view @param {string} a @param {string} b */
export function linkStatement(view, a, b) {
  const ends = [targetOf(view, a), targetOf(view, b)];
  return isCut(view, a, b) ? `heal between=${ends.join(",")}` : `cut ${ends.join(" ")}`;
}

/** Connects the form that produces records, and the button for the rarer actions. */
export function startActions() {
  find("toggle-more").onclick = () => {
    const hidden = find("more").toggleAttribute("hidden");
    find("toggle-more").ariaExpanded = String(!hidden);
  };
  onSubmit("produce", ({ submitter }) => {
    const verb = submitter?.getAttribute("value") ?? "produce";
    const start = `${verb} ${find("selected").textContent} ${field("topic").value}`;
    const values = field("values").value;
    enqueue(async () => {
      await runStatement(`${start} ${recordWords(values) || nextValue()}`);
      if (field("values").value === values) field("values").value = "";
    });
  });
}

/** Quotes what would otherwise be a comment, an option or a parameter. @param {string} text */
function recordWords(text) {
  const quote = (/** @type {string} */ word) =>
    /["'#$=]/.test(word) ? JSON.stringify(word) : word;
  return text
    .trim()
    .replace(/("(?:[^"\\]|\\.)*")(?!\S)|\S+/g, (word, quoted) => quoted ?? quote(word));
}

/** Returns a, b, ... z, a1, b1 and so on, by the number of records sent. */
function nextValue() {
  const letters = "abcdefghijklmnopqrstuvwxyz";
  const sent = session.view?.measures.sent ?? 0;
  return `${letters[sent % letters.length]}${Math.floor(sent / letters.length) || ""}`;
}

/** Shows a machine's actions. @param {View} view @param {ClusterNode | Client} machine */
export function showActions(view, machine) {
  const { name, status } = machine;
  const isClient = "kind" in machine;
  const running = status === "up" || status === "starting";
  const topics = [...Map.groupBy(view.partitions, ({ topic }) => topic)];
  const destinations = topics.flatMap(([topic, partitions]) =>
    partitions.length > 1 ? [topic, ...partitions.map((p) => p.name)] : topic,
  );
  find("selected").textContent = name;
  find("produce").hidden = !(
    isClient &&
    machine.kind === "producer" &&
    running &&
    topics.length > 0
  );
  field("values").placeholder = nextValue();
  setOptions("topic", destinations);

  const target = targetOf(view, name);
  const process = running
    ? action("Kill", `kill ${target}`, { class: "harm", "data-key": "process" })
    : action("Restart", `restart ${target}`, { class: "accent", "data-key": "process" });
  const isFaulty = running && faultsOf(view, name).length > 0;
  const heal = isFaulty && action("Heal", `heal ${target}`, { class: "accent" });
  if (isClient) {
    update("actions", ...(running ? clientActions(machine) : []), process, heal);
    update(
      "more",
      ...(running ? moreClientActions(view, machine) : []),
      ...setupActions(view, machine),
    );
  } else {
    update("actions", process, ...nodeActions(view, machine), heal);
    update("more", ...moreNodeActions(view, machine));
  }
}

/** @param {Client} client */
function clientActions({ name, kind, group, transactional_id, in_transaction = false }) {
  if (kind === "consumer") {
    return [
      action("Poll", `poll ${name}`, { class: "accent" }),
      action("Poll one", `poll ${name} max=1`),
      group && action("Commit offsets", `commit ${name}`),
      group && action("Leave group", `close ${name}`),
    ];
  }
  const transaction = tag(
    "div",
    { class: "joined", role: "group", "aria-label": "Transaction" },
    action("Begin", `begin ${name}`, { "aria-disabled": in_transaction }),
    action("Commit", `commit ${name}`, { "aria-disabled": !in_transaction }),
    action("Abort", `abort ${name}`, { "aria-disabled": !in_transaction }),
  );
  return [transactional_id && transaction];
}

/** @param {View} view @param {Client} client */
function moreClientActions(view, client) {
  const { name, kind, in_transaction } = client;
  const members = in_transaction ? view.clients.filter(({ group }) => group) : [];
  return [
    faultAction(view, name, "Pause", "pause"),
    faultAction(view, name, "Isolate", "isolate"),
    ...members.map((m) => action(`Send offsets of ${m.name}`, `send-offsets ${name} ${m.name}`)),
    ...(kind === "consumer" ? readActions(client) : []),
  ];
}

/** @param {Client} consumer */
function readActions({ name, assignment, positions }) {
  const perPartition = assignment.slice(0, PARTITIONS_MAX).flatMap((partition) => {
    const position = positions[partition] ?? 0;
    const attributes = { "data-key": `seek ${partition}`, "aria-disabled": position === 0 };
    return [
      action(`Seek back in ${partition}`, `seek ${name} ${partition} ${position - 1}`, attributes),
      action(`End offset of ${partition}`, `end-offset ${name} ${partition}`),
    ];
  });
  return [
    action("Fetch one", `poll ${name} max=1 process=false`),
    action("Process", `process ${name}`),
    ...perPartition,
  ];
}

/** Returns the buttons that use a client's declaration. @param {View} view @param {Client} client */
function setupActions({ clients }, { name, kind }) {
  const lines = linesOf(session.work.text).map((line) => line.trim().split(/\s+/));
  const index = lines.findIndex((words) => words[0] === kind && words[1] === name);
  if (index < 0) return []; // the name comes from a parameter
  let number = 2;
  while (clients.some((other) => other.name === `${name}${number}`)) number++;
  const copy = lines[index].with(1, `${name}${number}`).join(" ");
  return [
    action("Start another instance", copy, { "data-key": "copy" }),
    tag("button", { "data-options": index + 1, "data-key": "options" }, "Options…"),
  ];
}

/** @param {View} view @param {ClusterNode} node */
function nodeActions(view, { name, status }) {
  return [
    faultAction(view, name, "Power loss", "power-loss"),
    status !== "down" && faultAction(view, name, "Stop", "stop"),
    status !== "down" && faultAction(view, name, "Pause", "pause"),
    view.nodes.length > 1 && faultAction(view, name, "Isolate", "isolate"),
  ];
}

/** @param {View} view @param {ClusterNode} node */
function moreNodeActions(view, { name, broker }) {
  const peers = [...view.nodes, ...(broker ? view.clients : [])].map((peer) => peer.name);
  const links = peers
    .filter((peer) => peer !== name)
    .map((peer) => {
      const label = `${isCut(view, name, peer) ? "Heal" : "Cut"} link to ${peer}`;
      return action(label, linkStatement(view, name, peer), { "data-key": peer });
    });
  return [
    faultAction(view, name, "Stall disk", "stall"),
    faultAction(view, name, "Wipe disk", "wipe"),
    ...links,
  ];
}

/** @param {View} view @param {string} name @param {string} label @param {string} kind */
function faultAction(view, name, label, kind) {
  const active = faultsOf(view, name).includes(kind);
  const line = `${kind} ${targetOf(view, name)}`;
  return action(label, line, { class: "harm", "aria-disabled": active });
}
