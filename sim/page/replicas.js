// The table of a partition's replicas: one row for each, with its log on a shared offset axis.

import { div, element, find } from "./dom.js";
import { brokerName, cursor, divergesAt, epochColour, Kind, Status, spansOf } from "./history.js";

/** @import { Replica, Span, State } from "./history.js" */

// The preferred width of one offset, and the least at which offsets are drawn one by one.
const CELL_PIXELS = 28;
const CELL_PIXELS_MIN = 15;

// The visible offsets [low, high), and the width of one in pixels.
const axis = { low: 0, high: 0, cell: CELL_PIXELS };

/** Draws the replicas. @param {State} state @param {boolean} whole Show all offsets. */
export function drawReplicas(state, whole) {
  const open = [...state.replicas.values()].filter((r) => r.status === Status.open);
  const brokers = [
    ...new Set([...(state.assignment?.replicas ?? []), ...open.map((r) => r.broker)]),
  ];
  brokers.sort((a, b) => a - b);
  fitAxis(
    brokers.flatMap((id) => state.replicas.get(id) ?? []),
    whole,
  );
  find("offsets").replaceChildren(...(brokers.length > 0 ? axisLabels() : []));
  find("replicas").replaceChildren(...brokers.map((id) => replicaRow(id, state)));
}

/**
 * Chooses the visible offsets. The axis stays still while it can, so that steps are comparable.
 * @param {Replica[]} replicas
 * @param {boolean} whole
 */
function fitAxis(replicas, whole) {
  const width = Math.max(find("offsets").clientWidth, 200);
  const step = cursor.partition.steps[cursor.index];
  const changed = replicas.find((r) => r.broker === step?.r?.[0]);
  let wanted = replicas.flatMap((r) => [whole ? r.start : r.end, r.end]);
  if (changed?.removed) {
    const removed = [changed.removed.start, changed.removed.end];
    wanted = whole || step.k === Kind.change ? [...wanted, ...removed] : removed;
  }
  if (wanted.length === 0) wanted = [0];
  const low = Math.min(...wanted);
  const high = Math.max(...wanted);
  const span = Math.max(Math.floor(width / CELL_PIXELS), Math.ceil((high - low) * 1.25));
  const fits = Math.max(0, low - 2) >= axis.low && high < axis.high;
  if (!fits || axis.high - axis.low > span * 1.2 || width / (axis.high - axis.low) > 40) {
    axis.low = Math.max(0, low - Math.floor((span - (high - low)) / 2));
    axis.high = axis.low + span;
  }
  axis.cell = width / (axis.high - axis.low);
}

function axisLabels() {
  const rough = Math.max(1, (String(axis.high).length * 7 + 12) / axis.cell);
  const power = 10 ** Math.floor(Math.log10(rough));
  const every = ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10) * power;
  const first = Math.ceil(axis.low / every) * every;
  return Array.from(
    { length: Math.ceil((axis.high - first) / every) },
    (_, i) => first + i * every,
  ).flatMap((offset) => onAxis("tick", offset, offset + 1, String(offset)));
}

/**
 * Returns an element that covers the visible part of [start, end), or none.
 * @param {string} classes
 * @param {number} start
 * @param {number} end
 */
function onAxis(classes, start, end, text = "") {
  const low = Math.max(start, axis.low);
  const high = Math.min(end, axis.high);
  if (low >= high) return [];
  const part = div(classes, text);
  part.style.left = `${(100 * (low - axis.low)) / (axis.high - axis.low)}%`;
  part.style.width = `${(100 * (high - low)) / (axis.high - axis.low)}%`;
  return [part];
}

/** @param {number} id @param {State} state */
function replicaRow(id, state) {
  const replica = state.replicas.get(id);
  const role = roleOf(replica, state);
  const badges = [div(`badge ${role.replace(" ", "-")}`, role)];
  if (state.assignment?.isr.includes(id)) badges.push(div("badge isr", "ISR"));
  if (state.assignment?.elr.includes(id)) badges.push(div("badge", "ELR"));
  const name = element("th", brokerName(id), div("badges", ...badges));
  name.scope = "row";
  const offsets = [replica?.highWatermark, replica?.flushed, replica?.end];
  const row = element(
    "tr",
    name,
    element("td", replica ? logTrack(replica, state) : div("track")),
    ...offsets.map((offset) => element("td", String(offset ?? "–"))),
  );
  row.classList.toggle("inactive", replica?.status !== Status.open);
  row.classList.toggle("changed", cursor.partition.steps[cursor.index]?.r?.[0] === id);
  return row;
}

/** @param {Replica | undefined} replica @param {State} state */
function roleOf(replica, { assignment }) {
  if (!replica) return "no log";
  if (replica.status !== Status.open) return ["", "down", "starting", "offline"][replica.status];
  const elected = assignment?.leader === replica.broker;
  if (replica.leader === replica.broker) return elected ? "leader" : "stale leader";
  if (elected) return "elected";
  return replica.leader < 0 ? "waiting" : "follower";
}

/** @param {Span} span */
function describeSpan({ epoch, start, end }) {
  const offsets = end > start + 1 ? `offsets ${start}–${end - 1}` : `offset ${start}`;
  return `${offsets} in ${epoch < 0 ? "an unknown epoch" : `epoch ${epoch}`}`;
}

/** @param {Replica} replica @param {State} state */
function logTrack(replica, state) {
  const { start, end, highWatermark, removed } = replica;
  const spans = spansOf(replica);
  const track = div(
    "track",
    ...spans.flatMap((span) => records("record", span)),
    ...onAxis("unflushed", Math.max(start, replica.flushed), end),
    ...onAxis("diverging", divergesAt(replica, state), end),
    ...onAxis("watermark", highWatermark, highWatermark + 1),
  );
  if (end < axis.low) track.append(div("beyond left", `← ends at ${end}`));
  if (end > axis.high) track.append(div("beyond right", `to ${end} →`));
  let label = spans.map(describeSpan).join(", ") || "empty log";
  if (removed) {
    const verb = removed.kind === Kind.loss ? "lost" : "truncated";
    // Once new records take its offsets, the removed suffix moves below them.
    const classes = end > removed.start ? "record removed replaced" : "record removed";
    track.prepend(...spansOf(removed).flatMap((span) => records(classes, span)));
    if (end <= removed.start) track.append(...onAxis("caption", removed.start, removed.end, verb));
    label += `; ${verb}: ${spansOf(removed).map(describeSpan).join(", ")}`;
  }
  track.setAttribute("role", "img");
  track.setAttribute("aria-label", label);
  return track;
}

/**
 * Draws an epoch's offsets: one cell for each if there is room, and one bar otherwise.
 * @param {string} classes
 * @param {Span} span
 */
function records(classes, { epoch, start, end }) {
  const low = Math.max(start, axis.low);
  const length = Math.max(0, Math.min(end, axis.high) - low);
  const ranges =
    axis.cell < CELL_PIXELS_MIN
      ? [[start, end]]
      : Array.from({ length }, (_, i) => [low + i, low + i + 1]);
  const pixels = (axis.cell * length) / ranges.length;
  const name = epoch < 0 ? "?" : String(epoch);
  const text = pixels > 70 ? `epoch ${name}` : pixels >= CELL_PIXELS_MIN ? name : "";
  return ranges.flatMap(([first, last]) =>
    onAxis(classes, first, last, text).map((cell) => {
      cell.style.setProperty("--epoch", `var(--${epochColour(epoch)})`);
      cell.title = describeSpan({ epoch, start: first, end: last });
      return cell;
    }),
  );
}
