import { audit } from "./audit.js";
import { expect } from "./fixtures.js";
import {
  click,
  collect,
  currentStep,
  edit,
  idle,
  replica,
  test,
  type,
  visit,
} from "./playground.js";

/** @import { Page } from "@playwright/test" */

const SETUP = "nodes 3\ntopic orders\nproducer alice\n";

/** @param {Page} page @param {string} text @param {string} speed */
async function prepare(page, text, speed) {
  await visit(page);
  await edit(page, () => text);
  await click(page, /^0 nodes/);
  await page.getByLabel("Speed").selectOption(speed);
}

/** Waits until the clock has advanced. @param {Page} page @param {number} seconds */
async function passing(page, seconds) {
  const now = async () => Number.parseFloat(await page.locator("#clock").innerText());
  const end = (await now()) + seconds;
  await expect.poll(now).toBeGreaterThan(end);
}

test("a record travels to the leader, to the followers and back", async ({ page }) => {
  await prepare(page, `${SETUP}produce alice orders a\n`, "0.5");
  const labels = await collect(page, "#flights .packet:not(.dot)");
  const places = await collect(page, "#flights .request:not(.dot)", "style");
  await click(page, "Play");
  await expect(page.locator("#counters")).toContainText("1 acknowledged");
  await expect(page.locator("#play")).toHaveText("Play");
  const hops = ["➜produce", "➜fetch resp.", "➜fetch", "➜produce resp."];
  expect((await labels()).filter((label) => hops.includes(label ?? ""))).toEqual(hops);
  expect((await places()).length).toBeGreaterThan(10);
});

test("with reduced motion, messages stand still on their links", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await prepare(page, `${SETUP}produce alice orders a\nproduce alice orders b\n`, "2");
  await click(page, "Next step ›");
  const labels = await collect(page, "#flights .packet");
  const places = await collect(page, "#flights .packet", "style");
  await click(page, "Play");
  await expect(page.locator("#counters")).toContainText("2 acknowledged");
  expect(await labels()).toContain("➜produce");
  expect(await labels()).not.toContain(""); // a routine message's dot
  expect((await places()).length).toBeLessThanOrEqual(12); // two for each link
});

test("a step can be paused, resumed, finished and rewound", async ({ page }) => {
  await prepare(page, `${SETUP}wait 10m\nwait 1s\n`, "1");
  await page.locator("#next").focus();
  await page.keyboard.press("p");
  await passing(page, 0.2);
  await page.keyboard.press("p");
  await idle(page);
  await expect(page.locator("#play")).toHaveText("Play");
  await expect(page.locator("#steps")).toContainText("in progress");
  await click(page, "Play");
  await passing(page, 0.2);
  await click(page, "‹ Back");
  await expect(page.locator("#play")).toHaveText("Play");
  await expect(currentStep(page)).toContainText("nodes 3");

  await click(page, "Play", "Pause playing", "Next step ›");
  await expect(currentStep(page)).toHaveText("wait 10m");
  await expect(page.locator("#clock")).toHaveText(/^60\d\./);

  // An action ends a wait where it is.
  await click(page, "‹ Back", "Play", "Pause playing");
  const clock = await page.locator("#clock").innerText();
  await type(page, "kill broker-3");
  await expect(page.locator("#clock")).toHaveText(clock);
  await expect(page.locator("#steps .step code")).toHaveText([/nodes/, /^wait [\d.]+m?s$/, /kill/]);
  await audit(page, "playground-paused");
});

test("the shortcuts work after a change of the speed", async ({ page }) => {
  await prepare(page, `${SETUP}wait 10m\n`, "1");
  await click(page, "Play");
  await page.getByLabel("Speed").press("ArrowDown");
  await page.keyboard.press("p");
  await expect(page.locator("#play")).toHaveText("Play");
  await expect(page.getByLabel("Speed")).toHaveValue("2");
});

test("playing past the end extends one wait, and the file replays", async ({ page, sandbox }) => {
  await prepare(page, SETUP, "4");
  for (let round = 0; round < 2; round++) {
    await click(page, "Play");
    await passing(page, 0.5);
    await click(page, "Pause playing");
    await expect(page.locator("#steps .step code")).toHaveText([/nodes/, /^wait [\d.]+m?s$/]);
  }
  // An action does not stop the playing.
  await click(page, "Play", "Produce");
  await expect(replica(page, "broker-2").locator(".acknowledged")).toHaveCount(1);
  await passing(page, 0.5);
  await click(page, "Pause playing");
  await expect(page.locator("#steps .step code")).toHaveText([/nodes/, /wait/, /produce/, /wait/]);
  const shown = await page.locator("#stage").innerText();

  const download = page.waitForEvent("download");
  await click(page, "Save");
  const played = await sandbox.run(["sim", "play", await (await download).path(), "--json"]);
  const acknowledged = JSON.parse(played).story.find((/** @type {{text: string}} */ line) =>
    line.text.includes("ack for a"),
  );
  await expect(page.locator(".story li", { hasText: "ack for a" }).locator("small")).toHaveText(
    `${(acknowledged.at_ns / 1e9).toFixed(3)} s`,
  );
  await page.reload();
  await idle(page);
  await expect(page.locator("#stage")).toHaveText(shown, { useInnerText: true });
  await click(page, "Undo", "Undo", "Undo");
  await expect(page.locator("#steps .step")).toHaveCount(1);
});

test("dropping a message of an unfinished step explains how to catch it", async ({ page }) => {
  await prepare(page, `${SETUP}produce alice orders a\nproduce alice orders b\n`, "0.1");
  await click(page, "Next step ›", "Play");
  const message = page.locator("#messages .message", { hasText: "produce request" });
  await message.waitFor();
  await click(page, "Pause playing");
  await message.getByRole("button", { name: "Drop" }).click();
  await expect(page.locator("#problem")).toContainText("press Back, turn on Keep the later steps");

  await click(page, "‹ Back");
  await page.getByLabel("Keep the later steps").check();
  await page.getByLabel("Kind of message").selectOption("produce");
  await click(page, "Drop next", "Run all");
  await expect(page.locator("#steps .story").last()).toContainText(/drops.*produce/);
});

test("playing stops before a step that fails", async ({ page }) => {
  await prepare(page, "nodes 1\nkill 1\nwait healthy within=2s\n", "8");
  await page.locator("#play").click();
  await expect(page.locator("#problem")).toContainText(/Line 3: .*timed out/);
  await expect(currentStep(page)).toHaveText("kill 1");
  await expect(page.locator("#play")).toHaveText("Play");
});

test("an election shows the voters' timers and logs", async ({ page }) => {
  await prepare(page, "nodes 3\nisolate controller\nwait 5s\n", "4");
  await expect(page.locator("#timers .timer")).toHaveCount(2);
  const timers = await collect(page, "#timers .timer", "style");
  const uncommitted = await collect(page, "#voters .uncommitted", "title");
  await click(page, "Play");
  await expect(page.locator('#voters .committed[title^="LeaderChange"]')).toHaveText(["2", "2"]);
  expect((await uncommitted()).join()).toMatch(/LeaderChange at offset \d+, epoch 2, uncommitted/);
  expect((await timers()).length).toBeGreaterThan(5);
});

test("ten nodes fit without overlapping", async ({ page }) => {
  await prepare(page, `nodes 3 controllers=7\ntopic orders\nproducer alice\n`, "1");
  await expect(page.locator("#voters tr")).toHaveCount(7);
  await audit(page, "playground-large");
  for (const width of [1366, 380]) {
    await page.setViewportSize({ width, height: 768 });
    await expect.poll(() => page.locator(".machine").evaluateAll(countOverlaps)).toBe(0);
  }
});

/** Runs in the page. @param {Element[]} elements */
function countOverlaps(elements) {
  const boxes = elements.map((element) => element.getBoundingClientRect());
  const overlap = (/** @type {DOMRect} */ a, /** @type {DOMRect} */ b) =>
    a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
  return boxes.filter((a) => boxes.some((b) => a !== b && overlap(a, b))).length;
}

test("the same steps go wrong under a variant", async ({ page }) => {
  const protocol = page.getByLabel("Protocol");
  await visit(page);
  await click(page, "Examples", /^An older protocol/, "Run all");
  await expect(page.locator("#counters")).toContainText("0 lost");
  await protocol.selectOption("truncate-to-hw");
  await expect(replica(page, "Lost").locator(".record")).toHaveText("b");
  await expect(currentStep(page)).toContainText("expect lost");
  await expect(page.locator("#variant-note")).toContainText("before KIP-101");
  await expect(page.locator('[data-kind="violation"]').first()).toContainText("violates");
  await protocol.selectOption("kafka-4");
  await expect(page.locator("#variant-note")).toBeHidden();
  await expect(page.locator("#steps")).not.toContainText("variant ");
  await click(page, "Undo");
  await expect(protocol).toHaveValue("truncate-to-hw");
  await edit(page, (text) => text.replace("variant truncate-to-hw", "$&+no-pre-vote"));
  await expect(protocol).toHaveValue("truncate-to-hw+no-pre-vote");
  await audit(page, "playground-variant");
});
