import { randomBytes } from "node:crypto";
import { expect, test } from "./fixtures.js";

test.use({ topology: "three", baseURL: "" });

test("starts, throttles and cancels a reassignment to a dead broker", async ({ page, cluster }) => {
  await cluster.run(["topics", "create", "orders"]);
  await cluster.healthy();
  await cluster.run(["reassignments", "start", "--topic", "orders", "--replicas", "1", "--yes"]);
  await cluster.run(["reassignments", "wait"]);
  await cluster.run(["produce", "orders"], { input: randomBytes(50_000).toString("hex") });
  // The reassignment stays halfway: broker 2 catches up, and broker 3 never does.
  await cluster.kill(3);
  const web = await cluster.console();
  const main = page.getByRole("main");
  /** @param {string} name */
  const press = (name) => main.getByRole("button", { name, exact: true }).click();

  await expect(async () => {
    await page.goto(`${web.url}/new/reassignment?topic=orders`);
    await page.getByLabel("Replicas").fill("2, 3");
    await press("Review");
    await page.waitForURL(`${web.url}/new/reassignment`);
    expect(await main.textContent()).toContain("broker 3 is down");
    await press("Start 1 reassignment"); // rejected if this broker's metadata is older
    await expect(main).toContainText("Started 1 reassignment");
  }).toPass();
  await expect(page.getByRole("progressbar", { name: "orders-0" })).toHaveAttribute("value", "50");
  await expect(main).toContainText("No size reported by broker 3");

  await page.getByLabel("Limit per broker").fill("5MiB");
  await press("Set throttle");
  await expect(page.locator("#throttle")).toContainText(/MiB\/s per broker.*orders/s);
  await press("Cancel all");
  await press("Restore original replicas");
  await expect(main).toContainText("No reassignments in progress");
  await expect(main).toContainText("Replication is not throttled");
  await web.process.waitFor(/object=orders change="throttle: \(none\) -> 5.* outcome=applied/);
  await web.process.waitFor(/"orders-0: \[2 3\] -> \[1\]; throttle: 5.*none\)" outcome=applied/);
});
