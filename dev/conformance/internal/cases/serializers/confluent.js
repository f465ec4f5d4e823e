// Confluent's JavaScript serializers. See ../schemas_clients.go for the arguments and the output.
const fs = require("node:fs");
const sr = require("@confluentinc/schemaregistry");
const pb = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");

const HEADER = "__value_schema_id";
const [url, prefix, document] = process.argv.slice(2);
const order = JSON.parse(document);
const connect = () => new sr.SchemaRegistryClient({ baseURLs: [url] });
/** @param {string} name */
const text = (name) => fs.readFileSync(`${__dirname}/${name}`, "utf8");
const descriptors = JSON.parse(text("descriptors.json"));
const files = pb.createFileRegistry(pb.fromJson(FileDescriptorSetSchema, descriptors));

/** @param {{format: string, topic: string, message?: string, value: string, header?: string}} record */
async function read(record) {
  const Deserializer = {
    AVRO: sr.AvroDeserializer,
    JSON: sr.JsonDeserializer,
    PROTOBUF: sr.ProtobufDeserializer,
  }[record.format];
  const headers = record.header ? { [HEADER]: Buffer.from(record.header, "hex") } : {};
  const deserializer = new Deserializer(connect(), sr.SerdeType.VALUE, {});
  const value = Buffer.from(record.value, "hex");
  const { id, customer } = await deserializer.deserialize(record.topic, value, headers);
  console.log(JSON.stringify({ ...record, decoded: { id, customer: { name: customer.name } } }));
}

/**
 * @param {string} format
 * @param {{serialize(topic: string, value: object, headers: object): Promise<Buffer>}} serializer
 * @param {object} value
 * @param {string} [message] the name of a Protobuf message
 */
async function write(format, serializer, value, message) {
  const topic = `${prefix}-${format}`;
  /** @type {Record<string, Buffer>} */
  const headers = {};
  const bytes = await serializer.serialize(topic, value, headers);
  const header = headers[HEADER]?.toString("hex");
  await read({ format, topic, message, value: bytes.toString("hex"), header });
}

/**
 * @param {{register(subject: string, info: object): Promise<number>}} client
 * @param {string} schemaType
 * @param {string} extension
 * @param {string} name of the reference
 */
async function register(client, schemaType, extension, name) {
  const subject = `${prefix}/customer.${extension}`;
  await client.register(subject, { schemaType, schema: text(`customer.${extension}`) });
  const references = [{ name, subject, version: 1 }];
  const info = { schemaType, schema: text(`order.${extension}`), references };
  await client.register(`${prefix}-${schemaType}-value`, info);
}

async function main() {
  for (const line of fs.readFileSync(0, "utf8").split("\n").filter(Boolean)) {
    await read(JSON.parse(line));
  }
  const client = connect();
  await register(client, "AVRO", "avsc", "shop.Customer");
  await register(client, "JSON", "json", "customer.json");
  for (const schemaIdSerializer of [sr.PrefixSchemaIdSerializer, sr.HeaderSchemaIdSerializer]) {
    const latest = { schemaIdSerializer, useLatestVersion: true, validate: true };
    await write("AVRO", new sr.AvroSerializer(client, sr.SerdeType.VALUE, latest), order);
    await write("JSON", new sr.JsonSerializer(client, sr.SerdeType.VALUE, latest), order);
    for (const name of ["shop.Order", "shop.Refund"]) {
      const automatic = { schemaIdSerializer, autoRegisterSchemas: true };
      const serializer = new sr.ProtobufSerializer(client, sr.SerdeType.VALUE, automatic);
      serializer.registry.add(files.getMessage(name));
      await write("PROTOBUF", serializer, pb.create(files.getMessage(name), order), name);
    }
  }
}

main();
