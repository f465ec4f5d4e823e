import { expect, markup, test } from "./fixtures.js";
import { loadSchemas, orderSchema, unknownSchema } from "./schemas.js";

test.use({ isolated: true, baseURL: "" });

test("evolves a schema and uses it for records", async ({ page, cluster, sandbox }) => {
  const { url, topic, registry } = await loadSchemas(sandbox, cluster);
  const main = page.getByRole("main");
  const text = page.getByRole("textbox", { name: "Schema", exact: true });
  /** @param {string} name */
  const press = (name) => main.getByRole("button", { name, exact: true }).click();
  /** @param {string} name */
  const follow = (name) => main.getByRole("link", { name, exact: true }).click();

  await page.goto(`${url}/schemas`);
  await page.getByLabel("Context").selectOption(".staging");
  await expect(page.getByRole("row")).toHaveText([/Subject/, /Protobuf/]);
  await follow(`:.staging:../${markup}`);
  await expect(main).toContainText("message Click");

  await page.goto(`${url}/topics/${topic}/schemas`);
  await follow(`${topic}-value`);
  await follow("New version");
  await text.fill(orderSchema({ name: "paid", type: "boolean" }));
  await press("Check compatibility");
  await expect(page.getByRole("region", { name: "Incompatible" })).toContainText("paid");
  await text.fill(orderSchema({ name: "paid", type: "boolean", default: false }));
  await press("Register");
  await expect(main).toContainText("Registered version 3");
  await follow("Changes");
  await expect(page.locator(".removed").first()).toContainText("note");
  await page.getByLabel("From").selectOption("1");
  await expect(main).toContainText("From version 1");
  await expect(page.locator(".added", { hasText: "paid" })).toBeVisible();

  const tail = await page.context().newPage();
  await tail.goto(`${url}/topics/${topic}?live=1&filter=value.paid = true`);
  await expect(tail.locator("#status")).toHaveText("Live");
  await page.goto(`${url}/topics/${topic}/produce`);
  await expect(page.getByLabel("Value subject")).toBeVisible();
  const order = { id: 4, shipTo: { city: markup }, paid: true };
  await page.locator("[name=value]").fill(JSON.stringify(order));
  await press("Produce");
  await expect(main).toContainText("as shop.Order");
  await tail.bringToFront();
  await expect(tail.locator(".record")).toHaveText([/"id":4/]);
  await expect(tail.locator("#undecoded")).toBeVisible(); // from its first page
  await tail.close();

  await page.goto(`${url}/topics/${topic}?filter=value.shipTo.city = Köln`);
  await expect(page.locator("#status")).toContainText("Search incomplete: 3 matches");

  await registry.kill();
  await cluster.run(["produce", topic, "--raw"], { input: unknownSchema(2) });
  await page.reload();
  await expect(page.getByRole("alert")).toContainText("the schema registry is unavailable");
  await page.getByLabel("Value as").selectOption("hex");
  await page.getByLabel("Filter by field").fill("");
  await press("Apply");
  await expect(page.locator(".record")).toHaveCount(6);
});
