// Measures how soon the lists of a large cluster appear, and the memory use of a live tail.
// With 10,000 topics and groups, each list took under 1 s. A topic's consumers took about 2 s if
// all groups had to be described.
// Usage: node bench.js [--count TOPICS] [--seconds TAIL_TIME] [--rate RECORDS_PER_SECOND]

import { execFile, execFileSync } from "node:child_process";
import { availableParallelism, cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { chromium } from "@playwright/test";
import { launchOptions } from "./chromium.js";
import { Cluster } from "./cluster.js";
import { lines, order } from "./demo.js";
import { Sandbox } from "./sandbox.js";

/** @import { Browser, Page } from "@playwright/test" */

const loadCount = 5;
const sampleCount = 6;
const recordsPerWrite = 1000;
// Chromium spends about a second of CPU time on the address bar of each new window.
const windowStartMillis = 2000;

const { values: flags } = parseArgs({
  options: {
    count: { type: "string", default: "10000" },
    seconds: { type: "string", default: "60" },
    rate: { type: "string", default: "100000" },
  },
});
const [count, seconds, rate] = [flags.count, flags.seconds, flags.rate].map(Number);
if (![count, seconds, rate].every((n) => Number.isInteger(n) && n > 0)) {
  throw new Error("--count, --seconds and --rate must be positive integers");
}

console.log(`${availableParallelism()} cores of ${cpus()[0]?.model}, shared by all processes`);
for (const measure of [measureLists, measureTail]) {
  const browser = await chromium.launch({ ...launchOptions(), handleSIGINT: false });
  const sandbox = new Sandbox();
  const interrupt = () => sandbox.close().then(() => process.exit(130));
  process.once("SIGINT", interrupt);
  try {
    const defaults = { shards: "0", "offsets.topic.num.partitions": "50" };
    await measure(browser, await Cluster.start(sandbox, "single", defaults));
  } finally {
    process.off("SIGINT", interrupt);
    await Promise.all([browser.close(), sandbox.close()]);
  }
}

/**
 * @param {Browser} browser
 * @param {Cluster} cluster
 */
async function measureLists(browser, cluster) {
  await populate(cluster);
  /** @type {Record<string, object>} */
  const results = {};
  for (const path of [
    "/topics",
    "/topics?q=0001",
    "/topics?sort=-size",
    "/groups",
    "/groups?q=0001",
    "/groups?sort=-lag",
    "/topics/events-00001/consumers",
    "/",
  ]) {
    // With a new console and browser context, the first load has no connections and no caches.
    const server = await cluster.console();
    const page = await browser.newPage();
    await page.addInitScript(markProgress);
    await sleep(windowStartMillis);
    const loads = [];
    for (let i = 0; i < loadCount; i++) loads.push(await load(page, server.url + path));
    results[path] = {
      "HTML, median": median(loads.map((times) => times.html)),
      "rows, first": loads[0].rows,
      "rows, median": median(loads.map((times) => times.rows)),
      "complete, first": loads[0].complete,
      "complete, median": median(loads.map((times) => times.complete)),
    };
    await page.close();
    await server.process.kill();
  }
  console.log(`\n${count} topics with one partition, each with a lagging group, on one node.`);
  console.log(`Milliseconds until the HTML arrives, the rows are painted, and their figures`);
  console.log(`are complete; ${loadCount} loads in Chromium ${browser.version()}.`);
  console.table(results);
}

/** @param {Cluster} cluster */
async function populate(cluster) {
  const args = ["run", "./populate", cluster.bootstrap, `${count}`];
  await promisify(execFile)("go", args, { cwd: new URL(".", import.meta.url) });
  await cluster.healthy();
}

/** Runs in the page. A timer that is set in an animation frame fires after the frame is painted. */
function markProgress() {
  const frame = () => {
    if (document.readyState !== "loading" && document.querySelector("tbody tr")) {
      setTimeout(() => performance.mark("rows"));
      if (!document.querySelector("[data-pending], #unranked")) {
        setTimeout(() => performance.mark("complete"));
        return;
      }
    }
    requestAnimationFrame(frame);
  };
  requestAnimationFrame(frame);
}

/**
 * @param {Page} page
 * @param {string} url
 */
async function load(page, url) {
  const response = await page.goto(url);
  if (!response?.ok()) throw new Error(`${url}: HTTP status ${response?.status()}`);
  await page.waitForFunction(() => performance.getEntriesByName("complete").length > 0);
  const [rows, complete] = await page.evaluate(() =>
    ["rows", "complete"].map((name) => Math.round(performance.getEntriesByName(name)[0].startTime)),
  );
  return { html: Math.round(response.request().timing().responseEnd), rows, complete };
}

/** @param {number[]} values */
function median(values) {
  return values.toSorted((a, b) => a - b)[values.length >> 1];
}

/**
 * @param {Browser} browser
 * @param {Cluster} cluster
 */
async function measureTail(browser, cluster) {
  await cluster.run(["topics", "create", "orders", "--partitions", "6"]);
  const server = await cluster.console();
  const page = await browser.newPage();
  const devTools = await page.context().newCDPSession(page);
  await page.goto(`${server.url}/topics/orders?live=1`);
  const begin = performance.now();
  const produced = startProducer(cluster);
  /** @type {Record<string, object>} */
  const results = {};
  for (let i = 1; i <= sampleCount; i++) {
    await sleep(Math.max(0, begin + (1000 * seconds * i) / sampleCount - performance.now()));
    await devTools.send("HeapProfiler.collectGarbage");
    const { nodes } = await devTools.send("Memory.getDOMCounters");
    const heap = await devTools.send("Runtime.getHeapUsage");
    const residentKiB = Number(
      execFileSync("ps", ["-o", "rss=", "-p", `${server.process.child.pid}`]),
    );
    results[`${((performance.now() - begin) / 1000).toFixed(1)} s`] = {
      produced: produced(),
      ...(await page.evaluate(tailProgress)),
      "console RSS, MiB": mebibytes(residentKiB * 1024),
      "JS heap, MiB": mebibytes(heap.usedSize),
      "DOM heap, MiB": mebibytes(heap.embedderHeapUsedSize),
      "DOM nodes": nodes,
    };
  }
  console.log(`\nLive tail of up to ${rate} JSON records/s in 6 partitions, compressed with LZ4.`);
  console.log("The browser's figures are taken after a garbage collection.");
  console.table(results);
}

/** Runs in the page. The age of the newest row shows whether the tail keeps up. */
function tailProgress() {
  const rows = document.querySelectorAll(".record");
  const newest = Date.parse(rows[0]?.querySelector("time")?.dateTime ?? "");
  return { rows: rows.length, "newest row, ms": Date.now() - newest };
}

/**
 * Returns a function that counts the records that the producer has read.
 * @param {Cluster} cluster
 */
function startProducer(cluster) {
  const { stdin, exited } = cluster.start(["produce", "orders", "-k", "|", "--codec", "lz4"]);
  const chunk = Buffer.from(lines(recordsPerWrite, order));
  const begin = performance.now();
  let sent = 0;
  const timer = setInterval(() => {
    const due = (rate * (performance.now() - begin)) / 1000;
    for (; sent < due && stdin.writableLength < 16 << 20; sent += recordsPerWrite)
      stdin.write(chunk);
  }, 10);
  exited.then(() => clearInterval(timer));
  return () => sent - Math.ceil(stdin.writableLength / chunk.length) * recordsPerWrite;
}

/** @param {number} bytes */
function mebibytes(bytes) {
  return Number((bytes / 2 ** 20).toFixed(1));
}
