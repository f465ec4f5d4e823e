import { admin, expect, markup, signIn, test, unique } from "./fixtures.js";

/** @import { Page } from "@playwright/test" */

/**
 * Fills in fields by the start of their labels and presses a button.
 * @param {Page} page
 * @param {string} button
 * @param {Record<string, string>} fields
 */
async function submit(page, button, fields = {}) {
  for (const [label, value] of Object.entries(fields)) {
    await page.getByRole("textbox", { name: new RegExp(`^${label}`) }).fill(value);
  }
  await page.getByRole("button", { name: button, exact: true }).click();
  await page.waitForLoadState();
}

/**
 * @param {Page} page
 * @param {string} name
 */
async function follow(page, name) {
  await page.getByRole("main").getByRole("link", { name, exact: true }).click();
  await page.waitForLoadState();
}

test("creates and deletes a user with markup in its name", async ({ page }) => {
  const name = unique(`../${markup}`);
  await page.goto("/users");
  await follow(page, "New user");
  await submit(page, "Create user", { Name: name, New: "secret-1", Repeat: "secret-2" });
  await expect(page.getByRole("alert")).toContainText("do not match");
  expect(await page.content()).not.toContain("secret-");
  await submit(page, "Create user", { New: "secret-1", Repeat: "secret-1" });
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(name);
  await submit(page, "Delete user");
  await expect(page.getByText("can no longer authenticate")).toBeVisible();
  await submit(page, "Delete user");
  await expect(page.getByText(`Deleted user ${name}.`)).toBeVisible();
  await expect(page.getByRole("link", { name })).toHaveCount(0);
});

test("sets, edits and removes quotas", async ({ page }) => {
  const client = unique(markup);
  const row = page.getByRole("row").filter({ hasText: client });
  await page.goto("/quotas");
  await follow(page, "Set quotas");
  await submit(page, "Save", { User: "*", Client: client, Produce: "10MB/s", Request: "50" });
  await expect(row).toContainText(/default.*10 MB\/s.*50%/s);
  await row.getByRole("link", { name: "Edit" }).click();
  await submit(page, "Save", { Fetch: "1 GiB/s", Request: "" });
  await submit(page, "Change quotas");
  await expect(row).toContainText(/10 MB\/s\s+1 GiB\/s\s+–/);
  await row.getByRole("button", { name: "Remove" }).click();
  await submit(page, "Remove quotas");
  await expect(page.getByText("Removed the quotas")).toBeVisible();
  await expect(row).toHaveCount(0);
});

test.describe("on a secured cluster", () => {
  test.use({ topology: "secured" });
  test.beforeEach(async ({ page }) => {
    await page.goto("/acls");
    await signIn(page, admin);
  });

  test("adds, filters and deletes ACLs", async ({ page, cluster }) => {
    const rows = page.locator("#acls tbody tr");
    await follow(page, "Add ACLs");
    await follow(page, "Consumer");
    await submit(page, "Review", { User: markup, Topic: "orders-*", Group: markup });
    await follow(page, "Back");
    await submit(page, "Review");
    await submit(page, "Add 3 ACLs");
    await expect(rows).toHaveCount(3);
    await page.getByLabel("Resource type").selectOption("Group");
    await expect(rows).toHaveCount(1);
    await submit(page, "Delete");
    await expect(page.getByText("This revokes READ, DESCRIBE on group")).toContainText(markup);
    await submit(page, "Delete ACL");
    await follow(page, "Show all ACLs");
    await expect(rows).toHaveCount(2);
    await cluster.run(["acls", "check", markup, "read", "orders-eu"]);

    await page.goto("/new/acl?preset=custom");
    await page.getByRole("checkbox", { name: "READ" }).check();
    await page.getByLabel("Resource type").selectOption("Cluster");
    await expect(page.getByLabel("Resource name")).toBeHidden();
    await page.getByLabel("Permission").selectOption("DENY");
    await page.getByRole("checkbox", { name: "CLUSTER_ACTION" }).check();
    await submit(page, "Review", { User: "*" });
    await expect(page.getByText("DENY overrides every ALLOW")).toBeVisible();
    await submit(page, "Add 1 ACL");
    await expect(rows).toHaveText([/DENY\s+CLUSTER_ACTION/]);
  });

  test("rejects names that match nothing", async ({ page }) => {
    const exact = page.getByLabel("Use the names exactly as typed");
    await page.goto("/new/acl?preset=consumer");
    await submit(page, "Review", { User: "CN=ann,O=Shop", Topic: "*-log", Group: "a,b" });
    await expect(page.getByRole("alert")).toContainText("only at the end");
    await expect(exact).toHaveCount(0);
    await submit(page, "Review", { Topic: "log" });
    await expect(page.getByRole("alert")).toContainText("one group at a time");
    await exact.check();
    await submit(page, "Review");
    await submit(page, "Add 3 ACLs");
    await expect(page.locator("#acls tbody")).toContainText("a,b");

    await page.goto("/new/quota");
    await submit(page, "Save", { Client: "app-*", Produce: "1MB/s" });
    await expect(page.getByRole("alert")).toContainText("looks like a pattern");
    await page.goto("/new/user");
    await submit(page, "Create user", { Name: "user:ann", New: "pw", Repeat: "pw" });
    await expect(page.getByRole("alert")).toContainText('write "ann"');
  });

  test("changes the signed-in user's password", async ({ page }) => {
    const password = " new password ";
    await page.goto(`/users/${admin.user}`);
    await follow(page, "Change password");
    await submit(page, "Change password", { New: password, Repeat: password });
    // The console's periodic check of credentials may already have ended the session.
    await page.getByRole("button", { name: /^Sign in/ }).click();
    await signIn(page, { ...admin, password });
  });
});
