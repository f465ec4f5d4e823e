"""Turns orders into invoices, with or without a classic bug.

    odradek sim serve --seeds 1-20 --jobs 5 --input orders --output invoices FLAGS \\
        -- python3 bugs.py EXAMPLE wrong

EXAMPLE      The bug                                    FLAGS
flush        no flush before the commit
acks         acks=1
idempotence  retries without idempotence                --expect exactly-once --instances 1
                                                        --faults broker,network
transaction  offsets committed outside the transaction  --expect exactly-once
delivery     a failed send is only logged
reset        auto.offset.reset=latest
commit       no commits
position     commits that are one too low
gap          waiting for each next offset
isolation    reading aborted records                    --transactions aborted

Any error ends the process. After a restart, it continues from the committed offsets.
"""

import argparse
import faulthandler
import json
import os
from collections.abc import Callable, Iterator
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

Settings = dict[str, Any]
Report = Callable[[KafkaError | None, Message], None]


def flush(group: Settings, wrong: bool) -> None:
    """produce() only queues a record, and a crash loses the queue."""
    producer = Producer(cluster() | {"enable.idempotence": True})
    consumer = subscribe(group)
    for message in messages(consumer):
        bill(producer, message)
        if wrong:
            producer.poll(0)
        else:
            producer.flush()
        consumer.commit(message=message)


def acks(group: Settings, wrong: bool) -> None:
    """With acks=1, a leader acknowledges records that the next leader may not have."""
    producer = Producer(cluster() | {"acks": 1 if wrong else "all"})
    consumer = subscribe(group)
    for message in messages(consumer):
        bill(producer, message)
        producer.flush()
        consumer.commit(message=message)


def idempotence(group: Settings, wrong: bool) -> None:
    """Without idempotence, the retry after a lost response writes a second copy.

    A crash or a rebalance would repeat records too, so one instance reads all partitions.
    """
    producer = Producer(cluster() | {"enable.idempotence": not wrong})
    consumer = Consumer(group)
    partitions = consumer.list_topics("orders").topics["orders"].partitions
    consumer.assign([TopicPartition("orders", number) for number in partitions])
    for message in messages(consumer):
        bill(producer, message)
        producer.flush()
        consumer.commit(message=message)


def transaction(group: Settings, wrong: bool) -> None:
    """A crash between a transaction and a separate offset commit repeats the transaction."""
    # With a stable ID, a restarted instance aborts the transaction that it left open.
    instance = os.environ["ODRADEK_SIM_INSTANCE"]
    producer = Producer(cluster() | {"transactional.id": f"billing-{instance}"})
    producer.init_transactions()
    consumer = subscribe(group)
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


def delivery(group: Settings, wrong: bool) -> None:
    """flush() also returns when a send has failed. Only the delivery report has the error."""
    producer = Producer(cluster() | {"enable.idempotence": True})
    consumer = subscribe(group)
    for message in messages(consumer):
        bill(producer, message, on_delivery=log if wrong else check)
        producer.flush()
        consumer.commit(message=message)


def reset(group: Settings, wrong: bool) -> None:
    """With "latest", the default, a crash before a partition's first commit skips its records."""
    producer = Producer(cluster() | {"enable.idempotence": True})
    consumer = subscribe(group | {"auto.offset.reset": "latest" if wrong else "earliest"})
    for message in messages(consumer):
        bill(producer, message)
        producer.flush()
        consumer.commit(message=message)


def commit(group: Settings, wrong: bool) -> None:
    """Without commits, each restart and each rebalance repeats the whole topic."""
    producer = Producer(cluster() | {"enable.idempotence": True})
    consumer = subscribe(group)
    for message in messages(consumer):
        bill(producer, message)
        producer.flush()
        if not wrong:
            consumer.commit(message=message)


def position(group: Settings, wrong: bool) -> None:
    """A committed offset is that of the next record. One less repeats a record at each restart."""
    producer = Producer(cluster() | {"enable.idempotence": True})
    consumer = subscribe(group)
    for message in messages(consumer):
        bill(producer, message)
        producer.flush()
        committed = position_after(message)
        if wrong:
            committed.offset -= 1
        consumer.commit(offsets=[committed], asynchronous=False)


def gap(group: Settings, wrong: bool) -> None:
    """Transaction markers and compaction leave gaps, so the next offset may never arrive."""
    producer = Producer(cluster() | {"enable.idempotence": True})
    expected: dict[int, int] = {}
    consumer = Consumer(group)
    consumer.subscribe(["orders"], on_assign=lambda *_: expected.clear())
    for message in messages(consumer):
        after = position_after(message)
        is_next = after.partition not in expected or expected[after.partition] == message.offset()
        if wrong and not is_next:
            continue
        expected[after.partition] = after.offset
        bill(producer, message)
        producer.flush()
        consumer.commit(message=message)


def isolation(group: Settings, wrong: bool) -> None:
    """With read_uncommitted, the Java client's default, aborted orders are billed too."""
    producer = Producer(cluster() | {"enable.idempotence": True})
    level = "read_uncommitted" if wrong else "read_committed"
    consumer = subscribe(group | {"isolation.level": level})
    for message in messages(consumer):
        bill(producer, message)
        producer.flush()
        consumer.commit(message=message)


def cluster() -> dict[str, str]:
    return {"bootstrap.servers": os.environ["ODRADEK_BOOTSTRAP"]}


def subscribe(group: Settings) -> Consumer:
    consumer = Consumer(group)
    consumer.subscribe(["orders"])
    return consumer


def messages(consumer: Consumer) -> Iterator[Message]:
    while True:
        message = consumer.poll(1)
        if message is not None:
            check(message.error(), message)
            yield message


def check(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


def log(error: KafkaError | None, _: Message) -> None:
    if error:
        print("cannot send an invoice:", error, flush=True)


def bill(producer: Producer, message: Message, on_delivery: Report = check) -> None:
    order = json.loads(message.value() or b"")
    invoice = json.dumps({"order": order["id"], "total": order["amount"]})
    producer.produce("invoices", invoice, message.key(), on_delivery=on_delivery)


def position_after(message: Message) -> TopicPartition:
    partition, offset = message.partition(), message.offset()
    assert partition is not None and offset is not None
    return TopicPartition("orders", partition, offset + 1)


def main() -> None:
    producing = [flush, acks, idempotence, transaction, delivery]
    consuming = [reset, commit, position, gap, isolation]
    examples = {run.__name__: run for run in producing + consuming}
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
    examples[args.example](cluster() | group, args.version == "wrong")


if __name__ == "__main__":
    main()
