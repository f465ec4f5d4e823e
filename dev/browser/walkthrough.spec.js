import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { expect, test } from "./fixtures.js";
import { Process } from "./sandbox.js";

const root = fileURLToPath(new URL("../../", import.meta.url));
const pressesMax = 10;

// The command, the keys and the expected texts all come from the manual.
test("the manual's walkthrough of the stepper works", async ({ page, sandbox }) => {
  const manual = readFileSync(join(root, "docs/internals/simulation.md"), "utf8");
  const section = manual.split("\n## ").find((text) => text.startsWith("Stepping")) ?? "";
  const command = /^odradek (.*) run\.html$/m.exec(section)?.[1] ?? "";
  const steps = [...section.matchAll(/press ([A-Z])(:| until) "([^"]+)"/gi)];
  expect(steps).toHaveLength(4);

  const file = join(sandbox.dir, "run.html");
  const play = new Process([...command.split(" "), file], root, { input: "" });
  expect(await play.exited, play.log()).toBe(0);
  await page.goto(pathToFileURL(file).href);

  const explanation = page.locator("#explanation");
  await expect(explanation).not.toBeEmpty();
  for (const [, key, how, text] of steps) {
    for (let left = how === ":" ? 1 : pressesMax; left > 0; left--) {
      const before = (await explanation.textContent()) ?? "";
      if (before.includes(text)) break;
      await page.keyboard.press(key.toLowerCase());
      await expect(explanation).not.toHaveText(before);
    }
    await expect(explanation).toContainText(text);
  }
});
