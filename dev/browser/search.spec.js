import { readFileSync } from "node:fs";
import { expect, markup, reloadUntil, test, unique } from "./fixtures.js";

/** @import { Page } from "@playwright/test" */

/**
 * Creates a topic with records and opens its page.
 * @param {Page} page
 * @param {import("./fixtures.js").Cluster} cluster
 * @param {string[]} values
 */
async function open(page, cluster, ...values) {
  const topic = unique("search");
  await cluster.run(["topics", "create", topic, "--partitions", "1"]);
  /** @param {string[]} lines */
  const produce = (...lines) => cluster.run(["produce", topic], { input: `${lines.join("\n")}\n` });
  await produce(...values);
  await page.goto(`/topics/${topic}`);
  return { topic, produce };
}

/** @type {(page: Page, name: "q" | "filter", text: string) => Promise<void>} */
async function submit(page, name, text) {
  await page.locator(`[name=${name}]`).fill(text);
  await page.keyboard.press("Enter");
  await page.waitForURL((url) => url.searchParams.get(name) === text);
}

/** @param {Page} page */
async function exportAll(page) {
  await page.getByRole("button", { name: "Export" }).click();
  const download = page.waitForEvent("download");
  await page.locator("#export-all").getByText("JSON Lines").click();
  const text = readFileSync(await (await download).path(), "utf8").trim();
  await page.keyboard.press("Escape");
  return text.split("\n").map((line) => JSON.parse(line));
}

test("finds JSON in any escaping, in the list, tail and export", async ({ page, cluster }) => {
  const [plain, escaped] = ['{"city":"Köln"}', '{"city": "K\\u00F6ln"}'];
  const nested = JSON.stringify({ body: escaped });
  const { produce } = await open(page, cluster, plain, '{"city":"Bonn"}', escaped);
  await submit(page, "q", "köln");
  await page.getByRole("button", { name: "Live tail" }).click();
  await produce("Koln", nested);
  await expect(page.locator(".is-match")).toHaveText(["K\\\\u00F6ln", "K\\u00F6ln", "Köln"]);
  expect((await exportAll(page)).map((r) => r.value)).toEqual([plain, escaped, nested]);
});

test("filters by field and explains a malformed filter", async ({ page, cluster }) => {
  const [even, odd] = ['{"user":{"id":9007199254740992}}', '{"user":{"id":9007199254740993}}'];
  const { produce } = await open(page, cluster, odd, "text", ...Array(60).fill(even));
  await page.getByRole("button", { name: "Examples" }).click();
  await expect(page.getByText("Name with dots")).toBeVisible();
  for (const example of await page.locator("#filter-help dd").allTextContents()) {
    await submit(page, "filter", example);
    await expect(page.locator("#status")).toContainText("Search");
  }
  await submit(page, "filter", `user.id = ${markup}`);
  await expect(page.getByRole("alert")).toContainText(/Invalid filter.*such as value\.user/);
  await submit(page, "filter", "value.user.id < 9007199254740993");
  await page.getByRole("button", { name: "Continue" }).click();
  await expect(page.locator("#status")).toContainText("Search complete: 60 matches");
  await submit(page, "filter", "value.user.id = 9007199254740993");
  await page.getByRole("button", { name: "Live tail" }).click();
  await produce(even, odd);
  await expect(page.locator("td.value")).toHaveText([odd, odd]);
  expect((await exportAll(page)).map((r) => r.offset)).toEqual([0, 63]);
});

test("decodes offset commits and exports their stored bytes", async ({ page, cluster }) => {
  const { topic } = await open(page, cluster, "a", "b");
  const group = unique("billing");
  await cluster.run(["groups", "reset-offsets", group, "-t", topic, "--to", "1", "--execute"]);
  await cluster.run(["groups", "delete", group]);
  await page.goto("/topics/__consumer_offsets");
  await submit(page, "filter", `key.type = OffsetCommit and key.group = ${group}`);
  const values = page.locator("td.value");
  await expect(values).toHaveText([/tombstone/, /^{"offset":1,/]);
  await submit(page, "q", '"offset": 1');
  await expect(page.locator(".is-match")).toHaveText('"offset":1');
  await values.click();
  await expect(page.locator(".expanded")).toContainText(`"topic": "${topic}"`);
  const [record] = await exportAll(page);
  const at = [`--partition=${record.partition}`, `--offset=${record.offset}`, "--max=1", "--json"];
  expect(record).toEqual(JSON.parse(await cluster.run(["consume", "__consumer_offsets", ...at])));
  await page.goto(`${page.url()}&value=hex`);
  await expect(values).toHaveText(/^00 0. (00 ){7}01 /);
});

test("decodes the state of transactions and queues", async ({ page, cluster }) => {
  const { topic } = await open(page, cluster, "a");
  const name = unique("mail");
  await cluster.run(["produce", topic, "--transactional", name], { input: "b\n" });
  await page.goto(`/topics/__transaction_state?filter=value.transactionPartitions.topic=${topic}`);
  await reloadUntil(page, page.getByText('"transactionStatus":"Ongoing"'));
  await cluster.run(["queues", "create", name, "--topic", topic]);
  await page.goto(`/topics/__share_group_state?filter=key.groupId=${name}`);
  await reloadUntil(page, page.getByText('"type":"ShareSnapshot"'));
});
