import { expect, isolatedTest, test, unique } from "./fixtures.js";

isolatedTest("sorts groups and partitions by lag while it changes", async ({ page, cluster }) => {
  const topic = unique("lag");
  await cluster.run(["topics", "create", topic, "--partitions", "2"]);
  /** @type {(partition: number, count: number) => Promise<string>} */
  const produce = (partition, count) =>
    cluster.run(["produce", topic, `--partition=${partition}`], { input: "x\n".repeat(count) });
  /** @type {(suffix: string, input: string) => Promise<string>} */
  const create = (suffix, input) =>
    cluster.run(["groups", "reset-offsets", topic + suffix, "--from-file=-", "--execute"], {
      input,
    });
  await produce(0, 1);
  await produce(1, 5);
  const quiet = unique("quiet");
  await cluster.run(["topics", "create", quiet, "--partitions", "1"]);
  await cluster.run(["produce", quiet], { input: "x\n".repeat(5) });
  for (let i = 10; i < 60; i++) await create(`-${i}`, `${topic},1,5`);
  await create("-y", `${quiet},0,0`);
  await create("-z", `${topic},0,0`);

  await page.goto("/groups");
  await page.getByRole("link", { name: "Lag", exact: true }).click();
  await page.waitForURL(/sort=-lag/);
  await page.getByLabel("Search").fill(topic);
  await page.keyboard.press("Enter");
  const rows = page.locator("tbody tr");
  await expect(rows.nth(1)).toContainText(`${topic}-y`);
  await produce(0, 10);
  await expect(rows.nth(1)).toContainText(`${topic}-10`);
  await expect(rows.first()).toContainText(`${topic}-z`);
  await page.getByRole("link", { name: "Next" }).click();
  await expect(rows).toContainText([`${topic}-59`, `${topic}-y`]);
  await page.getByRole("link", { name: "Lag ↓" }).click();
  await expect(rows.first()).toContainText(`${topic}-y`);

  await page.goto(`/groups/${topic}-z`);
  await page.locator("th").getByRole("link", { name: "Lag" }).click();
  await page.waitForURL(/sort=-lag/);
  await expect(rows.locator("td:nth-child(5)")).toHaveText(["11", "5"]);
  await produce(1, 10);
  await expect(rows.locator("td:nth-child(5)")).toHaveText(["15", "11"]);
});

test("sorts queues by backlog", async ({ page, cluster }) => {
  const prefix = unique("jobs");
  for (const count of [1, 2]) {
    const name = `${prefix}-${count}`;
    await cluster.run(["topics", "create", name, "--partitions", "1"]);
    await cluster.run(["queues", "create", name, "--topic", name]);
    await cluster.run(["produce", name], { input: "x\n".repeat(count) });
  }
  await page.goto(`/queues?q=${prefix}`);
  await page.getByRole("link", { name: "Backlog" }).click();
  await expect(page.locator("tbody tr")).toContainText([`${prefix}-2`, `${prefix}-1`]);
});
