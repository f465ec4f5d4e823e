// The diagram of nodes, clients, links and messages, and the selection in it.

import {
  between,
  faultsOf,
  isCut,
  linkStatement,
  machinesOf,
  showActions,
  targetOf,
} from "./actions.js";
import { find } from "./dom.js";
import { arrow, nameOf, setBoxes } from "./motion.js";
import { badge, focusKey, onClick, tag, update, withAttributes } from "./render.js";
import { onChange, session } from "./session.js";
import { tabStore } from "./storage.js";

/** @import { Client, ClusterNode, Message, View } from "./protocol.js" */
/** @import { Box, Point } from "./motion.js" */

// In pixels. The sizes include the space around a box.
const NODE_WIDTH = 148;
const CLIENT_WIDTH = 112;
const ROW_HEIGHT = 70;
const MARGIN = 42;
const SPAN_MIN = 104;
const REACH_MAX = 400;
const RADIUS = 210;
const RADIUS_PER_NODE = 32;
const SIDE_BY_SIDE_WIDTH = 540;

/** @type {Record<string, string | undefined>} */
const faultLabels = { isolate: "isolated", pause: "paused", stall: "disk stalled" };

let chosen = tabStore.get("selected", "");

/** Connects the diagram. */
export function startCluster() {
  onChange(showCluster);
  onClick("select", select);
  new ResizeObserver(() => requestAnimationFrame(showCluster)).observe(find("stage"));
  find("cluster").onkeydown = (event) => {
    const distance = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[event.key];
    if (!distance || event.altKey || !session.view) return;
    event.preventDefault();
    const names = machinesOf(session.view).map(({ name }) => name);
    const index = names.indexOf(selectedIn(session.view).name) + distance;
    select(names[(index + names.length) % names.length]);
    focusSelected();
  };
}

/** Focuses the selected node or client. */
export function focusSelected() {
  if (session.view) focusKey("cluster", selectedIn(session.view).name);
  document.activeElement?.scrollIntoView({ block: "nearest" });
}

/** @param {View} view */
function selectedIn(view) {
  const machines = machinesOf(view);
  return machines.find(({ name }) => name === chosen) ?? machines[0];
}

/** @param {string} name */
function select(name) {
  chosen = name;
  tabStore.set("selected", name);
  showCluster();
}

function showCluster() {
  const { view } = session;
  if (!view) return;
  const selected = selectedIn(view);
  const { points, height } = arrange(view, find("diagram").clientWidth);
  const at = (/** @type {string} */ name) => points.get(name) ?? { x: 0, y: 0 };
  const boxes = machinesOf(view).map((m) => put(machineBox(view, m, m === selected), at(m.name)));
  const links = linksOf(view);
  const lines = shape("svg", { "aria-hidden": true });
  lines.append(...links.map(([a, b]) => linkLine(view, a, b, at(a), at(b))));
  const labels = links.map(([a, b]) => linkLabel(view, a, b, at(a), at(b)));
  find("cluster").style.height = `${height}px`;
  update("cluster", lines, ...boxes, ...labels);
  showActions(view, selected);
  setBoxes(measureBoxes());
}

function measureBoxes() {
  /** @type {Map<string, Box>} */
  const boxes = new Map();
  for (const box of find("cluster").querySelectorAll("button")) {
    const { offsetLeft: x, offsetTop: y, offsetWidth: width, offsetHeight: height } = box;
    boxes.set(box.dataset.key ?? "", { x, y, width, height });
  }
  return boxes;
}

/**
 * Puts the nodes on a ring, with the clients on both sides or, in a narrow diagram, above it.
 * @param {View} view
 * @param {number} width
 */
function arrange({ nodes, clients }, width) {
  const beside = width >= SIDE_BY_SIDE_WIDTH;
  const perRow = beside
    ? 2
    : Math.max(1, Math.min(clients.length, Math.floor(width / CLIENT_WIDTH)));
  const clientRows = Math.ceil(clients.length / perRow);
  const nodeRows = Math.floor(nodes.length / 2) + 1;
  const rows = Math.max(nodeRows, beside ? clientRows : 0);
  // The centres of the ring's first and last rows are at top and top + span.
  const top = MARGIN + (beside ? 0 : clientRows * ROW_HEIGHT);
  const span = Math.max((rows - 1) * ROW_HEIGHT, nodeRows > 1 ? SPAN_MIN : 0);
  // One row of clients fits beside the top node, and leaves the ring the whole width.
  const reserved = beside && clientRows > 1 ? CLIENT_WIDTH : 0;
  const wanted = Math.max(RADIUS, nodes.length * RADIUS_PER_NODE);
  const radius = Math.min(wanted, (width - NODE_WIDTH) / 2 - reserved);
  const reach = Math.min((width - CLIENT_WIDTH) / 2, REACH_MAX);
  const columnStep = (2 * reach) / Math.max(1, perRow - 1);
  const rowStep = beside ? span / Math.max(1, clientRows - 1) : ROW_HEIGHT;

  /** @type {Map<string, Point>} */
  const points = new Map();
  for (const [i, { name }] of nodes.entries()) {
    const { x, y } = onRing(i, nodes.length);
    const offset = Math.sign(x) * Math.max(Math.abs(x) * radius, NODE_WIDTH / 2);
    points.set(name, { x: width / 2 + offset, y: top + y * span });
  }
  for (const [i, { name }] of clients.entries()) {
    const x = width / 2 - reach + (i % perRow) * columnStep;
    points.set(name, { x, y: MARGIN + Math.floor(i / perRow) * rowStep });
  }
  return { points, height: top + span + MARGIN };
}

/**
 * Returns x in [-1, 1] and y in [0, 1]. Rows are evenly spaced, so that boxes cannot overlap.
 * @param {number} index
 * @param {number} count
 */
function onRing(index, count) {
  if (count < 3) return { x: 0, y: count === 1 ? 0.5 : index };
  const row = Math.ceil(index / 2);
  const bulge = count === 3 ? row : Number(Math.sin((2 * Math.PI * row) / count).toFixed(3));
  return { x: index % 2 === 1 ? -bulge : bulge, y: row / Math.floor(count / 2) };
}

/** @param {HTMLElement} box @param {Point} point */
function put(box, { x, y }) {
  box.style.left = `${Math.round(x)}px`;
  box.style.top = `${Math.round(y)}px`;
  return box;
}

/** @param {View} view @param {ClusterNode | Client} machine @param {boolean} selected */
function machineBox(view, machine, selected) {
  const { name, status } = machine;
  const isClient = "kind" in machine;
  const down = status === "down" || status === "closed";
  const faults = faultsOf(view, name).flatMap((kind) => faultLabels[kind] ?? []);
  const roles = isClient ? clientBadges(machine) : nodeBadges(view, machine);
  const badges = [
    ...(down ? [badge(status, "down")] : roles),
    ...faults.map((f) => badge(f, "warning")),
  ];
  const attributes = {
    class: `machine${isClient ? " client" : ""}${down ? " down" : ""}`,
    title: isClient ? `${machine.kind} ${name}, last error: ${machine.error ?? "none"}` : undefined,
    "data-select": name,
    "data-key": name,
    "aria-pressed": selected,
    tabindex: selected ? 0 : -1,
  };
  const alias = targetOf(view, name);
  return tag(
    "button",
    attributes,
    tag("b", {}, name, alias !== name && ` (${alias})`),
    tag("span", { class: "badges" }, ...badges),
    status === "up" && voterBadge(view, name),
  );
}

/** Shows a voter's own view of the quorum. @param {View} view @param {string} name */
function voterBadge({ nodes, quorum }, name) {
  const voter = quorum.voters.find(({ node }) => node === name);
  if (!voter || nodes.length === 1) return undefined;
  const epoch = `epoch ${voter.epoch}`;
  if (name === quorum.leader) return badge(`controller, ${epoch}`, "voter good");
  if (voter.role === "leader") return badge(`stale controller, ${epoch}`, "voter offline");
  if (voter.role === "follower") return badge(`voter, ${epoch}`, "voter");
  return badge(`${voter.role}, ${epoch}`, "voter warning");
}

/** @param {Client} client */
function clientBadges({ kind, acks, pending, error = "none" }) {
  if (pending > 0) return [badge(`${pending} pending`, "warning")];
  if (error !== "none") return [badge("error", "offline")];
  return [badge(acks ? `acks=${acks}` : kind, "plain")];
}

/** @param {View} view @param {ClusterNode} node */
function nodeBadges({ partitions }, { name, status, fenced, broker, rack }) {
  const led = partitions.filter((p) => p.leader === name).length;
  return [
    status === "starting" && badge("starting", "starting"),
    led > 0 && badge(partitions.length > 1 ? `leads ${led}` : "leader", "leader"),
    broker && fenced && badge("fenced", "offline"),
    rack && badge(`rack ${rack}`),
  ];
}

/** Returns the pairs of machines that can exchange messages. @param {View} view */
function linksOf(view) {
  const names = view.nodes.map(({ name }) => name);
  const brokers = view.nodes.filter((node) => node.broker);
  const inner = names.flatMap((a, i) => names.slice(i + 1).map((b) => [a, b]));
  const outer = view.clients.flatMap((client) => brokers.map(({ name }) => [client.name, name]));
  return [...outer, ...inner];
}

/** @param {string} name @param {import("./render.js").Attributes} attributes */
function shape(name, attributes) {
  return withAttributes(document.createElementNS("http://www.w3.org/2000/svg", name), attributes);
}

/** @param {View} view @param {string} a @param {string} b @param {Point} from @param {Point} to */
function linkLine(view, a, b, from, to) {
  const ends = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
  const statement = linkStatement(view, a, b);
  const title = shape("title", {});
  title.append(statement);
  const link = shape("g", { class: "link", "data-line": statement });
  link.classList.toggle("cut", isCut(view, a, b));
  link.classList.toggle(
    "client",
    view.clients.some(({ name }) => name === a),
  );
  link.append(title, shape("line", ends), shape("line", { ...ends, class: "target" }));
  return link;
}

/**
 * Labels a link with its cut or its oldest held message. The list of messages has the others.
 * @param {View} view @param {string} a @param {string} b @param {Point} from @param {Point} to
 */
function linkLabel(view, a, b, from, to) {
  const cuts = between(view.cuts, a, b);
  const messages = between(view.messages, a, b).filter((m) => m.held);
  const message = messages.at(0);
  const arrowFrom = (/** @type {string} */ sender) =>
    sender === a ? arrow(from, to) : arrow(to, from);
  // Links cross at their middles, where a label would be ambiguous.
  let share = view.clients.some(({ name }) => name === a) ? 0.42 : 0.5;
  if (from.x === to.x) share = 0.68;
  const middle = { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share };
  if (cuts.length > 0) {
    const direction = cuts.length === 1 && arrowFrom(cuts[0].from);
    return put(tag("span", { class: "packet break", "aria-hidden": true }, "✕", direction), middle);
  }
  return message && put(packet(message, arrowFrom(message.from), messages.length - 1), middle);
}

/** @param {Message} message @param {HTMLElement} pointer @param {number} others */
function packet(message, pointer, others) {
  const attributes = { class: "packet held", "aria-hidden": true };
  return tag("span", attributes, pointer, `held: ${nameOf(message)}`, others > 0 && ` +${others}`);
}
