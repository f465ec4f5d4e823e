import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, markup, test, unique } from "./fixtures.js";

test.use({ isolated: true, baseURL: "" });

test("manages a connector from creation to deletion", async ({ page, cluster, sandbox }) => {
  const address = await sandbox.address();
  const flags = ["--listen", address, "--group", unique("connect"), "--allow-dir", sandbox.dir];
  const worker = cluster.start(["connect", "worker", ...flags]);
  await expect(() => sandbox.run(["connect", "list", "--url", address])).toPass();
  const { url } = await cluster.console("--connect-url", `http://${address}`);
  const file = join(sandbox.dir, "lines.txt");
  writeFileSync(file, "one\ntwo\n");
  const name = `../%2F${markup}`;
  const main = page.getByRole("main");
  const settings = page.getByLabel("Settings, as JSON");
  /** @param {string} name */
  const press = (name) => main.getByRole("button", { name, exact: true }).click();
  /** @param {string} name */
  const follow = (name) => main.getByRole("link", { name, exact: true }).click();

  await page.goto(`${url}/connectors`);
  await follow("New connector");
  await main.getByRole("link", { name: /file.*source/i }).click();
  await expect(settings).toHaveValue(/connector.class=.*file.*source/i);
  const text = `name=${name}\nconnector.class=FileStreamSource\nfile=${file}\n`;
  await settings.fill(text);
  await press("Validate");
  await expect(page.getByRole("alert")).toContainText("1 problem");
  await settings.fill(`${text}topic=${unique("lines")}`);
  await press("Create connector");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(name);
  await expect(main).toContainText("1 of 1 running");
  await press("Restart task 0");
  await expect(main).toContainText("Restart requested");

  await follow("Edit");
  const stored = JSON.parse(await settings.inputValue());
  await settings.fill(JSON.stringify({ ...stored, "batch.size": 77 }));
  await press("Save");
  await follow("Settings");
  await expect(page.getByRole("row", { name: "batch.size 77" })).toBeVisible();
  await follow("Offsets");
  await expect(main).toContainText("position=8");
  await press("Pause");
  await press("Resume");
  await expect(main).toContainText("1 of 1 running");
  await press("Stop");
  await expect(main).toContainText("No tasks");
  await follow("Offsets");
  await press("Reset offsets");
  await expect(main).toContainText("All committed offsets are deleted");
  await press("Reset offsets");
  await expect(main).toContainText("No committed offsets");

  await follow("Connectors");
  await follow(name);
  await press("Delete");
  await press("Delete connector");
  await expect(main).toContainText("No connectors");
  await worker.kill();
  await page.getByRole("searchbox").fill("x");
  await expect(main).toContainText("Cannot list connectors");
});

test("shows a foreground run until it stops or is killed", async ({ page, cluster, sandbox }) => {
  const { url } = await cluster.console();
  const main = page.getByRole("main");
  await page.goto(`${url}/connectors`);
  await expect(main).toContainText("No Connect worker is configured");

  const name = unique("copy");
  const file = join(sandbox.dir, "copy.properties");
  const output = join(sandbox.dir, "missing", "copy.txt");
  await cluster.run(["produce", name], { input: "one\n" });
  writeFileSync(file, `name=${name}\nconnector.class=file-sink\ntopics=${name}\nfile=${output}\n`);
  const failing = cluster.start(["connect", "run", file]);
  await main.getByRole("link", { name }).click();
  await expect(main).toContainText("Task 0 failed");
  await expect(main).toContainText("missing");
  await expect(main).toContainText("has no API");
  await expect(main.getByRole("button")).toHaveCount(0);
  await failing.kill("SIGTERM");
  await expect(main).toContainText("Its process has exited");

  mkdirSync(join(sandbox.dir, "missing"));
  const running = cluster.start(["connect", "run", file]);
  await expect(main).toContainText("1 of 1 running");
  await running.kill();
  await expect(main).toContainText("has stopped reporting", { timeout: 40_000 });
  await expect(main).toContainText("0 of 1 running");
});

test("shows that a file source has no file yet", async ({ page, cluster, sandbox }) => {
  const { url } = await cluster.console();
  const main = page.getByRole("main");
  const name = unique("logs");
  const file = join(sandbox.dir, "logs.properties");
  const pattern = join(sandbox.dir, "*.lgo");
  const settings = `name=${name}\nconnector.class=file-source\ntopic=${name}\nfile=${pattern}\n`;
  writeFileSync(file, settings);
  cluster.start(["connect", "run", file]);
  await page.goto(`${url}/connectors`);
  await expect(main).toContainText("1 of 1 running, 1 without input");
  await main.getByRole("link", { name }).click();
  await expect(main).toContainText(`waiting for a file that matches ${pattern}`);
  expect(await cluster.run(["connect", "status", name])).toContain(pattern);

  writeFileSync(join(sandbox.dir, "a.lgo"), "one\n");
  await expect(main).not.toContainText("waiting");
  await expect(main).toContainText("1 of 1 running");
});
