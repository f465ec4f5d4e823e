import { audit } from "./audit.js";
import { expect } from "./fixtures.js";
import { click, collect, currentStep, edit, idle, test, type, visit } from "./playground.js";

test("a lesson has a prediction, a checked task and progress", async ({ page }) => {
  await visit(page);
  await click(page, "Course", /^3\. /);
  await expect(page.locator("#outcome")).toHaveCount(0);
  await page.locator(".choice").first().click();
  await expect(page.locator("#outcome")).toBeFocused();
  await expect(page.locator("#name")).not.toHaveText("lost-write");
  await click(page, "Skip to the end");
  await expect(page.locator("#outcome")).toContainText(/Correct|Not quite/);
  await expect(page.locator("#outcome")).toBeFocused();

  const task = page.getByRole("region", { name: "Task 3a" });
  await click(page, "Start task");
  await page.keyboard.press("Enter");
  await expect(task).toContainText("Not yet.");
  await click(page, /^Hint/, "Solution");
  await expect(task.locator('[data-result^="hint"]')).toHaveCount(1);
  const solution = await task.locator('[data-result^="reveal"] > pre').innerText();
  await edit(page, () => solution);
  await expect(task).not.toContainText("Not yet.");
  await click(page, "Solution", "Check");
  await expect(task).toContainText("Solved.");
  await audit(page, "playground-course");

  // A new tab has the progress and the student's text.
  await page.evaluate(() => sessionStorage.clear());
  await page.reload();
  await idle(page);
  await click(page, "Course");
  await expect(page.locator("#course")).toContainText(/1 of \d+ tasks solved/);
  await visit(page, "./#lesson=3");
  await click(page, "Resume task", "Edit");
  await expect(page.getByLabel("Scenario text")).toHaveValue(solution);
});

test("a prediction is played step by step, and judged at its end", async ({ page }) => {
  await visit(page, "./#lesson=1");
  await page.getByLabel("Speed").selectOption("0.1");
  await page.locator(".choice").first().click();
  await expect(page.locator("#steps [aria-current]")).toHaveAttribute("data-step", "1");
  await click(page, "Pause playing");
  await expect(page.locator("#outcome")).toContainText("The answer appears");
  await expect(page.locator("#course")).not.toContainText("✓ answer");
  await audit(page, "playground-prediction");
  await page.reload();
  await idle(page);
  await page.getByLabel("Speed").selectOption("8");
  const steps = await collect(page, "#steps [aria-current] .number");
  await page.locator(".choice").first().click();
  await expect(page.locator("#outcome")).toContainText(/Correct|Not quite/);
  await expect(page.locator("#outcome")).toBeFocused();
  expect(await steps()).toHaveLength(await page.locator("#steps [data-step]").count());
  await expect(page.locator("#play")).toHaveText("Play");
});

test("playing adds no wait to a task that forbids it", async ({ page }) => {
  await visit(page, "./#lesson=5");
  await page.getByRole("region", { name: "Task 5b" }).getByText("Start task").click();
  await idle(page);
  const given = await page.locator("#steps .step code").allTextContents();
  await click(page, "Play", "Pause playing");
  await expect(page.locator("#steps .step code")).toHaveText(given);
  await expect(page.locator("#next")).toBeEnabled();

  // Nor does it continue past the end after an action.
  await click(page, "Run all", "‹ Back");
  await page.getByLabel("Speed").selectOption("0.1");
  await click(page, "‹ Back", "Play");
  await type(page, "show orders-0");
  await page.getByLabel("Speed").selectOption("8");
  await expect(page.locator("#play")).toHaveText("Play");
  await expect(page.locator("#steps .step code")).toHaveCount(given.length + 1);
});

for (const [lesson, variant] of [
  [5, "truncate-to-hw"],
  [6, "no-elr"],
  [10, "no-epoch-bump"],
]) {
  test(`lesson ${lesson} has a scenario that fails only under ${variant}`, async ({ page }) => {
    await visit(page, `./#lesson=${lesson}`);
    await click(page, `Play with ${variant}`, "Pause playing", "Run all");
    await expect(page.locator("#steps")).toContainText("the variant fails");
    await click(page, "Play with kafka-4", "Pause playing", "Run all");
    await expect(page.locator('#steps [data-kind="passed"]')).toHaveCount(1);
    await expect(page.getByLabel("Protocol")).toHaveValue("kafka-4");
  });
}

test("the tables of show fit beside the course", async ({ page }) => {
  await page.setViewportSize({ width: 1366, height: 768 });
  await visit(page, "./#lesson=5");
  await click(page, "Run all");
  const log = page.locator("#steps .row code").last();
  await expect(log).toHaveText("[epoch 0] a [epoch 1] b");
  await expect(log).toBeInViewport({ ratio: 1 });
});

/**
 * For each task, the buttons to click and, as NAME=VALUE, the fields to set.
 * @type {Record<string, (string | RegExp)[]>}
 */
const solutions = {
  "1a": [/^bob/, /^Seek back/, /^Seek back/, /^Seek back/, "Poll one", "Poll one"],
  "1b": ["Change step 1", "key=k", "Apply"],
  "2a": [/orders a$/, /^broker-1/, "Stop", "Restart", "Next step ›", "Power loss", "Restart"],
  "2b": ["Setup", "acks=1", "set", "flush.policy=durable", "Apply"],
  "3a": ["rule-from=broker-3", "Hold", /^alice/, "Produce"],
  "3b": ["Setup", "acks=all", "topic orders", "min.insync.replicas=2", "Apply"],
  "4a": ["rule-from=broker-3", "Hold"],
  "4b": ["Setup", "set", "replica.lag.time.max.ms=3s", "Apply"],
  "5a": [/^broker-1/, "Isolate", /^alice/, "Produce", "Wait 5 s", "Heal all", "Wait 5 s"],
  "5b": [/^alice/, "Options…", "acks=all", "retries=", "Apply"],
  "6a": [
    /^broker-1/,
    "Kill",
    /^broker-2/,
    "Restart",
    "Wait 5 s",
    "Unclean election",
    /^alice/,
    "Produce",
    "Heal all",
    "Wait 15 s",
  ],
  "6b": ["Setup", "topic orders", "min.insync.replicas=2", "Apply"],
  "7a": [/\(old\)/, "Pause", "Wait 5 s"],
  "7b": ["Setup", "nodes 3", "controllers=5", "Apply"],
  "8a": [
    /^0 nodes/,
    "rule-kind=produce",
    "rule-from=(any)",
    "Drop next",
    "Next step ›",
    "rule-kind=produce response",
    "Drop next",
  ],
  "8b": ["Setup", "retries=", "idempotent=true", "Apply"],
  "9a": [/^bob/, "Poll one", "Fetch one", "Commit offsets"],
  "9b": [/^bob/, "Pause", "Wait 15 s", /^carol/, "Poll", "Heal all"],
  "10a": [/^alice/, "Start another instance"],
  "10b": [/^writer/, /^Send offsets/, /^customer/, "Options…", "isolation=read_committed", "Apply"],
  "11a": [/tea:null$/, "Compact", "Wait 15 s", "Wait 15 s", "Next step ›", "Compact"],
  "11b": ["Setup", "topic prices", "delete.retention.ms=2m", "Apply"],
  "12a": [
    /^broker-1/,
    "Isolate",
    /^alice/,
    "Produce",
    /^bob/,
    /^End offset/,
    "Change step 4",
    "from=broker-1",
    "Apply",
  ],
  "12b": [
    "rule-kind=list-offsets response",
    "Hold",
    "Change step 3",
    "for=1s",
    "Apply",
    /^alice/,
    "Send only",
  ],
};

/** @param {import("@playwright/test").Page} page @param {string | RegExp} move */
async function perform(page, move) {
  const [name, value] = String(move).split("=");
  if (value === undefined) return click(page, move);
  const control = page.locator(`[name="${name}"], select[id="${name}"]`);
  const isList = await control.evaluate((element) => element.tagName === "SELECT");
  return isList ? control.selectOption(value) : control.fill(value);
}

test("the tasks can be solved without typing a statement", async ({ page }) => {
  test.slow();
  await visit(page);
  await click(page, "More");
  for (const [id, moves] of Object.entries(solutions)) {
    await visit(page, `./#lesson=${id.slice(0, -1)}`);
    const task = page.getByRole("region", { name: `Task ${id}` });
    await task.getByRole("button", { name: "Start task" }).click();
    await idle(page);
    for (const move of [...moves, "Check"]) await perform(page, move);
    expect.soft(await task.locator(".callout").innerText(), id).toContain("Solved.");
  }
});

test("a task can be corrected and solved by keyboard", async ({ page }) => {
  await visit(page, "./#lesson=7");
  await click(page, "Start task");
  await type(page, "pause broker-1");
  await click(page, "Wait 5 s", "Check", /^Show the run with seed/);
  await expect(page.locator(".machine", { hasText: "(old)" })).not.toContainText("paused");
  const keys = ["w", "s", "Delete", "ArrowUp", "o", "ControlOrMeta+a", ..."pause old", "Enter"];
  for (const key of keys) {
    await page.keyboard.press(key);
    await idle(page);
  }
  await expect(page.locator(":focus")).toContainText("pause old");
  await expect(page.locator("#steps")).not.toContainText("wait 1s");
  await page.keyboard.type("l\n");
  await expect(page.getByRole("region", { name: "Task 7a" })).toContainText("Solved.");
});

test("a lesson shows its own cluster, but does not replace the reader's work", async ({ page }) => {
  await visit(page, "./#lesson=1");
  await expect(page.locator("#name")).toHaveText("offsets");
  await click(page, "Wait 5 s", /^Next: /);
  await expect(currentStep(page)).toHaveText("wait 5s");
});

test("actions fill the gap in the middle of a task", async ({ page }) => {
  await visit(page, "./#lesson=4");
  await click(page, "Start task", "Wait 5 s", "Examples", /^A blank page/);
  await click(page, "Resume task", "Wait 0.1 s", "Edit");
  await expect(page.getByLabel("Scenario text")).toHaveValue(
    /wait 100ms\s+# Add your steps here.\s+\w/,
  );
});
