import { expect, isolatedTest, markup, reloadUntil, test, unique } from "./fixtures.js";

/**
 * Leaves a transaction open in a new topic.
 * @param {import("./fixtures.js").Cluster} cluster
 * @param {string} id
 */
async function begin(cluster, id) {
  const topic = unique("orders");
  await cluster.run(["topics", "create", topic]);
  const producer = cluster.start([
    "produce",
    topic,
    "--transactional",
    id,
    "--transaction-timeout=10m",
  ]);
  producer.stdin.write("open\n");
  const consume = ["consume", topic, "--isolation-level=read_uncommitted"];
  await expect(async () => expect(await cluster.run(consume)).toBe("open\n")).toPass();
  await producer.kill();
  return topic;
}

test("aborts an ongoing transaction", async ({ page, cluster }) => {
  const id = unique(`../${markup}`);
  const topic = await begin(cluster, id);
  await page.goto("/transactions");
  await page.getByLabel("State").selectOption("Ongoing");
  await expect(page).toHaveURL(/state=Ongoing/);
  await page.getByRole("link", { name: id }).click();
  await expect(page.getByRole("link", { name: topic })).toBeVisible();
  await page.getByRole("button", { name: "Abort" }).click();
  await page.getByRole("button", { name: "Abort transaction" }).click();
  await expect(page.getByText("No open transaction")).toBeVisible();
});

isolatedTest("finds and aborts a hanging transaction", async ({ page, cluster }) => {
  test.skip(cluster.external, "it deletes the state of the coordinators");
  const topic = await begin(cluster, "lost");
  await cluster.run(["produce", topic], { input: "after\n" });
  await cluster.run(["topics", "delete", "__transaction_state", "--force"]);
  await page.goto("/hanging-transactions?idle=0s");
  await reloadUntil(page, page.getByRole("link", { name: topic }));
  await page.getByRole("button", { name: "Abort" }).click();
  await page.getByLabel("to confirm").fill(topic);
  await page.getByRole("button", { name: "Abort transaction" }).click();
  await expect(page.getByText("Every open transaction has a coordinator")).toBeVisible();
  expect(await cluster.run(["consume", topic, "--committed"])).toBe("after\n");
});
