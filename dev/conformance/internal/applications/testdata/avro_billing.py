"""Turns Avro orders into Avro invoices. With the argument "wrong", it commits first."""

import json
import os
import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

INVOICE = {
    "type": "record",
    "name": "Invoice",
    "fields": [{"name": "order", "type": "string"}, {"name": "total", "type": "long"}],
}


def check(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


commits_first = sys.argv[1] == "wrong"
registry = SchemaRegistryClient({"url": os.environ["ODRADEK_REGISTRY_URL"]})
decode = AvroDeserializer(registry)
encode = AvroSerializer(registry, json.dumps(INVOICE))
cluster = {"bootstrap.servers": os.environ["ODRADEK_BOOTSTRAP"]}
group = {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False}
producer = Producer(cluster | {"enable.idempotence": True})
consumer = Consumer(cluster | group)
consumer.subscribe(["orders"])

while True:
    message = consumer.poll(1)
    if message is None:
        continue
    check(message.error(), message)
    if commits_first:
        consumer.commit(message=message, asynchronous=False)
    order = decode(message.value(), SerializationContext("orders", MessageField.VALUE))
    assert isinstance(order, dict)
    invoice = {"order": order["id"], "total": order["amount"]}
    value = encode(invoice, SerializationContext("invoices", MessageField.VALUE))
    producer.produce("invoices", value, on_delivery=check)
    producer.flush()
    if not commits_first:
        consumer.commit(message=message, asynchronous=False)
