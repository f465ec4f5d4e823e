"""Produces one record for each partition number read from stdin.

Arguments: TOPIC [SETTING=VALUE]...
Prints "PARTITION" for each acknowledgement, or "PARTITION ERROR" if the delivery failed.
"""
import sys
import threading

from confluent_kafka import Producer

producer = Producer(dict(setting.split("=", 1) for setting in sys.argv[2:]))


def report(error, message):
    print(message.partition(), error or "", flush=True)


def poll():
    while True:
        producer.poll(1)


threading.Thread(target=poll, daemon=True).start()
for line in sys.stdin:
    producer.produce(sys.argv[1], b"beat", partition=int(line), on_delivery=report)
