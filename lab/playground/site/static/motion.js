// What moves over the diagram: messages and election timers. It also runs the clock.

import { div, find } from "./dom.js";
import { field, seconds, tag } from "./render.js";
import { session } from "./session.js";

/** @import { Clip, Flight } from "./protocol.js" */
/** @typedef {{x: number, y: number}} Point */
/** A machine's centre and size. @typedef {Point & {width: number, height: number}} Box */
/** @typedef {{flight: Flight, element: HTMLElement, shownAt: number, width: number}} Sprite */

// At full speed a flight is shorter than a frame, so it is drawn for at least this long.
const FLIGHT_MILLIS_MIN = 250;
// The two directions of a link are this many pixels from its line.
const LANE = 7;
// A message keeps clear of the machines, if that leaves it this share of its link.
const TRAVEL_MIN = 0.2;
const LABEL_HEIGHT = 18;
// A clip that starts later than this does not catch up.
const LATE_MILLIS_MAX = 40;

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** @type {Map<string, Box>} */
let boxes = new Map();
/** By message ID. @type {Map<number, Sprite>} */
const sprites = new Map();
/** By node. @type {Map<string, HTMLElement>} */
const timers = new Map();
let moving = false;
/** When the last clip ended on the screen. */
let endedAt = 0;

/** Sets the places of the machines. @param {Map<string, Box>} places */
export function setBoxes(places) {
  boxes = places;
  if (!moving) rest();
}

/** Draws the session's view as a still picture. */
export function rest() {
  moving = false;
  sprites.clear();
  find("flights").replaceChildren();
  if (!session.view) return;
  for (const flight of session.view.flights) addSprite(flight, -Infinity);
  draw(session.view.now_ns);
}

/**
 * Shows the passing of a clip's time. It ends at once when playing does.
 * @param {Pick<Clip, "start_ns" | "end_ns" | "millis" | "flights">} clip
 * @param {() => boolean} isPlaying
 */
export async function animate({ start_ns, end_ns, millis, flights }, isPlaying) {
  moving = true;
  const startedAt = Math.max(endedAt, performance.now() - LATE_MILLIS_MAX);
  endedAt = startedAt + millis;
  const waiting = flights.filter(({ routine }) => !(routine && reducedMotion.matches));
  while (isPlaying()) {
    const time = performance.now();
    const share = time >= endedAt ? 1 : Math.max(0, (time - startedAt) / millis);
    const now = start_ns + share * (end_ns - start_ns);
    while (waiting.length > 0 && waiting[0].sent_at_ns <= now) {
      addSprite(waiting[0], time);
      waiting.shift();
    }
    draw(now);
    if (share === 1) return;
    await new Promise(requestAnimationFrame);
  }
  endedAt = 0;
}

/** Returns an arrow that points from one place to another. @param {Point} from @param {Point} to */
export function arrow(from, to) {
  const pointer = tag("b", {}, "➜");
  pointer.style.rotate = `${Math.atan2(to.y - from.y, to.x - from.x)}rad`;
  return pointer;
}

/** Returns a message's short name. @param {{kind: string, direction: string}} message */
export const nameOf = ({ kind, direction }) => (direction === "response" ? `${kind} resp.` : kind);

/** @param {Flight} flight @param {number} shownAt */
function addSprite(flight, shownAt) {
  const from = boxes.get(flight.from);
  const to = boxes.get(flight.to);
  if (!from || !to || sprites.has(flight.id)) return;
  const element =
    flight.routine && moving
      ? tag("span", { class: `packet dot ${flight.direction}` })
      : tag("span", { class: `packet ${flight.direction}` }, arrow(from, to), nameOf(flight));
  find("flights").append(element);
  sprites.set(flight.id, { flight, element, shownAt, width: element.offsetWidth });
}

/** @param {number} now The simulated time. */
function draw(now) {
  // Without motion, the clock and the timers change only with the view.
  const shown = reducedMotion.matches ? (session.view?.now_ns ?? now) : now;
  find("clock").textContent = seconds(shown);
  drawTimers(shown);
  const millisMin = FLIGHT_MILLIS_MIN / Math.max(1, Number(field("speed").value));
  for (const [id, sprite] of sprites) {
    const { flight, element, shownAt } = sprite;
    const duration = Math.max(1, flight.due_at_ns - flight.sent_at_ns);
    const travelled = (now - flight.sent_at_ns) / duration;
    const share = Math.min(travelled, (performance.now() - shownAt) / millisMin);
    if (share < 1) {
      place(sprite, reducedMotion.matches ? 0.5 : share);
    } else {
      element.remove();
      sprites.delete(id);
    }
  }
}

/** Puts a message on its link, but not beyond a cut. @param {Sprite} sprite @param {number} share */
function place({ flight, element, width }, share) {
  const from = boxes.get(flight.from);
  const to = boxes.get(flight.to);
  if (!from || !to) return;
  const isCut = session.view?.cuts.some((c) => c.from === flight.from && c.to === flight.to);
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const margin = (/** @type {Box} */ box) => {
    const across = (box.width + width) / Math.abs(dx);
    const down = (box.height + LABEL_HEIGHT) / Math.abs(dy);
    return Math.min(across, down, 1 - TRAVEL_MIN) / 2;
  };
  let along = margin(from) + share * (1 - margin(from) - margin(to));
  if (isCut) along = Math.min(along, 0.5);
  const aside = LANE / Math.hypot(dx, dy);
  const x = from.x + along * dx - aside * dy;
  const y = from.y + along * dy + aside * dx;
  element.classList.toggle("blocked", Boolean(isCut));
  element.style.transform = `translate(${x}px, ${y}px)`;
}

/** @param {number} now */
function drawTimers(now) {
  const voters = session.view?.raft ?? [];
  for (const [node, element] of timers) {
    if (voters.some((voter) => voter.node === node && voter.timer)) continue;
    element.remove();
    timers.delete(node);
  }
  for (const { node, timer } of voters) {
    const box = boxes.get(node);
    if (!box || !timer) continue;
    const element = timers.get(node) ?? addTimer(node);
    const left = (timer.deadline_ns - now) / Math.max(1, timer.deadline_ns - timer.set_at_ns);
    element.style.transform = `translate(${box.x}px, ${box.y + box.height / 2}px)`;
    element.style.setProperty("--left", String(Math.max(0, Math.min(left, 1))));
  }
}

/** @param {string} node */
function addTimer(node) {
  const element = div("timer");
  element.dataset.voter = node;
  timers.set(node, element);
  find("timers").append(element);
  return element;
}
