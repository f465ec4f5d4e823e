// Pages that stay open while processes die. The tests never reload them.

import { expect as baseExpect, test } from "./fixtures.js";

/** @import { BrowserContext } from "@playwright/test" */
/** @import { Cluster } from "./cluster.js" */

// A page may first have to wait for a request to a dead broker to time out.
const expect = baseExpect.configure({ timeout: 90_000 });

test.describe("three nodes", () => {
  test.use({ topology: "three" });
  test.describe.configure({ timeout: 300_000 });

  test("pages follow the failure and return of a group's coordinator", async ({
    context,
    cluster,
  }) => {
    const pages = await openPages(context, cluster);
    const id = JSON.parse(await cluster.run(["groups", "list", "--json"])).coordinator;
    await cluster.kill(id);
    await expect(pages.overview.locator(`#node-${id}`)).toContainText("Down");
    await expect(pages.overview.getByText("Needs attention").first()).toBeVisible();
    await expect(pages.partitions.locator(".replica.warn")).toHaveText(Array(3).fill(`${id}`));
    await produce(cluster, "during");
    await expectRecords(pages, 6);

    await cluster.restart(id);
    await cluster.healthy();
    await produce(cluster, "after");
    await expectRecords(pages, 9);
    await expectHealthy(pages);
  });

  test("pages report a total outage and recover", async ({ context, cluster }) => {
    const pages = await openPages(context, cluster);
    await Promise.all([1, 2, 3].map((id) => cluster.kill(id)));
    const late = await open(context, "/topics/orders/settings");
    await expect(late.getByRole("alert")).toBeVisible();
    for (const page of [pages.overview, pages.partitions, pages.group]) {
      await expect(page.getByText(/Not updated since [\d:]+ UTC/)).toBeVisible();
    }
    await expect(pages.overview.locator("#overview")).not.toContainText(/Healthy|all up/);
    await expect(pages.overview.locator("#overview .good")).toHaveCount(0);
    await expect(pages.group.locator("#lag")).not.toHaveText("0");
    await expect(pages.tail.locator("#status")).toContainText(/reconnecting|retrying/i);
    await expect(pages.tail.locator(".record")).toHaveCount(3);

    await Promise.all([1, 2, 3].map((id) => cluster.restart(id)));
    await cluster.healthy();
    await produce(cluster, "after");
    await expectRecords(pages, 6);
    await expectHealthy(pages);
    await expect(late.getByText("cleanup.policy").first()).toBeVisible();
  });
});

test("a page survives a restart of the console", async ({ page, sandbox, cluster }) => {
  const listen = ["--listen", await sandbox.address()];
  const { url, process } = await cluster.console(...listen);
  await page.goto(url);
  const healthy = page.getByText("Healthy", { exact: true });
  await expect(healthy).toBeVisible();
  await process.kill();
  const notice = page.getByText("The console is not responding");
  await expect(notice).toBeVisible();
  await expect(healthy).toHaveCount(0);
  await cluster.console(...listen);
  await expect(notice).toBeHidden();
  await expect(healthy).toHaveClass(/good/);
});

test("a page is stale while its update hangs", async ({ page }) => {
  await page.goto("/");
  const up = page.locator("#node-1 .badge");
  await expect(up).toHaveText("Up");
  await page.route("**/", () => {}); // never responds
  await expect(page.getByText("The update is taking long")).toBeVisible();
  await expect(up).toHaveText("Unknown");
});

/** @typedef {Awaited<ReturnType<typeof openPages>>} Pages */

/**
 * Creates a topic with a leader on each node and a group at its start, and opens their pages.
 * @param {BrowserContext} context
 * @param {Cluster} cluster
 */
async function openPages(context, cluster) {
  await cluster.run(["topics", "create", "orders", "--partitions", "3", "--replicas", "3"]);
  await cluster.healthy();
  await produce(cluster, "before");
  await cluster.run("groups reset-offsets billing -t orders --to earliest --execute".split(" "));
  await cluster.healthy();
  const pages = {
    overview: await open(context, "/"),
    partitions: await open(context, "/topics/orders/partitions"),
    tail: await open(context, "/topics/orders?live=1"),
    group: await open(context, "/groups/billing"),
  };
  await expect(pages.group.locator("#lag")).toHaveText("3");
  await expect(pages.tail.locator(".record")).toHaveCount(3);
  return pages;
}

/**
 * @param {BrowserContext} context
 * @param {string} path
 */
async function open(context, path) {
  const page = await context.newPage();
  await page.goto(path);
  return page;
}

/**
 * Writes one record to each partition.
 * @param {Cluster} cluster
 * @param {string} phase
 */
async function produce(cluster, phase) {
  await Promise.all(
    ["0", "1", "2"].map((p) =>
      cluster.run(["produce", "orders", "-p", p, "--timeout", "60s"], { input: `${phase}-${p}` }),
    ),
  );
}

/**
 * Waits until the lag counts every record, and the tail shows each exactly once.
 * @param {Pages} pages
 * @param {number} count
 */
async function expectRecords({ group, tail }, count) {
  await expect(group.locator("#lag")).toHaveText(`${count}`);
  const values = tail.locator(".record .value");
  await expect(values).toHaveCount(count);
  expect(new Set(await values.allTextContents()).size).toBe(count);
}

/** @param {Pages} pages */
async function expectHealthy(pages) {
  await expect(pages.overview.getByText("all up")).toBeVisible();
  await expect(pages.partitions.locator(".replica:not(.warn)")).toHaveCount(9);
  await expect(pages.tail.locator("#status")).toHaveText("Live");
  for (const page of Object.values(pages)) await expect(page.locator("#stale")).toBeHidden();
}
