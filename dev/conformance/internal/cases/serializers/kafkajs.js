// The registry client of KafkaJS. See ../schemas_clients.go for the arguments and the output.
const fs = require("node:fs");
const { SchemaRegistry } = require("@kafkajs/confluent-schema-registry");

const [host, prefix, document] = process.argv.slice(2);
/** @param {string} name */
const text = (name) => fs.readFileSync(`${__dirname}/${name}`, "utf8");

/** @param {{format: string, topic: string, value: string, header?: string}} record */
async function read(record) {
  const decoded = await new SchemaRegistry({ host }).decode(Buffer.from(record.value, "hex"));
  console.log(JSON.stringify({ ...record, decoded }));
}

/**
 * @param {string} type
 * @param {string} extension
 * @param {string} name of the reference
 */
async function write(type, extension, name) {
  const registry = new SchemaRegistry({ host });
  const subject = `${prefix}-customer.${extension}`;
  const topic = `${prefix}-${type}`;
  await registry.register({ type, schema: text(`customer.${extension}`) }, { subject });
  const references = [{ name, subject, version: 1 }];
  const schema = { type, schema: text(`order.${extension}`), references };
  const { id } = await registry.register(schema, { subject: `${topic}-value` });
  const value = await registry.encode(id, JSON.parse(document));
  await read({ format: type, topic, value: value.toString("hex") });
}

// This client writes Protobuf without message indexes, which no other client reads.
async function main() {
  for (const line of fs.readFileSync(0, "utf8").split("\n").filter(Boolean)) {
    await read(JSON.parse(line));
  }
  await write("AVRO", "avsc", "shop.Customer");
  await write("JSON", "json", "customer.json");
}

main();
