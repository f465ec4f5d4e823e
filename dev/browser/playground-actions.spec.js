import { audit } from "./audit.js";
import { expect, markup } from "./fixtures.js";
import { click, currentStep, edit, idle, replica, site, test, type, visit } from "./playground.js";

test("directs messages, nodes, groups and transactions", async ({ page }) => {
  await visit(page);
  await click(page, "Examples", /^A blank page/);
  await page.getByLabel("Kind of message").selectOption("produce response");
  await click(page, "Hold", "Send only", "Wait 1 s");
  await expect(page.locator(".packet.held")).toContainText("produce");
  await expect(page.locator("#partitions .record:not(.acknowledged)")).toHaveCount(3);
  await click(page, "Drop", "Wait 1 s", "Deliver", "Release", "One message");
  await expect(page.locator("#partitions .acknowledged")).toHaveCount(3);

  await click(page, /^bob/, "Poll", "Commit offsets");
  const group = page.getByRole("region", { name: "Group billing" });
  await expect(group.getByRole("cell")).toHaveText(["bob", "orders-0", "1"]);

  await type(page, "producer tom transactional-id=t");
  const transaction = page.getByRole("region", { name: "Transaction t" });
  await click(page, /^tom/);
  await expect(page.getByRole("button", { name: "Abort" })).toBeDisabled();
  await click(page, "Begin", "Produce");
  await expect(transaction).toContainText("Ongoing");
  await click(page, "Abort", "Begin", "Produce", "Commit", "Wait 1 s");
  await expect(transaction).toContainText("CompleteCommit");
  await expect(replica(page, "broker-1").locator(".aborted span")).toHaveText("b");

  await click(page, /^broker-2/, "More", "Cut link to broker-3", "Heal link to broker-3");
  await click(page, "Pause", "Heal", "Power loss");
  await expect(page.locator("#quorum tbody tr").nth(1)).toContainText("down");
  await click(page, "Restart", "Wait 15 s");
  await expect(replica(page, "broker-2")).toContainText("follower");
  await audit(page, "playground-panels");
});

test("works by keyboard, and keeps the focus", async ({ page }) => {
  const focused = page.locator(":focus");
  const press = async (/** @type {string[]} */ ...keys) => {
    for (const key of keys) await page.keyboard.press(key);
    await idle(page);
  };
  await visit(page);
  await press("]", "]", "]", "[");
  await expect(currentStep(page)).toHaveText("wait 1s");
  await press("c", "ArrowRight", "Tab", "Enter");
  await expect(currentStep(page)).toHaveText("kill broker-1");
  await press("w");
  await expect(focused).toHaveText("Restart");
  await press("s", "ArrowUp");
  await expect(focused).toContainText("kill broker-1");
  await press("/", ..."rest", "Tab", "b", "r", "Tab", "1", "Enter");
  await expect(currentStep(page)).toHaveText("restart broker-1");
  await press("ArrowUp");
  await expect(focused).toHaveValue("restart broker-1");
  await press("Escape", "?", ..."isolate");
  await expect(page.locator("#forms")).toContainText("Separates the targets");
  await audit(page, "playground-help");
});

test("a reload loses nothing, and a link opens an independent copy", async ({ page, context }) => {
  await visit(page);
  await page.getByLabel("Records", { exact: true }).fill('größe #1 "two words"');
  await click(page, "Produce", "Wait 1 s", "‹ Back", "Share");
  const other = await context.newPage();
  await visit(other, await page.getByLabel("Link", { exact: true }).inputValue());
  await expect(other.locator("#clock")).toHaveText(await page.locator("#clock").innerText());
  await type(other, "kill broker-1");
  await click(other, "Edit");
  await other.getByLabel("Scenario text").fill("unfinished");
  await other.reload();
  await idle(other);
  await expect(currentStep(other)).toHaveText("kill broker-1");
  await click(other, "Edit");
  await expect(other.getByLabel("Scenario text")).toHaveValue("unfinished");
  await other.close();

  await click(page, "Close", "Next step ›");
  await expect(replica(page, "broker-2").locator(".record span")).toHaveText([
    "größe",
    "#1",
    "two words",
  ]);
  await expect(page.locator(".machine.down")).toHaveCount(0);
});

test("explains bad input, and keeps the work", async ({ page }) => {
  const problem = page.locator("#problem");
  const open = (/** @type {Buffer} */ buffer) =>
    page.locator("#file").setInputFiles({ name: "mine.scenario", mimeType: "text/plain", buffer });
  await visit(page, "./#scenario=eJwLyU");
  await expect(problem).toContainText("The link is incomplete");
  await type(page, "kil broker-1");
  await expect(problem).toContainText("did you mean kill");
  await expect(page.locator("#command")).toHaveValue("kil broker-1");
  await type(page, `produce alice orders ${JSON.stringify(markup)} # ${markup}`);
  await expect(replica(page, "broker-1")).toContainText("<img src=x");
  for (const report of ["Timeline", "Check history"]) {
    await click(page, report);
    await expect(page.frameLocator("iframe").locator("h1")).toBeVisible();
    await click(page, "Close");
  }

  await edit(page, (text) => text.replace("acks=1", "acks=2"));
  await expect(page.locator("#editor-problem")).toContainText("Line 4: producer");
  await click(page, "Revert", "Close");
  await edit(page, (text) => text.replace("nodes 3", "nodes 5"));
  await expect(page.locator(".machine:not(.client)")).toHaveCount(5);

  await open(Buffer.from("\ufeffnodes 1\r\nkill broker-1\r\npause broker-1", "utf16le"));
  await expect(problem).toContainText("Line 3: pause broker-1: broker-1 is not running");
  await expect(currentStep(page)).toHaveText("kill broker-1");
  await open(Buffer.from([0x89, 0x50]));
  await expect(problem).toContainText("not a text file");
  await open(Buffer.alloc(2 << 20));
  await expect(problem).toContainText("too large");
  await open(Buffer.alloc(0));
  await expect(page.locator(".machine")).toHaveCount(3);
  await open(Buffer.from("nodes 3\nfly away"));
  await expect(page.locator("#editor-problem")).toContainText("Line 2: unknown statement");
  await audit(page, "playground-editor");
});

test("a long step can be cancelled", async ({ page }) => {
  await visit(page);
  // The native service could finish first, so its request is held.
  if (!site) await page.route("**/api", () => {}, { times: 1 });
  await page.locator("#command").fill("wait 55m");
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Cancel" }).click();
  await expect(page.locator("#problem")).toHaveText("Cancelled.");
  await click(page, /wait 5s$/);
  await expect(replica(page, "broker-1").locator(".diverging")).toHaveCount(2);
  await audit(page, "playground");
});

test("reports a service that does not load", async ({ page, context }) => {
  await context.route(/api$|wasm\.gz$/, (route) => route.abort());
  await page.goto("./");
  await expect(page.getByRole("alert")).toContainText(site ? "simulator failed" : "not responding");
});

test("an acknowledgement does not pass to a record that reuses its offset", async ({ page }) => {
  await visit(page);
  await edit(
    page,
    () => `nodes 1
      set flush.policy=background
      topic orders
      producer alice acks=1
      produce alice orders a
      power-loss broker-1 for 1s
      wait 5s
      producer carol acks=1
      hold produce response
      send carol orders b
      wait 1s`,
  );
  await click(page, "Run all", "Timeline");
  await expect(replica(page, "Lost").locator(".record")).toHaveText("a");
  const report = page.frameLocator("iframe");
  await report.getByRole("slider").press("End");
  await expect(report.locator("#replicas .track")).toHaveAccessibleName(/^offset 0 in epoch \d$/);
});

test("warns of a saved rule without effect, which can be removed", async ({ page }) => {
  await visit(page);
  await click(page, "Hold");
  await page.getByRole("button", { name: "Save" }).click();
  await expect(page.locator("#problem")).toContainText(/Saved, but.*Line 6: hold fetch/s);
  await click(page, "Change step 1", "Remove step", "Save");
});

test("a message's buttons write steps that survive an edit", async ({ page }) => {
  await visit(page);
  await page.getByLabel("Kind of message").selectOption("produce");
  await click(page, "Hold", "Send only", "Wait 1 s", "Drop", "Wait 1 s", "Deliver");
  await edit(page, (text) => `seed 2\n${text}`);
  await expect(currentStep(page)).toHaveText("step produce request from=alice to=broker-1");
});

test("an option's field changes nothing else in its line", async ({ page }) => {
  await visit(page);
  await type(page, 'produce alice orders "x  key=1 #" # key=2');
  await click(page, "Change step 1");
  await page.locator('[name="key"]').pressSequentially('"a b');
  await page.locator('[name="size"]').fill("large");
  await click(page, "Apply");
  await expect(page.locator("#options-problem")).toContainText("size");
  await page.locator('[name="size"]').clear();
  await click(page, "Apply");
  const record = replica(page, "broker-1").locator(".record span");
  expect(await record.textContent()).toBe('"a b:x  key=1 #');
  await expect(currentStep(page)).toContainText("# key=2");
  await click(page, "Setup");
  await audit(page, "playground-options");
});

test("a long scenario stops just before a step that fails early", async ({ page }) => {
  await visit(page);
  await edit(page, () => `nodes 1\n\n\n\n\nkill 1\npause 1\n${"wait 1ms\n".repeat(50)}`);
  await page.getByRole("button", { name: "Run all" }).click();
  await expect(currentStep(page)).toHaveText("kill 1");
});
