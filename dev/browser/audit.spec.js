import { expect, test } from "@playwright/test";
import { inspect } from "./audit.js";

test("the audit finds a defect in each variant", async ({ page }) => {
  await page.setContent(`<!doctype html><html lang="en"><title>Defects</title>
    <style>main { width: 500px } @media (prefers-color-scheme: dark) { h1 { color: #ddd } }</style>
    <main><h1>Defects</h1><input></main>`);
  expect(await inspect(page, "defects")).toEqual([
    expect.stringContaining("light: label"),
    expect.stringContaining("dark: color-contrast"),
    expect.stringMatching(/narrow: .* too wide/),
  ]);
});
