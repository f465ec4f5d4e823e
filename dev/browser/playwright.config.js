import { defineConfig } from "@playwright/test";
import { launchOptions } from "./chromium.js";

// The timeouts only end tests that are stuck. They leave room for an overloaded machine.
export default defineConfig({
  testMatch: "*.spec.js",
  outputDir: "../../bin/_browser",
  reporter: "list",
  forbidOnly: Boolean(process.env.CI),
  retries: 0,
  workers: 1,
  timeout: 180_000,
  expect: { timeout: 30_000 },
  use: {
    launchOptions: launchOptions(),
    actionTimeout: 30_000,
    navigationTimeout: 60_000,
    viewport: { width: 1280, height: 800 },
    locale: "en-US",
    timezoneId: "UTC",
    screenshot: "only-on-failure",
  },
});
