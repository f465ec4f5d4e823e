"""Stores each order in a database. check.py shows how to test it."""

import json
import os
import sqlite3

from confluent_kafka import Consumer, KafkaException

database = sqlite3.connect(os.environ["ODRADEK_SIM_SHARED"] + "/shop.db", timeout=60)
database.execute("CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, amount INTEGER)")

cluster = {"bootstrap.servers": os.environ["ODRADEK_BOOTSTRAP"]}
group = {"group.id": "database", "auto.offset.reset": "earliest", "enable.auto.commit": False}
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
        database.execute("INSERT OR IGNORE INTO orders VALUES (:id, :amount)", order)
    # A crash before this commit repeats the order, which the primary key then ignores.
    consumer.commit(message=message, asynchronous=False)
