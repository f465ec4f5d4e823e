// A schema registry with a few subjects, and a topic whose records use them.

import { lines } from "./demo.js";
import { expect, markup, unique } from "./fixtures.js";

/** @import { Cluster } from "./cluster.js" */
/** @import { Sandbox } from "./sandbox.js" */

/**
 * Returns the Avro schema of an order.
 * @param {object[]} fields Further fields.
 */
export function orderSchema(...fields) {
  const first = [
    { name: "id", type: "long", doc: markup },
    { name: "shipTo", type: "shop.Address" },
  ];
  return JSON.stringify({ type: "record", name: "shop.Order", fields: [...first, ...fields] });
}

/**
 * Returns a value whose schema ID is not registered.
 * @param {number} n Selects the ID.
 */
export function unknownSchema(n) {
  return Buffer.from([0, 0, 99, 99, n, 0]);
}

/**
 * Starts a registry and a console for it. The topic's first record has an unknown schema ID, and
 * the others are orders 1 to 3 for Köln.
 * @param {Sandbox} sandbox
 * @param {Cluster} cluster
 */
export async function loadSchemas(sandbox, cluster) {
  const address = await sandbox.address();
  const registry = cluster.start(["registry", "--listen", address]);
  const topic = unique("orders");
  /**
   * @param {string} subject
   * @param {object} body
   */
  async function register(subject, body) {
    const url = `http://${address}/subjects/${encodeURIComponent(subject)}/versions`;
    const headers = { "Content-Type": "application/json" };
    const response = await fetch(url, { method: "POST", headers, body: JSON.stringify(body) });
    expect(response.status).toBe(200);
  }
  const city = [{ name: "city", type: "string" }];
  const schema = JSON.stringify({ type: "record", name: "shop.Address", fields: city });
  await expect(() => register(`${topic}-address`, { schema })).toPass();
  const references = [{ name: "shop.Address", subject: `${topic}-address`, version: 1 }];
  await register(`${topic}-value`, { schema: orderSchema(), references });
  const note = { name: "note", type: "string", default: "" };
  await register(`${topic}-value`, { schema: orderSchema(note), references });
  const proto = 'syntax = "proto3"; message Click { string path = 1; }';
  await register(`:.staging:../${markup}`, { schemaType: "PROTOBUF", schema: proto });

  await cluster.run(["topics", "create", topic, "-p", "1"]);
  await cluster.run(["produce", topic, "--raw"], { input: unknownSchema(1) });
  const input = lines(3, (n) => JSON.stringify({ id: n + 1, shipTo: { city: "Köln" } }));
  const encode = ["--value-schema", "1", "--registry-url", address];
  await cluster.run(["produce", topic, ...encode], { input });
  const { url } = await cluster.console("--registry-url", `http://${address}`);
  return { url, topic, registry };
}
