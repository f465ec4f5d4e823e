// The console and its audit log behind nginx. Chromium resolves console.test to loopback but does
// not treat it as local, so it sends no Sec-Fetch-Site there over plain HTTP.

import { readFileSync } from "node:fs";
import { admin, expect, signIn, test, unique } from "./fixtures.js";
import { documented, startNginx } from "./nginx.js";

/** @import { Page } from "@playwright/test" */
/** @import { Sandbox } from "./sandbox.js" */

test.use({ baseURL: "", ignoreHTTPSErrors: true });

const keep = "proxy_pass http://127.0.0.1:8080;";
const strip = "proxy_pass http://127.0.0.1:8080/;";
const dropPort = "proxy_set_header Host $host;";

/** @type {(sandbox: Sandbox, base: string, scheme?: string) => Promise<URL>} */
const publicURL = async (sandbox, base, scheme = "http") =>
  new URL(`${scheme}://console.test:${(await sandbox.address()).split(":")[1]}${base}/`);

/** @type {(page: Page, name: string) => Promise<void>} */
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

/** @type {(page: Page, url: URL, name: string) => Promise<void>} */
const createTopic = async (page, url, name) => {
  await page.goto(`${url}new/topic`);
  await page.locator("[name=name]").fill(name);
  await press(page, "Create topic");
};

/** @type {(page: Page, scope: "page" | "all") => Promise<import("@playwright/test").Download>} */
const exportLines = async (page, scope) => {
  await press(page, "Export");
  const download = page.waitForEvent("download");
  const links = page.getByRole("link", { name: "JSON Lines" });
  await (scope === "page" ? links.first() : links.last()).click();
  return download;
};

/** @type {Record<string, [base: string, directives: string, scheme?: string]>} */
const setups = {
  "the manual's config with TLS": ["/kafka", documented, "https"],
  "a removed sub-path and no port": ["/a/b", `location /a/b/ { ${strip} ${dropPort} }`],
  "mismatched slashes and no Host": ["/kafka", `location /kafka { ${strip} }`],
  "a sub-path that is also a page": ["/topics", `location /topics/ { ${keep} }`],
  "a removed sub-path that is also a page": [
    "/topics",
    `location /topics/ { ${strip} proxy_set_header X-Forwarded-Prefix /topics; }`,
  ],
};

test.describe("with sign-in", () => {
  test.use({ topology: "secured" });

  for (const [title, [base, directives, scheme]] of Object.entries(setups)) {
    test(title, async ({ page, context, sandbox, cluster }) => {
      const url = await publicURL(sandbox, base, scheme);
      const web = await cluster.console("--public-url", url.href);
      await startNginx(sandbox, url, directives, web.url);
      await page.goto(`${url}topics?q=a%26b`);
      await signIn(page, admin);
      await expect(page).toHaveURL(`${url}topics?q=a%26b`);
      expect(await context.cookies()).toMatchObject([{ path: base, secure: scheme === "https" }]);

      await createTopic(page, url, "topics");
      await expect(page.getByText("Created topic topics.")).toBeVisible();
      await page.waitForLoadState();
      await press(page, "Live tail");
      const value = '<a href="/topics">';
      await cluster.run(["produce", "topics"], { input: `${value}\n`.repeat(70) });
      await page.locator("td.value").first().click();
      await expect(page.locator(".expanded")).toContainText(value);

      await page.goto(`${url}topics/topics?q=href`);
      await press(page, "Continue");
      await expect(page.locator("td.value")).toHaveText(Array(70).fill(value));
      const exported = readFileSync(await (await exportLines(page, "all")).path(), "utf8");
      const group = "a/../b %2F?#é";
      const consume = ["consume", "topics", "--group", group, "--until-end", "--json"];
      expect(exported).toBe(await cluster.run(consume));

      await page.getByRole("link", { name: "Groups", exact: true }).click();
      await page.getByRole("link", { name: group }).click();
      await expect(page.locator("h1")).toHaveText(group);
      await press(page, "Sign out");
      await expect(page).toHaveURL(`${url}sign-in`);
    });
  }

  test("two consoles whose ports the proxy hides", async ({ page, sandbox, cluster }) => {
    const urls = [await publicURL(sandbox, "", "https"), await publicURL(sandbox, "", "https")];
    for (const url of urls) {
      const web = await cluster.console("--allow-host", url.hostname);
      await startNginx(sandbox, url, `location / { ${keep} ${dropPort} }`, web.url);
      await page.goto(url.href);
      await signIn(page, admin);
    }
    await page.goto(`${urls[0]}topics`);
    await expect(page.getByRole("button", { name: "Sign out" })).toBeVisible();
  });
});

test.describe("the audit log", () => {
  test.use({ topology: "secured" });

  test("has changes and refusals", async ({ page, sandbox, cluster }) => {
    const guest = { user: "guest", password: "guest-password" };
    await cluster.run(["users", "add", guest.user, "--password-stdin"], { input: guest.password });
    const url = await publicURL(sandbox, "/kafka");
    const web = await cluster.console("--public-url", url.href, "--trusted-proxy", "127.0.0.1");
    await startNginx(sandbox, url, documented, web.url);
    await page.goto(url.href);
    await signIn(page, guest);
    await createTopic(page, url, "pay");
    await web.process.waitFor(/user=guest client=127.0.0.1 .*object=pay .*refused.* proxy=127/);
    await page.goto(`${url}users`);
    await web.process.waitFor(/user=guest .*path=\/users .*action=view outcome=refused/);
    await press(page, "Sign out");

    await signIn(page, admin);
    await createTopic(page, url, "pay");
    await page.goto(`${url}topics/pay/settings/retention.ms`);
    await page.locator("[name=value]").fill("1h");
    await press(page, "Save");
    for (const name of ["wrong", "pay"]) {
      await page.locator("[name=confirm]").fill(name);
      await press(page, "Change setting");
    }
    await web.process.waitFor(/user=admin .*object=pay .*604800000 -> 3600000" outcome=applied/);
    const outcomes = web.process.stderr.match(/(?<=change topic setting.*outcome=)\w+/g);
    expect(outcomes).toEqual(["refused", "applied"]);
    expect(web.process.stderr).not.toContain("-password");
  });
});

test("a rejection names the flag that fixes it", async ({ page, sandbox, cluster }) => {
  const url = await publicURL(sandbox, "");
  const directives = `location / { ${keep} ${dropPort} }`;
  const web = await cluster.console("--allow-host", url.hostname);
  const nginx = await startNginx(sandbox, url, directives, web.url);
  await createTopic(page, url, "rejected");
  const advice = await page.getByText("another site").innerText();
  await web.process.waitFor(/object=rejected .*outcome=refused/);
  await nginx.kill();

  const fixed = await cluster.console(...advice.trim().split(" ").slice(-2));
  await startNginx(sandbox, url, directives, fixed.url);
  await createTopic(page, url, unique("orders"));
  await expect(page.getByText("Created topic")).toBeVisible();
});

test("a proxy that drops the query is reported", async ({ page, sandbox, cluster }) => {
  const web = await cluster.console("--public-url", "/kafka");
  for (const path of ["/$1", ""]) {
    const url = await publicURL(sandbox, "/kafka");
    const directives = `location ~ ^/kafka/(.*) { proxy_pass http://127.0.0.1:8080${path}; }`;
    await startNginx(sandbox, url, directives, web.url);
    await page.goto(`${url}topics?q=orders`);
    await expect(page.getByText("A proxy removed the query")).toHaveCount(path ? 1 : 0);
    await expect(page.getByRole("searchbox")).toHaveValue(path ? "" : "orders");
  }
});

test("serve --console has the simulator and the audit log", async ({ page, sandbox }) => {
  const url = await publicURL(sandbox, "/kafka");
  const node = sandbox.start([
    "serve",
    "--log.dirs=data",
    `--listeners=PLAINTEXT://${await sandbox.address()}`,
    "--console=127.0.0.1:0",
    `--console-public-url=${url}`,
  ]);
  const [, direct] = await node.waitFor(/Console: (\S+)\n/);
  await startNginx(sandbox, url, documented, direct);
  await createTopic(page, url, "orders");
  await node.waitFor(/object=orders .*outcome=applied .*forwarded_for=127.0.0.1/);
  await page.getByRole("link", { name: "Simulator" }).click();
  await page.locator(".suggestions a").first().click();
  await page.getByRole("link", { name: "← Simulator" }).click({ timeout: 120_000 });
  await expect(page).toHaveURL(/\/kafka\/simulator\?/);
});

test("an export that fails midway fails the download", async ({ page, sandbox, cluster }) => {
  const url = await publicURL(sandbox, "");
  await startNginx(sandbox, url, `location / { ${keep} }`, (await cluster.console()).url);
  const topic = unique("large");
  await cluster.run(["topics", "create", topic, "--partitions=2"]);
  for (const partition of ["0", "1"]) {
    await cluster.run(["produce", topic, "--partition", partition], { input: "x".repeat(1 << 19) });
  }
  await page.goto(`${url}topics/${topic}`);
  // Partition 0 starts the download, and partition 1 no longer has the page's record.
  const form = { scope: "all", partition: "1", confirm: topic };
  await page.request.post(`http://127.0.0.1:${url.port}/topics/${topic}/delete-records`, { form });
  expect(await (await exportLines(page, "page")).failure()).not.toBeNull();
});
