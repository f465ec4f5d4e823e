// Audits every page. Add a new page to one of the lists.

import { audit } from "./audit.js";
import { demoSettings, loadDemo } from "./demo.js";
import { admin, expect, isolatedTest, markup, signIn, test } from "./fixtures.js";
import { loadSchemas } from "./schemas.js";

/** @import { Page } from "@playwright/test" */

/**
 * A path, followed by the names of the buttons to press there.
 * @typedef {[string, ...string[]]} Stop
 */

/** @type {Record<string, Record<string, Stop>>} */
const demoTours = {
  "nodes and topics": {
    overview: ["/"],
    backup: ["/backup"],
    node: ["/nodes/1"],
    topics: ["/topics"],
    "topic-new": ["/new/topic"],
    "topic-partitions": ["/topics/orders/partitions"],
    "topic-add-partitions": ["/topics/orders/add-partitions"],
    "topic-delete-records": ["/topics/orders/delete-records"],
    "topic-consumers": ["/topics/orders/consumers"],
    "topic-settings": ["/topics/orders/settings"],
    "topic-setting": ["/topics/orders/settings/retention.ms"],
    "topic-delete": ["/topics/orders/delete"],
    records: ["/topics/orders"],
    "records-search": ["/topics/inventory?q=thimble"],
    "records-filter": ["/topics/orders?filter=key exists&time=2026-01-01", "Examples"],
    "records-internal": ["/topics/__consumer_offsets"],
    "records-export": ["/topics/ledger", "Export"],
    record: ["/topics/orders/records/0/7"],
    "record-hex": ["/topics/orders/records/0/7?value=hex"],
    produce: ["/topics/orders/produce"],
  },
  "groups and queues": {
    groups: ["/groups"],
    group: ["/groups/analytics"],
    "group-members": ["/groups/billing/members"],
    "group-reset": ["/groups/analytics/reset?to=earliest"],
    queues: ["/queues"],
    queue: ["/queues/mail"],
    "queue-workers": ["/queues/mail/members"],
    "queue-dead-letters": ["/queues/mail/dead-letters"],
    "queue-settings": ["/queues/mail/settings"],
    "queue-reset": ["/queues/mail/reset"],
  },
  "operations and security": {
    connectors: ["/connectors"],
    connector: ["/connectors/order-archive"],
    "connector-settings": ["/connectors/order-archive/settings"],
    "connector-offsets": ["/connectors/order-archive/offsets"],
    "connector-edit": ["/connectors/order-archive/edit"],
    "connector-run": ["/connectors/local-logs/run"],
    "connector-new": ["/new/connector"],
    transactions: ["/transactions"],
    "transactions-hanging": ["/hanging-transactions"],
    transaction: ["/transactions/settlement"],
    reassignments: ["/reassignments"],
    "reassignment-new": ["/new/reassignment"],
    "reassignment-review": ["/new/reassignment?topic=orders&partition=0&replicas=1,2", "Review"],
    healing: ["/healing"],
    users: ["/users"],
    user: ["/users/analyst"],
    "user-new": ["/new/user"],
    "user-password": ["/users/analyst/password"],
    acls: ["/acls"],
    "acl-new": ["/new/acl"],
    quotas: ["/quotas"],
    "quota-new": ["/new/quota"],
    "quota-edit": ["/quotas/edit?user=analyst"],
  },
};

test.describe.configure({ timeout: 600_000 });

test.describe("demo", () => {
  test.use({ topology: "three", settings: demoSettings, baseURL: "" });
  // The tours change nothing, so they share the demo, which takes seconds to load.
  test("pages with data", async ({ page, sandbox, cluster }) => {
    test.slow();
    const { url } = await cluster.console("--connect-url", await loadDemo(sandbox, cluster));
    for (const [title, stops] of Object.entries(demoTours)) {
      await test.step(title, () => tour(page, url, stops));
    }
  });
});

test.describe("secured", () => {
  test.use({ topology: "secured" });
  test("sign-in, empty sections and an error", async ({ page }) => {
    await open(page, "/");
    await audit(page, "sign-in");
    await signIn(page, admin);
    const links = page.getByRole("navigation", { name: "Sections" }).getByRole("link");
    const paths = await links.evaluateAll((all) => all.map((a) => a.getAttribute("href") ?? ""));
    expect(paths).toContain("/topics");
    for (const path of paths) {
      await open(page, path);
      await audit(page, `empty-${path.slice(1) || "overview"}`);
    }
    await page.goto("/topics/missing/partitions");
    await audit(page, "not-found");
  });
});

isolatedTest("schemas", async ({ page, sandbox, cluster }) => {
  const { url, topic } = await loadSchemas(sandbox, cluster);
  const subject = `/schemas/${topic}-value`;
  /** @type {Record<string, Stop>} */
  const stops = {
    schemas: ["/schemas?deleted=on"],
    subject: [subject],
    "subject-referenced": [`/schemas/${topic}-address`],
    "subject-diff": [`${subject}/diff`],
    "subject-settings": [`${subject}/settings`],
    "schema-settings": ["/schema-settings"],
    "schema-check": [`/new/schema?subject=${topic}-value&version=1`, "Check compatibility"],
    "topic-schemas": [`/topics/${topic}/schemas`],
    "records-schemas": [`/topics/${topic}`],
    "produce-schema": [`/topics/${topic}/produce`],
    "record-schema": [`/topics/${topic}/records/0/1`],
  };
  await tour(page, url, stops);
  await page.getByRole("link", { name: /^Avro \d+$/ }).click();
  await audit(page, "schema-id");
});

isolatedTest("long names", async ({ page, cluster }) => {
  const topic = "w".repeat(249);
  const group = markup + "W".repeat(500);
  await cluster.run(["topics", "create", topic, "--if-not-exists"]);
  await cluster.run(["produce", topic, "-k", "|"], { input: `${group}|${group}` });
  await cluster.run(["consume", topic, "--group", group, "--until-end"]);
  for (const [name, path] of Object.entries({
    topics: "/topics?q=www",
    records: `/topics/${topic}`,
    record: `/topics/${topic}/records/0/0`,
    delete: `/topics/${topic}/delete`,
    groups: "/groups?q=WWW",
  })) {
    await open(page, path);
    await audit(page, `long-${name}`);
  }
  await page.getByRole("link", { name: markup }).click();
  await expect(page.getByRole("heading", { level: 1 })).toContainText(markup);
  await audit(page, "long-group");
});

test("simulator", async ({ page }) => {
  await open(page, "/simulator");
  await audit(page, "simulator");
  await page.reload();
  await page.locator(".suggestions a").first().click();
  await expect(page.getByLabel("Partition at the cursor")).toBeVisible({ timeout: 120_000 });
  await page.keyboard.press("t"); // the first truncation
  await audit(page, "simulator-run");
});

/**
 * @param {Page} page
 * @param {string} url The console's.
 * @param {Record<string, Stop>} stops
 */
async function tour(page, url, stops) {
  for (const [name, [path, ...buttons]] of Object.entries(stops)) {
    await open(page, url + path);
    for (const button of buttons) await page.getByRole("button", { name: button }).click();
    await audit(page, name);
  }
}

/**
 * Retries until the page's subject has reached the broker that the console asks.
 * @param {Page} page
 * @param {string} url
 */
async function open(page, url) {
  await expect.poll(async () => (await page.goto(url))?.status(), url).toBe(200);
}
