// Prints the time from a click until the page is laid out again, and the time between two frames
// while it plays. `make playground-bench` runs it.

import { expect } from "./fixtures.js";
import { click, edit, test, type, visit } from "./playground.js";

const ROUNDS = 7;

/**
 * An action with a delay follows a rewind by that many milliseconds.
 * @typedef {[name: string, selector: string, delay?: number]} Action
 */

/** @type {Action[]} */
const actions = [
  ["produce", '#produce [value="produce"]'],
  ["one message", '[data-line="step"]'],
  ["wait 1s", '[data-line="wait 1s"]'],
  ["cut a link", '[data-line="cut broker-1 broker-2"]'],
  ["wait 15s", '[data-line="wait 15s"]'],
  ["act at once after a rewind", '[data-line="heal"]', 0],
  ["act 200 ms after a rewind", '[data-line="wait 100ms"]', 200],
  ["rewind", "#back"],
  ["rewind to the setup", '[data-step="0"]'],
];

test("measures the latency of actions", async ({ page }) => {
  test.skip(!process.env.PLAYGROUND_BENCH, "a benchmark");
  const start = performance.now();
  await visit(page);
  console.log(`first load: ${Math.round(performance.now() - start)} ms`);
  /** @type {Map<string, number[]>} */
  const samples = new Map();
  for (let round = 0; round < ROUNDS; round++) {
    await type(page, `produce alice orders ${round}`); // so that no round reuses a cached result
    for (const action of actions) {
      const [name] = action;
      const millis = await page.evaluate(timeAction, action);
      samples.set(name, [...(samples.get(name) ?? []), Math.round(millis)]);
      await expect(page.locator("#problem")).toBeEmpty();
    }
  }
  for (const [name, times] of samples) {
    console.log(`${name}: ${summary(times)}`);
  }
});

for (const nodes of ["nodes 3", "nodes 3 controllers=7"]) {
  test(`measures playing with ${nodes}`, async ({ page }) => {
    test.skip(!process.env.PLAYGROUND_BENCH, "a benchmark");
    await visit(page);
    await edit(page, () => `${nodes}\ntopic orders\nproducer alice\n`);
    await click(page, "Play");
    const frames = [];
    const responses = [];
    for (let round = 0; round < ROUNDS; round++) {
      for (const selector of ['#produce [value="produce"]', "#play", "#play"]) {
        const action = /** @type {Action} */ (["", selector]);
        responses.push(await page.evaluate(timeAction, action));
      }
      frames.push(...(await page.evaluate(timeFrames, 3000)));
    }
    await expect(page.locator("#problem")).toBeEmpty();
    console.log(`produce, pause or resume: ${summary(responses)}`);
    console.log(`between frames: ${summary(frames)}`);
  });
}

/** @param {number[]} times */
function summary(times) {
  const sorted = times.toSorted((a, b) => a - b).map(Math.round);
  const at = (/** @type {number} */ share) => sorted[Math.floor(share * (sorted.length - 1))];
  return `median ${at(0.5)} ms, p95 ${at(0.95)} ms, longest ${at(1)} ms`;
}

/**
 * Runs in the page. It counts only the frames that were drawn, so a late clip is a long frame.
 * @param {number} millis
 */
async function timeFrames(millis) {
  /** @type {number[]} */
  const times = [];
  const observer = new MutationObserver(() => times.push(performance.now()));
  observer.observe(/** @type {Node} */ (document.getElementById("clock")), { childList: true });
  await new Promise((done) => setTimeout(done, millis));
  observer.disconnect();
  // The end of a clip and the start of the next are drawn in the same frame.
  const frames = times.filter((time, i) => i === 0 || time - times[i - 1] > 8);
  return frames.slice(1).map((time, i) => time - frames[i]);
}

/** Runs in the page. @param {Action} action */
async function timeAction([, selector, delay]) {
  const stage = /** @type {HTMLElement} */ (document.getElementById("stage"));
  const press = (/** @type {string} */ button) =>
    new Promise((done) => {
      new MutationObserver((_, observer) => {
        if (stage.ariaBusy === "true") return;
        observer.disconnect();
        done(stage.scrollHeight); // forces the layout
      }).observe(stage, { attributes: true });
      document.querySelector(button)?.dispatchEvent(new MouseEvent("click", { bubbles: true }));
    });
  if (delay !== undefined) await press("#back");
  if (delay) await new Promise((done) => setTimeout(done, delay));
  const start = performance.now();
  await press(selector);
  return performance.now() - start;
}
