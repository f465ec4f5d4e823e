// The visible time range [begin, end] and the layout of the lanes. Each lane has three rows:
//
//	  ^ ^        faults: marks, or bars that span their duration
//	============ the process; messages begin and end here
//	 ||  | ||    disk operations, for brokers

import { find } from "./dom.js";
import { redraw } from "./draw.js";
import { from, lost, run, SHORT, until } from "./model.js";

/** The timeline. */
export const canvas = /** @type {HTMLCanvasElement} */ (find("canvas"));
/** The scrolling container of the canvas. */
export const stage = find("stage");

/** The axis height and label width in pixels, and the shortest visible time range. */
export const AXIS = 24,
  GUTTER = 112,
  SPAN_MIN = 2e3;
/** The height of the band between the axis and the lanes; see likelihood.js. */
export const BAND = run.analysis ? 116 : 0;
/** The visible time range and the canvas size. */
export const view = { begin: 0, end: run.end, width: 800, height: 400 };

const usesDisk = run.nodes.map((_, n) => n < run.brokers);
/**
 * The vertical layout of each node's lane, in pixels.
 * @type {Record<"top" | "height" | "line" | "fault" | "disk" | "diskHeight", number>[]}
 */
export const lanes = [];

/** Lays out the lanes in the available height. The stage scrolls if they do not fit. */
export function place() {
  const room = stage.clientHeight - AXIS - BAND - 8;
  const weights = run.nodes.map((_, n) => (usesDisk[n] ? 2 : 1));
  const unit = Math.max(30, Math.min(64, room / weights.reduce((a, b) => a + b, 0)));
  let top = AXIS + BAND;
  run.nodes.forEach((_, n) => {
    const height = unit * weights[n];
    const line = top + (usesDisk[n] ? height * 0.42 : height * 0.62);
    lanes[n] = {
      top,
      height,
      line,
      fault: line - 11,
      disk: line + 10,
      diskHeight: Math.min(20, height * 0.3),
    };
    top += height;
  });
  view.width = stage.clientWidth;
  view.height = Math.max(top + 4, stage.clientHeight);
  const scale = window.devicePixelRatio || 1;
  canvas.width = Math.round(view.width * scale);
  canvas.height = Math.round(view.height * scale);
  canvas.style.height = `${view.height}px`;
}

/** Converts a time to a canvas position. @param {number} time */
export const xOf = (time) =>
  GUTTER + ((time - view.begin) / (view.end - view.begin)) * (view.width - GUTTER);
/** Converts a canvas position to a time. @param {number} x */
export const timeAt = (x) =>
  view.begin + ((x - GUTTER) / (view.width - GUTTER)) * (view.end - view.begin);

/**
 * Sets the visible time range, limited to the run plus a small margin.
 * @param {number} begin
 * @param {number} end
 */
export function show(begin, end) {
  const beyond = run.end * 0.02 + 1e5;
  const span = Math.min(Math.max(end - begin, SPAN_MIN), run.end + 2 * beyond);
  begin = Math.max(-beyond, Math.min(begin, run.end + beyond - span));
  view.begin = begin;
  view.end = begin + span;
  redraw();
}

/** zoom makes the time at a place of the canvas stay there. @param {number} factor */
export function zoom(factor, x = (GUTTER + view.width) / 2) {
  const at = timeAt(Math.max(x, GUTTER));
  const span = Math.min(Math.max((view.end - view.begin) * factor, SPAN_MIN), run.end * 1.1);
  const part = (at - view.begin) / (view.end - view.begin);
  show(at - span * part, at + span * (1 - part));
}

/** Moves the visible range by a duration. @param {number} time */
export function pan(time) {
  show(view.begin + time, view.end + time);
}

/** Shows the whole run. */
export function showAll() {
  show(-run.end * 0.01, run.end * 1.01);
}

/** showEvent brings an event into view, with what is around it. @param {number} i */
export function showEvent(i) {
  const pair = run.pair[i] ? i + run.pair[i] : i;
  const begin = Math.min(from[i], from[pair]);
  const end = Math.max(
    Math.min(until[i], from[i] + SHORT),
    Math.min(until[pair], from[pair] + SHORT),
  );
  const span = Math.max((end - begin) * 3, 4e6);
  show((begin + end - span) / 2, (begin + end + span) / 2);
  const lane = lanes[run.node[i]];
  if (lane.top < stage.scrollTop + AXIS + BAND) stage.scrollTop = lane.top - AXIS - BAND;
  if (lane.top + lane.height > stage.scrollTop + stage.clientHeight) {
    stage.scrollTop = lane.top + lane.height - stage.clientHeight;
  }
}

/**
 * Returns the endpoints of a message's line. The line of a lost message stops partway.
 * @param {number} i
 */
export function endsOf(i) {
  const a = lanes[run.node[i]].line,
    b = lanes[run.to[i]].line;
  const x = xOf(from[i]);
  if (!lost[i]) return [x, a, xOf(until[i]), b];
  return [x, a, x + 10, a + (b - a) * 0.4];
}
