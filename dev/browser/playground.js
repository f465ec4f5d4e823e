// Fixtures for the playground's tests. They use `odradek learn` or, if PLAYGROUND_SITE names the
// output of `make site`, those files below a path of a plain web server.

import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { test as base, expect } from "./fixtures.js";

/** @import { Page } from "@playwright/test" */

/** The directory of the static site, if that is being tested. */
export const site = process.env.PLAYGROUND_SITE;

/** Playwright's test function, whose base URL is the playground's. */
export const test = base.extend({
  baseURL: async ({ sandbox }, use) => {
    const address = await sandbox.address();
    if (!site) {
      await sandbox.start(["learn", "--listen", address]).waitFor(/Playground: /);
      await use(`http://${address}/`);
      return;
    }
    const server = staticHost(site).listen(Number(address.split(":")[1]), "127.0.0.1");
    await once(server, "listening");
    await use(`http://${address}/class/lab/`);
    server.close().closeAllConnections();
  },
});

/** @param {string} directory */
function staticHost(directory) {
  const types = new Map([
    [".html", "text/html"],
    [".css", "text/css"],
    [".js", "text/javascript"],
    [".svg", "image/svg+xml"],
  ]);
  return createServer(async (request, response) => {
    const match = /^\/class\/lab\/([\w.]*)$/.exec(request.url ?? "");
    const name = match?.[1] || "index.html";
    const content = match && (await readFile(join(directory, name)).catch(() => null));
    response.setHeader("Content-Type", types.get(extname(name)) ?? "application/octet-stream");
    response.writeHead(content ? 200 : 404).end(content);
  });
}

/** Waits until the page has finished all actions. @param {Page} page */
export async function idle(page) {
  await page.locator('#stage[aria-busy="false"]').waitFor({ timeout: 60_000 });
}

/** Opens the playground. @param {Page} page */
export async function visit(page, url = "./") {
  await page.goto(url);
  await idle(page);
}

/** Clicks buttons, which must succeed. @param {Page} page @param {...(string | RegExp)} names */
export async function click(page, ...names) {
  for (const name of names) {
    const buttons = page.getByRole("button", { name, exact: true });
    // The choices of a prediction can start with a node's name too.
    await buttons.and(page.locator("button:not(.choice)")).first().click();
    await idle(page);
    expect(await page.locator("#problem").textContent()).toBe("");
  }
}

/** Types a statement. @param {Page} page @param {string} line */
export async function type(page, line) {
  await page.locator("#command").fill(line);
  await page.keyboard.press("Enter");
  await idle(page);
}

/** Replaces the text in the editor. @param {Page} page @param {(text: string) => string} change */
export async function edit(page, change) {
  await click(page, "Edit");
  const text = page.getByLabel("Scenario text");
  await text.fill(change(await text.inputValue()));
  await page.keyboard.press("Control+Enter");
  await idle(page);
}

/**
 * Starts to note the elements that match a selector at any time, however briefly. The result returns
 * their distinct texts or, if an attribute is named, its values.
 * @param {Page} page
 * @param {string} selector
 */
export async function collect(page, selector, attribute = "") {
  const seen = await page.evaluateHandle(
    ([query, name]) => {
      /** @type {Set<string | null>} */
      const values = new Set();
      new MutationObserver(() => {
        for (const found of document.querySelectorAll(query)) {
          values.add(name ? found.getAttribute(name) : found.textContent);
        }
      }).observe(document.body, { subtree: true, childList: true, attributes: true });
      return values;
    },
    [selector, attribute],
  );
  return () => seen.evaluate((values) => [...values]);
}

/** Returns the current step. @param {Page} page */
export const currentStep = (page) => page.locator("#steps [aria-current] code");

/** Returns a row of the replica table. @param {Page} page @param {string} name */
export const replica = (page, name) => page.locator(".replicas tr", { hasText: name });
