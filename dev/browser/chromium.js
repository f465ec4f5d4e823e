import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

/**
 * Returns the options that start the installed Chromium without background networking.
 * @returns {import("@playwright/test").LaunchOptions}
 */
export function launchOptions() {
  return {
    executablePath: process.env.CHROMIUM || findChromium(),
    args: [
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-gpu",
      "--disable-quic",
      "--disable-sync",
      "--no-first-run",
      "--no-proxy-server",
      "--host-resolver-rules=MAP console.test 127.0.0.1, " +
        "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
    ],
  };
}

function findChromium() {
  const directories = (process.env.PATH ?? "").split(delimiter);
  const path = ["chromium", "chromium-browser", "google-chrome"]
    .flatMap((name) => directories.map((directory) => join(directory, name)))
    .find((candidate) => existsSync(candidate));
  if (!path) throw new Error("chromium is not on PATH; run .ci/servers, or set CHROMIUM");
  return path;
}
