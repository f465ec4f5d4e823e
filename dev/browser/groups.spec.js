import { expect, isolatedTest, markup, reloadUntil, test, unique } from "./fixtures.js";

/**
 * Creates a topic with three records.
 * @param {import("./fixtures.js").Cluster} cluster
 */
async function createTopic(cluster) {
  const topic = unique("orders");
  await cluster.run(["topics", "create", topic, "--partitions", "1"]);
  await cluster.run(["produce", topic], { input: `ok\n${markup}\nok\n` });
  return topic;
}

/**
 * Creates a group at offset 0.
 * @param {import("./fixtures.js").Cluster} cluster
 * @param {string} group
 * @param {string} topic
 */
async function createGroup(cluster, group, topic) {
  await cluster.run(["groups", "reset-offsets", group, "-t", topic, "--to", "0", "--execute"]);
}

/**
 * Previews and applies a reset that skips two records.
 * @param {import("@playwright/test").Page} page
 */
async function skipTwo(page) {
  await page.getByRole("link", { name: "Reset offsets" }).click();
  await page.getByRole("radio", { name: "Shift" }).check();
  await page.getByLabel("Number of offsets").fill("2");
  await page.getByRole("button", { name: "Preview" }).click();
  await expect(page.getByText("Skips 2", { exact: true })).toBeVisible();
  await page.getByRole("button", { name: "Apply these offsets" }).click();
  await expect(page.getByText("Reset 1 offset")).toBeVisible();
}

test("follows a group's lag, resets it and deletes it", async ({ page, cluster }) => {
  const topic = await createTopic(cluster);
  const group = `${unique("billing")}/../${markup}`;
  await createGroup(cluster, group, topic);
  await page.goto(`/topics/${topic}/consumers`);
  await expect(page.getByRole("link", { name: group })).toBeVisible();
  await page.goto("/groups");
  await page.getByLabel("State").selectOption("Stable");
  await page.getByLabel("Search").fill(group);
  await expect(page.getByText("No matching groups")).toBeVisible();
  await page.getByLabel("State").selectOption("Empty");
  await page.getByRole("link", { name: group }).click();
  await expect(page.locator("#lag")).toHaveText("3");
  await cluster.run(["produce", topic], { input: "more\n" });
  await expect(page.locator("live-chart b").first()).toHaveText("4");
  await expect(page.locator("live-chart b").last()).toHaveText(/^[1-9]/);

  await skipTwo(page);
  await expect(page.locator("#lag")).toHaveText("2");
  const offset = page.getByRole("link", { name: "2", exact: true });
  await expect(offset).toHaveAttribute("href", `/topics/${topic}?partition=0&offset=2`);
  await page.getByRole("button", { name: "Delete…" }).click();
  await page.getByRole("button", { name: "Delete group" }).click();
  await expect(page.getByText(`Deleted group ${group}`)).toBeVisible();
});

test("disables a previewed reset when a member joins", async ({ page, cluster }) => {
  const topic = await createTopic(cluster);
  const group = unique("billing");
  await createGroup(cluster, group, topic);
  await page.goto(`/groups/${group}/reset?to=latest`);
  const apply = page.getByRole("button", { name: "Apply these offsets" });
  await expect(apply).toBeEnabled();
  cluster.start(["consume", topic, "--group", group, "--follow"]);
  await expect(page.getByText("while it has 1 active member")).toBeVisible();
  await expect(apply).toBeDisabled();
  await expect(page.getByText("Skips 3", { exact: true })).toBeVisible();
  await page.getByRole("link", { name: "Members" }).click();
  await expect(page.getByText(`${topic}:0`)).toBeVisible();
});

test("configures, resets and deletes a queue", async ({ page, cluster }) => {
  const queue = `${unique("mail")}${markup}`;
  await cluster.run(["queues", "create", queue, "--topic", await createTopic(cluster)]);
  await page.goto("/queues");
  await page.getByRole("link", { name: queue }).click();
  await expect(page.locator("#lag")).toHaveText("3");
  await page.getByRole("link", { name: "Settings" }).click();
  await page.getByLabel("Lock duration").fill("20s");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.getByText("Saved 1 setting.")).toBeVisible();
  await reloadUntil(page, page.getByRole("cell", { name: "20 s", exact: true }));
  await skipTwo(page);
  await expect(page.locator("#lag")).toHaveText("1");
  await page.getByRole("button", { name: "Delete…" }).click();
  await page.getByRole("button", { name: "Delete queue" }).click();
  await expect(page.getByText(`Deleted queue ${queue}`)).toBeVisible();
});

isolatedTest("redrives a dead letter", async ({ page, cluster }) => {
  test.skip(cluster.external, "Apache Kafka has no dead letters");
  const topic = await createTopic(cluster);
  await cluster.run(["queues", "create", "mail", "--topic", topic, "--dead-letters", "dlq.mail"]);
  await cluster.run("queues work mail --until-empty --reject-status 1 -- grep ok".split(" "));
  await page.goto("/queues/mail");
  await expect(page.locator("#dead")).toHaveText("1");
  await page.getByRole("link", { name: "Dead letters" }).click();
  await expect(page.getByRole("row", { name: `${topic}-0 at 1` })).toContainText(markup);
  await page.getByRole("button", { name: "Redrive all…" }).click();
  await page.getByRole("button", { name: "Redrive", exact: true }).click();
  await expect(page.getByText("Republished 1 job.")).toBeVisible();
  await page.getByRole("link", { name: "Backlog" }).click();
  await expect(page.locator("#lag")).toHaveText("2"); // the job and its transaction marker
  await expect(page.locator("#dead")).toHaveText("0");
});

test("withdraws a previewed reset when the form is edited", async ({ page, cluster }) => {
  const topic = await createTopic(cluster);
  const group = unique("billing");
  await createGroup(cluster, group, topic);
  const apply = page.getByRole("button", { name: "Apply these offsets" });
  await page.goto(`/groups/${group}/reset?to=time&time=2100-01-01`);
  await expect(page.getByText("Skips 3", { exact: true })).toBeVisible();
  await page.getByLabel("First record at or after").fill("-1h");
  await page.waitForResponse((response) => "x-live" in response.request().headers());
  await expect(apply).toHaveCount(0);
  await expect(page.getByText("Skips 3")).toHaveCount(0);
  await page.getByRole("button", { name: "Preview" }).click();
  await expect(page.getByText("Same offset")).toBeVisible();
  await expect(apply).toBeEnabled();
  await page.getByRole("radio", { name: "Latest" }).check();
  await expect(apply).toHaveCount(0);
});

test("counts a partition without a committed offset", async ({ page, cluster }) => {
  const topic = unique("orders");
  const group = unique("billing");
  await cluster.run(["topics", "create", topic, "--partitions", "2"]);
  await createGroup(cluster, group, `${topic}:0`);
  await cluster.run(["produce", topic, "--partition=1"], { input: "x\n".repeat(5) });
  await page.goto(`/groups/${group}`);
  await expect(page.locator("#lag")).toHaveText("5");
  await expect(page.getByText("No offset yet")).toBeVisible();
  await page.goto(`/groups/${group}/reset?to=latest`);
  await expect(page.getByText("Skips 5", { exact: true })).toBeVisible();
});
