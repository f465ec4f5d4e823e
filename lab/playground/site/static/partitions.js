// Each partition's replicas, in the stepper's table but with the records' contents.

import { div, find } from "./dom.js";
import { brokerName, epochColour, Status } from "./logs.js";
import { action, badge, onClick, tag, update } from "./render.js";
import { axisLabels, brokersOf, onAxis, replicaRow } from "./replicas.js";
import { onChange, session } from "./session.js";

/** @import { State } from "./logs.js" */
/** @import { LogRecord, LostRecord, Partition, Replica } from "./protocol.js" */
/** @import { Axis } from "./replicas.js" */

const EXPANDED_AT_FIRST = 4;
const CELL_PIXELS_MIN = 40;
const CELL_PIXELS_MAX = 104;
const CHARACTER_PIXELS = 7.3;
const SHORT_OFFSET_MAX = 999;
// The axis extends this far into one more offset, for a high watermark at the end of a full track.
const OVERHANG = 0.02;

/** The partitions that the reader has expanded or collapsed. @type {Set<string>} */
const toggled = new Set();
/** How many screens each partition is paged back from its end. @type {Map<string, number>} */
const pages = new Map();
let trackPixels = 400;

/** Connects the panel. */
export function startPartitions() {
  onChange(() => {
    pages.clear();
    showPartitions();
  });
  onClick("toggle", (name) => {
    if (!toggled.delete(name)) toggled.add(name);
    showPartitions();
  });
  onClick("earlier", (name) => turnPage(name, 1));
  onClick("later", (name) => turnPage(name, -1));
  new ResizeObserver(() => requestAnimationFrame(fitTracks)).observe(find("partitions"));
}

function fitTracks() {
  const pixels = document.querySelector(".offsets")?.clientWidth;
  if (!pixels || pixels === trackPixels) return;
  trackPixels = pixels;
  showPartitions();
}

/** @param {string} name @param {number} distance */
function turnPage(name, distance) {
  pages.set(name, (pages.get(name) ?? 0) + distance);
  showPartitions();
}

function showPartitions() {
  const partitions = session.view?.partitions ?? [];
  find("logs").hidden = partitions.length === 0;
  update("partitions", ...partitions.map(partitionBlock));
}

const idOf = (/** @type {string} */ node) => Number(node.split("-")[1] ?? -1);

/** @param {Partition} partition @param {number} index */
function partitionBlock(partition, index) {
  const { name, leader, leader_epoch, isr } = partition;
  const expanded = toggled.has(name) ? index >= EXPANDED_AT_FIRST : index < EXPANDED_AT_FIRST;
  const lost = session.view?.lost.filter((record) => record.partition === name) ?? [];
  const axis = axisOf(partition, lost);
  const isPaged = Boolean(pages.get(name));
  const members = isr.map(idOf).sort((a, b) => a - b);
  const pager = div(
    "joined",
    pageButton("earlier", "‹ Earlier", name, axis.low > 0),
    pageButton("later", "Later ›", name, isPaged),
  );
  const heading = tag(
    "div",
    { class: "facts" },
    tag("button", { "data-toggle": name, "data-key": name, "aria-expanded": expanded }, name),
    fact("leader", leader || "none"),
    fact("epoch", leader_epoch),
    fact("ISR", members.join(", ") || "empty"),
    ...partitionActions(partition),
    expanded && (axis.low > 0 || isPaged) && pager,
  );
  return tag("div", { class: "partition" }, heading, expanded && table(partition, lost, axis));
}

/** @param {Partition} partition */
function partitionActions({ name, topic, leader, replicas }) {
  const hasKeys = replicas.some(({ records }) => records.some(({ key }) => key));
  return [
    !leader && action("Unclean election", `elect ${name} unclean`, { class: "harm" }),
    hasKeys && action("Compact", `compact ${topic}`, { "data-key": `compact ${name}` }),
  ];
}

/** @param {string} name @param {string | number} value */
const fact = (name, value) => tag("span", {}, `${name} `, tag("b", {}, String(value)));

/** @param {string} way @param {string} label @param {string} name @param {boolean} enabled */
function pageButton(way, label, name, enabled) {
  const attributes = { [`data-${way}`]: name, "data-key": `${way} ${name}` };
  return tag("button", { ...attributes, "aria-disabled": !enabled }, label);
}

/** @param {Axis} axis @param {number} offset */
const fits = (axis, offset) => offset + 1 <= axis.high;

/** Chooses the last offsets that fit. @param {Partition} partition @param {LostRecord[]} lost */
function axisOf({ name, replicas }, lost) {
  const records = [...replicas.flatMap((r) => r.records), ...lost];
  const longest = Math.max(0, ...records.map((record) => labelOf(record).length));
  const end = Math.max(
    0,
    ...replicas.map((r) => r.log_end_offset),
    ...lost.map((r) => r.offset + 1),
  );
  const wanted = Math.max(CELL_PIXELS_MIN, longest * CHARACTER_PIXELS + 8);
  const cells = Math.max(3, Math.floor(trackPixels / Math.min(wanted, CELL_PIXELS_MAX)));
  const low = Math.max(0, end - cells - (pages.get(name) ?? 0) * (cells - 1));
  return { low, high: low + cells + OVERHANG, cell: trackPixels / cells };
}

/** @param {Partition} partition @param {LostRecord[]} lost @param {Axis} axis */
function table(partition, lost, axis) {
  const state = stateOf(partition);
  const tracks = new Map(partition.replicas.map((r) => [r.node, track(axis, r)]));
  const rows = brokersOf(state).map((id) =>
    replicaRow(id, state, () => tracks.get(brokerName(id)) ?? div("track")),
  );
  const labels = axisLabels(axis).filter((label) => fits(axis, Number(label.textContent)));
  const isLong = partition.replicas.some((r) => r.log_end_offset > SHORT_OFFSET_MAX);
  const titles = [
    "Offset",
    div("offsets", ...labels),
    tag("abbr", { title: "High watermark" }, "HW"),
    "Flushed",
    tag("abbr", { title: "Log end offset" }, "End"),
  ];
  return tag(
    "table",
    { class: isLong ? "replicas long" : "replicas", "aria-label": partition.name },
    tag("thead", {}, tag("tr", {}, ...titles.map((title) => tag("th", {}, title)))),
    tag("tbody", {}, ...rows, lost.length > 0 && lostRow(axis, lost)),
  );
}

/** Converts a partition to the stepper's form. @param {Partition} partition @returns {State} */
function stateOf(partition) {
  const leader = idOf(partition.leader);
  const statuses = { ...Status, up: Status.open, offline: Status.closed };
  const replicas = new Map();
  for (const r of partition.replicas) {
    const broker = idOf(r.node);
    const followed = leader === broker ? -1 : leader;
    replicas.set(broker, {
      broker,
      status: statuses[r.status],
      leader: r.role === "leader" ? broker : followed,
      highWatermark: r.high_watermark,
      flushed: r.flushed_offset,
      end: r.log_end_offset,
    });
  }
  const assignment = {
    leader,
    epoch: partition.leader_epoch,
    replicas: [...replicas.keys()],
    isr: partition.isr.map(idOf),
    elr: partition.elr.map(idOf),
  };
  return { assignment, replicas, acknowledged: [] };
}

/** @param {Axis} axis @param {Replica} replica */
function track(axis, replica) {
  const { log_start_offset: start, log_end_offset: end, high_watermark: watermark } = replica;
  const stable = replica.last_stable_offset;
  const cells = replica.records.flatMap((record) => recordCell(axis, record));
  const known = replica.omitted > 0 ? (replica.records[0]?.offset ?? end) : start;
  const title = `high watermark ${watermark}, flushed ${replica.flushed_offset}, log end ${end}`;
  const label = cells.map((cell) => cell.title).join("; ") || "no records shown";
  const isBlocked = replica.role === "leader" && stable >= 0 && stable < watermark;
  return tag(
    "div",
    { class: "track", role: "img", "aria-label": label, title },
    ...onAxis(axis, "gap", 0, start, "deleted"),
    ...onAxis(axis, "gap", start, known, `${replica.omitted} more`),
    ...cells,
    ...onAxis(axis, "watermark", watermark, watermark + 1),
    ...(isBlocked ? onAxis(axis, "caption", stable, stable + 1, "↑ last stable offset") : []),
    watermark < axis.low && div("beyond left", `← high watermark ${watermark}`),
    end < axis.low && div("gap", `← ends at ${end}`),
  );
}

/** @param {Partial<LogRecord>} record */
function labelOf({ control, corrupt, key, value = "", tombstone }) {
  if (corrupt) return "corrupt";
  return control ?? (key ? `${key}:` : "") + (tombstone ? "null" : value);
}

/** @param {Axis} axis @param {LogRecord} record */
function recordCell(axis, record) {
  const { offset, epoch, control, transaction } = record;
  const [cell] = onAxis(axis, "record", offset, offset + 1);
  if (!cell || !fits(axis, offset)) return [];
  const marks = [
    record.acknowledged && "acknowledged",
    !record.flushed && "unflushed",
    record.diverged && "diverging",
    record.corrupt && "corrupt",
    control && "marker",
  ].flatMap((mark) => mark || []);
  cell.classList.add(...marks);
  cell.classList.toggle("aborted", transaction === "aborted");
  cell.style.setProperty("--epoch", `var(--${epochColour(epoch)})`);
  const note = transaction && transaction !== "committed" ? transaction : `e${epoch}`;
  cell.append(tag("span", {}, labelOf(record)), tag("small", {}, note));
  const facts = [
    `${labelOf(record)} at offset ${offset}`,
    `epoch ${epoch}`,
    ...marks,
    transaction && `transaction ${transaction}`,
    record.producer && `from ${record.producer}`,
  ];
  cell.title = facts.filter(Boolean).join(", ");
  return [cell];
}

/** @param {Axis} axis @param {LostRecord[]} lost */
function lostRow(axis, lost) {
  const visible = lost.filter(({ offset }) => fits(axis, offset));
  // Records of different epochs can be lost at the same offset.
  const cells = [...Map.groupBy(visible, (record) => record.offset)].flatMap(([offset, records]) =>
    onAxis(axis, "record removed acknowledged broken", offset, offset + 1).map((cell) => {
      cell.title = records.map(labelOf).join(",");
      cell.append(tag("span", {}, cell.title));
      return cell;
    }),
  );
  const label = lost.map(labelOf).join(", ");
  return tag(
    "tr",
    { class: "lost" },
    tag("th", { scope: "row" }, "Lost", div("badges", badge("was acknowledged", "offline"))),
    tag(
      "td",
      {},
      tag(
        "div",
        { class: "track", role: "img", "aria-label": label },
        ...cells,
        cells.length === 0 && div("gap", `${lost.length}: ${label.slice(0, 30)}`),
      ),
    ),
  );
}
