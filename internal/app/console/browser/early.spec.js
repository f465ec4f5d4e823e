// A page is visible before its modules have loaded. What the user does until then must take effect.

import { expect, test, unique } from "./fixtures.js";

/** @import { Page } from "@playwright/test" */

/**
 * Opens a page, and withholds one of its modules while the user acts.
 * @param {Page} page
 * @param {string} url
 * @param {string} module
 * @param {() => Promise<void>} act
 */
async function beforeModule(page, url, module, act) {
  let release = () => {};
  const released = new Promise((resolve) => {
    release = () => resolve(undefined);
  });
  await page.route(`**/${module}`, (route) => released.then(() => route.continue()), { times: 1 });
  await page.goto(url, { waitUntil: "commit" });
  await act();
  release();
}

test("applies what the user did before the modules loaded", async ({ page, cluster }) => {
  const [topic, other] = [unique("early"), unique("other")];
  for (const name of [topic, other])
    await cluster.run(["topics", "create", name, "--partitions=1"]);
  const lines = Array.from({ length: 120 }, (_, i) => `value-${i}\n`);
  await cluster.run(["produce", topic], { input: lines.join("") });

  await test.step("a filter", async () => {
    await beforeModule(page, "/topics", "page.js", async () => {
      await page.getByRole("searchbox").fill(topic);
      await page.getByLabel("Show internal").check();
    });
    await expect(page.getByRole("row")).toHaveText([/Name/, new RegExp(topic)]);
    await expect(page.getByLabel("Show internal")).toBeChecked();
  });

  await test.step("a click", async () => {
    await beforeModule(page, `/topics/${topic}`, "list.js", () =>
      page.locator(".expand").first().click(),
    );
    await expect(page.locator(".expanded")).toContainText("value-119");
  });

  await test.step("a new search does not keep the cursor of the page", async () => {
    const next = await page.locator("#pager [rel=next]").getAttribute("href");
    await beforeModule(page, new URL(next ?? "", page.url()).href, "list.js", () =>
      page.getByRole("searchbox").fill("value-119"),
    );
    await page.waitForLoadState();
    await page.getByLabel("Key as").selectOption("hex");
    await page.getByRole("button", { name: "Apply" }).click();
    await expect(page.locator("td.value")).toHaveText(["value-119"]);
  });

  await test.step("a submission follows the input, and happens once", async () => {
    await beforeModule(page, `/topics/${other}/produce`, "produce.js", async () => {
      await page.getByLabel("Value encoding").selectOption("null");
      await page.locator("textarea").fill("typed");
      await page.getByRole("button", { name: "Produce", exact: true }).dblclick();
    });
    await expect(page.locator("h1")).toHaveText("Partition 0, offset 0");
    await page.goto(`/topics/${other}`);
    await expect(page.locator("td.value")).toHaveText(["typed"]);
  });

  await test.step("forms work after the user stops loading the page", async () => {
    await beforeModule(page, `/topics/${other}/produce`, "produce.js", async () => {
      await page.locator("textarea").fill("stopped");
      await page.evaluate(() => window.stop());
      await page.getByRole("button", { name: "Produce", exact: true }).click();
      await expect(page.locator("h1")).toHaveText("Partition 0, offset 1");
    });
  });
});
