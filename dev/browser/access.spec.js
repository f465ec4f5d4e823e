import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { admin, expect, markup, reloadUntil, signIn, test, unique } from "./fixtures.js";

const consoleURL = /Console: (\S+)\n/;

test.describe("on a secured cluster", () => {
  test.use({ topology: "secured" });

  test("signs in, returns to the requested page and signs out", async ({ page, context }) => {
    await page.goto("/topics?q=orders");
    await page.getByLabel("User name").fill(markup);
    await page.getByLabel("Password").fill("wrong");
    await page.keyboard.press("Enter");
    await expect(page.getByText("is incorrect")).toBeVisible();
    await expect(page.getByLabel("User name")).toHaveValue(markup);
    await expect(page.getByLabel("Password")).toBeEmpty();

    await signIn(page, admin);
    await expect(page).toHaveURL("/topics?q=orders");
    expect(await context.cookies()).toMatchObject([{ httpOnly: true, sameSite: "Lax" }]);

    const other = await context.newPage();
    await other.goto("/");
    await page.getByRole("button", { name: "Sign out" }).click();
    await expect(page).toHaveURL("/sign-in");
    await expect(other.getByRole("heading", { name: "Sign in" })).toBeVisible();
  });

  test("keeps the sessions of two consoles apart", async ({ page, cluster }) => {
    await page.goto("/simulator");
    await signIn(page, admin);
    await expect(page.getByText("--simulator")).toBeVisible();
    await page.goto(`${(await cluster.console("--simulator")).url}/simulator`);
    await signIn(page, admin);
    await expect(page.getByLabel("Seed").first()).toBeVisible();
    await page.goto("/topics");
    await expect(page.getByRole("button", { name: "Sign out" })).toBeVisible();
  });

  test("shows a user without ACLs nothing on any page", async ({ page, cluster }) => {
    const guest = { user: "guest", password: "guest-password" };
    await cluster.run(["users", "add", guest.user, "--password-stdin"], { input: guest.password });
    await cluster.run(["topics", "create", "payroll"]);
    await cluster.run(["produce", "payroll"], { input: "confidential\n" });
    await cluster.run(["acls", "allow", "confidential", "read", "payroll"]);
    await page.goto("/topics");
    await signIn(page, guest);

    const main = page.getByRole("main");
    for (const path of ["/", "/topics", "/groups", "/queues", "/transactions", "/connectors"]) {
      expect((await page.goto(path))?.status(), path).toBe(200);
      await expect(main, path).not.toContainText(/payroll|confidential/);
    }
    const topic = ["", "/partitions", "/settings", "/consumers", "/produce"];
    const others = ["/nodes/1", "/reassignments", "/healing", "/users", "/acls", "/quotas"];
    const named = ["/groups/billing", "/queues/jobs"];
    for (const path of [...topic.map((tab) => `/topics/payroll${tab}`), ...others, ...named]) {
      await page.goto(path);
      await expect(main, path).toContainText(/denied|authoriz|not allowed/i);
      await expect(main, path).not.toContainText("confidential");
    }

    await cluster.run(["acls", "allow", guest.user, "read", "payroll"]);
    await page.goto("/topics/payroll");
    await reloadUntil(page, page.getByText("confidential"));
  });

  test("starts before the cluster and then asks to sign in", async ({ page, cluster }) => {
    await cluster.kill(1);
    await page.goto((await cluster.console()).url);
    await expect(page.getByText("Cannot reach the cluster")).toBeVisible();
    await cluster.restart(1);
    await signIn(page, admin);
  });
});

test("a read-only console offers and accepts no changes", async ({ page, cluster }) => {
  const topic = unique("orders");
  await cluster.run(["topics", "create", topic]);
  const { url } = await cluster.console("--read-only");
  await page.goto(`${url}/topics/${topic}/settings`);
  await expect(page.getByText("Read-only", { exact: true })).toBeVisible();
  await expect(page.locator("form[method=post]")).toHaveCount(0);
  for (const path of ["/new/topic", `/topics/${topic}/produce`, `/topics/${topic}/delete`]) {
    const response = await page.request.post(url + path);
    expect(response.status(), path).toBe(403);
    expect(await response.text()).toContain("This console is read-only.");
  }
});

test("another origin may link to a page but not post", async ({ page, cluster, baseURL }) => {
  const topic = unique("unwanted");
  const site = createServer((_, response) => {
    response.setHeader("Content-Type", "text/html");
    response.end(`<a href="${baseURL}/topics">Link</a>
      <form method="post" action="${baseURL}/new/topic">
      <button name="name" value="${topic}">Post</button></form>`);
  });
  await once(site.listen(0, "127.0.0.1"), "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (site.address());
  try {
    for (const host of ["127.0.0.1", "localhost"]) {
      await page.goto(`http://${host}:${port}`);
      await page.getByRole("button").click();
      await expect(page.getByText("rejected a request from another site")).toBeVisible();
    }
    await page.goto(`http://localhost:${port}`);
    await page.getByRole("link").click();
    await expect(page.getByRole("heading", { name: "Topics", exact: true })).toBeVisible();
  } finally {
    site.close().closeAllConnections();
  }
  expect(await cluster.run(["topics", "list"])).not.toContain(topic);
});

test.describe("serve --console", () => {
  test.use({ baseURL: "", ignoreHTTPSErrors: true });

  test("serves HTTPS and signs in through a SASL_SSL listener", async ({ page, sandbox }) => {
    await sandbox.run(["security", "try", "trial"]);
    const listeners = `SSL://${await sandbox.address()},SASL_SSL://${await sandbox.address()}`;
    const node = sandbox.start([
      "serve",
      "--config=trial/server.properties",
      `--listeners=${listeners}`,
      `--advertised.listeners=${listeners}`,
      "--console=127.0.0.1:0",
      "--console-https-cert=trial/server.pem",
    ]);
    const [, url] = await node.waitFor(consoleURL);
    await page.goto(`${url}/users`);
    const password = readFileSync(join(sandbox.dir, "trial/password"), "utf8");
    await signIn(page, { user: "admin", password });
    await expect(page.getByRole("table").first()).toContainText("admin");
    expect(await page.context().cookies()).toMatchObject([{ secure: true }]);
    await node.kill("SIGTERM");
    expect(await node.exited).toBe(0);
    expect(node.stderr).not.toContain(password);
  });
});
