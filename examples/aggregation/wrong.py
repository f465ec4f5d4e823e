"""Keeps the total of each key's orders in a database, but can count an order twice."""

import json
import os
import sqlite3

from confluent_kafka import Consumer, KafkaException

SCHEMA = """
CREATE TABLE IF NOT EXISTS totals (key TEXT PRIMARY KEY, orders INTEGER, amount INTEGER);
"""
ADD = """
INSERT INTO totals VALUES (:key, 1, :amount)
ON CONFLICT (key) DO UPDATE SET orders = orders + 1, amount = amount + :amount
"""

database = sqlite3.connect(os.environ["ODRADEK_SIM_SHARED"] + "/shop.db", timeout=60)
database.executescript(SCHEMA)

cluster = {"bootstrap.servers": os.environ["ODRADEK_BOOTSTRAP"]}
group = {"group.id": "totals", "auto.offset.reset": "earliest", "enable.auto.commit": False}
consumer = Consumer(cluster | group)
consumer.subscribe(["orders"])

while True:
    message = consumer.poll(1)
    if message is None:
        continue
    if message.error():
        raise KafkaException(message.error())
    order = json.loads(message.value() or b"")
    with database:
        database.execute(ADD, order)
    # The bug: a crash before this commit repeats the order, which is then added again.
    consumer.commit(message=message, asynchronous=False)
