import { randomBytes } from "node:crypto";
import { audit } from "./audit.js";
import { expect, test } from "./fixtures.js";

// The watermarks make the test independent of the host's disk, and the rate keeps moves in flight.
const settings = {
  "cluster.healing.interval.ms": "200",
  "cluster.healing.disk.high.percent": "100",
  "cluster.healing.disk.low.percent": "100",
  "cluster.healing.bytes.per.second": "1024",
  "cluster.healing.max.moves": "2",
};

test.use({ topology: "three", settings, baseURL: "" });

test("follows and controls the replacement of a lost broker", async ({ page, cluster }) => {
  test.slow();
  await cluster.run(["topics", "create", "orders", "--partitions", "6", "--replicas", "2"]);
  await cluster.run(["topics", "create", "ledger", "--replicas", "3"]);
  await cluster.healthy();
  const lines = Array.from(
    { length: 600 },
    (_, i) => `${i}:${randomBytes(20_000).toString("hex")}`,
  );
  await cluster.run(["produce", "orders", "-k", ":"], { input: lines.join("\n") });
  const web = await cluster.console();
  const main = page.getByRole("main");
  /** @param {string} name */
  const press = (name) => main.getByRole("button", { name, exact: true }).click();
  /** @param {string} name */
  const table = (name) => page.getByRole("table", { name });

  await page.goto(`${web.url}/healing`);
  await page.getByLabel("Maintenance pause").fill("2h");
  await press("Pause");
  await expect(page.locator("#state")).toHaveText("Paused");
  await cluster.kill(3);
  await expect(main).toContainText(/Broker 3 is unavailable, and counts as lost in 1\d min/);
  await cluster.run(["cluster", "healing", "delay", "2s"]);
  await expect(main).toContainText("Broker 3 is lost");
  await press("Resume");
  await expect(table("Moves in flight")).toContainText(/orders-\d.*replication.*broker 3.*%/s);
  await expect(table("Planned moves")).toContainText("orders-");
  await expect(page.locator("#broker-3")).toContainText("→ 1");
  await expect(page.locator("#notices")).toContainText("ledger-0");
  await audit(page, "healing-moving");

  await page.goto(`${web.url}/reassignments`);
  await expect(main).toContainText(/Self-healing.*broker 3/s);
  await page.goto(web.url);
  await expect(page.locator("#healing")).toContainText("2 moves in flight");
  await audit(page, "overview-healing");
  await page.locator("#healing").getByRole("link").click();
  await cluster.run(["configs", "alter", "brokers", "cluster.healing.bytes.per.second=100000000"]);
  await expect(page.locator("#state")).toHaveText("Blocked");
  await expect(table("Recent moves")).toContainText("Completed");

  await page.getByRole("combobox", { name: "Mode" }).selectOption("off");
  await press("Set mode");
  await press("Apply");
  await expect(page.locator("#state")).toHaveText("Off");
  await web.process.waitFor(/change="pause: \(none\) -> 2 h" outcome=applied/);
  await web.process.waitFor(/change="mode: repair -> off" outcome=applied/);

  await page.goto(`${(await cluster.console("--read-only")).url}/healing`);
  await expect(page.locator("#state")).toHaveText("Off");
  await expect(main.getByRole("button")).toHaveCount(0);
});
