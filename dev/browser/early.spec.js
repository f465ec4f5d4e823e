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

  await test.step("a repeated click", async () => {
    await beforeModule(page, `/topics/${topic}`, "list.js", () =>
      page.locator(".expand").first().dblclick(),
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

  await test.step("a filter works after the user stops loading the page", async () => {
    await beforeModule(page, "/topics", "chart.js", async () => {
      await expect(page.getByLabel("Time zone")).toContainText("local"); // page.js has run
      await page.evaluate(() => window.stop());
      await page.getByRole("searchbox").fill(topic);
      await expect(page.getByRole("row")).toHaveText([/Name/, new RegExp(topic)]);
    });
  });

  const form = `/topics/${other}/produce`;
  const produce = page.getByRole("button", { name: "Produce", exact: true });

  await test.step("the last choice wins, and a new header is blank", async () => {
    await beforeModule(page, form, "produce.js", async () => {
      await page.getByLabel("Key encoding").selectOption("null");
      await page.locator("[name=key]").fill("typed");
      await page.locator("textarea").fill("typed");
      await page.getByLabel("Value encoding").selectOption("null");
      await page.getByLabel("Header name").fill("typed");
      await page.getByRole("button", { name: "Add header" }).click();
    });
    await expect(page.getByLabel("Header name").nth(1)).toHaveValue("");
    await expect(page.getByLabel("Key encoding")).toHaveValue("");
    await expect(page.getByLabel("Value encoding")).toHaveValue("null");
  });

  await test.step("a submission does not wait, and happens once", async () => {
    await beforeModule(page, form, "page.js", async () => {
      const blocked = await produce.evaluate((/** @type {HTMLButtonElement} */ button) => {
        /** @type {boolean[]} */
        const prevented = [];
        addEventListener("submit", (event) => prevented.push(event.defaultPrevented));
        button.click();
        button.click();
        return prevented;
      });
      expect(blocked).toEqual([false, true]);
      await expect(page.locator("h1")).toHaveText("Partition 0, offset 0");
    });
  });
});
