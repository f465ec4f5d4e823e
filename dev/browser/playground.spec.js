// The gate runs this file. The other playground-*.spec.js files are longer.

import { expect } from "./fixtures.js";
import { click, currentStep, replica, test, visit } from "./playground.js";

test("loses a record, saves the run, rewinds and keeps the record", async ({ page, sandbox }) => {
  await visit(page);
  await click(page, "Produce", "Wait 1 s", /^broker-1/, "Isolate", /^alice/, "Produce");
  await expect(replica(page, "broker-1").locator(".acknowledged span")).toHaveText(["a", "b"]);
  await expect(replica(page, "broker-2").locator(".record span")).toHaveText(["a"]);
  await expect(page.locator(".link.cut")).toHaveCount(2);
  await click(page, "Wait 15 s", "Heal all", "Wait 15 s");
  await expect(replica(page, "Lost").locator(".record")).toHaveText(["b"]);

  const download = page.waitForEvent("download");
  await click(page, "Save");
  const played = JSON.parse(
    await sandbox.run(["sim", "play", await (await download).path(), "--json"]),
  );
  expect(played.measures.lost).toBe(1);

  await click(page, "Timeline");
  const report = page.frameLocator("iframe");
  await expect(report.locator("#about")).toContainText(`hash ${played.hash.slice(0, 16)}`);
  await report.getByRole("button", { name: "Next truncation" }).click();
  await expect(report.locator(".caption")).toHaveText("truncated (1 acknowledged)");
  await expect(report.locator("#replicas .acknowledged:not(.broken)")).toHaveCount(3);
  await page.keyboard.press("Escape");
  await expect(page.getByRole("button", { name: "Timeline" })).toBeFocused();

  await click(page, "Check history");
  await expect(report.locator("body")).toContainText("lost-write");
  const history = page.waitForEvent("download");
  await click(page, "Save history", "Close");
  await sandbox.start(["jepsen", "check", await (await history).path()]).waitFor(/lost-write/);

  await click(page, /produce alice orders b$/, "Heal all", "Wait 1 s");
  await expect(page.locator("#steps [data-step]")).toHaveCount(7);
  await expect(replica(page, "broker-2").locator(".record span")).toHaveText(["a", "b"]);
  await click(page, "Undo", "Undo", "Run all");
  await expect(currentStep(page)).toHaveText("wait 15s");
  await expect(page.locator("#counters")).toContainText("1 lost");
});
