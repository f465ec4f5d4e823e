// The scenario that the reader is working on. Its text determines the run, so the text and a line
// number are all the state there is.

import { find } from "./dom.js";
import { tabStore } from "./storage.js";
import { call, Problem } from "./transport.js";

/** @import { Request, View } from "./protocol.js" */

/**
 * @typedef {object} Work
 * @property {string} name The file name, without its extension.
 * @property {string} text
 * @property {number} line The last line that has run.
 * @property {string} [task] The ID of the course's task that the text is meant to solve.
 */

/**
 * @typedef {object} Progress How far a step has been played.
 * @property {string} text The scenario that is being played.
 * @property {number} line
 * @property {boolean} open Whether the step is a wait that playing has added. The work then has the
 *   shortened wait, which is complete.
 * @property {number} elapsed
 * @property {string} shortened For a wait, the statement that would end now.
 */

/** A line number beyond the end of every scenario. */
export const END = 1e9;

const UNDO_MAX = 50;
const UNDO_CHARACTERS_MAX = 1e6;
const VIEWS_MAX = 200;
// A replay keeps the views of this many final steps, so that a rewind to them needs no simulation.
const VIEWS_PER_REPLAY = 40;
// Just longer than the interval of a repeating key, whose intermediate steps need no replay.
const PREPARE_DELAY_MILLIS = 40;
const BUSY_DELAY_MILLIS = 400;
const LATE_ADVICE =
  "The step in progress finishes before an action. To catch one of its messages, press Back, " +
  "turn on Keep the later steps, and use Hold or Drop next.";

/** What the page shows. Only this module changes it, mostly in show. */
export const session = {
  /** @type {Work} */
  work: tabStore.get("work", { name: "", text: "", line: 0 }),
  /** The last line of the setup, then the line of each step. */
  stops: [0],
  /** @type {View | undefined} */
  view: undefined,
  /** Set while the view is from within the current step. @type {Progress | undefined} */
  progress: undefined,
  /** Whether the running job has paused the playing. */
  interrupted: false,
  /** @type {Work[]} */
  undo: tabStore.get("undo", []),
};

/** Views by the text that produced them, oldest first. @type {Map<string, View>} */
const views = new Map();
/** @type {((view: View) => void)[]} */
const listeners = [];
let queue = Promise.resolve();
/** @type {Promise<unknown> | undefined} */
let preparing;
let prepareTimer = 0;
let interrupt = async () => false;

/** Registers a function that draws the session. @param {(view: View) => void} listener */
export function onChange(listener) {
  listeners.push(listener);
}

/** Registers what precedes each job. @param {() => Promise<boolean>} pause Reports if it did. */
export function onInterrupt(pause) {
  interrupt = pause;
}

/**
 * Runs a job after all earlier ones, so that fast input keeps its order, and shows its error. The
 * asynchronous functions below must be called from a job.
 * @param {() => unknown} job
 */
export function enqueue(job) {
  // Only new input clears an error. A job that was already waiting would hide it unread.
  find("problem").textContent = "";
  queue = queue.then(async () => {
    clearTimeout(prepareTimer);
    find("stage").ariaBusy = "true";
    const timer = setTimeout(() => find("busy").removeAttribute("hidden"), BUSY_DELAY_MILLIS);
    try {
      session.interrupted = await interrupt();
      if (session.progress?.open && session.view) keepView(session.work, session.view);
      await job();
    } catch (error) {
      find("problem").textContent = describe(error);
      if (!(error instanceof Problem)) reportError(error);
    }
    clearTimeout(timer);
    find("busy").hidden = true;
    find("stage").ariaBusy = "false";
  });
}

/** Formats an error with its line. @param {unknown} error */
export function describe(error) {
  if (!(error instanceof Problem)) return String(error);
  return error.line > 0 ? `Line ${error.line}: ${error.message}` : error.message;
}

/** Splits a text whose lines all end in a newline. @param {string} text */
export const linesOf = (text) => text.split("\n").slice(0, -1);

/** Reports whether a line is neither blank nor a comment. @param {string} line */
export const isStatement = (line) => /^\s*[^\s#]/.test(line);

/** Returns the number of steps that have run. */
export const position = () => session.stops.indexOf(session.work.line);

/** Reports whether the current step has yet to end. */
export const isMidStep = () => session.progress !== undefined && !session.progress.open;

/**
 * Runs a statement after the current step. If it fails, nothing changes.
 * @param {string} statement
 * @param {boolean} keep Whether to keep the later steps.
 */
export function act(statement, keep) {
  return withStatement(statement, keep, async (changed, added) => {
    const { text, line, stops, view } = await run(changed, added);
    remember(session.work);
    show({ ...session.work, text, line }, stops, view);
  });
}

/**
 * Calls a function with the text that has a statement after the current step, and with its line.
 * @param {string} statement
 * @param {boolean} keep Whether to keep the later steps, and the rest of a wait in progress.
 * @param {(text: string, line: number) => Promise<void>} use
 */
export async function withStatement(statement, keep, use) {
  const { work, stops, progress } = session;
  const lines = linesOf(work.text);
  const shortened = keep ? "" : progress?.shortened;
  if (shortened) lines[work.line - 1] = shortened;
  const isLate = isMidStep() && !shortened;
  // Comments after the last step stay where they are.
  const before = position() === stops.length - 1 ? lines.length : work.line;
  lines.splice(before, keep ? 0 : lines.length, statement);
  try {
    await use(`${lines.join("\n")}\n`, before + 1);
  } catch (error) {
    if (!(error instanceof Problem) || error.line !== before + 1) throw error;
    error.line = 0;
    // The page still shows the message, so the error alone would contradict it.
    if (isLate && /^(?:drop|step) /.test(statement)) error.message += `\n${LATE_ADVICE}`;
    throw error;
  }
}

/**
 * Replaces the scenario, and runs it up to its line or to a step that fails. If the text is invalid
 * or its setup fails, nothing changes.
 * @param {Work} work
 */
export async function load(work, undoable = true) {
  const { text, line, stops, view } = await run(work.text, 0);
  const previous = session.work;
  if (undoable && previous.text && previous.text !== text) remember(previous);
  try {
    await replay({ ...work, text, line }, stops, view, work.line);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    find("problem").textContent = describe(error);
  }
}

/** Removes a step, unless it is the setup. @param {number} step */
export async function removeStep(step) {
  if (step === 0) return;
  const { work, stops } = session;
  const lines = work.text.split("\n").toSpliced(stops[step] - 1, 1);
  const line = stops[step] <= work.line ? work.line - 1 : work.line;
  await load({ ...work, text: lines.join("\n"), line });
}

/** Shows the cluster after a number of steps. @param {number} steps */
export async function goTo(steps) {
  const { work, stops } = session;
  const line = stops[Math.max(0, Math.min(steps, stops.length - 1))];
  const view = line > work.line && isMidStep() ? await viewAt(work.text, work.line) : session.view;
  if (line > work.line && view) await replay(work, stops, view, line);
  else show({ ...work, line }, stops, await viewAt(work.text, line));
}

/** Restores the scenario as it was before the last change. */
export async function undo() {
  const previous = session.undo.at(-1);
  if (!previous) return;
  await load(previous, false);
  session.undo.pop();
  saveUndo();
}

/**
 * Runs the steps from work.line to a later line, and shows the last that succeeds.
 * @param {Work} work
 * @param {number[]} stops
 * @param {View} view The view at work.line.
 * @param {number} until
 */
async function replay(work, stops, view, until) {
  let reached = { line: work.line, view };
  const remaining = stops.filter((line) => line > work.line && line <= until);
  try {
    for (const line of remaining.slice(-VIEWS_PER_REPLAY)) {
      reached = { line, view: await viewAt(work.text, line) };
    }
  } catch (error) {
    // The step that failed may be among those that ran without a view.
    const line = error instanceof Problem && remaining.findLast((stop) => stop < error.line);
    if (line) reached = { line, view: await viewAt(work.text, line) };
    throw error;
  } finally {
    show({ ...work, line: reached.line }, stops, reached.view);
  }
}

/** @param {string} text @param {number} line */
const keyOf = (text, line) => text.split("\n", line).join("\n");

/** @param {string} text @param {number} line */
async function viewAt(text, line) {
  clearTimeout(prepareTimer);
  const cached = views.get(keyOf(text, line));
  if (!cached) return (await run(text, line)).view;
  prepareTimer = setTimeout(prepare, PREPARE_DELAY_MILLIS);
  return cached;
}

// After a rewind, the service replays up to the current step while the reader chooses an action.
async function prepare() {
  if (preparing) {
    prepareTimer = setTimeout(prepare, PREPARE_DELAY_MILLIS);
    return;
  }
  const { text, line } = session.work;
  preparing = call({ op: "run", text, line }).catch((error) => error);
  await preparing;
  preparing = undefined;
}

/** Sends a request, once the service has prepared. @param {Request} message */
export async function request(message) {
  clearTimeout(prepareTimer);
  const prepared = await preparing;
  if (prepared instanceof Problem) throw prepared;
  return call(message);
}

/** @param {string} text @param {number} line */
async function run(text, line) {
  const result = (await request({ op: "run", text, line })).run;
  keepView(result, result.view);
  return result;
}

/** @param {{text: string, line: number}} place @param {View} view */
function keepView({ text, line }, view) {
  views.set(keyOf(text, line), view);
  if (views.size > VIEWS_MAX) views.delete(views.keys().next().value ?? "");
}

/** Lets Undo restore a scenario. @param {Work} work */
export function remember(work) {
  session.undo = [...session.undo, work].slice(-UNDO_MAX);
  const size = () => session.undo.reduce((sum, { text }) => sum + text.length, 0);
  while (size() > UNDO_CHARACTERS_MAX) session.undo.shift();
  saveUndo();
}

function saveUndo() {
  tabStore.set("undo", session.undo);
  find("undo").ariaDisabled = String(session.undo.length === 0);
}

/**
 * Changes what the page shows.
 * @param {Work} work @param {number[]} stops @param {View} view @param {Progress} [progress]
 */
export function show(work, stops, view, progress) {
  if (!progress) keepView(work, view);
  Object.assign(session, { work, stops, view, progress });
  tabStore.set("work", work);
  for (const listener of listeners) listener(view);
}
