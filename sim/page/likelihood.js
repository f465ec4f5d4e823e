// Draws the likelihood of the failure in a band below the time axis. analysis.go defines the JSON.

import { run, timeText } from "./model.js";
import { AXIS, BAND, GUTTER, stage, view, xOf } from "./view.js";

/**
 * @typedef {Record<"at" | "runs" | "same" | "other" | "low" | "high", number>} Point
 * @typedef {{from: number, to: number, label: string, text: string, detail: string}} Mark
 * @typedef {{points: Point[], when: string, rises?: Mark[], what: string, needs?: Mark[],
 *   notes?: string[], until: number}} Analysis
 * @typedef {CanvasRenderingContext2D} Pen
 * @typedef {Record<string, string>} Colours
 */

/** The radius of a needed fault's letter, in pixels. */
const BADGE = 8;

const bandTop = () => stage.scrollTop + AXIS;
const badgeY = () => bandTop() + BAND - BADGE - 4;
/** Converts a probability to a canvas position. @param {number} share */
const yOfShare = (share) => bandTop() + 12 + (1 - share) * (BAND - 2 * BADGE - 22);
const shareOf = (/** @type {Point} */ p) => (p.runs ? p.same / p.runs : 1);

/** Reports whether a canvas position is in the band. @param {number} y */
export const inBand = (y) => y >= bandTop() && y < bandTop() + BAND;

/** Draws the band, if the run has an analysis. @param {Pen} pen @param {Colours} colours */
export function drawLikelihood(pen, colours) {
  if (!run.analysis) return;
  pen.save();
  drawScale(pen, colours);
  pen.beginPath();
  pen.rect(GUTTER, bandTop(), view.width - GUTTER, view.height);
  pen.clip();
  pen.fillStyle = colours.mark;
  pen.globalAlpha = 0.55;
  for (const rise of run.analysis.rises ?? []) {
    const [left, right] = edgesOf(rise);
    pen.fillRect(left, bandTop(), right - left, BAND - 1);
  }
  drawCurve(pen, colours, run.analysis.points);
  drawNeeds(pen, colours);
  pen.restore();
}

/** @param {Pen} pen @param {Colours} colours */
function drawScale(pen, colours) {
  pen.fillStyle = colours.back;
  pen.fillRect(0, bandTop(), view.width, BAND);
  pen.fillStyle = colours.alive;
  pen.fillRect(0, bandTop() + BAND - 1, view.width, 1);
  pen.font = "13px system-ui, sans-serif";
  pen.fillStyle = colours.text;
  pen.fillText("Failure", 10, yOfShare(0.5) - 8);
  pen.fillText("likelihood", 10, yOfShare(0.5) + 8);
  pen.font = "11px system-ui, sans-serif";
  pen.textAlign = "right";
  for (const share of [0, 0.5, 1]) {
    pen.fillStyle = colours.line;
    pen.fillRect(GUTTER, Math.round(yOfShare(share)), view.width, 1);
    pen.fillStyle = colours.dim;
    pen.fillText(`${share * 100}%`, GUTTER - 5, yOfShare(share));
  }
}

/** Returns the canvas positions of a rise, which is at least 6 pixels wide. @param {Mark} rise */
const edgesOf = (rise) => [Math.max(0, xOf(rise.from) - 3), Math.min(view.width, xOf(rise.to) + 3)];

/**
 * Draws the estimates, joined by lines, over their confidence intervals.
 * @param {Pen} pen
 * @param {Colours} colours
 * @param {Point[]} points
 */
function drawCurve(pen, colours, points) {
  pen.fillStyle = pen.strokeStyle = colours.failure;
  pen.globalAlpha = 0.16;
  pen.beginPath();
  for (const p of points) pen.lineTo(xOf(p.at), yOfShare(p.high / 1000));
  for (const p of points.toReversed()) pen.lineTo(xOf(p.at), yOfShare(p.low / 1000));
  pen.fill();
  pen.globalAlpha = 1;
  pen.lineWidth = 1.5;
  pen.lineJoin = "round";
  pen.beginPath();
  for (const p of points) pen.lineTo(xOf(p.at), yOfShare(shareOf(p)));
  pen.stroke();
  for (const p of points) {
    pen.beginPath();
    pen.arc(xOf(p.at), yOfShare(shareOf(p)), 2.5, 0, 7);
    pen.fill();
  }
}

/** Returns the needed faults and the positions of their letters, which do not overlap. */
function badges() {
  let x = -Infinity;
  return (run.analysis?.needs ?? []).map((need) => {
    x = Math.max(xOf(need.to), x + 2 * BADGE + 1);
    return { need, x };
  });
}

/**
 * Draws each needed fault's letter, with a line through the lanes and one back to its decision.
 * @param {Pen} pen
 * @param {Colours} colours
 */
function drawNeeds(pen, colours) {
  pen.strokeStyle = colours.fault;
  pen.lineWidth = 1;
  pen.setLineDash([4, 3]);
  pen.beginPath();
  for (const { need } of badges()) {
    const [chosen, x] = [need.from, need.to].map((t) => Math.max(0, Math.min(xOf(t), view.width)));
    pen.moveTo(chosen, badgeY());
    pen.lineTo(x, badgeY());
    if (x < view.width) pen.lineTo(x, view.height);
  }
  pen.stroke();
  pen.font = "bold 11px system-ui, sans-serif";
  pen.textAlign = "center";
  for (const { need, x } of badges()) {
    pen.fillStyle = colours.fault;
    pen.beginPath();
    pen.arc(x, badgeY(), BADGE, 0, 7);
    pen.fill();
    pen.fillStyle = colours.back;
    pen.fillText(need.label, x, badgeY() + 0.5);
  }
}

/**
 * Returns the needed fault or the rise at a position in the band.
 * @param {number} x
 * @param {number} y
 */
export function markAt(x, y) {
  const badge = badges().find((b) => Math.hypot(b.x - x, badgeY() - y) <= BADGE + 1);
  const covers = (/** @type {Mark} */ rise) => edgesOf(rise)[0] <= x && x <= edgesOf(rise)[1];
  return badge?.need ?? run.analysis?.rises?.find(covers);
}

/** Describes what is at a position in the band. @param {number} x @param {number} y */
export function bandHint(x, y) {
  if (!run.analysis || x < GUTTER) return "";
  const mark = markAt(x, y);
  if (mark?.label) return `${timeText(mark.to, 1e5)}  ${mark.text}`;
  const away = (/** @type {Point} */ p) => Math.hypot(xOf(p.at) - x, yOfShare(shareOf(p)) - y);
  const p = run.analysis.points.reduce((best, q) => (away(q) < away(best) ? q : best));
  if (mark && away(p) > BADGE) return `Rises ${mark.text}. ${mark.detail}`;
  if (!p.runs) return `${timeText(p.at, 1e5)}  The run fails`;
  return (
    `${timeText(p.at, 1e5)}  ${p.same} of ${p.runs} branches fail this way ` +
    `(${Math.round(p.low / 10)}-${Math.round(p.high / 10)}%)` +
    (p.other ? `, ${p.other} in another way` : "")
  );
}
