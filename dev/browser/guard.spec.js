// The other tests rely on the guard to notice injected markup, so check that it does.

import { expect, test } from "@playwright/test";
import { guard } from "./guard.js";
import { Sandbox } from "./sandbox.js";

test("the guard reports each kind of violation", async ({ context, page }) => {
  const sandbox = new Sandbox();
  try {
    const [own, other] = [await sandbox.address(), await sandbox.address()];
    const violations = await guard(context);
    await context.route("**", (route) => route.fulfill({ status: 404 }));
    await context.route(`http://${own}/`, (route) =>
      route.fulfill({
        headers: { "Content-Type": "text/html", "Content-Security-Policy": "style-src 'none'" },
        body: `<img src="http://${other}/" style="color: red"><script src="missing.js"></script>
          <script>alert("hello"); throw new Error("broken")</script>`,
      }),
    );
    await page.goto(`http://${own}/`);
    await expect
      .poll(() => [...new Set(violations.map((text) => text.split(":")[0]))].sort())
      .toEqual([
        "CSP violation",
        "dialog",
        "missing asset",
        "page error",
        "request to another origin",
      ]);
  } finally {
    await sandbox.close();
  }
});
