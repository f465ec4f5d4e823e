// Checks a page's accessibility and layout. SCREENSHOTS names a directory for pictures of it.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { expect } from "@playwright/test";

/** @import { Page } from "@playwright/test" */
/** @import axe from "axe-core" */

const axePath = createRequire(import.meta.url).resolve("axe-core/axe.min.js");
const axeSource = readFileSync(axePath, "utf8");

const screenshots = process.env.SCREENSHOTS;
const chartFillMillis = 32_000; // charts start empty

// Only a few rules depend on the colours or the width, so the others run once.
const variants = /** @type {const} */ ([
  { name: "light", colorScheme: "light", width: 1280, rules: [] },
  {
    name: "dark",
    colorScheme: "dark",
    width: 1280,
    rules: ["color-contrast", "link-in-text-block"],
  },
  { name: "narrow", colorScheme: "light", width: 380, rules: ["scrollable-region-focusable"] },
]);

/**
 * Audits the current page in light, dark and narrow variants. A finding fails the test without
 * ending it. The page no longer updates afterwards.
 * @param {Page} page
 * @param {string} name
 */
export async function audit(page, name) {
  expect.soft(await inspect(page, name)).toEqual([]);
}

/**
 * Like audit, but returns the findings.
 * @param {Page} page
 * @param {string} name
 */
export async function inspect(page, name) {
  await page.waitForLoadState();
  await expect(page.locator("[data-pending]")).toHaveCount(0);
  if (screenshots && (await page.locator("live-chart").count())) {
    await page.waitForTimeout(chartFillMillis);
  }
  // A live update would remove elements while axe inspects them, so let none complete.
  await page.evaluate(() => {
    Response.prototype.text = () => new Promise(() => {});
  });
  await loadAxe(page);
  const findings = [];
  for (const variant of variants) {
    await show(page, variant);
    const found = [
      ...(await page.evaluate(runAxe, [...variant.rules])),
      ...(await page.evaluate(findOverflow)),
    ];
    findings.push(...found.map((text) => `${name}, ${variant.name}: ${text}`));
    if (screenshots) {
      // The sidebar is as tall as the window, so a full-page screenshot would cut it off.
      const height = await page.evaluate(() => document.documentElement.scrollHeight);
      await page.setViewportSize({ width: variant.width, height });
      await page.screenshot({
        path: join(screenshots, `${name}-${variant.name}.png`),
        caret: "initial",
      });
    }
  }
  await show(page, variants[0]);
  return findings;
}

/**
 * Uses the DevTools protocol directly, because page.evaluate is slow with a script of this size.
 * @param {Page} page
 */
async function loadAxe(page) {
  const session = await page.context().newCDPSession(page);
  const { exceptionDetails } = await session.send("Runtime.evaluate", { expression: axeSource });
  await session.detach();
  expect(exceptionDetails).toBeUndefined();
}

/**
 * @param {Page} page
 * @param {(typeof variants)[number]} variant
 */
async function show(page, { colorScheme, width }) {
  await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
  await page.setViewportSize({ width, height: 800 });
  await page.waitForFunction((expected) => innerWidth === expected, width);
  await page.evaluate(async () => {
    await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
    for (const animation of document.getAnimations()) animation.cancel();
  });
}

/**
 * Runs in the page.
 * @param {string[]} rules The rules to run, or none for all.
 */
async function runAxe(rules) {
  /** @type {typeof axe} */
  const engine = Reflect.get(window, "axe");
  const { violations } = await engine.run({
    preload: false,
    resultTypes: ["violations"],
    ...(rules.length > 0 && { runOnly: rules }),
  });
  return violations.map(
    ({ id, help, nodes: [first, ...more] }) =>
      `${id} at ${first.target} and ${more.length} more: ${first.any[0]?.message ?? help}`,
  );
}

/** Runs in the page. Tables may scroll horizontally, but the page must not. */
function findOverflow() {
  const { scrollWidth, clientWidth } = document.documentElement;
  return scrollWidth > clientWidth ? [`the page is ${scrollWidth - clientWidth} px too wide`] : [];
}
