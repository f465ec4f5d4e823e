// Play and Pause. The service runs a step in short clips, and the page requests each clip while it
// shows the one before. Past the last step, playing adds a wait and keeps extending it.

import { find } from "./dom.js";
import { animate, rest } from "./motion.js";
import { field } from "./render.js";
import {
  describe,
  enqueue,
  goTo,
  isMidStep,
  linesOf,
  onInterrupt,
  position,
  remember,
  request,
  session,
  show,
  withStatement,
} from "./session.js";
import { browserStore } from "./storage.js";
import { Problem } from "./transport.js";

/** @import { Clip, Task } from "./protocol.js" */
/** @import { Progress } from "./session.js" */

// Its end stops a forgotten tab, before a replay becomes too slow.
const OPEN_WAIT = "wait 10m";
// The pause between two steps, at speed 1.
const STEP_MILLIS = 600;

let playing = false;
/** Whether playing continues past the last step. */
let endless = false;
/** Resolves when the page shows all that has been simulated. */
let stopped = Promise.resolve();
/** @type {Task[]} */
let tasks = [];

/** Connects the controls. @param {Task[]} all The course's tasks. */
export function startPlayback(all) {
  tasks = all;
  onInterrupt(async () => {
    const wasPlaying = playing;
    playing = false;
    await stopped;
    return wasPlaying;
  });
  // Every job pauses first.
  find("play").onclick = () => enqueue(() => session.interrupted || play());
  field("speed").value = browserStore.get("speed", "1");
  field("speed").onchange = () => browserStore.set("speed", field("speed").value);
  field("slow").checked = browserStore.get("slow", true);
  field("slow").onchange = () => browserStore.set("slow", field("slow").checked);
}

/** Reports whether playing may add a wait, which would fail the check of some tasks. */
const mayAddWait = () => tasks.find(({ id }) => id === session.work.task)?.mayEndWithWait ?? true;

/**
 * Starts to play the remaining steps. If there are none, it lets time pass or, if it may not, starts
 * again. Call it in a job.
 */
export async function play() {
  const atEnd = !isMidStep() && position() === session.stops.length - 1;
  endless = atEnd && mayAddWait();
  if (atEnd && !endless) await goTo(0);
  const step = session.progress ?? nextStep();
  if (step) await start(step, step.open && !session.progress);
}

/**
 * Adds a statement, plays it and continues. Call it in a job.
 * @param {string} statement
 * @param {boolean} keep Whether to keep the later steps.
 */
export async function playStatement(statement, keep) {
  endless = mayAddWait();
  await withStatement(statement, keep, (text, line) => start(newStep(text, line), true));
}

/** @param {string} text @param {number} line @returns {Progress} */
function newStep(text, line, open = false) {
  return { text, line, open, elapsed: 0, shortened: "" };
}

function nextStep() {
  const { text } = session.work;
  const line = session.stops[position() + 1];
  if (line !== undefined) return newStep(text, line);
  if (!endless) return undefined;
  return newStep(`${text}${OPEN_WAIT}\n`, linesOf(text).length + 1, true);
}

/** @param {Progress} step @param {boolean} isNew Whether the step changes the text. */
async function start(step, isNew) {
  const clip = await firstClip(step, isNew);
  playing = true;
  showButton();
  stopped = playSteps(step, clip)
    .catch(showFailure)
    .finally(() => {
      playing = false;
      showButton();
      rest();
    });
}

function showButton() {
  find("play").textContent = playing ? "Pause" : "Play";
  find("play").ariaLabel = playing ? "Pause playing" : null; // a node has a Pause button too
  find("play").classList.toggle("playing", playing);
}

/** @param {Progress} step @param {number} elapsed */
async function fetchClip({ text, line }, elapsed) {
  const pace = { speed: Number(field("speed").value), slow: field("slow").checked };
  return (await request({ op: "play", text, line, elapsed_ns: elapsed, ...pace })).clip;
}

/** Selects a step, unless it fails at once. @param {Progress} step @param {boolean} isNew */
async function firstClip(step, isNew) {
  const clip = await fetchClip(step, step.elapsed);
  if (isNew) remember(session.work);
  if (session.view) showClip(step, { ...clip, view: session.view, done: false });
  return clip;
}

/** @param {Progress} step @param {Clip} clip The step's first. */
async function playSteps(step, clip) {
  await playStep(step, clip);
  while (playing) {
    const next = nextStep();
    if (!next || step.open) return;
    if (!next.open) await standStill();
    if (!playing) return;
    step = next;
    await playStep(step, await firstClip(step, step.open));
  }
}

/** After a pause, this shows the remaining clips at once. @param {Progress} step @param {Clip} clip */
async function playStep(step, clip) {
  for (;;) {
    const next = playing && !clip.done ? fetchClip(step, clip.elapsed_ns) : undefined;
    next?.catch(() => {}); // it is awaited below
    await animate(clip, () => playing);
    showClip(step, clip);
    if (!next) return;
    clip = await next;
  }
}

function standStill() {
  const now = session.view?.now_ns ?? 0;
  const millis = STEP_MILLIS / Number(field("speed").value);
  return animate({ start_ns: now, end_ns: now, millis, flights: [] }, () => playing);
}

/** @param {Progress} step @param {Clip} clip */
function showClip(step, { text, line, stops, view, done, elapsed_ns: elapsed, shortened }) {
  if (step.open && shortened) text = `${linesOf(text).with(-1, shortened).join("\n")}\n`;
  const progress = done ? undefined : { ...step, elapsed, shortened };
  show({ ...session.work, text, line }, stops, view, progress);
}

/** Returns to the start of a step that has failed. @param {unknown} error */
async function showFailure(error) {
  find("problem").textContent = describe(error);
  if (!(error instanceof Problem)) reportError(error);
  else if (error.line > 0 && isMidStep()) await goTo(position() - 1).catch(reportError);
}
