// The state of a partition's replicas at one moment.

/**
 * @typedef {{leader: number, epoch: number, replicas: number[], isr: number[], elr: number[]}}
 *   Assignment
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

/**
 * @typedef {object} State
 * @property {Assignment} [assignment]
 * @property {Map<number, Replica>} replicas
 * @property {Span[]} acknowledged The records whose producer has received a successful response.
 */

/** The values of story.StepKind. */
export const Kind = { change: 0, election: 1, truncation: 2, loss: 3 };
/** The values of trace.ReplicaStatus. */
export const Status = { open: 0, down: 1, starting: 2, closed: 3 };

/** Returns the name of a broker's lane. @param {number} id */
export const brokerName = (id) => `broker-${id}`;

/** Returns the name of the CSS variable with an epoch's colour. @param {number} epoch */
export const epochColour = (epoch) => (epoch < 0 ? "alive" : `epoch-${epoch % 7}`);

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

/**
 * Returns the parts of a span whose records were acknowledged, in order and joined where possible.
 * An offset and a leader epoch together identify a record.
 * @param {Span} span
 * @param {State} state
 */
export function acknowledgedIn({ epoch, start, end }, { acknowledged }) {
  const parts = acknowledged
    .filter((a) => a.epoch === epoch && a.start < end && a.end > start)
    .map((a) => ({ epoch, start: Math.max(a.start, start), end: Math.min(a.end, end) }))
    .sort((a, b) => a.start - b.start);
  /** @type {Span[]} */
  const joined = [];
  for (const part of parts) {
    const last = joined.at(-1);
    if (last && part.start <= last.end) last.end = Math.max(last.end, part.end);
    else joined.push(part);
  }
  return joined;
}
