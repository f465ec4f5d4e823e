import { expect, markup, reloadUntil, signIn, test, unique } from "./fixtures.js";

test("creates, configures, trims and deletes a topic", async ({ page, cluster }) => {
  const topic = unique("orders");
  const press = (name = "") => page.getByRole("button", { name }).click();
  const follow = (name = "") => page.getByRole("link", { name, exact: true }).click();
  await page.goto("/new/topic");
  await page.getByLabel(/^Name/).fill(topic);
  await page.getByLabel(/^Partitions/).fill("1");
  await page.getByLabel("Other settings").fill(markup);
  await press("Create topic");
  await expect(page.getByRole("alert")).toContainText("<img src");
  await page.getByLabel("Other settings").fill("max.message.bytes=2MiB");
  await press("Create topic");
  await expect(page.getByText(`Created topic ${topic}.`)).toBeVisible();
  await cluster.run(["produce", topic], { input: "a\nb\nc\n" });

  await page.goto("/topics");
  await page.getByRole("searchbox").fill(markup);
  await expect(page.getByText("No matching topics")).toBeVisible();
  await page.getByRole("searchbox").fill(topic);
  await follow("In sync");
  await follow("Delete records");
  await page.getByLabel("Records before an offset").check();
  await page.getByLabel("First offset to keep").fill("2");
  await press("Preview");
  await page.getByLabel("to confirm").fill(topic);
  await press("Delete records");
  const first = page.getByTitle("Show the first record");
  await expect(first).toHaveAttribute("href", `/topics/${topic}?partition=0&offset=2`);

  await follow("Add partitions");
  await page.getByLabel("New total").fill("3");
  await press("Continue");
  await press("Add 2 partitions");
  await expect(page.locator("#partition-2")).toBeVisible();

  await follow("Settings");
  await follow("Edit retention.ms");
  await page.getByLabel("New value").fill("1h");
  await press("Save");
  await page.getByLabel("to confirm").fill(topic);
  await press("Change setting");
  await expect(page.getByRole("row", { name: /3600000 \(1 h\) Topic override/ })).toBeVisible();
  await follow("Edit max.message.bytes");
  await press("Reset to default");
  await expect(page.getByRole("row", { name: /^max.message.bytes.* Default/ })).toBeVisible();

  await follow("Delete topic");
  await page.getByLabel("to confirm").fill(topic);
  await press("Delete topic");
  await expect(page.getByText(`Deleted topic ${topic}.`)).toBeVisible();
});

test.describe("three nodes", () => {
  test.use({
    topology: "three",
    settings: { "auto.leader.rebalance.enable": "false", "broker.rack": markup },
  });

  test("the overview follows traffic and a failure", async ({ page, cluster }) => {
    await cluster.run(["topics", "create", "orders", "-p", "3", "-r", "3"]);
    await page.goto("/");
    await expect(async () => {
      await cluster.run(["produce", "orders"], { input: "record\n" });
      await expect(page.locator("#busy-orders")).toBeVisible({ timeout: 500 });
    }).toPass();
    await expect(page.locator("#node-1")).toContainText("<img src=x");

    await cluster.kill(1);
    await expect(page.getByText(/Broker 1 is (down|unreachable)/)).toBeVisible();
    await cluster.restart(1);
    await cluster.healthy();
    await page.goto("/topics/orders/partitions");
    await page.getByRole("button", { name: /Elect \d preferred leader/ }).click();
    await expect(page.getByText("Elected the preferred leader")).toBeVisible();
  });
});

test.describe("secured", () => {
  test.use({ topology: "secured" });

  test("a user without cluster ACLs sees what is allowed", async ({ page, cluster }) => {
    const ann = { user: "ann", password: "ann-password" };
    await cluster.run(["users", "add", ann.user, "--password-stdin"], { input: ann.password });
    await cluster.run(["topics", "create", "open", "secret"]);
    await cluster.run(["acls", "allow", ann.user, "describe", "open"]);
    await page.goto("/");
    await signIn(page, ann);
    await expect(page.getByText("Partly checked")).toBeVisible();
    await page.goto("/topics");
    await reloadUntil(page, page.getByText("Sizes need Describe on the cluster"));
    await expect(page.locator("tbody tr")).toHaveText([/open/]);
    for (const path of ["/nodes/1", "/topics/open/settings", "/topics/secret/partitions"]) {
      await page.goto(path);
      await expect(page.getByText("Ask an administrator")).toBeVisible();
    }
  });
});

test.describe("with tiered storage", () => {
  test.use({
    settings: async ({ sandbox }, use) => {
      await use({
        "remote.storage.url": `file://${sandbox.dir}/store`,
        "remote.log.manager.task.interval.ms": "100",
      });
    },
  });

  test("shows local and remote sizes", async ({ page, cluster }) => {
    const topic = unique("events");
    const configs = ["-c", "remote.storage.enable=true", "-c", "local.retention.ms=1"];
    await cluster.run(["topics", "create", topic, ...configs]);
    await cluster.run(["produce", topic], { input: "offloaded\n" });
    await page.goto("/topics?sort=-remote");
    await reloadUntil(page, page.getByRole("row", { name: /Tiered .* 0 B 77 B$/ }));
    await page.getByRole("link", { name: "In sync" }).click();
    await expect(page.getByRole("columnheader", { name: "Remote size" })).toBeVisible();
    await page.getByTitle("Show the first record").click();
    await expect(page.getByText("offloaded")).toBeVisible();
  });

  test("shows what the loss of all disks would cost", async ({ page, cluster }) => {
    const tiered = unique("trickle");
    const local = unique("local");
    await cluster.run(["topics", "create", tiered, "-c", "remote.storage.enable=true"]);
    await cluster.run(["topics", "create", local]);
    await cluster.run(["produce", tiered], { input: "a\nb\n" });
    await page.goto("/");
    await reloadUntil(page, page.getByText(/would lose up to 2 records .* without a backup/));
    await page.getByRole("link", { name: "Show the backup" }).click();
    await expect(page.getByRole("row", { name: `${tiered} tiered 2` })).toBeVisible();
    await expect(page.getByRole("row", { name: `${local} none all` })).toBeVisible();
  });
});
