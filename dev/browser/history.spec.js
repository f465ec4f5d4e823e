// The page of `odradek jepsen check --html`.

import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, markup, test } from "./fixtures.js";

test.use({ baseURL: "file:///" }); // no console is needed

/**
 * Checks 30 sends and a scan that returns the first `kept` of them, and returns the page's URL.
 * @param {import("./sandbox.js").Sandbox} sandbox
 * @param {number} kept
 * @param {string[]} flags
 */
async function draw(sandbox, kept, ...flags) {
  const records = Array.from({ length: 30 }, (_, offset) => [offset, `<img src=x>${offset}`]);
  const events = [
    { type: "fault", text: "isolate the leader" },
    ...records.flatMap(([offset, value]) => [
      { process: "alice", type: "invoke", f: "send", value },
      { process: "alice", type: "ok", offset },
    ]),
    { type: "heal" },
    { process: markup, type: "invoke", f: "scan" },
    { process: markup, type: "ok", records: records.slice(0, kept) },
  ];
  const input = events.map((event) => JSON.stringify(event)).join("\n");
  await sandbox.start(["jepsen", "check", "-", "--html", "page.html", ...flags], { input }).exited;
  return pathToFileURL(join(sandbox.dir, "page.html")).href;
}

test("draws a counterexample with its clients, lines and fault", async ({ page, sandbox }) => {
  await page.goto(await draw(sandbox, 29));
  await expect(page.locator("h1")).toHaveText("fail: the history is not linearizable");
  await expect(page.locator("main")).toContainText("Minimal counterexample, 2 of 31 operations");
  await expect(page.locator("#names")).toContainText("alice");
  await expect(page.locator("#canvas")).toContainText("isolate the leader");

  // Porcupine covers each label with a transparent box.
  await page.locator("#canvas").getByText("offset 29").hover({ force: true });
  await expect(page.locator(".tooltip")).toContainText("line 60");
  await expect(page.locator(".tooltip")).toContainText("<img src=x>29");
  await expect(page.locator("img")).toHaveCount(0);
});

test("jumps to an error that is out of sight", async ({ page, sandbox }) => {
  await page.goto(await draw(sandbox, 29, "--around", "2"));
  const scan = page.locator("#canvas").getByText("scan →");
  const link = page.getByText("jump to first error");
  await expect(scan).not.toBeInViewport();
  await expect(link).toBeInViewport({ ratio: 1 });
  await link.click();
  await expect(scan).toBeInViewport();
  await expect(page.locator("#names").getByText("alice")).toBeInViewport();
});

test("a history that passes has no error to jump to", async ({ page, sandbox }) => {
  await page.goto(await draw(sandbox, 30));
  await expect(page.locator("h1")).toHaveText("pass: the history is linearizable");
  await expect(page.getByText("jump to first error")).toBeHidden();
});
