// The JSON of package playground, as far as the page uses it. Times are in nanoseconds.

/**
 * @typedef {{op: string, text?: string, line?: number, task?: string, elapsed_ns?: number,
 *   speed?: number, slow?: boolean}} Request
 *
 * @typedef {object} Response Only the field of the request's operation is present, or the error.
 * @property {{message: string, line: number}} [error]
 * @property {{help: Section[], examples: Example[], variants: Variant[], lessons: Lesson[]}} catalog
 * @property {Run} run
 * @property {Clip} clip
 * @property {{title: string, html: string, history?: string}} report
 * @property {{failures: string[]}} verdict
 * @property {Feedback} feedback
 */

/**
 * @typedef {{text: string, stops: number[], line: number, view: View}} Run
 * @typedef {Run & {start_ns: number, end_ns: number, elapsed_ns: number, millis: number,
 *   flights: Flight[], done: boolean, shortened: string}} Clip
 * @typedef {{name: string, summary: string}} Variant
 * @typedef {{title: string, conditions: boolean, forms: Form[]}} Section
 * @typedef {{name: string, usage: string, summary: string, example: string,
 *   options: Option[]}} Form
 * @typedef {{name: string, default: string, usage: string, summary: string}} Option
 * @typedef {{name: string, title: string, summary: string, text: string}} Example
 * @typedef {{number: number, id: string, title: string, summary: string, text: string,
 *   scenario: string, prediction: Prediction, tasks: Task[]}} Lesson
 * @typedef {{question: string, choices: string[], answer: number, explanation: string}} Prediction
 * @typedef {{id: string, title: string, text: string, start: string, hints: string[],
 *   solution: string, explanation: string, mayEndWithWait: boolean}} Task
 * @typedef {{passed: boolean, seed?: number,
 *   findings: {passed: boolean, text: string, detail?: string, line?: number}[]}} Feedback
 */

/**
 * @typedef {object} View
 * @property {number} now_ns
 * @property {ClusterNode[]} nodes
 * @property {Client[]} clients
 * @property {{from: string, to: string}[]} cuts
 * @property {{kind: string, target: string}[]} faults
 * @property {string[]} rules
 * @property {Record<string, string>} aliases
 * @property {Message[]} messages
 * @property {{leader: string, epoch: number, voters: Voter[]}} quorum
 * @property {RaftState[]} raft
 * @property {Flight[]} flights
 * @property {string} variant
 * @property {Partition[]} partitions
 * @property {LostRecord[]} lost
 * @property {Group[]} groups
 * @property {Transaction[]} transactions
 * @property {Measures} measures
 * @property {StoryLine[]} story
 * @property {number} story_omitted
 */

/**
 * @typedef {"up" | "starting" | "down" | "offline"} Status
 * @typedef {{name: string, rack?: string, status: Status, broker: boolean, fenced: boolean}}
 *   ClusterNode
 * @typedef {{name: string, kind: string, status: string, error?: string, acks?: string,
 *   transactional_id?: string, in_transaction?: boolean, pending: number, group?: string,
 *   assignment: string[], positions: Record<string, number>, read: string[]}} Client
 * @typedef {{id: number, from: string, to: string, kind: string, direction: string,
 *   summary: string, held: boolean, behind?: number}} Message
 * @typedef {{id: number, from: string, to: string, kind: string, direction: string,
 *   sent_at_ns: number, due_at_ns: number, routine: boolean}} Flight
 * @typedef {{offset: number, epoch: number, type: string}} RaftEntry
 * @typedef {{node: string, timer: {set_at_ns: number, deadline_ns: number} | null,
 *   entries: RaftEntry[]}} RaftState
 * @typedef {{node: string, role: string, epoch: number, voted_for: string, log_end_offset: number,
 *   high_watermark: number}} Voter
 * @typedef {{name: string, topic: string, leader: string, leader_epoch: number, isr: string[],
 *   elr: string[], replicas: Replica[]}} Partition
 * @typedef {{node: string, status: Status, role: string, log_start_offset: number,
 *   log_end_offset: number, flushed_offset: number, high_watermark: number,
 *   last_stable_offset: number, records: LogRecord[], omitted: number}} Replica
 * @typedef {{offset: number, epoch: number, key?: string, value: string, tombstone?: boolean,
 *   producer?: string, acknowledged: boolean, flushed: boolean, diverged?: boolean,
 *   corrupt?: boolean, control?: string, transaction?: string}} LogRecord
 * @typedef {{partition: string, offset: number, key?: string, value: string}} LostRecord
 * @typedef {{name: string, coordinator: string, protocol: string, state: string,
 *   generation: number, members: {client: string, partitions: string[]}[],
 *   offsets: {partition: string, offset: number}[]}} Group
 * @typedef {{id: string, coordinator: string, state: string, producer_id: number,
 *   producer_epoch: number, partitions: string[]}} Transaction
 * @typedef {{sent: number, acknowledged: number, pending: number, failed: number, unknown: number,
 *   lost: number | null, duplicated: number | null, redelivered: number, unmeasured?: string}}
 *   Measures
 * @typedef {{at_ns: number, line: number, kind: string, actor: string, text: string}} StoryLine
 */

export {};
