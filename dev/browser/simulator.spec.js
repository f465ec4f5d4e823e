import { expect, test } from "./fixtures.js";

// These tests depend on what the suggested seeds do. If a change to the broker or the simulator
// breaks them, choose new seeds in simulator_spec.go.

test("steps through an election and a truncation", async ({ page, cluster }) => {
  await page.goto("/simulator");
  await page.getByRole("link", { name: "An election and a truncation" }).click();
  const explanation = page.locator("#explanation");
  const oldLeader = page.getByRole("row", { name: "broker-2" });

  await page.getByRole("button", { name: "Next election" }).click();
  await expect(explanation).toContainText("The controller elects broker-3 as leader in epoch 4.");
  await expect(page.locator("#assignment")).toContainText("Leader broker-3");
  await expect(oldLeader).toContainText("stale leader");

  await page.keyboard.press("t");
  await expect(explanation).toContainText("broker-2 truncates its log to offset 18");
  await expect(oldLeader.locator(".removed")).toHaveCount(2);
  await expect(oldLeader.getByRole("cell").last()).toHaveText("18");
  const truncation = new URL(page.url());

  await page.keyboard.press("Shift+C");
  await expect(oldLeader.locator(".removed")).toHaveCount(0);
  await expect(oldLeader.locator(".diverging")).toBeVisible();
  await expect(oldLeader.getByRole("cell").last()).toHaveText("20");

  await page.getByLabel("Partition", { exact: true }).selectOption("__consumer_offsets-0");
  await page.locator("canvas").click({ position: { x: 113, y: 10 } });
  await expect(page).toHaveURL(/#partition=__consumer_offsets-0&t=0$/);
  await expect(explanation).toContainText("does not exist yet");

  // A console that has never run the seed shows the same step.
  truncation.host = new URL((await cluster.console("--read-only")).url).host;
  await page.goto(truncation.href, { waitUntil: "commit" });
  await expect(oldLeader.getByRole("img")).toHaveAccessibleName(/truncated: offsets 18–19/);
  const policy = (await page.reload())?.headers()["content-security-policy"];
  expect(policy).toMatch(/^default-src 'none'; script-src 'sha256-[^' ]+'; style-src 'sha256-/);
});

test("the other suggested runs show what they promise", async ({ page }) => {
  await page.goto("/simulator");
  await page.getByRole("link", { name: "An unclean election" }).click();
  await page.getByRole("button", { name: "Next election" }).click();
  await expect(page.locator("#explanation")).toContainText("neither the ISR nor the ELR");
  await page.getByRole("button", { name: "Next truncation" }).click();
  await expect(page.locator("#explanation")).toContainText("removing offsets 5–7");

  await page.getByRole("link", { name: "Simulator" }).click();
  await page.getByRole("link", { name: "Repeated failovers" }).click();
  await expect(page.locator("#partition-name :checked")).toHaveText(/elections · \d+ truncations/);
});

test("a chosen run has loading and error states", async ({ page }) => {
  /** @type {import("@playwright/test").Route[]} */
  const held = [];
  await page.route("**/simulator/wait?*", (route) => held.push(route) > 1 && route.continue());
  await page.goto("/simulator");
  await page.getByRole("textbox", { name: "Seed" }).fill("4");
  await page.getByRole("radio", { name: "failover" }).check();
  await page.getByRole("button", { name: "Run simulation" }).click();
  await expect(page.getByRole("heading", { name: "Running the failover workload" })).toBeVisible();
  await expect.poll(() => held.length).toBe(1);
  await held[0].abort();
  await expect(page.getByRole("alert")).toContainText("The console is not responding.");
  await page.getByRole("button", { name: "Retry" }).click();
  await expect(page.getByRole("heading", { name: "Seed 4 passed" })).toBeVisible();

  await page.getByRole("searchbox").fill("produce");
  await page.keyboard.press("Enter");
  await expect(page.locator("#event")).toContainText(/produce/i);
});
