"""Turns orders into invoices, at least once."""

import json
import os

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer


def check(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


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
    order = json.loads(message.value() or b"")
    invoice = json.dumps({"order": order["id"], "total": order["amount"]})
    producer.produce("invoices", invoice, message.key(), on_delivery=check)
    producer.flush()
    # A crash before this commit only repeats the order.
    consumer.commit(message=message, asynchronous=False)
