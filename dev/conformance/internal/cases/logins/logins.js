// Runs the attempts that ../security_logins.go describes, with kafkajs.
const { readFileSync } = require("node:fs");
const { Kafka, logLevel } = require("kafkajs");

/** @param {string[]} fields */
async function exchange(fields) {
  const [address, protocol, mechanism, authority, certificate, secret, topic, value] = fields;
  /** @type {import("kafkajs").KafkaConfig} */
  const settings = { brokers: [address], logLevel: logLevel.NOTHING };
  const identity = protocol === "SSL" ? readFileSync(certificate) : undefined;
  if (protocol !== "SASL_PLAINTEXT") {
    settings.ssl = { ca: readFileSync(authority), cert: identity, key: identity };
  }
  if (protocol !== "SSL") {
    settings.sasl = /** @type {import("kafkajs").SASLOptions} */ ({
      mechanism,
      username: "admin",
      password: secret,
      oauthBearerProvider: async () => ({ value: secret }),
    });
  }
  const kafka = new Kafka(settings);
  const producer = kafka.producer({ retry: { retries: 0 } });
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 10 });
  try {
    await producer.connect();
    await producer.send({ topic, messages: [{ value }] });
    await consumer.subscribe({ topic, fromBeginning: true });
    return await new Promise((resolve, reject) => {
      consumer.on(consumer.events.CRASH, (event) => reject(event.payload.error));
      consumer.run({ eachMessage: async ({ message }) => resolve(message.value) }).catch(reject);
    });
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}

async function main() {
  for (const line of readFileSync(0, "utf8").split("\n").slice(0, -1)) {
    console.log(
      await exchange(line.split("\t")).then(
        (value) => `read ${value}`,
        (error) => `failed ${JSON.stringify(String(error))}`,
      ),
    );
  }
}

main();
