// Every test gets a cluster and a new console for it, to which relative URLs refer:
//
//   test.use({ topology: "three", consoleFlags: ["--read-only"] }); // optional
//   test("lists a topic", async ({ page, cluster }) => {
//     const topic = unique("orders");
//     await cluster.run(["topics", "create", topic]);
//     await page.goto("/topics");
//     await reloadUntil(page, page.getByRole("link", { name: topic }));
//   });
//
// Tests with the default topology and settings share one node, so they use unique names and filter
// the lists that they check. The others, and each isolatedTest, get a new cluster. Consoles are not
// shared, because they cache results.

import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { test as base, expect } from "@playwright/test";
import { Cluster } from "./cluster.js";
import { guard } from "./guard.js";
import { Sandbox } from "./sandbox.js";

/** @import * as playwright from "@playwright/test" */

export { admin, Cluster } from "./cluster.js";
export { expect };

/** Text that fails the test if a page treats it as HTML. */
export const markup = `"'><img src=x onerror=alert(1)><script>alert(2)</script>`;

/**
 * @typedef {object} Fixtures
 * @property {import("./cluster.js").Topology} topology Option: the kind of cluster.
 * @property {Record<string, string>} settings Option: broker settings.
 * @property {boolean} isolated Whether the test needs a new cluster even with the default options.
 * @property {string[]} consoleFlags Option: flags for `odradek console`.
 * @property {Sandbox} sandbox
 * @property {Cluster} cluster
 * @property {string[]} violations What the guard has found. It must be empty when the test ends.
 */

/**
 * @typedef {object} WorkerFixtures
 * @property {{sandbox: Sandbox, cluster?: Cluster}} shared The shared node, started on first use.
 *   Playwright replaces a worker after a failure, so a failed test leaves nothing to the next.
 */

/**
 * @type {playwright.Fixtures<Fixtures, WorkerFixtures,
 *   playwright.PlaywrightTestArgs & playwright.PlaywrightTestOptions>}
 */
const fixtures = {
  topology: ["single", { option: true }],
  settings: [{}, { option: true }],
  consoleFlags: [[], { option: true }],
  isolated: false,
  shared: [
    // biome-ignore lint/correctness/noEmptyPattern: Playwright reads dependencies from the pattern
    async ({}, use) => {
      const sandbox = new Sandbox();
      await use({ sandbox });
      await sandbox.close();
    },
    { scope: "worker" },
  ],
  sandbox: async ({ shared }, use, info) => {
    const sandbox = new Sandbox();
    await use(sandbox);
    await sandbox.close();
    if (info.status !== info.expectedStatus) {
      writeFileSync(info.outputPath("processes.log"), sandbox.log());
      writeFileSync(info.outputPath("shared-node.log"), shared.sandbox.log());
    }
  },
  cluster: async ({ sandbox, shared, isolated, topology, settings }, use) => {
    if (isolated || topology !== "single" || Object.keys(settings).length > 0) {
      await use(await Cluster.start(sandbox, topology, settings));
      return;
    }
    shared.cluster ??= await Cluster.start(shared.sandbox);
    await use(shared.cluster.shareWith(sandbox));
  },
  baseURL: async ({ cluster, consoleFlags }, use) => {
    await use((await cluster.console(...consoleFlags)).url);
  },
  violations: [
    async ({ context }, use) => {
      const violations = await guard(context);
      await use(violations);
      expect(violations).toEqual([]);
    },
    { auto: true },
  ],
};

/** Playwright's test function with the fixtures above. */
export const test = base.extend(fixtures);

/** Declares a test that kills its node, needs an empty cluster or would disturb other tests. */
export const isolatedTest = test.extend({ isolated: true });

/**
 * Returns a name that no other test uses, which matters on a shared or external cluster.
 * @param {string} prefix
 */
export function unique(prefix) {
  return `${prefix}-${randomBytes(4).toString("hex")}`;
}

/**
 * Reloads a page until it shows an element, for changes that propagate asynchronously.
 * @param {playwright.Page} page
 * @param {playwright.Locator} locator
 */
export async function reloadUntil(page, locator) {
  let attempts = 0;
  await expect(async () => {
    if (attempts++ > 0) await page.reload();
    // The wait grows so that parts that load later can appear even on a slow machine.
    await expect(locator.first()).toBeVisible({ timeout: 500 * attempts });
  }).toPass({ timeout: 60_000 });
}

/**
 * Submits the sign-in form that the page shows, and waits until it is accepted.
 * @param {playwright.Page} page
 * @param {{user: string, password: string}} credentials
 */
export async function signIn(page, { user, password }) {
  await page.getByLabel(/^user/i).fill(user);
  await page.getByLabel(/^password/i).fill(password);
  await page.getByRole("button", { name: "Sign in" }).click();
  await expect(page.getByRole("button", { name: "Sign out" })).toBeVisible();
}
