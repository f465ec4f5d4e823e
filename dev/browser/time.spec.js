import { expect, test, unique } from "./fixtures.js";

test.use({ timezoneId: "Europe/Berlin" });

/**
 * Creates a topic with hourly records around the end of summer time, and a group of the same name.
 * @param {import("./fixtures.js").Cluster} cluster
 */
async function create(cluster) {
  const topic = unique("times");
  await cluster.run(["topics", "create", topic, "--partitions=1", "--config=retention.ms=-1"]);
  const records = [0, 1, 2, 3].map((hour) =>
    JSON.stringify({ value: "x", timestamp: Date.UTC(2024, 9, 27, hour, 30) }),
  );
  await cluster.run(["produce", topic, "--json"], { input: `${records.join("\n")}\n` });
  await cluster.run(["groups", "reset-offsets", topic, "-t", topic, "--to=0", "--execute"]);
  return topic;
}

test("shows rows and charts in the remembered zone", async ({ page, cluster }) => {
  const topic = await create(cluster);
  await page.goto(`/topics/${topic}?live=1`);
  const times = page.locator("time");
  await expect(page.locator("th").first()).toHaveText("Time (Europe/Berlin)");
  await expect(times.nth(3)).toHaveText("2024-10-27 02:30:00.000 +02:00");
  await expect(times.nth(2)).toHaveText("2024-10-27 02:30:00.000 +01:00");
  await cluster.run(["produce", topic], { input: "live\n" });
  await expect(times).toHaveText(Array(5).fill(/ \+0[12]:00$/));
  await page.getByLabel("Time zone").selectOption("UTC");
  await page.locator(".expand").last().click();
  await expect(times).toHaveText(Array(6).fill(/ UTC$/));
  await expect(times.last()).toHaveText("2024-10-27 00:30:00.000 UTC");

  await page.goto(`/groups/${topic}`);
  const axis = page.locator("live-chart text").last();
  await expect(axis).toHaveText(/^[\d:]{8} UTC$/);
  await page.getByLabel("Time zone").selectOption("Europe/Berlin (local)");
  await expect(axis).toHaveText(/^[\d:]{8} \+0[12]:00$/);
});

test("a link keeps its instant in any zone", async ({ page, cluster }) => {
  const topic = await create(cluster);
  const [input, offsets] = [page.locator("[name=time]"), page.locator("td.offset")];
  const submit = () => Promise.all([page.waitForEvent("load"), input.press("Enter")]);
  await page.goto(`/topics/${topic}?time=2024-10-27 03:00`);
  await expect(input).toHaveValue("2024-10-27 04:00:00.000 +01:00");
  await submit();
  await expect(offsets).toHaveText(["3"]);

  await input.fill("2024-10-27 02:30");
  await submit();
  await expect(page.getByRole("alert")).toContainText("+02:00");
  await input.fill("2024-10-27 03:00");
  await submit();
  await expect(offsets).toHaveText(["2", "3"]);
  await expect(page.locator("#export-all a").first()).toHaveAttribute("href", /tz=Europe/);
  await page.getByLabel("Time zone").selectOption("UTC");
  await expect(input).toHaveValue("2024-10-27 02:00:00.000 UTC");
  await page.reload();
  await expect(offsets).toHaveText(["2", "3"]);
  await submit();
  await expect(offsets).toHaveText(["2", "3"]);
  await input.fill("2024-10-27 03:00");
  await submit();
  await expect(offsets).toHaveText(["3"]);
});

test("resets and deletes in the zone that the form shows", async ({ page, context, cluster }) => {
  const topic = await create(cluster);
  await page.goto(`/groups/${topic}/reset`);
  await page.getByRole("radio", { name: "Time" }).check();
  await page.getByRole("textbox", { name: "Europe/Berlin" }).fill("2024-10-27 03:00");
  await page.getByRole("button", { name: "Preview" }).click();
  await expect(page.getByText("Preview for 2024-10-27 03:00:00.000 +01:00")).toBeVisible();
  await expect(page.getByText("Skips 2", { exact: true })).toBeVisible();

  await page.goto(`/topics/${topic}/delete-records`);
  const other = await context.newPage();
  await other.goto("/topics");
  await other.getByLabel("Time zone").selectOption("UTC");
  await page.getByRole("textbox", { name: "Europe/Berlin" }).fill("2024-10-27 03:00");
  await page.getByRole("button", { name: "Preview" }).click();
  await expect(page.locator("h1")).toContainText("Delete 2 records");
  await expect(page.locator("time")).toHaveText("2024-10-27 02:00:00.000 UTC");
});
