// The history of each partition, and the cursor into it. partitions.go defines the JSON.

import { run } from "./model.js";

/**
 * @typedef {{leader: number, epoch: number, replicas: number[], isr: number[], elr: number[]}}
 *   Assignment
 * @typedef {{t: number, k: number, x: number, y: number, a?: Assignment, r?: number[],
 *   e?: number[][]}} Step
 * @typedef {{name: string, steps: Step[]}} Partition
 * @typedef {{epoch: number, start: number, end: number}} Span The offsets [start, end) of an epoch.
 * @typedef {{kind: number, start: number, end: number, epochs: number[][]}} Removed
 */

/**
 * @typedef {object} Replica
 * @property {number} broker
 * @property {number} status
 * @property {number} leader The leader as this broker knows it, or -1.
 * @property {number} epoch
 * @property {number} start
 * @property {number} highWatermark
 * @property {number} flushed
 * @property {number} end
 * @property {number[][]} epochs Pairs of a leader epoch and its first offset.
 * @property {Removed} [removed] The last suffix removed, until its replacement is committed.
 */

/** @typedef {{assignment?: Assignment, replicas: Map<number, Replica>}} State */

/** The values of story.StepKind. */
export const Kind = { change: 0, election: 1, truncation: 2, loss: 3 };
/** The values of trace.ReplicaStatus. */
export const Status = { open: 0, down: 1, starting: 2, closed: 3 };

/** The selected partition and time. index is the last step applied, or -1. */
export const cursor = {
  partition: /** @type {Partition} */ ({ name: "", steps: [] }),
  time: 0,
  index: -1,
};

/** Returns the name of a broker's lane. @param {number} id */
export const brokerName = (id) => `broker-${id}`;

/** Returns the name of the CSS variable with an epoch's colour. @param {number} epoch */
export const epochColour = (epoch) => (epoch < 0 ? "alive" : `epoch-${epoch % 7}`);

/** Counts a partition's steps of a kind. @param {Partition} partition @param {number} kind */
export const countSteps = (partition, kind) => partition.steps.filter((s) => s.k === kind).length;

/** Returns the partition of the failure, or else the one with the most to show. */
export function defaultPartition() {
  const score = (/** @type {Partition} */ p) =>
    (p.name === run.story?.about ? 1e9 : 0) +
    (countSteps(p, Kind.truncation) > 0 ? 1e8 : 0) +
    (p.name.startsWith("__") ? 0 : 1e7) +
    (countSteps(p, Kind.election) > 0 ? 1e6 : 0) +
    p.steps.length;
  return run.partitions.reduce((best, p) => (score(p) > score(best) ? p : best));
}

/**
 * Returns the index of the nearest step after (1) or before (-1) the cursor, or -1.
 * @param {number} direction
 * @param {number} kind Kind.change matches every step.
 */
export function nearestStep(direction, kind) {
  const { steps } = cursor.partition;
  const between = cursor.index >= 0 && steps[cursor.index].t < cursor.time;
  let i = direction < 0 && between ? cursor.index : cursor.index + direction;
  for (; i >= 0 && i < steps.length; i += direction) {
    if (kind === Kind.change || steps[i].k === kind) return i;
  }
  return -1;
}

/** Replays the selected partition's steps up to the cursor. @returns {State} */
export function stateAtCursor() {
  /** @type {State} */
  const state = { replicas: new Map() };
  for (const step of cursor.partition.steps.slice(0, cursor.index + 1)) {
    state.assignment = step.a ?? state.assignment;
    if (!step.r) continue;
    const [broker, status, leader, epoch, start, highWatermark, flushed, end] = step.r;
    const old = state.replicas.get(broker);
    let removed = old?.removed;
    if (old && step.k !== Kind.change) {
      removed = { kind: step.k, start: Math.max(end, old.start), end: old.end, epochs: old.epochs };
    } else if (removed && highWatermark > removed.start) {
      removed = undefined;
    }
    const offsets = { start, highWatermark, flushed, end };
    const epochs = step.e ?? old?.epochs ?? [];
    state.replicas.set(broker, { broker, status, leader, epoch, ...offsets, epochs, removed });
  }
  return state;
}

/** Splits a log or a removed suffix by epoch. @param {Replica | Removed} log @returns {Span[]} */
export function spansOf({ epochs, start, end }) {
  return epochs
    .map(([epoch, first], i) => ({
      epoch,
      start: Math.max(first, start),
      end: epochs[i + 1]?.[1] ?? end,
    }))
    .filter((span) => span.start < span.end);
}

/**
 * Returns the offset from which a replica has records that the acting leader lacks, or its log end
 * offset. Like a fetch, it finds where the last epoch that both logs could share ends (KIP-279).
 * @param {Replica} replica
 * @param {State} state
 */
export function divergesAt(replica, { assignment, replicas }) {
  const leader = assignment && replicas.get(assignment.leader);
  const last = replica.epochs.at(-1)?.[0] ?? -1;
  if (leader?.status !== Status.open || leader.epoch !== assignment?.epoch || last < 0) {
    return replica.end;
  }
  const common = leader.epochs.findLast(([epoch]) => epoch <= last)?.[0] ?? -1;
  const endIn = (/** @type {Replica} */ log) =>
    log.epochs.find(([epoch]) => epoch > common)?.[1] ?? log.end;
  // Offsets that the leader has deleted, or whose epoch it does not know, cannot be compared.
  const end = common < 0 ? endIn(leader) : Math.min(endIn(leader), endIn(replica));
  return Math.max(replica.start, Math.min(end, replica.end));
}
