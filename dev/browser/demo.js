// A small online shop that gives every console page something to show.

import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "@playwright/test";
import { authorizer } from "./cluster.js";

/** @import { Cluster } from "./cluster.js" */
/** @import { Sandbox } from "./sandbox.js" */

/** The broker settings for the demo's three nodes: ACLs can be managed without signing in. */
export const demoSettings = {
  "authorizer.class.name": authorizer,
  "super.users": "User:ANONYMOUS",
};

const customers = ["ada", "bruno", "chiara", "dmitri", "emeka", "freya", "goran"];
const products = ["spool-oak", "thread-red", "needle-set", "thimble", "linen-2m"];
const cities = ["Praha", "Zürich", "Lisboa", "Kraków", "Malmö", "Wien"];

/**
 * Loads the demo into a three-node cluster. Its clients run until the sandbox closes.
 * @param {Sandbox} sandbox
 * @param {Cluster} cluster
 * @returns {Promise<string>} The URL of the Connect worker.
 */
export async function loadDemo(sandbox, cluster) {
  await createTopics(cluster);
  const [connectURL] = await Promise.all([
    startConnectors(sandbox, cluster),
    startGroups(cluster),
    fillQueue(cluster),
    openTransaction(cluster),
    addUsers(cluster),
  ]);
  await startReassignment(cluster);
  startTraffic(cluster);
  return connectURL;
}

/**
 * Returns an order as KEY|JSON. Its ID is too large for a JavaScript number.
 * @param {number} n
 */
export function order(n) {
  const fields = JSON.stringify({
    customer: customers[n % customers.length],
    status: n % 4 ? "paid" : "placed",
    total: (450 + ((n * 7919) % 18000)) / 100,
    currency: "EUR",
    items: [{ sku: products[n % products.length], quantity: 1 + (n % 3) }],
    shipTo: { city: cities[n % cities.length], express: n % 5 === 0 },
  });
  return `order-${10000 + n}|{"id":${7341985620048117001n + BigInt(n)},${fields.slice(1)}`;
}

/**
 * Returns lines 0 to count - 1, each with a newline.
 * @param {number} count
 * @param {(n: number) => string} line
 */
export function lines(count, line) {
  return Array.from({ length: count }, (_, n) => `${line(n)}\n`).join("");
}

/** @param {number} n */
function payment(n) {
  const value = { method: n % 3 ? "card" : "transfer", cents: 450 + ((n * 7919) % 18000) };
  return `order-${10000 + n}|${JSON.stringify(value)}`;
}

/** @param {number} n */
function pageView(n) {
  return `session-${n % 97}|{"path":"/products/${products[n % products.length]}"}`;
}

/**
 * Runs a command whose arguments contain no spaces.
 * @param {Cluster} cluster
 * @param {string} command
 */
function run(cluster, command, input = "") {
  return cluster.run(command.split(" "), { input });
}

/** @param {Cluster} cluster */
async function createTopics(cluster) {
  await Promise.all([
    run(cluster, "topics create orders page-views -p 6 -c min.insync.replicas=2"),
    run(cluster, "topics create payments shipments mail-jobs -p 3 -c retention.ms=2592000000"),
    run(cluster, "topics create inventory -p 3 -c cleanup.policy=compact"),
    run(cluster, "topics create ledger web-logs"),
    run(cluster, "topics create product-images -r 1"),
  ]);
  await cluster.healthy();
  const stock = lines(40, (n) => `${products[n % products.length]}|{"inStock":${400 - 7 * n}}`);
  await Promise.all([
    run(cluster, "produce orders -k | -H source=checkout", lines(2400, order)),
    run(cluster, "produce payments -k |", lines(1800, payment)),
    run(cluster, "produce page-views -k | -z zstd", lines(9000, pageView)),
    run(cluster, "produce inventory -k | --null NULL", `${stock}thimble|NULL\n`),
    cluster.run(["produce", "product-images", "--raw", "--batch-bytes", "32000"], {
      input: randomBytes(12 << 20),
    }),
  ]);
}

/** @param {Cluster} cluster */
async function startGroups(cluster) {
  await run(cluster, "groups reset-offsets analytics -t orders -t page-views --to 120 --execute");
  await run(cluster, "groups reset-offsets fraud-check -t payments --to -14 --execute");
  const billing = ["consume", "orders", "--group", "billing", "--follow"];
  const shipping = ["consume", "payments", "-g", "shipping", "-f", "--protocol", "consumer"];
  await Promise.all([billing, shipping].map((args) => cluster.start(args).waitFor(/^\{/)));
  cluster.start(billing);
}

/** @param {Cluster} cluster */
async function fillQueue(cluster) {
  const jobs = lines(18, (n) => {
    const to = customers[n % customers.length] + (n % 6 ? "@example.com" : "");
    return `order-${10000 + n}|${JSON.stringify({ template: "receipt", to })}`;
  });
  await run(cluster, "queues create mail --topic mail-jobs --dead-letters dlq.mail-jobs");
  await run(cluster, "produce mail-jobs -k |", jobs);
  await run(cluster, "queues work mail --concurrency 4 --until-empty --reject-status 1 -- grep @");
  await run(cluster, "produce mail-jobs -k |", jobs);
}

/** @param {Cluster} cluster */
async function openTransaction(cluster) {
  await run(cluster, "produce ledger -k | --transactional refunds", lines(5, payment));
  const produce = "produce ledger -k | --transactional settlement --transaction-timeout 15m";
  cluster.start(produce.split(" ")).stdin.write(lines(20, payment));
  await expect
    .poll(() => run(cluster, "transactions list").catch(String), { timeout: 60_000 })
    .toMatch(/settlement.*Ongoing/);
}

/** @param {Cluster} cluster */
async function addUsers(cluster) {
  for (const user of ["checkout", "billing", "analyst"]) {
    await run(cluster, `users add ${user} --password-stdin`, randomBytes(16).toString("hex"));
  }
  await run(cluster, "acls allow checkout write orders payments --transactional-id checkout-*");
  await run(cluster, "acls allow billing read orders --group billing");
  await run(cluster, "acls allow analyst read * --group analytics");
  await run(cluster, "acls deny analyst read payments");
  await run(cluster, "quotas set --user analyst --fetch 20MiB/s --request-time 50%");
  await run(cluster, "quotas set --user checkout --client web --produce 10MiB/s");
}

/**
 * @param {Sandbox} sandbox
 * @param {Cluster} cluster
 */
async function startConnectors(sandbox, cluster) {
  const address = await sandbox.address();
  const url = `http://${address}`;
  const log = join(sandbox.dir, "access.log");
  const archive = join(sandbox.dir, "orders.jsonl");
  writeFileSync(
    log,
    lines(200, (n) => `GET /products/${products[n % products.length]} 200`),
  );
  const worker = ["connect", "worker", "--id", "worker-1", "--listen", address];
  cluster.start([...worker, "--allow-dir", sandbox.dir]);
  for (const config of [
    { name: "web-logs", "connector.class": "file-source", file: log, topic: "web-logs" },
    { name: "order-archive", "connector.class": "file-sink", file: archive, topics: "orders" },
  ]) {
    const create = () =>
      run(cluster, `connect create - --update --url ${url}`, JSON.stringify(config));
    await expect(create).toPass({ timeout: 60_000 });
  }
  const file = join(sandbox.dir, "local.properties");
  writeFileSync(file, `name=local-logs\nconnector.class=file-source\nfile=${log}\ntopic=web-logs`);
  cluster.start(["connect", "run", file]);
  await expect(() => run(cluster, "connect status local-logs --run")).toPass({ timeout: 60_000 });
  return url;
}

/**
 * The throttle keeps the reassignment running for hours.
 * @param {Cluster} cluster
 */
async function startReassignment(cluster) {
  await run(cluster, "reassignments start --topic product-images --replicas 1,2,3 --limit 1KiB -y");
}

/** @param {Cluster} cluster */
function startTraffic(cluster) {
  const producer = cluster.start(["produce", "orders", "-k", "|", "-H", "source=checkout"]);
  let next = 2400;
  const timer = setInterval(() => {
    const count = Math.round(6 + 3 * Math.sin(next / 60));
    producer.stdin.write(lines(count, () => order(next++)));
  }, 250);
  producer.exited.then(() => clearInterval(timer));
}
