"""Copies orders to invoices, except every tenth. That goes to the topic in the argument, if any."""

import json
import os
import sys

from confluent_kafka import Consumer, KafkaException, Producer


def check(error, _):
    if error:
        raise KafkaException(error)


dead_letters = sys.argv[1] if len(sys.argv) > 1 else None
cluster = {"bootstrap.servers": os.environ["ODRADEK_BOOTSTRAP"]}
group = {"group.id": "route", "auto.offset.reset": "earliest", "enable.auto.commit": False}
producer = Producer(cluster | {"enable.idempotence": True})
consumer = Consumer(cluster | group)
consumer.subscribe(["orders"])

while True:
    message = consumer.poll(1)
    if message is None:
        continue
    check(message.error(), message)
    topic = "invoices" if json.loads(message.value())["amount"] % 10 else dead_letters
    if topic:
        producer.produce(topic, message.value(), message.key(), on_delivery=check)
        producer.flush()
    consumer.commit(message=message, asynchronous=False)
