// The table of a partition's replicas: one row for each, with its log on a shared offset axis.

import { div, element } from "./dom.js";
import {
  acknowledgedIn,
  brokerName,
  divergesAt,
  epochColour,
  Kind,
  Status,
  spansOf,
} from "./logs.js";

/** @import { Replica, Span, State } from "./logs.js" */

/**
 * The visible offsets [low, high), and the width of one in pixels.
 * @typedef {{low: number, high: number, cell: number}} Axis
 */

// The least width at which offsets are drawn one by one.
const CELL_PIXELS_MIN = 15;

/** Returns the brokers that have or should have a replica. @param {State} state */
export function brokersOf(state) {
  const open = [...state.replicas.values()].filter((r) => r.status === Status.open);
  const brokers = new Set([...(state.assignment?.replicas ?? []), ...open.map((r) => r.broker)]);
  return [...brokers].sort((a, b) => a - b);
}

/** Returns the offsets for the table's header. @param {Axis} axis */
export function axisLabels(axis) {
  const rough = Math.max(1, (axis.high.toFixed().length * 7 + 12) / axis.cell);
  const power = 10 ** Math.floor(Math.log10(rough));
  const every = ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10) * power;
  const first = Math.ceil(axis.low / every) * every;
  return Array.from(
    { length: Math.ceil((axis.high - first) / every) },
    (_, i) => first + i * every,
  ).flatMap((offset) => onAxis(axis, "tick", offset, offset + 1, String(offset)));
}

/**
 * Returns an element that covers the visible part of [start, end), or none.
 * @param {Axis} axis
 * @param {string} classes
 * @param {number} start
 * @param {number} end
 */
export function onAxis(axis, classes, start, end, text = "") {
  const low = Math.max(start, axis.low);
  const high = Math.min(end, axis.high);
  if (low >= high) return [];
  const part = div(classes, text);
  part.style.left = `${(100 * (low - axis.low)) / (axis.high - axis.low)}%`;
  part.style.width = `${(100 * (high - low)) / (axis.high - axis.low)}%`;
  return [part];
}

/**
 * Returns a broker's row.
 * @param {number} id
 * @param {State} state
 * @param {(replica: Replica) => HTMLElement} drawLog
 */
export function replicaRow(id, state, drawLog) {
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
    element("td", replica ? drawLog(replica) : div("track")),
    ...offsets.map((offset) => element("td", String(offset ?? "–"))),
  );
  row.classList.toggle("inactive", replica?.status !== Status.open);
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

/**
 * Draws a log of which only the offsets and epochs are known.
 * @param {Axis} axis
 * @param {Replica} replica
 * @param {State} state
 */
export function logTrack(axis, replica, state) {
  const { start, end, highWatermark, removed } = replica;
  const spans = spansOf(replica);
  const acknowledged = spans.flatMap((span) => acknowledgedIn(span, state));
  const track = div(
    "track",
    ...spans.flatMap((span) => records(axis, "record", span)),
    ...onAxis(axis, "unflushed", Math.max(start, replica.flushed), end),
    ...onAxis(axis, "diverging", divergesAt(replica, state), end),
    ...acknowledged.flatMap((span) => checkMarks(axis, "acknowledged", span)),
    ...onAxis(axis, "watermark", highWatermark, highWatermark + 1),
  );
  if (end < axis.low) track.append(div("beyond left", `← ends at ${end}`));
  if (end > axis.high) track.append(div("beyond right", `to ${end} →`));
  let label = spans.map(describeSpan).join(", ") || "empty log";
  if (acknowledged.length > 0) {
    label += `; acknowledged: ${acknowledged.map(describeSpan).join(", ")}`;
  }
  if (removed) {
    const verb = removed.kind === Kind.loss ? "lost" : "truncated";
    // Once new records take its offsets, the removed suffix moves below them.
    const classes = end > removed.start ? "record removed replaced" : "record removed";
    track.prepend(...spansOf(removed).flatMap((span) => records(axis, classes, span)));
    const promised = spansOf(removed).flatMap((span) => acknowledgedIn(span, state));
    const total = promised.reduce((sum, span) => sum + span.end - span.start, 0);
    const warning = total > 0 ? ` (${total} acknowledged)` : "";
    if (end <= removed.start) {
      track.append(...promised.flatMap((span) => checkMarks(axis, "acknowledged broken", span)));
      track.append(...onAxis(axis, "caption", removed.start, removed.end, verb + warning));
    }
    label += `; ${verb}: ${spansOf(removed).map(describeSpan).join(", ")}${warning}`;
  }
  track.setAttribute("role", "img");
  track.setAttribute("aria-label", label);
  return track;
}

/**
 * Draws an epoch's offsets.
 * @param {Axis} axis
 * @param {string} classes
 * @param {Span} span
 */
function records(axis, classes, { epoch, start, end }) {
  const ranges = cellsOf(axis, start, end);
  const length = Math.min(end, axis.high) - Math.max(start, axis.low);
  const pixels = (axis.cell * length) / ranges.length;
  const name = epoch < 0 ? "?" : String(epoch);
  const text = pixels > 70 ? `epoch ${name}` : pixels >= CELL_PIXELS_MIN ? name : "";
  return ranges.flatMap(([first, last]) =>
    onAxis(axis, classes, first, last, text).map((cell) => {
      cell.style.setProperty("--epoch", `var(--${epochColour(epoch)})`);
      cell.title = describeSpan({ epoch, start: first, end: last });
      return cell;
    }),
  );
}

/** @param {Axis} axis @param {string} classes @param {Span} span */
function checkMarks(axis, classes, { start, end }) {
  const shape = axis.cell < CELL_PIXELS_MIN ? `${classes} bar` : classes;
  return cellsOf(axis, start, end).flatMap(([first, last]) => onAxis(axis, shape, first, last));
}

/**
 * Divides [start, end) into one cell for each visible offset if they fit, and one bar otherwise.
 * @param {Axis} axis
 * @param {number} start
 * @param {number} end
 */
function cellsOf(axis, start, end) {
  if (axis.cell < CELL_PIXELS_MIN) return [[start, end]];
  const low = Math.max(start, axis.low);
  const length = Math.max(0, Math.min(end, axis.high) - low);
  return Array.from({ length }, (_, i) => [low + i, low + i + 1]);
}
