import { readFileSync } from "node:fs";
import { expect, isolatedTest, markup, reloadUntil, signIn, test, unique } from "./fixtures.js";

/** @import { Page } from "@playwright/test" */

/**
 * Creates a topic of one partition and opens its page.
 * @param {Page} page
 * @param {import("./fixtures.js").Cluster} cluster
 * @param {string[]} flags
 */
async function open(page, cluster, ...flags) {
  const topic = unique("records");
  await cluster.run(["topics", "create", topic, "--partitions", "1", ...flags]);
  await page.goto(`/topics/${topic}`);
  await reloadUntil(page, page.getByText("Nothing has been produced"));
  /** @param {string[]} lines */
  const produce = (lines) => cluster.run(["produce", topic], { input: `${lines.join("\n")}\n` });
  return { topic, produce, values: page.locator("td.value"), status: page.locator("#status") };
}

/** @type {(page: Page, name: string) => Promise<void>} */
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

/** @type {(prefix: string, length: number) => string[]} */
const numbered = (prefix, length) => Array.from({ length }, (_, i) => `${prefix}-${i}`);

test("produces, copies, shows and exports a record exactly", async ({ page, cluster }) => {
  const { topic, values } = await open(page, cluster);
  const value = `\n{"id":9223372036854775807,\n"id":${JSON.stringify(markup)}}`;
  await page.goto(`/topics/${topic}/produce`);
  await page.locator("[name=key]").fill(`${markup}\u202e`);
  await page.locator("textarea").fill(value);
  await press(page, "Add header");
  await page.getByLabel("Header name").nth(1).fill(markup);
  await press(page, "Produce");
  await page.getByRole("link", { name: "Produce a copy" }).click();
  await press(page, "Produce");
  await expect(page.locator("h1")).toHaveText("Partition 0, offset 1");

  await page.goto(`/topics/${topic}`);
  await expect(page.locator("td.key")).toHaveText(Array(2).fill(`${markup}\\u202e`));
  await values.first().click();
  await expect(page.locator(".expanded")).toContainText('"id": 9223372036854775807,');
  await expect(page.locator(".headers dt")).toHaveText(markup);

  await press(page, "Export");
  const download = page.waitForEvent("download");
  await page.locator("#export-page").getByText("JSON Lines").click();
  const exported = readFileSync(await (await download).path(), "utf8");
  expect(JSON.parse(exported.split("\n")[1] ?? "").value).toBe(value);
  expect(exported).toBe(await cluster.run(["consume", topic, "--offset=0", "--max=2", "--json"]));
});

test("pages, seeks, and cancels and continues a search", async ({ page, cluster }) => {
  const { topic, produce, values, status } = await open(page, cluster);
  await produce(numbered("v", 70));
  await page.reload();
  await page.getByRole("link", { name: "Older" }).click();
  await expect(values).toHaveText(numbered("v", 20).reverse());
  await page.waitForLoadState();
  await page.getByLabel("Start at").selectOption("offset");
  await page.locator("[name=offset]").fill("68");
  await press(page, "Apply");
  await expect(values).toHaveText(["v-68", "v-69"]);

  await page.goto(`/topics/${topic}?q=V-`);
  await expect(status).toContainText("Search paused: 50 matches");
  await page.route(/before=/, () => {});
  const requested = page.waitForRequest(/before=/);
  await press(page, "Continue");
  await requested;
  const aborted = page.waitForEvent("requestfailed");
  await press(page, "Cancel");
  await aborted;
  await page.unrouteAll();
  await press(page, "Continue");
  await expect(status).toHaveText("Search complete: 70 matches in 70 of 70 offsets");
  await expect(values).toHaveText(numbered("v", 70).reverse());
});

test("a tail skips ahead and keeps a bounded table", async ({ page, cluster }) => {
  const { produce, values } = await open(page, cluster);
  await page.waitForLoadState();
  for (let round = 0; round < 6; round++) {
    await produce(numbered(`round${round}`, 130));
    await press(page, round === 0 ? "Live tail" : "Resume");
    await expect(values.first()).toHaveText(`round${round}-129`);
    await press(page, "Pause");
  }
  await expect(page.locator(".skipped").first()).toContainText("Skipped 30 offsets");
  await expect(page.locator("#rows > tr")).toHaveCount(500);
});

test("a tail can be resumed on a recreated topic", async ({ page, cluster }) => {
  test.skip(cluster.external, "relies on immediate topic deletion");
  const { produce, values, status } = await open(page, cluster);
  const topic = await page.locator("h1").innerText();
  await press(page, "Live tail");
  await cluster.run(["topics", "delete", topic]);
  await cluster.run(["topics", "create", topic]);
  await produce(["again"]);
  await expect(status).toContainText("Stopped");
  await press(page, "Resume");
  await expect(values).toHaveText(["again"]);
  await expect(status).toHaveText("Live");
});

isolatedTest("a tail survives the broker's crash", async ({ page, cluster }) => {
  test.skip(cluster.external, "kills a node");
  const { produce, values, status } = await open(page, cluster);
  await press(page, "Live tail");
  await produce([markup]);
  await expect(values).toHaveText([markup]);
  await cluster.kill(1);
  await expect(status).toContainText(/Reconnecting|retrying/);
  await cluster.restart(1);
  await cluster.healthy();
  await produce(["after"]);
  await expect(values).toHaveText(["after", markup]);
  await expect(status).toHaveText("Live");
});

test.describe("with ACLs", () => {
  test.use({ topology: "secured" });

  test("Describe allows neither reading nor producing", async ({ page, cluster }) => {
    const guest = { user: "guest", password: "guest-password" };
    await cluster.run(["users", "add", "guest", "--password-stdin"], { input: guest.password });
    await cluster.run(["acls", "allow", "guest", "describe", "private"]);
    await cluster.run(["topics", "create", "private"]);
    await cluster.run(["produce", "private"], { input: "secret\n" });
    await page.goto("/topics/private");
    await signIn(page, guest);
    for (const suffix of ["", "/records/0/0", "/records/0/0/value", "/export"]) {
      await page.goto(`/topics/private${suffix}`);
      await expect(page.getByRole("alert")).toContainText("Access denied");
    }
    await page.goto("/topics/private/produce");
    await press(page, "Produce");
    await expect(page.getByRole("alert")).toContainText("Access denied");
  });
});
