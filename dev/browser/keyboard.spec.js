import { expect, isolatedTest, reloadUntil, test, unique } from "./fixtures.js";

/** @import { Locator, Page } from "@playwright/test" */

const tabsMax = 100;

isolatedTest("a topic is created, written, read and deleted without a mouse", async ({ page }) => {
  const topic = unique("keyboard");
  const link = (/** @type {string} */ name) =>
    page.getByRole("link", { name, exact: true }).first();
  await page.goto("/");
  await page.keyboard.press("Tab");
  await expect(link("Skip to content")).toBeInViewport();
  await page.keyboard.press("Enter");
  await expect(page.getByRole("main")).toBeFocused();

  await follow(link("Topics"), "Shift+Tab");
  await follow(link("Create a topic"));
  await expect(page.getByLabel(/^Name/)).toBeFocused();
  await page.keyboard.type(topic);
  await enter(page);

  await follow(link("Produce a record"));
  await tabTo(page.locator("textarea[name=value]"));
  await page.keyboard.type("typed value");
  await follow(page.getByRole("button", { name: "Produce", exact: true }));

  await follow(link("Topics"));
  await page.keyboard.press("/");
  await page.keyboard.type(topic);
  await expect(page).toHaveURL(new RegExp(`q=${topic}$`));
  await follow(link(topic));
  const details = page.getByRole("button", { name: /^Details of/ });
  await reloadUntil(page, details);
  await tabTo(details);
  await page.keyboard.press("Space");
  await expect(page.getByRole("group", { name: "Value" })).toHaveText("typed value");

  await follow(link("Settings"), "Shift+Tab");
  await follow(page.getByRole("link", { name: /^Delete topic/ }));
  await expect(page.getByLabel(/to confirm/)).toBeFocused();
  await page.keyboard.type(topic);
  await enter(page);
  await expect(page.getByText(`Deleted topic ${topic}`)).toBeVisible();
});

test("a live update keeps the focus", async ({ page, cluster }) => {
  const prefix = unique("focus");
  await cluster.run(["topics", "create", `${prefix}-b`]);
  await page.goto(`/topics?q=${prefix}`);
  const link = page.getByRole("link", { name: `${prefix}-b` });
  await tabTo(link);
  await cluster.run(["topics", "create", `${prefix}-a`]);
  await expect(page.getByRole("link", { name: `${prefix}-a` })).toBeVisible();
  await expect(link).toBeFocused();
  await cluster.run(["topics", "delete", `${prefix}-a`]);
  await expect(page.getByRole("link", { name: `${prefix}-a` })).toBeHidden();
  await expect(link).toBeFocused();
});

/**
 * Tabs to a link or button and loads the page that it leads to.
 * @param {Locator} target
 */
async function follow(target, key = "Tab") {
  await tabTo(target, key);
  await enter(target.page());
}

/** @param {Page} page */
async function enter(page) {
  await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
}

/**
 * Presses a key until an element has the focus, which must then be visible.
 * @param {Locator} target
 */
async function tabTo(target, key = "Tab") {
  for (let tabs = 0; tabs < tabsMax; tabs++) {
    if (await target.evaluate((element) => element === document.activeElement)) break;
    await target.page().keyboard.press(key);
  }
  await expect(target).toBeFocused();
  await expect(target).toBeInViewport();
  await expect(target).not.toHaveCSS("outline-style", "none");
}
