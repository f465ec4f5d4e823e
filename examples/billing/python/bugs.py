"""Turns orders into invoices, with or without one of four classic bugs.

    odradek sim serve --seeds 1-20 --jobs 5 --input orders --output invoices FLAGS \\
        -- python3 bugs.py EXAMPLE wrong

EXAMPLE      The bug                                    FLAGS
flush        no flush before the commit
acks         acks=1
idempotence  retries without idempotence                --expect exactly-once --instances 1
                                                        --faults broker,network
transaction  offsets committed outside the transaction  --expect exactly-once

Any error ends the process. After a restart, it continues from the committed offsets.
"""

import argparse
import faulthandler
import json
import os
from collections.abc import Iterator

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition


def flush(consumer: Consumer, wrong: bool) -> None:
    """produce() only queues a record, and a crash loses the queue."""
    producer = Producer(cluster() | {"enable.idempotence": True})
    consumer.subscribe(["orders"])
    for message in messages(consumer):
        bill(producer, message)
        if wrong:
            producer.poll(0)
        else:
            producer.flush()
        consumer.commit(message=message)


def acks(consumer: Consumer, wrong: bool) -> None:
    """With acks=1, a leader acknowledges records that the next leader may not have."""
    producer = Producer(cluster() | {"acks": 1 if wrong else "all"})
    consumer.subscribe(["orders"])
    for message in messages(consumer):
        bill(producer, message)
        producer.flush()
        consumer.commit(message=message)


def idempotence(consumer: Consumer, wrong: bool) -> None:
    """Without idempotence, the retry after a lost response writes a second copy.

    A crash or a rebalance would repeat records too, so one instance reads all partitions.
    """
    producer = Producer(cluster() | {"enable.idempotence": not wrong})
    partitions = consumer.list_topics("orders").topics["orders"].partitions
    consumer.assign([TopicPartition("orders", number) for number in partitions])
    for message in messages(consumer):
        bill(producer, message)
        producer.flush()
        consumer.commit(message=message)


def transaction(consumer: Consumer, wrong: bool) -> None:
    """A crash between a transaction and a separate offset commit repeats the transaction."""
    # With a stable ID, a restarted instance aborts the transaction that it left open.
    instance = os.environ["ODRADEK_SIM_INSTANCE"]
    producer = Producer(cluster() | {"transactional.id": f"billing-{instance}"})
    producer.init_transactions()
    consumer.subscribe(["orders"])
    for message in messages(consumer):
        offsets = [position_after(message)]
        membership = consumer.consumer_group_metadata()
        # In librdkafka 2.16, send_offsets_to_transaction() can hang after the group's coordinator
        # has failed. A watchdog then ends the process.
        faulthandler.dump_traceback_later(30, exit=True)
        producer.begin_transaction()
        bill(producer, message)
        if wrong:
            producer.commit_transaction()
            consumer.commit(offsets=offsets, asynchronous=False)
        else:
            producer.send_offsets_to_transaction(offsets, membership)
            producer.commit_transaction()
        faulthandler.cancel_dump_traceback_later()


def cluster() -> dict[str, str]:
    return {"bootstrap.servers": os.environ["ODRADEK_BOOTSTRAP"]}


def messages(consumer: Consumer) -> Iterator[Message]:
    while True:
        message = consumer.poll(1)
        if message is not None:
            check(message.error(), message)
            yield message


def bill(producer: Producer, message: Message) -> None:
    order = json.loads(message.value() or b"")
    invoice = json.dumps({"order": order["id"], "total": order["amount"]})
    producer.produce("invoices", invoice, message.key(), on_delivery=check)


def check(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


def position_after(message: Message) -> TopicPartition:
    partition, offset = message.partition(), message.offset()
    assert partition is not None and offset is not None
    return TopicPartition("orders", partition, offset + 1)


def main() -> None:
    examples = {run.__name__: run for run in (flush, acks, idempotence, transaction)}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("example", choices=examples)
    parser.add_argument("version", choices=["wrong", "right"])
    parser.add_argument("--group-protocol", choices=["classic", "consumer"], default="classic")
    args = parser.parse_args()
    group = {
        "group.id": "billing",
        "group.protocol": args.group_protocol,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
    examples[args.example](Consumer(cluster() | group), args.version == "wrong")


if __name__ == "__main__":
    main()
