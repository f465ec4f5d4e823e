"""Keeps the total of each key's orders in a database. check.py shows how to test it."""

import json
import os
import sqlite3

from confluent_kafka import Consumer, KafkaException

SCHEMA = """
CREATE TABLE IF NOT EXISTS totals (key TEXT PRIMARY KEY, orders INTEGER, amount INTEGER);
CREATE TABLE IF NOT EXISTS counted (partition INTEGER PRIMARY KEY, last_offset INTEGER);
"""
ADD = """
INSERT INTO totals VALUES (:key, 1, :amount)
ON CONFLICT (key) DO UPDATE SET orders = orders + 1, amount = amount + :amount
"""
ADVANCE = """
INSERT INTO counted VALUES (:partition, :offset)
ON CONFLICT (partition) DO UPDATE SET last_offset = :offset WHERE last_offset < :offset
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
    position = {"partition": message.partition(), "offset": message.offset()}
    # One transaction changes the total and the offset, so a repeated order is recognized.
    with database:
        is_new = database.execute(ADVANCE, position).rowcount == 1
        if is_new:
            database.execute(ADD, order)
    consumer.commit(message=message, asynchronous=False)
